// Replays changing loads against the planner, with migrations that take no time (bench/README.md). It is a quick
// tool for development. The published results on traces come from operator/main.ts.
//
//   npm run bench:time                    prints the table for generated loads, in a few minutes
//   npm run bench:time -- --trace FILE... replays traces with the default Optimize policy and two baselines
//       --mixes 1-12                      replays clusters that these seeds draw from the traces' guests
//       --moves OUT.json                  also writes the migrations
//       --spec '{strategy: Cslb}'         changes fields of the policy
import { parseArgs } from 'node:util';
import { invalidInput } from '../../src/lib/errors.ts';
import { print, runCommand } from './command.ts';
import { measureOverTime } from './results.ts';
import { timeTable } from './table.ts';
import { measureTraces } from './trace-command.ts';

const TEXT = { type: 'string' } as const;

await runCommand(async () => {
  const options = {
    trace: { ...TEXT, multiple: true },
    mixes: TEXT,
    moves: TEXT,
    spec: TEXT,
  } as const;
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  const { trace = [], ...others } = values;
  const paths = [...trace, ...positionals];
  const [stray] = Object.keys(others);
  if (paths.length > 0) print(await measureTraces(paths, others));
  else if (stray !== undefined) throw invalidInput(`--${stray} needs --trace FILE.`);
  else print(timeTable(await measureOverTime(console.error)));
});
