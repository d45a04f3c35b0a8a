import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { type Counts, evaluateMochaRun } from './counts.ts';
import { takeChildCpuSeconds } from './cpu-time.ts';
import type { TestListener } from './progress.ts';
import type { Output } from './test-parts.ts';
import type { Tier } from './tiers.ts';

/** The mocha tests in the files `*.test.ts` under `test/<name>`. */
export interface MochaSuite {
  readonly name: string;
  /** The timeout per test, unless the test sets its own. */
  readonly timeoutSeconds: number;
  /** Modules with root hooks. */
  readonly require: readonly string[];
}

/** The tests to run. Without a tier, all tiers run. */
interface Selection {
  readonly files: readonly string[];
  readonly tier: Tier | undefined;
  readonly mochaOptions: readonly string[];
  /** Shuffles the tests. */
  readonly shuffleSeed?: string | undefined;
  /** Prints every test, and not only the failures. */
  readonly listsTests?: boolean;
  /** Counts the tests as skipped, and runs none. */
  readonly isSkipped?: boolean;
}

/**
 * The tests make many short-lived objects, and a larger young generation saves an eighth of their CPU time. Unlike
 * NODE_OPTIONS, these options do not reach the programs that tests start.
 */
const HEAP_OPTIONS = ['--min-semi-space-size=64', '--max-semi-space-size=64'];
const MOCHA = 'node_modules/mocha/bin/mocha.js';
const CHECK_MS = 500;
const LINGER_MS = 15_000;

export function testFiles({ name }: MochaSuite): readonly string[] {
  return globSync(`test/${name}/**/*.test.ts`).sort();
}

/** Runs some files of a suite in one process. */
export async function runMochaSuite(
  suite: MochaSuite,
  { files, tier, mochaOptions, shuffleSeed, listsTests, isSkipped }: Selection,
  output: Output,
  onTest: TestListener = () => undefined,
): Promise<Counts> {
  const scratch = mkdtempSync(join(tmpdir(), 'pve-cslb-test-'));
  const countsFile = join(scratch, 'counts.json');
  const options = [
    ...(tier === undefined ? [] : ['--require=scripts/test/tier-hooks.ts']),
    ...(shuffleSeed === undefined ? [] : ['--require=scripts/test/shuffle-hooks.ts']),
    ...(isSkipped ? ['--require=scripts/test/skip-hooks.ts'] : []),
    ...(listsTests ? ['--reporter-option=list'] : []),
    ...mochaOptions,
  ];
  try {
    const child = spawn(
      process.execPath,
      [...HEAP_OPTIONS, MOCHA, ...mochaArguments(suite, countsFile), ...options, ...files],
      {
        // The compile cache halves the startup time of mocha and of each `cslb` that a test runs from source.
        env: {
          NODE_COMPILE_CACHE: resolve('.cache/compiled'),
          // The test processes keep the cores busy, so further threads of etcd and kube-apiserver would only spin.
          GOMAXPROCS: '1',
          ...process.env,
          TEST_TIER: tier,
          TEST_SHUFFLE_SEED: shuffleSeed,
        },
        stdio: ['inherit', output, output, 'ipc'],
      },
    );
    child.on('message', onTest);
    const watch = killWhenItLingers(child, countsFile, suite.name);
    const [exitCode]: (number | null)[] = await once(child, 'exit');
    clearInterval(watch);
    return {
      ...evaluateMochaRun(readCounts(countsFile), exitCode ?? null),
      cpuSeconds: takeChildCpuSeconds(),
    };
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

function mochaArguments(suite: MochaSuite, countsFile: string): string[] {
  return [
    // .mocharc.json is for people who call mocha by hand.
    '--no-config',
    '--forbid-only',
    `--timeout=${suite.timeoutSeconds}s`,
    '--reporter=scripts/test/counts-reporter.mjs',
    `--reporter-option=file=${countsFile}`,
    ...suite.require.map((module) => `--require=${module}`),
  ];
}

/**
 * Kills mocha when it does not end after its last test, because a test left a timer, socket or server behind.
 * That is a bug of the test. Killing mocha makes the suite fail, while mocha's own `--exit` would hide the
 * bug.
 */
function killWhenItLingers(child: ChildProcess, countsFile: string, name: string): NodeJS.Timeout {
  return setInterval(() => {
    const reported = statSync(countsFile, { throwIfNoEntry: false });
    if (reported === undefined || Date.now() - reported.mtimeMs < LINGER_MS) return;
    console.error(`The ${name} tests are over but something they started keeps mocha running: killed.`);
    child.kill('SIGKILL');
  }, CHECK_MS);
}

function readCounts(file: string): Counts | undefined {
  if (statSync(file, { throwIfNoEntry: false }) === undefined) return undefined;
  return JSON.parse(readFileSync(file, 'utf8'));
}
