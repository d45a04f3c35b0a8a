import type { Reason } from '../../../src/api/reasons.ts';

/** A state in which work stops or waits, with each way out that its message offers. */
export interface Situation {
  /** The subject of the tests' titles, such as `a suspended policy`. */
  readonly title: string;
  /** By the end of its title, a test that provokes the reason, takes one way out, and sees the work go on. */
  readonly tests: Readonly<Record<string, (reason: Reason, folder: string) => Promise<void>>>;
}

/** Returns a situation with a test for each way out. */
export function situation<Way>(
  title: string,
  ways: Readonly<Record<string, Way>>,
  test: (way: Way, reason: Reason, folder: string) => Promise<void>,
): Situation {
  const tests = Object.entries(ways).map(([name, way]): [string, Situation['tests'][string]] => [
    name,
    (reason, folder) => test(way, reason, folder),
  ]);
  return { title, tests: Object.fromEntries(tests) };
}
