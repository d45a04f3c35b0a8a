import type { Accounts } from './access/accounts.ts';
import type { ClusterCertificates } from './access/cluster-certificates.ts';
import type { Tickets } from './access/tickets.ts';
import { type ClusterAccess, createClusterAccess } from './cluster-access.ts';
import { startBulkMigration } from './ha/bulk-migrate.ts';
import { enterState } from './ha/service.ts';
import { createHarmControl } from './harm-control.ts';
import type { Fault, Faults, RequestMatch } from './http/faults.ts';
import { startPowerCycle, turnOff, turnOn } from './nodes/power.ts';
import { constantDemand } from './scenario/demand.ts';
import type { StateAfterFailure } from './scenario/event-document.ts';
import { resourceInState } from './scenario/guests.ts';
import type { OptionsDocument } from './scenario/values.ts';
import { createUpdateControl } from './update-control.ts';
import type { Ceph } from './world/ceph.ts';
import { type MuteOptions, muteCheck } from './world/ceph-health.ts';
import type { Cluster, Corosync } from './world/cluster.ts';
import { corosyncOutage } from './world/corosync-outage.ts';
import { delay, type Process } from './world/engine/process.ts';
import { createGuest, type Guest } from './world/guest.ts';
import { addGuest, moveGuest, noteConfigWrite, removeGuest, setStatus } from './world/guest-changes.ts';
import { updateLoadAverage } from './world/load.ts';
import type { Node, StartFault } from './world/node.ts';
import { createService } from './world/service.ts';
import { type Task, TaskFailure } from './world/tasks/task.ts';

/**
 * Lets tests change the simulated cluster directly, without the Proxmox API. Every change takes effect at the
 * current simulated time.
 */
export type Control = ReturnType<typeof createControl>;

export interface ControlDependencies {
  readonly cluster: Cluster;
  readonly accounts: Accounts;
  readonly tickets: Tickets;
  readonly faults: Faults;
  readonly certificates: ClusterCertificates;
  /** Advances the simulation to the current time. */
  readonly settle: () => void;
  readonly setListening: (node: string, listening: boolean) => void;
  readonly restartProxies: () => Promise<void>;
}

export function createControl(dependencies: ControlDependencies) {
  const access = createClusterAccess(dependencies.cluster, dependencies.settle);
  return {
    ...createNodeControl(access, dependencies.setListening),
    ...createGuestControl(access),
    ...createBulkControl(access),
    ...createHarmControl(access),
    ...createClusterControl(access),
    ...createUpdateControl(access, dependencies.certificates, dependencies.restartProxies),
    ...createApiControl(dependencies),
  };
}

function createNodeControl(
  { cluster, settle, nodeOf }: ClusterAccess,
  setListening: ControlDependencies['setListening'],
) {
  let isQuorumLossDue = false;
  function loseQuorumIfIdle(): void {
    if (!isQuorumLossDue) return;
    if (cluster.tasks.running().some(({ migration }) => migration))
      cluster.timeline.after(50, loseQuorumIfIdle);
    else cluster.forceQuorum(false);
  }

  return {
    setNodeOffline: (node: string) => turnOff(cluster, nodeOf(node)),
    setNodeOnline: (node: string) => turnOn(cluster, nodeOf(node)),
    reboot: (node: string) => startPowerCycle(cluster, nodeOf(node), 'reboot'),
    /** Shuts the node down in order, as `poweroff` does. */
    shutDownNode: (node: string) => startPowerCycle(cluster, nodeOf(node), 'shutdown'),
    /** Makes the node stay offline after its next reboot, until `setNodeOnline` is called. */
    failBoot(node: string): void {
      nodeOf(node).failsToBoot = true;
    },
    /** Installs a kernel such as `6.17.4-1-pve`, which runs after the next boot. */
    installKernel(name: string, release: string): void {
      const node = nodeOf(name);
      node.installedKernels = [...node.installedKernels, release];
      node.halfInstalledKernel = undefined;
    },
    /** Leaves a kernel half configured, and the package of its series unpacked, until the next `installKernel`. */
    halfInstallKernel(name: string, release: string): void {
      nodeOf(name).halfInstalledKernel = release;
    },
    /** Makes the node's own API answer as a standalone host. The other nodes notice nothing. */
    setDetached(node: string, isDetached: boolean): void {
      nodeOf(node).isDetached = isDetached;
    },
    /** Cuts the node's own API off from the cluster. The other nodes notice nothing. */
    setIsolation(node: string, isolation: Node['isolation']): void {
      nodeOf(node).isolation = isolation;
    },
    /** Forces the cluster to have or lack quorum. Pass undefined to compute quorum from the votes again. */
    setQuorate(quorate: boolean | undefined): void {
      settle();
      isQuorumLossDue = false;
      cluster.forceQuorum(quorate);
    },
    /** Takes the quorum away as soon as no migration runs, so that no handover fails. `setQuorate` ends that. */
    loseQuorumBetweenMigrations(): void {
      settle();
      isQuorumLossDue = true;
      loseQuorumIfIdle();
    },
    /** Drops Corosync's packets for a while. The API reports the lost quorum only after some seconds. */
    interruptCorosync(durationMs: number): void {
      settle();
      cluster.corosync.outage = corosyncOutage(cluster.now(), durationMs);
    },
    /**
     * Turns the node's HA maintenance mode on or off. The HA manager applies the change in its next round.
     */
    setMaintenance(node: string, on: boolean): void {
      nodeOf(node).maintenanceMode = on;
    },
    /**
     * Delays every response of the node. Requests forwarded by other nodes time out after 30 s with a 596.
     */
    setSlow(node: string, delayMs: number): void {
      nodeOf(node).slowMs = delayMs;
    },
    /**
     * Makes the node's statistics daemon (pvestatd) hang. API lists then show stale statistics for the node
     * and its guests.
     */
    freezeStatistics(node: string, frozen: boolean): void {
      nodeOf(node).statisticsFrozen = frozen;
    },
    /**
     * Opens or closes the node's API port. The scenario must set `listen: perNode`. The port of an offline
     * node is always closed.
     */
    setListening: (node: string, listening: boolean) => setListening(nodeOf(node).name, listening),
  };
}

