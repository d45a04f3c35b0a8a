import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { makePlan } from '../../../src/balancing/planner.ts';
import type { PlannerCase } from '../case.ts';
import { FAMILIES } from '../families.ts';
import { generateCase } from '../generator.ts';
import { leastCostProblem } from './least-cost-problem.ts';
import { solve } from './solve.ts';

/** The result of HiGHS for a case, with costs in GiB. */
export interface Optimum {
  readonly name: string;
  /** The problem's fingerprint, which prevents using the optimum for a different case. */
  readonly problem: string;
  readonly status: 'Optimal' | 'Timeout' | 'Infeasible';
  /** The proven lower bound of the cost. */
  readonly bound: number;
  /** The cost of the best placement, or undefined if none was found. */
  readonly cost: number | undefined;
  readonly seconds: number;
}

/** The sizes and seeds that are solved for every family. */
const SOLVED = [
  { nodes: 4, guests: 20, seeds: [1, 2] },
  { nodes: 6, guests: 40, seeds: [1, 2] },
] as const;

/** The relative distance from the lower bound within which a placement counts as optimal. */
const RELATIVE_GAP = 0.001;
const FILE = new URL('../../../test/fixtures/planner/optima.json', import.meta.url);

export function solvedCases(): readonly PlannerCase[] {
  return SOLVED.flatMap(({ seeds, ...size }) =>
    FAMILIES.flatMap((family) => seeds.map((seed) => generateCase(family, size, seed))),
  );
}

/** Solves a case in a worker thread, starting from Optimize's plan. */
export async function findOptimum(plannerCase: PlannerCase, timeLimitSeconds: number): Promise<Optimum> {
  const { cluster, settings, name } = plannerCase;
  const { problem, variablesOf } = leastCostProblem(plannerCase);
  const { migrations } = makePlan(cluster, settings);
  const began = performance.now();
  const answer = await solve({
    problem,
    timeLimitSeconds,
    relativeGap: RELATIVE_GAP,
    start: variablesOf(migrations),
  });
  return {
    name,
    problem: hashOf(problem),
    status: answer.status,
    bound: round(answer.bound),
    cost: answer.cost === undefined ? undefined : round(answer.cost),
    seconds: Math.round((performance.now() - began) / 1_000),
  };
}

export function writeOptima(optima: readonly Optimum[]): void {
  const lines = optima.map((optimum) => `  ${JSON.stringify(optimum)}`);
  writeFileSync(FILE, `[\n${lines.join(',\n')}\n]\n`);
}

/** Reads the stored optima, by case name. */
export function readOptima(): ReadonlyMap<string, Optimum> {
  const optima: readonly Optimum[] = JSON.parse(readFileSync(FILE, 'utf8'));
  return new Map(optima.map((optimum) => [optimum.name, optimum]));
}

/** Returns a case's known optimum. Throws if the case has changed since it was solved. */
export function optimumOf(
  plannerCase: PlannerCase,
  optima: ReadonlyMap<string, Optimum>,
): Optimum | undefined {
  const optimum = optima.get(plannerCase.name);
  if (optimum !== undefined && optimum.problem !== hashOf(leastCostProblem(plannerCase).problem)) {
    throw new Error(
      `The optimum of ${plannerCase.name} is of another problem: run \`node bench/planner/main.ts --solve\`.`,
    );
  }
  return optimum;
}

function hashOf(problem: object): string {
  return createHash('sha256').update(JSON.stringify(problem)).digest('hex').slice(0, 16);
}

/** Rounds to about one MiB. */
function round(gib: number): number {
  return Math.round(gib * 1_000) / 1_000;
}
