import type { PlanStatus } from '../../api/generated/balance-policy.ts';
import { POLICY_LIMITS } from '../../api/generated/status-limits.ts';
import { explainNodes } from '../../balancing/diagnostics/explained-guests.ts';
import { QUIET_MS } from '../../balancing/load/lasting-load.ts';
import { RESOURCE_NAMES } from '../../balancing/load/load-messages.ts';
import { isExcludedNode } from '../../balancing/model/exclusions.ts';
import { byVmid } from '../../balancing/model/order.ts';
import { type Plan, type PlannedMigration, targetsOf } from '../../balancing/model/plan.ts';
import { cpuReliefNodes, type PlanBasis, relievesNode } from '../../balancing/model/plan-basis.ts';
import { movesGuestOff } from '../../balancing/model/urgency.ts';
import { withPresentPredictions } from '../../balancing/prediction/present-predictions.ts';
import { busyGuestsOn } from '../../balancing/review/cpu-shortage.ts';
import { basisOf, shortNodes } from '../../balancing/review/preflight-settings.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { storedMigrationsOf } from './approval.ts';
import type { EvaluationContext } from './evaluation-context.ts';
import { type CpuShortages, LASTING_SHORTAGE_MS, nodesShortFor } from './kept-relief.ts';

/** What is stored with a plan that waits, and what is said about it (docs/development/decisions/status.md#waiting-plans). */

export function isSamePlan(
  migrations: readonly PlannedMigration[],
  storedPlan: PlanStatus | undefined,
): boolean {
  if (storedPlan?.migrationCount !== migrations.length) return false;
  return storedPlan.migrations.every(({ vmid, source, target }, index) => {
    const migration = migrations[index];
    return migration?.vmid === vmid && migration.source === source && migration.target === target;
  });
}

/** Returns the plan with its basis, cut to the CRD's limits. A plan without migrations needs none. */
export function withBasis(plan: PlanStatus, basis: PlanBasis): PlanStatus {
  if (plan.migrationCount === 0) return plan;
  const relieves = basis.relieves.slice(0, POLICY_LIMITS['plan.basis.relieves']);
  const controlPlanesMayLeave = basis.controlPlanesMayLeave.slice(
    0,
    POLICY_LIMITS['plan.basis.controlPlanesMayLeave'],
  );
  return { ...plan, basis: { ...basis, relieves, controlPlanesMayLeave } };
}

/** Returns what a stored plan was made for. If it has no basis, the present needs stand in. */
function storedBasis(storedPlan: PlanStatus, livePlan: LivePlan): PlanBasis {
  if (storedPlan.basis) return storedPlan.basis;
  const { migrations, strategy } = storedPlan;
  const latestBasis = basisOf(livePlan);
  const isSource = (name: string) => migrations.some(({ source }) => source === name);
  // No single round of Cslb both takes a guest from a node and brings one to it.
  const isExchange = strategy === 'Cslb' && migrations.some(({ target }) => isSource(target));
  return {
    ...latestBasis,
    relieves: shortNodes(livePlan).filter(({ node }) => isSource(node)),
    isSharedRelief: latestBasis.isSharedRelief || isExchange,
  };
}

/** Notes which guests keep the relieved nodes busy, for each node that is short of CPU now. */
export function withBusyGuests(basis: PlanBasis, livePlan: LivePlan): PlanBasis {
  const shortNodeNames = cpuReliefNodes({ relieves: shortNodes(livePlan) });
  const relieves = basis.relieves.map((relief) => {
    if (relief.resource !== 'cpu' || !shortNodeNames.includes(relief.node)) return relief;
    const busyGuests = busyGuestsOn(relief.node, livePlan.cluster).slice(
      0,
      POLICY_LIMITS['plan.basis.relieves[].busyVmids'],
    );
    return { ...relief, busyVmids: busyGuests.sort(byVmid).map(({ vmid }) => vmid) };
  });
  return { ...basis, relieves };
}

/** Returns the nodes that take no guests at present, although the policy does not exclude them. */
export function unavailableTargetNames({ cluster, settings }: LivePlan): readonly string[] {
  return explainNodes(cluster, settings)
    .filter(({ name, closed }) => closed !== undefined && !isExcludedNode(name, settings.exclusions))
    .map(({ name }) => name);
}

/** Notes which nodes a new plan cannot use, so that its review notices when one of them comes back. */
export function withUnavailableNames(basis: PlanBasis, livePlan: LivePlan): PlanBasis {
  const closedNodes = unavailableTargetNames(livePlan).slice(0, POLICY_LIMITS['plan.basis.closedNodes']);
  return closedNodes.length === 0 ? basis : { ...basis, closedNodes };
}

