import type { BalancePolicySpec, BalancePolicyStatus } from '../../api/generated/balance-policy.ts';
import { isOpen } from '../../balancing/model/exclusions.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import type { UnavailableTarget } from '../../migrations/record/emptied-nodes.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { OftenOffNode, OftenOffQuery } from '../../proxmox/nodes/often-off-nodes.ts';
import { isRetryRequested } from '../policy.ts';
import { balanceSettings } from '../settings.ts';
import { retryPhraseOf } from './awaited-targets.ts';
import type { EvaluationContext } from './evaluation-context.ts';

/** A node that is switched off every day accepts no guests, except for a drain or a required rule that needs it. */

export function oftenOffQuery(spec: BalancePolicySpec, { cluster, proxmoxTime }: Inventory): OftenOffQuery {
  const settings = balanceSettings(spec);
  return { cluster, proxmoxTime, takesPart: (node) => isOpen(node, settings) };
}

/** Returns the nodes that are often off, and the status field that remembers a retry, which lasts until a node's next boot. */
export async function assessOftenOffNodes(
  { proxmox, record, runner, signal }: EvaluationContext,
  inventory: Inventory,
): Promise<{
  readonly unavailableTargets: readonly UnavailableTarget[];
  readonly fields: Pick<BalancePolicyStatus, 'nodesRetryTime'>;
}> {
  const { policy } = record;
  const oftenOffNodes = await proxmox.readOftenOffNodes(oftenOffQuery(policy.spec, inventory), signal);
  if (oftenOffNodes.length > 0 && isRetryRequested(policy))
    return { unavailableTargets: [], fields: { nodesRetryTime: formatTime(inventory.proxmoxTime) } };
  const retryTime = Date.parse(policy.status.nodesRetryTime ?? '') || Number.NEGATIVE_INFINITY;
  const unretriedNodes = oftenOffNodes.filter(({ bootTime }) => bootTime > retryTime);
  return { unavailableTargets: oftenOffTargets(unretriedNodes, retryPhraseOf(runner)), fields: {} };
}

/** @param retryPhrase How to make the nodes accept guests. The phrase follows "run". */
export function oftenOffTargets(
  oftenOffNodes: readonly OftenOffNode[],
  retryPhrase?: string,
): readonly UnavailableTarget[] {
  const wayOut = retryPhrase === undefined ? '' : `; to use it until its next boot, run ${retryPhrase}`;
  return oftenOffNodes.map((oftenOffNode): UnavailableTarget => {
    const { node } = oftenOffNode;
    if (oftenOffNode.kind === 'Unread') {
      const reason = `receives no guests until its tasks can be read, because it has booted within a day and may be switched off regularly: ${oftenOffNode.failure}${wayOut}`;
      return { kind: 'OffTimesUnread', node, reason };
    }
    const reason = `receives no guests for balance, because it was off for hours on ${oftenOffNode.days} of the last 7 days while other nodes ran; if that is its routine, add it to exclusions.nodes${wayOut}`;
    return { kind: 'OftenOff', node, days: oftenOffNode.days, reason };
  });
}

/** Returns a plan that uses nodes that are often powered off for a drain or a required rule, if that repairs more. */
export async function repairWithOftenOffNodes(
  { plan }: LivePlan,
  unavailableTargets: readonly UnavailableTarget[],
  planRepairs: (unavailableTargets: readonly UnavailableTarget[]) => Promise<LivePlan>,
): Promise<LivePlan | undefined> {
  const stillUnavailable = unavailableTargets.filter(
    ({ kind }) => kind !== 'OftenOff' && kind !== 'OffTimesUnread',
  );
  const hasUnmetNeeds = plan.strategy === 'Optimize' && plan.unmet.after > 0;
  if (!hasUnmetNeeds || stillUnavailable.length === unavailableTargets.length) return undefined;
  const repairPlan = await planRepairs(stillUnavailable);
  return repairPlan.plan.unmet.after < plan.unmet.after ? repairPlan : undefined;
}
