import { sumBy } from '../../lib/collections.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { type Cluster, type OnlineNode, onlineNodes, type Pressure } from '../model/cluster.ts';
import { isExcludedNode } from '../model/exclusions.ts';
import { relieves } from '../model/goals.ts';
import type { BalanceSettings, PlacementProblem, Resource } from '../model/plan.ts';

/**
 * Pressure is the time that tasks on a node wait for a resource (Linux PSI). `relieveAbove` can limit it,
 * because utilisation does not reveal every shortage: a swapping node may have free memory.
 */

const DEFAULT_WINDOW_MS = 900_000;
const MINUTE_MS = 60_000;
/**
 * How many one-minute samples may be missing from the averaging window. A node that has just booted exceeds
 * this number, so it has no average yet.
 */
const MAX_MISSING_MINUTES = 2;

type WindowSettings = Pick<BalanceSettings, 'pressureWindowMs'>;

/**
 * Returns the average pressure over the window, or undefined if the node has too few samples. The window ends
 * at the newest sample, which may be up to ten minutes old because of the operator's polling interval.
 */
export function averagePressure(
  { pressures = [] }: OnlineNode,
  { pressureWindowMs = DEFAULT_WINDOW_MS }: WindowSettings,
): Pressure | undefined {
  const newest = pressures.at(-1)?.time ?? 0;
  const minutes = pressures.filter(({ time }) => time > newest - pressureWindowMs || time === newest);
  if (minutes.length < Math.max(1, pressureWindowMs / MINUTE_MS - MAX_MISSING_MINUTES)) return undefined;
  const average = (resource: Resource) => sumBy(minutes, (minute) => minute[resource]) / minutes.length;
  return { cpu: average('cpu'), memory: average('memory') };
}

/** The pressure of a node that exceeds its `relieveAbove` limit, or exceeded it within the last hour. */
export interface ExcessPressure {
  /** The current average pressure. */
  readonly share: number;
  readonly limit: number;
  /**
   * Whether guests should leave the node now. This is false if a guest left during the averaging window,
   * because the average does not fully reflect that migration yet.
   */
  readonly needsRelief: boolean;
}

export function excessPressure(
  node: OnlineNode,
  resource: Resource,
  settings: WindowSettings & Pick<BalanceSettings, 'pressureAbove' | 'goals' | 'reliefScope'>,
): ExcessPressure | undefined {
  const limit = settings.pressureAbove?.[resource] ?? 1;
  const share = limit < 1 ? averagePressure(node, settings)?.[resource] : undefined;
  if (share === undefined) return undefined;
  if (share <= limit) {
    return wasAbove(limit, node, resource, settings) ? { share, limit, needsRelief: false } : undefined;
  }
  const { pressureWindowMs = DEFAULT_WINDOW_MS } = settings;
  const windowStart = (node.pressures?.at(-1)?.time ?? 0) - pressureWindowMs;
  const isSettled = node.lastLeftTime === undefined || node.lastLeftTime < windowStart;
  return { share, limit, needsRelief: isSettled && relieves(settings, resource) };
}

/**
 * Whether the node's average pressure exceeded the limit within the last hour. This prevents refilling a node
 * right after guests were moved off it.
 */
function wasAbove(limit: number, node: OnlineNode, resource: Resource, settings: WindowSettings): boolean {
  const { pressures = [] } = node;
  return pressures.some(({ [resource]: share }, position) => {
    // Only windows that end with a sample above the limit need to be checked.
    if (share <= limit) return false;
    const then = averagePressure({ ...node, pressures: pressures.slice(0, position + 1) }, settings);
    return then !== undefined && then[resource] > limit;
  });
}

/** Reports the nodes to which pressure limits cannot apply, because they report no pressure. */
export function findUnreportedPressure(
  cluster: Cluster,
  { pressureAbove = {}, exclusions }: Pick<BalanceSettings, 'pressureAbove' | 'exclusions'>,
): readonly PlacementProblem[] {
  const fields = (['memory', 'cpu'] as const)
    .filter((resource) => (pressureAbove[resource] ?? 1) < 1)
    .map((resource) => `${resource}Pressure`);
  const unreportedNodes = onlineNodes(cluster).filter(
    ({ name, pressures }) => pressures?.length === 0 && !isExcludedNode(name, exclusions),
  );
  if (fields.length === 0 || unreportedNodes.length === 0) return [];
  const names = abbreviateList(unreportedNodes.map(({ name }) => name));
  const reason = `cannot apply to ${names}: only Proxmox VE 9 and later report it`;
  return [{ subject: fields.join(' and '), kind: 'Unreported', reason }];
}
