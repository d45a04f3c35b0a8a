import type { MaintainedNode, RebootIntent } from '../../api/generated/node-maintenance.ts';
import { untilEvent, untilTime, type Wait } from '../../api/wait.ts';
import type { Cluster, Guest } from '../../balancing/model/cluster.ts';
import { isOperatorError } from '../../lib/errors.ts';
import { ifNodeResponds, isLocalOrForbidden } from '../../lib/local-error.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import { asSentence } from '../../lib/text/sentence.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { sendOnce } from '../../migrations/send-once.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { readPreRebootFacts } from '../drain/node-facts.ts';
import { acquireHold } from '../hold/hold-parts.ts';
import { holdLock, WITHOUT_LOCK } from '../hold/reboot-lock.ts';
import { nextStep } from '../state/before-reboot.ts';
import { type MaintenanceContext, REBOOT_POLL_MS, WAITING_POLL_MS } from '../state/maintenance-context.ts';
import { withoutLastReboot } from '../state/node-defects.ts';
import { inState, withNode } from '../state/node-entries.ts';
import { whyNotProven } from '../status/harm.ts';
import { storeRefusal } from '../status/report.ts';
import { readBaseline } from './baseline.ts';
import { nextSlot } from './reboot-slot.ts';
import { explainShutdowns } from './shutdown-note.ts';
import { withoutTurn } from './turn-record.ts';

/** The request timeout. It is long because the node's daemon queues requests. */
export const REQUEST_TIMEOUT_MS = 60_000;
/**
 * How long a requested reboot takes to show in the Proxmox API. The operator waits this long after taking the
 * cluster-wide reboot lock, so that it notices any other reboot that was requested just before.
 */
const SHUTDOWN_VISIBLE_MS = 10_000;
/**
 * The maximum time that a reconcile sleeps until the node's reboot time slot opens (see `reboot-slot.ts`).
 * Sleeping is more reliable than requeueing: a new reconcile with slow API reads could miss every slot.
 */
const MAX_SLOT_WAIT_MS = 60_000;
const SLOT_POLL_MS = 2_000;
/**
 * The tolerated clock difference. The `Date` header has whole seconds, and the endpoints' clocks may differ.
 */
const CLOCK_TOLERANCE_MS = 10_000;

interface RebootRequest {
  readonly node: MaintainedNode;
  readonly inventory: Inventory;
  /** The guests that the reboot may shut down. */
  readonly shutDown: readonly number[];
  /** Why each of those guests does not move, as a phrase. */
  readonly shutDownReasons: ReadonlyMap<number, string>;
  /** The network changes that the boot activates, which the reboot's Event and the node's entry name. */
  readonly networkNotes: readonly string[];
  /** When the reboot lock was last written, by Proxmox's clock. Undefined without the privilege for it. */
  readonly lockTime: number | undefined;
}

/** Why no request was sent, and when to try again. */
interface Postponed {
  readonly why: Wait;
  readonly requeueMs: number;
}

interface Turn {
  readonly proxmoxTime: number;
  /** The monotonic time after which no request may be sent. */
  readonly deadline: number;
}

interface Intent extends Pick<Turn, 'deadline'> {
  readonly reboot: RebootIntent;
  /** The node's new entry for `status.nodes`, in the state `Rebooting`. */
  readonly entry: MaintainedNode;
  /** What the entry and the reboot's Event say about the reboot's effects. */
  readonly notes: readonly string[];
}

/**
 * Waits until the node may reboot, records the intent in `status.reboot`, runs the preflight check and sends
 * one reboot request. The intent is recorded only after the wait, because an operator that finds an intent
 * after restarting must assume that the request was sent.
 */
