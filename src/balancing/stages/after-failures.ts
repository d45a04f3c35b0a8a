import { addTo, unique } from '../../lib/collections.ts';
import { isShortOf } from '../cslb/real-use.ts';
import { withSpared } from '../model/attempt-settings.ts';
import { type Cluster, onlineNodes } from '../model/cluster.ts';
import { onlyUrgent } from '../model/goals.ts';
import { type BalanceSettings, type Plan, targetsOf } from '../model/plan.ts';
import { failuresAgainst, makesFailureLikely } from '../model/recent-failures.ts';
import { movesGuestOff, unrelievedOf } from '../model/urgency.ts';

/** Plans after migrations have failed (docs/development/decisions/exchanges.md#after-failures). */

export type PlanFor = (settings: BalanceSettings) => Plan;

interface ReliefInput {
  readonly cluster: Cluster;
  readonly settings: BalanceSettings;
  /** The settings of the last resort against a lack of memory. They let a target exceed its CPU threshold. */
  readonly urgentSettings: BalanceSettings;
  readonly planFor: PlanFor;
}

interface ReliefStep {
  readonly plan: (input: ReliefInput) => Plan;
  /** Whether a guest may go to a node that a guest has failed to reach. A second failure would start its backoff. */
  readonly risksFailedTarget: boolean;
}

/** The ways to relieve a node that an unfinished exchange has left too full, in the order in which they are tried. */
const RELIEF_STEPS: readonly ReliefStep[] = [
  { plan: moveWithinThresholds, risksFailedTarget: false },
  { plan: moveAsLastResort, risksFailedTarget: false },
  { plan: undoExchange, risksFailedTarget: true },
  { plan: retryFailedTargets, risksFailedTarget: true },
];

/**
 * Returns the plan of the first of `RELIEF_STEPS` that takes a guest off the node of a halfway guest, if there is one. While
 * the statistics lag, it risks no failed target, and returns the last plan so that no other work begins.
 */
export function planHalfwayRelief(input: ReliefInput): Plan | undefined {
  const { settings } = input;
  const { halfwayGuests = [], recentFailures } = settings;
  if (halfwayGuests.length === 0) return undefined;
  let firstPlan: Plan | undefined;
  let lastPlan: Plan | undefined;
  for (const { plan, risksFailedTarget } of RELIEF_STEPS) {
    if (risksFailedTarget && firstPlan && awaitsStatistics(firstPlan, settings)) return lastPlan;
    if (risksFailedTarget && recentFailures === undefined) return undefined;
    lastPlan = firstPlan ? withFullNodesOf(firstPlan, plan(input)) : plan(input);
    firstPlan ??= lastPlan;
    if (lastPlan.migrations.some(({ source }) => halfwayGuests.some(({ node }) => node === source)))
      return lastPlan;
  }
  return undefined;
}

function moveWithinThresholds({ settings, planFor }: ReliefInput): Plan {
  return planFor({ ...onlyUrgent(settings), avoidsFailedTargets: true });
}

function moveAsLastResort({ urgentSettings, planFor }: ReliefInput): Plan {
  return planFor({ ...urgentSettings, avoidsFailedTargets: true });
}

/** Moves only the guests that have filled the node, unless they have failed themselves. */
function undoExchange({ cluster, urgentSettings, planFor }: ReliefInput): Plan {
  const { halfwayGuests = [], recentFailures } = urgentSettings;
  const sparedVmids = cluster.guests
    .map(({ vmid }) => vmid)
    .filter((vmid) => recentFailures?.guests.has(vmid) || !halfwayGuests.some((each) => each.vmid === vmid));
  return planFor(withSpared(urgentSettings, sparedVmids));
}

function retryFailedTargets({ urgentSettings, planFor }: ReliefInput): Plan {
  return planAroundFailures(urgentSettings, planFor);
}

/** Copies an ordinary plan's full nodes into a last resort, whose own list leaves out the nodes that lack CPU. */
export function withFullNodesOf({ fullNodes }: Plan, lastResort: Plan): Plan {
  return { ...lastResort, fullNodes: fullNodes.filter(({ isContended }) => !isContended) };
}

/** Whether a guest that overfills its node may leave within seconds, once the statistics show its arrival. */
export function awaitsStatistics(
  { skipped, fullNodes }: Plan,
  { halfwayGuests = [] }: BalanceSettings,
): boolean {
  return halfwayGuests.some(
    ({ vmid, node }) =>
      fullNodes.some(({ name }) => name === node) &&
      skipped.some((guest) => guest.vmid === vmid && guest.block === 'Settling'),
  );
}

