import { expect } from 'chai';
import fc from 'fast-check';
import type { Cluster, Guest } from '../../../src/balancing/model/cluster.ts';
import { basisOf } from '../../../src/balancing/review/preflight-settings.ts';
import { createRandom } from '../../../src/lib/random.ts';
import { replayPlan } from '../../../src/policy/evaluation/replay-plan.ts';
import { gib } from '../../support/balancing/cluster-model.ts';
import { steadyCpuHistory } from '../../support/balancing/cpu-histories.ts';
import { planWith, steadyNodes, vm } from '../../support/balancing/steady-nodes.ts';
import { sampledRuns } from '../../support/properties/searches.ts';

const SPECS: readonly object[] = [
  {},
  {},
  { migration: { containers: 'Restart' } },
  { relieveAbove: { memory: '85%' } },
  { placement: { overcommit: { memory: '120%' } } },
  { placement: { overcommit: { memory: '80%', cpu: '300%' } } },
  { placement: { drainNodes: ['pve3'] } },
];

/** In these draws, Cslb would take a target out of CPU, and a guest makes room for a drain above the headroom. */
const FAULTY_DRAWS: [number, object][] = [
  [609_763, {}],
  [2_098_535, { placement: { drainNodes: ['pve3'] } }],
];

/** Draws three nodes from nearly empty to full, with thinly used, freshly started and stopped guests. */
function drawCluster(seed: number): Cluster {
  const random = createRandom(seed);
  const pick = <T>(values: readonly T[]) => values[Math.floor(random() * values.length)] as T;
  const thinness = pick([1, 1, 1.3, 2]);
  const guests = [1, 2, 3].flatMap((node): Guest[] => {
    const [memoryGib, cpus] = [pick([20, 60, 80, 85, 91, 96]), pick([2, 6, 20, 29.5, 31.9])];
    const parts = Array.from({ length: 6 }, () => ({ memory: 0.1 + random() ** 2, cpu: random() ** 3 }));
    const total = (key: 'memory' | 'cpu') => parts.reduce((sum, part) => sum + part[key], 0);
    const running = parts.map((part, at) => {
      const [usedGib, busyCpus] = [
        (memoryGib * part.memory) / total('memory'),
        (cpus * part.cpu) / total('cpu'),
      ];
      const cpuCount = Math.max(12, Math.ceil(busyCpus));
      return vm(100 * node + at, usedGib, 0, {
        type: pick(['qemu', 'qemu', 'qemu', 'lxc']),
        memoryMaxBytes: gib(usedGib * pick([1, thinness])),
        uptimeSeconds: pick([7_200, 900_000, 900_000]),
        ...{ cpuCount, cpuUsedShare: busyCpus / cpuCount },
      });
    });
    const stopped = vm(100 * node + 9, 0, 0, { status: 'stopped', memoryMaxBytes: gib(pick([4, 30])) });
    return random() < 0.3 ? [...running, stopped] : running;
  });
  const cluster = steadyNodes(guests, { commitments: { hostBytes: new Map(), dormantVmids: new Set() } });
  return random() < 0.8 ? { ...cluster, cpuHistory: steadyCpuHistory(cluster) } : cluster;
}

describe('the replay of a waiting plan', () => {
  for (const [title, strategy, repeatsRounds] of [
    ['plan of Cslb', 'Cslb', false],
    ['plan of Cslb with several rounds', 'Cslb', true],
    ['plan of Optimize', 'Optimize', false],
  ] as const) {
    it(`accepts every fresh ${title} @extended @sampled`, () => {
      const runs = sampledRuns(60);
      let plans = 0;
      const property = fc.property(
        fc.noShrink(fc.noBias(fc.nat())),
        fc.constantFrom(...SPECS),
        (seed, spec) => {
          const made = planWith(drawCluster(seed), { strategy, ...spec }, { repeatsRounds });
          const { migrations } = made.plan;
          const live = { ...made, clusterWithCooldowns: made.cluster, coolingUntil: undefined };
          plans += Number(migrations.length > 0);
          expect(replayPlan({ migrations, basis: basisOf(made), maySkip: false }, live)).to.equal(undefined);
        },
      );
      fc.assert(property, { ...runs, examples: FAULTY_DRAWS });
      expect(plans).to.be.above(runs.numRuns / 3);
    });
  }
});