export async function requestReboot(
  context: MaintenanceContext,
  request: RebootRequest,
): Promise<Postponed | undefined> {
  const { clock, record } = context;
  const { node, shutDown } = request;
  const { name } = node;
  const entry = await withKernelsBefore(context, node);
  const baseline = await readBaseline(context, name, request.inventory.cluster);
  const turn = await awaitTurn(context, request);
  if ('why' in turn) return turn;
  const { reboot: before, preview } = record.status;
  const shutdowns = { node: name, reasons: request.shutDownReasons, preview };
  const notes = present([...request.networkNotes, explainShutdowns(shutdowns, request.inventory.cluster)]);
  const why = await send(context, request, {
    reboot: {
      node: name,
      identity: context.identity,
      intentTime: formatTime(turn.proxmoxTime),
      requests: before?.node === name ? before.requests + 1 : 1,
      ...baseline,
      ...(shutDown.length > 0 && { guests: shutDown }),
    },
    entry: inState({ ...entry, rebootTime: formatTime(clock.now()) }, 'Rebooting', clock.now(), { notes }),
    notes,
    deadline: turn.deadline,
  });
  const mayLast = why?.reason === 'ClusterHeld' || why?.reason === 'NodeUnavailable';
  return why && { why, requeueMs: mayLast ? WAITING_POLL_MS : REBOOT_POLL_MS };
}

/**
 * Waits until the reboot lock is `SHUTDOWN_VISIBLE_MS` old. If the credentials cannot take the lock, waits
 * until the node's time slot opens instead.
 */
async function awaitTurn(
  { proxmox, clock, signal, random }: MaintenanceContext,
  { node, inventory, lockTime }: RebootRequest,
): Promise<Turn | Postponed> {
  if (lockTime !== undefined) {
    const ageMs = Math.max(0, inventory.proxmoxTime - lockTime);
    if (ageMs < SHUTDOWN_VISIBLE_MS) await clock.sleep(SHUTDOWN_VISIBLE_MS - ageMs, signal);
    return { proxmoxTime: await proxmox.readTime(signal), deadline: Number.POSITIVE_INFINITY };
  }
  const members = inventory.cluster.nodes.map(({ name }) => name);
  const giveUpAt = clock.monotonic() + MAX_SLOT_WAIT_MS;
  for (;;) {
    const readAt = clock.monotonic();
    const proxmoxTime = await proxmox.readTime(signal);
    const { opens, closes } = nextSlot(node.name, members, proxmoxTime);
    const waitMs = opens - proxmoxTime;
    if (waitMs <= 0) return { proxmoxTime, deadline: readAt + closes - proxmoxTime };
    if (readAt + waitMs > giveUpAt) {
      const cause = `${node.name} reboots in its time slot,`;
      const until = untilTime(opens, (time) => `at ${time}.`);
      // The interval is random, because a fixed one could miss every slot on the simulator's faster clock.
      const pollMs = REBOOT_POLL_MS * (1 + 2 * random());
      const requeueMs = Math.min(pollMs, Math.max(0, waitMs - MAX_SLOT_WAIT_MS) + SLOT_POLL_MS);
      return { why: { reason: 'Maintaining', cause, until }, requeueMs };
    }
    await clock.sleep(Math.min(waitMs, SLOT_POLL_MS), signal);
  }
}

/** Returns the node's entry with its present kernels, and without what its last reboot has left there. */
async function withKernelsBefore(
  { proxmox, signal, record }: MaintenanceContext,
  node: MaintainedNode,
): Promise<MaintainedNode> {
  const { onlyIf = 'KernelOutdated' } = record.object.spec;
  const reading = proxmox.readKernels(node.name, signal);
  // The kernel versions are required only if the reboot is for a new kernel.
  const kernels = onlyIf === 'KernelOutdated' ? await reading : await ifNodeResponds(reading);
  return {
    ...withoutLastReboot(node),
    ...(kernels && { kernelBefore: kernels.running, kernelInstalled: kernels.newest }),
  };
}

