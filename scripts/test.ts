// Runs test suites: all of them, or those named.
//
//   node scripts/test.ts [lint] [unit] [property] [integration] [chart] [e2e] [image] [MOCHA OPTION ...]
//
// A suite is cut into parts. Several parts run at the same time, each in processes of its own, and each shows what it printed when it has
// ended. With a mocha option, such as --grep, the suites run whole and one after the other, and you see their output at once.
//
// At the end it lists the test files that took longest, repeats every failure, and prints "N passed, N failed, N skipped" for all suites
// together. It exits with 1 when anything failed.
//
// A suite in which no test ran counts as failed. So when you pass --grep, also name the suite.
import {
  addCounts,
  type Counts,
  closingLine,
  failureLines,
  NOTHING,
  slowestFiles,
  timeLine,
} from './test/counts.ts';
import { runLintSuite } from './test/lint-suite.ts';
import { type MochaSuite, runMochaSuite, testFiles } from './test/mocha-suite.ts';
import { inParts, type Part, runInTurn, runSideBySide } from './test/test-parts.ts';

interface Suite extends MochaSuite {
  /** Each takes some minutes. More would cost more: parts of `chart` and `e2e` have a control plane each. */
  readonly parts: number;
}

const SEED_HOOKS = ['test/support/properties/seed-hooks.ts'];
const CONTROL_PLANE_HOOKS = ['test/support/control-plane/e2e-hooks.ts'];

// The time limits only catch tests that hang. They are generous because a busy machine can be many times slower.
// Suites that wait a lot come before those that compute, so that the last parts end at about the same time.
const MOCHA_SUITES: readonly Suite[] = [
  { name: 'unit', parts: 2, timeoutSeconds: 120, require: SEED_HOOKS },
  { name: 'e2e', parts: 6, timeoutSeconds: 300, require: CONTROL_PLANE_HOOKS },
  { name: 'image', parts: 1, timeoutSeconds: 600, require: ['test/support/image/image-hooks.ts'] },
  { name: 'chart', parts: 2, timeoutSeconds: 300, require: CONTROL_PLANE_HOOKS },
  { name: 'integration', parts: 4, timeoutSeconds: 300, require: [] },
  { name: 'property', parts: 4, timeoutSeconds: 600, require: SEED_HOOKS },
];

const SUITES: readonly string[] = ['lint', ...MOCHA_SUITES.map(({ name }) => name)];

function partsOf(name: string, mochaOptions: readonly string[]): readonly Part[] {
  if (name === 'lint') return [{ suite: name, title: name, run: runLintSuite }];
  return MOCHA_SUITES.filter((suite) => suite.name === name).flatMap((suite) => {
    const all = inParts(testFiles(suite), mochaOptions.length === 0 ? suite.parts : 1);
    return all.map((files, index) => ({
      suite: name,
      title: all.length === 1 ? name : `${name}, part ${index + 1} of ${all.length}`,
      run: (output) => runMochaSuite(suite, files, mochaOptions, output),
    }));
  });
}

function summary(total: Counts): string {
  const time = args.length === 0 ? [timeLine(performance.now())] : [];
  return ['', ...slowestFiles(total), ...time, '', ...failureLines(total), closingLine(total)].join('\n');
}

const args = process.argv.slice(2);
const firstOption = args.findIndex((arg) => arg.startsWith('-'));
const named = firstOption === -1 ? args : args.slice(0, firstOption);
const mochaOptions = args.slice(named.length);
const unknown = named.find((name) => !SUITES.includes(name));
if (unknown === undefined) {
  const names = named.length === 0 ? SUITES : SUITES.filter((name) => named.includes(name));
  const parts = names.flatMap((name) => partsOf(name, mochaOptions));
  const results = await (mochaOptions.length > 0 || parts.length === 1
    ? runInTurn(parts)
    : runSideBySide(parts));
  let total = NOTHING;
  console.log('');
  for (const name of names) {
    const counts = results
      .filter(({ suite }) => suite === name)
      .reduce((sum, part) => addCounts(sum, part.counts), NOTHING);
    console.log(`${name}: ${closingLine(counts)}`);
    total = addCounts(total, {
      ...counts,
      failures: counts.failures.map((failure) => `${name}: ${failure}`),
    });
  }
  console.log(summary(total));
  process.exitCode = total.failures.length === 0 ? 0 : 1;
} else {
  console.error(`There is no test suite ${unknown}, but ${SUITES.join(', ')}.`);
  process.exitCode = 1;
}
