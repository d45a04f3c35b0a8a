// @extended: It is slow.

import { expect } from 'chai';
import fc from 'fast-check';
import { makePlan } from '../../../../../src/balancing/planner.ts';
import { planStatusFields } from '../../../../../src/policy/status/plan-status.ts';
import {
  anyCluster,
  anySettings,
  extreme,
  type StatsArbitraries,
} from '../../../../support/balancing/cluster-arbitraries.ts';
import { statusProblems } from '../../../../support/crds/crd-status.ts';
import { sampledRuns } from '../../../../support/properties/searches.ts';

/** The most extreme statistics that response validation accepts. */
const bounded: StatsArbitraries = {
  number: (realistic) => extreme.number(realistic).map((number) => Math.min(number, Number.MAX_SAFE_INTEGER)),
};

// Optimize gets fewer runs, because its search is slow.
const RUNS = { Cslb: 300, Optimize: 30 } as const;

describe('the statistics of a plan', () => {
  for (const strategy of ['Cslb', 'Optimize'] as const) {
    it(`by ${strategy} are valid in the status for any cluster @sampled`, () => {
      fc.assert(
        fc.property(anyCluster(bounded), anySettings, (cluster, settings) => {
          const plan = makePlan(cluster, { ...settings, strategy });
          const figures = planStatusFields(plan, '1-0123456789ab', '2026-01-01T00:00:00Z');
          expect(statusProblems('BalancePolicy', figures)).to.deep.equal([]);
        }),
        sampledRuns(RUNS[strategy]),
      );
    });
  }
});
