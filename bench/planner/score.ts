import { makePlan } from '../../src/balancing/planner.ts';
import type { PlannerCase } from './case.ts';
import { evaluatePlan, type LocalBytes, type OracleMigration, type Verdict } from './oracle/verdict.ts';
import { runCslb } from './reference/cslb-runs.ts';
import { planGreedily } from './reference/greedy.ts';

export type PlannerName = 'Optimize' | 'greedy' | 'Cslb';

/** The evaluation of one planner's plan for one case. */
export interface Score {
  readonly name: string;
  readonly family: string;
  readonly planner: PlannerName;
  readonly migrations: readonly OracleMigration[];
  readonly verdict: Verdict;
  readonly withinTolerance: boolean;
  readonly milliseconds: number;
}

/** The tolerance for rounding errors. */
const EPSILON = 1e-9;

const PLANNERS: Readonly<Record<PlannerName, (plannerCase: PlannerCase) => readonly OracleMigration[]>> = {
  Optimize: ({ cluster, settings }) => makePlan(cluster, settings).migrations,
  greedy: planGreedily,
  Cslb: runCslb,
};

/** Runs a planner once, and scores its plan and its duration. */
export function score(plannerCase: PlannerCase, planner: PlannerName): Score {
  const began = performance.now();
  const migrations = PLANNERS[planner](plannerCase);
  return scoreMigrations(plannerCase, planner, migrations, performance.now() - began);
}

export function scoreMigrations(
  plannerCase: PlannerCase,
  planner: PlannerName,
  migrations: readonly OracleMigration[],
  milliseconds: number,
  localBytes?: LocalBytes,
): Score {
  const { name, family, cluster, settings } = plannerCase;
  const verdict = evaluatePlan(cluster, settings, migrations, localBytes);
  const withinTolerance = isWithinTolerance(plannerCase, verdict);
  return { name, family, planner, migrations, verdict, withinTolerance, milliseconds };
}

export function isWithinTolerance({ settings }: PlannerCase, { spreads }: Verdict): boolean {
  const { weights, tolerance } = settings;
  const isWithin = (weight: number, spread: number) => weight === 0 || spread <= tolerance + EPSILON;
  return isWithin(weights.cpu, spreads.after.cpu) && isWithin(weights.memory, spreads.after.memory);
}
