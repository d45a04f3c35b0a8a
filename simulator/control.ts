import type { Accounts } from './access/accounts.ts';
import type { Tickets } from './access/tickets.ts';
import { enter } from './ha/service.ts';
import type { Fault, Faults, RequestMatch } from './http/faults.ts';
import { startPowerCycle, turnOff, turnOn } from './nodes/power.ts';
import { constantDemand } from './scenario/demand.ts';
import type { MigrationRemnants } from './scenario/event-document.ts';
import { resourceInState } from './scenario/guests.ts';
import type { OptionsDocument } from './scenario/values.ts';
import type { Cluster, Corosync } from './world/cluster.ts';
import type { Guest } from './world/guest.ts';
import { moveGuest, removeGuest, setStatus } from './world/guest-changes.ts';
import { settleLoadAverage } from './world/load.ts';
import type { Node, StartFault } from './world/node.ts';
import { delay, type Process } from './world/process.ts';
import { createService } from './world/service.ts';
import type { Task } from './world/task.ts';

/** Changes the cluster from outside its API. Every change takes effect at the present simulated time. */
export type Control = ReturnType<typeof createControl>;

export interface ControlParts {
  readonly cluster: Cluster;
  readonly accounts: Accounts;
  readonly tickets: Tickets;
  readonly faults: Faults;
  /** Brings the cluster up to the present. */
  readonly settle: () => void;
  readonly setListening: (node: string, listening: boolean) => void;
}

export function createControl(parts: ControlParts) {
  const { cluster, settle } = parts;
  const present: PresentCluster = {
    cluster,
    settle,
    guestOf(vmid) {
      settle();
      const guest = cluster.guests.get(vmid);
      if (!guest) throw new Error(`the simulated cluster has no guest ${vmid}`);
      return guest;
    },
    nodeOf(name) {
      settle();
      return cluster.node(name);
    },
  };
  return {
    ...createNodeControl(present, parts.setListening),
    ...createGuestControl(present),
    ...createClusterControl(present),
    ...createApiControl(parts),
  };
}

/** Looking up a node or a guest first brings the cluster up to the present. */
interface PresentCluster {
  readonly cluster: Cluster;
  readonly settle: () => void;
  readonly nodeOf: (name: string) => Node;
  readonly guestOf: (vmid: number) => Guest;
}

function createNodeControl(
  { cluster, settle, nodeOf }: PresentCluster,
  setListening: ControlParts['setListening'],
) {
  return {
    setNodeOffline: (node: string) => turnOff(cluster, nodeOf(node)),
    setNodeOnline: (node: string) => turnOn(cluster, nodeOf(node)),
    reboot: (node: string) => startPowerCycle(cluster, nodeOf(node), 'reboot'),
    /** The node does not come back from its next reboot, until `setNodeOnline`. */
    failBoot(node: string): void {
      nodeOf(node).failsToBoot = true;
    },
    /** Installs a kernel such as `6.17.4-1-pve`, which runs after the next boot. */
    installKernel(name: string, release: string): void {
      const node = nodeOf(name);
      node.installedKernels = [...node.installedKernels, release];
    },
    /** Undefined: the majority of the nodes decides again. */
    setQuorate(quorate: boolean | undefined): void {
      settle();
      cluster.forceQuorum(quorate);
    },
    /** Asks HA to start or end the node's maintenance, which its manager does in its next round. */
    setMaintenance(node: string, on: boolean): void {
      nodeOf(node).maintenanceMode = on;
    },
    /** Delays every answer of the node. Other nodes stop waiting for it after 30 s and answer 596. */
    setSlow(node: string, delayMs: number): void {
      nodeOf(node).slowMs = delayMs;
    },
    /** Makes its pvestatd hang: lists then show the last known figures of the node and its guests. */
    freezeStatistics(node: string, frozen: boolean): void {
      nodeOf(node).statisticsFrozen = frozen;
    },
    /** Opens or closes the node's own port, which needs `listen: perNode`. The port of an offline node is always closed. */
    setListening: (node: string, listening: boolean) => setListening(nodeOf(node).name, listening),
  };
}

