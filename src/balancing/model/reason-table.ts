import { unique } from '../../lib/collections.ts';
import { formatPercent } from '../../lib/percent.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import type { Guest, UnavailableNode } from './cluster.ts';
import { type Claimants, describeCommittedMemory } from './commitments.ts';
import { describeDueBackup } from './guest-activity.ts';
import type { GuestVolume, NeededRelease, StorageFault } from './guest-examination.ts';
import { describeHidingPlaces, type HiddenMemory } from './hidden-memory.ts';
import { describeLeftoverDisks, describeUnsizedDisks } from './leftover-disks.ts';
import { describeLack, type NetworkLack } from './network-defect.ts';
import { reason, reasonTable } from './reason-row.ts';
import { describeStorageFault } from './storage-fault.ts';

/**
 * One row for each reason why a guest cannot migrate, with its nature, its group and its message. Guests in the same
 * situation get the same message, so that reports can group them.
 */

/** A tie can rule out one target, or all of them. */
const TIED_TO_NODE = reason(
  'Lasting',
  'Ties',
  (tie: { detail: string; setting: string; isOfTool?: true; isUncertain?: boolean; isUnread?: true }) =>
    tie.isOfTool ? tie.detail : `${tie.detail} (${tie.setting} would allow the move)`,
  ({ isUnread }) => isUnread && { nature: 'Passing', group: 'Ties' },
);

