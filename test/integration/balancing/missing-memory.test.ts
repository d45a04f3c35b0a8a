// @extended: It is slow.
import { expect } from 'chai';
import { BUSY, fullCluster } from '../../support/closed-loop/full-cluster.ts';
import { followBalanceCommand } from '../../support/closed-loop/missing-memory.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { nodes, ON_ZFS, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';

/** An exchange of a busy VM would take a node just above 96 % halfway. */
const LARGE_VMS = ordinaryCluster(
  [
    ...BUSY.map((vmid) => vm(vmid, 'pve1', 8, { cpus: 8, demand: { cpu: 8, memory: '6Gi' } })),
    ...[2, 3].map((node) => vm(100 + node, `pve${node}`, 8, { demand: { cpu: 0.1, memory: '6Gi' } })),
    ...['41.5Gi', '47.3Gi', '47.3Gi'].map((memory, at) =>
      vm(201 + at, `pve${at + 1}`, 48, { demand: { cpu: 0.1, memory } }),
    ),
  ],
  { nodes: nodes(3, 16, '64Gi') },
);

describe('cslb balance with a node that is out of CPU', () => {
  const labs = liveLabs();

  for (const [fillers, scenario] of [
    ['containers', fullCluster({ vmGib: 12 })],
    ['large VMs', LARGE_VMS],
  ] as const) {
    it(`names a plain move if ${fillers} fill all nodes, and migrates once the printed amount is free`, async () => {
      const { text, sources } = await followBalanceCommand(labs, scenario);

      expect(sources, text).to.include('pve1');
      expect(text).to.match(/pve1 is out of CPU, and moving 10[01] 'vm-10[01]' would relieve it/);
      expect(text).not.to.match(/exchanging|after an hour/);
    });
  }

  it('asks for no memory if the busy VMs have local disks', async () => {
    const { guests = [], ...scenario } = fullCluster({ vmGib: 12 });
    const bound = guests.map((guest) => (BUSY.includes(guest.vmid) ? { ...guest, ...ON_ZFS } : guest));

    const { text, asksForMemory } = await followBalanceCommand(labs, { ...scenario, guests: bound });

    expect(asksForMemory, text).to.equal(false);
  });
});
