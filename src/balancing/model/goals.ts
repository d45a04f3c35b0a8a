/**
 * What a plan may migrate guests for. Whatever its goals, a plan never breaks a required rule, and never
 * moves a guest to a drained node. The Cslb strategy has no goals to choose from, and always balances.
 *
 * - `Rules` repairs the required rules that are broken.
 * - `Drain` moves the guests off the nodes in `drainNodes`.
 * - `Relief` moves guests off nodes that are full, contended or under pressure.
 * - `Preferences` repairs the preferred rules that are broken.
 * - `Balance` evens out the load.
 */
export type Goal = (typeof ALL_GOALS)[number];

export const ALL_GOALS = ['Rules', 'Drain', 'Relief', 'Preferences', 'Balance'] as const;

/**
 * The goals that cannot wait. They need not persist before a plan runs, and may use up failover capacity.
 */
const URGENT_GOALS: readonly Goal[] = ['Rules', 'Drain', 'Relief'];

interface HasGoals {
  readonly goals: readonly Goal[];
}

export function pursues({ goals }: HasGoals, goal: Goal): boolean {
  return goals.includes(goal);
}

/**
 * A narrower meaning of the goal `Relief`. Neither includes the optional relief of a node that is only close
 * to its limits.
 *
 * - `Overload` relieves the nodes above `relieveAbove`.
 * - `MemoryShortage` relieves only those whose memory or memory pressure is above it.
 */
export type ReliefScope = 'Overload' | 'MemoryShortage';

/** Whether the plan moves guests off a node that is above `relieveAbove` for this resource. */
export function relieves(
  settings: HasGoals & { readonly reliefScope?: ReliefScope },
  resource: 'cpu' | 'memory',
): boolean {
  return pursues(settings, 'Relief') && (resource === 'memory' || settings.reliefScope !== 'MemoryShortage');
}

/** Whether no guest moves for the load, as in a maintenance. Load then only decides between targets. */
export function onlyRepairs(settings: HasGoals): boolean {
  return !pursues(settings, 'Balance') && !pursues(settings, 'Relief');
}

/** Returns the settings with only those of their goals that are urgent. */
export function onlyUrgent<S extends HasGoals>(settings: S): S {
  return { ...settings, goals: settings.goals.filter((goal) => URGENT_GOALS.includes(goal)) };
}

export function withoutGoal<S extends HasGoals>(settings: S, dropped: Goal): S {
  return { ...settings, goals: settings.goals.filter((goal) => goal !== dropped) };
}