function createGuestControl({ cluster, nodeOf, guestOf }: ClusterAccess) {
  return {
    /**
     * Makes the guest's next migration end with `exitStatus`, and writes `reason` to the task log. The exit
     * status determines when the migration ends:
     * - `can't lock file ...`, and a VM's `migration aborted`: before the transfer. A container aborts after its shutdown.
     * - `WARNINGS: n`: after the transfer.
     * - Any other status: during the transfer.
     *
     * If `leaves` is set, the guest reaches the target node and is left there locked, paused or stopped.
     */
    failNextMigration(
      vmid: number | 'AnyGuest',
      exitStatus: string,
      reason = 'simulated failure',
      leaves?: StateAfterFailure,
    ): void {
      if (vmid !== 'AnyGuest') guestOf(vmid);
      cluster.injectedFailures.set(vmid, { exitStatus, reason, leaves });
    },
    /**
     * Makes guest starts fail on the node. If `vmid` is set, only that guest fails. `reason` is the error
     * message; by default a VM lacks a bridge, and a container a mount point. Running guests are not affected.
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
    /** Makes every run of the guest's replication jobs fail with this error. Undefined repairs them. */
    failReplication(vmid: number, error: string | undefined): void {
      cluster.replication.setError(guestOf(vmid).vmid, error);
    },
    lockGuest(vmid: number, lock: string): void {
      guestOf(vmid).lock = lock;
    },
    unlockGuest(vmid: number): void {
      guestOf(vmid).lock = undefined;
    },
    /** Sets a guest's load: `cpu` in busy cores, and `memory` in bytes as seen inside the guest. */
    setDemand(
      vmid: number,
      { cpu, memory }: { readonly cpu?: number | undefined; readonly memory?: number | undefined },
    ): void {
      const guest = guestOf(vmid);
      updateLoadAverage(cluster, cluster.node(guest.node));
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
      noteConfigWrite(cluster, guest);
    },
    /** Changes the state of a storage on all nodes. */
    configureStorage(
      name: string,
      changes: Partial<Record<'disabled' | 'deleted' | 'unreachable', boolean>>,
    ): void {
      const storage = cluster.scenario.storages.find((each) => each.name === name);
      if (storage === undefined) throw new Error(`There is no storage '${name}'.`);
      Object.assign(storage, changes);
    },
    /** Moves all of the guest's disks to another storage immediately, and deletes the old volumes. */
    moveDisks(vmid: number, storage: string): void {
      const guest = guestOf(vmid);
      guest.disks = guest.disks.map((disk) => ({
        ...disk,
        storage,
        volumeId: disk.volumeId.replace(/^[^:]+/, storage),
      }));
    },
    /** Moves the guest immediately and without a task, as if another client had migrated it. */
    moveGuest(vmid: number, target: string): void {
      const guest = guestOf(vmid);
      moveGuest(cluster, guest, nodeOf(target).name);
      noteConfigWrite(cluster, guest);
      guest.startTime = cluster.now();
    },
    removeGuest: (vmid: number) => removeGuest(cluster, guestOf(vmid)),
    /** Creates a guest of the scenario again after its deletion, with the same VMID but another name and node. */
    recreateGuest(vmid: number, name: string, node: string): void {
      const host = nodeOf(node);
      const earlier = cluster.scenario.guests.find((each) => each.vmid === vmid);
      if (!earlier || cluster.guests.has(vmid)) throw new Error(`guest ${vmid} has not been deleted`);
      addGuest(cluster, createGuest({ ...earlier, name, node, uptimeMs: 0 }, host, cluster.now()));
    },
    renameGuest(vmid: number, name: string): void {
      guestOf(vmid).name = name;
    },
    /** Sets the guest's HA state, and adds the guest to HA if necessary. */
    setHaState(vmid: number, state: string): void {
      const guest = guestOf(vmid);
      if (guest.service) enterState(cluster, guest.service, state);
      else guest.service = createService(resourceInState(state), state, guest.node);
    },
  };
}

