/**
 * The reasons why a guest cannot migrate, as listed in `status.plan.blocked`. The descriptions appear in the
 * CLI, the web UI and the reference documentation.
 */
export const BLOCK_REASONS = {
  // Blocked by the policy's settings
  Excluded:
    "It is excluded by the policy, by the tag `pve-cslb-ignore` or `pve-cslb-stay`, or by HA's `auto-rebalance 0`.",
  NodeExcluded: 'The policy excludes its node.',
  ContainerNeedsRestart: 'It is a container and would have to restart, which the policy does not allow.',
  LocalDisk: 'It has local disks, and the policy does not allow copying them.',

  // The state of the guest
  Template: 'It is a template.',
  NotRunning: 'It is not running normally, for example because it is paused.',
  Locked: 'It is locked, for example by a backup or a snapshot.',
  BusyWithTask: 'It has a running task, or a backup is running or due on its node.',
  CoolingDown: 'It has recently started, migrated or failed to migrate, and waits for its cooldown.',
  Settling: 'It has just migrated or started, so its statistics are stale.',
  KubernetesNode: 'It is part of a Kubernetes cluster in which a Node is cordoned or not Ready.',
  NodeUnavailable: 'Its node is offline or in maintenance, or could not be read.',
  RefusedByProxmox: "Proxmox's own check refuses to migrate it.",
  NotExamined: 'Its configuration has not been checked yet, or could not be read.',

  // High availability
  HaHeld: "It is an HA guest, and HA is not ready: HA is disarmed, or unsure of a node's state.",
  HaRebalancing: 'HA balances this guest itself (`ha-auto-rebalance`).',
  HaUnclear: 'Its HA state or rules could not be read.',
  HaState: 'HA is starting, stopping or moving it, or reports an error for it.',
  MovesWithOthers: 'An HA affinity rule ties it to other guests, which cannot all move with it.',
  OthersFollow: 'If it left, an HA rule would make HA move another guest into its place.',
  HaNodeAffinity: 'An HA rule or group forbids every target node, or would move it back.',
  HaResourceAffinity: 'An HA rule keeps it apart from other guests, and every target node has one of them.',

  // The rules of the policy
  KeptTogether: 'A required Affinity rule keeps it with other guests on its node.',
  PinnedElsewhere: 'A required Pin rule forbids every target node.',
  KeptApart: 'A required AntiAffinity rule forbids every target node.',
  BreaksPreferredRule: 'Moving it would break a preferred rule of the policy, just to even out the load.',
  JoinsControlPlane: 'Moving it would put too many Kubernetes control-plane VMs on one Proxmox node.',
  RuleUncertain:
    'One of its required rules cannot be checked, because another guest of that rule could not be read.',
  LessEven: 'Moving it would break a required Spread rule.',
  InNoDomain: 'A required rule allows only nodes that are in a failure domain, and no target node is in one.',
  FurtherApart: 'Moving it would separate it from other guests of a required Affinity rule.',

  // Dependencies on the guest's current node, and unsuitable target nodes
  Passthrough: 'It uses passthrough devices of its node.',
  TiedToNode: 'Something expects it on its present node, such as a backup job, a snippet or Terraform.',
  LocalImage: 'It uses a CD image, a directory or a device of its node, which Proxmox does not copy.',
  StorageDisabled: 'One of its disks, perhaps an unused one, is on a disabled or deleted storage.',
  FixedDisk: "It has a local disk that cannot be copied, such as a linked clone or another VMID's volume.",
  LocalSnapshot: 'It has a snapshot of a disk on local storage.',
  StorageUnavailable: 'No target node has all the storages that it uses.',
  NotReplicated: 'It is replicated, but not to any target node.',
  CpuIncompatible: 'No target node supports its CPU type.',
  ReleaseTooOld: 'Proxmox VE on every target node is too old for its configuration.',
  QemuTooOld: 'QEMU on every target node is too old for its machine version.',
  TooFewCpus: 'It has more vCPUs than any target node has CPUs.',
  TooLittleMemory: 'It has more configured memory than any target node has.',
  HardwareMissing:
    'Its CPU affinity, NUMA or hugepages setting needs hardware that no target node is known to have.',
  NetworkMissing: 'No target node has the network that it needs (bridge, VNet, VLAN and MTU).',
  TargetNotAllowed: "Proxmox's own migration check rejects every target node.",
  TargetUnavailable:
    'The nodes that could take it accept no guests for now, for example because they have just booted.',
  Overcommitted: 'It would take every target node above the limit of `placement.overcommit`.',
  NoRoom: 'Its memory would make every target node too full.',
  HardToMigrate:
    'An earlier migration did not converge, paused it for too long or may have harmed it, so balancing leaves it alone for 30 days.',
  MovedBack: 'Another Proxmox user keeps moving guests back, so balancing leaves it alone for seven days.',
  LeftLately: 'The only node that could take it is one that it left less than 24 hours ago.',
  StorageFull: 'No target node has space for its local disks.',
  NoGain: 'Moving it would not improve the balance.',
} as const;

export type BlockReason = keyof typeof BLOCK_REASONS;

/** Returns a reason's description. An unknown reason, written by a newer operator, is returned unchanged. */
export function meaningOf(reason: string): string {
  return new Map<string, string>(Object.entries(BLOCK_REASONS)).get(reason) ?? reason;
}