/** The reasons that rule out every target. */
export const GUEST_REASONS = reasonTable({
  Template: reason('Passing', 'Momentary', () => 'is a template'),
  NodeExcluded: reason('Excluded', 'Excluded', () => 'its node is excluded by the policy'),
  NodeUnavailable: reason(
    'Passing',
    'Momentary',
    ({ availability }: { availability: keyof typeof UNAVAILABLE }) => UNAVAILABLE[availability],
  ),
  NotRunning: reason('Passing', 'Momentary', ({ status }: { status: string }) => `not running but ${status}`),
  Excluded: reason('Excluded', 'Excluded', ({ by }: { by: string }) => `excluded by ${by}`),
  Locked: reason('Passing', 'Momentary', ({ lock }: { lock: string }) => `locked (${lock})`),
  /** `isOfNode` is set for a backup job of several guests, which names none of them, and `due` for one that has not started. */
  BusyWithTask: reason(
    'Passing',
    'Momentary',
    ({ task, isOfNode, due }: { task: string; isOfNode?: true; due?: Guest['dueBackup'] }) => {
      if (due) return `${describeDueBackup(due)}, and could skip the guest if it migrates now`;
      return isOfNode
        ? `a backup job is running on its node (${task}), and may include this guest`
        : `busy with a task (${task})`;
    },
  ),
  CoolingDown: reason(
    'Passing',
    'Momentary',
    ({ until, isAfterStart }: { until: string; isAfterStart?: true }) =>
      isAfterStart
        ? `started recently, so it does not move for balance until ${until}`
        : `in cooldown until ${until}`,
  ),
  HardToMigrate: reason(
    'Passing',
    'Momentary',
    ({ until }: { until: string }) =>
      `it had a long pause or another problem in an earlier migration, so balancing leaves it alone until ${until}`,
  ),
  MovedBack: reason(
    'Passing',
    'Momentary',
    ({ user, until }: { user: string; until: string }) =>
      `${user} keeps moving guests back, so balancing leaves this guest alone until ${until}`,
  ),
  Settling: reason(
    'Passing',
    'Momentary',
    () => 'it has just migrated or started, so its statistics are stale',
  ),
  /** `why` is a phrase that follows the name of the Kubernetes node. */
  KubernetesNode: reason(
    'Passing',
    'Momentary',
    ({ name, why }: { name: string; why: string }) => `its Kubernetes node ${name} ${why}`,
  ),
  ContainerNeedsRestart: reason(
    'Lasting',
    'Permission',
    ({ ban }: { ban: string }) => `it is a container and would have to restart, which ${ban}`,
  ),
  HaHeld: reason('Passing', 'Rules', ({ why }: { why: string }) => `managed by Proxmox HA, and ${why}`),
  HaRebalancing: reason(
    'LeftToHa',
    'Rules',
    ({ takesPart }: { takesPart: boolean }) =>
      `managed by Proxmox HA, which balances its guests itself ('ha-auto-rebalance')${takesPart ? '' : ', although not this one'}`,
  ),
  HaUnclear: reason(
    'Passing',
    'Unexamined',
    ({ fault }: { fault: string }) => `managed by Proxmox HA, but ${fault}`,
  ),
  HaState: reason(
    'Passing',
    'Momentary',
    ({ state }: { state: string | undefined }) =>
      state === undefined
        ? 'managed by Proxmox HA, which does not know it yet'
        : `its HA state is '${state}'`,
    // HA leaves every other state by itself.
    ({ state }) => (state === 'error' ? { nature: 'Passing', group: 'Rules' } : undefined),
  ),
  /** `most` is the maximum number of guests that may move along. It is set only if there are too many. */
  MovesWithOthers: reason(
    'Lasting',
    'Rules',
    ({ others, most }: { others: readonly string[]; most?: number }) =>
      `Proxmox HA would move ${abbreviateList(others)} along with it${most === undefined ? '' : `, and at most ${most} guests can move along`}`,
  ),
  /** Proxmox HA would move the `others` to the node that the guest leaves. */
  OthersFollow: reason(
    'Lasting',
    'Rules',
    ({ others }: { others: readonly number[] }) =>
      `if it left, Proxmox HA would move ${guestList(others)} into its place`,
  ),
  /** Moving the guest would break a required rule that is currently satisfied. */
  KeptTogether: reason(
    'Lasting',
    'Rules',
    ({ rule }: { rule: string }) => `rule '${rule}' of the policy keeps it with others on its node`,
  ),
  RefusedByProxmox: reason(
    'Passing',
    'Unexamined',
    ({ detail }: { detail: string }) => `Proxmox refuses: ${detail}`,
  ),
  NotExamined: reason(
    'Passing',
    'Unexamined',
    ({ detail }: { detail: string }) => `it could not be read: ${detail}`,
  ),
  Passthrough: reason(
    'Lasting',
    'Devices',
    ({ devices }: { devices: readonly string[] }) =>
      `it uses devices of its node: ${abbreviateList(devices)}`,
  ),
  TiedToNode: TIED_TO_NODE,
  StorageDisabled: reason(
    'Lasting',
    'Volumes',
    ({ faults, type }: { faults: readonly StorageFault[]; type: Guest['type'] }) =>
      faults.map((fault) => describeStorageFault(fault, type)).join('; '),
  ),
  LocalImage: reason(
    'Lasting',
    'Volumes',
    ({ volume }: { volume: GuestVolume }) =>
      `its ${describeVolume(volume)} is local to its node, and Proxmox cannot copy it`,
  ),
  FixedDisk: reason('Lasting', 'Volumes', ({ volume }: { volume: GuestVolume }) =>
    volume.fixed === 'Borrowed'
      ? `guest ${volume.usedBy} uses its ${describeVolume(volume)}, which a migration would remove from their node`
      : `Proxmox does not copy the local disk ${describeVolume(volume)}, which is ${volume.fixed === 'LinkedClone' ? 'a linked clone' : 'owned by another VMID'}`,
  ),
  /**
   * `isReplicated` is set if the guest's replication targets have all of its local disks. `longCopy` is set if copies
   * are allowed, but this copy takes too long. It has the size and the downtime as phrases.
   */
  LocalDisk: reason(
    'Lasting',
    'Permission',
    ({
      volumes,
      isReplicated,
      longCopy,
    }: {
      volumes: readonly GuestVolume[];
      isReplicated?: true;
      longCopy?: { size: string; downtime: string; isRoundTrip: boolean };
    }) => {
      if (longCopy)
        return `copying its ${longCopy.size} of disks${longCopy.isRoundTrip ? ' twice' : ''} would keep it down for ${longCopy.downtime}`;
      const leftovers = describeLeftoverDisks(volumes);
      if (leftovers)
        return `${leftovers}, and local disks migrate only with migration.${isReplicated ? 'replicatedDisks' : 'localDisks'}: true`;
      return isReplicated
        ? 'it has replicated disks on local storage, so it moves only with migration.replicatedDisks: true'
        : `it has disks on local storage (${abbreviateList(unique(volumes.map(({ storage, volume }) => storage ?? volume)).sort())}), which are only copied with migration.localDisks: true`;
    },
  ),
});

/** The message for each state of an unavailable node. `Missing` means that the node is not in the cluster. */
const UNAVAILABLE: Readonly<Record<UnavailableNode['availability'] | 'Missing', string>> = {
  Missing: 'its node is not in the cluster',
  Offline: 'its node is offline',
  Maintenance: 'its node is in maintenance',
  Unknown: 'the load of its node is not known',
};

