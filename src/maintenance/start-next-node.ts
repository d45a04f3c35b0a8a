import type { MaintainedNode } from '../api/generated/node-maintenance.ts';
import { rebootsNodes } from '../api/maintenance-actions.ts';
import { untilTime, type Wait } from '../api/wait.ts';
import { present } from '../lib/text/listing.ts';
import type { Inventory } from '../proxmox/inventory/inventory.ts';
import { whyPaused } from './drain/node-facts.ts';
import { withoutGate } from './gates/gate-outcome.ts';
import { whyUnfinished } from './hold/reboot-lock.ts';
import { filterHomes, type GuestHome, hasAbsentTiedGuests, homesOf } from './homes/guest-homes.ts';
import { withoutLastRound } from './homes/last-round.ts';
import { refreshPreview, renewBlockedPreview } from './preview/refresh-preview.ts';
import { recordEarlyBoot, recordOutsideBoots } from './reboot/early-boots.ts';
import { beginTurn, withoutTurn } from './reboot/turn-record.ts';
import { returnStateOf } from './return/return-state.ts';
import { claimReturn } from './return/return-waits.ts';
import { type Candidates, findCandidates } from './select/candidates.ts';
import {
  IDLE_POLL_MS,
  type MaintenanceContext,
  timeoutOf,
  WAITING_POLL_MS,
} from './state/maintenance-context.ts';
import { whyDefective, withoutDefectCheck } from './state/node-defects.ts';
import { entryOf, inState, interruptedReturn, withNode } from './state/node-entries.ts';
import { advance, report } from './status/report.ts';
import { decide, requeueDelayFor, takeNodeStep } from './work-on-node.ts';

/** Chooses what a maintenance does while no node has its turn. */

/** Starts the maintenance of the first waiting node that is not blocked. */
export async function startNextNode(context: MaintenanceContext, inventory: Inventory): Promise<number> {
  const { record, clock } = context;
  context.scratch.departures = [];
  context.scratch.mayLock = await context.proxmox.mayLockReboots(context.signal);
  const candidates = await findCandidates(context, inventory);
  for (const node of record.status.nodes ?? [])
    if (node.state === 'Waiting' && entryOf(candidates, node.name)?.state === 'Done')
      await recordEarlyBoot(context, node, inventory);
  const returnNode = interruptedReturn(candidates);
  const isOver = candidates.waiting.length === 0 && candidates.why === undefined && !returnNode;
  await record.store((stored) => {
    // A passed gate counts only for its turn, which an interrupted return continues.
    const status = returnNode ? stored : withoutGate(stored);
    const reading = { cluster: inventory.cluster, now: clock.now() };
    return {
      ...withoutLastRound({ ...record.object, status }, candidates.waiting, reading),
      nodes: isOver ? candidates.nodes.map(withoutDefectCheck) : candidates.nodes,
    };
  });
  await recordOutsideBoots(context, inventory);
  await refreshPreview(context, candidates, inventory);
  const lockWait = await whyUnfinished(context, inventory);
  let firstWait = lockWait ?? candidates.why ?? whyDefective(record.object, context.host.terms);
  const resumeMs = firstWait ? undefined : await continueReturn(context, candidates, inventory);
  if (resumeMs !== undefined) return resumeMs;
  for (const node of candidates.waiting) {
    const decision = await decide(context, node, inventory);
    await renewBlockedPreview(context, candidates, node, decision, inventory);
    const { step, facts } = decision;
    if (step.kind !== 'Wait') return await takeNodeStep(context, node, decision);
    const { why } = step;
    if (releasesTiedGuests(context, node, why, inventory))
      return await resumeReturn(context, node, inventory);
    const entry = inState(node, 'Waiting', clock.now(), { why, guests: facts.guests });
    await record.store((status) => withNode(status, entry));
    if (!firstWait || (why.stalled && !firstWait.stalled)) firstWait = why;
    // A shorter turn may still fit into the window. The drain was planned only if the window is open.
    const isTurnTooLong = why.reason === 'OutsideWindow' && facts.drain !== undefined;
    if (facts.unreadable === undefined && !isTurnTooLong && !NODE_SPECIFIC_REASONS.includes(why.reason))
      break;
  }
  if (lockWait) return await report(context, { why: firstWait, requeueMs: WAITING_POLL_MS });
  const requeueMs =
    candidates.waiting.length > 0 || firstWait ? requeueDelayFor(context, firstWait) : IDLE_POLL_MS;
  return await report(context, { why: firstWait, requeueMs });
}

