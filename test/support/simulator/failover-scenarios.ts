import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';

/** pve1, pve2 and so on, with this much memory in GiB. Each needs 2 GiB itself. */
export function nodesOf(...gibs: readonly number[]): ScenarioDocument['nodes'] {
  return gibs.map((size, each) => ({
    name: `pve${each + 1}`,
    cpus: 16,
    memory: `${size}Gi`,
    base: { cpu: 0.2, memory: '2Gi' },
  }));
}

/** A VM that uses all its memory. The first digit of its VMID is the number of its node. */
export function vm(vmid: number, gibs: number, traits: Partial<GuestDocument> = {}): GuestDocument {
  const memory = `${gibs}Gi`;
  const node = `pve${Math.floor(vmid / 100)}`;
  return {
    vmid,
    type: 'qemu',
    name: 'app',
    node,
    cpus: 2,
    memory,
    demand: { cpu: 0.2, memory },
    ...diskOn('ceph-vm'),
    ...traits,
  };
}

export function diskOn(storage: 'ceph-vm' | 'san' | 'tank') {
  return { disks: [{ storage, size: '8Gi' }] };
}

export const ON_VMBR1 = { config: { net0: 'virtio=BC:24:11:00:00:01,bridge=vmbr1' } };
export const WITH_GPU = { config: { hostpci0: 'mapping=gpu' } };

/**
 * Only these nodes have the shared storage san, the bridge vmbr1 and the mapping gpu. All have the local
 * tank.
 */
export function equipped(nodes: readonly string[]): Partial<ScenarioDocument> {
  const content = 'images,rootdir';
  return {
    storages: [
      { name: 'ceph-vm', type: 'rbd', content, shared: true },
      { name: 'san', type: 'lvm', content, shared: true, nodes },
      { name: 'tank', type: 'zfspool', content },
    ],
    networks: [
      { name: 'vmbr0', type: 'bridge' },
      { name: 'vmbr1', type: 'bridge', nodes },
    ],
    mappings: [{ name: 'gpu', type: 'pci', nodes }],
  };
}
