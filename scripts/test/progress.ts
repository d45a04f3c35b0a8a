import type { Clock } from '../../src/lib/clock.ts';

/** Is told the result of each test as soon as it is known. */
export type TestListener = (result: { readonly title: string; readonly hasPassed: boolean }) => void;

const FIRST_LINE_MS = 3_000;
const LINE_INTERVAL_MS = 10_000;

/** Prints the number of tests so far every few seconds, and each failure at once, until `signal` is aborted. */
export function showProgress(print: (line: string) => void, clock: Clock, signal: AbortSignal): TestListener {
  const startedAt = clock.monotonic();
  const counts = { passed: 0, failed: 0 };

  async function printCounts(): Promise<never> {
    for (let delayMs = FIRST_LINE_MS; ; delayMs = LINE_INTERVAL_MS) {
      await clock.sleep(delayMs, signal);
      const seconds = Math.round((clock.monotonic() - startedAt) / 1_000);
      print(`After ${seconds} s, ${counts.passed} passed and ${counts.failed} failed.`);
    }
  }

  printCounts().catch((error: unknown) => {
    if (!signal.aborted) throw error;
  });
  return ({ title, hasPassed }) => {
    counts[hasPassed ? 'passed' : 'failed'] += 1;
    if (!hasPassed) print(`Has just failed: ${title}`);
  };
}
