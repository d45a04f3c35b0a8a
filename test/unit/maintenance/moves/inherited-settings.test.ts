// @extended: It is slow.
import { expect } from 'chai';
import { gib } from '../../../support/balancing/cluster-model.ts';
import { expectCleanEnd, MINUTE, outdatedWorld } from '../../../support/maintenance/recovery-world.ts';
import { maintenanceCondition, rebooted } from '../../../support/policies/maintenance-assertions.ts';
import type { PolicyWorld } from '../../../support/policies/policy-world.ts';

/** Fills the memory of every node with a ZFS cache, which Proxmox VE 8 reports as used. */
function fillWithCache({ proxmox }: PolicyWorld): void {
  const { readInventory } = proxmox;
  proxmox.readInventory = async (...call) => {
    const inventory = await readInventory(...call);
    const nodes = inventory.cluster.nodes.map((node) => {
      if (node.availability !== 'Online') return node;
      const memoryUsedBytes = node.stats.memoryTotalBytes - gib(1);
      return { ...node, stats: { ...node.stats, memoryUsedBytes } };
    });
    return { ...inventory, cluster: { ...inventory.cluster, nodes } };
  };
}

describe("a maintenance that inherits a policy's settings", () => {
  it("counts the policy's load.zfsCache as free memory on its targets", async () => {
    const world = outdatedWorld();
    world.proxmox.addGuest(150, 'pve1', { memoryBytes: gib(16) });
    fillWithCache(world);
    const spec = { mode: 'DryRun', strategy: 'Optimize' };
    world.apply('lab', { spec });
    world.maintain({ nodes: ['pve1'] });
    await world.run(5 * MINUTE);
    expect(maintenanceCondition(world, 'Stalled')).to.equal('True NoRoom');
    world.apply('lab', { spec: { ...spec, load: { zfsCache: '50Gi' } } });
    await expectCleanEnd(world);
    expect(rebooted(world)).to.deep.equal(['pve1']);
  });
});
