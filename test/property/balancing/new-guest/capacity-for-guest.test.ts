// @extended: It is slow.

import { expect } from 'chai';
import fc from 'fast-check';
import { createAdditiveCluster } from '../../../../bench/planner/oracle/additive-cluster.ts';
import { whyNoLongerPossible } from '../../../../src/balancing/constraints/recheck.ts';
import { findCapacityForGuest } from '../../../../src/balancing/new-guest/capacity-for-guest.ts';
import { chooseNode } from '../../../../src/balancing/new-guest/choose-node.ts';
import { modelNewGuest } from '../../../../src/balancing/new-guest/new-guest.ts';
import { unitGuests } from '../../../../src/balancing/optimize/problem/unit.ts';
import { plannerCase } from '../../../support/balancing/planner-cases.ts';
import { sampledRuns } from '../../../support/properties/searches.ts';

describe('whatever the cluster, migrations that make room for a new guest', () => {
  it('are possible in their order, and then the guest has its node @sampled', () => {
    const runs = sampledRuns(40);
    let found = 0;
    fc.assert(
      fc.property(
        plannerCase,
        fc.double({ min: 0.2, max: 0.7, noNaN: true }),
        ({ cluster, settings }, share) => {
          const largest = Math.max(
            ...cluster.nodes.map((node) =>
              node.availability === 'Online' ? node.stats.memoryTotalBytes : 0,
            ),
          );
          const request = {
            ...{ memoryBytes: Math.round(largest * share), cpuCount: 1, tags: ['new'] },
            ...{ disk: undefined, pool: undefined, like: undefined },
          };
          const now = chooseNode(modelNewGuest(cluster, request, settings), settings);
          if (now.best !== undefined && now.overfilled.length === 0) return;
          const room = findCapacityForGuest(modelNewGuest(cluster, request, settings), settings);
          if (room === undefined) return;
          found += 1;
          const after = createAdditiveCluster(cluster);
          for (const migration of room.migrations) {
            const { guest, companions, source, target } = migration;
            const planned = { ...guest, source, target, companions, reason: '' };
            expect(whyNoLongerPossible(planned, after.cluster(), settings)).to.equal(undefined);
            for (const { vmid } of unitGuests(migration)) after.move(vmid, target);
          }
          const then = chooseNode(modelNewGuest(after.cluster(), request, settings), settings);
          expect(then.best, room.node).not.to.equal(undefined);
          expect(then.overfilled).to.deep.equal([]);
        },
      ),
      runs,
    );
    expect(found).to.be.at.least(runs.numRuns / 10);
  });
});
