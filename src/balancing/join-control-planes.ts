import { withFullNodesOf } from './after-failures.ts';
import { controlPlaneOf } from './constraints/control-planes.ts';
import { onlyRepairs, onlyUrgent, withoutGoal } from './model/goals.ts';
import type { Plan } from './model/plan.ts';
import { movesGuestOff, nodesOutOfMemory } from './model/urgency.ts';
import type { NextStage, StageInput } from './stage.ts';

/**
 * Lets control-plane VMs share a node once no other migration is left: to make room for a drain or a required rule, or
 * to relieve a node above `relieveAbove.memory`. Such a plan serves only that need.
 */
export function joinControlPlanesLast({ cluster, settings }: StageInput, next: NextStage): Plan {
  const plan = next();
  const hosts = cluster.guests.filter((guest) => controlPlaneOf(guest) !== undefined).map(({ node }) => node);
  if (hosts.length === 0 || plan.migrations.length > 0 || onlyRepairs(settings)) return plan;
  if (plan.unmet.after > 0) {
    const repair = next({ settings: withoutGoal(onlyUrgent(settings), 'Relief') });
    if (repair.unmet.after < plan.unmet.after) return withFullNodesOf(plan, repair);
  }
  const full = [plan, plan.relief ?? plan].flatMap(nodesOutOfMemory).filter((name) => hosts.includes(name));
  if (full.length === 0) return plan;
  const relief = next({
    settings: { ...onlyUrgent(settings), reliefScope: 'MemoryShortage', controlPlanesMayLeave: full },
  });
  return full.some((name) => movesGuestOff(relief, name)) ? relief : plan;
}