function createBulkControl({ cluster, nodeOf, guestOf }: ClusterAccess) {
  return {
    /** Runs a node's Bulk Migrate for all of its guests. Returns the task's UPID. */
    migrateAll(source: string, target: string, user = 'root@pam'): string {
      const bulk = {
        node: nodeOf(source),
        target: nodeOf(target),
        guests: [...cluster.guestsOn(source)],
        user,
      };
      return startBulkMigration(cluster, { ...bulk, type: 'migrateall' }).upid;
    },
    /** Runs the datacenter's Bulk Migrate on the node that takes the request. Returns the task's UPID. */
    bulkMigrate(node: string, vmids: readonly number[], target: string, user = 'root@pam'): string {
      const bulk = { node: nodeOf(node), target: nodeOf(target), guests: vmids.map(guestOf), user };
      return startBulkMigration(cluster, { ...bulk, type: 'bulk-migrate' }).upid;
    },
  };
}

function createClusterControl({ cluster, settle, nodeOf }: ClusterAccess) {
  return {
    /** Raises a Ceph health warning, such as `OSD_NEARFULL`. Undefined clears the warning. */
    setCephWarning(check: string | undefined): void {
      settle();
      cephOf(cluster).warning = check;
    },
    /** Raises a Ceph health check with the severity `HEALTH_ERR`. Undefined clears the error. */
    setCephError(check: string | undefined): void {
      settle();
      cephOf(cluster).error = check;
    },
    /** Raises or clears the six checks with which current Ceph reports keys from before its upgrade. */
    setOldCephKeys(hasOldKeys: boolean): void {
      settle();
      cephOf(cluster).hasOldKeys = hasOldKeys;
    },
    /** Replaces the flags of `ceph osd set`, such as `noout`. */
    setCephFlags(flags: readonly string[]): void {
      settle();
      const ceph = cephOf(cluster);
      ceph.flags = flags;
      ceph.osdMapEpoch += 1;
    },
    /** Does what `ceph health mute` does. */
    muteCephCheck(check: string, options: MuteOptions = {}): void {
      settle();
      muteCheck(cephOf(cluster), check, options, cluster.now());
    },
    /**
     * Sets the state of the QDevice, Corosync's external quorum voter. `stoppedOn` lists the nodes whose
     * QDevice daemon is stopped even though `state` is `running`.
     */
    setQDevice(state: Corosync['qdevice'], stoppedOn: readonly string[] = []): void {
      settle();
      const { corosync } = cluster;
      if ((state === 'none') !== (corosync.qdevice === 'none')) corosync.version += 1;
      corosync.qdevice = state;
      corosync.stoppedOn = stoppedOn;
    },
    /** Disarms HA like `disarm-ha` in PVE 9.2. Undefined arms HA again. */
    disarmHa(mode: 'freeze' | 'ignore' | undefined): void {
      settle();
      cluster.ha.disarmed = mode;
    },
    /** Replaces the datacenter options that `options` names and keeps the others. */
    setOptions(options: OptionsDocument): void {
      settle();
      cluster.options.change(options);
    },
    /**
     * Starts a task as another client would. It runs for `durationMs` and holds no lock. Returns its UPID.
     */
    runTask({
      node,
      durationMs,
      error,
      ...task
    }: {
      readonly node: string;
      readonly type: string;
      readonly id: string;
      readonly user: string;
      readonly durationMs: number;
      /** Makes the task fail with this exit status. */
      readonly error?: string | undefined;
    }): string {
      return cluster.tasks.start({ ...task, node: nodeOf(node) }, (started) =>
        waitFor(cluster, started, durationMs, error),
      ).upid;
    },
  };
}

function cephOf({ ceph }: Cluster): Ceph {
  if (!ceph) throw new Error('the simulated cluster has no Ceph');
  return ceph;
}

function createApiControl({ cluster, accounts, tickets, faults }: ControlDependencies) {
  return {
    /** Revokes the token with the ID `user@realm!token`. */
    revokeToken: (id: string) => accounts.revoke(id),
    /** Makes every ticket issued so far invalid. */
    expireTickets: () => tickets.expireAll(),
    setUserEnabled: (user: string, enabled: boolean) => accounts.setEnabled(user, enabled),
    addFault: (fault: Fault) => faults.add(fault),
    /**
     * Drops the connection of the next matching request instead of responding. By default the request is
     * still executed.
     */
    loseNextResponse: (
      matches: RequestMatch,
      { afterActing = true }: { readonly afterActing?: boolean } = {},
    ) => faults.add({ matches, effect: { kind: afterActing ? 'loseAnswer' : 'loseRequest' } }),
    /** Executes the next matching request but never responds. */
    hangNextResponse: (matches: RequestMatch) => faults.add({ matches, effect: { kind: 'hang' } }),
    /** Cancels all pending request faults and migration failures. */
    clearFaults(): void {
      faults.clear();
      cluster.injectedFailures.clear();
    },
  };
}

function* waitFor(cluster: Cluster, task: Task, durationMs: number, error: string | undefined): Process {
  task.log.push(`started ${task.type} ${task.id}`);
  yield delay(cluster.timeline, durationMs);
  if (error !== undefined) throw new TaskFailure(error);
}
