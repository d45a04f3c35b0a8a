import { POLICY_LIMITS } from '../../api/generated/status-limits.ts';
import type { NodeAssessment } from '../../balancing/model/plan.ts';
import { sum } from '../../lib/collections.ts';
import { matchesAnyGlob } from '../../lib/text/glob.ts';
import { present } from '../../lib/text/listing.ts';
import { formatTime } from '../../lib/timestamp.ts';

/** The lowest, mean and highest node load for one resource (CPU or memory), in whole percent. */
export interface LoadRange {
  readonly lowest: number;
  readonly mean: number;
  readonly highest: number;
}

/** One line of `status.loadSeries` (docs/development/decisions/web-ui.md#the-load-series). */
export interface SeriesSample {
  readonly timeMs: number;
  readonly memory: LoadRange;
  readonly cpu: LoadRange;
  /** The value of `status.totals.succeeded` at that time. */
  readonly migrated: number;
  /** Whether the ranges leave out a node whose load could not be read. */
  readonly isPartial: boolean;
  /** Whether the load is unknown between the previous sample and this one. */
  readonly followsGap: boolean;
}

/** The result of one evaluation, from which a sample is taken. */
export interface LoadReading extends Pick<SeriesSample, 'timeMs' | 'migrated'> {
  readonly nodes: readonly Pick<NodeAssessment, 'name' | 'role' | 'cpuUsedShare' | 'memoryUsedShare'>[];
  readonly drainNodes: readonly string[];
  /** The usual time between two evaluations. */
  readonly intervalMs: number;
}

const RETENTION_MS = 48 * 3_600_000;
/** Samples are kept for at least this many evaluation intervals, even if that exceeds `RETENTION_MS`. */
const MIN_RETAINED_INTERVALS = 12;
/**
 * How late a sample may be before the chart shows a gap. No samples are taken while guests migrate, and such
 * a short interruption should not appear as missing data.
 */
const GRACE_MS = 300_000;

const RESOURCES = ['memory', 'cpu'] as const;
const STATISTICS = ['lowest', 'mean', 'highest'] as const;
const IGNORED_ROLES: ReadonlySet<NodeAssessment['role']> = new Set(['Excluded', 'Maintenance', 'Offline']);

/** Returns how far apart two samples may be before the time between them counts as a gap in the data. */
export function maxSampleDistanceMs(intervalMs: number): number {
  return 1.5 * intervalMs + GRACE_MS;
}

/** Appends an evaluation's sample to a stored series, and keeps the series within its age and size limits. */
export function appendLoadSample(lines: readonly string[], reading: LoadReading): readonly string[] {
  const { intervalMs, migrated, drainNodes } = reading;
  const nodes = reading.nodes.filter(
    ({ name, role }) => !IGNORED_ROLES.has(role) && !matchesAnyGlob(drainNodes, name),
  );
  const loads = nodes.flatMap(({ role, memoryUsedShare: memory, cpuUsedShare: cpu }) =>
    role === 'Unknown' || memory === undefined || cpu === undefined ? [] : { memory, cpu },
  );
  if (loads.length === 0) return lines;
  // A line stores whole seconds.
  const timeMs = Date.parse(formatTime(reading.timeMs));
  const oldestMs = timeMs - Math.max(RETENTION_MS, MIN_RETAINED_INTERVALS * intervalMs);
  // Drop expired samples. Also drop samples from the future, which exist if the clock was set back.
  const samples = parseLoadSeries(lines).filter((each) => each.timeMs >= oldestMs && each.timeMs < timeMs);
  const sample: SeriesSample = {
    timeMs,
    memory: rangeOf(loads.map(({ memory }) => memory)),
    cpu: rangeOf(loads.map(({ cpu }) => cpu)),
    migrated,
    isPartial: loads.length < nodes.length,
    followsGap: timeMs - (samples.at(-1)?.timeMs ?? timeMs) > maxSampleDistanceMs(intervalMs),
  };
  return downsample([...samples, sample]).map(formatSample);
}

function rangeOf(fractions: readonly number[]): LoadRange {
  // A line has three digits for each percentage.
  const percent = (fraction: number) => Math.min(999, Math.max(0, Math.round(fraction * 100)));
  return {
    lowest: percent(Math.min(...fractions)),
    mean: percent(sum(fractions) / fractions.length),
    highest: percent(Math.max(...fractions)),
  };
}