/** Sends the reboot request at most once. Returns the reason if it was not sent. */
async function send(
  context: MaintenanceContext,
  request: RebootRequest,
  intent: Intent,
): Promise<Wait | undefined> {
  const { record, proxmox, clock, announce } = context;
  const { node, shutDown, inventory, lockTime } = request;
  const { reboot, entry, notes, deadline } = intent;
  const { name } = node;
  const { reboot: before, turn } = record.status;
  const isInSlot = () => clock.monotonic() < deadline;
  const restartsByHa = movedByHa(name, shutDown, inventory.cluster).some(({ type }) => type === 'lxc');
  const haRestart = restartsByHa && entry.rebootTime !== undefined && { haRestartTime: entry.rebootTime };
  let why: Wait | undefined;
  const response = await sendOnce(context, {
    timeoutMs: REQUEST_TIMEOUT_MS,
    storeIntent: () =>
      record.store((status) => ({
        ...withNode(withoutTurn(status), entry),
        node: name,
        reboot,
        ...haRestart,
      })),
    async preflight() {
      why = await preflight(context, request, reboot);
      return why === undefined;
    },
    send: (signal, maySend) => proxmox.rebootNode(name, signal, () => maySend() && isInSlot()),
    async onNotSent() {
      context.scratch.unsentIntentTime = reboot.intentTime;
      let isOurs = true;
      await record.storeWithRetry((status) => {
        const { reboot: stored, ...rest } = status;
        // Roll back only our own intent. If this process was paused for a long time, another leader may have
        // requested a reboot in the meantime.
        isOurs = stored?.intentTime === reboot.intentTime;
        return isOurs
          ? { ...withNode(rest, node), ...(before && { reboot: before }), ...(turn && { turn }) }
          : status;
      });
      // Rewrite the lock without the reboot, because the request was never sent.
      if (isOurs && lockTime !== undefined) await holdLock(context, name, inventory);
    },
  }).catch((error: unknown) => {
    if (isInSlot() || !isOperatorError(error, 'LeadershipUncertain')) throw error;
    return { kind: 'MissedSlot' } as const;
  });
  switch (response.kind) {
    case 'Accepted': {
      const sentences = [
        describeReboot(name, shutDown, inventory.cluster),
        ...notes,
        lockTime === undefined && WITHOUT_LOCK,
      ];
      announce.reached(name, 'Rebooting', present(sentences).join(' '));
      return undefined;
    }
    case 'Refused':
      await storeRefusal(
        context,
        entry,
        `Proxmox rejected the request to reboot ${name}: ${response.message}`,
        // The reboot's record stays for a retry, but its guests have not gone down.
        (status) => ({ ...status, reboot: { ...reboot, ...(reboot.guests && { running: reboot.guests }) } }),
      );
      return undefined;
    case 'Dropped':
      return why;
    case 'MissedSlot':
      return {
        reason: 'Maintaining',
        cause: `The preflight check of ${name} took longer than its time slot.`,
        until: untilEvent('It is repeated in the next one.'),
      };
    case 'Unknown':
      context.logger.warn(
        { node: name, detail: response.message },
        'Got no response to a reboot request; watching the node instead of repeating it',
      );
      return undefined;
  }
}

/**
 * Reads the cluster's state again, and returns the reason against rebooting now, if any. The reboot requires
 * that:
 * - this maintenance still holds the reboot lock, and the lock records the reboot;
 * - the inventory was read after the intent was recorded, and the cluster has quorum;
 * - the node still needs the reboot and is still drained;
 * - nothing blocks the shutdown, such as a risk to quorum, Ceph or Kubernetes;
 * - the boot activates no network change that has not been named;
 * - no watched guest is harmed, in doubt, or too new on the node that booted last;
 * - only the guests in `status.reboot.guests` are shut down;
 * - the Kubernetes nodes among those guests are still cordoned and empty;
 * - the node itself lists no other running guest.
 */
