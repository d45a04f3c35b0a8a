import { writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { type BenchmarkResults, runBenchmark } from './benchmark.ts';
import { FAMILIES } from './families.ts';
import { exactGap, meanOf } from './summary.ts';
import { optimaTable, sharedTable, speedTable, summaryTable, type Table } from './tables.ts';

const FILE = new URL('../results/planner.md', import.meta.url);

const TITLE = '# Benchmarks of the planner';

/** Runs the full benchmark and writes bench/results/planner.md. */
export async function writeBenchmarks(): Promise<void> {
  const results = await runBenchmark('Full', (what) => console.error(what));
  writeFileSync(FILE, documentOf(results));
}

function documentOf(results: BenchmarkResults): string {
  return `${[introduction(), method(), roundsOf(results), exactOf(results), sharedOf(results), speedOf(results)].join('\n\n')}\n`;
}

function introduction(): string {
  return `${TITLE}

\`npm run bench:planner -- --write\` writes this file; do not edit it. \`npm run bench:planner\` prints a short version in about a minute, and
\`node bench/planner/main.ts --full\` prints all of it. The cases come from seeds, and the planner is deterministic. So every run and
machine gets the same numbers, except in the columns with milliseconds, seconds and MiB. We measured those on a shared machine with
${availableParallelism()} cores and Node ${process.versions.node}: take them as orders of magnitude.`;
}

function method(): string {
  const families = FAMILIES.map(({ name, about }) => `| \`${name}\` | ${about} |`).join('\n');
  return `## Method

The benchmark makes each case from a seed: nodes, guests with log-normal sizes, and a placement that is well within the tolerance
and satisfies all rules. Then it disturbs the placement, in a way that depends on the family. So a solution always exists, but single
moves may not lead there. The tolerance is 10 points of used share for CPU and for memory. The number of migrations has no limit.

| Family | |
| --- | --- |
${families}

\`bench/planner/oracle\` judges the plans and shares no code with the planner. It replays the migrations in their order. In its model, a
guest takes its memory and its busy CPUs along, and nothing else changes.

| Column | Mean over the seeds, unless it says otherwise |
| --- | --- |
| WITHIN | number of seeds where both spreads end within the tolerance |
| MOVES, GIB, DISK | migrations, memory moved, local disks copied |
| COST | GIB + DISK + 4 for each migration + 4 for each running container, because it restarts |
| MEM, CPU | spreads at the end, percentage points |
| UNMET | sum of violations of required rules and guests on drained nodes, before > after |
| WORSE | migrations after which a required rule is worse than before; sum |
| OVER | migrations to a target with too little room at that moment; sum |
| BAD | moves of guests that may not move, or to where they may not; sum |
| MS, MAX | one plan, median and slowest |
| GAP | how much more the plan costs than the best known placement, in the cases solved exactly |

\`greedy\` always takes the move that evens out both resources most. It repairs rules and drains nodes first, counts a guest once, and
ignores the order of its migrations. If its WITHIN is below SEEDS, or its UNMET is not 0 at the end, it costs less because it does less.

\`Cslb\` runs again and again on the result of its own moves, until it proposes nothing, at most 200 times (it may go on for ever). It has
another aim (deviation of weights) and does not repair rules.`;
}

function roundsOf({ rounds }: BenchmarkResults): string {
  const parts = rounds.map(
    ({ nodes, guests, seeds, summaries }) =>
      `### ${nodes} nodes, ${guests} guests, ${seeds === 1 ? 'seed 1' : `seeds 1 to ${seeds}`}\n\n${markdown(summaryTable(summaries))}`,
  );
  return ['## Families', ...parts].join('\n\n');
}

function exactOf({ solved, optima }: BenchmarkResults): string {
  const gaps = solved.flatMap((each) => exactGap(each, optima.get(each.name)) ?? []);
  const toBound = solved.flatMap((each) => {
    const optimum = optima.get(each.name);
    const gap = exactGap(each, optimum);
    return gap === undefined || optimum?.cost === undefined
      ? []
      : [((1 + gap) * optimum.cost) / optimum.bound - 1];
  });
  const proven = solved.filter(({ name }) => optima.get(name)?.status === 'Optimal').length;
  const percent = (values: readonly number[]) => `${(100 * meanOf(values)).toFixed(2)} %`;
  return `## Beside the exact optimum

HiGHS solves the final placement as a mixed-integer program (\`bench/planner/exact\`): least cost, spreads within the tolerance, rules
satisfied, drained nodes empty, room at the end. It ignores the order of the moves and the room on the way, so no plan costs less than
its bound. Of ${solved.length} cases it has solved ${proven} to within 0.1 % of the optimum, and reached the time limit of 120 s in ${solved.length - proven}.
\`test/fixtures/planner/optima.json\` has the optima. \`node bench/planner/main.ts --solve\` finds them again, in about half an hour.

**Mean gap of Optimize: ${percent(gaps)} to the best known, ${percent(toBound)} to the proven bound**, over ${gaps.length} cases.

${markdown(optimaTable(solved, optima))}`;
}

function sharedOf({ shared }: BenchmarkResults): string {
  return `## Recorded cases

The benchmark reads the 32 clusters of \`test/fixtures/planner\` and plans them as \`cslb plan\` does. The table compares the plans with the
recorded results of a plain greedy, whose costs leave out the restarts of containers. \`npm test\` fails if Optimize is worse.

${markdown(sharedTable(shared))}`;
}

function speedOf({ speed }: BenchmarkResults): string {
  return `## Speed and memory

A separate process plans seed 1 of each family five times. MAX is mostly the first plan, before Node has compiled the code. PEAK is the
resident memory of that process. CASE ALONE is the memory of a process that only makes the case (Node itself included).

${markdown(speedTable(speed))}`;
}

function markdown({ columns, rows }: Table): string {
  const line = (cells: readonly string[]) => `| ${cells.join(' | ')} |`;
  return [
    line(columns.map(({ title }) => title)),
    line(columns.map(({ align }) => (align === 'right' ? '--:' : '---'))),
    ...rows.map(line),
  ].join('\n');
}
