import type { BalanceSettings } from '../../model/plan.ts';
import { HARMLESS_LOAD } from '../../model/thresholds.ts';
import { resourceIndex } from '../problem/problem.ts';
import { EPSILON } from '../problem/spread-goals.ts';
import type { Assignment } from '../state/assignment.ts';
import { scoreOf } from '../state/objective.ts';
import { busiestCpuShare, spreadOf } from '../state/spread.ts';
import type { CpuAssessment } from './cpu-assessment.ts';
import { MIN_NARROWING_FRACTION } from './lasting-gaps.ts';
import { strainedNodes } from './relief.ts';

/** A CPU spread above the tolerance in a cluster that lacks nothing. It is accepted if no migration helps. */
export interface UnevenCpu {
  readonly spread: number;
  /** Whether even the busiest node is far from CPU contention. */
  readonly isHarmless: boolean;
}

/**
 * Returns the CPU spread if it is all that is wrong with the cluster, and no node is short of CPU. A plan from the
 * current loads alone cannot tell that.
 */
export function findUnevenCpu(
  present: Assignment,
  settings: BalanceSettings,
  history: CpuAssessment | undefined,
): UnevenCpu | undefined {
  const { problem } = present;
  const cpu = resourceIndex(problem, 'cpu');
  const isUneven = (resource: number) => spreadOf(present, resource) > problem.tolerance + EPSILON;
  if (history === undefined && !problem.nodes.some(({ average }) => average !== undefined)) return undefined;
  if (cpu === -1 || problem.resources.some((_, resource) => isUneven(resource) !== (resource === cpu)))
    return undefined;
  const { unmet, overfull } = scoreOf(present);
  const busiest = busiestCpuShare(present);
  const isShort =
    busiest > (settings.contentionThreshold ?? HARMLESS_LOAD) ||
    strainedNodes(present, history?.timeline.nodes ?? [], settings).some(
      ({ resource }) => resource === 'cpu',
    );
  if (unmet + overfull > 0 || isShort) return undefined;
  return { spread: spreadOf(present, cpu), isHarmless: busiest <= HARMLESS_LOAD };
}

/**
 * Whether a search would only repeat the one that has found nothing for `acceptedCpuSpread`. A spread must have widened
 * by as much as is worth a migration before the next one.
 */
export function repeatsSearch(
  present: Assignment,
  settings: BalanceSettings,
  history: CpuAssessment | undefined,
): boolean {
  const { acceptedCpuSpread, tolerance } = settings;
  if (acceptedCpuSpread === undefined) return false;
  if (strainedNodes(present, history?.timeline.nodes ?? [], settings).length > 0) return false;
  const uneven = findUnevenCpu(present, settings, history);
  return uneven !== undefined && uneven.spread < acceptedCpuSpread + MIN_NARROWING_FRACTION * tolerance;
}
