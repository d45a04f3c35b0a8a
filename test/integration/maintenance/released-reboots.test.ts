// @extended: It runs whole reboots.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { container, nodes, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { patchNightLabs } from '../../support/maintenance/patch-night-lab.ts';
import { readRecorded } from '../../support/released/release-folder.ts';

describe('the state file of a reboot from a release in which guests stayed by default', function () {
  this.timeout(120_000);
  const openLab = patchNightLabs();

  /** Guests 100 and 101 were on pve1, and guest 200 was on pve2, from where it has moved to pve1. */
  async function continueFrom(
    recording: string,
    nodeOfFirstGuests: string,
    rebooted: readonly string[],
    commands = ['reboot pve1 pve2 --yes --restart-containers'],
  ) {
    const guests = [
      vm(100, nodeOfFirstGuests, 2),
      container(101, nodeOfFirstGuests, 1),
      vm(200, 'pve1', 4),
      vm(300, 'pve3', 8),
    ];
    const hosts = nodes(3, 16, '64Gi').map((node) =>
      rebooted.includes(node.name) ? { ...node, uptime: '1s' } : node,
    );
    const lab = await openLab(ordinaryCluster(guests, { nodes: hosts }));
    const file = join(lab.folder, 'released.json');
    await lab.cslb(`balance --state ${file} --exclude-node pve1 --exclude-node pve2`);
    const { identity } = JSON.parse(readFileSync(file, 'utf8'));
    writeFileSync(file, JSON.stringify({ ...JSON.parse(readRecorded('3227ffe', recording)), identity }));
    await lab.clock.advance(25 * 60_000);
    for (const command of commands) {
      const { code, text } = await lab.cslb(`${command} --state ${file}`);
      expect(code, text).to.equal(0);
    }
    return { reboots: lab.reboots(), places: [100, 101, 200].map(lab.nodeOf) };
  }

  it('completes a half-done reboot, and brings its guests home', async () =>
    expect(await continueFrom('half-rebooted.json', 'pve2', ['pve1'])).to.deep.equal({
      reboots: ['pve2'],
      places: ['pve1', 'pve1', 'pve2'],
    }));

  it("leaves a half-done reboot's guests away after the documented upgrade step", async () => {
    const commands = ['reboot --end', 'reboot pve2 --yes --restart-containers --no-return'];
    const { reboots, places } = await continueFrom('half-rebooted.json', 'pve2', ['pve1'], commands);
    expect(reboots).to.deep.equal(['pve2']);
    expect(places).to.not.include('pve2');
  });

  it('keeps a complete reboot complete, and moves nothing', async () =>
    expect(await continueFrom('rebooted.json', 'pve1', ['pve1', 'pve2'])).to.deep.equal({
      reboots: [],
      places: ['pve1', 'pve1', 'pve1'],
    }));
});