function createGuestControl({ cluster, nodeOf, guestOf }: PresentCluster) {
  return {
    /**
     * Makes the guest's next migration end with this exit status. `migration aborted` and `can't lock file ...` end it before
     * it moves anything, `WARNINGS: n` after it succeeded, any other status while it copies. `reason` goes into the task's log.
     * With `leaves` the guest does move. Only a later step fails, which leaves the guest in the state that `leaves` names.
     */
    failNextMigration(
      vmid: number,
      exitStatus: string,
      reason = 'simulated failure',
      leaves?: MigrationRemnants,
    ): void {
      guestOf(vmid);
      cluster.plannedFailures.set(vmid, { exitStatus, reason, leaves });
    },
    /**
     * Makes every start of a guest on the node fail, or only those of `vmid`. `reason` is the error of the start; when absent, it
     * is that of a missing bridge. Running guests keep running.
     */
    failStarts(node: string, { vmid, reason }: Partial<StartFault> = {}): void {
      const broken = nodeOf(node);
      broken.startFaults = [{ vmid, reason }, ...broken.startFaults];
    },
    /** Lets guests start on the node again: all of them, or only `vmid`. */
    allowStarts(node: string, vmid?: number): void {
      const repaired = nodeOf(node);
      repaired.startFaults =
        vmid === undefined ? [] : repaired.startFaults.filter((fault) => fault.vmid !== vmid);
    },
    lockGuest(vmid: number, lock: string): void {
      guestOf(vmid).lock = lock;
    },
    unlockGuest(vmid: number): void {
      guestOf(vmid).lock = undefined;
    },
    /** Starts a vzdump task, which locks the guest while it runs. Returns its UPID. */
    backup(vmid: number, durationMs: number): string {
      const guest = guestOf(vmid);
      const node = cluster.node(guest.node);
      return cluster.tasks.start({ node, type: 'vzdump', id: String(vmid), user: 'root@pam' }, (task) =>
        backUp(cluster, task, guest, durationMs),
      ).upid;
    },
    /** Busy cores, and bytes as the guest sees them. */
    setDemand(
      vmid: number,
      { cpu, memory }: { readonly cpu?: number | undefined; readonly memory?: number | undefined },
    ): void {
      const guest = guestOf(vmid);
      settleLoadAverage(cluster, cluster.node(guest.node));
      if (cpu !== undefined) guest.cpuDemand = constantDemand(cpu);
      if (memory !== undefined) guest.memoryDemand = constantDemand(memory);
    },
    setGuestStatus: (vmid: number, status: Guest['status']) => setStatus(cluster, guestOf(vmid), status),
    /** Changes lines of the guest's configuration; undefined removes a line. */
    configureGuest(vmid: number, lines: Readonly<Record<string, string | number | undefined>>): void {
      const guest = guestOf(vmid);
      const merged = Object.entries({ ...guest.config, ...lines });
      guest.config = Object.fromEntries(
        merged.flatMap(([key, value]) => (value === undefined ? [] : [[key, value]])),
      );
    },
    /** Puts the guest on another node at once and without a task, as if another client had moved it. */
    moveGuest(vmid: number, target: string): void {
      const guest = guestOf(vmid);
      moveGuest(cluster, guest, nodeOf(target).name);
      guest.startTime = cluster.now();
    },
    removeGuest: (vmid: number) => removeGuest(cluster, guestOf(vmid)),
    /** Puts the guest into this state of HA. HA manages it from now on, if it did not before. */
    setHaState(vmid: number, state: string): void {
      const guest = guestOf(vmid);
      if (guest.service) enter(cluster, guest.service, state);
      else guest.service = createService(resourceInState(state), state, guest.node);
    },
  };
}

function createClusterControl({ cluster, settle, nodeOf }: PresentCluster) {
  return {
    /** Makes one of Ceph's health checks warn, such as `OSD_NEARFULL`. Undefined ends the warning. */
    setCephWarning(check: string | undefined): void {
      settle();
      if (!cluster.ceph) throw new Error('the simulated cluster has no Ceph');
      cluster.ceph.warning = check;
    },
    /** Adds or removes the QDevice, or starts or stops its daemon on all nodes. */
    setQDevice(state: Corosync['qdevice']): void {
      settle();
      const { corosync } = cluster;
      if ((state === 'none') !== (corosync.qdevice === 'none')) corosync.version += 1;
      corosync.qdevice = state;
    },
    /** PVE 9.2's `disarm-ha`; undefined arms HA again. */
    disarmHa(mode: 'freeze' | 'ignore' | undefined): void {
      settle();
      cluster.ha.disarmed = mode;
    },
    /** Replaces the datacenter options that `options` names and keeps the others. */
    setOptions(options: OptionsDocument): void {
      settle();
      cluster.options.change(options);
    },
    /** Starts a task as another client would. It runs for `durationMs` and holds no lock. Returns its UPID. */
    runTask({
      node,
      durationMs,
      ...task
    }: {
      readonly node: string;
      readonly type: string;
      readonly id: string;
      readonly user: string;
      readonly durationMs: number;
    }): string {
      return cluster.tasks.start({ ...task, node: nodeOf(node) }, (started) =>
        waitFor(cluster, started, durationMs),
      ).upid;
    },
  };
}

function createApiControl({ cluster, accounts, tickets, faults }: ControlParts) {
  return {
    /** `user@realm!token` */
    revokeToken: (id: string) => accounts.revoke(id),
    /** Makes every ticket issued so far invalid. */
    expireTickets: () => tickets.expireAll(),
    setUserEnabled: (user: string, enabled: boolean) => accounts.setEnabled(user, enabled),
    addFault: (fault: Fault) => faults.add(fault),
    /** Cuts the connection of the next matching request instead of answering. Acts on the request unless told otherwise. */
    loseNextAnswer: (
      matches: RequestMatch,
      { afterActing = true }: { readonly afterActing?: boolean } = {},
    ) => faults.add({ matches, effect: { kind: afterActing ? 'loseAnswer' : 'loseRequest' } }),
    /** Acts on the next matching request and never answers it. */
    hangNextAnswer: (matches: RequestMatch) => faults.add({ matches, effect: { kind: 'hang' } }),
    /** Cancels all faults of requests and failures of migrations that have not happened yet. */
    forgetFaults(): void {
      faults.clear();
      cluster.plannedFailures.clear();
    },
  };
}

function* waitFor(cluster: Cluster, task: Task, durationMs: number): Process {
  task.log.push(`started ${task.type} ${task.id}`);
  yield delay(cluster.timeline, durationMs);
}

function* backUp(cluster: Cluster, task: Task, guest: Guest, durationMs: number): Process {
  task.log.push(`INFO: Starting Backup of VM ${guest.vmid} (${guest.type})`);
  guest.lock = 'backup';
  try {
    yield delay(cluster.timeline, durationMs);
  } finally {
    guest.lock = undefined;
  }
  task.log.push(`INFO: Finished Backup of VM ${guest.vmid}`);
}
