// @extended: It is slow.
import { expect } from 'chai';
import { hotHours, type Replay } from '../../../bench/time/replay.ts';
import type { Trace } from '../../../bench/time/trace.ts';
import { createRandom } from '../../../src/lib/random.ts';
import {
  conditionAt,
  DAY,
  during,
  hourly,
  run,
  runWithContainers,
  steady,
  stepsOf,
  times,
  traceOf,
  type Vm,
} from '../../support/balancing/made-up-trace.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const SEEDS = [1, 2, 3, 4];

/** Returns the GiB in use on the fullest node, before the first migration and after each. Nodes have 100. */
function fullestMemory({ guests }: Trace, { moves }: Replay): readonly number[] {
  const places = guests.map(({ node }) => `pve${node + 1}`);
  const usedGiB = (node: string) =>
    guests.reduce((sum, { memoryMiB }, guest) => sum + (places[guest] === node ? memoryMiB / 1_024 : 0), 2);
  const fullest = () => Math.max(...['pve1', 'pve2', 'pve3'].map(usedGiB));
  return [
    fullest(),
    ...moves.map(({ vmid, target }) => {
      places[vmid - 100] = target;
      return fullest();
    }),
  ];
}

/**
 * Draws three nodes with 85 to 86 % of their memory in use. From step 1, two guests on pve1 saturate its CPUs.
 * `quietGuests` fills the other nodes with guests that add up to the given GiB.
 */
function fullCluster(seed: number, quietGuests: (gib: number) => readonly number[]): Trace {
  const random = createRandom(seed);
  const busy = times(2, [0, during(1, 99, 9.7 + 0.3 * random()), 5 + random()]);
  const rest = 83 + random() - busy.reduce((sum, [, , gib = 0]) => sum + gib, 0);
  const others = [1, 2].flatMap((node) =>
    quietGuests(83 + random()).map((gib): Vm => [node, steady(random() / 4), gib]),
  );
  return traceOf(24, [...busy, [0, steady(0), rest], ...others]);
}

