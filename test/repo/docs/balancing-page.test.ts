import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { TARGET_LIMITS, type TargetLimit } from '../../../src/balancing/constraints/target-limits.ts';
import type { Guest } from '../../../src/balancing/model/cluster.ts';
import { sumBy } from '../../../src/lib/collections.ts';
import { formatPercent } from '../../../src/lib/percent.ts';
import { cluster, gib, guest, node } from '../../support/balancing/cluster-model.ts';
import { planWith } from '../../support/balancing/steady-nodes.ts';

const PAGE = readFileSync('docs/reference/balancing.md', 'utf8');
const HOST_GIB = 4;

/** Returns the body of the table whose header starts with this text. */
function rowsOf(header: string): string[][] {
  const table = PAGE.split('\n\n').find((block) => block.startsWith(header)) ?? '';
  return table
    .split('\n')
    .slice(2)
    .map((line) => line.slice(2, -2).split(' | '));
}

describe('the worked example of the rules of balancing', () => {
  const rows = rowsOf('| Node | Guests');
  const guests = rows.flatMap(([host = '', list = ''], row) =>
    list.split(', ').map((text, at) => {
      const [name = '', size] = text.split(' ');
      const [bytes, isStopped] = [gib(Number(size)), text.includes('stopped')];
      return guest(100 * (row + 1) + at, host, {
        name,
        type: text.includes('container') ? 'lxc' : 'qemu',
        status: isStopped ? 'stopped' : 'running',
        ...{
          memoryMaxBytes: gib(Number(/of (\d+)/.exec(text)?.[1] ?? size)),
          memoryBytes: isStopped ? 0 : bytes,
          cpuUsedShare: 0,
        },
      });
    }),
  );

  function evaluate(placed: readonly Guest[], isWeekOver = false) {
    const nodes = rows.map(([name = '']) => {
      const usedBytes = sumBy(placed, (each) => (each.node === name ? each.memoryBytes : 0));
      return node(name, {
        cpuCores: 32,
        load: 3.2,
        cpuUsedShare: 0.1,
        memoryUsedGib: HOST_GIB + usedBytes / gib(1),
      });
    });
    const commitments = {
      hostBytes: new Map(nodes.map(({ name }) => [name, gib(HOST_GIB)])),
      dormantVmids: new Set(
        placed.filter(({ status }) => isWeekOver && status === 'stopped').map(({ vmid }) => vmid),
      ),
    };
    const { plan } = planWith({ ...cluster({ nodes, guests: placed }), commitments });
    const targetOf = ({ vmid }: Guest) => plan.migrations.find((each) => each.vmid === vmid)?.target;
    return {
      plan,
      imbalance: formatPercent(plan.imbalance.value),
      moves: plan.migrations.map(({ name, target }) => `${name} moves to ${target}`).join(),
      after: placed.map((each) => ({ ...each, node: targetOf(each) ?? each.node })),
    };
  }

  it("shows each node's memory and score", () => {
    const figures = evaluate(guests).plan.nodes.map(({ memoryUsedShare = 0, weight }) => [
      `${Math.round(100 * memoryUsedShare)}%`,
      String(weight),
    ]);
    expect(rows.map((row) => row.slice(2)))
      .to.have.length(3)
      .and.deep.equal(figures);
  });

  it('describes the plans of the default policy', () => {
    const first = evaluate(guests);
    const second = evaluate(first.after);
    const third = evaluate(second.after, true);
    expect(PAGE)
      .to.include(`give an imbalance of ${first.imbalance},`)
      .and.include(`So ${first.moves}.`)
      .and.include(`An imbalance of ${second.imbalance} remains`)
      .and.include(`for a week, ${third.moves}, and`);
    expect(second.plan.result.kind).to.equal('Exhausted');
    expect(evaluate(third.after, true).plan.result.kind).to.equal('Balanced');
  });
});

describe('the table of limits in the rules of balancing', () => {
  const NAMES: Record<TargetLimit, string> = {
    Overcommit: 'Overcommit',
    Headroom: 'Headroom',
    Saturation: 'Saturated node',
    Cpu: 'CPU',
    CommittedToGrowth: 'Room to grow',
    CommittedToStarts: 'Room for stopped guests',
  };
  const CELLS = { EachStep: 'Holds', AtEnd: 'Holds', IfPossible: 'If possible', Lifted: 'Lifted' };

  it("equals the planner's table", () => {
    const expected = Object.entries(TARGET_LIMITS).map(([limit, row]) => [
      NAMES[limit as TargetLimit],
      ...[row.Balance, row.CpuRelief, row.MemoryRelief, row.Repair].map((cell) => CELLS[cell]),
    ]);
    expect(
      rowsOf('| Limit | Balance | Relief of CPU | Relief of memory | Drain or required rule |'),
    ).to.deep.equal(expected);
  });
});
