import type { BlockKind } from '../../balancing/model/block.ts';
import type { Guest } from '../../balancing/model/cluster.ts';
import type { NodeTie } from '../../balancing/model/guest-examination.ts';
import { manualUrl } from '../../lib/manual.ts';
import { present } from '../../lib/text/listing.ts';

/** What ends each reason why a guest stays. The table in docs/reference/status.md is checked against this. */
export const BLOCK_REMEDIES: Readonly<Record<BlockKind, string>> = {
  Excluded: 'To allow the move, remove that exclusion.',
  NodeExcluded: 'Remove the node from the exclusions.',
  ContainerNeedsRestart: 'Set `migration.containers: Restart`.',
  LocalDisk:
    'Set `migration.localDisks: true`, or use shared storage. For replicated disks, `migration.replicatedDisks: true` is enough.',
  Template: 'A template causes no load, so leave it there.',
  NotRunning: 'Resume the guest.',
  Locked:
    'Wait until its task has ended. A guest that is stopped with the lock `migrate` may be the original of one on another cluster, and must then stay off. Otherwise, `qm unlock` or `pct unlock` removes a lock that a crashed task has left.',
  BusyWithTask: 'Wait until the task or backup is over.',
  CoolingDown: 'Wait, or shorten `stabilization.guestCooldown`.',
  Settling: 'Wait 25 seconds.',
  KubernetesNode:
    'Check `kubectl get nodes`: repair a Node that is not Ready, and uncordon one that is cordoned.',
  NodeUnavailable: 'Check the node.',
  RefusedByProxmox: 'Wait until its task has ended.',
  NotExamined: "If that lasts, check the node and the token's privileges.",
  HaHeld: 'Check `ha-manager status`.',
  HaRebalancing: "Turn off `ha-auto-rebalance` in the datacenter's options, or leave the balancing to HA.",
  HaUnclear: 'If that lasts, check `ha-manager status` and the HA rules.',
  HaState: 'Check `ha-manager status`.',
  MovesWithOthers:
    'Change the HA rule that ties them together. Only the strategy Optimize moves such guests together, and only if each of them may move.',
  OthersFollow:
    'Change the HA rule that keeps the two guests apart, or the rule that makes the other guest prefer this node.',
  HaNodeAffinity: 'Change the HA rule.',
  HaResourceAffinity: 'Change the HA rule.',
  KeptTogether: 'To allow the move, give the rule `enforcement: Preferred`.',
  PinnedElsewhere: 'Add nodes to the rule.',
  KeptApart: 'To allow the move, give the rule `enforcement: Preferred`.',
  RuleUncertain: 'Check that other guest and its node in Proxmox.',
  LessEven: "Raise the rule's `maxSkew`.",
  InNoDomain: 'Add the other nodes to a domain in `placement.domains`.',
  FurtherApart: 'To allow the move, give the rule `enforcement: Preferred`.',
  BreaksPreferredRule: 'To allow the move, change or remove that rule in `placement.rules`.',
  JoinsControlPlane:
    'To allow the move, add a Proxmox node. Otherwise, stop other guests on an overloaded node, or accept the imbalance by raising the tolerance.',
  Passthrough:
    'Remove the device if the guest can do without it, or give a VM a resource mapping that supports live migration.',
  TiedToNode: 'Remove that dependency, or allow the move by listing its kind in `migration.ignoreTies`.',
  LocalImage: 'Remove that volume if the guest can do without it, or use shared storage.',
  StorageDisabled:
    'Enable the storage, or remove the disk from the guest if you no longer need its data. If the storage is disabled and gone for good, first remove it under Datacenter > Storage.',
  FixedDisk: 'Move the disk to shared storage.',
  LocalSnapshot: 'Use shared storage, or delete the snapshot if you no longer need it.',
  StorageUnavailable: 'Enable the storage on more nodes, or use shared storage.',
  NotReplicated: 'Replicate the guest to more nodes.',
  CpuIncompatible: 'Choose a CPU type that the other nodes support, and restart the VM.',
  ReleaseTooOld: 'Upgrade the nodes.',
  QemuTooOld: 'Upgrade the nodes, or restart the VM with an older `--machine`.',
  TooFewCpus: 'Reduce its vCPUs.',
  TooLittleMemory: 'Reduce its memory.',
  HardwareMissing:
    'Remove that setting from the VM. If it uses 1 GiB hugepages, you can instead list the nodes that have them in a placement rule of type Pin.',
  NetworkMissing: 'Add what is missing to the network of the other nodes.',
  TargetNotAllowed: "Proxmox's migration dialog shows what to change.",
  TargetUnavailable: 'Wait, or bring another node into service.',
  Overcommitted: 'Shrink guests, or raise `placement.overcommit`.',
  NoRoom: 'Add memory to a target node, or stop guests there.',
  HardToMigrate: 'The history shows what happened, and the wait ends by itself.',
  MovedBack: "Exclude the guest, or make that user's tool ignore which node a guest is on.",
  LeftLately: 'It may move back once those 24 hours are over.',
  StorageFull: "Free space on a target's storage, or remove an unused disk whose data you no longer need.",
  NoGain: 'If that holds for every guest, you can accept the imbalance by raising the tolerance.',
};

/** Where the manual says how to end each wait that lasts for days. */
const LONG_WAIT_PAGES: Readonly<Partial<Record<BlockKind, string>>> = {
  HardToMigrate: manualUrl('docs/guides/migrations.md#downtime'),
  MovedBack: manualUrl('docs/guides/migrations.md#other-tools-that-migrate-guests'),
};

const BIND_MOUNT_REMEDY =
  'If every node has the same files at that path, add `shared=1` to the mount point. Otherwise, move them to shared storage.';

/** Says what ends the reason why a guest stays, for a policy and for a drain alike. */
export function adviseOnBlock(block: BlockKind, guest: Pick<Guest, 'type'> | undefined): string {
  if (block === 'LocalImage' && guest?.type === 'lxc') return BIND_MOUNT_REMEDY;
  const page = LONG_WAIT_PAGES[block];
  return present([BLOCK_REMEDIES[block], page && `To end the wait sooner, see ${page} for the steps.`]).join(
    ' ',
  );
}

/** What ends each kind of tie. The table in docs/guides/node-ties.md is checked against this. */
export const TIE_REMEDIES: Readonly<Record<NodeTie['kind'], string>> = {
  BackupJob: `Set the backup job's node to "All", and give it a storage that all nodes have.`,
  Snippet: 'Put the snippet on shared storage.',
  LocalNetwork: 'Give that network an uplink, or use VXLAN.',
  HostResource: 'Configure all nodes alike, and ignore the tie.',
  OlderRelease: 'Finish the upgrade.',
  CpuVendor: "Try your VMs' CPU type across the vendors, and ignore the tie.",
  OtherTool: 'Let the tool accept any node, and then ignore the tie.',
  NodeBoundTool: 'Leave the guest in place, or accept the risk and ignore the tie.',
};

/**
 * What ends the other ties of a guest that a tool manages, where that includes ignoring them. The tool owns the guest's
 * configuration, so these remedies leave it alone: `bpg/proxmox` replaces a VM whose cloud-init file has moved.
 */
export const MANAGED_GUEST_REMEDIES: Readonly<Partial<Record<NodeTie['kind'], string>>> = {
  Snippet:
    'Copy the snippet to every node, and ignore the tie. Terraform may replace a guest if its snippet moves.',
  HostResource: TIE_REMEDIES.HostResource,
  CpuVendor: TIE_REMEDIES.CpuVendor,
};
