// Measures how the cost of the commands and of the operator grows with a live cluster (docs/benchmarks.md):
//
//   npm run bench:live [-- --only operator --only plan]
import { parseArgs } from 'node:util';
import { formatTable } from '../../src/commands/terminal/table.ts';
import { stopSharedControlPlane } from '../../test/support/control-plane/shared-control-plane.ts';
import { type ClusterSize, measureLive, SUBJECTS } from './measure.ts';
import type { ProcessUsage } from './usage-recorder.ts';

const SIZES: readonly ClusterSize[] = [
  { nodes: 10, guests: 500 },
  { nodes: 32, guests: 1_600 },
  { nodes: 100, guests: 5_000 },
];

const { values } = parseArgs({ options: { only: { type: 'string', multiple: true, default: SUBJECTS } } });
const subjects = SUBJECTS.filter((subject) => values.only.includes(subject));
if (subjects.length < values.only.length) throw new Error(`--only takes one of ${SUBJECTS.join(', ')}.`);

const results: ReadonlyMap<string, ProcessUsage>[] = [];
try {
  for (const size of SIZES) results.push(await measureLive(size, subjects));
} finally {
  await stopSharedControlPlane();
}

function row(title: string, subject: string, field: keyof ProcessUsage, digits: number): readonly string[] {
  const cells = results.map((usages) => usages.get(subject)?.[field] ?? Number.NaN);
  const growth = (cells.at(-1) ?? Number.NaN) / (cells[0] ?? Number.NaN);
  return [title, ...cells.map((cell) => cell.toFixed(digits)), growth.toFixed(1)];
}

const rows = subjects.map((subject) => row(`${subject}, CPU seconds`, subject, 'cpuSeconds', 1));
if (subjects.includes('operator')) {
  rows.push(
    row('operator, longest block in seconds', 'operator', 'longestBlockSeconds', 2),
    row('operator, peak memory in MiB', 'operator', 'peakMemoryMiB', 0),
  );
}
const titles = [...SIZES.map(({ nodes, guests }) => `${nodes}/${guests}`), 'GROWTH'];
const columns = [{ title: 'NODES/GUESTS' }, ...titles.map((title) => ({ title, align: 'right' as const }))];
console.log('\nLive, against the simulator:\n');
for (const line of formatTable(columns, rows)) console.log(line);
