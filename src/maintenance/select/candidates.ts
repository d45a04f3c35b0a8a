import { isComplete } from '../../api/condition-updates.ts';
import { isDisposableDraft } from '../../api/draft.ts';
import type { MaintainedNode, NodeMaintenanceSpec } from '../../api/generated/node-maintenance.ts';
import { rebootsNodes } from '../../api/maintenance-actions.ts';
import { entryState } from '../../api/node-states.ts';
import { isSuspended } from '../../api/suspension.ts';
import { announcedOrder } from '../../api/turn-order.ts';
import type { Wait } from '../../api/wait.ts';
import { unmatched } from '../../balancing/diagnostics/unmatched-exclusions.ts';
import { memoryDemandBytes } from '../../balancing/load/load.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { compareNames } from '../../balancing/model/order.ts';
import { sumBy } from '../../lib/collections.ts';
import { ifNodeResponds } from '../../lib/local-error.ts';
import { isLiteralGlob, matchesAnyGlob } from '../../lib/text/glob.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { lastOpening } from '../../policy/windows.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { NodeKernels } from '../../proxmox/nodes/reboot.ts';
import { listedBootTime } from '../../proxmox/responses/node-status.ts';
import { absentGuests, guestsDueToReturn } from '../homes/guest-homes.ts';
import { adviseOnNodes, type NodesSource, nodesSourceOf } from '../state/advice.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';
import { entryOf, inState, MAX_NODES } from '../state/node-entries.ts';
import { isAllowedOffline } from '../state/offline-nodes.ts';
import { describeTriedKernel, hasTriedKernel, hasUntriedKernel } from '../state/tried-kernels.ts';

/** The result of checking which nodes still need maintenance. */
export interface Candidates {
  /** The nodes that still await maintenance, in the order of their turns. */
  readonly waiting: readonly MaintainedNode[];
  /**
   * All nodes that the spec selects, sorted by name, followed by finished nodes that it no longer selects.
   */
  readonly nodes: readonly MaintainedNode[];
  /** A problem with `spec.nodes`, or the reason why a node's state is unknown. */
  readonly why: Wait | undefined;
}

export async function findCandidates(context: MaintenanceContext, inventory: Inventory): Promise<Candidates> {
  const { record, clock } = context;
  const { spec, status = {} } = record.object;
  const names = inventory.cluster.nodes.map(({ name }) => name).sort(compareNames);
  const selectedNames = names.filter((name) => matchesAnyGlob(spec.nodes, name));
  const keptNames = selectedNames.slice(0, MAX_NODES);
  const now = clock.now();
  const unreadNames: string[] = [];
  const awaitedHomes = isComplete(status)
    ? []
    : absentGuests(guestsDueToReturn(record.object), inventory.cluster).map(({ home }) => home);
  const entries = await Promise.all(
    keptNames.map(async (name): Promise<MaintainedNode> => {
      const storedEntry: MaintainedNode = entryOf(status, name) ?? {
        name,
        state: 'Waiting',
        since: formatTime(now),
      };
      // Clear the message of a node that was skipped as offline, because the node may be back online.
      const entry =
        entryState(storedEntry) === 'SkippedOffline' ? inState(storedEntry, 'Waiting', now) : storedEntry;
      if (entry.state !== 'Waiting' && entry.state !== 'Done') return entry;
      if (isAllowedOffline(spec, name, inventory))
        return inState(entry, 'Waiting', now, { notes: [describeOff(name)] });
      const needsAction = await ifNodeResponds(isDue(context, entry, inventory));
      if (needsAction === undefined) {
        if (mayBeDueAgain(spec, entry, inventory)) unreadNames.push(name);
        return entry;
      }
      const note = describeSkippedKernel(context, name);
      if (note !== undefined) return inState(entry, 'Done', now, { notes: [note] });
      const state = needsAction ? 'Waiting' : 'Done';
      if (entry.state === state) return entry;
      // Somebody else may have rebooted a half-drained node, whose guests then have yet to return.
      const isInterrupted = state === 'Done' && awaitedHomes.includes(name);
      return { ...inState(entry, state, now), ...(isInterrupted && { reason: 'GuestsLeft' }) };
    }),
  );
  // Keep finished nodes that `spec.nodes` no longer selects, because a later edit may select them again.
  const formerNodes = (status.nodes ?? []).filter(
    ({ name, state }) => state === 'Done' && names.includes(name) && !keptNames.includes(name),
  );
  const waitingNodes = entries.filter((entry) => entryState(entry) === 'Waiting');
  const source = nodesSourceOf(context.host.terms.program, record.object);
  return {
    waiting: inTurnOrder(waitingNodes, inventory.cluster, announcedOrder(record.object)),
    nodes: [...entries, ...formerNodes].slice(0, MAX_NODES),
    why:
      whyNoNode(spec.nodes, names, source) ??
      whyTooMany(selectedNames, source) ??
      (waitingNodes.length > 0 || isSuspended(record.object) ? undefined : whyUnknown(unreadNames)),
  };
}

