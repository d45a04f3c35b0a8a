// Runs all test suites, or the named ones.
//
//   node scripts/test.ts [core|extended] [lint] [unit] [property] [integration] [chart] [e2e] [image] [FILE ...] [MOCHA OPTION ...]
//
// `core` and `extended` select a tier (test/README.md). By default both run. A named file runs whole, and so does a
// suite that is named after `core`, as in `npm test -- property`. The tools that the selected files need are fetched first.
//
// Each suite is split into parts that run concurrently, each in its own process. A part's output is printed
// when the part ends, and the number of tests so far every few seconds.
// With a mocha option such as --grep, the suites run one after the other and print
// immediately.
//
// The summary lists the slowest files, repeats every failure and ends with "N passed, N failed, N skipped".
// The time of every file is written to .cache/test-times-TIER.tsv. The exit code is 1 if a test failed or a
// suite ran no test, so name the suite when you pass --grep.
import { mkdirSync, writeFileSync } from 'node:fs';
import { relative } from 'node:path';
import { PrerequisiteError } from './setup/prerequisites.mjs';
import {
  addCounts,
  type Counts,
  closingLine,
  failureLines,
  fileTimes,
  NOTHING,
  requireTests,
  slowestFiles,
  timeLine,
} from './test/counts.ts';
import { runLintSuite } from './test/lint-suite.ts';
import { type MochaSuite, runMochaSuite, testFiles } from './test/mocha-suite.ts';
import { neededTools } from './test/needed-tools.ts';
import { type Part, runConcurrently, runSequentially, splitIntoParts } from './test/test-parts.ts';
import { filesOfTier, TIERS } from './test/tiers.ts';
import { provideTools } from './tools/tools.mjs';

interface Suite extends MochaSuite {
  /** The number of processes outside the core tier. Each compiles the sources, and many start a control plane. */
  readonly parts: number;
  /** The files that get a second process in the core tier. They run the same code, and share its cached plans. */
  readonly coreGroup?: RegExp;
}

const SEED_HOOKS = ['test/support/properties/seed-hooks.ts'];
const CONTROL_PLANE_HOOKS = ['test/support/control-plane/e2e-hooks.ts'];
const POLICY_WORLD_TESTS = /^test\/unit\/(controllers|guards|kubernetes-nodes|maintenance)\//;

// The timeouts only catch tests that hang. They are generous because a busy machine can be many times slower.
// Suites that wait a lot come before those that compute, so that the last parts end at about the same time.
const MOCHA_SUITES: readonly Suite[] = [
  { name: 'repo', parts: 1, timeoutSeconds: 600, require: SEED_HOOKS },
  {
    name: 'image',
    parts: 1,
    timeoutSeconds: 1_200,
    require: ['test/support/image/image-hooks.ts'],
  },
  { name: 'e2e', parts: 5, timeoutSeconds: 1_200, require: CONTROL_PLANE_HOOKS },
  { name: 'chart', parts: 2, timeoutSeconds: 1_200, require: CONTROL_PLANE_HOOKS },
  { name: 'unit', parts: 2, coreGroup: POLICY_WORLD_TESTS, timeoutSeconds: 600, require: SEED_HOOKS },
  { name: 'integration', parts: 4, timeoutSeconds: 1_200, require: [] },
  { name: 'property', parts: 4, timeoutSeconds: 1_200, require: SEED_HOOKS },
];

const SUITES: readonly string[] = [...MOCHA_SUITES.map(({ name }) => name), 'lint'];
/** The core tier keeps the cores busy from the start, so its longest parts come first. */
const FIRST_IN_CORE: readonly string[] = ['integration', 'e2e', 'unit', 'property', 'lint'];
/** These suites run completely in the core tier. */
const CORE_ONLY_SUITES: readonly string[] = ['lint'];

function splitSuite({ parts, coreGroup }: Suite, files: readonly string[], isFiltered: boolean) {
  if (isFiltered || tier !== 'core') return splitIntoParts(files, isFiltered ? 1 : parts);
  const { grouped, others } = Object.groupBy(files, (file) => (coreGroup?.test(file) ? 'grouped' : 'others'));
  return [grouped, others].filter((part) => part !== undefined);
}

