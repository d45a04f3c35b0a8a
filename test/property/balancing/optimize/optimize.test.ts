// @extended: It is slow.

import { expect } from 'chai';
import fc from 'fast-check';
import type { PlannerCase } from '../../../../bench/planner/case.ts';
import { FAMILIES } from '../../../../bench/planner/families.ts';
import { generateCase } from '../../../../bench/planner/generator.ts';
import { createAdditiveCluster } from '../../../../bench/planner/oracle/additive-cluster.ts';
import { evaluatePlan } from '../../../../bench/planner/oracle/verdict.ts';
import { isWithinTolerance } from '../../../../bench/planner/score.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { createRandom, shuffled } from '../../../../src/lib/random.ts';
import { noTimeout } from '../../../support/balancing/counted-time.ts';
import {
  plannerCase,
  printedByName,
  tightDrain,
  unconstrainedCase,
} from '../../../support/balancing/planner-cases.ts';
import { findPathToTolerance } from '../../../support/balancing/reachable-placement.ts';
import { sampledRuns } from '../../../support/properties/searches.ts';

const CASES = [
  ['likely clusters', plannerCase],
  ['strange clusters', unconstrainedCase],
] as const;

function plan({ cluster, settings }: PlannerCase) {
  return makePlan(cluster, settings, noTimeout());
}

/** Returns the plan without an effective migration limit. */
function planWholeWay({ cluster, settings }: PlannerCase) {
  return makePlan(cluster, { ...settings, maxMigrations: 1_000 }, noTimeout());
}

/** Whether the migration limit truncates the plan, so that the next plan continues it. */
function isCut(one: PlannerCase): boolean {
  return planWholeWay(one).migrations.length > one.settings.maxMigrations;
}

function alwaysHolds(
  cases: fc.Arbitrary<PlannerCase>,
  runs: fc.Parameters<[PlannerCase]>,
  check: (one: PlannerCase) => void,
): void {
  fc.assert(fc.property(cases, check), runs);
}

describe('whatever the cluster, Optimize', () => {
  for (const [kind, cases] of CASES) {
    it(`never makes a rule worse, exceeds the capacity of a target, or moves what may not move, on ${kind} @sampled`, () => {
      alwaysHolds(cases, sampledRuns(20), (one) => {
        const { worsened, overRoom, forbidden } = evaluatePlan(
          one.cluster,
          one.settings,
          plan(one).migrations,
        );
        expect({ worsened, overRoom, forbidden }).to.deep.equal({
          worsened: [],
          overRoom: [],
          forbidden: [],
        });
      });
    });

    it(`plans the same in whatever order the lists are, on ${kind} @sampled`, () => {
      fc.assert(
        fc.property(cases, fc.nat(), (one, seed) => {
          const random = createRandom(seed);
          const { cluster } = one;
          const other = {
            ...cluster,
            nodes: shuffled(cluster.nodes, random),
            guests: shuffled(cluster.guests, random),
            incoming: shuffled(cluster.incoming, random),
            storages: shuffled(cluster.storages, random),
            ha: { ...cluster.ha, rules: shuffled(cluster.ha.rules, random) },
          };
          const rules = shuffled(one.settings.placement.rules, random);
          const settings = { ...one.settings, placement: { ...one.settings.placement, rules } };
          expect(makePlan(other, settings)).to.deep.equal(plan(one));
        }),
        sampledRuns(10),
      );
    });
  }

  it('ends its search without a timeout, and overfills no target, if guests free less memory than they take @sampled', () => {
    const ends = fc.property(fc.nat(), (seed) => {
      const one = tightDrain(seed);
      expect(evaluatePlan(one.cluster, one.settings, plan(one).migrations).overRoom).to.deep.equal([]);
    });
    // In the example, an exchange and its reverse both seem to free memory.
    fc.assert(ends, { ...sampledRuns(10), examples: [[6]] });
  });

  it('fills no node above relieveAbove but for rules and drains @sampled', () => {
    alwaysHolds(plannerCase, sampledRuns(15), (given) => {
      const relieveAbove = { cpu: 0.7, memory: 0.7 };
      const placement = { ...given.settings.placement, rules: [], drainNodes: [] };
      const one = { ...given, settings: { ...given.settings, relieveAbove, placement } };
      const state = createAdditiveCluster(one.cluster);
      for (const { vmid, target } of plan(one).migrations) {
        state.move(vmid, target);
        const node = state.cluster().nodes.find(({ name }) => name === target);
        if (node?.availability !== 'Online') throw new Error(`${target} is not online`);
        const { cpuUsedShare, memoryUsedBytes, memoryTotalBytes } = node.stats;
        expect(cpuUsedShare).to.be.at.most(relieveAbove.cpu + 1e-9);
        expect(memoryUsedBytes / memoryTotalBytes).to.be.at.most(relieveAbove.memory + 1e-9);
      }
    });
  });

  it('never leaves more violations, fuller drained nodes or, beside that, wider spreads than it found @sampled', () => {
    alwaysHolds(plannerCase, sampledRuns(15), (one) => {
      const { violations, undrained } = evaluatePlan(one.cluster, one.settings, plan(one).migrations);
      expect(violations.after).to.be.at.most(violations.before);
      expect(undrained.after).to.be.at.most(undrained.before);
      if (violations.before + undrained.before > 0) return;
      // A truncated plan may widen a spread, but the complete plan must not.
      const { spreads } = evaluatePlan(one.cluster, one.settings, planWholeWay(one).migrations);
      const widest = ({ cpu, memory }: typeof spreads.after) => Math.max(cpu, memory);
      expect(widest(spreads.after)).to.be.at.most(
        Math.max(one.settings.tolerance, widest(spreads.before)) + 1e-9,
      );
    });
  });

  it('has nothing left to do after its own plan @sampled', () => {
    alwaysHolds(plannerCase, sampledRuns(15), (one) => {
      const { migrations } = plan(one);
      if (isCut(one)) return;
      const state = createAdditiveCluster(one.cluster);
      for (const { vmid, target } of migrations) state.move(vmid, target);
      expect(plan({ ...one, cluster: state.cluster() }).migrations).to.deep.equal([]);
    });
  });

  it('reaches the tolerance with all that is asked for wherever allowed moves lead there', () => {
    const tiny = fc
      .record({
        family: fc.constantFrom(...FAMILIES),
        nodes: fc.integer({ min: 2, max: 3 }),
        guests: fc.integer({ min: 3, max: 6 }),
        seed: fc.nat({ max: 1_000_000 }),
      })
      .map(({ family, seed, ...size }) => printedByName(generateCase(family, size, seed)));
    let reached = 0;
    alwaysHolds(tiny, { numRuns: 30 }, (one) => {
      const way = findPathToTolerance(one);
      if (way === undefined) return;
      reached += 1;
      const verdict = evaluatePlan(one.cluster, one.settings, plan(one).migrations);
      expect(verdict.violations.after + verdict.undrained.after, 'unmet').to.equal(0);
      expect(isWithinTolerance(one, verdict), JSON.stringify({ way, spreads: verdict.spreads })).to.equal(
        true,
      );
    });
    expect(reached).to.be.above(5);
  });
});
