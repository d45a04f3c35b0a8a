// @extended: It is slow.

import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { container, ON_ZFS, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import {
  type NodeEnvironment,
  nodeEnvironment,
  withNodeShells,
} from '../../support/proxmox-node/simulated-nodes.ts';

const PACKAGING = new URL('../../../packaging/debian/', import.meta.url);

describe("cslb reboot on the node pve2, with the Debian package's configuration,", function () {
  // Each of the many calls starts some processes.
  this.timeout('20m');
  let node: NodeEnvironment | undefined;
  afterEach(() => node?.stop());
  const labs = liveLabs();

  async function logIn() {
    const guests = [vm(100, 'pve1', 2), container(101, 'pve1', 1, ON_ZFS), vm(200, 'pve2', 2)];
    const lab = await labs.start({ ...ordinaryCluster(guests), ...withNodeShells() });
    const shell = await nodeEnvironment(lab.simulator, labs.folder, 'pve2');
    node = shell;
    const mountPoint = join(labs.folder, 'pve');
    const packaged = (name: string) =>
      readFileSync(new URL(name, PACKAGING), 'utf8').replaceAll('/etc/pve', mountPoint);
    mkdirSync(join(mountPoint, 'priv'), { recursive: true });
    // The file names no node, so only pvesh can tell where the command runs.
    labs.save('pve/.members', '{}');
    labs.save('pve/cslb-policy.yaml', packaged('policy.yaml'));
    const env = { ...shell.env, CSLB_CONFIG_FILE: labs.save('cslb.yaml', packaged('cslb.yaml')) };
    // Waits advance the clock further than usual, to reduce the number of calls.
    const clock = lab.clock((milliseconds) => lab.advance(Math.max(10 * milliseconds, 60_000)));
    const cslb = (line: string) => runCslb(line.split(' '), { env, clock });
    return { cluster: lab.simulator.cluster, cslb, mountPoint };
  }

  it('refuses to reboot all nodes, and names the commands for pve2 and for the others', async () => {
    const { cluster, cslb } = await logIn();
    const { code, stderr } = await cslb('reboot --yes --shut-down-guests');
    expect(stderr)
      .to.include('runs on pve2')
      .and.include('`cslb reboot pve1 pve3')
      .and.include('`cslb reboot pve2');
    expect(code).to.equal(2);
    expect(cluster.tasks()).to.deep.equal([]);
  });

  it('reboots pve1 once, brings its guests back, and releases the shared lock', async () => {
    const { cluster, cslb, mountPoint } = await logIn();
    const { code, stdout, stderr } = await cslb('reboot pve1 --yes --shut-down-guests');
    expect(code, stdout + stderr).to.equal(0);
    const reboots = cluster.tasks().filter(({ type }) => type === 'stopall');
    expect(reboots.map((task) => task.node)).to.deep.equal(['pve1']);
    expect(cluster.guests().map(({ vmid, status }) => `${vmid} ${status}`)).to.have.members([
      '100 running',
      '101 running',
      '200 running',
    ]);
    expect(cluster.violations()).to.deep.equal([]);
    expect(readdirSync(join(mountPoint, 'priv/lock'))).to.deep.equal([]);
  });
});