describe('Optimize on nodes whose memory is nearly full', () => {
  for (const seed of SEEDS) {
    it(`exchanges a busy guest for a quiet one at once, within relieveAbove at every step (seed ${seed})${searchUnless(seed === 1)}`, async () => {
      const trace = fullCluster(seed, (gib) => [4, 7, gib - 11]);
      const result = await run(trace);

      expect(stepsOf(result)).to.deep.equal([1, 1]);
      expect(result.steps.filter(({ peak }) => peak > 0.9)).to.have.lengthOf(1);
      expect(Math.max(...fullestMemory(trace, result))).to.be.at.most(92);
      expect(fullestMemory(trace, result).at(-1)).to.be.at.most(89);
    });

    for (const spec of [
      {},
      { relieveAbove: { cpu: '95%' } },
      { load: { window: '15m' } },
      { weights: { cpu: 1, memory: 0 } },
    ]) {
      it(`leaves no node nearly out of memory for CPU, with ${JSON.stringify(spec)} (seed ${seed})${searchUnless(seed === 1)}`, async () => {
        const trace = fullCluster(seed, (gib) => [gib]);
        const result = await run(trace, spec);

        expect(result.moves).to.deep.equal([]);
        expect(conditionAt(result, 23, 'Balanced')).to.include({
          status: 'False',
          reason: 'StrategyExhausted',
        });
      });
    }
  }

  it('fills memory further if the policy raises relieveAbove.memory', async () => {
    const { moves } = await run(
      fullCluster(1, (gib) => [gib]),
      { relieveAbove: { memory: '97%' } },
    );
    expect(moves.map(({ source }) => source)).to.deep.equal(['pve1']);
  });

  it('makes room first if the busy guest does not fit before, with several quiet guests', async () => {
    const busy = times(2, [0, during(1, 99, 9.8), 12]);
    const trace = traceOf(4, [
      ...busy,
      [0, steady(0), 56],
      ...times(2, [1, steady(0), 5]),
      [1, steady(0), 73],
      [2, steady(0), 85],
    ]);
    const result = await run(trace);

    expect(result.moves.map(({ source, target }) => `${source} ${target}`)).to.deep.equal([
      'pve2 pve1',
      'pve1 pve2',
      'pve2 pve1',
    ]);
    expect(Math.max(...fullestMemory(trace, result))).to.be.at.most(92);
  });

  describe('in a window that is about to close', () => {
    // The exchange is planned at 00:10, and first brings a VM of 5 GiB to the busy node.
    const quietFirst = traceOf(4, [
      ...times(2, [0, during(1, 99, 9.8), 12]),
      [0, steady(0), 56],
      ...times(2, [1, steady(0), 5]),
      [1, steady(0), 73],
      [2, steady(0), 85],
    ]);
    const windowsOf = (duration: string, schedule = '0 0 * * *') => ({ windows: [{ schedule, duration }] });

    it('begins no exchange that first burdens the busy node, and says why', async () => {
      const result = await run(quietFirst, windowsOf('10m30s'));

      expect(result.moves).to.deep.equal([]);
      expect(conditionAt(result, 1, 'Ready')).to.include({ status: 'True', reason: 'OutsideWindow' });
      expect(conditionAt(result, 1, 'Ready')?.message).to.include(
        'The window closes at 2026-01-06T00:10:30Z, too soon to finish an exchange of guests. The next one opens at 2026-01-07T00:00:00Z.',
      );
    });

    it('makes the exchange if the time suffices, unless bandwidthLimit slows it down', async () => {
      const slow = { migration: { bandwidthLimit: '10Mi' } };

      expect(stepsOf(await run(quietFirst, windowsOf('16m')))).to.deep.equal([1, 1, 1]);
      expect(stepsOf(await run(quietFirst, { ...windowsOf('16m'), ...slow }))).to.deep.equal([]);
    });

    it('makes the exchange if the next window opens without a gap', async () => {
      expect(stepsOf(await run(quietFirst, windowsOf('11m', '0,11 0 * * *')))).to.deep.equal([1, 1, 1]);
    });

    it('still starts a migration that relieves the busy node at once', async () => {
      const trace = traceOf(4, [...times(2, [0, during(1, 99, 9.8), 5]), [1, steady(0), 10]]);
      expect(stepsOf(await run(trace, windowsOf('10m30s')))).to.deep.equal([1]);
    });
  });

  it('starts no exchange that maxMigrations would cut in half', async () => {
    const result = await run(
      fullCluster(1, (gib) => [4, 7, gib - 11]),
      { maxMigrations: 1 },
    );
    expect(result.moves).to.deep.equal([]);
  });

  it('exchanges no guest that a rule holds on its node', async () => {
    const rules = [{ name: 'pin', type: 'Pin', guests: { vmids: [103, 104] }, nodes: ['pve2'] }];
    const { moves } = await run(
      fullCluster(1, (gib) => [4, 7, gib - 11]),
      { placement: { rules } },
    );
    expect(moves.flatMap(({ source, target }) => [source, target])).to.have.members([
      'pve1',
      'pve3',
      'pve3',
      'pve1',
    ]);
  });

  describe('with one node at 91 % of its memory', () => {
    const trace = traceOf(12, [
      [0, steady(0), 5],
      [0, steady(0), 84],
      [1, steady(0), 76],
      [2, steady(0), 80],
    ]);

    it('frees memory there, because that pays off', async () => {
      const result = await run(trace);
      expect(result.moves.map(({ vmid, target }) => [vmid, target])).to.deep.equal([[100, 'pve2']]);
      expect(hotHours(result)).to.be.below(0.2);
    });

    for (const spec of [
      { relieveAbove: { memory: '92%' } },
      { tolerance: '100%' },
      { weights: { cpu: 1, memory: 0 } },
    ]) {
      it(`moves nothing with ${JSON.stringify(spec)}`, async () => {
        expect((await run(trace, spec)).moves).to.deep.equal([]);
      });
    }
  });
});

