import { ascending, sumBy } from '../../lib/collections.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { controlPlaneOf } from '../constraints/control-planes.ts';
import { guestBlock } from '../constraints/guest-block.ts';
import { leavesForDrain, skippedGuest } from '../constraints/movable-guests.ts';
import { countBrokenTies, isOneWayTarget, mayBeTied, privateNetworksOf } from '../constraints/node-ties.ts';
import { availableMemoryBytes, ownTargetBlock, targetBlock } from '../constraints/target-block.ts';
import { type Cluster, type Guest, onlineNodes, requiredMemoryBytes } from '../model/cluster.ts';
import { isOpen } from '../model/exclusions.ts';
import { byVmid, compareNames } from '../model/order.ts';
import type { PlacementRule } from '../model/placement.ts';
import { type BalanceSettings, type Plan, type SkippedGuest, targetsOf } from '../model/plan.ts';
import { ignoreTiesTerm } from '../model/setting-terms.ts';
import type { TimeCheck } from '../optimize/state/deadlines.ts';
import { type ClusterIndex, indexCluster } from '../rules/cluster-index.ts';
import type { NextStage, StageInput } from './stage.ts';

/**
 * Limits the targets of tied guests, so that a drain does the least harm, and takes them home afterwards
 * (docs/development/decisions/node-ties.md).
 */

type PlanFor = (cluster: Cluster, shouldStop: TimeCheck) => Plan;

/** Guests, and the only nodes to which they may go. Without any node, they stay. */
interface Limit {
  readonly guests: readonly Guest[];
  readonly nodes: readonly string[];
}

interface Attempt {
  readonly limits: readonly Limit[];
  readonly plan: Plan;
}

type MakeAttempt = (limits: readonly Limit[], shouldStop: TimeCheck) => Attempt;

/** What the search for a drain's limits needs. */
interface LimitSearch {
  readonly index: ClusterIndex;
  readonly attempt: MakeAttempt;
  readonly shouldStop: TimeCheck;
}

/** The share of the planning time for the first attempt, in which every guest has its best targets. */
const FIRST_ATTEMPT_TIME_FRACTION = 0.5;
/** How many nodes are tried for the guests of a private network. Each takes a plan. */
const MAX_GROUP_TARGETS = 3;

/**
 * Plans so that a drain breaks a tie only if no target with capacity keeps it. Guests that share a private
 * network leave for one node together, and return to their home node together.
 */
export function keepTies({ cluster, settings, shouldStop }: StageInput, next: NextStage): Plan {
  const tiedGuests = cluster.guests.filter((guest) => mayBeTied(guest, cluster));
  if (tiedGuests.length === 0) return next();
  const index = indexCluster(cluster, settings);
  const leavers = tiedGuests.filter((guest) => !guest.template && leavesForDrain(guest, index));
  const returningGroups = groupsOf(
    tiedGuests.filter((guest) => guest.homeNode && guest.status !== 'stopped' && !leavers.includes(guest)),
    settings,
  );
  const planWithoutSplits: PlanFor = (input, isTimeUp) => {
    const plan = next({ cluster: input, shouldStop: isTimeUp });
    const targets = targetsOf(plan.migrations);
    const isMoved = ({ vmid }: Guest) => targets.has(vmid);
    const splitGroups = returningGroups.filter(
      (guests) =>
        guests.some(isMoved) &&
        !(settings.strategy === 'Optimize' ? movesAll(plan, guests, settings) : guests.every(isMoved)),
    );
    if (splitGroups.length === 0) return plan;
    return planWithoutSplits(withLimits(input, splitGroups.map(stayingLimit)), isTimeUp);
  };
  if (leavers.length === 0) return planWithoutSplits(cluster, shouldStop);
  const attempt: MakeAttempt = (limits, isTimeUp) => ({
    limits,
    plan: planWithoutSplits(withLimits(cluster, limits), isTimeUp),
  });
  const hasOneWayTargets = leavers.some((guest) =>
    index.nodes.some(({ name }) => isOneWayTarget(guest, name, cluster)),
  );
  const drainTime = hasOneWayTargets ? firstAttemptTime(shouldStop) : shouldStop;
  const drainTry = planDrain(leavers, { index, attempt, shouldStop: drainTime });
  const { plan, limits } = avoidOneWayTargets(drainTry, leavers, { index, attempt, shouldStop });
  return withStayingGroups(plan, limits, index);
}

function firstAttemptTime(shouldStop: TimeCheck): TimeCheck {
  return (fraction = 1) => shouldStop(fraction * FIRST_ATTEMPT_TIME_FRACTION);
}

/**
 * First plans with the best targets of every group and tied guest. If that strands a guest or overfills a node, it starts
 * over with all groups staying, finds a target for each group, and then limits the single guests as far as the drain allows.
 */