/**
 * Whether a plan that avoids a likely failure serves the needs of the first plan, and takes on no others. Only a drain or
 * a rule may move guests off further nodes, to make room on a target that works.
 */
export function canReplace(alternative: Plan, firstPlan: Plan): boolean {
  return (
    alternative.migrations.length > 0 &&
    alternative.unmet.after <= firstPlan.unmet.after &&
    (firstPlan.unmet.after < firstPlan.unmet.before ||
      alternative.migrations.every(({ source }) => movesGuestOff(firstPlan, source)))
  );
}

/** Plans with guests that have failed less often, if those can do the work too. A full node's relief may need further sources. */
export function planAroundFailures(settings: BalanceSettings, planFor: PlanFor): Plan {
  const plan = planFor(settings);
  const { recentFailures } = settings;
  if (recentFailures === undefined) return plan;
  if (plan.migrations.length === 0) return withAvoidedExchange(plan, settings, planFor);
  const failureCountOf = (vmid: number) => recentFailures.guests.get(vmid)?.count ?? 0;
  const maxFailures = Math.max(...[...targetsOf(plan.migrations).keys()].map(failureCountOf));
  if (maxFailures === 0) return plan;
  const failedVmids = [...recentFailures.guests.keys()];
  // The first attempt spares every guest that has failed, and the second only those that have failed most often.
  for (const limit of unique([1, maxFailures])) {
    const newPlan = planFor(
      withSpared(
        settings,
        failedVmids.filter((vmid) => failureCountOf(vmid) >= limit),
      ),
    );
    const relieves = plan.fullNodes.some(({ name }) => movesGuestOff(newPlan, name));
    if (canReplace(newPlan, plan) || (relieves && newPlan.unmet.after <= plan.unmet.after)) return newPlan;
  }
  return plan;
}

/**
 * Lets Cslb first relieve the nodes whose guests have failed least. It serves the fullest node first, so a node that no
 * guest can leave would otherwise get every attempt, and its failures would cost all other nodes their targets.
 */
export function planFailedSourcesLast(cluster: Cluster, settings: BalanceSettings, planFor: PlanFor): Plan {
  const plan = planAroundFailures(settings, planFor);
  const { recentFailures } = settings;
  if (recentFailures === undefined) return plan;
  const failures = new Map<string, number>();
  for (const { vmid, node } of cluster.guests)
    addTo(failures, node, recentFailures.guests.get(vmid)?.count ?? 0);
  const failuresOn = (node: string) => failures.get(node) ?? 0;
  const maxFailures = Math.max(...plan.migrations.map(({ source }) => failuresOn(source)));
  const waitingNodes = [...plan.fullNodes, ...onlineNodes(cluster).filter((node) => isShortOf('cpu', node))]
    .map(({ name }) => name)
    .filter((name) => failuresOn(name) < maxFailures);
  if (waitingNodes.length === 0) return plan;
  for (const limit of unique([Math.min(...waitingNodes.map(failuresOn)) + 1, maxFailures])) {
    const vmids = cluster.guests.filter(({ node }) => failuresOn(node) >= limit).map(({ vmid }) => vmid);
    const newPlan = planAroundFailures(withSpared(settings, vmids), planFor);
    if (waitingNodes.some((name) => movesGuestOff(newPlan, name))) return newPlan;
  }
  return plan;
}

/** Adds the migration whose likely failure is all that keeps a node from being relieved. */
function withAvoidedExchange(plan: Plan, settings: BalanceSettings, planFor: PlanFor): Plan {
  const { recentFailures, ...plainSettings } = settings;
  if (unrelievedOf('cpu', plan).length === 0) return plan;
  const [avoidedMigration] = planFor(plainSettings).migrations.flatMap(({ vmid, target, companions }) => {
    const vmids = [vmid, ...companions.map((each) => each.vmid)];
    const failures = failuresAgainst(recentFailures, vmids, target).filter(makesFailureLikely);
    return failures.length === 0
      ? []
      : { vmid, target, untilMs: Math.max(...failures.map(({ untilMs }) => untilMs)) };
  });
  return avoidedMigration === undefined ? plan : { ...plan, avoidedMigration };
}
