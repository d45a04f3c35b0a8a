import { isGateAhead } from '../api/gates.ts';
import type { MaintainedNode, NodeMaintenanceStatus } from '../api/generated/node-maintenance.ts';
import type { StatusUpdate } from '../api/status-store.ts';
import { describeObstacle, describeWait, untilEvent, type Wait } from '../api/wait.ts';
import { abbreviateList, present } from '../lib/text/listing.ts';
import { migrationPollMs } from '../migrations/migration-poll.ts';
import { isBusy } from '../migrations/run/run.ts';
import { followHarm } from '../migrations/watch/follow-harm.ts';
import { windowState } from '../policy/windows.ts';
import type { Inventory } from '../proxmox/inventory/inventory.ts';
import { type Decision, decide } from './decide-step.ts';
import { lastingColocations } from './drain/displaced-guests.ts';
import { startMigrations } from './drain/maintenance-migrations.ts';
import { whyPaused } from './drain/node-facts.ts';
import { withLeavingGuests } from './drain/record-leaving-guests.ts';
import { whyIdle, whyNotEvicted } from './drain/stuck-drain.ts';
import { followGate, reachGate } from './gates/follow-gate.ts';
import { hasPassExpired, withoutGate } from './gates/gate-outcome.ts';
import { needsHold } from './hold/hold.ts';
import { acquireHold, releaseHold } from './hold/hold-parts.ts';
import { holdLock, whyUnfinished } from './hold/reboot-lock.ts';
import type { MaintenanceStep } from './maintenance-step.ts';
import { prepareStep } from './prepare-step.ts';
import { refreshPreview, renewBlockedPreview } from './preview/refresh-preview.ts';
import { recordEarlyBoot, recordOutsideBoots } from './reboot/early-boots.ts';
import { failedPollMs, recoveryOf } from './reboot/failed-node.ts';
import { followReboot } from './reboot/follow-reboot.ts';
import { mayHaveBooted } from './reboot/follow-turn.ts';
import { requestReboot } from './reboot/request-reboot.ts';
import { beginTurn, withoutTurn } from './reboot/turn-record.ts';
import { dropPendingMoves } from './return/give-up-timer.ts';
import { followReturnAction, revertReturn, startReturn } from './return/requested-return.ts';
import { returnGuests } from './return/return-guests.ts';
import { whyMigrationHangs, whyRunWaits } from './return/return-progress.ts';
import { resumeReturn } from './return/return-waits.ts';
import { findCandidates } from './state/candidates.ts';
import { withDrainTime } from './state/drain-timer.ts';
import { withoutAway } from './state/guest-homes.ts';
import { whyHarmed } from './state/harm.ts';
import { withoutLastRound } from './state/last-round.ts';
import {
  IDLE_POLL_MS,
  IMMEDIATE_REQUEUE_MS,
  type MaintenanceContext,
  pollDelayUntil,
  REBOOT_POLL_MS,
  timeoutOf,
  WAITING_POLL_MS,
} from './state/maintenance-context.ts';
import { checkDrainTimeout, hasBackupDelay } from './state/next-step.ts';
import { whyDefective, withoutDefectCheck } from './state/node-defects.ts';
import { entryOf, guestsOf, inState, interruptedReturn, withNode } from './state/node-entries.ts';
import { paceWait, REQUESTS_PER_NODE_HOUR } from './state/waiting-pace.ts';
import { advance, failNode, report, reportWork } from './status/report.ts';

/** How often the operator checks whether policies have ended their migrations. */
const CLAIM_POLL_MS = 5_000;
/** How often a maintenance reads the cluster while a guest is harmed. The end of the harm triggers a reconcile. */
const HARMED_POLL_MS = 1_800_000;

/** Runs the steps of one reconcile and returns the requeue delay. Errors are left to the caller. */
export async function takeMaintenanceSteps(
  context: MaintenanceContext,
  requestsPerNodeHour: number = REQUESTS_PER_NODE_HOUR.operator,
): Promise<number> {
  const readsBefore = context.proxmox.countReads();
  if (!context.notReady) await followHarm(context.migrations);
  const wasHolding = needsHold(context.record.object);
  const requeueMs = await takeStep(context, await prepareStep(context));
  const paceMs = paceWait(context, context.proxmox.countReads() - readsBefore, requestsPerNodeHour);
  const goesOnAtOnce = requeueMs <= IMMEDIATE_REQUEUE_MS;
  if (!wasHolding || needsHold(context.record.object))
    return goesOnAtOnce ? requeueMs : Math.max(requeueMs, paceMs);
  // Release the cluster-wide reboot lock and the cordons of Kubernetes nodes. If that fails, the next
  // reconcile retries the release and reports the failure.
  return (await releaseHold(context, context.proxmox)) ? IMMEDIATE_REQUEUE_MS : requeueMs;
}

