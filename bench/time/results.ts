import { balanceSettings } from '../../src/policy/settings.ts';
import { planGreedily } from '../planner/reference/greedy.ts';
import { bursts, dailyRhythm, type LoadProfile, noise } from './load-profile.ts';
import { policyBalancer, specOf } from './policy-balancer.ts';
import { type BalancerFactory, type Replay, replay } from './replay.ts';

type PlannerName = keyof typeof BALANCERS;

const BALANCERS = {
  Optimize: (spec) => policyBalancer(spec),
  'window: 15m': (spec) => policyBalancer({ ...spec, load: { window: '15m' } }),
  Cslb: (spec) => policyBalancer({ ...spec, strategy: 'Cslb' }),
  greedy:
    (spec) =>
    async ({ clusterAt }) => {
      const given = { name: '', family: '', reachable: true, settings: balanceSettings(specOf(spec)) };
      return async (minute) => ({ moves: planGreedily({ ...given, cluster: clusterAt(minute) }) });
    },
} satisfies Record<string, (spec: object) => BalancerFactory>;

interface Scenario {
  readonly about: string;
  readonly courseOf: (seed: number) => LoadProfile;
  /** The number of seeds, starting at 1. */
  readonly seeds: number;
  readonly planners: readonly PlannerName[];
  /** The policy fields that differ from the defaults. */
  readonly spec: object;
}

const SCENARIOS: readonly Scenario[] = [
  {
    about: 'a week of daily rhythm, 8 nodes, 200 guests',
    courseOf: (seed) => dailyRhythm(1, seed),
    seeds: 3,
    planners: ['Optimize', 'window: 15m', 'Cslb', 'greedy'],
    spec: { tolerance: '10%' },
  },
  {
    about: 'three such weeks',
    courseOf: (seed) => dailyRhythm(3, seed),
    seeds: 1,
    planners: ['window: 15m'],
    spec: { tolerance: '10%' },
  },
  {
    about: '200 evaluations with noise of 10 %, 6 nodes, 60 guests',
    courseOf: noise,
    seeds: 10,
    planners: ['Optimize'],
    // The high limit lets one run fix the initial imbalance.
    spec: { tolerance: '10%', maxMigrations: 100 },
  },
  {
    about: '12 hours of 36 VMs that are busy a tenth of the time',
    courseOf: bursts,
    seeds: 10,
    planners: ['Optimize'],
    spec: {},
  },
];

export interface ScenarioResult extends Pick<Scenario, 'about'> {
  readonly planner: PlannerName;
  readonly tolerance: number;
  /** One replay per seed. */
  readonly replays: readonly Replay[];
}

export async function measureOverTime(report: (what: string) => void): Promise<readonly ScenarioResult[]> {
  const results: ScenarioResult[] = [];
  for (const { about, courseOf, seeds, planners, spec } of SCENARIOS) {
    const { tolerance } = balanceSettings(specOf(spec));
    for (const planner of planners) {
      report(`${about}: ${planner} ...`);
      const replays: Replay[] = [];
      for (let seed = 1; seed <= seeds; seed += 1)
        replays.push(await replay(courseOf(seed), BALANCERS[planner](spec)));
      results.push({ about, planner, tolerance, replays });
    }
  }
  return results;
}