/** Whether an interrupted drain has just turned out not to fit the rest of the window, so that its tied guests return now. */
function releasesTiedGuests(
  { record }: MaintenanceContext,
  { name, reason }: MaintainedNode,
  why: Wait,
  { cluster }: Inventory,
): boolean {
  return (
    rebootsNodes(record.object.spec.action) &&
    why.reason === 'OutsideWindow' &&
    reason !== 'OutsideWindow' &&
    hasAbsentTiedGuests(homesOf(record.status), name, cluster)
  );
}

/** Continues the return that has to end before another turn begins, if there is one. Returns the requeue delay then. */
async function continueReturn(
  context: MaintenanceContext,
  candidates: Candidates,
  inventory: Inventory,
): Promise<number | undefined> {
  const { record, clock, scratch } = context;
  const { spec } = record.object;
  if (!rebootsNodes(spec.action)) return undefined;
  const returnNode = interruptedReturn(candidates);
  const pause = whyPaused(record.object, clock.now(), returnNode ? 0 : timeoutOf(spec, 'reboot'));
  if (!pause) scratch.returnTimers.isOverUntilWindow = false;
  const outsideWindow =
    pause?.reason === 'OutsideWindow' && nodeReturningOutsideWindow(context, candidates, inventory);
  const node = pause ? outsideWindow : returnNode;
  if (node) return await resumeReturn(context, node, inventory);
  return returnNode && (await report(context, { why: pause, requeueMs: requeueDelayFor(context, pause) }));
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

/** How long policies may migrate once a return has given way to the relief of a node. */
const RELIEF_MS = 900_000;

/**
 * Returns the node whose guests return although no turn may begin for lack of a window. That happens after a stop or a
 * failure has interrupted their return, and only once until the next window.
 */
function nodeReturningOutsideWindow(
  context: MaintenanceContext,
  candidates: Candidates,
  inventory: Inventory,
): MaintainedNode | undefined {
  if (context.scratch.returnTimers.isOverUntilWindow) return undefined;
  const { status } = context.record;
  // A new process does not know that the return is over, and each further attempt would restart a container.
  const hasAttemptLeft = ({ vmid }: GuestHome) =>
    !status.cooldowns?.some((cooldown) => cooldown.vmid === vmid && cooldown.failures > 1);
  const returnNode = interruptedReturn(candidates);
  if (returnNode && returnStateOf(context, returnNode, inventory, 'Reboot').absent.some(hasAttemptLeft))
    return returnNode;
  const homes = filterHomes(homesOf(status), hasAttemptLeft);
  return candidates.waiting.find(({ name }) => hasAbsentTiedGuests(homes, name, inventory.cluster));
}

/** Continues an interrupted return, or begins that of a half-drained node's tied guests, once nothing is in its way. */
async function resumeReturn(
  context: MaintenanceContext,
  { reason, ...node }: MaintainedNode,
  inventory: Inventory,
): Promise<number> {
  const reliefEnd = Date.parse(node.since) + RELIEF_MS;
  if (reason === 'NodeBusy' && node.state === 'Done' && context.clock.now() < reliefEnd) {
    const why: Wait = {
      reason,
      cause: 'The return has long waited for a backup job, so policies may first relieve a full node.',
      until: untilTime(reliefEnd, (time) => `The return goes on at ${time}.`),
    };
    return await report(context, { why, requeueMs: WAITING_POLL_MS });
  }
  const wait = await claimReturn(context, node.name, inventory);
  if (wait) return await report(context, wait);
  // The record of the turn tells a half-drained node from a rebooted one.
  const { turn } = context.record.status;
  if (node.state === 'Waiting' && (turn?.node !== node.name || turn.hasBooted))
    await beginTurn(context, node.name, inventory);
  if (node.state === 'Done' && turn?.node === node.name && !turn.hasBooted)
    await context.record.store(withoutTurn);
  const notes = node.state === 'Done' ? present([node.message]) : [];
  const entry = inState(node, 'Returning', context.clock.now(), { notes });
  return await advance(context, entry, `The return to ${node.name} goes on.`);
}
