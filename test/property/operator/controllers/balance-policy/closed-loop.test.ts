import { expect } from 'chai';
import { balancedClusters } from '../../../../support/closed-loop/balanced-cluster.ts';
import { MILD } from '../../../../support/closed-loop/harshness.ts';
import { faultsOfPlan, faultsOfRound, missedCures } from '../../../../support/closed-loop/outcome-oracle.ts';
import { balanceNextDay, balanceUntilRest, LOT_SEEDS } from '../../../../support/closed-loop/rounds.ts';
import { type SteadyCluster, steadyCluster } from '../../../../support/closed-loop/steady-cluster.ts';

/** Equal VMs on Proxmox VE 8, and large guests on small nodes with KSM. */
const CORE_SEEDS = [17];
const SEARCH_SEEDS = [12];
/**
 * Full nodes that only an exchange relieves, a saturated node whose relief comes last in a long plan for the balance, and two
 * clusters with a second round.
 */
const REGRESSION_SEEDS = [81, 31, 1015, 1018];
/**
 * Clusters whose first plan rests on a figure that Proxmox VE 8 does not report: the size of a partly used VM, and what
 * KSM goes on saving. The better placement needs a guest to return, so it has to wait for a day.
 */
const CORRECTED_SEEDS = [14, 16];
/** Each of these seeds repeats the kind of another seed in its list, so it runs as a search. */
const REPEATING_SEEDS = [1015, 16];

const tierOfSeed = (seed: number) => (REPEATING_SEEDS.includes(seed) ? ' @search' : ' @extended');

describe('the whole operator with Optimize under steady load, judged by the true state of the cluster', () => {
  const start = balancedClusters();

  function itBalances(name: string, cluster: SteadyCluster, tier: string): void {
    it(`comes to rest for good, with real gains and no missed cure: ${name}, ${cluster.title}${tier}`, async () => {
      const world = await start(cluster.scenario);
      const wasSaturated = world.nodes().some(({ cpu }) => cpu > 1);

      const first = await balanceUntilRest(world);
      const faults = [
        ...first.faults,
        ...first.plans.flatMap(faultsOfPlan),
        ...missedCures(world.nodes(), cluster),
      ];
      // The guests of a saturated node get more CPU after its relief. That step looks like a burst until it has left
      // the day of CPU history, and only then does the full search even out the CPU load.
      const second = wasSaturated && first.moves.length > 0 ? await balanceNextDay(world) : undefined;
      if (second !== undefined) faults.push(...second.faults, ...faultsOfRound(second.plans));
      const late = (second ?? first).moves.length > 0 ? (await balanceNextDay(world)).moves : [];

      expect([
        ...faults,
        ...late.map((move) => `${move} after the ban on returns`),
        ...world.proxmox.cluster.violations,
      ]).to.deep.equal([]);
      expect(world.fullestMemory(), 'the fullest node').to.be.at.most(0.96);
      expect(world.plans.length > 0, 'a plan was judged').to.equal(world.migrations().length > 0);
    }).timeout(600_000);
  }

  for (const seed of CORE_SEEDS) itBalances(`mild seed ${seed}`, steadyCluster(seed, MILD), '');
  for (const seed of SEARCH_SEEDS) itBalances(`mild seed ${seed}`, steadyCluster(seed, MILD), ' @search');
  for (const seed of REGRESSION_SEEDS)
    itBalances(`mild seed ${seed}`, steadyCluster(seed, MILD), tierOfSeed(seed));
  for (const seed of LOT_SEEDS.filter((each) => !CORRECTED_SEEDS.includes(each)))
    itBalances(`seed ${seed}`, steadyCluster(seed), ' @search');

  for (const seed of CORRECTED_SEEDS) {
    const cluster = steadyCluster(seed);

    it(`corrects an estimate once guests may return, gains with each plan, and then rests: seed ${seed}, ${cluster.title}${tierOfSeed(seed)}`, async () => {
      const world = await start(cluster.scenario);

      const first = await balanceUntilRest(world);
      const missed = missedCures(world.nodes(), cluster);
      const returns = world.migrations().map(({ vmid, source }) => `${vmid} moved to ${source}`);
      const second = await balanceNextDay(world);
      const third = await balanceNextDay(world);

      expect([
        ...first.faults,
        ...missed,
        ...second.faults,
        ...world.plans.flatMap(faultsOfPlan),
        ...third.moves.map((move) => `${move} on the third day`),
        ...world.proxmox.cluster.violations,
      ]).to.deep.equal([]);
      expect(second.moves).to.contain.oneOf(returns);
      expect(world.fullestMemory(), 'the fullest node').to.be.at.most(0.96);
    }).timeout(600_000);
  }
});
