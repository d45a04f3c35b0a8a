import type { PlanEntry } from '../../api/generated/balance-policy.ts';
import { belongsToPlan } from '../../migrations/record/migration-record.ts';
import type { StoredPolicy } from '../../resources/kinds.ts';

/** A policy's latest state, plus values accumulated from its earlier states. */
export interface Observation<P = StoredPolicy> {
  readonly policy: P;
  /** The imbalance at each evaluation, oldest first, such as `61.5%`. */
  readonly imbalances: readonly string[];
  /** The highest node weight in any evaluation so far, at least 1. */
  readonly maxWeight: number;
  /** Planned migrations that have not started. */
  readonly waiting: readonly PlanEntry[];
  /** The start time of each in-flight migration, by ID. */
  readonly startTimes: ReadonlyMap<string, number>;
}

/** An observation of only a status, which is all that the tables need. */
export type StatusObservation = Observation<Pick<StoredPolicy, 'status'>>;

/**
 * Adds a policy's new state to the previous observation.
 * @param now Local time in milliseconds since the epoch. The cluster's clock may differ, so its start times
 *   are used only for the first observation.
 */
export function observe<P extends Pick<StoredPolicy, 'status'>>(
  before: Observation<P> | undefined,
  policy: P,
  now: number,
): Observation<P> {
  const { status = {} } = policy;
  const { migrations = [], nodes = [], history = [], plan } = status;
  const taken = [...migrations, ...history].filter((entry) => plan && belongsToPlan(entry, plan.id));
  const waiting = status.activity === 'Migrating' ? (plan?.migrations ?? []) : [];
  const weights = nodes.map(({ weight }) => weight ?? 0);
  const evaluated = status.lastEvaluationTime !== before?.policy.status?.lastEvaluationTime;
  const value = evaluated ? status.imbalance?.value : undefined;
  const imbalances = before?.imbalances ?? [];
  const started = migrations.map(({ id, startTime, intentTime }) => {
    const known = before ? now : Math.min(now, Date.parse(startTime ?? intentTime));
    return [id, before?.startTimes.get(id) ?? known] as const;
  });
  return {
    policy,
    imbalances: value === undefined ? imbalances : [...imbalances, value],
    maxWeight: Math.max(1, before?.maxWeight ?? 0, ...weights),
    waiting: waiting.filter(({ vmid }) => !taken.some((entry) => entry.vmid === vmid)),
    startTimes: new Map(started),
  };
}