/** Whether the maintenance only previews a command's round. Such a draft has no record of earlier reboots. */
export function isCommandDraft({ record, host }: MaintenanceContext): boolean {
  return isDisposableDraft(record.object) || host.terms.program === 'cslb';
}

/** Says why `--only-if KernelOutdated` skips a node whose kernels `isDue` has just read. Undefined if it does not. */
function describeSkippedKernel(context: MaintenanceContext, node: string): string | undefined {
  const kernels = context.scratch.kernels.get(node)?.kernels;
  const isSkipped =
    kernels && isCommandDraft(context) && hasTriedKernel(context.peers.reboots(), node, kernels);
  return isSkipped ? describeTriedKernel(node, kernels) : undefined;
}

/**
 * Sorts nodes as they were announced. Other nodes follow by their guests' total memory, smallest first, so that guests
 * move as rarely as possible.
 */
export function inTurnOrder<T extends { readonly name: string }>(
  nodes: readonly T[],
  { guests }: Cluster,
  announced: readonly string[],
): readonly T[] {
  const runningOn = Map.groupBy(
    guests.filter(({ status }) => status !== 'stopped'),
    ({ node }) => node,
  );
  const memoryOn = ({ name }: T) => sumBy(runningOn.get(name) ?? [], memoryDemandBytes);
  const rankOf = ({ name }: T) => (announced.includes(name) ? announced.indexOf(name) : announced.length);
  return nodes.toSorted(
    (one, other) =>
      rankOf(one) - rankOf(other) || memoryOn(one) - memoryOn(other) || compareNames(one.name, other.name),
  );
}

/**
 * Whether a finished node may need another reboot. Used if the node cannot be queried. An offline node needs
 * no reboot for a new kernel, because it cannot have installed one.
 */
function mayBeDueAgain(
  { onlyIf, bootedBefore = '' }: NodeMaintenanceSpec,
  { name, since }: MaintainedNode,
  { cluster }: Inventory,
): boolean {
  if (onlyIf === 'BootedBefore') return Date.parse(since) < Date.parse(bootedBefore);
  return cluster.nodes.some((node) => node.name === name && node.availability === 'Online');
}

function whyUnknown(names: readonly string[]): Wait | undefined {
  const [name] = names.toSorted(compareNames);
  if (name === undefined) return undefined;
  const cause = `Could not read whether ${name} needs a reboot:`;
  const advice = `check \`pvesh get /nodes/${name}/status\` and \`pvesh get /nodes/${name}/apt/versions\`.`;
  return { reason: 'NodeUnavailable', cause, advice };
}

function describeOff(node: string): string {
  return `${node} is off, which spec.nodesThatMayBeOff allows, and is maintained when it is back. If it never will be, remove it from the cluster, which cannot be undone: \`pvecm delnode ${node}\`.`;
}