function planDrain(leavers: readonly Guest[], search: LimitSearch): Attempt {
  const { index, attempt, shouldStop } = search;
  const { cluster, settings } = index;
  const mayLeave = (guest: Guest) => guestBlock(guest, index) === undefined;
  // In a reboot, a guest that cannot leave holds back no group. It goes down with its node, or keeps the drain from starting.
  const members = settings.placement.leavesStoppedGuests
    ? leavers.filter((guest) => mayLeave(guest) && suitsAnotherNode(guest, index))
    : leavers;
  const groups = groupsOf(members, settings)
    .filter((guests) => guests.length > 1 || nodeOfFirstLeavers(guests, index) !== undefined)
    .map((guests) => ({ guests, targets: guests.every(mayLeave) ? groupTargets(guests, index) : [] }));
  const singles = leavers
    .filter((guest) => mayLeave(guest) && !groups.some(({ guests }) => guests.includes(guest)))
    .map((guest) => ({ guest, tiers: targetTiers(guest, index) }))
    .filter(({ tiers }) => tiers.length > 0)
    .sort(ascending(({ guest }) => requiredMemoryBytes(guest)));
  const limitsOfTier = (tier: number, limits: readonly Limit[]) =>
    singles.flatMap(({ guest, tiers }) => {
      const nodes = tiers[tier];
      return nodes && !limits.some(({ guests }) => guests.includes(guest))
        ? [{ guests: [guest], nodes }]
        : [];
    });

  const idealLimits = [
    ...groups.map(({ guests, targets }) => ({ guests, nodes: targets.slice(0, 1) })),
    ...limitsOfTier(0, []),
  ];
  if (idealLimits.length === 0) return attempt([], shouldStop);
  const firstTry = attempt(idealLimits, firstAttemptTime(shouldStop));
  const mustMove = cluster.guests.filter(
    (guest) =>
      leavesForDrain(guest, index) &&
      mayLeave(guest) &&
      !idealLimits.some(({ guests, nodes }) => nodes.length === 0 && guests.includes(guest)),
  );
  if (!overfillsAnyNode(firstTry.plan) && movesAll(firstTry.plan, mustMove, settings)) return firstTry;

  let bestTry = attempt(
    groups.map(({ guests }) => stayingLimit(guests)),
    shouldStop,
  );
  for (const { guests, targets } of groups) {
    const otherLimits = bestTry.limits.filter((limit) => limit.guests !== guests);
    for (const target of targets) {
      const trial = attempt([...otherLimits, { guests, nodes: [target] }], shouldStop);
      if (movesAll(trial.plan, guests, settings) && shortfall(trial.plan) < shortfall(bestTry.plan))
        bestTry = trial;
    }
  }
  for (let tier = 0; singles.some(({ tiers }) => tier < tiers.length); tier += 1)
    bestTry = addLimits(bestTry, limitsOfTier(tier, bestTry.limits), search);
  return bestTry;
}

/**
 * Keeps guests off the updated nodes from which they could not return, as far as that costs nothing. It breaks no further
 * tie, takes no node's last CPU, and puts no further control-plane VMs on one host. It moves no other guest to make room,
 * because that guest would be stranded instead.
 */
function avoidOneWayTargets(drainTry: Attempt, leavers: readonly Guest[], search: LimitSearch): Attempt {
  const { index } = search;
  const { plan } = drainTry;
  const targets = targetsOf(plan.migrations);
  const isOneWay = (guest: Guest, node: string) => isOneWayTarget(guest, node, index.cluster);
  if (!leavers.some((guest) => isOneWay(guest, targets.get(guest.vmid) ?? guest.node))) return drainTry;
  const limits = leavers.toSorted(ascending(requiredMemoryBytes)).flatMap((guest) => {
    const allowedNodes =
      drainTry.limits.findLast(({ guests }) => guests.includes(guest))?.nodes ??
      possibleTargets(guest, index);
    const nodes = allowedNodes.filter((node) => !isOneWay(guest, node));
    return nodes.length > 0 && nodes.length < allowedNodes.length ? [{ guests: [guest], nodes }] : [];
  });
  const countBystanders = ({ migrations }: Plan) =>
    migrations.filter(({ vmid }) => !leavers.some((guest) => guest.vmid === vmid)).length;
  const costsMore = (trial: Plan) =>
    countBystanders(trial) > countBystanders(plan) ||
    (overloadsAnyNode(trial) && !overloadsAnyNode(plan)) ||
    countControlPlaneHosts(trial, index) < countControlPlaneHosts(plan, index);
  return addLimits(drainTry, limits, search, costsMore);
}