async function takeStep(context: MaintenanceContext, step: MaintenanceStep): Promise<number> {
  const { record, clock } = context;
  switch (step.kind) {
    case 'FollowReboot':
      return await followReboot(context, step.node);
    case 'AwaitMigrations':
      return await awaitMigrations(context, step.node);
    case 'AwaitBoot':
      return await report(context, { why: step.why, node: step.node.name, requeueMs: REBOOT_POLL_MS });
    case 'AwaitRelease':
      // BalancePolicies wait too, unless the release needs user action.
      if (step.why.stalled) return await report(context, { why: step.why, requeueMs: WAITING_POLL_MS });
      return await report(context, { why: step.why, node: record.status.node, requeueMs: REBOOT_POLL_MS });
    case 'AwaitRecovery':
      return await report(context, { why: step.why, requeueMs: failedPollMs(record.status) });
    case 'Recover': {
      const change = await recoveryOf(context, step.node, step.inventory);
      if (!change) return await takeStep(context, step.otherwise);
      context.scratch.releasingSince = undefined;
      await record.store(change);
      return IMMEDIATE_REQUEUE_MS;
    }
    case 'Abort':
      throw step.error;
    case 'SkipOffline':
      return await abandonNode(context, (status) =>
        withNode(status, inState(step.node, 'Waiting', clock.now())),
      );
    case 'RemoveNode':
      return await removeNode(context, step.node);
    case 'StartNextNode':
      return await startNextNode(context, step.inventory);
    case 'ContinueNode':
      return await takeNodeStep(context, step.node, await decide(context, step.node, step.inventory));
    case 'ReachGate':
      return await reachGate(context, step.name, step.node, step.inventory);
    case 'FollowGate':
      return await followGate(context, step.gate, step.node, step.inventory);
    case 'StartReturn':
      return await startReturn(context, step.node);
    case 'RevertReturn':
      return await revertReturn(context, step.node);
    case 'FollowReturnAction':
      return await followReturnAction(context, step.inventory);
    case 'ReturnGuests':
      // Renew the lock, but migrate the guests back even if that fails, because this phase has a timeout.
      await holdLock(context, step.node.name, step.inventory);
      // A guest that a boot has left down is found on its host, so look before that guest returns.
      await recordOutsideBoots(context, step.inventory);
      return await returnGuests(context, step.node, step.inventory);
  }
}

/** Removes a node's entry from the status, once the maintenance no longer needs the node. */
async function removeNode(context: MaintenanceContext, { name }: MaintainedNode): Promise<number> {
  return await abandonNode(context, ({ nodes = [], ...status }) => ({
    ...status,
    nodes: nodes.filter((each) => each.name !== name),
  }));
}

/** Abandons the work on the current node, so that the maintenance continues with the others. */
async function abandonNode(
  context: MaintenanceContext,
  change: StatusUpdate<NodeMaintenanceStatus>,
): Promise<number> {
  context.host.releaseCluster();
  await context.record.store(({ reboot: _, ...status }) => change(withoutTurn(withoutAway(status))));
  return IMMEDIATE_REQUEUE_MS;
}

/** Waits for in-flight migrations, and fails the node if its drain has timed out. */
async function awaitMigrations(
  context: MaintenanceContext,
  node: MaintainedNode | undefined,
): Promise<number> {
  const requeueMs = migrationPollMs(context.record.status.migrations, context.clock.now());
  if (node?.state === 'Returning')
    return await report(context, {
      node: node.name,
      why: whyMigrationHangs(context) ?? whyRunWaits(context),
      requeueMs,
    });
  if (node?.state !== 'Draining') {
    const until = untilEvent('The maintenance goes on once they have ended.');
    const why: Wait = { reason: 'Migrating', cause: 'Migrations are in flight.', until };
    return await report(context, { why, node: node?.name, requeueMs });
  }
  const { spec } = context.record.object;
  const { migrations = [] } = context.record.status;
  const now = context.clock.now();
  // Only time inside the maintenance windows counts towards the drain timeout.
  const draining = withDrainTime(node, !whyPaused(context.record.object, now), now);
  const late = checkDrainTimeout(draining, timeoutOf(spec, 'drain'), now);
  if (late) {
    dropPendingMoves(context, late.message);
    const vmids = migrations.map(({ vmid }) => vmid);
    const inFlight = vmids.length > 0 ? ` Migrations in flight: ${abbreviateList(vmids)}.` : '';
    return await failNode(context, node, { ...late, message: late.message + inFlight });
  }
  // After a restart, the last count stands until the next plan.
  const { leaving: guests, drainNotes } = context.scratch;
  const notes = drainNotes ?? present([node.reason === undefined && node.message]);
  const wait = migrations.length === 0 ? context.migrations.scratch.run?.wait : undefined;
  const why: Wait | undefined = wait && { ...wait, reason: 'Maintaining' };
  const entry = {
    ...inState(draining, 'Draining', now, { ...(guests && { guests }), why, notes }),
    ...(!guests && guestsOf(node)),
  };
  return await reportWork(context, { node: node.name, entry, requeueMs });
}

