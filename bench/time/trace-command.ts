import { writeFileSync } from 'node:fs';
import { invalidInput } from '../../src/lib/errors.ts';
import type { Table } from '../planner/tables.ts';
import { HOUR_STEPS } from './load-profile.ts';
import { policyBalancer } from './policy-balancer.ts';
import { hotHours, movedGiB, noBalancer, type Replay, replay, unservedCpuHours } from './replay.ts';
import { simpleRule } from './simple-rule.ts';
import { FIRST_VMID, loadProfileOf, nodeName, nodeSizes, stepsOf, type Trace } from './trace.ts';
import { chosenFields, chosenTraces, type TraceOptions } from './trace-options.ts';

const FIGURES = [
  { title: 'HOURS ABOVE 90 %', of: hotHours, digits: 1 },
  { title: 'MIGRATIONS', of: ({ moves }: Replay) => moves.length, digits: 0 },
  { title: 'GIB MOVED', of: movedGiB, digits: 0 },
  { title: 'CPU HOURS NOT SERVED', of: unservedCpuHours, digits: 1 },
];

/** Replays trace files, or mixes of their guests, and returns the results. Throws `InvalidInput`. */
export async function measureTraces(
  paths: readonly string[],
  options: TraceOptions,
  report = console.error,
): Promise<Table> {
  const traces = chosenTraces(paths, options);
  if (traces.length > 1 && options.moves !== undefined)
    throw invalidInput('--moves needs exactly one trace.');
  const spec = chosenFields(options);
  // A path that cannot be written should fail before the replay.
  if (options.moves !== undefined) writeFileSync(options.moves, '', { flag: 'a' });
  const results: { name: string; balancer: string; values: readonly number[] }[] = [];
  for (const { name, trace } of traces) {
    const course = loadProfileOf(trace);
    const balanced = await replay(course, policyBalancer(spec), (each) =>
      report(`${name}: day ${each} of ${daysOf(trace)} ...`),
    );
    if (options.moves !== undefined) writeMoves(options.moves, trace, balanced);
    const replays = {
      none: await replay(course, noBalancer),
      'simple rule': await replay(course, simpleRule),
      [options.spec ?? 'Optimize']: balanced,
    };
    for (const [balancer, result] of Object.entries(replays)) {
      results.push({ name, balancer, values: FIGURES.map(({ of }) => of(result)) });
    }
  }
  const sums = [...Map.groupBy(results, ({ balancer }) => balancer)].map(([balancer, own]) => ({
    name: 'sum',
    balancer,
    values: FIGURES.map((_, column) => own.reduce((sum, { values }) => sum + (values[column] ?? 0), 0)),
  }));
  return {
    columns: [
      { title: 'TRACE' },
      { title: 'BALANCER' },
      ...FIGURES.map(({ title }) => ({ title, align: 'right' }) as const),
    ],
    rows: [...results, ...(traces.length > 1 ? sums : [])].map(({ name, balancer, values }) => [
      name,
      balancer,
      ...values.map((value, column) => value.toFixed(FIGURES[column]?.digits)),
    ]),
  };
}

function writeMoves(path: string, trace: Trace, { moves }: Replay): void {
  const names = nodeSizes(trace).map((_, position) => nodeName(position));
  const indexes = moves.map(({ step, vmid, target }) => ({
    step,
    guest: vmid - FIRST_VMID,
    target: names.indexOf(target),
  }));
  writeFileSync(path, `${JSON.stringify(indexes)}\n`);
}

function daysOf(trace: Trace): number {
  return Math.ceil((stepsOf(trace) - trace.historySteps) / HOUR_STEPS / 24);
}