function selectedFiles(suite: Suite): readonly string[] {
  return filesOfTier(testFiles(suite), tier).filter((file) => chosen.length === 0 || chosen.includes(file));
}

/** Fetches the tools of the suites' selected files, and passes their folders on. Exits if a tool cannot be had. */
async function fetchTools(names: readonly string[]): Promise<void> {
  const files = MOCHA_SUITES.filter(({ name }) => names.includes(name)).flatMap(selectedFiles);
  try {
    Object.assign(process.env, await provideTools(neededTools(files), process.env));
  } catch (error) {
    if (!(error instanceof PrerequisiteError)) throw error;
    console.error(error.message);
    process.exit(1);
  }
}

function partsOf(name: string, mochaOptions: readonly string[]): readonly Part[] {
  if (tier === 'extended' && CORE_ONLY_SUITES.includes(name)) return [];
  if (name === 'lint') return [{ suite: name, title: name, run: runLintSuite }];
  return MOCHA_SUITES.filter((suite) => suite.name === name).flatMap((suite) => {
    const all = splitSuite(suite, selectedFiles(suite), mochaOptions.length + chosen.length > 0);
    return all.map((files, index) => ({
      suite: name,
      title: all.length === 1 ? name : `${name}, part ${index + 1} of ${all.length}`,
      run: (output, onTest) =>
        runMochaSuite(
          suite,
          {
            files,
            tier: CORE_ONLY_SUITES.includes(name) ? undefined : tier,
            mochaOptions,
            shuffleSeed: process.env.TEST_SHUFFLE_SEED,
          },
          output,
          onTest,
        ),
    }));
  });
}

function summary(total: Counts): string {
  const time = tier === 'core' && args.length === 0 ? [timeLine(performance.now())] : [];
  return ['', ...slowestFiles(total), ...time, '', ...failureLines(total), closingLine(total)].join('\n');
}

// Helm, kubectl and tsc are Go programs, and spend much of their short lives collecting garbage.
process.env.GOGC ??= '400';

const namedTier = TIERS.find((name) => name === process.argv[2]);
const args = process.argv.slice(namedTier === undefined ? 2 : 3);
const firstOption = args.findIndex((arg) => arg.startsWith('-'));
const operands = firstOption === -1 ? args : args.slice(0, firstOption);
const mochaOptions = args.slice(operands.length);
const chosen = operands.filter((operand) => operand.endsWith('.ts')).map((file) => relative('.', file));
const tier = chosen.length > 0 || (namedTier === 'core' && operands.length > 0) ? undefined : namedTier;
const suiteOf = (file: string) => MOCHA_SUITES.find((suite) => testFiles(suite).includes(file))?.name ?? file;
const named = chosen.length === 0 ? operands : chosen.map(suiteOf);
const unknown = named.find((name) => !SUITES.includes(name));
if (unknown === undefined) {
  const ordered = tier === 'core' ? new Set([...FIRST_IN_CORE, ...SUITES]) : SUITES;
  const names = [...ordered].filter((name) =>
    named.length === 0 ? partsOf(name, []).length > 0 : named.includes(name),
  );
  await fetchTools(names);
  const parts = names.flatMap((name) => partsOf(name, mochaOptions));
  const results = await (mochaOptions.length > 0 || parts.length === 1
    ? runSequentially(parts)
    : runConcurrently(parts, tier ?? 'extended'));
  let total = NOTHING;
  console.log('');
  for (const name of names) {
    const counts = requireTests(
      results
        .filter(({ suite }) => suite === name)
        .reduce((sum, part) => addCounts(sum, part.counts), NOTHING),
    );
    console.log(`${name}: ${closingLine(counts)}`);
    total = addCounts(total, {
      ...counts,
      failures: counts.failures.map((failure) => `${name}: ${failure}`),
    });
  }
  mkdirSync('.cache', { recursive: true });
  writeFileSync(`.cache/test-times-${tier ?? 'all'}.tsv`, fileTimes(total));
  console.log(summary(total));
  process.exitCode = total.failures.length === 0 ? 0 : 1;
} else {
  console.error(
    `Unknown test suite or file ${unknown}: name a file under test/, or choose from ${SUITES.join(', ')}.`,
  );
  process.exitCode = 1;
}
