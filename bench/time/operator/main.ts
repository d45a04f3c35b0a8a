// Runs balancers on a simulated cluster, and scores what the cluster does (bench/README.md).
//
//   npm run bench:time:operator           compares all balancers on generated load
//       --trace FILE...                   uses recorded load instead
//       --mixes 101-112,119               runs the clusters that these seeds draw from the traces' guests
//       --offices 1-4                     runs these generated clusters with office hours
//       --balancers rule,Optimize         runs only some of none, rule, early-rule, Cslb, Optimize and Cslb-at-night
//       --spec '{tolerance: 15%}'         changes fields of the policy
//       --moves OUT.json                  also writes every run's figures, migrations and saturated periods, and the totals
import { parseArgs } from 'node:util';
import { print, runCommand } from '../command.ts';
import { compareBalancers } from './compare-balancers.ts';
import { scoreTable, targetLines } from './report.ts';

const TEXT = { type: 'string' } as const;

await runCommand(async () => {
  const options = {
    trace: { ...TEXT, multiple: true },
    mixes: TEXT,
    offices: TEXT,
    balancers: TEXT,
    spec: TEXT,
    moves: TEXT,
  } as const;
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  const { trace = [], ...others } = values;
  const paths = [...trace, ...positionals];
  const isRecorded = paths.length > 0;
  if (!isRecorded)
    console.error('Comparing the balancers on generated load. For recorded load, add --trace FILE.');
  const runs = await compareBalancers(paths, others, console.error);
  print(scoreTable(runs));
  // The targets were set for the recorded traces.
  if (!isRecorded) return;
  for (const line of targetLines(runs)) console.log(line);
});