/**
 * Reduces the series to its limit by dropping the samples whose removal changes the chart least. Nothing
 * is averaged, so peaks and sudden changes keep their height.
 */
function downsample(samples: readonly SeriesSample[]): readonly SeriesSample[] {
  if (samples.length <= POLICY_LIMITS.loadSeries) return samples;
  const costs = samples.map((sample, index) => removalCost(samples[index - 1], sample, samples[index + 1]));
  const dropIndex = costs.indexOf(Math.min(...costs));
  // The sample after the dropped one moves to its index.
  const inheritsGap = (index: number) => index === dropIndex && samples[dropIndex]?.followsGap;
  return downsample(
    samples
      .toSpliced(dropIndex, 1)
      .map((sample, index) => (inheritsGap(index) ? { ...sample, followsGap: true } : sample)),
  );
}

/**
 * The penalty for dropping a sample that borders on a gap or on partial data, in percentage points. The high
 * value keeps those boundaries in the chart.
 */
const EDGE_ERROR = 100;

/**
 * Returns how much dropping the sample would distort the chart, as time span × percentage points. The cost is
 * infinite for the first and last samples, so they are never dropped.
 */
function removalCost(
  before: SeriesSample | undefined,
  sample: SeriesSample,
  after: SeriesSample | undefined,
) {
  if (before === undefined || after === undefined) return Number.POSITIVE_INFINITY;
  const spanMs = after.timeMs - before.timeMs;
  const bordersPartial = before.isPartial !== sample.isPartial || after.isPartial !== sample.isPartial;
  if (sample.followsGap || after.followsGap || bordersPartial) return spanMs * EDGE_ERROR;
  const position = (sample.timeMs - before.timeMs) / spanMs;
  const errors = RESOURCES.flatMap((resource) =>
    STATISTICS.map((name) => {
      const estimate = before[resource][name] * (1 - position) + after[resource][name] * position;
      return Math.abs(sample[resource][name] - estimate);
    }),
  );
  // Adding 1 keeps the samples evenly spaced if the load is flat and all errors are 0.
  return spanMs * (1 + Math.max(...errors));
}

function formatSample(sample: SeriesSample): string {
  return present([
    formatTime(sample.timeMs),
    ...RESOURCES.map((name) => `${name}=${STATISTICS.map((each) => sample[name][each]).join('/')}`),
    `migrated=${sample.migrated}`,
    sample.isPartial && 'partial',
    sample.followsGap && 'gap',
  ]).join(' ');
}

/** Parses a stored series. A line that is malformed or out of order becomes a gap. */
export function parseLoadSeries(lines: readonly string[]): readonly SeriesSample[] {
  const samples: SeriesSample[] = [];
  let hasSkipped = false;
  for (const sample of lines.map(parseSample)) {
    if (sample === undefined || sample.timeMs <= (samples.at(-1)?.timeMs ?? Number.NEGATIVE_INFINITY)) {
      hasSkipped = true;
      continue;
    }
    samples.push(hasSkipped ? { ...sample, followsGap: true } : sample);
    hasSkipped = false;
  }
  return samples;
}

/** Parses one line. Unknown fields are ignored, so that a later version can add new fields. */
function parseSample(line: string): SeriesSample | undefined {
  const [time = '', ...words] = line.split(' ');
  const field = (key: string) => words.find((word) => word.startsWith(`${key}=`))?.slice(key.length + 1);
  const [memory, cpu] = RESOURCES.map((name) => parseRange(field(name) ?? ''));
  const [timeMs, migrated] = [Date.parse(time), Number(field('migrated'))];
  if (!memory || !cpu || Number.isNaN(timeMs) || !Number.isSafeInteger(migrated)) return undefined;
  return {
    timeMs,
    memory,
    cpu,
    migrated,
    isPartial: words.includes('partial'),
    followsGap: words.includes('gap'),
  };
}

function parseRange(text: string): LoadRange | undefined {
  const match = /^(\d{1,3})\/(\d{1,3})\/(\d{1,3})$/.exec(text);
  return match ? { lowest: Number(match[1]), mean: Number(match[2]), highest: Number(match[3]) } : undefined;
}
