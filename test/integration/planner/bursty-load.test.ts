// @extended: It is a soak test or a long replay.

import { expect } from 'chai';
import { burstyTrace } from '../../../bench/time/bursty-trace.ts';
import { policyBalancer } from '../../../bench/time/policy-balancer.ts';
import { hotHours, noBalancer, replay } from '../../../bench/time/replay.ts';
import { loadProfileOf } from '../../../bench/time/trace.ts';
import {
  conditionAt,
  DAY,
  during,
  hourly,
  run,
  steady,
  stepsOf,
  times,
  traceOf,
  type Vm,
} from '../../support/balancing/made-up-trace.ts';

describe('Optimize under bursty CPU load', () => {
  describe('on a generated trace', () => {
    const trace = burstyTrace(1, { nodes: 8, hours: 24 });

    it('removes most contention with few migrations, also if the operator restarts every eight hours @search', async () => {
      const unbalanced = hotHours(await replay(loadProfileOf(trace), noBalancer));
      for (const restartSteps of [undefined, 96]) {
        const result = await run(trace, {}, restartSteps);
        expect(hotHours(result)).to.be.below(unbalanced / 4);
        expect(result.moves.length).to.be.within(1, 30);
      }
    });

    it('with load.window chases the bursts, and migrates more in an hour than otherwise in a day @search', async () => {
      const { moves } = await replay(
        { ...loadProfileOf(trace), steps: 12 },
        policyBalancer({ load: { window: '15m' } }),
      );
      expect(moves.length).to.be.above(30);
    });

    it('fills a new node within the hour', async () => {
      const grown = { ...trace, nodes: { ...trace.nodes, count: 9 } };
      const { moves } = await replay({ ...loadProfileOf(grown), steps: 12 }, policyBalancer({}));
      const bytes = moves
        .filter(({ target }) => target === 'pve9')
        .reduce((sum, move) => sum + move.bytes, 0);
      expect(bytes / 2 ** 30 / trace.nodes.memoryGiB).to.be.above(0.45);
    });
  });

  it('leaves a burst of half an hour alone, and reports it with Balanced and Ready True', async () => {
    const result = await run(traceOf(12, times(6, [0, during(1, 7, 2)])));

    expect(result.moves).to.deep.equal([]);
    for (const type of ['Ready', 'Balanced']) {
      expect(conditionAt(result, 6, type)).to.include({
        status: 'True',
        reason: 'Burst',
        message:
          'The imbalance of 60.0% exceeds the tolerance of 20.0%, but counts as a CPU burst: it has not lasted long enough for a migration to pay off.',
      });
    }
  });

  for (const [title, others] of [
    ['steady', []],
    ['bursty', [[1, hourly(6)]]],
  ] as const) {
    for (const restartSteps of [undefined, 3]) {
      it(`resolves a lasting hot spot among ${title} guests within the hour${restartSteps ? ', despite restarts' : ''}`, async () => {
        const result = await run(
          traceOf(12, [...times(6, [0, during(0, 99, 2)]), ...others]),
          {},
          restartSteps,
        );

        expect(stepsOf(result)[0]).to.equal(7);
        expect(result.steps[11]?.spread).to.be.at.most(0.2);
      });
    }
  }

  it('does not move small guests to make up for a job that has come and gone before', async () => {
    const job = (step: number) => during(-100, -80, 8)(step) + during(0, 99, 8)(step);
    const small = [0, 1, 2].flatMap((node) => times(4, [node, steady(1)]));
    const result = await run(traceOf(24, [[0, job], ...small]), {}, 10);

    expect(result.moves).to.deep.equal([]);
    expect(conditionAt(result, 23, 'Balanced')?.reason).to.equal('Burst');
  });

  it('resolves a nearly contended hot spot although another node is busy too, and the jobs are known', async () => {
    const job = (step: number) => during(-100, -90, 7.8)(step) + during(0, 99, 7.8)(step);
    const { moves } = await run(traceOf(9, [...times(2, [0, job]), [1, during(0, 99, 10)]]));

    expect(moves[0]).to.include({ step: DAY + 7, source: 'pve1', target: 'pve3' });
  });

  it('sends no guest to a node that was idle all day but is busy now', async () => {
    const vms = [...times(6, [0, steady(2)]), ...times(2, [1, during(0, 9, 8)]), [2, hourly(6)] as const];
    const { moves } = await run(traceOf(1, vms));

    expect([...new Set(moves.map(({ target }) => target))]).to.deep.equal(['pve3']);
  });

  it('evens out a gap that a bursty guest has kept open nearly all day', async () => {
    const job = (step: number) => 8 - during(-100, -95, 8)(step);
    const result = await run(
      traceOf(3, [[0, job], ...[0, 1, 2].flatMap((node) => times(4, [node, steady(1)]))]),
    );

    expect(result.steps[0]?.spread).to.be.above(0.39);
    expect(result.steps[2]?.spread).to.be.at.most(0.2);
  });

  describe('with a contended node', () => {
    // pve2 is idle at the moment, but has no capacity for another job at its busiest.
    const job = (step: number) => during(-100, -90, 9.3)(step) + during(1, 99, 9.3)(step);
    const trace = traceOf(6, [...times(2, [0, job]), [1, during(-100, -90, 10)], [2, steady(3)]]);

    it('relieves it immediately, to the target that can absorb the peaks', async () => {
      const { moves } = await run(trace, { stabilization: { window: '1h' } });
      expect(moves).to.have.lengthOf(1);
      expect(moves[0]).to.include({ step: DAY + 1, source: 'pve1', target: 'pve3' });
    });

    it('goes by the average and the threshold if the policy sets relieveAbove.cpu', async () => {
      expect(stepsOf(await run(trace, { relieveAbove: { cpu: '95%' } }))).to.deep.equal([]);
      expect(stepsOf(await run(trace, { relieveAbove: { cpu: '80%' } }))).to.deep.equal([3]);
    });

    it('moves nothing if the policy only keeps rules, or ignores CPU', async () => {
      expect(stepsOf(await run(trace, { tolerance: '100%' }))).to.deep.equal([]);
      expect(stepsOf(await run(trace, { weights: { cpu: 0, memory: 1 } }))).to.deep.equal([]);
    });

    it('breaks no rule for it', async () => {
      for (const enforcement of ['Required', 'Preferred']) {
        const rules = [{ name: 'jobs', type: 'Affinity', enforcement, guests: { vmids: [100, 101] } }];
        expect(stepsOf(await run(trace, { placement: { rules } })), enforcement).to.deep.equal([]);
      }
    });

    it('moves nothing for a single mild peak, but names the node', async () => {
      const result = await run(traceOf(4, times(2, [0, during(1, 2, 8.8)])));
      expect(stepsOf(result)).to.deep.equal([]);
      expect(conditionAt(result, 1, 'Balanced')?.message).to.include('The CPUs of pve1 are contended');
    });
  });

  it('evens out memory immediately during a wider CPU burst, and moves the steady guest', async () => {
    const vms: Vm[] = [
      [0, hourly(6), 14],
      [0, steady(0), 15],
      [1, during(-3, 3, 10), 15],
    ];
    const { moves } = await run(traceOf(1, vms));

    expect(moves.map(({ vmid, target }) => [vmid, target])).to.deep.equal([[101, 'pve3']]);
  });

  it('reports Balanced as Unknown, and moves nothing, while there is too little history', async () => {
    const result = await run({ ...traceOf(12 - DAY, times(6, [0, steady(2)])), historySteps: 0 });

    expect(conditionAt(result, 3, 'Balanced')).to.include({ status: 'Unknown', reason: 'Stabilizing' });
    expect(result.moves[0]?.step).to.equal(7);
  });

  describe('if the history from Proxmox has gaps', () => {
    type IsMissing = (node: string, minutesAgo: number) => boolean;
    const runWithGaps = (vms: readonly Vm[], isMissing: IsMissing) =>
      replay(loadProfileOf(traceOf(12, vms)), (cluster) =>
        policyBalancer({})({
          ...cluster,
          historyAt: (now, node, vmid) =>
            cluster
              .historyAt(now, node, vmid)
              .map((row, index, { length }) =>
                isMissing(node, length - 1 - index) ? { ...row, cpu: undefined } : row,
              ),
        }),
      );
    const lastTwoHours: IsMissing = (_, minutesAgo) => minutesAgo < 120;

    for (const [title, isMissing] of [
      ['the last two hours', lastTwoHours],
      ["the busy node's guests", (node: string) => node === 'pve1'],
    ] as const) {
      it(`calls no hot spot a burst without ${title}, and resolves it within the hour`, async () => {
        const result = await runWithGaps([...times(6, [0, during(-12, 99, 2)]), [1, steady(1)]], isMissing);

        expect(conditionAt(result, 3, 'Balanced')).to.include({ status: 'Unknown', reason: 'Stabilizing' });
        expect(stepsOf(result)[0]).to.equal(7);
      });
    }

    it('does not assume that a load from before the gap has lasted', async () => {
      const job = (step: number) => during(-60, -23, 2)(step) + during(0, 3, 2)(step);
      expect((await runWithGaps(times(6, [0, job]), lastTwoHours)).moves).to.deep.equal([]);
    });

    it('does not assume that guests without a history were idle', async () => {
      const pausing = (step: number) => 2 - during(0, 3, 2)(step);
      const vms = [...times(6, [0, steady(2)]), ...times(6, [1, pausing]), ...times(6, [2, pausing])];
      expect((await runWithGaps(vms, (node) => node !== 'pve1')).moves).to.deep.equal([]);
    });
  });
});