/** Starts the maintenance of the first waiting node that is not blocked. */
async function startNextNode(context: MaintenanceContext, inventory: Inventory): Promise<number> {
  const { record, clock } = context;
  context.scratch.departures = [];
  context.scratch.mayLock = await context.proxmox.mayLockReboots(context.signal);
  const candidates = await findCandidates(context, inventory);
  for (const node of record.status.nodes ?? [])
    if (node.state === 'Waiting' && entryOf(candidates, node.name)?.state === 'Done')
      await recordEarlyBoot(context, node, inventory);
  const colocated = lastingColocations(record.object, inventory.cluster);
  const interrupted = interruptedReturn(candidates);
  const isOver = candidates.waiting.length === 0 && candidates.why === undefined && !interrupted;
  await record.store((stored) => {
    // A passed gate counts only for its turn, which an interrupted return continues.
    const status = interrupted ? stored : withoutGate(stored);
    const reading = { cluster: inventory.cluster, now: clock.now() };
    return {
      ...withoutLastRound({ ...record.object, status }, candidates.waiting, reading, colocated),
      nodes: isOver ? candidates.nodes.map(withoutDefectCheck) : candidates.nodes,
    };
  });
  await recordOutsideBoots(context, inventory);
  await refreshPreview(context, candidates, inventory);
  const unfinished = await whyUnfinished(context, inventory);
  let first = unfinished ?? candidates.why ?? whyDefective(record.object, context.host.terms);
  if (interrupted && !first) {
    const pause = whyPaused(record.object, clock.now());
    if (pause) return await report(context, { why: pause, requeueMs: requeueDelayFor(context, pause) });
    return await resumeReturn(context, interrupted, inventory);
  }
  for (const node of candidates.waiting) {
    const decision = await decide(context, node, inventory);
    await renewBlockedPreview(context, candidates, node, decision, inventory);
    const { step, facts } = decision;
    if (step.kind !== 'Wait') return await takeNodeStep(context, node, decision);
    const { why } = step;
    const entry = inState(node, 'Waiting', clock.now(), { why, guests: facts.guests });
    await record.store((status) => withNode(status, entry));
    if (!first || (why.stalled && !first.stalled)) first = why;
    if (facts.unreadable === undefined && !NODE_SPECIFIC_REASONS.includes(why.reason)) break;
  }
  if (unfinished) return await report(context, { why: first, requeueMs: WAITING_POLL_MS });
  const requeueMs = candidates.waiting.length > 0 || first ? requeueDelayFor(context, first) : IDLE_POLL_MS;
  return await report(context, { why: first, requeueMs });
}

/** The wait reasons that are specific to one node, so that another node may be able to start. */
const NODE_SPECIFIC_REASONS: readonly Wait['reason'][] = [
  'GuestsLeft',
  'NoRoom',
  'HaTakesBack',
  'NodeBusy',
  'CephUnhealthy',
  'UpgradeUnfinished',
  'ServesStorage',
  'NodeDegraded',
];

/** Returns the requeue delay for a wait. It is longer outside the windows, and if the wait's end triggers a reconcile. */
function requeueDelayFor(context: MaintenanceContext, why: Wait | undefined): number {
  const { record, clock } = context;
  // A complete drain keeps its warning against a power-off up to date.
  if (whyHarmed(context) && why?.reason !== 'Drained') return HARMED_POLL_MS;
  if (why?.reason === 'Suspended') return IDLE_POLL_MS;
  const window = windowState(record.object.spec.windows, clock.now());
  return window.kind === 'Closed' ? Math.min(IDLE_POLL_MS, window.opens - clock.now()) : WAITING_POLL_MS;
}