/** Returns what a stored plan is for now. It becomes a relief once one of its sources has been short of CPU for an hour. */
export function presentBasis(storedPlan: PlanStatus, livePlan: LivePlan, shortages: CpuShortages): PlanBasis {
  const basis = storedBasis(storedPlan, livePlan);
  const sources = nodesShortFor(LASTING_SHORTAGE_MS, shortages).filter(
    (node) =>
      !cpuReliefNodes(basis).includes(node) && storedPlan.migrations.some(({ source }) => source === node),
  );
  const reliefs = shortNodes(livePlan).filter(
    ({ node, resource }) => resource === 'cpu' && sources.includes(node),
  );
  return withBusyGuests({ ...basis, relieves: [...basis.relieves, ...reliefs] }, livePlan);
}

/** Returns the latest plan with the predictions that the stored plan's migrations have for the present loads. */
export function withPredictionsFor(storedPlan: PlanStatus, livePlan: LivePlan): Plan {
  if (isSamePlan(livePlan.plan.migrations, storedPlan)) return livePlan.plan;
  const prediction = withPresentPredictions(
    { ...livePlan.plan, migrations: storedMigrationsOf(storedPlan) },
    livePlan,
  );
  return { ...prediction, migrations: livePlan.plan.migrations };
}

/** Returns the present loads with the stored plan's migrations, and without what only the latest search has concluded. */
export function withStoredMigrations(newPlan: Plan, storedPlan: PlanStatus, basis: PlanBasis): Plan {
  if (newPlan.result.kind === 'Undecided') return newPlan;
  const { impasse: _, missingMemory: _1, unrelievedNodes: _2, avoidedMigration: _3, ...basePlan } = newPlan;
  const { advice: _4, cpuSpread: _5, ...withoutVerdicts } = basePlan;
  const hasMigrations = newPlan.migrations.length > 0;
  const isSame = isSamePlan(newPlan.migrations, storedPlan);
  const migrations = isSame ? newPlan.migrations : storedMigrationsOf(storedPlan);
  const targets = targetsOf(migrations);
  return {
    ...(hasMigrations ? basePlan : withoutVerdicts),
    migrations,
    result: hasMigrations ? newPlan.result : { kind: 'Imbalanced' },
    skipped: newPlan.skipped.filter(({ vmid }) => !targets.has(vmid)),
    cutShort: isSame && newPlan.cutShort,
    leavesWork: storedPlan.leavesWork,
    unmet: { ...newPlan.unmet, after: Math.max(0, newPlan.unmet.before - basis.repairedGuests) },
  };
}

/** Says what a plan is for, if the present load does not show that. */
export function describeDip({ relieves }: PlanBasis, livePlan: LivePlan): string | undefined {
  const shortNodeNames = shortNodes(livePlan).map(({ node }) => node);
  if (relieves.length === 0 || relieves.some(({ node }) => shortNodeNames.includes(node))) return undefined;
  const names = abbreviateList(
    relieves.map(({ node, resource }) => `the ${RESOURCE_NAMES[resource]} of ${node}`),
  );
  return `The plan relieves ${names}, and is withdrawn once that load has been low for ${QUIET_MS / 60_000} minutes.`;
}

/**
 * Names the nodes whose relief a waiting plan holds up, and says how to get that relief. The plan is not replaced,
 * because a site whose nodes are busy in turn would lose its approval every day.
 */
export function describeHiddenRelief(
  { record, runner }: Pick<EvaluationContext, 'record' | 'runner'>,
  { basis, latestPlan }: { readonly basis: PlanBasis; readonly latestPlan: Plan },
  shortages: CpuShortages,
): string | undefined {
  const nodes = nodesShortFor(LASTING_SHORTAGE_MS, shortages).filter(
    (node) => movesGuestOff(latestPlan, node) && !relievesNode(basis, node),
  );
  if (nodes.length === 0) return undefined;
  const discard =
    runner.kind === 'Operator'
      ? 'set spec.suspend to true, and back to false once the policy reports Suspended'
      : 'run this command once with spec.suspend set in its policy';
  const approve = record.policy.spec.mode === 'Approve' ? ' Then approve the new plan.' : '';
  return `The CPUs of ${abbreviateList(nodes)} have been overloaded for an hour, which this plan does not relieve. To plan that relief instead, ${discard}.${approve}`;
}
