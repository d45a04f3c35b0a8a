// Measures how the cost of the commands and of the operator grows with a live cluster (bench/README.md):
//
//   npm run bench:live [-- --only operator --only preview]
import { parseArgs } from 'node:util';
import { formatTable } from '../../src/commands/terminal/table.ts';
import { stopSharedControlPlane } from '../../test/support/control-plane/shared-control-plane.ts';
import { measureLive } from './measure.ts';
import type { ProcessUsage } from './usage-recorder.mjs';
import { SERIES, type Series } from './workloads.ts';

const subjectsOf = ({ workloads }: Series) => workloads.flatMap(({ programs }) => Object.keys(programs));
const SUBJECTS = SERIES.flatMap(subjectsOf);

const { values } = parseArgs({ options: { only: { type: 'string', multiple: true, default: SUBJECTS } } });
if (!values.only.every((subject) => SUBJECTS.includes(subject)))
  throw new Error(`--only takes one of ${SUBJECTS.join(', ')}.`);

try {
  for (const series of SERIES) await printSeries(series);
} finally {
  await stopSharedControlPlane();
}

async function printSeries(series: Series): Promise<void> {
  const subjects = subjectsOf(series).filter((subject) => values.only.includes(subject));
  if (subjects.length === 0) return;
  const results: ReadonlyMap<string, ProcessUsage>[] = [];
  for (const size of series.sizes) {
    const usages: [string, ProcessUsage][] = [];
    for (const workload of series.workloads) usages.push(...(await measureLive(workload, size, subjects)));
    results.push(new Map(usages));
  }

  function row(title: string, subject: string, field: keyof ProcessUsage, digits: number): readonly string[] {
    const cells = results.map((usages) => usages.get(subject)?.[field] ?? Number.NaN);
    const growth = (cells.at(-1) ?? Number.NaN) / (cells[0] ?? Number.NaN);
    return [title, ...cells.map((cell) => cell.toFixed(digits)), growth.toFixed(1)];
  }

  const rows = subjects.map((subject) => row(`${subject}, CPU seconds`, subject, 'cpuSeconds', 1));
  if (series.showsElapsedTime)
    rows.push(...subjects.map((subject) => row(`${subject}, elapsed seconds`, subject, 'elapsedSeconds', 1)));
  if (subjects.includes('operator'))
    rows.push(row('operator, longest block in seconds', 'operator', 'longestBlockSeconds', 2));
  rows.push(...subjects.map((subject) => row(`${subject}, peak memory in MiB`, subject, 'peakMemoryMiB', 0)));
  const titles = [...series.sizes.map(({ nodes, guests }) => `${nodes}/${guests}`), 'GROWTH'];
  const columns = [{ title: 'NODES/GUESTS' }, ...titles.map((title) => ({ title, align: 'right' as const }))];
  console.log(`\n${series.title}:\n`);
  for (const line of formatTable(columns, rows)) console.log(line);
}
