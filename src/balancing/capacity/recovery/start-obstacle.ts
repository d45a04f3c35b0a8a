import { mayBeHarmless, withoutTies } from '../../constraints/node-ties.ts';
import { ownTargetBlock } from '../../constraints/target-block.ts';
import { describeTargetBlock } from '../../model/block.ts';
import { examined, type Guest, type OnlineNode } from '../../model/cluster.ts';
import { lackRemedy } from '../../model/network-defect.ts';
import type { ClusterIndex } from '../../rules/cluster-index.ts';
import type { BoundBy, RestartObstacle } from '../model/verdict.ts';

export interface StartObstacle extends RestartObstacle {
  /**
   * Whether the start is certain to fail in a way that lets HA relocate the guest to another node. HA can
   * relocate a guest only from a node that has access to the guest's disks.
   */
  readonly allowsRelocation?: boolean;
  /** Whether Proxmox also rejects a migration to the node. */
  readonly blocksMigration?: boolean;
}

/**
 * Returns what keeps a guest from starting on a node, regardless of free memory.
 *
 * @param guest The guest as `asRestarted` returns it.
 */
export function startObstacle(
  guest: Guest,
  node: OnlineNode,
  index: ClusterIndex,
): StartObstacle | undefined {
  const block = ownTargetBlock(guest, node, index);
  if (block === undefined) return undefined;
  const { name } = node;
  const why = describeTargetBlock(block, name);
  const remedy = `change the configuration of ${guest.vmid} so that it can start on ${name}`;
  switch (block.kind) {
    case 'NotReplicated':
      return guest.disabledReplicationTargets?.includes(name)
        ? disabledReplication(guest, name)
        : { why, remedy: `replicate ${guest.vmid} to ${name} too` };
    case 'StorageUnavailable':
      return { why, remedy: `make storage ${block.volume.storage} available on ${name}` };
    case 'NetworkMissing':
      // HA does not notice that a guest is cut off, and leaves it there.
      return { why, remedy: lackRemedy(block, name), allowsRelocation: block.defect?.effect !== 'CutsOff' };
    case 'TargetNotAllowed': {
      const mappings = examined(guest)
        ?.mappedDevices?.devices.map(({ mapping }) => mapping)
        .join(', ');
      return {
        why: `${name} lacks a device of the mapping ${mappings}`,
        remedy: `add a device of ${name} to the mapping ${mappings}`,
        allowsRelocation: true,
        blocksMigration: true,
      };
    }
    case 'TiedToNode':
      return {
        why: block.detail,
        remedy: `provide it on ${name}, or set ${block.setting} if it is there`,
        isUncertain: block.isUncertain === true,
      };
    case 'TooFewCpus':
      return { why, remedy, allowsRelocation: true };
    case 'HardwareMissing':
      return block.unknown
        ? { why, remedy: `add a Pin for ${guest.vmid} to the policy`, isUncertain: true }
        : { why, remedy, allowsRelocation: true };
    case 'QemuTooOld':
      // The obstacle is uncertain, because an older QEMU can still start the VM unless the VM's machine
      // version is pinned.
      return { why, remedy: `upgrade ${name}`, isUncertain: true };
    case 'ReleaseTooOld':
      return { why, remedy: `upgrade ${name}` };
    default:
      return { why, remedy };
  }
}

/** Returns the guest as it is if none of the obstacles that `startObstacle` calls uncertain keeps it from starting. */
export function withoutUncertainObstacles(guest: Guest): Guest {
  const examination = examined(withoutTies(guest, mayBeHarmless));
  if (examination === undefined) return guest;
  const { lacks, needs } = examination;
  return {
    ...guest,
    examination: {
      ...examination,
      lacks: lacks.filter(({ kind }) => kind === 'Network'),
      needs: needs?.hugepages === 'Gigabyte' ? { ...needs, hugepages: 'Any' } : needs,
    },
  };
}

function disabledReplication({ vmid }: Guest, node: string): RestartObstacle {
  return {
    why: `its replication job to ${node} is disabled`,
    remedy: `enable the replication job of ${vmid} to ${node}`,
  };
}

/** The reason why a guest cannot start on another node, for each kind of local resource. */
export const BOUND_REASONS: Readonly<Record<BoundBy, string>> = {
  LocalDisk: 'it has disks on local storage',
  LocalImage: 'it has an image or a directory of its node',
  Passthrough: 'it uses devices of its node',
};

/**
 * Returns the obstacle for a guest that HA moves to another node although the guest needs a local resource of
 * the failed node.
 */
export function boundObstacle(guest: Guest, bound: BoundBy): RestartObstacle {
  const { vmid, type, replicationTargets = [], disabledReplicationTargets: disabled = [] } = guest;
  const [node] = disabled;
  if (bound === 'LocalDisk' && node !== undefined && disabled.length === replicationTargets.length)
    return disabledReplication(guest, node);
  const fixes: Readonly<Record<BoundBy, string>> = {
    LocalDisk: `replicate the disks of ${vmid}`,
    LocalImage: `move the local image or directory of ${vmid} to shared storage`,
    // Only VMs can use resource mappings.
    Passthrough: type === 'qemu' ? `give ${vmid} mapped devices` : `remove the devices of ${vmid}`,
  };
  return { why: BOUND_REASONS[bound], remedy: `${fixes[bound]}, or remove it from HA` };
}
