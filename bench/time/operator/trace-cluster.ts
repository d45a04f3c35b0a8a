import { startPowerCycle, turnOn } from '../../../simulator/nodes/power.ts';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { Cluster } from '../../../simulator/world/cluster.ts';
import { createGuest, hostMemoryBytes } from '../../../simulator/world/guest.ts';
import { removeGuest } from '../../../simulator/world/guest-changes.ts';
import { nodeLoad } from '../../../simulator/world/load.ts';
import type { Node } from '../../../simulator/world/node.ts';
import type { Clock } from '../../../src/lib/clock.ts';
import { ordinaryCluster } from '../../../test/support/maintenance/ordinary-clusters.ts';
import { traceGuests, traceNodes } from '../../../test/support/soak/sites/site-scenario.ts';
import {
  type SocketlessCluster,
  startSocketlessCluster,
} from '../../../test/support/soak/sites/socketless-cluster.ts';
import { STEP_MINUTES } from '../load-profile.ts';
import { FIRST_VMID, nodeName, stepsOf, type Trace } from '../trace.ts';

export const STEP_MS = STEP_MINUTES * 60_000;
const RETRY_MS = 5_000;

/** Starts a simulated cluster whose guests follow a trace, and come and go as it says. So do its nodes. */
export async function startTraceCluster(trace: Trace, clock: Clock): Promise<SocketlessCluster> {
  const proxmox = await startSocketlessCluster(scenarioOf(trace), clock);
  scheduleLifetimes(proxmox, trace);
  for (const { node, step, steps } of trace.reboots ?? []) {
    const { cluster } = proxmox;
    const rebooted = cluster.node(nodeName(node));
    const isReady = () => !isMigrating(cluster);
    afterOnce(cluster, (step + 1) * STEP_MS, isReady, () => {
      evacuate(proxmox, rebooted);
      startPowerCycle(cluster, rebooted, 'shutdown');
      cluster.timeline.after(steps * STEP_MS, () => turnOn(cluster, rebooted));
    });
  }
  return proxmox;
}

export function isMigrating({ tasks }: Cluster): boolean {
  return [...tasks.running()].some(({ migration }) => migration !== undefined);
}

/** Whether the node is online, and not shutting down. */
export function isUp({ online, powerCycle }: Node): boolean {
  return online && powerCycle === undefined;
}

function scenarioOf(trace: Trace): ScenarioDocument {
  // The judge of reboots has nothing to judge here, and would look at the cluster after every event.
  const { judge: _, ...scenario } = ordinaryCluster(traceGuests(trace, stepsOf(trace)), {
    nodes: traceNodes(trace).map((node) => ({ ...node, backlogs: true })),
  });
  return scenario;
}

function scheduleLifetimes({ cluster, scenario }: SocketlessCluster, trace: Trace): void {
  for (const specification of scenario.guests) {
    const { vmid } = specification;
    const { firstStep = 0, endStep } = trace.guests[vmid - FIRST_VMID] ?? {};
    const node = cluster.node(specification.node);
    const remove = () => {
      const guest = cluster.guests.get(vmid);
      if (guest) removeGuest(cluster, guest);
    };
    const create = () => {
      const guest = createGuest({ ...specification, uptimeMs: 0 }, node, cluster.now());
      cluster.guests.set(vmid, guest);
      cluster.guestsByNode.get(node.name)?.add(guest);
    };
    if (firstStep > 0) {
      remove();
      afterOnce(cluster, firstStep * STEP_MS, () => isUp(node), create);
    }
    const isRemovable = () => cluster.guests.has(vmid) && cluster.guests.get(vmid)?.lock === undefined;
    if (endStep !== undefined) afterOnce(cluster, endStep * STEP_MS, isRemovable, remove);
  }
}

/** Runs an action after `delayMs`, or as soon afterwards as `isReady` holds. */
function afterOnce(cluster: Cluster, delayMs: number, isReady: () => boolean, action: () => void): void {
  cluster.timeline.after(delayMs, () =>
    isReady() ? action() : afterOnce(cluster, RETRY_MS, isReady, action),
  );
}

/** Empties a node at once: the largest guest first, each to where memory ends up lowest. */
function evacuate({ cluster, control }: SocketlessCluster, source: Node): void {
  const leaving = [...cluster.guestsOn(source.name)]
    .map((guest) => ({ vmid: guest.vmid, bytes: hostMemoryBytes(guest, cluster.elapsedMs()) }))
    .sort((left, right) => right.bytes - left.bytes);
  const targets = [...cluster.nodes.values()].filter((node) => node !== source && isUp(node));
  for (const { vmid, bytes } of leaving) {
    const usedShare = (node: Node) => (nodeLoad(cluster, node).memoryNeedBytes + bytes) / node.memoryBytes;
    const [target] = targets.toSorted((left, right) => usedShare(left) - usedShare(right));
    if (target) control.moveGuest(vmid, target.name);
  }
}