async function takeNodeStep(
  context: MaintenanceContext,
  node: MaintainedNode,
  decision: Decision,
): Promise<number> {
  const { step, facts, inventory } = decision;
  const { record, clock } = context;
  const { name, state } = node;
  const { guests, notes } = facts;
  const now = clock.now();
  switch (step.kind) {
    case 'Wait': {
      const { why } = step;
      // The drain timeout keeps running while the node does not respond.
      const timed = withDrainTime(node, facts.unreadable !== undefined && state === 'Draining', now);
      const wasRead = facts.unreadable === undefined && facts.pause === undefined;
      // A risk leaves a drain complete and ready, so only the entry's reason tells a command to warn.
      const warning = why.reason === 'Drained' ? facts.powerOffWarning : undefined;
      if (warning && warning.reason !== node.reason) context.announce.unsafePowerOff(warning);
      const entry = {
        ...inState(timed, state, now, { why: warning ?? why, guests, notes }),
        ...(!wasRead && guestsOf(node)),
      };
      return await report(context, { why, entry, requeueMs: requeueDelayFor(context, why) });
    }
    case 'ReturnToService': {
      const { why } = step;
      dropPendingMoves(context, describeObstacle(why));
      const entry = inState(withDrainTime(node, false, now), 'Waiting', now, { why });
      const event = `${name} is released${why.reason === 'OutsideWindow' ? ' until the next window' : ''}. ${describeWait(why)}`;
      return await report(context, { why, entry, event, requeueMs: requeueDelayFor(context, why) });
    }
    case 'Claim': {
      const { why } = step;
      const entry = inState(node, state, now, { why, guests, notes });
      return await report(context, { node: name, why, entry, requeueMs: CLAIM_POLL_MS });
    }
    case 'Drain':
      return await drain(context, node, decision);
    case 'Drained':
      return await advance(context, inState(node, 'Drained', now), `No more guests have to leave ${name}.`);
    case 'Reboot':
      return isGateAhead(record.object, 'BeforeReboot', name) || hasPassExpired(record.object, now)
        ? await reachGate(context, 'BeforeReboot', node, inventory)
        : await reboot(context, node, decision);
    case 'Fail':
      return await failNode(context, node, step.why);
    case 'RemoveNode':
      return (await mayHaveBooted(context, node, inventory))
        ? REBOOT_POLL_MS
        : await removeNode(context, node);
  }
}

/** Begins or continues the drain of a node, and starts its next migrations. */
async function drain(
  context: MaintenanceContext,
  node: MaintainedNode,
  { facts, inventory }: Decision,
): Promise<number> {
  const { clock, migrations } = context;
  const { name, state } = node;
  const { guests, notes } = facts;
  const now = clock.now();
  const starts = state !== 'Draining';
  if (state === 'Waiting') await recordEarlyBoot(context, node, inventory);
  if (state === 'Waiting') await beginTurn(context, name, inventory);
  if (starts) dropPendingMoves(context, 'another node is being drained');
  const { drainTime: _, ...reset } = node;
  // The drain timer is cleared during a backup, because guests cannot migrate then.
  const timed = withDrainTime(starts ? reset : node, !hasBackupDelay(facts), now);
  const why = whyIdle(context, name, facts, inventory);
  const entry = inState(timed, 'Draining', now, { why, guests, notes });
  context.scratch.leaving = guests;
  context.scratch.drainNotes = notes;
  const message = `${name} is being drained, guests left: ${guests.length}.`;
  const requeueMs = await report(context, {
    node: name,
    // A backup may take hours, and must not stall the drain.
    why: facts.isBackupRunning && !why?.stalled ? undefined : why,
    entry,
    change: ({ reboot: __, ...status }) => withLeavingGuests(context, status, node, facts),
    event: starts ? [message, ...notes].join(' ') : undefined,
    requeueMs: why || facts.isBackupRunning ? pollDelayUntil(why?.until?.time, now) : REBOOT_POLL_MS,
  });
  if (facts.drain) await startMigrations(context, inventory, facts.drain);
  return isBusy(migrations) ? await awaitMigrations(context, entry) : requeueMs;
}

/** Drains the Kubernetes nodes that go down with the host, and then requests its reboot. */
async function reboot(
  context: MaintenanceContext,
  node: MaintainedNode,
  { facts, inventory, lockTime }: Decision,
): Promise<number> {
  const drainWait = await acquireHold(context, facts);
  if (drainWait?.isLate)
    return await failNode(context, node, whyNotEvicted(context, node.name, drainWait.why));
  const postponed = drainWait
    ? { why: drainWait.why, requeueMs: REBOOT_POLL_MS }
    : await requestReboot(context, {
        node,
        inventory,
        shutDown: facts.shutDown,
        shutDownReasons: facts.shutDownReasons ?? new Map(),
        networkNotes: facts.networkNotes ?? [],
        lockTime,
      });
  if (!postponed) return await reportWork(context, { node: node.name, requeueMs: REBOOT_POLL_MS });
  const { why, requeueMs } = postponed;
  const entry = inState(node, node.state, context.clock.now(), { why });
  return await report(context, { node: node.name, why, entry, requeueMs });
}
