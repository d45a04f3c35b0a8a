import type { BalanceSettings, Plan, PlannedMigration, Resource } from './plan.ts';

/** Which plans cannot wait. They skip the stabilization window, and may use up failover capacity. */

/** Whether the plan's migrations, if it has any, serve one of the `URGENT_GOALS`. */
export function isUrgentPlan(plan: Pick<Plan, 'strategy' | 'fullNodes' | 'unmet' | 'migrations'>): boolean {
  const { strategy, fullNodes, unmet } = plan;
  if (strategy === 'Cslb') return migrationsOffFullNodes(plan).length > 0;
  return fullNodes.length > 0 || unmet.after < unmet.before;
}

/** Whether the cluster needs migrations for `URGENT_GOALS`, whether or not the plan has found any. */
export function hasUrgentNeed(plan: Plan): boolean {
  return plan.fullNodes.length > 0 || plan.unmet.before > 0 || overloadedNodes(plan).length > 0;
}

/** Returns the names of the nodes that have run out of CPU or memory. Only Cslb reports any. */
export function overloadedNodes({ nodes }: Plan): readonly string[] {
  return nodes.filter(({ role }) => role === 'Overloaded').map(({ name }) => name);
}

/** Returns the names of the nodes above `relieveAbove` less the margin, or above a limit for their pressure, under any strategy. */
export function nodesAboveLimits(
  { plan, settings: { relieveAbove } }: { readonly plan: Plan; readonly settings: BalanceSettings },
  margin: Readonly<Record<Resource, number>> = { cpu: 0, memory: 0 },
): readonly string[] {
  const { fullNodes } = plan.relief ?? plan;
  return plan.nodes
    .filter(
      ({ name, role, cpuUsedShare = 0, memoryUsedShare = 0 }) =>
        role !== 'Excluded' &&
        (cpuUsedShare > relieveAbove.cpu - margin.cpu ||
          memoryUsedShare > relieveAbove.memory - margin.memory ||
          fullNodes.some((node) => node.name === name && node.pressure !== undefined)),
    )
    .map(({ name }) => name);
}

/** Returns the names of the nodes that use more memory than `relieveAbove` allows. */
export function nodesOutOfMemory({ fullNodes }: Pick<Plan, 'fullNodes'>): readonly string[] {
  return fullNodes
    .filter(({ resource, isContended, pressure }) => resource === 'memory' && !isContended && !pressure)
    .map(({ name }) => name);
}

/** Returns the migrations off the `nodesOutOfMemory`. */
export function migrationsOffFullNodes(
  plan: Pick<Plan, 'fullNodes' | 'migrations'>,
): readonly PlannedMigration[] {
  const full = nodesOutOfMemory(plan);
  return plan.migrations.filter(({ source }) => full.includes(source));
}

export function movesGuestOff({ migrations }: Plan, node: string): boolean {
  return migrations.some(({ source }) => source === node);
}

/** Returns the names of the nodes that a plan without migrations leaves short of a resource. */
export function unrelievedOf(
  resource: Resource,
  { unrelievedNodes = [] }: Pick<Plan, 'unrelievedNodes'>,
): readonly string[] {
  return unrelievedNodes.filter((node) => node.resource === resource).map(({ name }) => name);
}