async function preflight(
  context: MaintenanceContext,
  request: RebootRequest,
  reboot: RebootIntent,
): Promise<Wait | undefined> {
  const { node, shutDown, lockTime } = request;
  const changeWait: Wait = {
    reason: 'Maintaining',
    cause: `${node.name} is checked again, because something changed just before its reboot.`,
    until: untilEvent('That takes a few seconds.'),
  };
  if (lockTime !== undefined) {
    const lock = await holdLock(context, node.name, request.inventory, reboot);
    if (lock.kind !== 'Taken') return lock.kind === 'Forbidden' ? changeWait : lock.why;
  }
  const inventory = await context.migrations.readInventory(context.signal, context.ended);
  if (inventory.proxmoxTime < Date.parse(reboot.intentTime) - CLOCK_TOLERANCE_MS) {
    const cause = `Proxmox sent outdated responses, so ${node.name} does not reboot:`;
    return { reason: 'DataIncomplete', cause, advice: "check the nodes' clocks and any caching proxy." };
  }
  if (!inventory.quorate) {
    const until = untilEvent('The reboot waits until it is back.');
    return { reason: 'NotQuorate', cause: 'The cluster has lost its quorum.', until };
  }
  const facts = await readPreRebootFacts(context, node, inventory);
  const step = nextStep(node, facts, context.clock.now());
  if (step.kind !== 'Reboot') return step.kind === 'Wait' ? step.why : changeWait;
  if (!facts.shutDown.every((vmid) => shutDown.includes(vmid))) return changeWait;
  if (facts.networkNotes?.some((note) => !request.networkNotes.includes(note))) return changeWait;
  const unproven = await whyNotProven(context, node.name, inventory);
  const movedVmids = movedByHa(node.name, facts.shutDown, inventory.cluster).map(({ vmid }) => vmid);
  return (
    unproven ??
    (await acquireHold(context, facts))?.why ??
    (await whyNotEmpty(context, node.name, [...facts.shutDown, ...movedVmids]))
  );
}

/**
 * Asks the node which guests run, because the cluster's statistics miss a guest that has just started without a task.
 *
 * @param expected The VMIDs of the running guests that the decision to reboot has allowed for.
 */
async function whyNotEmpty(
  { proxmox, signal }: MaintenanceContext,
  node: string,
  expected: readonly number[],
): Promise<Wait | undefined> {
  try {
    const otherVmids = (await proxmox.readRunningGuests(node, signal)).filter(
      (vmid) => !expected.includes(vmid),
    );
    if (otherVmids.length === 0) return undefined;
    return {
      reason: 'Maintaining',
      cause: `${node} runs guests that the cluster's statistics do not show yet: ${abbreviateList(otherVmids)}.`,
      until: untilEvent('Its drain goes on once they do.'),
    };
  } catch (error) {
    if (!isLocalOrForbidden(error)) throw error;
    return {
      reason: 'NodeUnavailable',
      cause: asSentence(`${node} does not reboot, because its guests could not be listed: ${error.message}`),
      until: untilEvent('That is tried again until it succeeds.'),
      advice: `If it lasts, run \`qm list\` and \`pct list\` on ${node}, and repair what they report.`,
    };
  }
}

/** Returns the guests that HA evacuates while their node shuts down. */
function movedByHa(node: string, shutDown: readonly number[], { guests }: Cluster): readonly Guest[] {
  return guests.filter(
    (guest) =>
      guest.node === node && guest.ha && guest.status !== 'stopped' && !shutDown.includes(guest.vmid),
  );
}

/** Describes a reboot, including the guests that it shuts down and those that HA evacuates first. */
export function describeReboot(node: string, shutDown: readonly number[], cluster: Cluster): string {
  const movedGuests = movedByHa(node, shutDown, cluster);
  const more = present([
    shutDown.length > 0 && `shuts down guests that cannot leave: ${abbreviateList(shutDown)}`,
    movedGuests.length > 0 &&
      `relies on HA to move guests away first: ${abbreviateList(movedGuests.map(({ vmid }) => vmid))}`,
  ]);
  return more.length === 0 ? `${node} is empty and reboots.` : `${node} reboots, and ${more.join('; it ')}.`;
}
