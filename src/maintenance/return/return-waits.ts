import { endsDrain, rebootsNodes } from '../../api/maintenance-actions.ts';
import { untilEvent, type Wait } from '../../api/wait.ts';
import { TARGET_UPTIME_SECONDS } from '../../balancing/constraints/target-block.ts';
import { type Cluster, onlineNodes } from '../../balancing/model/cluster.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { whyPaused } from '../drain/node-facts.ts';
import { claimCluster, whyPoliciesPending } from '../hold/claim-cluster.ts';
import { holdLock, readForeignLock } from '../hold/reboot-lock.ts';
import { absentGuests, homesOf } from '../homes/guest-homes.ts';
import { advise } from '../state/advice.ts';
import { type MaintenanceContext, REBOOT_POLL_MS, WAITING_POLL_MS } from '../state/maintenance-context.ts';
import { describeMaintenanceMode } from '../state/maintenance-mode.ts';
import { whyHarmed } from '../status/harm.ts';

/** Decides when a return may begin or go on. `returnGuests` gives up at these obstacles, so they are awaited first. */

/** What a return waits for. `node` is set only while policies have to stand back. */
export interface ReturnWait {
  readonly why: Wait;
  readonly node?: string;
  readonly requeueMs: number;
}

const ONCE_UP = untilEvent('Its guests return once it has been up for five minutes.');

/** Returns the wait for a harmed guest, a pause, or a home that has just booted. A reboot's return needs no window. */
export function whyHomesNotReady(
  context: MaintenanceContext,
  { cluster }: Inventory,
): ReturnWait | undefined {
  const { record, clock } = context;
  const homes = absentGuests(homesOf(record.status), cluster).map(({ home }) => home);
  const bootedNode = onlineNodes(cluster).find(
    ({ name, uptimeSeconds }) => homes.includes(name) && uptimeSeconds < TARGET_UPTIME_SECONDS,
  );
  const pause = whyPaused(record.object, clock.now());
  const why: Wait | undefined =
    whyHarmed(context) ??
    (pause?.reason === 'OutsideWindow' && rebootsNodes(record.object.spec.action) ? undefined : pause) ??
    (bootedNode && { reason: 'AwaitingNode', cause: `${bootedNode.name} has just booted.`, until: ONCE_UP });
  return why && { why, requeueMs: why.reason === 'AwaitingNode' ? REBOOT_POLL_MS : WAITING_POLL_MS };
}

/** Like `whyHomesNotReady`, but also waits for the node itself and for other owners. If nothing is left, it holds the lock. */
export async function claimReturn(
  context: MaintenanceContext,
  node: string,
  inventory: Inventory,
): Promise<ReturnWait | undefined> {
  const wait = whyHomesNotReady(context, inventory);
  if (wait) return wait;
  const obstacle =
    whyUnavailable(context, node, inventory.cluster) ??
    whyHeld(context, inventory) ??
    (await readForeignLock(context, inventory))?.why;
  if (obstacle) return { why: obstacle, requeueMs: WAITING_POLL_MS };
  const claim = whyPoliciesPending(context, true) ?? claimCluster(context);
  if (claim) return { why: claim, node, requeueMs: REBOOT_POLL_MS };
  const lock = await holdLock(context, node, inventory);
  return 'why' in lock ? { why: lock.why, requeueMs: WAITING_POLL_MS } : undefined;
}

/** Returns the wait for a node that is not online, such as one in HA's maintenance mode. */
export function awaitNode(
  context: MaintenanceContext,
  node: string,
  cluster: Cluster,
): ReturnWait | undefined {
  const isOnline = onlineNodes(cluster).some(({ name }) => name === node);
  const why = isOnline ? undefined : whyUnavailable(context, node, cluster);
  return why && { why, requeueMs: WAITING_POLL_MS };
}

/** After a drain, the node's outage is planned and never stalls. In a reboot it is a fault, which holds up the other nodes. */
function whyUnavailable(
  { record, host }: MaintenanceContext,
  name: string,
  { nodes }: Cluster,
): Wait | undefined {
  const node = nodes.find((each) => each.name === name);
  const isPlanned = endsDrain(record.object.spec.action);
  const reason = isPlanned ? 'AwaitingNode' : 'NodeUnavailable';
  if (node?.availability === 'Online') {
    const until = untilEvent('Its guests return after that.');
    return node.noGuestsReason ? { reason, cause: `${name} ${node.noGuestsReason}.`, until } : undefined;
  }
  const cause = `${name} is not available: ${node?.detail ?? 'it is not in the cluster'}.`;
  const endMode = describeMaintenanceMode(node);
  // Only a person ends that mode, so a reboot stalls at once.
  if (endMode) return { reason, cause, advice: endMode, stalled: !isPlanned };
  // HA needs some seconds to end that mode. This wait has its own reason, so that the earlier stall ends.
  if (node?.availability === 'Maintenance')
    return {
      reason: isPlanned ? reason : 'HaBusy',
      cause,
      until: untilEvent('Its guests return after that.'),
    };
  const repair = isPlanned ? undefined : advise(host.terms.program, 'BringNodeBack');
  return { reason, cause, until: ONCE_UP, advice: repair };
}

/** Waits for another maintenance that has a guest's home out of service. Without a lock, nothing else shows that. */
function whyHeld({ peers, record }: MaintenanceContext, inventory: Inventory): Wait | undefined {
  const awayGuests = absentGuests(homesOf(record.status), inventory.cluster);
  const heldNode = peers
    .heldNodes(inventory)
    .find(({ name }) => awayGuests.some(({ home }) => home === name));
  if (!heldNode) return undefined;
  const until = untilEvent(`The guests return once ${heldNode.name} is back in service.`);
  return {
    reason: 'ClusterHeld',
    cause: `${heldNode.holder} has ${heldNode.name}.`,
    until,
    advice: heldNode.howToEnd,
  };
}
