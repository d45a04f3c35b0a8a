import { serviceOf } from './ha/service.ts';
import type { Cluster } from './world/cluster.ts';
import { type Guest, guestMemoryBytes, hostMemoryBytes } from './world/guest.ts';
import type { HarmDone } from './world/harm.ts';
import { grantedCores, nodeLoad, updateLoadAverage } from './world/load.ts';
import { type Node, uptimeSeconds } from './world/node.ts';
import type { Task } from './world/tasks/task.ts';

/**
 * A read-only view of the simulated cluster. Every call first advances the simulation to the current time.
 */
export interface ClusterView {
  guests(): readonly GuestView[];
  /** Returns the guest's node, or undefined if there is no such guest. */
  nodeOf(vmid: number): string | undefined;
  nodes(): readonly NodeView[];
  /** Returns all tasks, oldest first. */
  tasks(): readonly TaskView[];
  /**
   * Returns the invariant violations so far, such as overlapping migrations of one guest or a node out of
   * memory.
   */
  violations(): readonly string[];
  /** Returns the harm that `addHarm` and `harmGuest` have done so far, oldest first. */
  harms(): readonly HarmDone[];
  /** Calls the listener with every new task, before the task does anything. */
  onTask(listener: (task: TaskView) => void): void;
}

export type GuestView = Readonly<ReturnType<typeof viewOfGuest>>;
export type NodeView = Readonly<ReturnType<typeof viewOfNode>>;
export type TaskView = Readonly<ReturnType<typeof viewOfTask>>;

export function createClusterView(cluster: Cluster, settle: () => void): ClusterView {
  return {
    guests() {
      settle();
      return [...cluster.guests.values()].map((guest) => viewOfGuest(cluster, guest));
    },
    nodeOf(vmid) {
      settle();
      return cluster.guests.get(vmid)?.node;
    },
    nodes() {
      settle();
      return [...cluster.nodes.values()].map((node) => viewOfNode(cluster, node));
    },
    tasks() {
      settle();
      return cluster.tasks.all().map(viewOfTask);
    },
    violations() {
      settle();
      return cluster.violations;
    },
    harms() {
      settle();
      return [...cluster.harm.done];
    },
    onTask: (listener) => cluster.tasks.onStart((task) => listener(viewOfTask(task))),
  };
}

function viewOfGuest(cluster: Cluster, guest: Guest) {
  const { vmid, type, name, node, status, lock } = guest;
  const elapsed = cluster.elapsedMs();
  const load = nodeLoad(cluster, cluster.node(node));
  return {
    vmid,
    type,
    name,
    node,
    status,
    lock,
    /** When the guest's uptime began, in milliseconds since the epoch. A migration resets it too. */
    ...(status !== 'stopped' && { startTime: guest.startTime }),
    /** The part of a VM that hangs, which its status does not show. */
    ...(guest.hanging && { hanging: guest.hanging }),
    /** The guest's HA state. Undefined if HA does not manage the guest. */
    haState: serviceOf(cluster, guest)?.state,
    /** CPU usage, as a fraction of the guest's own CPUs. */
    cpu: grantedCores(guest, load, elapsed) / guest.cpus,
    /** Memory usage as seen inside the guest. */
    memoryBytes: guestMemoryBytes(guest, elapsed),
    /** The memory that the guest uses on its node. */
    hostMemoryBytes: hostMemoryBytes(guest, elapsed),
  };
}

function viewOfNode(cluster: Cluster, node: Node) {
  updateLoadAverage(cluster, node);
  const { name, online, haState, boots, kernel, cpus, loadAverage } = node;
  const load = nodeLoad(cluster, node);
  return {
    name,
    online,
    /** The node's state in the HA manager. */
    haState,
    uptimeSeconds: online ? uptimeSeconds(node.bootTime, cluster.now()) : 0,
    /** The number of boots since the scenario started. */
    boots,
    /** The release of the kernel that runs, such as `6.17.2-1-pve`. */
    kernel,
    cpus,
    /** CPU usage, as a fraction of the logical CPUs. */
    cpu: load.cpu,
    loadAverage,
    memoryUsedBytes: load.memoryUsedBytes,
    /** The part of the used memory that belongs to guests which are still migrating to the node. */
    memoryArrivedBytes: [...cluster.arrivals.values()]
      .filter(({ target }) => target === name)
      .reduce((sum, arrival) => sum + arrival.arrivedBytes(), 0),
    memoryTotalBytes: node.memoryBytes,
    memoryFreeBytes: load.memoryFreeBytes,
    ksmSharedBytes: load.ksmSharedBytes,
    /** The part of the used memory that is ZFS cache. */
    zfsCacheBytes: load.zfsCacheBytes,
    guests: [...cluster.guestsOn(name)].length,
  };
}

function viewOfTask(task: Task) {
  const { upid, node, type, user, migration, startedAt, endedAt, exitStatus, log } = task;
  return {
    upid,
    node,
    type,
    user,
    /** The guest that the task is about, if any. */
    vmid: /^\d+$/.test(task.id) ? Number(task.id) : undefined,
    /** `source` and `target` are only set for migrations. */
    source: migration?.source,
    target: migration?.target,
    /** When the task started in simulated time, in milliseconds since the epoch. */
    startTime: startedAt,
    endTime: endedAt,
    /** The exit status, or undefined while the task is running. */
    exitStatus,
    log: [...log] as readonly string[],
  };
}