/** The reasons that rule out one target. */
export const TARGET_REASONS = reasonTable({
  TargetUnavailable: reason('Passing', 'Momentary', ({ why }: { why: string }, target) => `${target} ${why}`),
  /** Proxmox HA would also move the `others` to the target, from other nodes. */
  MovesWithOthers: reason(
    'Lasting',
    'Rules',
    ({ others }: { others: readonly number[] }, target) =>
      `Proxmox HA would bring ${guestList(others)} to ${target} as well`,
  ),
  HaNodeAffinity: reason(
    'LeftToHa',
    'Rules',
    ({ rule, movesBack }: { rule: string; movesBack?: boolean }, target) =>
      `its HA rule '${rule}' ${movesBack ? 'would make HA move it back from' : 'does not allow'} ${target}`,
  ),
  HaResourceAffinity: reason(
    'Lasting',
    'Rules',
    ({ rule, partner }: { rule: string; partner: number }, target) =>
      `its HA rule '${rule}' keeps it apart from guest ${partner} on ${target}`,
  ),
  PinnedElsewhere: reason(
    'Lasting',
    'Rules',
    ({ rule }: { rule: string }, target) => `rule '${rule}' of the policy does not allow ${target}`,
  ),
  /** `domain` is the failure domain of the guest `partner`. It is absent if the rule separates guests by node. */
  KeptApart: reason(
    'Lasting',
    'Rules',
    ({ rule, partner, domain }: { rule: string; partner: number; domain?: string }, target) =>
      `rule '${rule}' of the policy keeps it apart from guest ${partner} ${domain === undefined ? `on ${target}` : `in ${domain}`}`,
  ),
  /** `there` is the node or domain that would have too many of the rule's guests. */
  LessEven: reason(
    'Lasting',
    'Rules',
    ({ rule, there }: { rule: string; there: string }) =>
      `rule '${rule}' of the policy spreads guests evenly, and ${there} has enough of them`,
  ),
  /** The rule spreads guests across failure domains, and the target belongs to no domain. */
  InNoDomain: reason(
    'Lasting',
    'Rules',
    ({ rule }: { rule: string }, target) =>
      `rule '${rule}' of the policy allows only nodes in placement.domains, and ${target} is not listed there`,
  ),
  FurtherApart: reason(
    'Lasting',
    'Rules',
    ({ rule }: { rule: string }, target) =>
      `moving it to ${target} would separate it from guests of the Affinity rule '${rule}'`,
  ),
  BreaksPreferredRule: reason(
    'Lasting',
    'Rules',
    ({ rule }: { rule: string }, target) => `it would break the preferred rule '${rule}' on ${target}`,
  ),
  JoinsControlPlane: reason(
    'Lasting',
    'Rules',
    ({ partner }: { partner: number }, target) =>
      `it would share ${target} with guest ${partner}, another control-plane node of its Kubernetes cluster`,
  ),
  RuleUncertain: reason(
    'Passing',
    'Unexamined',
    ({ rule, partner }: { rule: string; partner: number }, target) =>
      `guest ${partner} cannot be read, so it is unknown whether rule '${rule}' of the policy allows ${target}`,
  ),
  NotReplicated: reason('Lasting', 'NoTarget', (_: object, target) => `it is not replicated to ${target}`),
  /** `isInactive` is set if the target has the storage, but cannot reach it at the moment. */
  StorageUnavailable: reason(
    'Lasting',
    'NoTarget',
    (
      { volume: { storage, key }, visible }: { volume: GuestVolume; visible: boolean; isInactive?: true },
      target,
    ) =>
      `storage '${storage}', which holds its ${key}, is ${visible ? `not available on ${target}` : 'disabled, or the user lacks Datastore.Audit on it'}`,
    ({ visible, isInactive }) => {
      if (!visible) return { nature: 'Passing', group: 'Unexamined' };
      return isInactive && { nature: 'Passing', group: 'Momentary' };
    },
  ),
  TargetNotAllowed: reason(
    'Lasting',
    'NoTarget',
    ({ reasons }: { reasons: readonly string[] }, target) =>
      `Proxmox does not allow ${target}: ${abbreviateList(reasons)}`,
  ),
  LocalSnapshot: reason(
    'Lasting',
    'Volumes',
    ({ volume }: { volume: GuestVolume }) =>
      `it has a snapshot of its ${describeVolume(volume)}, which is on local storage`,
  ),
  CpuIncompatible: reason(
    'Lasting',
    'NoTarget',
    ({ why }: { why: string }, target) => `it might not run on the CPU of ${target} (${why})`,
  ),
  QemuTooOld: reason(
    'Lasting',
    'NoTarget',
    ({ machine, newest }: { machine: string; newest: string }, target) =>
      `its machine version ${machine} is newer than the QEMU of ${target} (${newest})`,
  ),
  ReleaseTooOld: reason(
    'Lasting',
    'NoTarget',
    ({ option, release }: NeededRelease, target) =>
      `its option ${option} needs Proxmox VE ${release}, and ${target} runs an older release`,
  ),
  TooFewCpus: reason(
    'Lasting',
    'NoTarget',
    (_: object, target) => `it has more vCPUs than ${target} has CPUs`,
  ),
  TooLittleMemory: reason(
    'Lasting',
    'NoTarget',
    (_: object, target) => `it is configured with more memory than ${target} has`,
  ),
  /**
   * `what` names the hardware, such as `CPU 12` or `NUMA node 1`. `unknown` is set if Proxmox does not report
   * whether the target has it.
   */
  HardwareMissing: reason(
    'Lasting',
    'NoTarget',
    ({ what, unknown }: { what: string; unknown?: true }, target) =>
      unknown
        ? `it needs ${what}, and no Pin says that ${target} has them`
        : `${target} lacks ${what}, which it needs`,
  ),
  TiedToNode: TIED_TO_NODE,
  NetworkMissing: reason(
    'Lasting',
    'NoTarget',
    (lack: NetworkLack, target) => `${target} lacks ${describeLack(lack)}, which it needs`,
  ),
  /**
   * `isReserved` is set if the guest would fit only by using the target's memory reserve. `limit` is set if it would
   * fit, but fill more than this fraction of the target's memory. `hidden` is set if only pages in swap or balloons do not fit.
   */
  NoRoom: reason(
    'Capacity',
    'Momentary',
    (
      { isReserved, limit, hidden }: { isReserved?: true; limit?: number; hidden?: readonly HiddenMemory[] },
      target,
    ) => {
      if (hidden)
        return `${target} has no room for the pages in ${describeHidingPlaces(hidden)} on top of its memory`;
      if (limit !== undefined)
        return `it would take ${target} above ${formatPercent(limit)} of its memory, the limit for a target`;
      if (isReserved) return `${target} would have less free memory than placement.reserve asks for`;
      return `${target} has no room for its memory`;
    },
  ),
  /**
   * The target's guests would be configured with more memory or CPUs than the policy allows. `stoppedGuests` is set if only
   * the target's committed memory is in the way, and names its stopped guests.
   */
  Overcommitted: reason(
    'Capacity',
    'Momentary',
    ({ resource, ...holders }: { resource?: 'cpu' } & Claimants, target) =>
      holders.stoppedGuests
        ? describeCommittedMemory(target, holders)
        : `it would overcommit the ${resource === 'cpu' ? 'CPUs' : 'memory'} of ${target} beyond the limit`,
  ),
  StorageFull: reason(
    'Capacity',
    'Momentary',
    ({ storage, unsizedKeys }: { storage: string; unsizedKeys?: readonly string[] }, target) =>
      unsizedKeys
        ? describeUnsizedDisks(unsizedKeys, `storage ${storage} of ${target}`)
        : `storage ${storage} of ${target} has no space for its disks`,
  ),
  /** The guest would return to a node that it left less than a day ago. */
  LeftLately: reason(
    'Passing',
    'Momentary',
    ({ until }: { until: string }, target) =>
      `it came from ${target} less than a day ago, and may not move back before ${until}`,
  ),
  /** The move would only shift the imbalance to another node, or would go to a node that is saturated. */
  NoGain: reason('Passing', 'Momentary', ({ isSaturated }: { isSaturated?: true }, target) =>
    isSaturated ? `the CPUs of ${target} are saturated` : 'the load would be no more even on any target',
  ),
});

function guestList(vmids: readonly number[]): string {
  return abbreviateList(vmids.map((vmid) => `guest ${vmid}`));
}

function describeVolume({ key, volume }: GuestVolume): string {
  return key === volume ? volume : `${key} (${volume})`;
}
