import type { MaintainedNode } from '../../api/generated/node-maintenance.ts';
import { endsDrain } from '../../api/maintenance-actions.ts';
import type { Reason } from '../../api/reasons.ts';
import { untilEvent, untilTime, type Wait } from '../../api/wait.ts';
import { TARGET_UPTIME_SECONDS } from '../../balancing/constraints/target-block.ts';
import { type Cluster, onlineNodes } from '../../balancing/model/cluster.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { describeMaintenanceMode } from '../checks/obstacles.ts';
import { whyPaused } from '../drain/node-facts.ts';
import { claimCluster, whyPoliciesPending } from '../hold/claim-cluster.ts';
import { holdLock, readForeignLock } from '../hold/reboot-lock.ts';
import { absentGuests, homesOf } from '../homes/guest-homes.ts';
import { advise } from '../state/advice.ts';
import { type MaintenanceContext, REBOOT_POLL_MS, WAITING_POLL_MS } from '../state/maintenance-context.ts';
import { whyHarmed } from '../status/harm.ts';
import { advance, report } from '../status/report.ts';

/** Decides when a return may begin or go on. `returnGuests` gives up at these obstacles, so they are awaited first. */

/** What a return waits for. `node` is set only while policies have to stand back. */
export interface ReturnWait {
  readonly why: Wait;
  readonly node?: string;
  readonly requeueMs: number;
}

/** How long policies may migrate once a return has given way to the relief of a node. */
const RELIEF_MS = 900_000;
const ONCE_UP = untilEvent('Its guests return once it has been up for five minutes.');

/** Returns the wait for a harmed guest, a pause, or a home that has just booted. */
export function whyHomesNotReady(
  context: MaintenanceContext,
  { cluster }: Inventory,
): ReturnWait | undefined {
  const { record, clock } = context;
  const homes = absentGuests(homesOf(record.status), cluster).map(({ home }) => home);
  const booted = onlineNodes(cluster).find(
    ({ name, uptimeSeconds }) => homes.includes(name) && uptimeSeconds < TARGET_UPTIME_SECONDS,
  );
  const why: Wait | undefined =
    whyHarmed(context) ??
    whyPaused(record.object, clock.now()) ??
    (booted && { reason: 'AwaitingNode', cause: `${booted.name} has just booted.`, until: ONCE_UP });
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
  const repair = isPlanned ? undefined : advise(host.terms.program, 'BringNodeBack');
  return { reason, cause, until: ONCE_UP, advice: describeMaintenanceMode(node) ?? repair };
}

/** Waits for another maintenance that has a guest's home out of service. Without a lock, nothing else shows that. */
function whyHeld({ peers, record }: MaintenanceContext, inventory: Inventory): Wait | undefined {
  const absent = absentGuests(homesOf(record.status), inventory.cluster);
  const held = peers.heldNodes(inventory).find(({ name }) => absent.some(({ home }) => home === name));
  if (!held) return undefined;
  const until = untilEvent(`The guests return once ${held.name} is back in service.`);
  return { reason: 'ClusterHeld', cause: `${held.holder} has ${held.name}.`, until, advice: held.howToEnd };
}

/** Marks the active node as done, so that the lock is released and policies go on, and notes that its return is still to come. */
export function interruptReturn(
  context: MaintenanceContext,
  node: MaintainedNode,
  reason: Reason,
): Promise<number> {
  const entry: MaintainedNode = { ...node, state: 'Done', since: formatTime(context.clock.now()), reason };
  const event = `${node.name} is rebooted. Its guests return once the maintenance goes on.`;
  return advance(context, entry, event);
}

/** Continues an interrupted return once nothing is in its way. */
export async function resumeReturn(
  context: MaintenanceContext,
  { reason, ...node }: MaintainedNode,
  inventory: Inventory,
): Promise<number> {
  const reliefEnd = Date.parse(node.since) + RELIEF_MS;
  if (reason === 'NodeBusy' && context.clock.now() < reliefEnd) {
    const why: Wait = {
      reason,
      cause: 'The return has long waited for a backup job, so policies may first relieve a full node.',
      until: untilTime(reliefEnd, (time) => `The return goes on at ${time}.`),
    };
    return await report(context, { why, requeueMs: WAITING_POLL_MS });
  }
  const wait = await claimReturn(context, node.name, inventory);
  if (wait) return await report(context, wait);
  const entry: MaintainedNode = { ...node, state: 'Returning', since: formatTime(context.clock.now()) };
  return await advance(context, entry, `The return to ${node.name} goes on.`);
}
