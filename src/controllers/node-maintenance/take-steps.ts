import type { MaintainedNode, NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { ACTIONS } from '../../api/maintenance-actions.ts';
import { matchesAnyGlob } from '../../lib/glob.ts';
import { someOf } from '../../lib/listing.ts';
import { followMigrations } from '../../migrations/follow-migrations.ts';
import { watchContainers } from '../../migrations/outcome/watch-containers.ts';
import { notQuorate } from '../../migrations/quorum.ts';
import { movedGuests } from '../../migrations/record/companions.ts';
import { dropRun, isBusy } from '../../migrations/run/run.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { maintenancePeer } from '../physical-cluster/peers.ts';
import type { StatusChangeOf } from '../status-record.ts';
import { windowState } from '../windows.ts';
import { findCandidates, isOffWithPermission } from './candidates.ts';
import { FAILED_POLL_MS, recoveryOf } from './failed-node.ts';
import { failNode, followReboot } from './follow-reboot.ts';
import { isKubernetesDrainLate, vacateKubernetesNodes } from './kubernetes-drain.ts';
import { type MaintenanceCycle, timeoutOf } from './maintenance-cycle.ts';
import { beginMigrations } from './maintenance-migrations.ts';
import { nextStep, type Step, whyNotEmpty } from './next-step.ts';
import { guestsOf, inState, isRebooting, nodeAtWork, withDrainTime, withNode } from './node-entries.ts';
import { type NodeReading, readBeforeReboot, whyPaused } from './node-facts.ts';
import type { Why } from './obstacles.ts';
import { AT_ONCE_MS, REBOOT_POLL_MS, WAITING_POLL_MS } from './poll-intervals.ts';
import { holdLock, isRenewalDue, whyUnfinished } from './reboot-lock.ts';
import { needsHold, releaseHold } from './release-hold.ts';
import { report } from './report.ts';
import { requestReboot } from './request-reboot.ts';
import { resumeReboot, unknownReboot } from './restored-reboot.ts';
import { guestsToReturn, returnGuests } from './return-guests.ts';
import { countDepartures, whyUndone } from './undone-drain.ts';

/** How often the operator checks in-flight migrations (docs/development/proxmox-api.md §7.7). */
const MIGRATING_POLL_MS = 2_000;
/** How often the operator checks whether policies have ended their migrations. */
const CLAIM_POLL_MS = 5_000;
const CREATION_GRACE_MS = 10_000;
/** How often an idle maintenance checks for new kernels. */
const WATCHING_POLL_MS = 600_000;

/** Runs the steps of one reconcile and returns the requeue delay. Errors are left to the caller. */
export async function takeMaintenanceSteps(cycle: MaintenanceCycle): Promise<number> {
  const wasHolding = needsHold(cycle.record.object);
  const pauseMs = await takeStep(cycle);
  if (!wasHolding || needsHold(cycle.record.object)) return pauseMs;
  // If the release fails, the next reconcile retries it and reports the failure.
  return (await releaseHold(cycle, cycle.proxmox)) ? AT_ONCE_MS : pauseMs;
}

async function takeStep(cycle: MaintenanceCycle): Promise<number> {
  const { record, migrations, notReady } = cycle;
  const node = nodeAtWork(record.status);
  if (node && isRebooting(node)) return await followReboot(cycle, node);
  if (isBusy(migrations)) {
    const { history = [] } = record.status;
    if (node && !notReady) await renewLock(cycle, node);
    await followMigrations(migrations, notReady);
    if (node) countDepartures(cycle, node.name, history);
    if (isBusy(migrations)) return await stayBusy(cycle, node);
  }
  const failed = record.status.nodes?.find(({ state }) => state === 'Failed');
  if (notReady && failed) return await stayFailed(cycle, failed);
  if (notReady) throw notReady;
  const inventory = await migrations.readInventory(cycle.signal, cycle.ended);
  if (await resumeReboot(cycle, inventory)) return AT_ONCE_MS;
  const left = await releaseIfIdle(cycle, inventory);
  // A node that failed during its reboot has to recover first, because the release may wait for its guests.
  if (left && !(failed && record.status.reboot?.node === failed.name)) return await awaitRelease(cycle, left);
  if (!inventory.quorate && failed) return await stayFailed(cycle, failed, left);
  if (!inventory.quorate) throw notQuorate();
  const isMember = ({ name }: MaintainedNode) => inventory.cluster.nodes.some((each) => each.name === name);
  const begun = node ?? failed;
  // If `nodesThatMayBeOff` names the node, its guests are left to the user. They may run elsewhere by now.
  if (begun && isOffWithPermission(record.object.spec, begun.name, inventory))
    return await letGo(cycle, (status) => withNode(status, inState(begun, 'Waiting', cycle.clock.now())));
  if (failed && isMember(failed)) {
    const recovery = await recoveryOf(cycle, failed, inventory);
    if (!recovery) return await stayFailed(cycle, failed, left);
    cycle.memory.releasingSince = undefined;
    await record.store(recovery);
    return AT_ONCE_MS;
  }
  if (begun && !isMember(begun)) return await release(cycle, begun);
  if (!node) return await beginNext(cycle, inventory);
  if (node.state !== 'Returning') return await carryOut(cycle, node, await decide(cycle, node, inventory));
  // Returning guests takes a limited time, so it continues even if the lock is lost.
  await holdLock(cycle, node.name, inventory);
  return await returnGuests(cycle, node, inventory);
}

/** Renews the lock during long migrations, and stops the run if another maintenance has taken the lock. */
async function renewLock(cycle: MaintenanceCycle, { name }: MaintainedNode): Promise<void> {
  if (!isRenewalDue(cycle) || !needsHold(cycle.record.object)) return;
  const inventory = await cycle.proxmox.readInventory(cycle.signal, cycle.ended);
  // A status from a backup may list migrations although the lock records a reboot by now.
  if (await unknownReboot(cycle, inventory)) return;
  const lock = await holdLock(cycle, name, inventory);
  if (lock.kind === 'Held') dropRun(cycle.migrations, lock.why.message);
}

/** Releases the lock and the cordons if no node is in progress. Returns the reason if that fails. */
async function releaseIfIdle(cycle: MaintenanceCycle, inventory: Inventory): Promise<Why | undefined> {
  const { record, proxmox } = cycle;
  if (needsHold(record.object)) return undefined;
  // After a restore without status, the cordons belong to the reboot that only the lock records.
  if (!record.status.hold && (await whyUnfinished(cycle, inventory))) return undefined;
  return await releaseHold(cycle, proxmox, inventory);
}

/** Waits for the release before starting another node. Policies wait too, unless the release is stalled. */
async function awaitRelease(cycle: MaintenanceCycle, why: Why): Promise<number> {
  if (why.stalled) return await report(cycle, { why, pauseMs: WAITING_POLL_MS });
  return await report(cycle, { why, node: cycle.record.status.node, pauseMs: REBOOT_POLL_MS });
}

/** Removes a node that the maintenance no longer needs from the status. */
async function release(cycle: MaintenanceCycle, { name }: MaintainedNode): Promise<number> {
  return await letGo(cycle, ({ nodes = [], ...status }) => ({
    ...status,
    nodes: nodes.filter((each) => each.name !== name),
  }));
}

/** Abandons the work on the current node, so that the maintenance continues with the others. */
async function letGo(
  cycle: MaintenanceCycle,
  change: StatusChangeOf<NodeMaintenanceStatus>,
): Promise<number> {
  cycle.holds.release(cycle.ownKey);
  await cycle.record.store(({ reboot: _, away: __, awayFrom: ___, ...status }) => change(status));
  return AT_ONCE_MS;
}

/** Waits for a failed node to recover. */
async function stayFailed(cycle: MaintenanceCycle, failed: MaintainedNode, why?: Why): Promise<number> {
  const { spec, status } = cycle.record.object;
  // A node that failed during its reboot stays listed, because its guests may still be down.
  const mayBeLeft = status?.reboot?.node !== failed.name;
  if (mayBeLeft && !matchesAnyGlob(spec.nodes, failed.name)) return await release(cycle, failed);
  return await report(cycle, { why, pauseMs: FAILED_POLL_MS });
}

/** Waits for in-flight migrations, and fails the node if its drain has timed out. */
async function stayBusy(cycle: MaintenanceCycle, node: MaintainedNode | undefined): Promise<number> {
  const pauseMs = MIGRATING_POLL_MS;
  if (node?.state === 'Returning') return await report(cycle, { node: node.name, pauseMs });
  if (node?.state !== 'Draining') {
    const why: Why = { reason: 'Migrating', message: 'Waiting for the migrations in flight.' };
    return await report(cycle, { why, node: node?.name, pauseMs });
  }
  const { spec } = cycle.record.object;
  const { record, memory } = cycle.migrations;
  const { migrations = [] } = record.status;
  const now = cycle.clock.now();
  // Only time within the windows counts.
  const draining = withDrainTime(node, !whyPaused(spec, now, 0), now);
  const drainTimeoutMs = timeoutOf(spec, 'drain');
  const late = whyNotEmpty(draining, { drainTimeoutMs }, now);
  if (late) {
    dropRun(cycle.migrations, late.message);
    const vmids = migrations.map(({ vmid }) => String(vmid));
    const message = `${late.message} Migrations in flight: ${someOf(vmids)}.`;
    return await failNode(cycle, node, { ...late, message });
  }
  // These are only the guests of the current plan. The next plan may find more.
  const guests = [...migrations, ...(memory.run?.remaining ?? [])]
    .flatMap(movedGuests)
    .map(({ vmid, name }) => ({ vmid, name, why: undefined }));
  const notes = node.reason === undefined && node.message !== undefined ? [node.message] : [];
  const entry = inState(draining, 'Draining', now, { guests, notes });
  return await report(cycle, { node: node.name, entry, pauseMs });
}

/** Starts the first node that has no obstacle. */
async function beginNext(cycle: MaintenanceCycle, inventory: Inventory): Promise<number> {
  const { record, clock } = cycle;
  cycle.memory.departures = [];
  cycle.memory.mayLock = await cycle.proxmox.mayLockReboots(cycle.signal);
  const candidates = await findCandidates(cycle, inventory);
  await record.store((status) => ({ ...status, nodes: candidates.nodes }));
  const unfinished = await whyUnfinished(cycle, inventory);
  let first = unfinished ?? candidates.why;
  for (const node of candidates.waiting) {
    const decision = await decide(cycle, node, inventory);
    const { step, facts } = decision;
    if (step.kind !== 'Wait') return await carryOut(cycle, node, decision);
    const { why } = step;
    const entry = inState(node, 'Waiting', clock.now(), { why, guests: facts.guests });
    await record.store((status) => withNode(status, entry));
    if (!first || (why.stalled && !first.stalled)) first = why;
    if (facts.unread === undefined && !OF_ONE_NODE.includes(why.reason)) break;
  }
  if (unfinished) return await report(cycle, { why: first, pauseMs: WAITING_POLL_MS });
  const pauseMs = candidates.waiting.length > 0 || first ? pauseFor(cycle, first) : WATCHING_POLL_MS;
  return await report(cycle, { why: first, pauseMs });
}

/** The wait reasons that are specific to one node, so that another node may be able to start. */
const OF_ONE_NODE: readonly Why['reason'][] = [
  'GuestsLeft',
  'NoRoom',
  'HaTakesBack',
  'NodeBusy',
  'CephUnhealthy',
];

/** Returns the requeue delay for a wait. It is longer while suspended or outside the windows. */
function pauseFor({ record, clock }: MaintenanceCycle, why: Why | undefined): number {
  if (why?.reason === 'Suspended') return WATCHING_POLL_MS;
  const window = windowState(record.object.spec.windows, clock.now());
  return window.kind === 'Closed' ? Math.min(WATCHING_POLL_MS, window.opens - clock.now()) : WAITING_POLL_MS;
}

interface Decision {
  /** The next step. `Claim` stops policies from starting migrations, and waits for those in flight. */
  readonly step: Step | { readonly kind: 'Claim'; readonly why: Why };
  readonly facts: NodeReading;
  readonly inventory: Inventory;
  /** When the lock was last written, in Proxmox time; absent without the lock. */
  readonly lockTime?: number;
}

/** Decides the next step. Before anything happens to a node, it asks policies to yield and takes the lock. */
async function decide(
  cycle: MaintenanceCycle,
  node: MaintainedNode,
  inventory: Inventory,
): Promise<Decision> {
  const { record, clock } = cycle;
  const facts = await readBeforeReboot(cycle, node, inventory);
  const wanted = nextStep(node, facts, clock.now());
  const acts = wanted.kind === 'Drain' || wanted.kind === 'Reboot';
  const claim = acts ? (awaitPolicies(cycle, facts) ?? claimCluster(cycle)) : undefined;
  const step: Decision['step'] = claim ? { kind: 'Claim', why: claim } : wanted;
  const isWaiting = step.kind === 'Claim' || (step.kind === 'Wait' && !facts.pause);
  if (!(isWaiting ? needsHold(record.object) : acts)) return { step, facts, inventory };
  const lock = await holdLock(cycle, node.name, inventory);
  if (lock.kind === 'Taken') return { step, facts, inventory, lockTime: lock.time };
  if (lock.kind === 'Forbidden') return { step, facts, inventory };
  // The holder of the lock may be waiting for this node.
  const yields =
    lock.kind === 'Held' && node.state !== 'Waiting' && !ACTIONS[facts.action].keepsNodeWhilePaused;
  return { step: { kind: yields ? 'GiveBack' : 'Wait', why: lock.why }, facts, inventory };
}

/** Delays a new maintenance briefly, because policies that are applied with it may exclude guests. */
function awaitPolicies(
  { record, clock }: MaintenanceCycle,
  { guests, shutDown }: NodeReading,
): Why | undefined {
  const ageMs = clock.now() - Date.parse(record.object.metadata.creationTimestamp ?? '');
  // The API server's clock may be ahead of ours.
  const isNew = Math.abs(ageMs) < CREATION_GRACE_MS;
  if (!isNew || guests.length + shutDown.length === 0) return undefined;
  return {
    reason: 'Maintaining',
    message: 'Starting in a few seconds, in case policies are still being created.',
  };
}

/** Claims the cluster from this operator's policies. Returns a reason to wait if one is still migrating. */
function claimCluster({ peers, identity, holds, record, clock }: MaintenanceCycle): Why | undefined {
  // Only migrations in flight count: policies start no more once they see that a maintenance is next.
  const others = peers.all.map((peer) => ({ ...peer, couldBegin: () => false }));
  const holder = holds.take(identity, maintenancePeer(record.object), others, clock.now());
  return holder === undefined
    ? undefined
    : { reason: 'ClusterHeld', message: `${holder} still migrates guests.` };
}

async function carryOut(cycle: MaintenanceCycle, node: MaintainedNode, decision: Decision): Promise<number> {
  const { step, facts, inventory } = decision;
  const { record, clock, migrations } = cycle;
  const { name, state } = node;
  const { guests, notes } = facts;
  const now = clock.now();
  switch (step.kind) {
    case 'Wait': {
      const { why } = step;
      if (state === 'Drained' && isKubernetesDrainLate(cycle)) return await failNode(cycle, node, why);
      // The drain timeout keeps running while the node does not respond.
      const timed = withDrainTime(node, facts.unread !== undefined && state === 'Draining', now);
      const wasSeen = facts.unread === undefined && facts.pause === undefined;
      const entry = {
        ...inState(timed, state, now, { why, guests, notes }),
        ...(!wasSeen && guestsOf(node)),
      };
      return await report(cycle, { why, entry, pauseMs: pauseFor(cycle, why) });
    }
    case 'GiveBack': {
      const { why } = step;
      dropRun(migrations, why.message);
      const entry = inState(withDrainTime(node, false, now), 'Waiting', now, { why });
      const event = `${name} is released${why.reason === 'OutsideWindow' ? ' until the next window' : ''}. ${why.message}`;
      return await report(cycle, { why, entry, event, pauseMs: pauseFor(cycle, why) });
    }
    case 'Claim': {
      const { why } = step;
      const entry = inState(node, state, now, { why, guests, notes });
      return await report(cycle, { node: name, why, entry, pauseMs: CLAIM_POLL_MS });
    }
    case 'Drain': {
      const undone = whyUndone(cycle, name, guests);
      if (undone) return await failNode(cycle, node, undone);
      const begins = state !== 'Draining';
      if (begins) dropRun(migrations, 'another node is being drained');
      const { drainTime: _, ...anew } = node;
      // Guests cannot leave during their backups.
      const timed = withDrainTime(begins ? anew : node, !facts.isBackedUp, now);
      const entry = inState(timed, 'Draining', now, { guests, notes });
      const returns = begins && record.object.spec.afterwards === 'Return';
      const away = guestsToReturn(record.object, node, guests, now);
      const message = `${name} is being drained, guests left: ${guests.length}.`;
      const pauseMs = await report(cycle, {
        node: name,
        entry,
        change: ({ reboot: __, ...status }) => ({ ...status, ...(returns && { away, awayFrom: name }) }),
        event: begins ? [message, ...notes].join(' ') : undefined,
        // A backup may take hours.
        pauseMs: facts.isBackedUp ? WAITING_POLL_MS : REBOOT_POLL_MS,
      });
      await watchContainers(migrations);
      if (facts.drain) await beginMigrations(cycle, inventory, facts.drain);
      return isBusy(migrations) ? await stayBusy(cycle, entry) : pauseMs;
    }
    case 'Drained':
      return await report(cycle, {
        node: name,
        entry: inState(node, 'Drained', now),
        event: `No guest is left on ${name} that has to leave it.`,
        pauseMs: AT_ONCE_MS,
      });
    case 'Reboot':
      return await reboot(cycle, node, decision);
    case 'Fail':
      return await failNode(cycle, node, step.why);
    case 'Release':
      return await release(cycle, node);
  }
}

/** Drains the Kubernetes nodes that go down with the host, and then requests its reboot. */
async function reboot(
  cycle: MaintenanceCycle,
  node: MaintainedNode,
  { facts, inventory, lockTime }: Decision,
): Promise<number> {
  const vacating = await vacateKubernetesNodes(cycle, facts);
  if (vacating?.isLate) return await failNode(cycle, node, vacating.why);
  const postponed = vacating
    ? { why: vacating.why, pauseMs: REBOOT_POLL_MS }
    : await requestReboot(cycle, { node, inventory, shutDown: facts.shutDown, lockTime });
  if (!postponed) return await report(cycle, { node: node.name, pauseMs: REBOOT_POLL_MS });
  const { why, pauseMs } = postponed;
  const entry = inState(node, node.state, cycle.clock.now(), { why });
  return await report(cycle, { node: node.name, why, entry, pauseMs });
}
