// Replays changing loads against the planner, with migrations that take no time (bench/README.md). It is a quick
// tool for development. The published results on traces come from operator/main.ts.
//
//   npm run bench:time                    prints the table for generated loads, in a few minutes
//   npm run bench:time -- --write         writes bench/results/time.md and the chart
//   npm run bench:time -- --trace FILE... replays traces with the default Optimize policy and two baselines
//       --mixes 1-12                      replays clusters that these seeds draw from the traces' guests
//       --moves OUT.json                  also writes the migrations
//       --spec '{strategy: Cslb}'         changes fields of the policy
import { writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { invalidInput } from '../../src/lib/errors.ts';
import { markdown } from '../planner/document.ts';
import { spreadChart } from './chart.ts';
import { print, runCommand } from './command.ts';
import { measureOverTime, type PlannerName, type ScenarioResult } from './results.ts';
import { timeTable } from './table.ts';
import { measureTraces } from './trace-command.ts';

const DOCUMENT = new URL('../results/time.md', import.meta.url);
const CHART = new URL('../../docs/images/week.svg', import.meta.url);
const COLORS: Readonly<Record<PlannerName, string>> = {
  Optimize: '#56d364',
  'window: 15m': '#d2a8ff',
  Cslb: '#e3b341',
  greedy: '#76a9fa',
};

const TEXT = { type: 'string' } as const;

await runCommand(async () => {
  const options = {
    write: { type: 'boolean' },
    trace: { ...TEXT, multiple: true },
    mixes: TEXT,
    moves: TEXT,
    spec: TEXT,
  } as const;
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  const { write: writes, trace = [], ...others } = values;
  const paths = [...trace, ...positionals];
  const [stray] = Object.keys(others);
  if (paths.length > 0) print(await measureTraces(paths, others));
  else if (stray !== undefined) throw invalidInput(`--${stray} needs --trace FILE.`);
  else if (writes) write(await measureOverTime(console.error));
  else print(timeTable(await measureOverTime(console.error)));
});

function write(measured: readonly ScenarioResult[]): void {
  writeFileSync(DOCUMENT, documentOf(measured));
  const drawn = measured.filter(({ about }) => about === measured[0]?.about);
  const lines = drawn.map(({ planner, replays }) => ({
    name: planner,
    color: COLORS[planner],
    spreads: replays[0]?.steps.map(({ spread }) => spread) ?? [],
  }));
  writeFileSync(CHART, spreadChart('The largest spread of a resource over a week', lines, 0.1));
}

function documentOf(measured: readonly ScenarioResult[]): string {
  return `# Benchmark over time

\`npm run bench:time -- --write\` writes this file; do not edit it. The loads come from seeds, and a plan takes no time, so every machine gets the same numbers.

## A week of changing load

![The largest spread over a week with Optimize, Cslb and a plain greedy](../../docs/images/week.svg)

Half of the guests are busy in office hours and a fifth at night. Each guest has more to do on some days than on others. The cluster begins uneven. Every five
minutes, each planner sees the loads and may migrate. A migration takes no time.

${markdown(timeTable(measured))}

| Column | Mean over the seeds, and the worst of them |
| --- | --- |
| HOURS OUT | how long the largest spread was above the tolerance, with loads averaged over 15 minutes |
| RUNS | how often the planner began to migrate |
| GIB | migrated memory |
| RETURNS | migrations to a node that the guest had left within a day |

\`Optimize\` and \`Cslb\` run as an \`Automatic\` policy with default settings and a tolerance of 10 % (20 % for the VMs that are rarely busy).
\`window: 15m\` is \`Optimize\` with that \`load.window\`, which also evens out load that passes. \`greedy\`
evens out the loads of the moment, with as many migrations as it likes, and remembers nothing. It migrates fewer guests, but larger ones.
`;
}
