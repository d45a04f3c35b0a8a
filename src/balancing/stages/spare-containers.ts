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
  // A live migration that is bound to fail spares no container.
  const deferred = cluster.guests.filter((guest) => mustRestart(guest) || hasOnlyFailingReplicas(guest));
  const restartingOn = (nodes: readonly string[]): BalanceSettings =>
    withSpared(
      settings,
      deferred.filter(({ node }) => !nodes.includes(node)).map(({ vmid }) => vmid),
    );
  const live = next({ settings: restartingOn([]) });
  if (live.result.kind === 'Exhausted') {
    const later = planAfterWaits(cluster, restartingOn([]), next);
    if (later?.result.kind !== 'Imbalanced') return next();
  }
  if (live.result.kind === 'Balanced') {
    // Optional relief is not worth a restart in a balanced cluster.
    const reliefScope = settings.reliefScope ?? 'Overload';
    return live.relief?.fullNodes.length ? next({ settings: { ...settings, reliefScope } }) : live;
  }
  const waiting = [...nodesOutOfMemory(live), ...overloadedNodes(live)].filter(
    (node) => !movesGuestOff(live, node),
  );
  if (waiting.length === 0) return live;
  const restarting = next({ settings: restartingOn(waiting) });
  return waiting.some((node) => movesGuestOff(restarting, node)) ? restarting : live;
}
