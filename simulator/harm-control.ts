import type { ClusterAccess } from './cluster-access.ts';
import { startBackup } from './guests/backup.ts';
import { addHarmRule, harmGuest } from './guests/harm.ts';
import { setRequestedState } from './ha/requests.ts';
import { actAsUser, takeSnapshot } from './ha/user-actions.ts';
import { panic } from './nodes/power.ts';
import {
  appliesTo,
  type BackupMode,
  BOOT_FAULT,
  type BootFaultDocument,
  HARM_RULE,
  type HarmEffect,
  type HarmRuleDocument,
  type UserAction,
} from './scenario/harm-document.ts';

interface BackupJobOptions {
  /** The guests in the order in which they are saved. Defaults to all guests of the node. */
  readonly vmids?: readonly number[] | undefined;
  /** How long it takes to save each guest. */
  readonly durationMs: number;
  readonly mode?: BackupMode;
}

/** Harms guests and nodes, and does what users and backups do, which can look like harm. */
export function createHarmControl({ cluster, settle, nodeOf, guestOf }: ClusterAccess) {
  function guestFor(vmid: number, change: HarmEffect | UserAction) {
    const guest = guestOf(vmid);
    if (!appliesTo(guest.type, change)) throw new Error(`'${change}' is not possible for container ${vmid}`);
    return guest;
  }
  return {
    /** Adds a rule that harms guests some time after a migration or a start. */
    addHarm(rule: HarmRuleDocument): void {
      settle();
      addHarmRule(cluster, HARM_RULE.fill(rule));
    },
    /** Harms a running guest now. */
    harmGuest: (vmid: number, effect: HarmEffect) => harmGuest(cluster, guestFor(vmid, effect), effect),
    /** Resets the node with its guests, as a kernel panic does. The node boots again by itself. */
    panic: (name: string) => panic(cluster, nodeOf(name)),
    /** Removes all rules that harm guests. Harm that a rule has already scheduled still happens. */
    endHarm(): void {
      settle();
      cluster.harm.rules = [];
    },
    /** Makes the node come back from its next boot with these faults. */
    addBootFault(fault: BootFaultDocument): void {
      nodeOf(fault.node).nextBootFault = BOOT_FAULT.fill(fault);
    },
    /** Brings the node's bridge, storage and OSDs back, lets guests start there, and cancels a pending reset. */
    repairNode(name: string): void {
      const node = nodeOf(name);
      if (node.bootFault?.osdsDown) node.osdsRepairedAt = cluster.now();
      node.nextBootFault = undefined;
      node.bootFault = undefined;
      node.startFaults = [];
    },
    /** Does what root@pam does to a guest in the web UI. Returns the task's UPID. */
    actAsUser: (vmid: number, action: UserAction) => actAsUser(cluster, guestFor(vmid, action), action).upid,
    /** Does what `ha-manager set --state` does, and throws if Proxmox refuses that. */
    requestHaState: (vmid: number, state: Parameters<typeof setRequestedState>[1]) =>
      setRequestedState(guestOf(vmid), state),
    /** Starts a snapshot task, which locks the guest, and keeps a VM's QEMU from answering. Returns its UPID. */
    snapshot: (vmid: number, durationMs: number) => takeSnapshot(cluster, guestOf(vmid), durationMs).upid,
    /** Starts a vzdump task for one guest, which it locks meanwhile. Returns the task's UPID. */
    backup(vmid: number, durationMs: number, mode: BackupMode = 'snapshot'): string {
      const guest = guestOf(vmid);
      const backup = { node: cluster.node(guest.node), guests: [guest], mode, durationMs };
      return startBackup(cluster, backup, String(vmid)).upid;
    },
    /** Starts a vzdump task with an empty ID, which saves one guest after another. Returns its UPID. */
    backupJob(name: string, { vmids, durationMs, mode = 'snapshot' }: BackupJobOptions): string {
      const node = nodeOf(name);
      const guests = vmids?.map(guestOf) ?? [...cluster.guestsOn(name)].sort((a, b) => a.vmid - b.vmid);
      return startBackup(cluster, { node, guests, mode, durationMs }, '').upid;
    },
  };
}
