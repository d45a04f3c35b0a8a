import type { StoredPolicy } from '../../resources/kinds.ts';

/** A policy's latest state, plus values accumulated from its earlier states. */
export interface Observation<P = StoredPolicy> {
  readonly policy: P;
  /** The imbalance at each evaluation, oldest first, such as `61.5%`. */
  readonly imbalances: readonly string[];
  /**
   * The highest `status.nodes[].weight` seen so far, or 1 if that is greater. It sets the scale of the load
   * bars.
   */
  readonly maxWeight: number;
  /** The start time of each in-flight migration, by ID. */
  readonly startTimes: ReadonlyMap<string, number>;
}

/** An observation that holds only the policy's `status`. The terminal tables need no other policy field. */
export type StatusObservation = Observation<Pick<StoredPolicy, 'status'>>;

/**
 * Adds a policy's new state to the previous observation.
 * @param now This machine's time in milliseconds since the epoch. It is used as the start time of each new
 *   migration, because the Proxmox clock may be skewed. Only the first observation takes start times from the
 *   status.
 */
export function observe<P extends Pick<StoredPolicy, 'status'>>(
  before: Observation<P> | undefined,
  policy: P,
  now: number,
): Observation<P> {
  const { status = {} } = policy;
  const { migrations = [], nodes = [] } = status;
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
    startTimes: new Map(started),
  };
}
