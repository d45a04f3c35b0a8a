import { expect } from 'chai';
import { balancedClusters, HOUR_MS } from '../../../support/closed-loop/balanced-cluster.ts';
import { faultsOfPlan, missedCures } from '../../../support/closed-loop/outcome-oracle.ts';
import { steadyCluster } from '../../../support/closed-loop/steady-cluster.ts';

/** Longer than a cooldown, so that a cluster without a migration in this time has come to rest. */
const REST_MS = 1.5 * HOUR_MS;
const MAX_BALANCING_MS = 8 * HOUR_MS;
/** For how long a guest does not return to a node that it has left. */
const BAN_MS = 24 * HOUR_MS;

/** Equal VMs on Proxmox VE 8, full nodes that only an exchange relieves, and large guests on small nodes with KSM. */
const CORE_SEEDS = [12, 81, 17];
/** A saturated node whose relief comes last in a long plan for the balance. */
const REGRESSION_SEEDS = [31];
const SEEDS_PER_RUN = Number(process.env.CLOSED_LOOP_SEEDS ?? 24);
const firstSeed = (Number(process.env.PROPERTY_SEED ?? 1) - 1) * SEEDS_PER_RUN;
const seeds = Array.from({ length: SEEDS_PER_RUN }, (_, at) => firstSeed + at);

describe('the whole operator under steady load, judged by the true state of the cluster', () => {
  const start = balancedClusters();

  for (const seed of new Set([...CORE_SEEDS, ...REGRESSION_SEEDS, ...seeds])) {
    const cluster = steadyCluster(seed);
    const tier = CORE_SEEDS.includes(seed) ? '' : ' @extended';

    it(`comes to rest for good, with real gains and no missed cure: seed ${seed}, ${cluster.title}${tier}`, async () => {
      const world = await start(cluster.scenario);
      const startTime = world.clock.now();
      const restMs = () => world.clock.now() - (world.migrations().at(-1)?.startedAt ?? startTime);

      const rests = await world.pass(MAX_BALANCING_MS, () => restMs() >= REST_MS);
      const made = world.migrations().length;
      const faults = [
        ...(rests ? [] : [`migrations go on after ${MAX_BALANCING_MS / HOUR_MS} hours`]),
        ...missedCures(world.nodes(), cluster),
      ];
      // The ban is stored, so the operator need not run through a day in which it would do nothing.
      const restarted = world.operator.restart('ByKill', made === 0 ? 0 : BAN_MS - REST_MS);
      await world.clock.advance(made === 0 ? 0 : BAN_MS - REST_MS);
      await restarted;
      await world.pass(made === 0 ? 0 : REST_MS);

      const later = world.migrations().slice(made);
      expect([
        ...faults,
        ...world.plans.flatMap(faultsOfPlan),
        ...later.map(({ vmid, target }) => `${vmid} moved to ${target} after the ban on returns`),
        ...world.proxmox.cluster.violations,
      ]).to.deep.equal([]);
      expect(world.fullestMemory(), 'the fullest node').to.be.at.most(0.96);
      expect(world.plans.length > 0, 'a plan was judged').to.equal(made > 0);
    });
  }
});
