import type { TaskView } from '../../../simulator/cluster-view.ts';
import type { CooldownEntry } from '../../../src/api/generated/balance-policy.ts';
import type { StoredPolicy } from '../../../src/resources/kinds.ts';
import type { Moment } from './moment.ts';

/** The state of the cluster, the policy and its migrations. */
export interface Situation {
  readonly now: number;
  /** When the guests got their present loads. Absent if that was long ago. */
  readonly loadsChangedAt?: number;
  readonly policy: StoredPolicy;
  /** The cooldowns of all the cluster's policies. */
  readonly cooldowns: readonly CooldownEntry[];
  readonly moment: Moment;
  /** The number of migrations recorded as in flight. HA may not have started them yet. */
  readonly inFlight: number;
  /** All migrate tasks so far, including other clients'. */
  readonly tasks: readonly TaskView[];
  /** The operator's Proxmox user. */
  readonly user: string;
}

/** The expected result of an evaluation. */
export interface ExpectedEvaluation {
  /** The expected value of `Balanced`, or undefined if it is uncertain. */
  readonly balanced: boolean | undefined;
  /** A description of the moves that are due, if any. */
  readonly due: string | undefined;
}

/**
 * Predicts an evaluation from the cluster's true state.
 * @param rests The end of each guest's cooldown, by VMID.
 */
export type Predictor = (situation: Situation, rests: ReadonlyMap<number, string>) => ExpectedEvaluation;

/**
 * Checks that the operator keeps the cluster within tolerance in calm phases. If an independent prediction
 * finds that migrations are due at an evaluation, the operator must start some.
 */
export interface ToleranceOracle {
  /** Call this after every change during a calm phase. */
  look(situation: Situation): void;
  /** Whether no migration is due or in flight. */
  isAtRest(situation: Situation): boolean;
  /** Ends a calm phase, and checks that it had enough evaluations. */
  end(situation: Situation, leastEvaluations: number): void;
  /** The violations found. */
  readonly broken: readonly string[];
  /** The number of checked evaluations. */
  readonly judged: number;
  /** The number of checked evaluations at which a migration was due. */
  readonly acted: number;
}

interface Debt {
  readonly evaluation: string;
  readonly since: number;
  readonly due: string;
}

/** The deadline from an evaluation to its first migration, including preflight checks. */
const BEGINS_WITHIN_MS = 60_000;
/** The time allowed for noticing a migration's end, which is when its cooldown starts. */
const NOTICED_WITHIN_MS = 1_800_000;
/** How far the uptime that Proxmox reports may lag behind, which prolongs the cooldown after a start. */
export const UPTIME_LAG_MS = 30_000;
const MAX_COOLDOWN_MS = 86_400_000;

/**
 * Returns a test for whether a new `lastEvaluationTime` comes from a refresh of the status, which starts
 * nothing and keeps the time of the next evaluation.
 */
export function createRefreshDetector(): (situation: Situation) => boolean {
  let due: string | undefined;
  return ({ policy }) => {
    const before = due;
    due = policy.status?.nextEvaluationTime;
    return due !== undefined && due === before;
  };
}

export function createToleranceOracle(lookAhead: Predictor, cooldownMs: number): ToleranceOracle {
  const broken: string[] = [];
  let seen: string | undefined;
  const isRefresh = createRefreshDetector();
  let inStretch = 0;
  let judged = 0;
  let acted = 0;
  let debt: Debt | undefined;

  function outlook(situation: Situation): ExpectedEvaluation {
    const { cooldowns, tasks, now } = situation;
    const resting = cooldowns.filter((entry) => Date.parse(entry.until) > now && isDeserved(entry, tasks));
    const started = [...situation.moment.guests.values()].flatMap(
      ({ vmid, startTime = Number.NEGATIVE_INFINITY }) => {
        const end = startTime + cooldownMs + UPTIME_LAG_MS;
        return end > now ? [{ vmid, until: new Date(end).toISOString() }] : [];
      },
    );
    return lookAhead(situation, new Map([...started, ...resting].map(({ vmid, until }) => [vmid, until])));
  }

  /** Whether a cooldown follows a migration and lasts no longer than configured. */
  function isDeserved({ vmid, until, failures }: CooldownEntry, tasks: readonly TaskView[]): boolean {
    const restMs = failures > 0 ? MAX_COOLDOWN_MS : cooldownMs;
    return tasks.some(
      (task) =>
        task.vmid === vmid &&
        Date.parse(until) - (task.endTime ?? Number.POSITIVE_INFINITY) <= restMs + NOTICED_WITHIN_MS,
    );
  }

  function settleDebt({ now, tasks, user }: Situation): void {
    if (!debt) return;
    const { since, evaluation, due } = debt;
    if (tasks.some((task) => task.user === user && task.startTime >= since)) {
      acted += 1;
      debt = undefined;
    } else if (now - since > BEGINS_WITHIN_MS) {
      broken.push(`at the evaluation of ${evaluation} ${due}: nothing was moved`);
      debt = undefined;
    }
  }

  function judge(situation: Situation, evaluation: string): void {
    const { balanced, due } = outlook(situation);
    judged += 1;
    inStretch += 1;
    const conditions = situation.policy.status?.conditions ?? [];
    const state = (type: string) => conditions.find((condition) => condition.type === type);
    const told = state('Balanced')?.status;
    if (balanced !== undefined && told !== (balanced ? 'True' : 'False')) {
      const is = balanced ? 'as it is to be' : 'not as it is to be';
      broken.push(`the cluster was ${is} at ${evaluation} and Balanced was ${told}`);
    }
    if (due === undefined) return;
    // The policy pauses after consecutive failures, and reports that in `Ready`.
    if (state('Ready')?.reason === 'MigrationsFailing') return;
    debt = { evaluation, since: Date.parse(evaluation), due };
  }

  return {
    broken,
    get judged() {
      return judged;
    },
    get acted() {
      return acted;
    },
    look(situation) {
      settleDebt(situation);
      const evaluation = situation.policy.status?.lastEvaluationTime;
      if (evaluation === undefined || evaluation === seen) return;
      // An evaluation from before the calm phase was based on other loads.
      const first = seen === undefined;
      seen = evaluation;
      if (isRefresh(situation)) return;
      if (!first && situation.moment.running.length === 0) judge(situation, evaluation);
    },
    isAtRest: (situation) =>
      situation.inFlight === 0 &&
      situation.moment.running.length === 0 &&
      outlook(situation).due === undefined,
    end(situation, leastEvaluations) {
      settleDebt(situation);
      if (inStretch < leastEvaluations) {
        broken.push(`${inStretch} evaluations in a calm stretch that has time for ${leastEvaluations}`);
      }
      inStretch = 0;
      seen = undefined;
      debt = undefined;
    },
  };
}
