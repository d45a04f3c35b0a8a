import { globSync, readFileSync, realpathSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import Mocha from 'mocha';
import { descending, unique } from '../../../src/lib/collections.ts';
import { tierOf } from '../tiers.ts';
import { type Condition, findConditions, instrument, type Mutation } from './conditions.ts';
import { type ActiveMutant, createSwitch, type MutationSwitch } from './mutation-switch.ts';

/** Runs tests against mutants. The sources are changed only in memory, as this process loads them. */

export interface MutationScope {
  /** The files to mutate. `FILE#one,other` selects top-level functions. */
  readonly sources: readonly string[];
  /** The globs of the test files. Their core tests run many times and without Mocha's hooks, so they must share no state. */
  readonly tests: readonly string[];
}

interface SourceCondition extends Condition {
  readonly file: string;
  readonly scope: MutationScope;
}

/** The function of a source file that contains a condition. */
export type Place = Pick<SourceCondition, 'file' | 'within'>;

export interface Mutant extends SourceCondition {
  readonly mutation: Mutation;
}

export interface TriedMutant extends Mutant {
  readonly isKilled: boolean;
}

interface UnchangedRun {
  readonly test: Mocha.Test;
  readonly seen: MutationSwitch;
  /** The CPU time, which unlike the elapsed time does not depend on other processes. */
  readonly milliseconds: number;
  /** The functions, as `FILE#name`, in which the test has killed a mutant. */
  readonly killedIn: Set<string>;
  /** How many mutants it has let pass. */
  misses: number;
}

/** A mutant, and the progress of the search for a test that kills it. */
interface Trial {
  /** The ID of the mutant's condition. */
  readonly id: number;
  readonly mutant: Mutant;
  /** The tests that may still kill the mutant. */
  untried: readonly UnchangedRun[];
  isKilled: boolean;
}

/** For how many milliseconds of tests a mutant that may be harmless is tried, before the next one gets its turn. */
const TURN_MS = 50;

/** A mutant fails a test in which it evaluates so many more conditions than the unchanged code. */
const ENDLESS = { factor: 10, extra: 5_000 } as const;

/**
 * Yields each mutant once it has been tried. A process can call this once, and only before it has imported any of
 * the sources.
 *
 * @param harmlessIn How many mutants of a function may survive. The search in that function ends once no more are left,
 *   because a harmless mutant would pass every test that it affects.
 */
export async function* runMutants(
  scopes: readonly MutationScope[],
  harmlessIn: (place: Place) => number = () => 0,
): AsyncGenerator<TriedMutant> {
  const conditions = instrumentOnLoad(scopes);
  const filesOf = new Map(scopes.map((scope) => [scope, findTestFiles(scope)]));
  const baseline = await runUnchanged(await loadTests(unique([...filesOf.values()].flat())));
  // A mutant may abandon a promise that fails later. Only a failed test counts.
  process.on('unhandledRejection', () => undefined);
  for (const entries of Map.groupBy(conditions.entries(), ([, condition]) => keyOf(condition)).values()) {
    const trials = entries.flatMap(([id, condition]): Trial[] => {
      const untried = baseline.filter(({ test }) => filesOf.get(condition.scope)?.includes(test.file ?? ''));
      // The inverted condition comes last, because the killer of either constant nearly always kills it too.
      return condition.mutations
        .toReversed()
        .map((mutation) => ({ id, mutant: { ...condition, mutation }, untried, isKilled: false }));
    });
    await tryFunction(trials, trials[0] ? harmlessIn(trials[0].mutant) : 0);
    yield* trials.map(({ mutant, isKilled }) => ({ ...mutant, isKilled }));
  }
  // A test that cannot be repeated would have passed for the killer of every mutant.
  await runUnchanged(baseline.filter(({ killedIn }) => killedIn.size > 0).map(({ test }) => test));
}

export function keyOf({ file, within }: Place): string {
  return `${file}#${within}`;
}

/** Tries the mutants of one function in turns, until at most `harmless` of them are left, or no test is. */
async function tryFunction(trials: readonly Trial[], harmless: number): Promise<void> {
  const turnMs = harmless === 0 ? Number.POSITIVE_INFINITY : TURN_MS;
  let survivors = trials;
  do {
    for (const trial of survivors) await seekKiller(trial, turnMs);
    survivors = survivors.filter(({ isKilled }) => !isKilled);
  } while (survivors.length > harmless && survivors.some(({ untried }) => untried.length > 0));
}

/** Returns the conditions of all sources. A condition's position is its ID. */
function instrumentOnLoad(scopes: readonly MutationScope[]): readonly SourceCondition[] {
  const chosen = scopes.flatMap((scope) => scope.sources.flatMap((source) => conditionsOf(source, scope)));
  const all: SourceCondition[] = [];
  const instrumented = new Map<string, string>();
  for (const [file, conditions] of Map.groupBy(chosen, ({ file }) => file)) {
    const source = instrument(readFileSync(file, 'utf8'), conditions, all.length);
    instrumented.set(pathToFileURL(realpathSync(file)).href, source);
    all.push(...conditions);
  }
  registerHooks({
    load(url, context, nextLoad) {
      const source = instrumented.get(url);
      return source ? { format: 'module-typescript', source, shortCircuit: true } : nextLoad(url, context);
    },
  });
  return all;
}

function conditionsOf(source: string, scope: MutationScope): readonly SourceCondition[] {
  const [file = '', selection] = source.split('#');
  const names = selection?.split(',');
  const found = findConditions(file, readFileSync(file, 'utf8'));
  const conditions = found.filter(({ within }) => names?.includes(within) ?? true);
  const missing = names?.find((name) => !conditions.some(({ within }) => within === name));
  if (missing) throw new Error(`${file} has no function ${missing} with a condition.`);
  return conditions.map((condition) => ({ ...condition, file, scope }));
}

function findTestFiles({ tests }: MutationScope): readonly string[] {
  const unmatched = tests.find((glob) => globSync(glob).length === 0);
  if (unmatched) throw new Error(`No test file matches ${unmatched}.`);
  return globSync([...tests]).map((file) => resolve(file));
}

async function loadTests(files: readonly string[]): Promise<readonly Mocha.Test[]> {
  const mocha = new Mocha();
  mocha.files = [...files];
  switchTo(undefined);
  await mocha.loadFilesAsync();
  const tests: Mocha.Test[] = [];
  mocha.suite.eachTest((test) => tests.push(test));
  return tests.filter((test) => tierOf(test.file ?? '', test.fullTitle()) === 'core');
}

/** Returns what each test evaluates. Throws if a test fails. */
async function runUnchanged(tests: readonly Mocha.Test[]): Promise<readonly UnchangedRun[]> {
  const runs: UnchangedRun[] = [];
  for (const test of tests) {
    const seen = switchTo(undefined);
    const start = process.threadCpuUsage();
    await run(test).catch((cause) => {
      throw new Error(`This test fails without a mutation: ${test.fullTitle()}`, { cause });
    });
    runs.push({
      test,
      seen,
      milliseconds: process.threadCpuUsage(start).user / 1_000,
      killedIn: new Set(),
      misses: 0,
    });
  }
  return runs;
}

/**
 * Returns the tests that reach the mutant, in the order that is likely to find a killer soonest. A test is
 * promising if it has killed before, best in the same function, or if it is among few that see both results of the
 * condition.
 */
function likeliestKillers(runs: readonly UnchangedRun[], id: number, mutation: Mutation, place: string) {
  const seeingBoth = new Set(
    runs.filter(({ seen }) => seen.isChangedBy(id, 'true') && seen.isChangedBy(id, 'false')),
  );
  const promiseOf = (run: UnchangedRun) =>
    (Number(run.killedIn.has(place)) / 2 +
      (seeingBoth.has(run) ? 3 / Math.sqrt(seeingBoth.size) : 0) +
      (run.killedIn.size + 0.5) / (run.misses + 5)) /
    (run.milliseconds + 0.2);
  const affected = runs.filter(({ seen }) => seen.isChangedBy(id, mutation)).sort(descending(promiseOf));
  // The tests of one `describe` are alike, so each that passes makes the next less promising.
  const likely = [...Map.groupBy(affected, ({ test }) => test.parent).values()]
    .flatMap((alike) => alike.map((run, position) => ({ run, promise: promiseOf(run) / (position + 1) })))
    .sort(descending(({ promise }) => promise))
    .map(({ run }) => run);
  // A constant with the usual result can still drop a value or a side effect.
  const others = runs.filter(
    ({ seen }) => seen.isChangedBy(id, 'inverted') && !seen.isChangedBy(id, mutation),
  );
  return [...likely, ...others];
}

/** Runs a mutant's likeliest killers, until one kills it or they have taken `maxMs`. */
async function seekKiller(trial: Trial, maxMs: number): Promise<void> {
  const { id, mutant } = trial;
  const runs = likeliestKillers(trial.untried, id, mutant.mutation, keyOf(mutant));
  let spentMs = 0;
  let triedCount = 0;
  for (const each of runs) {
    if (spentMs >= maxMs) break;
    if (await kills(each, id, mutant.mutation)) {
      each.killedIn.add(keyOf(mutant));
      trial.isKilled = true;
      break;
    }
    each.misses += 1;
    spentMs += each.milliseconds;
    triedCount += 1;
  }
  trial.untried = runs.slice(triedCount);
}

async function kills({ test, seen }: UnchangedRun, id: number, mutation: Mutation): Promise<boolean> {
  const limitAfter = (unchanged: MutationSwitch) => unchanged.evaluations() * ENDLESS.factor + ENDLESS.extra;
  const mutated = switchTo({ id, mutation, maxEvaluations: limitAfter(seen) });
  if (await passes(test)) return false;
  if (mutated.evaluations() <= limitAfter(seen)) return true;
  // Tests share a cache of plans, so a test may have far more work now than it had at first.
  const repeated = switchTo(undefined);
  await passes(test);
  switchTo({ id, mutation, maxEvaluations: limitAfter(repeated) });
  return !(await passes(test));
}

function passes(test: Mocha.Test): Promise<boolean> {
  return run(test).then(
    () => true,
    () => false,
  );
}

async function run({ fn, ctx }: Mocha.Test): Promise<void> {
  if (fn) await Reflect.apply(fn, ctx, []);
}

function switchTo(mutant: ActiveMutant | undefined): MutationSwitch {
  const mutationSwitch = createSwitch(mutant);
  Object.assign(globalThis, { mutationSwitch });
  return mutationSwitch;
}
