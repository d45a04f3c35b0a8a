import { capitalize } from '../../lib/text/sentence.ts';
import { controlPlaneOf, findColocations } from '../constraints/control-planes.ts';
import { withNotes } from '../constraints/migration-notes.ts';
import { certainMemoryShares } from '../diagnostics/unstated-cache.ts';
import { describeTargetBlock } from '../model/block.ts';
import { onlyRepairs, onlyUrgent, withoutGoal } from '../model/goals.ts';
import type { Plan } from '../model/plan.ts';
import { CRITICAL_MEMORY_SHARE } from '../model/thresholds.ts';
import { movesGuestOff, nodesOutOfMemory } from '../model/urgency.ts';
import { withFullNodesOf } from './after-failures.ts';
import type { NextStage, StageInput } from './stage.ts';
import { planAfterWaits } from './worth-waiting.ts';

/**
 * Lets a node exceed its share of a control plane once no other migration is left: to make room for a drain or a required rule, or
 * to relieve a node above `relieveAbove.memory`. Such a plan serves only that need. Each migration that colocates such VMs says so.
 */
export function colocateControlPlanesLast(input: StageInput, next: NextStage): Plan {
  const plan = planWithColocations(input, next);
  const colocations = findColocations({ ...input, plan });
  const migrations = plan.migrations.map((migration) => {
    const block = colocations.get(migration);
    return withNotes(
      migration,
      block ? [`${capitalize(describeTargetBlock(block, migration.target))}.`] : [],
    );
  });
  return { ...plan, migrations };
}

function planWithColocations({ cluster, settings }: StageInput, next: NextStage): Plan {
  const plan = next();
  const hosts = cluster.guests.filter((guest) => controlPlaneOf(guest) !== undefined).map(({ node }) => node);
  if (hosts.length === 0 || plan.migrations.length > 0 || onlyRepairs(settings)) return plan;
  if (plan.unmet.after > 0) {
    const repairPlan = next({ settings: withoutGoal(onlyUrgent(settings), 'Relief') });
    if (repairPlan.unmet.after < plan.unmet.after) return withFullNodesOf(plan, repairPlan);
  }
  const candidates = [plan, plan.relief ?? plan]
    .flatMap(nodesOutOfMemory)
    .filter((name) => hosts.includes(name));
  if (candidates.length === 0) return plan;
  const urgentSettings = { ...onlyUrgent(settings), reliefScope: 'MemoryShortage' } as const;
  const memoryShares = certainMemoryShares(cluster, settings);
  const laterPlan = planAfterWaits(cluster, urgentSettings, next);
  const fullNodes = candidates.filter((name) => {
    // If another guest can leave after a wait, only a critical lack of memory justifies a colocation.
    const awaitsOtherGuest = laterPlan !== undefined && movesGuestOff(laterPlan, name);
    return (
      (memoryShares.get(name) ?? 0) >
      Math.max(settings.relieveAbove.memory, awaitsOtherGuest ? CRITICAL_MEMORY_SHARE : 0)
    );
  });
  if (fullNodes.length === 0) return plan;
  const reliefPlan = next({ settings: { ...urgentSettings, controlPlanesMayLeave: fullNodes } });
  return fullNodes.some((name) => movesGuestOff(reliefPlan, name)) ? reliefPlan : plan;
}