/** Counts the hosts of each control plane after the plan, and returns the sum. */
function countControlPlaneHosts({ migrations }: Plan, { cluster }: ClusterIndex): number {
  const targets = targetsOf(migrations);
  const members = cluster.guests.filter((guest) => controlPlaneOf(guest) !== undefined);
  return new Set(members.map((vm) => `${targets.get(vm.vmid) ?? vm.node} ${controlPlaneOf(vm)}`)).size;
}

/** Adds the limits if the drain gets no worse with them. Otherwise, it tries each half of the list. */
function addLimits(
  bestTry: Attempt,
  limits: readonly Limit[],
  search: LimitSearch,
  costsMore?: (trial: Plan) => boolean,
): Attempt {
  const { index, attempt, shouldStop } = search;
  if (limits.length === 0 || shouldStop()) return bestTry;
  const trial = attempt([...bestTry.limits, ...limits], shouldStop);
  const keepsGroups = trial.limits.every(
    ({ guests, nodes }) => nodes.length === 0 || movesAll(trial.plan, guests, index.settings),
  );
  if (keepsGroups && shortfall(trial.plan) <= shortfall(bestTry.plan) && !costsMore?.(trial.plan))
    return trial;
  if (limits.length === 1) return bestTry;
  const halves = [limits.slice(0, limits.length >> 1), limits.slice(limits.length >> 1)];
  return halves.reduce((best, half) => addLimits(best, half, search, costsMore), bestTry);
}

/** Whether the guest could run on another node. A node that is not online cannot be checked, so it counts as suitable. */
function suitsAnotherNode(guest: Guest, index: ClusterIndex): boolean {
  return index.nodes.some(
    (node) =>
      node.name !== guest.node &&
      (node.availability !== 'Online' || ownTargetBlock(guest, node, index) === undefined),
  );
}

function stayingLimit(guests: readonly Guest[]): Limit {
  return { guests, nodes: [] };
}

function withLimits(cluster: Cluster, limits: readonly Limit[]): Cluster {
  const targetsByVmid = new Map(
    limits.flatMap(({ guests, nodes }) => guests.map(({ vmid }) => [vmid, nodes] as const)),
  );
  const guests = cluster.guests.map((guest) => {
    const onlyTargets = targetsByVmid.get(guest.vmid);
    return onlyTargets ? { ...guest, onlyTargets } : guest;
  });
  return { ...cluster, guests };
}

/** Whether the plan moves all of the guests, or `maxMigrations` leaves the rest to the next plan. */
function movesAll(
  { migrations }: Plan,
  guests: readonly Guest[],
  { maxMigrations }: BalanceSettings,
): boolean {
  const targets = targetsOf(migrations);
  return migrations.length >= maxMigrations || guests.every(({ vmid }) => targets.has(vmid));
}

function overfillsAnyNode({ problems }: Plan): boolean {
  return problems.some(({ kind }) => kind === 'Overfill');
}

function overloadsAnyNode({ problems }: Plan): boolean {
  return problems.some(({ kind }) => kind === 'Overload');
}

/** Ranks a plan by the guests that it leaves misplaced, and then by whether it overfills a node. Lower is better. */
function shortfall(plan: Plan): number {
  return 2 * plan.unmet.after + Number(overfillsAnyNode(plan));
}

/** Groups the guests of each node that private networks connect, directly or through other guests. */
function groupsOf(guests: readonly Guest[], { ignoredTies }: BalanceSettings): readonly (readonly Guest[])[] {
  let groups: readonly { readonly networks: readonly string[]; readonly guests: readonly Guest[] }[] = [];
  for (const guest of guests) {
    const ownKeys = privateNetworksOf(guest, ignoredTies).map((network) => `${guest.node} ${network}`);
    if (ownKeys.length === 0) continue;
    const linkedGroups = groups.filter(({ networks }) =>
      networks.some((network) => ownKeys.includes(network)),
    );
    const networks = [...new Set([...ownKeys, ...linkedGroups.flatMap((group) => group.networks)])];
    const members = [...linkedGroups.flatMap((group) => group.guests), guest];
    groups = [...groups.filter((group) => !linkedGroups.includes(group)), { networks, guests: members }];
  }
  return groups.map((group) => group.guests.toSorted(byVmid));
}

/** Returns the node to which an earlier plan has taken other guests of the group's networks. */
function nodeOfFirstLeavers(
  group: readonly Guest[],
  { cluster, settings }: ClusterIndex,
): string | undefined {
  const networks = group.flatMap((guest) => privateNetworksOf(guest, settings.ignoredTies));
  const hasLeft = ({ node, homeNode, leftNodes = [] }: Guest) =>
    group.some((each) => each.node !== node && [homeNode, ...leftNodes].includes(each.node));
  return cluster.guests.find(
    (guest) =>
      hasLeft(guest) &&
      privateNetworksOf(guest, settings.ignoredTies).some((each) => networks.includes(each)),
  )?.node;
}

