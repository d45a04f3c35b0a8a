import { unique } from '../../lib/collections.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import type { UnavailableNode } from './cluster.ts';
import type { GuestVolume } from './guest-examination.ts';
import { describeLack, type NetworkLack } from './network-defect.ts';

/**
 * A block is a reason why a guest cannot migrate. This file declares the details and the message of each kind
 * of block. Guests in the same situation get the same message, so that reports can group them.
 */

/** A message builder for each kind of block. `target` is the name of the rejected node. */
type MessageTable<Details> = {
  readonly [Kind in keyof Details]: (known: Details[Kind], target: string) => string;
};

const GUEST_MESSAGES = messageTable({
  Template: () => 'is a template',
  NodeExcluded: () => 'its node is excluded by the policy',
  NodeUnavailable: ({ availability }: { availability: keyof typeof UNAVAILABLE }) =>
    UNAVAILABLE[availability],
  NotRunning: ({ status }: { status: string }) => `not running but ${status}`,
  Excluded: ({ by }: { by: string }) => `excluded by ${by}`,
  Locked: ({ lock }: { lock: string }) => `locked (${lock})`,
  BusyWithTask: ({ task }: { task: string }) => `busy with a task (${task})`,
  CoolingDown: ({ until }: { until: string }) => `in cooldown until ${until}`,
  HardToMigrate: ({ until }: { until: string }) =>
    `its migration did not converge or paused a VM for too long, so it does not move for balance until ${until}`,
  Settling: () => 'just migrated or started, and its statistics do not show it yet',
  /** `why` is a phrase that follows the name of the Kubernetes node. */
  KubernetesNode: ({ name, why }: { name: string; why: string }) => `its Kubernetes node ${name} ${why}`,
  ContainerNeedsRestart: ({ ban }: { ban: string }) =>
    `it is a container and would have to restart, which ${ban}`,
  HaHeld: ({ why }: { why: string }) => `managed by Proxmox HA, and ${why}`,
  HaRebalancing: ({ takesPart }: { takesPart: boolean }) =>
    `managed by Proxmox HA, which balances its guests itself ('ha-auto-rebalance')${takesPart ? '' : ', although not this one'}`,
  HaUnclear: ({ fault }: { fault: string }) => `managed by Proxmox HA, but ${fault}`,
  HaState: ({ state }: { state: string | undefined }) =>
    state === undefined ? 'managed by Proxmox HA, which does not know it yet' : `its HA state is '${state}'`,
  /** `most` is the maximum number of guests that may move along. It is set only if there are too many. */
  MovesWithOthers: ({ others, most }: { others: readonly string[]; most?: number }) =>
    `Proxmox HA would move ${abbreviateList(others)} along with it${most === undefined ? '' : `, and a migration has ${most} companions at most`}`,
  /** Proxmox HA would move the `others` to the node that the guest leaves. */
  OthersFollow: ({ others }: { others: readonly number[] }) =>
    `Proxmox HA would then move ${guestList(others)} to its node`,
  /** Moving the guest would break a required rule that is currently satisfied. */
  KeptTogether: ({ rule }: { rule: string }) =>
    `rule '${rule}' of the policy keeps it with others on its node`,
  RefusedByProxmox: ({ detail }: { detail: string }) => `Proxmox refuses: ${detail}`,
  NotExamined: ({ detail }: { detail: string }) => `it could not be read: ${detail}`,
  Passthrough: ({ devices }: { devices: readonly string[] }) =>
    `it uses devices of its node: ${abbreviateList(devices)}`,
  TiedToNode: describeTie,
  LocalImage: ({ volume }: { volume: GuestVolume }) =>
    `its ${describeVolume(volume)} is local to its node, and Proxmox cannot copy it`,
  FixedDisk: ({ volume }: { volume: GuestVolume }) =>
    `Proxmox does not copy its ${describeVolume(volume)}, which is ${volume.fixed === 'LinkedClone' ? 'a linked clone' : 'a disk of another VMID'}`,
  /** `isReplicated` is set if the guest's replication targets have all of its local disks. */
  LocalDisk: ({ volumes, isReplicated }: { volumes: readonly GuestVolume[]; isReplicated?: true }) =>
    isReplicated
      ? 'it has disks on local storage, and may only go to their replicas with migration.replicatedDisks: true'
      : `it has disks on local storage (${abbreviateList(unique(volumes.map(({ storage, volume }) => storage ?? volume)).sort())}), which are only copied with migration.localDisks: true`,
});

/** The message for each state of an unavailable node. `Missing` means that the node is not in the cluster. */
const UNAVAILABLE: Readonly<Record<UnavailableNode['availability'] | 'Missing', string>> = {
  Missing: 'its node is not in the cluster',
  Offline: 'its node is offline',
  Maintenance: 'its node is in maintenance',
  Unknown: 'the load of its node is not known',
};

