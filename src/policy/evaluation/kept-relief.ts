import type { PlanStatus } from '../../api/generated/balance-policy.ts';
import { cpuReliefNodes, type PlanBasis } from '../../balancing/model/plan-basis.ts';
import { QUEUEING_SHARE } from '../../balancing/model/thresholds.ts';
import { saturationMs, shortageMs } from '../../balancing/review/cpu-shortage.ts';
import { shortNodes } from '../../balancing/review/preflight-settings.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import type { Policy } from '../policy.ts';
import { stabilizationMs } from '../settings.ts';
import { earliestOpenTime, planWaits } from '../windows.ts';
import type { EvaluationContext } from './evaluation-context.ts';

/**
 * Windows usually lie in quiet hours, so a relief of CPU is kept for the next window even if the load ends before it
 * (docs/development/decisions/status.md#relief-in-a-window).
 */

interface CpuShortage {
  /** For how long the node has been short of CPU. */
  readonly lastedMs: number;
  /** For how long it has been so busy that its demand can only be estimated. */
  readonly saturatedMs: number;
}

/** Each node's shortage, by name. A value is undefined if the node's history is unreadable. */
export type CpuShortages = ReadonlyMap<string, CpuShortage | undefined>;

/** A shortage this long is no burst. It is an hour, less the two minutes that Proxmox's history of an hour may lack. */
export const LASTING_SHORTAGE_MS = 58 * 60_000;

/** Reads the last hour of each node that is short of CPU, if a plan that waits takes guests from it. */
export async function readCpuShortages(
  { record, proxmox, signal, clock }: EvaluationContext,
  livePlan: LivePlan,
  proxmoxTime: number,
): Promise<CpuShortages> {
  const { spec, status } = record.policy;
  if (spec.mode === 'DryRun' || !planWaits(spec, clock.now())) return new Map();
  const sources = [...livePlan.plan.migrations, ...(status.plan?.migrations ?? [])].map(
    ({ source }) => source,
  );
  const reads = shortNodes(livePlan)
    .filter(({ node, resource }) => resource === 'cpu' && sources.includes(node))
    .map(async ({ node }) => {
      const minutes = await proxmox.readCpuMinutes(node, signal);
      const shortage = minutes && {
        lastedMs: shortageMs(minutes, livePlan.settings, proxmoxTime),
        saturatedMs: saturationMs(minutes, QUEUEING_SHARE, proxmoxTime),
      };
      return [node, shortage] as const;
    });
  return new Map(await Promise.all(reads));
}

export function nodesShortFor(milliseconds: number, shortages: CpuShortages): readonly string[] {
  return [...shortages]
    .filter(([, shortage]) => (shortage?.lastedMs ?? 0) >= milliseconds)
    .map(([node]) => node);
}

/** Returns the phrase for what an approved plan has to be when its window opens. */
export function startCondition(basis: PlanBasis | undefined): string {
  return `still ${cpuReliefNodes(basis).length > 0 ? 'possible' : 'needed'} and harmless`;
}

/** Whether a new plan of an automatic policy is kept for the next window. `stabilization.window` must have passed too. */
export function deservesKeeping(
  { spec, status }: Policy,
  basis: PlanBasis,
  shortages: CpuShortages,
  now: number,
): boolean {
  const shortNodeNames = nodesShortFor(LASTING_SHORTAGE_MS, shortages);
  const imbalancedMs = now - (Date.parse(status.evaluation?.imbalancedSince ?? '') || now);
  const isStable = basis.isUrgent || imbalancedMs >= stabilizationMs(spec);
  return isStable && cpuReliefNodes(basis).some((node) => shortNodeNames.includes(node));
}

/** Returns the end of the window for which a stored plan has been approved or kept. */
export function boundWindowEnd({ approvedUntil, keptUntil }: PlanStatus): string | undefined {
  return approvedUntil ?? keptUntil;
}

/** Whether a stored plan has been approved or kept for a window. */
export function isBoundForWindow(plan: PlanStatus): boolean {
  return boundWindowEnd(plan) !== undefined;
}

/** Whether a stored plan is a relief of CPU that runs in its window, whatever the load is then. */
export function isWindowRelief(plan: PlanStatus, basis: PlanBasis): boolean {
  return isBoundForWindow(plan) && cpuReliefNodes(basis).length > 0;
}

/** Returns a phrase if the stored plan was approved or kept for a window that has passed. */
export function whyWindowWasMissed({ spec, status: { plan } }: Policy, now: number): string | undefined {
  const windowEnd = Date.parse((plan && boundWindowEnd(plan)) ?? '');
  // Without such a plan, `windowEnd` is NaN, and the comparison is false.
  if (!(windowEnd <= earliestOpenTime(spec.windows, now))) return undefined;
  return plan?.delay?.cause === 'Task'
    ? 'its window has ended while a task, such as a backup, held a guest. Choose a window that outlasts that task'
    : 'its window has ended before it could start';
}

/** Says whether a relief of CPU that waits for a window runs in it once the load has ended, or what that depends on. */
export function describeWindowRelief(
  { spec }: Policy,
  plan: PlanStatus,
  basis: PlanBasis,
  shortages: CpuShortages,
): string | undefined {
  const nodes = cpuReliefNodes(basis);
  if (nodes.length === 0) return undefined;
  const shortage = `${abbreviateList(nodes)} ran short of CPU.`;
  const outlook = 'plan will run even if the shortage ends while it waits.';
  if (isBoundForWindow(plan)) return `${shortage} The ${outlook}`;
  if (spec.mode === 'Approve') return `${shortage} With your approval, the ${outlook}`;
  const unreadNodes = nodes.filter((node) => shortages.has(node) && shortages.get(node) === undefined);
  const period =
    stabilizationMs(spec) > 0 && !basis.isUrgent ? 'an hour and spec.stabilization.window' : 'an hour';
  const condition = `${shortage} Once that has lasted for ${period}, the ${outlook}`;
  if (unreadNodes.length === 0) return condition;
  return `${condition} The CPU history of ${abbreviateList(unreadNodes)} could not be read: check rrdcached there.`;
}
