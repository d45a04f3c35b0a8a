// @extended: It is slow.

import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { BALANCERS, type BalancerName } from '../../../bench/time/operator/balancers.ts';
import { compareBalancers } from '../../../bench/time/operator/compare-balancers.ts';
import { type Run, scoreTable, targetLines, withTotals } from '../../../bench/time/operator/report.ts';
import { runTrace } from '../../../bench/time/operator/run-trace.ts';
import type { Trace } from '../../../bench/time/trace.ts';
import { chosenTraces, generatedTraces } from '../../../bench/time/trace-options.ts';
import { messageOf } from '../../../src/lib/errors.ts';
import { DAY, during, steady, times, traceOf } from '../../support/balancing/made-up-trace.ts';

describe('the benchmark of the whole operator', () => {
  let folder = '';
  let file = '';
  // From step 1, the guests of pve1 want 26 of its 20 CPUs.
  const overloaded = traceOf(7, [
    ...times(2, [0, during(1, 99, 10), 27]),
    [0, during(1, 99, 6), 1],
    [1, steady(9), 42],
    [2, steady(0), 42],
  ]);
  const unbalanced = (trace: Trace) => runTrace(trace, BALANCERS.none());

  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'trace-'));
    file = join(folder, 'one.json');
    writeFileSync(file, JSON.stringify(overloaded));
  });
  after(() => rmSync(folder, { recursive: true }));

  describe('on a node that runs out of CPU', () => {
    const progress: string[] = [];
    let runs: readonly Run[] = [];
    const scoreOf = (name: BalancerName) => runs.find(({ balancer }) => balancer === name)?.score;

    before(async () => {
      runs = await compareBalancers([file], { moves: join(folder, 'moves.json') }, (line) =>
        progress.push(line),
      );
    });

    it('counts the hot hours, the CPU hours not served and the longest saturation of no balancing', () => {
      expect(scoreTable(runs).rows[0]).to.deep.equal(['one', 'none', '0.5', '0', '3.0', '0.5', '0.0', '0']);
    });

    it('keeps the node saturated until the migration of the simple rule has ended', () => {
      const minutesOf = (name: BalancerName) => scoreOf(name)?.saturations.map(({ hours }) => 60 * hours);

      // 27 GiB take half a minute.
      expect(minutesOf('rule')).to.deep.equal([5.5]);
      expect(minutesOf('early-rule')).to.deep.equal([3]);
    });

    for (const strategy of ['Cslb', 'Optimize'] as const) {
      it(`lets the operator relieve the node with ${strategy}, without an error`, () => {
        expect(scoreOf(strategy)?.moves[0]).to.include({ source: 'pve1', target: 'pve3' });
        expect(scoreOf(strategy)?.unservedCpuHours).to.be.within(0.01, 2);
        expect(scoreOf(strategy)?.faults).to.deep.equal([]);
      });
    }

    it('lets the operator migrate with Cslb-at-night while its window is open after midnight', () => {
      expect(scoreOf('Cslb-at-night')?.moves).to.deep.equal(scoreOf('Cslb')?.moves);
    });

    it('shows its progress, and writes every run and the totals with --moves', () => {
      expect(progress.slice(0, 2)).to.deep.equal([
        '[1/6] one, none: day 1 of 1 ...',
        '[1/6] one, none: 0.5 / 0 / 3.0 / 0.5 / 0.0 / 0',
      ]);
      expect(JSON.parse(readFileSync(join(folder, 'moves.json'), 'utf8'))).to.deep.equal(withTotals(runs));
    });
  });

  it("counts QEMU's own memory, for the score and for the simple rule", async () => {
    const hot = await unbalanced(traceOf(12, times(2, [0, steady(0), 43.75])));
    const ruled = await runTrace(traceOf(2, times(2, [0, steady(0), 41.25])), BALANCERS.rule());

    expect(hot.hotHours).to.be.closeTo(1, 0.001);
    expect(ruled.moves).to.have.length(1);
  });

  describe('on a saturated node whose demand dips for a quarter of an hour', () => {
    const saturationsWith = async (cpusInDip: number) => {
      const demand = (step: number) => (step >= 3 && step < 6 ? cpusInDip : 21) / 3;
      return (await unbalanced(traceOf(12, times(3, [0, demand])))).saturations;
    };

    it('counts one saturation if the demand only dips to 99 %', async () => {
      expect(await saturationsWith(19.8)).to.deep.equal([{ node: 'pve1', hour: 0, hours: 1 }]);
    });

    it('counts the node as cured in between if the demand dips to 90 %', async () => {
      expect(await saturationsWith(18)).to.deep.equal([
        { node: 'pve1', hour: 0, hours: 0.25 },
        { node: 'pve1', hour: 0.5, hours: 0.5 },
      ]);
    });
  });

  it('counts no saturation on a node whose demand never exceeds 99 %', async () => {
    expect((await unbalanced(traceOf(2, times(3, [0, steady(6.6)])))).saturations).to.deep.equal([]);
  });

  it('names the node whose guests need more memory than it has, and not a node that is only full', async () => {
    const score = await unbalanced(
      traceOf(12, [...times(2, [0, steady(0), 47.5]), ...times(2, [1, steady(0), 50])]),
    );

    expect(score.outOfMemoryNodes).to.deep.equal(['pve2']);
    expect(score.fullMemoryHours).to.be.closeTo(1, 0.001);
  });

  it('counts a guest only while it exists', async () => {
    const trace = traceOf(12, times(3, [0, steady(8)]));
    const guests = trace.guests.map((guest) => ({ ...guest, firstStep: DAY + 3, endStep: DAY + 9 }));

    expect((await unbalanced({ ...trace, guests })).saturations).to.deep.equal([
      { node: 'pve1', hour: 0.25, hours: 0.5 },
    ]);
  });

  it('empties a node for a reboot, and lets the simple rule fill it only after it is back', async () => {
    const trace = traceOf(
      12,
      [0, 1, 2].flatMap((node) => times(2, [node, steady(7)])),
    );
    const reboots = [{ node: 0, step: DAY + 2, steps: 3 }];
    const { moves, saturations } = await runTrace({ ...trace, reboots }, BALANCERS['early-rule']());

    expect(saturations.map(({ hour }) => hour)).to.deep.equal([0.25, 0.25]);
    expect(moves.map(({ target }) => target)).to.deep.equal(['pve1', 'pve1']);
    expect(moves[0]?.hour).to.be.above(0.5);
  });

  it('takes a list of mixes and ranges', () => {
    const names = chosenTraces([file], { mixes: '7,311-312' }).map(({ name }) => name);

    expect(names).to.deep.equal(['mix 7', 'mix 311', 'mix 312']);
  });

  it('generates the same five clusters each time, and the same cluster for a seed in --mixes', () => {
    const traces = generatedTraces({});

    expect(traces.map(({ trace }) => trace.nodes.count)).to.deep.equal([5, 3, 5, 3, 3]);
    expect(JSON.stringify(generatedTraces({ mixes: '2' }))).to.equal(JSON.stringify([traces[1]]));
  });

  it("shows that a window at night ends an office's overload after the first day @search", async () => {
    const options = { offices: '1', balancers: 'none,Cslb-at-night' };
    const [none, atNight] = (await compareBalancers([], options, () => undefined)).map(({ score }) => score);

    expect(none?.hotHours).to.be.closeTo(3 * 9, 0.1);
    expect(atNight?.moves[0]?.hour).to.be.closeTo(22, 0.1);
    expect(atNight?.unservedCpuHours).to.be.below(0.5 * (none?.unservedCpuHours ?? 0));
  }).timeout(600_000);

  it('compares balancers on generated load, with progress, if its command names no trace @search', async () => {
    const args = ['bench/time/operator/main.ts', '--mixes=2', '--balancers=none,rule'];
    const { stdout, stderr } = await promisify(execFile)(process.execPath, args);

    expect(stderr).to.include('generated load').and.include('[2/2] mix 2, rule: day 1 of 1');
    expect(stdout).to.match(/^mix 2 +none +[\d.]+ +0 .*\nmix 2 +rule +[\d.]+ +[1-9]/m);
  }).timeout(120_000);

  it('rejects an unknown balancer, and a strategy in --spec', async () => {
    const errorOf = (options: object) => compareBalancers([file], options, () => undefined).catch(messageOf);

    expect(await errorOf({ balancers: 'rule,best' })).to.include("'best' is no balancer");
    expect(await errorOf({ spec: '{strategy: Cslb}' })).to.include('Choose the strategy with --balancers');
  });
});

