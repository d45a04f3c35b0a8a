// @extended: It is slow.
import { expect } from 'chai';
import { withAverageLoads } from '../../../../../src/balancing/load/average-load.ts';
import { currentLoad, currentNodeLoad } from '../../../../../src/balancing/load/load.ts';
import { type LoadSample, packLoads, splitLoads } from '../../../../../src/balancing/load/load-history.ts';
import type { Cluster } from '../../../../../src/balancing/model/cluster.ts';
import { makePlan } from '../../../../../src/balancing/planner.ts';
import { createRandom } from '../../../../../src/lib/random.ts';
import { havingLeft } from '../../../../support/balancing/cluster-model.ts';
import { loaded, vm } from '../../../../support/balancing/loaded-cluster.ts';
import { optimize } from '../../../../support/balancing/placement-settings.ts';

const MINUTE = 60_000;
const GUESTS = 36;
const NODES = ['pve1', 'pve2', 'pve3'];
/** The length of a burst in minutes. Guests are busy a tenth of the time. */
const BURST = 2;
const WARM_UP = 60;

/** How many migrations there are, with a policy that has only defaults. */
function migrationsWith(windowMinutes: number, hours: number, seed: number): number {
  const random = createRandom(seed);
  const places = Array.from({ length: GUESTS }, (_, index) => NODES[index % NODES.length] ?? '');
  const busyUntil = places.map(() => 0);
  const restsUntil = places.map(() => 0);
  const leftNodes = places.map((): string[] => []);
  const history: LoadSample[] = [];
  let migrations = 0;
  for (let minute = 0; minute < WARM_UP + 60 * hours; minute += 1) {
    const guests = places.map((place, index) => {
      const isIdle = minute >= (busyUntil[index] ?? 0);
      if (isIdle && random() < 1 / (9 * BURST)) busyUntil[index] = minute + BURST;
      const resting = minute < (restsUntil[index] ?? 0) ? { cooldownUntil: 'later' } : {};
      const left = havingLeft(...(leftNodes[index] ?? []));
      return vm(100 + index, place, 2, minute < (busyUntil[index] ?? 0) ? 3.8 : 0.1, { ...resting, ...left });
    });
    const model = loaded(NODES, guests);
    const now = minute * MINUTE;
    if (minute >= WARM_UP && minute % 5 === 0) {
      const averaged = withAverageLoads(model, history, { now, milliseconds: windowMinutes * MINUTE });
      const settings = optimize({ tolerance: 0.2, minimumGain: 0.01, maxMigrations: 5 });
      for (const { vmid, source, target } of makePlan(averaged, settings).migrations) {
        leftNodes[vmid - 100]?.push(source);
        places[vmid - 100] = target;
        restsUntil[vmid - 100] = minute + 60;
        migrations += 1;
      }
    }
    history.push(sampleOf(model, now, history.at(-1)));
  }
  return migrations;
}

function sampleOf({ nodes, guests }: Cluster, now: number, before: LoadSample | undefined): LoadSample {
  const online = nodes.filter((node) => node.availability === 'Online');
  const loads = splitLoads(
    new Map(online.map((node) => [node.name, currentNodeLoad(node)])),
    guests.map((guest) => ({ ...guest, load: currentLoad(guest) })),
  );
  return packLoads(now, loads, before);
}

describe('36 guests that are each busy a tenth of the time', () => {
  for (const seed of [1, 2, 3]) {
    it(`hardly migrate in twelve hours, with the seed ${seed}`, () => {
      expect(migrationsWith(15, 12, seed)).to.be.at.most(2);
    });
  }

  it('would migrate constantly if instantaneous loads were compared', () => {
    expect(migrationsWith(0, 3, 1)).to.be.above(12);
  });
});