/** Whether the node still needs the maintenance's action. Throws if the node cannot be read. */
export async function isDue(
  context: MaintenanceContext,
  node: MaintainedNode,
  { cluster }: Inventory,
): Promise<boolean> {
  const { action, onlyIf = 'KernelOutdated', maxUptime, windows } = context.record.object.spec;
  if (!rebootsNodes(action)) return true;
  const uptimeSeconds = cluster.nodes.find(({ name }) => name === node.name)?.uptimeSeconds ?? 0;
  if (maxUptime !== undefined && uptimeSeconds > Number.parseInt(maxUptime, 10) * DAY_SECONDS) return true;
  switch (onlyIf) {
    case 'Always':
      return node.doneTime === undefined;
    case 'BootedBefore':
      return await hasBootedBefore(context, node.name);
    case 'EachWindow': {
      const now = context.clock.now();
      // Use the node's boot time too, so that a manual reboot in this maintenance window counts as done.
      const doneTime = Math.max(
        Date.parse(node.doneTime ?? '') || 0,
        listedBootTime(uptimeSeconds, now) ?? 0,
      );
      return doneTime < (lastOpening(windows, now) ?? 0);
    }
    case 'KernelOutdated':
      return hasUntriedKernel(await readKernels(context, node.name, uptimeSeconds), node);
  }
}

/**
 * Whether the node last booted before `spec.bootedBefore`. Returns false while that time is in the future,
 * because the node would otherwise reboot repeatedly until then.
 */
async function hasBootedBefore(
  { record, proxmox, signal }: MaintenanceContext,
  node: string,
): Promise<boolean> {
  const time = Date.parse(record.object.spec.bootedBefore ?? '');
  const { bootTime, proxmoxTime } = await proxmox.readPower(node, time, signal);
  return bootTime < time && time <= proxmoxTime;
}

const DAY_SECONDS = 86_400;

/**
 * Whether the node booted its old kernel although a newer one was installed. The API does not report kernel
 * pinning, so this is the only way to detect it.
 */
export function bootedOldKernel({ kernelBefore, kernelAfter, kernelInstalled }: MaintainedNode): boolean {
  return kernelAfter !== undefined && kernelAfter === kernelBefore && kernelAfter !== kernelInstalled;
}

/** How long a node's kernel versions are cached. */
const MAX_KERNEL_CACHE_AGE_MS = 540_000;

async function readKernels(
  { proxmox, signal, scratch, clock }: MaintenanceContext,
  node: string,
  uptimeSeconds: number,
): Promise<NodeKernels> {
  const cacheEntry = scratch.kernels.get(node);
  if (cacheEntry) {
    const ageMs = clock.monotonic() - cacheEntry.readAt;
    // Bypass the cache if the node has rebooted since the last read. An uptime of 0 only means offline.
    const hasRebooted = uptimeSeconds > 0 && uptimeSeconds * 1_000 < ageMs;
    if (ageMs < MAX_KERNEL_CACHE_AGE_MS && !hasRebooted) return cacheEntry.kernels;
  }
  const kernels = await proxmox.readKernels(node, signal);
  scratch.kernels.set(node, { kernels, readAt: clock.monotonic() });
  return kernels;
}

/** Reports the selected nodes that do not fit into the status, and are therefore not maintained. */
export function whyTooMany(selected: readonly string[], source: NodesSource): Wait | undefined {
  if (selected.length <= MAX_NODES) return undefined;
  return {
    reason: 'InvalidSpec',
    stalled: true,
    cause: `A maintenance handles at most ${MAX_NODES} nodes, which leaves out ${abbreviateList(selected.toSorted(compareNames).slice(MAX_NODES))}:`,
    advice: `${adviseOnNodes(source, 'SplitNodes')}.`,
  };
}

/** Reports entries of `spec.nodes` that name no node of the cluster. */
export function whyNoNode(
  globs: readonly string[],
  names: readonly string[],
  source: NodesSource,
): Wait | undefined {
  const missingNames = unmatched(globs, names);
  const isWrong = missingNames.some(isLiteralGlob) || missingNames.length === globs.length;
  if (!isWrong) return undefined;
  return {
    reason: 'NodeNotFound',
    stalled: true,
    cause: `The cluster has no node ${abbreviateList(missingNames)}:`,
    advice: `${adviseOnNodes(source, 'CorrectNodes')}.`,
  };
}