describe('the report of the benchmark of the whole operator', () => {
  const MOVE = { hour: 0, vmid: 100, source: 'pve1', target: 'pve2' };
  const runOf = (
    trace: string,
    balancer: BalancerName,
    { migrations = 0, unservedCpuHours = 0, hour = 0, hours = 0, fullMemoryHours = 0, isOutOfMemory = false },
  ): Run => ({
    trace,
    balancer,
    score: {
      ...{ hotHours: hours, fullMemoryHours, unservedCpuHours, faults: [] },
      outOfMemoryNodes: isOutOfMemory ? ['pve1'] : [],
      moves: Array.from({ length: migrations }, () => MOVE),
      saturations: [{ node: 'pve1', hour, hours }],
    },
  });

  it('adds up several traces, but shows the longest saturation', () => {
    const runs = [2, 3].map((hours) =>
      runOf(`mix ${hours}`, 'rule', { hours, migrations: 4, fullMemoryHours: 1, isOutOfMemory: true }),
    );

    expect(scoreTable(runs).rows.at(-1)).to.deep.equal(['all', 'rule', '5.0', '8', '0.0', '3.0', '2.0', '2']);
    expect(withTotals([...runs, runOf('mix 2', 'none', { hours: 9 })])[0]?.totals).to.deep.equal({
      hotHours: 5,
      migrations: 8,
      unservedCpuHours: 0,
      longestSaturationHours: 3,
      fullMemoryHours: 2,
      nodesOutOfMemory: 2,
    });
  });

  it('says that Cslb meets its target if it runs out of memory only where no balancing does too', () => {
    const lines = targetLines([
      runOf('mix 1', 'none', { unservedCpuHours: 5, isOutOfMemory: true }),
      runOf('mix 1', 'Cslb', { unservedCpuHours: 4, fullMemoryHours: 24, isOutOfMemory: true }),
    ]);

    expect(lines).to.deep.equal([
      'Met: A node out of memory with Cslb, but not without balancing: none.',
      'Met: Hours above 95 % memory with Cslb: 24.0 (target: at most 24).',
      'Met: CPU hours not served with Cslb: 4.0 (target: fewer than the 5.0 without balancing).',
    ]);
  });

  it('says that Cslb misses its target if another node of a mix runs out of memory than without balancing', () => {
    const cslb = runOf('mix 1', 'Cslb', {});
    const lines = targetLines([
      runOf('mix 1', 'none', { isOutOfMemory: true }),
      { ...cslb, score: { ...cslb.score, outOfMemoryNodes: ['pve1', 'pve2'] } },
    ]);

    expect(lines[0]).to.equal('Missed: A node out of memory with Cslb, but not without balancing: mix 1.');
  });

  it('says that Cslb misses its target if it fills nodes, and serves no more CPU than no balancing', () => {
    const lines = targetLines([
      runOf('mix 1', 'none', { unservedCpuHours: 5, isOutOfMemory: true }),
      runOf('mix 1', 'Cslb', { unservedCpuHours: 5, fullMemoryHours: 13 }),
      runOf('mix 2', 'none', {}),
      runOf('mix 2', 'Cslb', { fullMemoryHours: 12, isOutOfMemory: true }),
    ]);

    expect(lines).to.deep.equal([
      'Missed: A node out of memory with Cslb, but not without balancing: mix 2.',
      'Missed: Hours above 95 % memory with Cslb: 25.0 (target: at most 24).',
      'Missed: CPU hours not served with Cslb: 5.0 (target: fewer than the 5.0 without balancing).',
    ]);
  });

  it('says which parts of the target Optimize meets', () => {
    const lines = targetLines([
      runOf('mix 1', 'rule', { migrations: 10, unservedCpuHours: 4 }),
      runOf('mix 1', 'Optimize', { migrations: 7, unservedCpuHours: 5, hours: 1.9 }),
    ]);

    expect(lines).to.deep.equal([
      'Met: Saturated for 2 hours in a row with Optimize, while the rule had cured it: none.',
      "Met: CPU hours not served with Optimize: 5.0 (target: at most 1.25 times the rule's 4.0).",
      "Missed: Migrations with Optimize: 7 (target: at most 0.6 times the rule's 10).",
    ]);
  });

  it('excuses a long saturation of Optimize only for the time in which the rule has a long one too', () => {
    const periods = { same: [10, 4], longer: [10, 5], earlier: [5, 2] };
    const runs = Object.entries(periods).flatMap(([trace, [hour, hours]]) => [
      runOf(trace, 'rule', { hour: 10, hours: 3 }),
      runOf(trace, 'Optimize', { hour, hours }),
    ]);

    expect(targetLines(runs)[0]).to.match(/^Missed: .*: longer, earlier\.$/);
  });
});
