// @extended: It is slow.
import { expect } from 'chai';
import fc from 'fast-check';
import { targetBlock } from '../../../../src/balancing/constraints/target-block.ts';
import { explainGuests } from '../../../../src/balancing/diagnostics/explained-guests.ts';
import { describeTargetBlock } from '../../../../src/balancing/model/block.ts';
import { indexCluster } from '../../../../src/balancing/rules/cluster-index.ts';
import {
  anyCluster,
  anyPlacement,
  anySettings,
  realistic,
} from '../../../support/balancing/cluster-arbitraries.ts';

describe('whatever the cluster, the explanation of each guest', () => {
  it('has an obstacle for each node that the planner refuses, except for lack of capacity, and no other', () => {
    fc.assert(
      fc.property(anyCluster(realistic), anySettings, anyPlacement, (cluster, any, placement) => {
        const settings = { ...any, placement };
        const index = indexCluster(cluster, settings);
        const { nodes, guests } = explainGuests(cluster, { migrations: [], skipped: [] }, settings);
        const open = cluster.nodes.filter(({ name }) => !nodes.find((node) => node.name === name)?.closed);
        for (const guest of cluster.guests.filter(({ template }) => !template)) {
          const { obstacles } = guests.find(({ vmid }) => vmid === guest.vmid) ?? { obstacles: [] };
          const companions = guest.ha
            ? index.movesWith(guest.vmid).flatMap((vmid) => index.guest(vmid) ?? [])
            : [];
          for (const node of open.filter(({ name }) => name !== guest.node)) {
            const block = targetBlock(guest, node, index, companions);
            const isLasting = block !== undefined && block.kind !== 'NoRoom' && block.kind !== 'StorageFull';
            const expected = isLasting ? describeTargetBlock(block, 'that node') : undefined;
            const found = obstacles.find((obstacle) => obstacle.nodes.includes(node.name))?.detail;
            expect(found, `${guest.vmid} to ${node.name}`).to.equal(expected);
          }
        }
      }),
      { numRuns: 100 },
    );
  });
});