/** Returns the nodes that could take the whole group. Those that keep more ties, allow a return, or are emptier, come first. */
function groupTargets(group: readonly Guest[], index: ClusterIndex): readonly string[] {
  const [first, ...others] = group;
  const groupNode = nodeOfFirstLeavers(group, index);
  return onlineNodes(index)
    .filter(
      (node) => (groupNode ?? node.name) === node.name && first && !targetBlock(first, node, index, others),
    )
    .map((node) => ({
      name: node.name,
      broken: sumBy(group, (guest) => countBrokenTies(guest, node.name, index)),
      oneWay: group.filter((guest) => isOneWayTarget(guest, node.name, index.cluster)).length,
      freeBytes: availableMemoryBytes(node, index),
    }))
    .sort(
      (one, other) =>
        one.broken - other.broken ||
        one.oneWay - other.oneWay ||
        other.freeBytes - one.freeBytes ||
        compareNames(one.name, other.name),
    )
    .slice(0, MAX_GROUP_TARGETS)
    .map(({ name }) => name);
}

function possibleTargets(guest: Guest, index: ClusterIndex): readonly string[] {
  return onlineNodes(index).flatMap((node) =>
    targetBlock(guest, node, index) === undefined ? node.name : [],
  );
}

/** Returns ever larger sets of targets, by how many ties they break. The set of all targets is left out. */
function targetTiers(guest: Guest, index: ClusterIndex): readonly (readonly string[])[] {
  const targets = possibleTargets(guest, index).map((name) => ({
    name,
    broken: countBrokenTies(guest, name, index),
  }));
  const counts = [...new Set(targets.map(({ broken }) => broken))].sort((one, other) => one - other);
  return counts
    .slice(0, -1)
    .map((maxBroken) => targets.flatMap(({ name, broken }) => (broken <= maxBroken ? name : [])));
}

/** Explains why the guests of a private network stay, unless a guest has a reason of its own. */
function withStayingGroups(plan: Plan, limits: readonly Limit[], index: ClusterIndex): Plan {
  const { settings } = index;
  const remedy = `${ignoreTiesTerm(settings, 'LocalNetwork')} lets them part`;
  const reasons = new Map<number, SkippedGuest>();
  for (const { guests } of limits.filter(({ nodes }) => nodes.length === 0)) {
    const blockers = guests.filter(
      (guest) => guestBlock(guest, index) !== undefined || !suitsAnotherNode(guest, index),
    );
    const networks = new Set(guests.flatMap((guest) => privateNetworksOf(guest, settings.ignoredTies)));
    const subject = `the guests of the private network ${abbreviateList([...networks])}`;
    const reason =
      blockers.length > 0
        ? `${subject} stay with ${abbreviateList(blockers.map(({ vmid }) => String(vmid)))}, which cannot leave (${remedy})`
        : `no node can take all ${subject} (${remedy})`;
    for (const guest of guests.filter((each) => !blockers.includes(each)))
      reasons.set(guest.vmid, skippedGuest(guest, blockers.length > 0 ? 'TiedToNode' : 'NoRoom', reason));
  }
  return { ...plan, skipped: plan.skipped.map((guest) => reasons.get(guest.vmid) ?? guest) };
}

/**
 * Adds the rules with which Optimize takes displaced guests home. Such a rule is required, so that balance
 * never outweighs it. It is only preferred for a guest that has other rules, which it must not contradict.
 */
export function takeGuestsHome({ cluster, settings }: StageInput, next: NextStage): Plan {
  if (!settings.takesGuestsHome || settings.strategy !== 'Optimize') return next();
  const displacedGuests = cluster.guests.filter(
    ({ homeNode, status }) => homeNode !== undefined && status === 'running',
  );
  if (displacedGuests.length === 0) return next();
  const index = indexCluster(cluster, settings);
  const rules = displacedGuests.flatMap(({ vmid, homeNode = '' }): readonly PlacementRule[] => {
    if (index.node(homeNode)?.availability !== 'Online' || !isOpen(homeNode, settings)) return [];
    const guests = { vmids: [vmid], tags: [], pools: [] };
    const enforcement = index.hasRules(vmid) ? 'Preferred' : 'Required';
    const name = `${vmid}-is-tied-to-${homeNode}`;
    return [{ name, type: 'Pin', guests, nodes: [homeNode], enforcement, isReturn: true }];
  });
  const placement = { ...settings.placement, rules: [...settings.placement.rules, ...rules] };
  return next({ settings: { ...settings, placement } });
}
