import { isGateAhead } from '../api/gates.ts';
import type { MaintainedNode } from '../api/generated/node-maintenance.ts';
import { rebootsNodes, returnsAllGuests } from '../api/maintenance-actions.ts';
import { describeObstacle, describeWait, untilEvent, type Wait } from '../api/wait.ts';
import { abbreviateList, present } from '../lib/text/listing.ts';
import { migrationPollMs } from '../migrations/migration-poll.ts';
import { isBusy } from '../migrations/run/run.ts';
import { windowState } from '../policy/windows.ts';
import type { Inventory } from '../proxmox/inventory/inventory.ts';
import { describeLostWindow, nextBackupDelay, recoverBackupDelay } from './drain/backup-windows.ts';
import { type NodeReading, readPreRebootFacts, whyPaused } from './drain/node-facts.ts';
import { whyIdle, whyNotEvicted, whyUndone } from './drain/stuck-drain.ts';
import { reachGate } from './gates/follow-gate.ts';
import { hasPassExpired } from './gates/gate-outcome.ts';
import { claimCluster, whyPoliciesPending } from './hold/claim-cluster.ts';
import { needsHold } from './hold/hold.ts';
import { acquireHold } from './hold/hold-parts.ts';
import { holdLock } from './hold/reboot-lock.ts';
import {
  type Homes,
  hasAbsentTiedGuests,
  homesOf,
  updateHomes,
  withoutPromises,
} from './homes/guest-homes.ts';
import { withLeavers, withPlannedMoves } from './homes/note-homes.ts';
import { dropPendingMoves } from './moves/give-up-timer.ts';
import { startMigrations, tiesIgnoredForGood } from './moves/maintenance-migrations.ts';
import { recordEarlyBoot } from './reboot/early-boots.ts';
import { mayHaveBooted } from './reboot/follow-turn.ts';
import { requestReboot } from './reboot/request-reboot.ts';
import { beginTurn, withoutTurn } from './reboot/turn-record.ts';
import { whyMigrationHangs, whyRunWaits } from './return/return-progress.ts';
import {
  checkDrainTimeout,
  finalStep,
  hasBackupDelay,
  isDisruptive,
  type NodeStep,
  needsLock,
  nextStep,
} from './state/before-reboot.ts';
import { withDrainTime } from './state/drain-timer.ts';
import {
  IDLE_POLL_MS,
  IMMEDIATE_REQUEUE_MS,
  type MaintenanceContext,
  pollDelayUntil,
  REBOOT_POLL_MS,
  timeoutOf,
  WAITING_POLL_MS,
} from './state/maintenance-context.ts';
import type { BackupDelay } from './state/maintenance-scratch.ts';
import { guestsOf, inState, withNode } from './state/node-entries.ts';
import { whyHarmed, whyNotProven } from './status/harm.ts';
import { advance, failNode, report, reportWork } from './status/report.ts';

/** How often the operator checks whether policies have ended their migrations. */
const CLAIM_POLL_MS = 5_000;
/** How often a maintenance reads the cluster while a guest is harmed. The end of the harm triggers a reconcile. */
const HARMED_POLL_MS = 1_800_000;

export interface Decision {
  readonly step: NodeStep;
  readonly facts: NodeReading;
  readonly inventory: Inventory;
  /** When the reboot lock was last written, by Proxmox's clock. Undefined if the lock is not held. */
  readonly lockTime: number | undefined;
}

/** Decides the next step. Before a drain or a reboot, it pauses BalancePolicies and takes the reboot lock. */
export async function decide(
  context: MaintenanceContext,
  node: MaintainedNode,
  inventory: Inventory,
): Promise<Decision> {
  const { record, clock, scratch } = context;
  scratch.backupDelay ??= recoverBackupDelay(node, inventory.cluster);
  const facts = await readPreRebootFacts(context, node, inventory);
  // A return also brings back the guests that a user or HA moves off the node, even before the drain starts.
  if (!rebootsNodes(facts.action))
    await record.store(updateHomes((homes) => withLeavers(homes, node.name, facts.guests)));
  const wantedStep = nextStep(node, facts, clock.now());
  const affectsGuests = facts.guests.length + facts.shutDown.length > 0;
  const claim =
    (isDisruptive(wantedStep)
      ? (whyPoliciesPending(context, affectsGuests) ?? claimCluster(context))
      : undefined) ??
    (wantedStep.kind === 'Reboot' ? await whyNotProven(context, node.name, inventory) : undefined);
  const claimedStep: NodeStep = claim ? { kind: 'Claim', why: claim } : wantedStep;
  const lock = needsLock(claimedStep, facts, needsHold(record.object))
    ? await holdLock(context, node.name, inventory)
    : undefined;
  const step = finalStep(node, claimedStep, {
    action: facts.action,
    lock,
    undone: whyUndone(context, node.name, facts.guests),
    isKubernetesDrainLate: context.workloads?.isDrainLate() ?? false,
    hasBackupDelay: hasBackupDelay(facts),
  });
  const outcome = { name: node.name, step, facts, readTime: inventory.proxmoxTime };
  storeBackupDelay(context, nextBackupDelay(scratch.backupDelay, outcome));
  return { step, facts, inventory, lockTime: lock?.kind === 'Taken' ? lock.time : undefined };
}

/** Keeps the delay, and warns once when a window ends that was lost to a backup job. */
function storeBackupDelay({ scratch, record, announce }: MaintenanceContext, delay: BackupDelay): void {
  const endsWindow = delay.hasWindowEnded && !scratch.backupDelay?.hasWindowEnded;
  const warning = endsWindow && describeLostWindow(delay, record.status);
  if (warning) announce.lostWindow(warning);
  scratch.backupDelay = delay;
}

