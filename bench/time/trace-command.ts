import { writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { parse } from 'yaml';
import { invalidInput } from '../../src/lib/errors.ts';
import { isRecord } from '../../src/lib/is-record.ts';
import type { Table } from '../planner/tables.ts';
import { HOUR_STEPS } from './load-profile.ts';
import { policyBalancer } from './policy-balancer.ts';
import { hotHours, noBalancer, type Replay, replay } from './replay.ts';
import { FIRST_VMID, loadProfileOf, readTrace, type Trace } from './trace.ts';

/** The command-line options, which main.ts describes. */
interface TraceOptions {
  readonly moves?: string;
  readonly spec?: string;
  readonly 'operator-day'?: string;
}

/** Replays a trace file, and returns the results. Throws `InvalidInput`. */
export async function measureTrace(
  path: string,
  options: TraceOptions,
  report = console.error,
): Promise<Table> {
  const trace = readTrace(path);
  const course = loadProfileOf(trace);
  const days = Math.ceil(course.steps / HOUR_STEPS / 24);
  if (options['operator-day'] !== undefined)
    return await measureOperator(trace, Number(options['operator-day']), days);
  const spec: unknown = parse(options.spec ?? '{}');
  if (!isRecord(spec)) throw invalidInput("--spec must have fields of a policy, such as '{strategy: Cslb}'.");
  // A path that cannot be written should fail before the replay.
  if (options.moves !== undefined) writeFileSync(options.moves, '', { flag: 'a' });
  const balanced = await replay(course, policyBalancer(spec), (day) => report(`day ${day} of ${days} ...`));
  if (options.moves !== undefined) {
    const moves = balanced.moves.map(({ step, vmid, target }) => ({
      step,
      guest: vmid - FIRST_VMID,
      target: course.start.nodes.findIndex(({ name }) => name === target),
    }));
    writeFileSync(options.moves, `${JSON.stringify(moves)}\n`);
  }
  const rowOf = (balancer: string, result: Replay) => [
    basename(path),
    balancer,
    hotHours(result).toFixed(1),
    String(result.moves.length),
  ];
  return {
    columns: [
      { title: 'TRACE' },
      { title: 'BALANCER' },
      { title: 'HOURS ABOVE 90 %', align: 'right' },
      { title: 'MIGRATIONS', align: 'right' },
    ],
    rows: [rowOf('none', await replay(course, noBalancer)), rowOf(options.spec ?? 'Optimize', balanced)],
  };
}

async function measureOperator(trace: Trace, day: number, days: number): Promise<Table> {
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
