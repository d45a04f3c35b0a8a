import { writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { parse } from 'yaml';
import { invalidInput } from '../../src/lib/errors.ts';
import { isRecord } from '../../src/lib/fields.ts';
import type { Table } from '../planner/tables.ts';
import { HOUR_STEPS } from './load-profile.ts';
import { mixedTrace } from './mixed-trace.ts';
import { policyBalancer } from './policy-balancer.ts';
import { hotHours, movedGiB, noBalancer, type Replay, replay, unservedCpuHours } from './replay.ts';
import { simpleRule } from './simple-rule.ts';
import { FIRST_VMID, loadProfileOf, nodeName, nodeSizes, readTrace, stepsOf, type Trace } from './trace.ts';

/** The command-line options, which main.ts describes. */
interface TraceOptions {
  readonly mixes?: string;
  readonly moves?: string;
  readonly spec?: string;
  readonly 'operator-day'?: string;
}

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
  const files = paths.map((path) => ({
    name: basename(path).replace(/\.json(\.gz)?$/, ''),
    trace: readTrace(path),
  }));
  const sources = files.map(({ trace }) => trace);
  const traces =
    options.mixes === undefined
      ? files
      : seedsOf(options.mixes).map((seed) => ({ name: `mix ${seed}`, trace: mixedTrace(sources, seed) }));
  const day = options['operator-day'];
  const [first] = traces;
  if (first === undefined || (traces.length > 1 && (day ?? options.moves) !== undefined)) {
    throw invalidInput('--moves and --operator-day need exactly one trace.');
  }
  if (day !== undefined) return await measureOperator(first.trace, Number(day));
  const spec: unknown = parse(options.spec ?? '{}');
  if (!isRecord(spec)) throw invalidInput("--spec must have fields of a policy, such as '{strategy: Cslb}'.");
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

const MAX_MIXES = 200;

function seedsOf(range: string): readonly number[] {
  const [, first = '', last = first] = /^(\d{1,9})(?:-(\d{1,9}))?$/.exec(range) ?? [];
  const length = Number(last) - Number(first) + 1;
  if (first === '' || length < 1 || length > MAX_MIXES) {
    throw invalidInput(`--mixes must be a seed or a range of at most ${MAX_MIXES} seeds, such as 1-12.`);
  }
  return Array.from({ length }, (_, position) => Number(first) + position);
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

async function measureOperator(trace: Trace, day: number): Promise<Table> {
  const days = daysOf(trace);
  if (!(Number.isInteger(day) && day >= 1 && day <= days))
    throw invalidInput(`--operator-day must be from 1 to ${days}.`);
  const { compareWithOperator } = await import('./operator-replay.ts');
  const { stopSharedControlPlane } = await import('../../test/support/control-plane/shared-control-plane.ts');
  try {
    const period = { firstHour: 24 * (day - 1), hours: 24 };
    const counts = await compareWithOperator(trace, period, (hour) =>
      console.error(`hour ${hour} of 24 ...`),
    );
    return {
      columns: [{ title: 'DAY' }, { title: 'MIGRATIONS IN THE REPLAY' }, { title: 'OF THE OPERATOR' }],
      rows: [[day, counts.replayed, counts.operator].map(String)],
    };
  } finally {
    await stopSharedControlPlane();
  }
}
