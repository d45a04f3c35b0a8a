import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir, totalmem } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '../../src/lib/clock.ts';
import { type Counts, failureLines } from './counts.ts';
import { KNOWS_CPU_TIME, takeChildCpuSeconds } from './cpu-time.ts';
import { showProgress, type TestListener } from './progress.ts';
import { limitsOf, runWithinLimits, type Workload } from './schedule.ts';
import type { Tier } from './tiers.ts';

/** Where a part's processes write: to our own output, or to an open file. */
export type Output = 'inherit' | number;

/** A part of a test suite, with processes of its own. */
export interface Part {
  readonly suite: string;
  readonly title: string;
  readonly workload: Workload;
  run(output: Output, onTest?: TestListener): Promise<Counts>;
}

export interface PartResult {
  readonly suite: string;
  readonly counts: Counts;
}

export async function runSequentially(parts: readonly Part[]): Promise<readonly PartResult[]> {
  const results: PartResult[] = [];
  for (const { suite, title, run } of parts) {
    console.log(`\n=== ${title} ===`);
    results.push({ suite, counts: await run('inherit') });
  }
  return results;
}

/** Runs the parts. When a part ends, it prints the part's times, and also its output if it has failed. */
export async function runConcurrently(parts: readonly Part[], tier: Tier): Promise<readonly PartResult[]> {
  const folder = mkdtempSync(join(tmpdir(), 'pve-cslb-test-'));
  const limits = limitsOf(tier, availableParallelism(), totalmem());
  const results: PartResult[] = [];
  const ended = new AbortController();
  const onTest = showProgress(console.log, systemClock, ended.signal);

  async function runPart(part: Part): Promise<void> {
    const file = join(folder, `${parts.indexOf(part)}.txt`);
    const output = openSync(file, 'w');
    const startedAt = performance.now();
    const counts = await part.run(output, onTest);
    closeSync(output);
    results.push({ suite: part.suite, counts });
    const times = timesSince(startedAt, counts.cpuSeconds);
    console.log(`=== ${part.title} (${times}; ${results.length} of ${parts.length} done) ===`);
    if (counts.failures.length === 0) return;
    process.stdout.write(readFileSync(file));
    // If mocha was killed, its output shows no failure.
    for (const line of failureLines(counts)) console.log(`  ${line}`);
  }

  try {
    if (parts.length > 1) console.log(`Running ${parts.length} parts, up to ${limits.total} at a time.`);
    const startedAt = performance.now();
    // The builds of tools belong to no part.
    takeChildCpuSeconds();
    await runWithinLimits(parts, limits, runPart);
    const cpuSeconds = results.reduce((sum, { counts }) => sum + counts.cpuSeconds, 0);
    console.log(`All parts: ${timesSince(startedAt, cpuSeconds)}.`);
    return results;
  } finally {
    ended.abort();
    rmSync(folder, { recursive: true });
  }
}

function timesSince(startedAt: number, cpuSeconds: number): string {
  const elapsed = `${Math.round((performance.now() - startedAt) / 1000)} s`;
  return KNOWS_CPU_TIME ? `${elapsed}, ${Math.round(cpuSeconds)} s of CPU` : elapsed;
}