describe('Optimize with a node that it can hardly relieve', () => {
  const idle = steady(0);
  const EXCLUDED = { exclusions: { vmids: [100, 101] } };
  const others = (gib: number): readonly Vm[] => [
    [1, steady(1), gib],
    [2, steady(1), gib],
  ];

  it('restarts no small container for a fraction of a point of memory', async () => {
    const trace = traceOf(2, [[0, idle, 92], ...times(3, [0, idle, 0.3]), ...others(78)]);
    expect((await runWithContainers(trace, [101, 102, 103])).moves).to.deep.equal([]);
  });

  it('moves no small VM for a fraction of a point of memory below relieveAbove', async () => {
    const trace = traceOf(2, [[0, idle, 88], ...times(3, [0, idle, 0.5]), ...others(78)]);
    expect((await run(trace)).moves).to.deep.equal([]);
  });

  it('moves no nearly idle guest for a fraction of a point of CPU', async () => {
    const trace = traceOf(2, [
      ...times(2, [0, steady(9.8), 30]),
      ...times(4, [0, steady(0.06), 1]),
      ...others(60),
    ]);
    expect((await runWithContainers(trace, [102, 103], EXCLUDED)).moves).to.deep.equal([]);
  });

  it('moves small guests if together they bring the CPU load below relieveAbove', async () => {
    const busy: readonly Vm[] = [
      [0, steady(9.3), 30],
      [0, (step) => 9.3 - hourly(5)(step), 30],
    ];
    const trace = traceOf(1, [...busy, ...times(5, [0, steady(0.16), 1]), ...others(60)]);
    expect((await run(trace, EXCLUDED)).moves).to.have.lengthOf(3);
  });

  for (const [gib, reasons] of [
    [81, []],
    [83.5, ['frees memory on pve1']],
  ] as const) {
    it(`does not claim that an idle guest relieves CPU contention, beside ${gib} GiB of busy ones`, async () => {
      const trace = traceOf(2, [...times(2, [0, during(0, 99, 9), gib / 2]), [0, idle, 5.5], ...others(75)]);
      const { moves } = await run(trace, EXCLUDED);
      expect(moves.map(({ reason }) => reason?.slice(0, 20))).to.deep.equal(reasons);
    });
  }

  for (const [gib, moved] of [
    [78.8, [100]],
    [81, [103, 100]],
  ] as const) {
    it(`restarts a container to make room only if that is needed, beside a VM of ${gib} GiB`, async () => {
      const job = (step: number) => during(-12, 99, 9.8)(step) + during(-100, -99, 9.8)(step);
      const trace = traceOf(1, [
        ...times(2, [0, job, 5]),
        [0, idle, 70],
        [1, idle, 3],
        [1, idle, gib],
        [2, idle, 86],
      ]);
      const { moves } = await runWithContainers(trace, [103]);
      expect(moves.map(({ vmid }) => vmid)).to.have.members([...moved]);
    });
  }
});

describe('Optimize with a CPU gap that lasts', () => {
  it('moves no idle guest to narrow it by a point or two', async () => {
    const job = (step: number) => 8 - during(-100, -95, 8)(step);
    const result = await run(
      traceOf(6, [
        [0, job],
        [0, steady(0.15), 13],
        [1, steady(0), 8],
        [2, steady(0), 8],
      ]),
    );

    expect(result.moves).to.deep.equal([]);
    expect(conditionAt(result, 5, 'Balanced')).to.include({ status: 'True', reason: 'UnevenCpu' });
  });

  /** A job that has come and gone before, and has now run for ten hours. */
  const job = (cpus: number) => (step: number) =>
    during(-DAY, -DAY + 20, cpus)(step) + during(-120, 99, cpus)(step);

  it('says that no node is short of CPU, instead of calling it a burst', async () => {
    const result = await run(
      traceOf(2, [
        [0, job(7)],
        [1, steady(0.5)],
      ]),
    );

    expect(conditionAt(result, 1, 'Balanced')).to.include({
      status: 'True',
      reason: 'UnevenCpu',
      message:
        'The imbalance of 35.0% exceeds the tolerance of 20.0%, but needs no balancing: only the CPU load is uneven, and no node is short of CPU. ' +
        "Guest 100 'vm-100' alone uses 35.0% of the CPU of pve1, which makes the load uneven.",
    });
  });

  it('says that no migration pays off if the busy node has peaks', async () => {
    const result = await run(
      traceOf(12, [
        [0, job(9)],
        [0, hourly(7.5)],
        [1, steady(0.5)],
      ]),
      { exclusions: { vmids: [101] } },
    );

    expect(conditionAt(result, 11, 'Balanced')).to.include({ status: 'True', reason: 'UnevenCpu' });
    expect(conditionAt(result, 11, 'Balanced')?.message).to.include(
      'no migration would help enough to pay off',
    );
  });
});
