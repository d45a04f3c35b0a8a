import { makePlan } from '../../src/balancing/planner.ts';
import { systemClock } from '../../src/lib/clock.ts';
import { silentLogger } from '../../src/lib/logger.ts';
import {
  commandPlanning,
  type Planning,
  planAroundBackups,
} from '../../src/migrations/plan/plan-migrations.ts';
import { NO_HISTORY } from '../../src/migrations/plan/planning-input.ts';
import type { Planner } from '../../src/plan-worker/planner.ts';
import { NO_BACKUPS } from '../../src/proxmox/guests/backup-schedule.ts';
import { type Score, scoreMigrations } from './score.ts';
import { type RecordedCase, readSharedCases, type SharedCase } from './shared-cases.ts';
import { meanOf, medianOf } from './summary.ts';

/** Optimize's results on a family's recorded cases, next to the recorded greedy results. */
export interface SharedResult {
  readonly family: string;
  readonly cases: number;
  readonly withinTolerance: number;
  readonly greedyWithinTolerance: number;
  readonly moves: number;
  readonly greedyMoves: number;
  readonly cost: number;
  readonly greedyCost: number;
  /** Violations left. */
  readonly unmet: number;
  readonly greedyUnmet: number;
  readonly worsened: number;
  readonly overRoom: number;
  readonly forbidden: number;
  readonly medianMs: number;
  readonly mostMs: number;
}

const GIB = 2 ** 30;

/** Scores a case as `cslb plan` would plan it. */
export async function scoreRecordedCase(shared: RecordedCase): Promise<Score> {
  const began = performance.now();
  const proxmox: Planning['proxmox'] = {
    examineGuest: shared.examine,
    examineDeparture: async ({ examination }) => examination,
    cachedExaminations: () => new Map(),
    refreshExaminations: () => undefined,
    readBackupSchedule: async () => NO_BACKUPS,
    readCommitments: async () => ({ hostBytes: new Map(), dormantVmids: new Set<number>() }),
    readFailoverFacts: () => Promise.reject(new Error(`${shared.name} has no failover facts.`)),
  };
  // There is no timeout, so that results do not depend on the machine.
  const planner: Planner = { compute: async (cluster, settings) => makePlan(cluster, settings) };
  const planning = commandPlanning(
    { proxmox, clock: systemClock, logger: silentLogger, signal: new AbortController().signal },
    planner,
  );
  const { plan } = await planAroundBackups(planning, {
    inventory: { ...shared.inventory, cluster: shared.cluster },
    settings: shared.settings,
    history: NO_HISTORY,
    isRequested: false,
  });
  const { migrations } = plan;
  return scoreMigrations(shared, 'Optimize', migrations, performance.now() - began, shared.localBytes);
}

export async function sharedResults(): Promise<readonly SharedResult[]> {
  const cases = await readSharedCases();
  const families = Map.groupBy(cases, ({ family }) => family);
  const results: SharedResult[] = [];
  for (const [family, group] of families) {
    const scores: Score[] = [];
    for (const shared of group) scores.push(await scoreRecordedCase(shared));
    results.push(resultOf(family, group, scores));
  }
  return results;
}

function resultOf(family: string, cases: readonly SharedCase[], scores: readonly Score[]): SharedResult {
  const references = cases.map(({ greedyReference }) => greedyReference);
  const count = (value: (score: Score) => number) => scores.reduce((sum, each) => sum + value(each), 0);
  const durations = scores.map(({ milliseconds }) => milliseconds);
  return {
    family,
    cases: cases.length,
    withinTolerance: scores.filter(({ withinTolerance }) => withinTolerance).length,
    greedyWithinTolerance: references.filter(
      ({ memorySpread, cpuSpread }, index) =>
        Math.max(memorySpread, cpuSpread) <= 100 * (cases[index]?.settings.tolerance ?? 0),
    ).length,
    moves: meanOf(scores.map(({ verdict }) => verdict.moves)),
    greedyMoves: meanOf(references.map(({ moves }) => moves)),
    cost: meanOf(scores.map(({ verdict }) => verdict.costBytes / GIB)),
    greedyCost: meanOf(references.map(({ cost }) => cost)),
    unmet: count(({ verdict }) => verdict.violations.after),
    greedyUnmet: references.reduce((sum, { violations }) => sum + violations, 0),
    worsened: count(({ verdict }) => verdict.worsened.length),
    overRoom: count(({ verdict }) => verdict.overRoom.length),
    forbidden: count(({ verdict }) => verdict.forbidden.length),
    medianMs: medianOf(durations),
    mostMs: Math.max(...durations),
  };
}