/** Returns the requeue delay for a wait. It is longer outside the windows, and if the wait's end triggers a reconcile. */
export function requeueDelayFor(context: MaintenanceContext, why: Wait | undefined): number {
  const { record, clock } = context;
  // A complete drain keeps its warning against a power-off up to date.
  if (whyHarmed(context) && why?.reason !== 'Drained') return HARMED_POLL_MS;
  if (why?.reason === 'Suspended') return IDLE_POLL_MS;
  const window = windowState(record.object.spec.windows, clock.now());
  return window.kind === 'Closed' ? Math.min(IDLE_POLL_MS, window.opens - clock.now()) : WAITING_POLL_MS;
}

export async function takeNodeStep(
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
      const timedNode = withDrainTime(node, facts.unreadable !== undefined && state === 'Draining', now);
      const wasRead = facts.unreadable === undefined && facts.pause === undefined;
      // A risk leaves a drain complete and ready, so only the entry's reason tells a command to warn.
      const warning = why.reason === 'Drained' ? facts.powerOffWarning : undefined;
      if (warning && warning.reason !== node.reason) context.announce.unsafePowerOff(warning);
      const entry = {
        ...inState(timedNode, state, now, { why: warning ?? why, guests, notes }),
        ...(!wasRead && guestsOf(node)),
      };
      return await report(context, { why, entry, requeueMs: requeueDelayFor(context, why) });
    }
    case 'ReturnToService': {
      const { why } = step;
      dropPendingMoves(context, describeObstacle(why));
      const restingNode = withDrainTime(node, false, now);
      if (
        why.reason === 'OutsideWindow' &&
        record.status.turn?.node === name &&
        hasAbsentTiedGuests(homesOf(record.status), name, inventory.cluster)
      )
        return await advance(
          context,
          inState(restingNode, 'Returning', now),
          `${why.cause} The tied guests of ${name} return to it.`,
        );
      const entry = inState(restingNode, 'Waiting', now, { why });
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
        : await abandonNode(context, name);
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
  const timedNode = withDrainTime(starts ? reset : node, !hasBackupDelay(facts), now);
  const why = whyIdle(context, name, facts, inventory);
  const entry = inState(timedNode, 'Draining', now, { why, guests, notes });
  context.scratch.leaving = guests;
  context.scratch.drainNotes = notes;
  function noteHomes(stored: Homes): Homes {
    const { spec } = context.record.object;
    const homes = starts && returnsAllGuests(spec) ? withLeavers(stored, name, guests) : stored;
    return facts.drain
      ? withPlannedMoves(homes, { spec, node: name }, facts.drain, tiesIgnoredForGood(context))
      : homes;
  }
  const message = `${name} is being drained, guests left: ${guests.length}.`;
  const requeueMs = await report(context, {
    node: name,
    // A backup may take hours, and must not stall the drain.
    why: facts.isBackupRunning && !why?.stalled ? undefined : why,
    entry,
    change: ({ reboot: __, ...status }) => updateHomes(noteHomes)(status),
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
  const delay = drainWait
    ? { why: drainWait.why, requeueMs: REBOOT_POLL_MS }
    : await requestReboot(context, {
        node,
        inventory,
        shutDown: facts.shutDown,
        shutDownReasons: facts.shutDownReasons ?? new Map(),
        networkNotes: facts.networkNotes ?? [],
        lockTime,
      });
  if (!delay) return await reportWork(context, { node: node.name, requeueMs: REBOOT_POLL_MS });
  const { why, requeueMs } = delay;
  const entry = inState(node, node.state, context.clock.now(), { why });
  return await report(context, { node: node.name, why, entry, requeueMs });
}

/** Waits for in-flight migrations, and fails the node if its drain has timed out. */
export async function awaitMigrations(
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
  const timedNode = withDrainTime(node, !whyPaused(context.record.object, now), now);
  const timeout = checkDrainTimeout(timedNode, timeoutOf(spec, 'drain'), now);
  if (timeout) {
    dropPendingMoves(context, timeout.message);
    const vmids = migrations.map(({ vmid }) => vmid);
    const flightNote = vmids.length > 0 ? ` Migrations in flight: ${abbreviateList(vmids)}.` : '';
    return await failNode(context, node, { ...timeout, message: timeout.message + flightNote });
  }
  // After a restart, the last count stands until the next plan.
  const { leaving: guests, drainNotes } = context.scratch;
  const notes = drainNotes ?? present([node.reason === undefined && node.message]);
  const wait = migrations.length === 0 ? context.migrations.scratch.run?.wait : undefined;
  const why: Wait | undefined = wait && { ...wait, reason: 'Maintaining' };
  const entry = {
    ...inState(timedNode, 'Draining', now, { ...(guests && { guests }), why, notes }),
    ...(!guests && guestsOf(node)),
  };
  return await reportWork(context, { node: node.name, entry, requeueMs });
}

/**
 * Abandons the work on a node, so that the maintenance continues with the others.
 *
 * @param entry The node's new entry. Without one, the node leaves the status.
 */
export async function abandonNode(
  context: MaintenanceContext,
  name: string,
  entry?: MaintainedNode,
): Promise<number> {
  context.host.releaseCluster();
  await context.record.store(({ reboot: _, nodes = [], ...stored }) => {
    const status = { ...withoutTurn(stored), nodes: nodes.filter((node) => node.name !== name) };
    return updateHomes(withoutPromises)(entry ? withNode(status, entry) : status);
  });
  return IMMEDIATE_REQUEUE_MS;
}
