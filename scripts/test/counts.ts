/** The results of one suite, or of several together. */
export interface Counts {
  readonly passed: number;
  /** One text for each failure: the name of the test and its message. */
  readonly failures: readonly string[];
  readonly skipped: number;
  /** The file of each skipped test. */
  readonly skippedIn: readonly string[];
  readonly skipReasons: readonly string[];
  readonly files: readonly FileTime[];
  /** The CPU time of the processes that ran the tests, with their descendants. */
  readonly cpuSeconds: number;
}

/** How long the tests of a file took, with their hooks. */
export interface FileTime {
  readonly name: string;
  readonly seconds: number;
}

export const NOTHING: Counts = {
  passed: 0,
  failures: [],
  skipped: 0,
  skippedIn: [],
  skipReasons: [],
  files: [],
  cpuSeconds: 0,
};

export function addCounts(one: Counts, other: Counts): Counts {
  return {
    passed: one.passed + other.passed,
    failures: [...one.failures, ...other.failures],
    skipped: one.skipped + other.skipped,
    skippedIn: [...one.skippedIn, ...other.skippedIn],
    skipReasons: [...one.skipReasons, ...other.skipReasons],
    files: [...one.files, ...other.files],
    cpuSeconds: one.cpuSeconds + other.cpuSeconds,
  };
}

const SLOW_FILES = 20;
const SLOW_SECONDS = 2;

/** Lists the slowest files for the summary of a run. */
export function slowestFiles({ files }: Counts): string[] {
  const slow = files
    .filter(({ seconds }) => seconds >= SLOW_SECONDS)
    .toSorted((a, b) => b.seconds - a.seconds);
  if (slow.length === 0) return [];
  const lines = slow
    .slice(0, SLOW_FILES)
    .map(({ name, seconds }) => `${seconds.toFixed(0).padStart(6)} s  ${name}`);
  return ['The slowest test files:', ...lines];
}

/** Lists the number of skipped tests in each file, and the reasons that tests have given. */
export function skipLines({ skippedIn, skipReasons }: Counts): string[] {
  if (skippedIn.length === 0) return [];
  const lines = [...Map.groupBy(skippedIn.toSorted(), (file) => file)].map(
    ([file, { length }]) => `${String(length).padStart(6)} in ${file}`,
  );
  return ['Skipped tests:', ...lines, ...new Set(skipReasons)];
}

/** Formats the seconds of every file as tab-separated lines, slowest first. */
export function fileTimes({ files }: Counts): string {
  return files
    .toSorted((a, b) => b.seconds - a.seconds)
    .map(({ name, seconds }) => `${seconds.toFixed(1)}\t${name}\n`)
    .join('');
}

/** Fails a suite in which no test ran. A single part may be empty, if all its tests are in the other tier. */
export function requireTests(suite: Counts): Counts {
  const isEmpty = suite.passed + suite.skipped + suite.failures.length === 0;
  return isEmpty ? { ...NOTHING, failures: ['no test ran'] } : suite;
}

/** The time budget of `npm test` (test/README.md). */
const BUDGET_MINUTES = 3;

export function timeLine(milliseconds: number): string {
  const minutes = (milliseconds / 60_000).toFixed(1);
  return `The core tests took ${minutes} minutes. On two cores, their budget is ${BUDGET_MINUTES}.`;
}

/** The last line of a test run. Tools read it, so nothing may follow it. */
export function closingLine({ passed, failures, skipped }: Counts): string {
  return `${passed} passed, ${failures.length} failed, ${skipped} skipped`;
}

const MAX_FAILURE_LENGTH = 500;

/**
 * Repeats the start of every failure for the end of a run, because many readers see only the end of a long
 * log.
 */
export function failureLines({ failures }: Counts): string[] {
  return failures.map((failure) => `FAILED: ${failure.slice(0, MAX_FAILURE_LENGTH)}`);
}

/**
 * Evaluates a mocha run. It counts as a failure when mocha crashed, or exited with an error although no test
 * failed. The latter happens when a test file does not load, or after an error that follows the last test.
 *
 * @param reported what the counts reporter wrote; undefined when it wrote nothing
 * @param exitCode null when a signal ended mocha
 */
export function evaluateMochaRun(reported: Counts | undefined, exitCode: number | null): Counts {
  if (reported === undefined) return { ...NOTHING, failures: ['mocha broke off'] };
  if (reported.failures.length > 0) return reported;
  if (exitCode === 0) return reported;
  return { ...reported, failures: [`mocha ended badly after its last test: exit code ${exitCode}`] };
}
