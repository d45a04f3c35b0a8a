import { globSync, readFileSync, realpathSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { pathToFileURL } from 'node:url';
import Mocha from 'mocha';
import { type Condition, findConditions, instrument, type Mutation } from './conditions.ts';
import { type ActiveMutant, createSwitch } from './mutation-switch.ts';

/** Runs tests against mutants. The sources are changed only in memory, as this process loads them. */

export interface MutationScope {
  /** The files to mutate. `FILE#one,other` selects top-level functions. */
  readonly sources: readonly string[];
  /** The globs of the test files. Their tests run many times and without Mocha's hooks, so they must share no state. */
  readonly tables: readonly string[];
}

interface SourceCondition extends Condition {
  readonly file: string;
}

export interface TriedMutant extends SourceCondition {
  readonly mutation: Mutation;
  readonly isKilled: boolean;
}

interface UnchangedRun {
  readonly test: Mocha.Test;
  readonly reached: ReadonlySet<number>;
  readonly evaluations: number;
  readonly milliseconds: number;
}

/** A mutant fails a test in which it evaluates this many times more conditions than the unchanged code. */
const ENDLESS_FACTOR = 100;

/** A process can call this once, and only before it has imported any of the sources. */
export async function runMutants({ sources, tables }: MutationScope): Promise<readonly TriedMutant[]> {
  const conditions = instrumentOnLoad(sources);
  const tests = await loadTests(tables);
  const baseline = await runUnchanged(tests);
  const tried: TriedMutant[] = [];
  // A mutant may abandon a promise that fails later. Only a failed test counts.
  process.on('unhandledRejection', () => undefined);
  for (const [id, condition] of conditions.entries()) {
    const reaching = baseline.filter(({ reached }) => reached.has(id));
    for (const mutation of condition.mutations)
      tried.push({ ...condition, mutation, isKilled: await failsAny(reaching, id, mutation) });
  }
  // A test that cannot be repeated would have passed for the killer of every mutant.
  await runUnchanged(tests);
  return tried;
}

/** Returns the conditions of all sources. A condition's position is its ID. */
function instrumentOnLoad(sources: readonly string[]): readonly SourceCondition[] {
  const all: SourceCondition[] = [];
  const instrumented = new Map<string, string>();
  for (const [file = '', selection] of sources.map((each) => each.split('#'))) {
    const source = readFileSync(file, 'utf8');
    const names = selection?.split(',');
    const conditions = findConditions(file, source).filter(({ within }) => names?.includes(within) ?? true);
    const missing = names?.find((name) => !conditions.some(({ within }) => within === name));
    if (missing) throw new Error(`${file} has no function ${missing} with a condition.`);
    instrumented.set(pathToFileURL(realpathSync(file)).href, instrument(source, conditions, all.length));
    all.push(...conditions.map((condition) => ({ ...condition, file })));
  }
  registerHooks({
    load(url, context, nextLoad) {
      const source = instrumented.get(url);
      return source ? { format: 'module-typescript', source, shortCircuit: true } : nextLoad(url, context);
    },
  });
  return all;
}

async function loadTests(tables: readonly string[]): Promise<readonly Mocha.Test[]> {
  const unmatched = tables.find((glob) => globSync(glob).length === 0);
  if (unmatched) throw new Error(`No test file matches ${unmatched}.`);
  const mocha = new Mocha();
  mocha.files = globSync([...tables]);
  switchTo(undefined);
  await mocha.loadFilesAsync();
  const tests: Mocha.Test[] = [];
  mocha.suite.eachTest((test) => tests.push(test));
  return tests;
}

/** Returns the conditions that each test reaches, the fastest test first. Throws if a test fails. */
async function runUnchanged(tests: readonly Mocha.Test[]): Promise<readonly UnchangedRun[]> {
  const runs: UnchangedRun[] = [];
  for (const test of tests) {
    const { reached, evaluations } = switchTo(undefined);
    const start = performance.now();
    await run(test).catch((cause) => {
      throw new Error(`This test fails without a mutation: ${test.fullTitle()}`, { cause });
    });
    runs.push({ test, reached, evaluations: evaluations(), milliseconds: performance.now() - start });
  }
  return runs.sort((one, other) => one.milliseconds - other.milliseconds);
}

async function failsAny(runs: readonly UnchangedRun[], id: number, mutation: Mutation): Promise<boolean> {
  try {
    for (const { test, evaluations } of runs) {
      switchTo({ id, mutation, maxEvaluations: evaluations * ENDLESS_FACTOR });
      await run(test);
    }
    return false;
  } catch {
    return true;
  }
}

async function run({ fn, ctx }: Mocha.Test): Promise<void> {
  if (fn) await Reflect.apply(fn, ctx, []);
}

function switchTo(mutant: ActiveMutant | undefined) {
  const mutationSwitch = createSwitch(mutant);
  Object.assign(globalThis, { mutationSwitch });
  return mutationSwitch;
}
