// @extended: It is slow.
import { expect } from 'chai';
import { assessFailover } from '../../../../src/balancing/capacity/failover.ts';
import { buildFailoverModel } from '../../../../src/balancing/capacity/model/failover-model.ts';
import { withStats } from '../../../../src/balancing/model/cluster.ts';
import type { HaSchedulerName } from '../../../../src/balancing/model/high-availability.ts';
import { createRandom } from '../../../../src/lib/random.ts';
import { cluster, gib, guest, haService, NO_HA, node } from '../../../support/balancing/cluster-model.ts';
import { fullyRead } from '../../../support/balancing/cluster-services.ts';
import { optimize, rule } from '../../../support/balancing/placement-settings.ts';

const CLUSTERS = 300;

/** The two ways to follow the remedy. */
type Gain = 'freed' | 'added';

/** Draws nearly full nodes. Returns a function that checks the loss of pve1 after some GiB were gained on each node. */
function drawCheck(seed: number, scheduler: HaSchedulerName, gain: Gain) {
  const random = createRandom(seed);
  const between = (low: number, high: number) => low + Math.floor(random() * (high - low + 1));
  const usedGibs = Array.from({ length: between(3, 4) }, () => between(80, 99));
  const guests = Array.from({ length: between(2, 5) }, (_, at) => {
    const memoryBytes = gib(between(2, 16));
    const ha = random() < 0.3 ? haService() : undefined;
    return guest(100 + at, 'pve1', { memoryBytes, memoryMaxBytes: memoryBytes, ha });
  });
  const rules = [[], [rule('AntiAffinity', [100, 101])], [rule('Affinity', [100, 101])]][between(0, 2)] ?? [];
  const nodes = usedGibs.map((memoryUsedGib, at) => node(`pve${at + 1}`, { memoryUsedGib }));
  return (gainedGibs: ReadonlyMap<string, number>) => {
    const changed = withStats(cluster({ nodes, guests, ha: { ...NO_HA, scheduler } }), ({ name, stats }) => {
      const bytes = gib(gainedGibs.get(name) ?? 0);
      return gain === 'freed'
        ? { memoryUsedBytes: stats.memoryUsedBytes - bytes }
        : { memoryTotalBytes: stats.memoryTotalBytes + bytes };
    });
    const model = buildFailoverModel(fullyRead(changed), optimize({ placement: { rules } }));
    return assessFailover(model, [{ name: 'pve1', nodes: ['pve1'] }]);
  };
}

describe('the failover check on random full clusters', () => {
  for (const [scheduler, gain] of [
    ['basic', 'freed'],
    ['static', 'added'],
    ['dynamic', 'freed'],
    ['dynamic', 'added'],
  ] as const)
    it(`answers yes once the memory that it has asked for as its only remedy is ${gain}, with HA's ${scheduler} scheduler`, () => {
      const followed = Array.from({ length: CLUSTERS }, (_, seed) => seed).flatMap((seed) => {
        const check = drawCheck(seed, scheduler, gain);
        const remedy = check(new Map()).worst?.problems[0]?.remedy ?? '';
        if (!/^free or add \d[^;]*$/.test(remedy)) return [];
        const amounts = [...remedy.matchAll(/(\d+)Gi on (\w+)/g)];
        const { answer } = check(new Map(amounts.map(([, gibs, name = '']) => [name, Number(gibs)])));
        return { seed, remedy, answer };
      });

      expect(followed.filter(({ answer }) => answer !== 'Yes')).to.deep.equal([]);
      expect(followed.length).to.be.above(CLUSTERS / 4);
    });
});