const TARGET_MESSAGES = messageTable({
  TargetUnavailable: ({ why }: { why: string }, target) => `${target} ${why}`,
  /** Proxmox HA would also move the `others` to the target, from other nodes. */
  MovesWithOthers: ({ others }: { others: readonly number[] }, target) =>
    `Proxmox HA would bring ${guestList(others)} to ${target} as well`,
  HaNodeAffinity: ({ rule }: { rule: string }, target) => `its HA rule '${rule}' does not allow ${target}`,
  HaResourceAffinity: ({ rule, partner }: { rule: string; partner: number }, target) =>
    `its HA rule '${rule}' keeps it apart from guest ${partner} on ${target}`,
  PinnedElsewhere: ({ rule }: { rule: string }, target) =>
    `rule '${rule}' of the policy does not allow ${target}`,
  /**
   * `domain` is the failure domain of the guest `partner`. It is absent if the rule separates guests by node.
   */
  KeptApart: ({ rule, partner, domain }: { rule: string; partner: number; domain?: string }, target) =>
    `rule '${rule}' of the policy keeps it apart from guest ${partner} ${domain === undefined ? `on ${target}` : `in ${domain}`}`,
  /** `there` is the node or domain that would have too many of the rule's guests. */
  LessEven: ({ rule, there }: { rule: string; there: string }) =>
    `rule '${rule}' of the policy spreads guests evenly, and ${there} has enough of them`,
  /** The rule spreads guests across failure domains, and the target belongs to no domain. */
  InNoDomain: ({ rule }: { rule: string }, target) =>
    `rule '${rule}' of the policy is across domains, and ${target} is in none`,
  FurtherApart: ({ rule }: { rule: string }, target) =>
    `rule '${rule}' of the policy keeps it together with guests that are not on ${target}`,
  RuleUncertain: ({ rule, partner }: { rule: string; partner: number }, target) =>
    `guest ${partner} cannot be read, so it is unknown whether rule '${rule}' of the policy allows ${target}`,
  NotReplicated: (_: object, target) => `it is not replicated to ${target}`,
  StorageUnavailable: (
    { volume: { storage, key }, visible }: { volume: GuestVolume; visible: boolean },
    target,
  ) =>
    `storage ${storage} of its ${key} is ${visible ? `not available on ${target}` : 'disabled, or the user lacks Datastore.Audit on it'}`,
  TargetNotAllowed: ({ reasons }: { reasons: readonly string[] }, target) =>
    `Proxmox does not allow ${target}: ${abbreviateList(reasons)}`,
  LocalSnapshot: ({ volume }: { volume: GuestVolume }) =>
    `it has a snapshot of its ${describeVolume(volume)}, which is on local storage`,
  CpuIncompatible: ({ why }: { why: string }, target) => `it may not run on the CPU of ${target}: ${why}`,
  QemuTooOld: ({ machine, newest }: { machine: string; newest: string }, target) =>
    `its machine version ${machine} is newer than the QEMU of ${target} (${newest})`,
  TooFewCpus: (_: object, target) => `it has more vCPUs than ${target} has CPUs`,
  TooLittleMemory: (_: object, target) => `it is configured with more memory than ${target} has`,
  /**
   * `what` names the hardware, such as `CPU 12` or `NUMA node 1`. `unknown` is set if Proxmox does not report
   * whether the target has it.
   */
  HardwareMissing: ({ what, unknown }: { what: string; unknown?: true }, target) =>
    unknown
      ? `it needs ${what}, and no Pin says that ${target} has them`
      : `${target} lacks ${what}, which it needs`,
  TiedToNode: describeTie,
  NetworkMissing: (lack: NetworkLack, target) => `${target} lacks ${describeLack(lack)}, which it needs`,
  /** `isReserved` is set if the guest would fit only by using the target's memory reserve. */
  NoRoom: ({ isReserved }: { isReserved?: true }, target) =>
    `${target} has ${isReserved ? 'room for its memory only in its reserve (placement.reserve)' : 'no room for its memory'}`,
  /** The target's running guests would be configured with more memory or CPUs than the policy allows. */
  Overcommitted: ({ resource }: { resource?: 'cpu' }, target) =>
    `the guests of ${target} would be configured with too ${resource === 'cpu' ? 'many CPUs' : 'much memory'}`,
  StorageFull: ({ storage }: { storage: string }, target) =>
    `storage ${storage} of ${target} has no space for its disks`,
  /** The guest would return to a node that it left less than a day ago. */
  LeftLately: (_: object, target) => `it left ${target} less than a day ago`,
  /** The move would only shift the imbalance to another node. */
  NoGain: () => 'the load would be no more even on any target',
});

type BlockOf<Details, Kind extends keyof Details = keyof Details> = {
  [Each in Kind]: { kind: Each } & Details[Each];
}[Kind];
type BlockIn<Table> = Table extends MessageTable<infer Details> ? Readonly<BlockOf<Details>> : never;

/** Why a guest may not move at all now. */
export type GuestBlock = BlockIn<typeof GUEST_MESSAGES>;
/** Why a guest may not move to a certain node now. */
export type TargetBlock = BlockIn<typeof TARGET_MESSAGES>;
export type BlockKind = GuestBlock['kind'] | TargetBlock['kind'];

export function describeGuestBlock(block: GuestBlock): string {
  return describe(GUEST_MESSAGES, block, '');
}

/** Returns the message for a block. `target` is the name of the rejected node. */
export function describeTargetBlock(block: TargetBlock, target: string): string {
  return describe(TARGET_MESSAGES, block, target);
}

function describe<Details, Kind extends keyof Details>(
  table: MessageTable<Details>,
  block: BlockOf<Details, Kind>,
  target: string,
): string {
  return table[block.kind](block, target);
}

/** Returns the table unchanged. The call makes the compiler infer each block's fields from the table. */
function messageTable<Details>(table: MessageTable<Details>): MessageTable<Details> {
  return table;
}

/** Whether blocks of this kind always concern a specific target. */
export function isAboutTarget(kind: string): boolean {
  return kind in TARGET_MESSAGES && !(kind in GUEST_MESSAGES);
}

function describeTie({
  detail,
  setting,
}: {
  detail: string;
  setting: string;
  isUncertain?: boolean;
}): string {
  return `${detail} (${setting} allows the move)`;
}

function guestList(vmids: readonly number[]): string {
  return abbreviateList(vmids.map((vmid) => `guest ${vmid}`));
}

function describeVolume({ key, volume }: GuestVolume): string {
  return key === volume ? volume : `${key} (${volume})`;
}
