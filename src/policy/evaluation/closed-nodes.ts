import type { BalancePolicySpec } from '../../api/generated/balance-policy.ts';
import { busyNodes } from '../../balancing/diagnostics/relief.ts';
import { describeFullNodes } from '../../balancing/load/load-messages.ts';
import { onlineNodes } from '../../balancing/model/cluster.ts';
import { isOpen } from '../../balancing/model/exclusions.ts';
import type { Impasse } from '../../balancing/model/impasse.ts';
import type { Plan } from '../../balancing/model/plan.ts';
import { present } from '../../lib/text/listing.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { type Emptying, findEmptying, type NodeClosure } from '../../migrations/record/emptied-nodes.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { isRetryRequested } from '../policy.ts';
import { balanceSettings } from '../settings.ts';
import { describeImpasse } from '../status/empty-plan.ts';
import { adviseOnPlan } from './advise-on-plan.ts';
import type { EvaluationContext } from './evaluation-context.ts';
import type { AdviceSources } from './trials.ts';

/** Closes the nodes that somebody else may be emptying, and explains a plan that waits for a closed node. */

export function assessEmptying(
  { record, proxmox, clock, others, runner }: EvaluationContext,
  inventory: Inventory,
): Emptying {
  const ownMoves = { user: proxmox.user, status: record.status, others: others(), now: clock.now() };
  const retryPhrase = retryPhraseOf(runner);
  return findEmptying(inventory, ownMoves, { isRetried: isRetryRequested(record.policy), retryPhrase });
}

/** Says how to open the closed nodes. The phrase follows "run". */
export function retryPhraseOf(runner: EvaluationContext['runner']): string {
  return runner.kind === 'Operator' ? `\`${runner.retryCommand}\`` : 'this command once with --retry-nodes';
}

/** Leaves out the closures of nodes to which the policy would send no guest anyway. A bulk task also stops a drain. */
export function closuresFor(spec: BalancePolicySpec, { closures }: Emptying): readonly NodeClosure[] {
  const settings = balanceSettings(spec);
  return closures.filter(({ kind, node }) => kind === 'BulkTask' || isOpen(node, settings));
}

/** Returns when a policy that cannot move a guest plans again because a node opens, on the operator's clock. */
export function nextOpening(
  { result }: Plan,
  closures: readonly NodeClosure[],
  proxmoxTime: number,
  now: number,
): number {
  if (result.kind !== 'Exhausted') return Number.POSITIVE_INFINITY;
  const ends = closures.flatMap((closure) => (closure.kind === 'GuestHasLeft' ? [closure.until] : []));
  return Math.min(...ends) - proxmoxTime + now;
}

/**
 * Returns the plan with its advice. If a closed node is what the plan lacks, the advice is to wait: nobody should
 * change a setting or buy memory to get round that.
 *
 * @param sources Its `planFor` plans without the closures.
 */
export async function adviseDespiteClosures(
  live: LivePlan,
  closures: readonly NodeClosure[],
  sources: AdviceSources,
  planWithoutClosures: () => Promise<LivePlan>,
): Promise<Plan> {
  const { missingMemory: _, ...plan } = live.plan;
  if (plan.result.kind !== 'Exhausted') return plan;
  if (live.coolingUntil !== undefined || live.awaitedBackup)
    return { ...plan, ...(await adviseOnPlan(live, sources)) };
  const openLive = await planWithoutClosures();
  if (openLive.plan.result.kind !== 'Exhausted') {
    const obstacle = closures.find((closure) => obstructs(closure, openLive.plan)) ?? closures[0];
    return { ...plan, impasse: obstacle && explainWait(obstacle, plan, openLive.plan) };
  }
  const { result, missingMemory } = openLive.plan;
  const advisedPlan = {
    ...plan,
    result,
    ...(missingMemory && { missingMemory }),
    ...(await adviseOnPlan(openLive, sources)),
  };
  const onlyTarget = findOnlyTarget(closures, openLive);
  if (onlyTarget === undefined) return advisedPlan;
  const remedy = `Opening it is not enough. ${describeImpasse(advisedPlan)}`;
  return { ...plan, impasse: { ...explainWait(onlyTarget, plan, openLive.plan), remedy } };
}

function obstructs({ kind, node }: NodeClosure, { migrations }: Plan): boolean {
  return migrations.some(({ source, target }) => target === node || (kind === 'BulkTask' && source === node));
}

/** Returns the closure of a quiet node if all quiet nodes are closed, so that no remedy works before one opens. */
function findOnlyTarget(closures: readonly NodeClosure[], live: LivePlan): NodeClosure | undefined {
  const busyNames = busyNodes(live);
  const quietClosures = onlineNodes(live.cluster)
    .filter(({ name }) => isOpen(name, live.settings) && !busyNames.includes(name))
    .map(({ name }) => closures.find(({ node }) => node === name));
  return quietClosures.includes(undefined) ? undefined : quietClosures[0];
}

function explainWait({ kind, node, reason }: NodeClosure, { fullNodes }: Plan, openPlan: Plan): Impasse {
  const sources = fullNodes.filter(({ name }) => openPlan.migrations.some(({ source }) => source === name));
  const cause = present([
    `${node} ${reason}.`,
    sources.length > 0 && `Relief waits for that, although ${describeFullNodes(sources)}.`,
  ]).join(' ');
  const remedy =
    kind === 'OftenOff'
      ? `It opens by itself once it has run for a day.`
      : `The first plan after that may use ${node} again.`;
  return { cause, remedy, closedNode: node };
}
