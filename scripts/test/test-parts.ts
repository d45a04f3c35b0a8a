import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir, totalmem } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '../../src/lib/clock.ts';
import type { Counts } from './counts.ts';
import { showProgress, type TestListener } from './progress.ts';
import type { Tier } from './tiers.ts';

/** Where a part's processes write: to our own output, or to an open file. */
export type Output = 'inherit' | number;

/** A part of a test suite, with processes of its own. */
export interface Part {
  readonly suite: string;
  readonly title: string;
  run(output: Output, onTest?: TestListener): Promise<Counts>;
}

export interface PartResult {
  readonly suite: string;
  readonly counts: Counts;
}

/**
 * Some parts mostly wait for servers, and more of them in the extended tier. Further parts would only slow each
 * other down: with five busy parts on two cores, each needs a quarter more CPU time.
 */
const PARTS_PER_CORE: Readonly<Record<Tier, number>> = { core: 1.5, extended: 2.5 };
/** The memory reserved per part. A control plane with an operator and its tests uses about half of this. */
const MEMORY_OF_PART_BYTES = 2 * 2 ** 30;

/** Distributes files round-robin, because slow test files are often adjacent. */
export function splitIntoParts(files: readonly string[], count: number): readonly (readonly string[])[] {
  return Array.from({ length: Math.min(count, files.length) }, (_, part) =>
    files.filter((_file, index) => index % count === part),
  );
}

export async function runSequentially(parts: readonly Part[]): Promise<readonly PartResult[]> {
  const results: PartResult[] = [];
  for (const { suite, title, run } of parts) {
    console.log(`\n=== ${title} ===`);
    results.push({ suite, counts: await run('inherit') });
  }
  return results;
}

export async function runConcurrently(parts: readonly Part[], tier: Tier): Promise<readonly PartResult[]> {
  const folder = mkdtempSync(join(tmpdir(), 'pve-cslb-test-'));
  const atOnce = Math.min(
    Math.ceil(availableParallelism() * PARTS_PER_CORE[tier]),
    Math.floor(totalmem() / MEMORY_OF_PART_BYTES),
  );
  const waiting = [...parts.entries()];
  const results: PartResult[] = [];
  const ended = new AbortController();
  const onTest = showProgress(console.log, systemClock, ended.signal);

  async function runNext(): Promise<void> {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      const [index, { suite, title, run }] = next;
      const file = join(folder, `${index}.txt`);
      const output = openSync(file, 'w');
      const startedAt = performance.now();
      const counts = await run(output, onTest);
      closeSync(output);
      const seconds = Math.round((performance.now() - startedAt) / 1000);
      results.push({ suite, counts });
      process.stdout.write(`\n=== ${title} (${seconds} s; ${results.length} of ${parts.length} done) ===\n`);
      process.stdout.write(readFileSync(file));
    }
  }

  try {
    console.log(
      `Running ${parts.length} parts, ${Math.max(1, atOnce)} at a time. Each shows its output when it ends.`,
    );
    await Promise.all(Array.from({ length: Math.max(1, atOnce) }, runNext));
    return results;
  } finally {
    ended.abort();
    rmSync(folder, { recursive: true });
  }
}
