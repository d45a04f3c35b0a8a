import { isVolumeUsed } from '../constraints/volumes.ts';
import { type Cluster, examined, type Guest } from '../model/cluster.ts';
import type { NodeRejection } from '../model/guest-examination.ts';

/**
 * Returns the nodes to which Proxmox VE cannot clone the guest (docs/development/proxmox-api.md §6.9).
 * Proxmox creates every clone on the source guest's node, and can assign it to another node only if its
 * storage is shared.
 *
 * @param storage The target storage of a full clone, or undefined to use the guest's storages.
 */
export function cloneRejections(
  { nodes, storages }: Pick<Cluster, 'nodes' | 'storages'>,
  source: Guest,
  storage: string | undefined,
): readonly NodeRejection[] {
  const { node, type, vmid } = source;
  const isShared = (name: string | undefined) => storages.some((each) => each.name === name && each.shared);
  // Ignore a physical CD drive, because a clone uses the drive of whichever node it is on.
  const volumes = (examined(source)?.volumes ?? []).filter(
    (each) => isVolumeUsed(each) && each.volume !== 'cdrom',
  );
  const reject = (reason: string, isRejected = (_: string) => true) =>
    nodes.flatMap(({ name }) => (isRejected(name) ? [{ node: name, reasons: [reason] }] : []));
  const isElsewhere = (name: string) => name !== node;

  const path = volumes.find(({ kind }) => kind === 'NodePath')?.key ?? examined(source)?.sharedMount;
  if (path !== undefined) return reject(`it cannot clone a guest that uses a host path, such as ${path}`);
  const target = storages.find(({ name }) => name === storage);
  if (target !== undefined && !target.nodes.includes(node)) {
    return reject(`storage ${target.name} is not available on ${node}, where it clones guest ${vmid}`);
  }
  if (target?.shared === false) {
    return reject(`it clones guest ${vmid} to the local storage of ${node} only`, isElsewhere);
  }
  // A full clone of a container works from any source storage. A VM's source storage must be shared.
  if (type === 'lxc' && target !== undefined) return [];
  const local = volumes.find((volume) => volume.local || !isShared(volume.storage));
  return local === undefined
    ? []
    : reject(
        `${local.key} of guest ${vmid} is local to ${node}, so it clones the guest only there`,
        isElsewhere,
      );
}

/** Returns a warning if Proxmox VE can clone this running guest only from a snapshot. */
export function describeCloneSnapshot(source: Guest): string | undefined {
  const { type, vmid, status } = source;
  const hasTpm = examined(source)?.volumes.some(({ key }) => key === 'tpmstate0');
  if (status === 'stopped' || (type === 'qemu' && !hasTpm)) return undefined;
  const what = type === 'lxc' ? 'container' : 'VM with TPM state';
  return `Proxmox VE clones a running ${what} only from a snapshot: take one of guest ${vmid} and clone with --snapname, or stop the guest.`;
}
