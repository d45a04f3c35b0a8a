// @extended: It runs whole drains and reboots on the simulator.

import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { Simulator } from '../../../simulator/simulator.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { homeRules } from '../../support/maintenance/bad-boot-site.ts';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { container, HA, nodes, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { standaloneCommand } from '../../support/maintenance/standalone-command.ts';
import { searchUnless } from '../../support/properties/searches.ts';
import { startDirectSimulator } from '../../support/simulator/direct-reads.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

/** pve1 is the emptiest node, so it would get pve3's guests. */
const GUESTS = [vm(100, 'pve1', 2), vm(200, 'pve2', 24), vm(300, 'pve3', 4), container(301, 'pve3', 4)];
const PROMISE = 'That ends with the return';
const WARNING = 'cannot return to pve3 until that node is updated';

function withVersions(...versions: readonly ('8.4' | '9.2' | '9.3')[]) {
  return { nodes: nodes(3, 16, '64Gi').map((node, at) => ({ ...node, version: versions[at] ?? '9.2' })) };
}

describe('a NodeMaintenance while only pve1 is updated to Proxmox VE 9.3', () => {
  const open = maintainedSites();

  it('moves the guests of pve3 to pve2, and brings them home', async () => {
    const site = await open(GUESTS, withVersions('9.3'));
    site.maintain({
      action: 'Reboot',
      nodes: ['pve3'],
      onlyIf: 'Always',
      migration: { containers: 'Restart' },
    });
    await site.complete();
    expect(site.migrations.map(({ target }) => target)).to.deep.equal(['pve2', 'pve2', 'pve3', 'pve3']);
  });
});

describe('cslb while a cluster is being updated', function () {
  this.timeout(120_000);
  const labs = liveLabs();
  let simulator: Simulator | undefined;
  afterEach(() => simulator?.stop());

  async function open(changes: Partial<ScenarioDocument>) {
    const clock = createVirtualClock();
    const { storages = [] } = ordinaryCluster([]);
    const scenario = ordinaryCluster(changes.guests ?? GUESTS, {
      storages: [...storages, { name: 'usb', type: 'dir', content: 'backup', nodes: ['pve3'], size: '4Ti' }],
      ...changes,
    });
    const started = await startDirectSimulator({ scenario, clock });
    simulator = started;
    await clock.advance(1_200_000);
    return {
      cslb: standaloneCommand(started, labs.folder, (milliseconds) => clock.advance(milliseconds)),
      places: () => [300, 301].map((vmid) => started.cluster.nodeOf(vmid)),
    };
  }
  const BACKUP = { backupJobs: [{ id: 'daily', node: 'pve3', guests: [300], storage: 'usb' }] };

  it('reboots a node through the target of its own release, and promises the return', async () => {
    const { cslb, places } = await open({ ...withVersions('9.3'), ...BACKUP });
    const { code, text } = await cslb('reboot pve3 --yes --restart-containers');
    expect([code, places()], text).to.deep.equal([0, ['pve3', 'pve3']]);
    expect(text).to.contain(PROMISE).and.not.contain(WARNING);
  });

  for (const versions of [
    ['9.3', '9.2', '9.2'],
    ['9.2', '8.4', '8.4'],
  ] as const)
    it(`drains pve3 so that its guests can return, with the releases ${versions.join(', ')}${searchUnless(versions[0] === '9.3')}`, async () => {
      const { cslb, places } = await open(withVersions(...versions));
      await cslb('drain pve3 --yes --restart-containers');
      expect(places()).to.deep.equal(['pve2', 'pve2']);
      const { code, text } = await cslb('drain pve3 --end --return --yes');
      expect([code, places()], text).to.deep.equal([0, ['pve3', 'pve3']]);
    });

  it('sends to the updated node only the guest for which the other one has no room', async () => {
    const full = vm(200, 'pve2', 48, { demand: { cpu: 0.1, memory: '44Gi' } });
    const large = vm(300, 'pve3', 24, { demand: { cpu: 0.1, memory: '22Gi' } });
    const guests = [full, large, container(301, 'pve3', 4)];
    const { cslb, places } = await open({ ...withVersions('9.3'), guests });
    const { code, text } = await cslb('drain pve3 --yes --restart-containers');
    expect([code, places()], text).to.deep.equal([0, ['pve1', 'pve2']]);
    expect(text).to.contain(`300 vm-300 ${WARNING}`);
  });

  const using = (cpu: number, gibibytes: number) => ({ cpus: 16, demand: { cpu, memory: `${gibibytes}Gi` } });
  for (const [cost, guests] of [
    [
      "strand one of that node's own guests",
      [
        vm(200, 'pve2', 40, using(0.1, 38)),
        vm(201, 'pve2', 6, using(0.1, 5)),
        vm(300, 'pve3', 16, using(0.1, 15)),
      ],
    ],
    ['run out of CPU', [vm(200, 'pve2', 8, using(13, 7)), vm(300, 'pve3', 8, using(6, 7))]],
  ] as const)
    it(`uses the updated node if the other one would ${cost}`, async () => {
      const { cslb } = await open({ ...withVersions('9.3'), guests });
      const { code, text } = await cslb('drain pve3 --yes');
      const places = guests.map(({ vmid }) => simulator?.cluster.nodeOf(vmid));
      expect([code, places], text).to.deep.equal([
        0,
        guests.map(({ vmid, node }) => (vmid === 300 ? 'pve1' : node)),
      ]);
      expect(text).to.contain(`300 vm-300 ${WARNING}`);
    });

  it('prefers an updated node that backs the guest up to an older one that does not', async () => {
    const backupJobs = ['pve1', 'pve3'].map((node) => ({ id: node, node, guests: [300], storage: 'usb' }));
    const storages = [
      ...(ordinaryCluster([]).storages ?? []),
      { name: 'usb', type: 'dir' as const, content: 'backup', size: '4Ti' },
    ];
    const guests = [vm(100, 'pve1', 24), vm(300, 'pve3', 4)];
    const { cslb, places } = await open({ ...withVersions('9.3'), guests, storages, backupJobs });
    const { code, text } = await cslb('drain pve3 --yes --ignore-tie BackupJob');
    expect([code, places()[0]], text).to.deep.equal([0, 'pve1']);
  });

  it('reboots the last old node, and says that its guests cannot return before its update', async () => {
    const { cslb, places } = await open({ ...withVersions('9.3', '9.3'), ...BACKUP });
    const { code, text } = await cslb('reboot pve3 --yes --restart-containers');
    expect(code, text).to.equal(0);
    expect(places()).not.to.include('pve3');
    expect(text).to.contain(`300 vm-300, 301 ct-301 ${WARNING}`).and.not.contain(PROMISE);
  });

  it('says the same of a guest that HA moves to an updated node', async () => {
    const guests = [vm(300, 'pve3', 4, HA)];
    const { cslb } = await open({
      ...withVersions('9.3', '9.3'),
      guests,
      ha: { rules: homeRules(guests) },
      options: { ha: { shutdown_policy: 'migrate' } },
    });
    expect((await cslb('reboot pve3 --dry-run')).text).to.contain(`300 vm-300 ${WARNING}`);
  });
});
