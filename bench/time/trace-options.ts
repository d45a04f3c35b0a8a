import { basename } from 'node:path';
import { parse } from 'yaml';
import { invalidInput } from '../../src/lib/errors.ts';
import { isRecord } from '../../src/lib/fields.ts';
import { generatedGuests } from './generated-guests.ts';
import { mixedTrace } from './mixed-trace.ts';
import { officeTrace } from './office-trace.ts';
import { readTrace, type Trace } from './trace.ts';

/** The command-line options that the replay and the run of the whole operator share. */
export interface TraceOptions {
  /** Seeds and ranges of seeds, such as `101-112,119`. */
  readonly mixes?: string;
  /** The seeds of generated clusters with office hours, in the same form. */
  readonly offices?: string;
  /** The file to which the migrations are written. */
  readonly moves?: string;
  /** Fields of the policy, as YAML. */
  readonly spec?: string;
}

export interface NamedTrace {
  readonly name: string;
  readonly trace: Trace;
}

const MAX_MIXES = 200;
/** These mixes are three full clusters of both sizes, and one with room to spare. */
const GENERATED: TraceOptions = { mixes: '1-4', offices: '1' };

/** Reads trace files, and returns them or the mixes of their guests. Throws `InvalidInput`. */
export function chosenTraces(paths: readonly string[], { mixes }: TraceOptions): readonly NamedTrace[] {
  const files = paths.map((path) => ({
    name: basename(path).replace(/\.json(\.gz)?$/, ''),
    trace: readTrace(path),
  }));
  if (mixes === undefined) return files;
  return mixesOf(
    files.map(({ trace }) => trace),
    mixes,
  );
}

/** Returns mixes of generated guests, and offices. If the options name neither, it returns some of both. Throws `InvalidInput`. */
export function generatedTraces(options: TraceOptions): readonly NamedTrace[] {
  const { mixes, offices } = (options.mixes ?? options.offices) === undefined ? GENERATED : options;
  return [
    ...(mixes === undefined ? [] : mixesOf([generatedGuests(1)], mixes)),
    ...(offices === undefined ? [] : seedsOf(offices, '--offices')).map((seed) => ({
      name: `office ${seed}`,
      trace: officeTrace(seed),
    })),
  ];
}

function mixesOf(sources: readonly Pick<Trace, 'guests'>[], mixes: string): readonly NamedTrace[] {
  return seedsOf(mixes, '--mixes').map((seed) => ({ name: `mix ${seed}`, trace: mixedTrace(sources, seed) }));
}

/** Expands an option's seeds and ranges, such as `1-12,19`. Throws `InvalidInput`. */
export function seedsOf(list: string, option: string): readonly number[] {
  return list.split(',').flatMap((range) => seedsIn(range, option));
}

function seedsIn(range: string, option: string): readonly number[] {
  const [, first = '', last = first] = /^(\d{1,9})(?:-(\d{1,9}))?$/.exec(range) ?? [];
  const length = Number(last) - Number(first) + 1;
  if (first === '' || length < 1 || length > MAX_MIXES) {
    throw invalidInput(`${option} must list seeds or ranges of at most ${MAX_MIXES} seeds, such as 1-12,19.`);
  }
  return Array.from({ length }, (_, position) => Number(first) + position);
}

/** Returns the policy's fields that `--spec` sets. Throws `InvalidInput`. */
export function chosenFields({ spec = '{}' }: TraceOptions): object {
  const fields: unknown = parse(spec);
  if (!isRecord(fields))
    throw invalidInput("--spec must have fields of a policy, such as '{tolerance: 15%}'.");
  return fields;
}
