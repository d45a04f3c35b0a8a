// @extended: It is slow.

import { expect } from 'chai';
import fc from 'fast-check';
import type { PlannerCase } from '../../../../bench/planner/case.ts';
import { chooseNode } from '../../../../src/balancing/new-guest/choose-node.ts';
import {
  type ExpectedGuest,
  modelNewGuest,
  withGuestOn,
} from '../../../../src/balancing/new-guest/new-guest.ts';
import { planOptimize } from '../../../../src/balancing/optimize/optimize.ts';
import { createRandom, shuffled } from '../../../../src/lib/random.ts';
import { gib } from '../../../support/balancing/cluster-model.ts';
import { plannerCase, unconstrainedCase } from '../../../support/balancing/planner-cases.ts';
import { sampledRuns } from '../../../support/properties/searches.ts';

const size = fc.record({ gibs: fc.integer({ min: 1, max: 48 }), cpuCount: fc.integer({ min: 1, max: 8 }) });
const tags = fc.subarray(['web', 'db']);
/** The index of the guest on which the new one is modelled. */
const like = fc.option(fc.nat());

const wish = fc.record({ size, tags, like });
type Wish = typeof wish extends fc.Arbitrary<infer T> ? T : never;

function expected({ cluster, settings }: PlannerCase, { size, tags, like }: Wish): ExpectedGuest {
  const copied = like === null ? undefined : cluster.guests[like % cluster.guests.length];
  const own =
    copied === undefined ? { memoryBytes: gib(size.gibs), cpuCount: size.cpuCount, tags } : undefined;
  const request = {
    memoryBytes: own?.memoryBytes,
    cpuCount: own?.cpuCount,
    disk: undefined,
    tags: own?.tags,
    pool: undefined,
    like: copied,
  };
  return modelNewGuest(cluster, request, settings);
}

function isMigrated(guest: ExpectedGuest, node: string, { settings }: PlannerCase): boolean {
  const { migrations } = planOptimize(withGuestOn(guest, node), { ...settings, strategy: 'Optimize' });
  return migrations.some(
    ({ vmid, companions }) =>
      vmid === guest.guest.vmid || companions.some((each) => each.vmid === guest.guest.vmid),
  );
}

describe('whatever the cluster, the node chosen for a new guest', () => {
  for (const [kind, cases] of [
    ['likely clusters', plannerCase],
    ['strange clusters', unconstrainedCase],
  ] as const) {
    it(`comes with a warning exactly if Optimize would move the guest, on ${kind} @sampled`, () => {
      fc.assert(
        fc.property(cases, wish, (one, wanted) => {
          const guest = expected(one, wanted);
          const { best, stays } = chooseNode(guest, one.settings);
          if (best === undefined) return;
          expect(isMigrated(guest, best.name, one), best.name).to.equal(!stays);
        }),
        sampledRuns(12),
      );
    });

    it(`is the same in whatever order the lists are, on ${kind} @sampled`, () => {
      fc.assert(
        fc.property(cases, fc.nat(), (one, seed) => {
          const random = createRandom(seed);
          const cluster = {
            ...one.cluster,
            nodes: shuffled(one.cluster.nodes, random),
            guests: shuffled(one.cluster.guests, random),
          };
          const wanted = { size: { gibs: 8, cpuCount: 2 }, tags: ['db'], like: null };
          const choice = chooseNode(expected(one, wanted), one.settings);
          expect(chooseNode(expected({ ...one, cluster }, wanted), one.settings)).to.deep.equal(choice);
        }),
        sampledRuns(6),
      );
    });
  }
});
