import { hasOnlyFailingReplicas } from '../constraints/unknown-copies.ts';
import { decidesByUse } from '../load/minimum-gain.ts';
import { withSpared } from '../model/attempt-settings.ts';
import type { BalanceSettings, Plan } from '../model/plan.ts';
import { movesGuestOff, nodesOutOfMemory, overloadedNodes } from '../model/urgency.ts';
import { mustRestart } from '../optimize/problem/unit.ts';
import type { NextStage, StageInput } from './stage.ts';
import { planAfterWaits } from './worth-waiting.ts';

/**
 * Lets Cslb restart a container only once no live migration is left or worth a wait, or for a full or overloaded node that no live
 * migration relieves. Optimize weighs restarts in its search, and `minimumGain: 0%` asks for pve-cslb's order.
 */
export function spareContainers({ cluster, settings }: StageInput, next: NextStage): Plan {
  if (!decidesByUse(settings) || settings.containers === 'Never') return next();
  if (!cluster.guests.some(mustRestart)) return next();
  // A VM whose replication fails is held back like a container, because its migration would fail and avoid no restart.
  const heldGuests = cluster.guests.filter((guest) => mustRestart(guest) || hasOnlyFailingReplicas(guest));
  const restartingOn = (nodes: readonly string[]): BalanceSettings =>
    withSpared(
      settings,
      heldGuests.filter(({ node }) => !nodes.includes(node)).map(({ vmid }) => vmid),
    );
  const sparingPlan = next({ settings: restartingOn([]) });
  if (sparingPlan.result.kind === 'Exhausted') {
    // Containers may restart now, unless a live migration would help after a wait.
    const laterPlan = planAfterWaits(cluster, restartingOn([]), next);
    if (laterPlan?.result.kind !== 'Imbalanced') return next();
  }
  if (sparingPlan.result.kind === 'Balanced') {
    // Optional relief is not worth a restart in a balanced cluster.
    const reliefScope = settings.reliefScope ?? 'Overload';
    return sparingPlan.relief?.fullNodes.length
      ? next({ settings: { ...settings, reliefScope } })
      : sparingPlan;
  }
  const waitingNodes = [...nodesOutOfMemory(sparingPlan), ...overloadedNodes(sparingPlan)].filter(
    (node) => !movesGuestOff(sparingPlan, node),
  );
  if (waitingNodes.length === 0) return sparingPlan;
  const restartPlan = next({ settings: restartingOn(waitingNodes) });
  return waitingNodes.some((node) => movesGuestOff(restartPlan, node)) ? restartPlan : sparingPlan;
}