describe('Optimize while it evens out memory over several runs', () => {
  it('moves no guest for a CPU spread that has never exceeded the tolerance', async () => {
    const trace = traceOf(12, [...times(6, [0, steady(0), 8]), ...times(2, [1, steady(1.8), 1])]);
    const { moves } = await run(trace, { maxMigrations: 1 });

    expect(moves.map(({ source }) => source)).to.deep.equal(['pve1', 'pve1', 'pve1', 'pve1']);
  });
});

describe('maxMigrationsPerDay', () => {
  const uneven = times(6, [0, steady(0), 12]);

  it('limits any 24 hours, across restarts and without a history, and says when it continues', async () => {
    const result = await run(
      traceOf(DAY + 2, uneven),
      { maxMigrationsPerDay: 3, maxMigrations: 2, historyLimit: 0 },
      100,
    );

    expect(stepsOf(result)).to.deep.equal([0, 0, 1, DAY + 1]);
    expect(conditionAt(result, 2, 'Ready')).to.include({ status: 'True', reason: 'DailyLimitReached' });
    expect(conditionAt(result, 2, 'Ready')?.message).to.include('until 2026-01-07T00:10:00Z');
    expect(conditionAt(result, 2, 'Balanced')?.status).to.equal('False');
  });

  it('does not count drains and rules, or let them smuggle in other migrations', async () => {
    const rules = [{ name: 'pin', type: 'Pin', guests: { vmids: [108] }, nodes: ['pve2'] }];
    const trace = traceOf(4, [...uneven, ...times(2, [2, steady(0)]), [0, steady(0)]]);
    const result = await run(trace, { maxMigrationsPerDay: 1, placement: { rules, drainNodes: ['pve3'] } });

    expect(stepsOf(result)).to.deep.equal([0, 0, 0, 1]);
    expect(result.moves.slice(0, 3).map(({ vmid }) => vmid)).to.have.members([106, 107, 108]);
  });

  it('counts the optional relief of nodes that are busy in turns, and says how often it made an exception', async () => {
    const inTurns = [0, 1, 2].flatMap((node): readonly Vm[] => [
      [node, (step) => during(24 * node, 24 * node + 12, 9)(step), 20],
      ...times(3, [node, steady(2.9)]),
    ]);
    const spec = { exclusions: { vmids: [100, 104, 108] } };
    const limited = await run(traceOf(60, inTurns), { ...spec, maxMigrationsPerDay: 1 });

    expect((await run(traceOf(60, inTurns), spec)).moves).to.have.lengthOf(6);
    expect(limited.moves.map(({ reason }) => reason?.split(/:| \(/)[0])).to.deep.equal([
      'relieves CPU contention on pve1',
      'relieves pve2, which uses too much CPU',
      'relieves pve3, which uses too much CPU',
    ]);
    expect(conditionAt(limited, 59, 'Ready')?.message).to.include(
      'In the last 24 hours, 2 migrations for rules, drains and overloaded nodes were exempt from spec.maxMigrationsPerDay (1).',
    );
  });

  for (const strategy of ['Optimize', 'Cslb'] as const) {
    it(`lets ${strategy} relieve an overloaded node after the limit is used up`, async () => {
      const trace = traceOf(7, [...uneven, ...times(4, [2, during(4, 9, 6), 1])]);
      const result = await run(trace, { strategy, maxMigrationsPerDay: 1 });

      expect(conditionAt(result, 3, 'Ready')?.reason).to.equal('DailyLimitReached');
      expect(stepsOf(result).slice(0, 2)).to.deep.equal([0, 4]);
      expect(result.moves[1]?.source).to.equal('pve3');
    });
  }
});
