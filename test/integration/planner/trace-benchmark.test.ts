// @extended: It is slow.

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect } from 'chai';
import { burstyTrace } from '../../../bench/time/bursty-trace.ts';
import { mixedTrace } from '../../../bench/time/mixed-trace.ts';
import { policyBalancer } from '../../../bench/time/policy-balancer.ts';
import { type BalancerFactory, noBalancer, replay } from '../../../bench/time/replay.ts';
import { createReplayedCluster } from '../../../bench/time/replayed-cluster.ts';
import { loadProfileOf, readTrace, type Trace } from '../../../bench/time/trace.ts';
import { measureTraces } from '../../../bench/time/trace-command.ts';
import { onlineNodes } from '../../../src/balancing/model/cluster.ts';
import { DAY, during, steady, times, traceOf } from '../../support/balancing/made-up-trace.ts';

const peaksOf = async (trace: Trace, balancer: BalancerFactory = noBalancer) =>
  (await replay(loadProfileOf(trace), balancer)).steps.map(({ peak }) => Math.round(100 * peak));

describe('the benchmark on traces', () => {
  let folder = '';
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'trace-'));
  });
  afterEach(() => rmSync(folder, { recursive: true }));
  const fileOf = (name: string, trace: object) => {
    writeFileSync(join(folder, name), gzipSync(JSON.stringify(trace)));
    return join(folder, name);
  };
  // From step 1, the guests of pve1 want 26 of its 20 CPUs.
  const overloaded = traceOf(7, [
    ...times(2, [0, during(1, 99, 10), 4]),
    [0, during(1, 99, 6), 1],
    [1, steady(9)],
  ]);

  it('shows what the guests of a saturated node got, also after a migration, and their vCPUs in the load average', () => {
    const cluster = createReplayedCluster(
      loadProfileOf(traceOf(2, [...times(2, [0, steady(9)]), [0, steady(6)]])),
    );
    expect(cluster.loadsAt(9).guests.map(({ load }) => load.busyCpus)).to.deep.equal([7, 7, 6]);
    expect(onlineNodes(cluster.clusterAt(9))[0]?.stats.loadAverage[0]).to.equal(26);
    cluster.migrate(101, 'pve2', 9);
    const [before, after] = cluster.historyAt(10, 'pve1', 100).slice(-2);
    expect(before).to.include({ cpu: 0.7 });
    expect(after).to.include({ cpu: 0.9 });
  });

  it('compares no balancer, the simple rule and Optimize by hot hours, migrations, GiB and CPU time not served', async () => {
    const { rows } = await measureTraces([fileOf('one.json.gz', overloaded)], {}, () => undefined);

    expect(rows).to.deep.equal([
      ['one', 'none', '0.5', '0', '0', '3.0'],
      ['one', 'simple rule', '0.1', '1', '4', '0.5'],
      ['one', 'Optimize', '0.1', '1', '4', '0.5'],
    ]);
  });

  it('adds up several traces', async () => {
    const files = ['one.json.gz', 'two.json.gz'].map((name) => fileOf(name, overloaded));
    const { rows } = await measureTraces(files, {}, () => undefined);

    expect(rows.at(-3)).to.deep.equal(['sum', 'none', '1.0', '0', '0', '6.0']);
  });

  it('writes the moves as indexes', async () => {
    const moves = join(folder, 'moves.json');
    await measureTraces([fileOf('one.json.gz', overloaded)], { moves }, () => undefined);

    expect(JSON.parse(readFileSync(moves, 'utf8'))).to.deep.equal([{ step: DAY + 1, guest: 0, target: 2 }]);
  });

  it('rejects a file that is no trace', () => {
    const withNodes = (nodes: object) =>
      fileOf('bad', { ...overloaded, nodes: { ...overloaded.nodes, ...nodes } });

    expect(() => readTrace(withNodes({ count: 1 }))).to.throw('guest 3 is on a node that does not exist');
    expect(() => readTrace(withNodes({ sizes: [] }))).to.throw('nodes.sizes must have 3 entries');
  });

  it('gives each node its own size', async () => {
    const trace = traceOf(1, [[1, steady(6)]]);
    const sizes = [20, 8, 20].map((cpus) => ({ cpus, memoryGiB: 100 }));

    expect(await peaksOf({ ...trace, nodes: { ...trace.nodes, sizes } })).to.deep.equal([75]);
  });

  it('counts a guest only while it exists', async () => {
    const trace = traceOf(4, [[0, steady(10)]]);
    const guests = trace.guests.map((guest) => ({ ...guest, firstStep: DAY + 1, endStep: DAY + 3 }));

    expect(await peaksOf({ ...trace, guests }, policyBalancer({}))).to.deep.equal([2, 50, 50, 2]);
  });

  it('empties a node for a reboot, and lets the balancer fill it only after it is back', async () => {
    const trace = traceOf(
      24,
      [0, 1, 2].flatMap((node) => times(2, [node, steady(0), 20])),
    );
    const reboots = [{ node: 0, step: DAY + 1, steps: 3 }];
    const { steps, moves } = await replay(loadProfileOf({ ...trace, reboots }), policyBalancer({}));

    expect(steps.slice(0, 5).map(({ peak }) => Math.round(100 * peak))).to.deep.equal([42, 42, 62, 62, 62]);
    expect(moves.map(({ target }) => target)).to.deep.equal(['pve1', 'pve1']);
    expect(moves[0]?.step).to.be.at.least(DAY + 5);
  });

  it('draws different full clusters from the guests of a trace, the same one for the same seed', () => {
    const sources = [burstyTrace(1, { nodes: 4, hours: 2 })];
    const memoryShare = ({ nodes, guests }: Trace) =>
      guests.reduce((sum, { memoryMiB }) => sum + memoryMiB / 1_024, 2 * nodes.count) /
      nodes.count /
      nodes.memoryGiB;

    expect(mixedTrace(sources, 2)).to.deep.equal(mixedTrace(sources, 2));
    expect(mixedTrace(sources, 2).guests).to.not.deep.equal(mixedTrace(sources, 4).guests);
    expect(memoryShare(mixedTrace(sources, 2))).to.be.within(0.81, 0.87);
  });
});
