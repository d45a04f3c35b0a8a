import type { EventDocument } from '../../../simulator/scenario/event-document.ts';
import { NEW_KERNEL } from '../maintenance/host-world.ts';
import type { ProxmoxPart } from '../scenarios/document.ts';

/** Changes to the scenarios' cluster, for the situations of the operator and of `cslb` alike. */

export const CONTAINER = { type: 'lxc' } as const;
const GPU = { config: { hostpci0: '0000:41:00' } } as const;
const CEPH = { name: 'ceph-vm', type: 'rbd', content: 'images,rootdir', shared: true, size: '1Ti' } as const;
const LVM = { name: 'local-lvm', type: 'lvmthin', content: 'images,rootdir', size: '100Gi' } as const;

/** Returns events that happen as the cluster starts. */
export function atStart(...events: readonly Omit<EventDocument, 'at'>[]): ProxmoxPart {
  return { events: events.map((event) => ({ at: '0s', ...event })) };
}

/** Returns a cluster in which these nodes need a reboot. Guest 301 is the only one on pve3. */
export function outdated(changes: ProxmoxPart = {}, nodes = ['pve3']): ProxmoxPart {
  const kernels = nodes.map((name) => [name, { newKernel: NEW_KERNEL }]);
  return { nodes: Object.fromEntries(kernels), ...changes };
}

/** Two migrations balance this cluster: 101 leaves pve1, and 201 leaves pve2. */
export const TWO_HOT_NODES: ProxmoxPart = { hotNodes: 2, guests: { 201: { type: 'qemu' } } };
export const ONLY_CONTAINERS: ProxmoxPart = { guests: { 101: CONTAINER, 102: CONTAINER, 103: CONTAINER } };

/** The first of two migrations leaves its guest paused. */
export const PAUSING: ProxmoxPart = {
  ...TWO_HOT_NODES,
  ...atStart({ harm: { effect: 'pause', when: 'arrival', times: 1 } }),
};

export const WITH_CONTAINER = outdated({ guests: { 301: CONTAINER } });
export const WITH_GPU = outdated({ guests: { 301: GPU } });
export const WITH_HA_GPU = outdated({ guests: { 301: { ...GPU, ha: {} } } });
export const WITH_LOCAL_DISK = outdated({
  storages: [CEPH, LVM],
  guests: { 301: { disks: [{ storage: LVM.name, size: '1Gi' }] } },
});

/** Guest 201 on pve2 has its disk on an NFS export of pve3. */
export const SERVING_STORAGE = outdated({
  storages: [CEPH, { name: 'tank', type: 'nfs', content: 'images', shared: true, server: 'pve3' }],
  guests: { 201: { disks: [{ storage: 'tank', size: '8Gi' }] } },
});

export const NEARLY_FULL_CEPH = outdated({ ceph: {}, ...atStart({ cephWarning: 'OSD_NEARFULL' }) });

const FULL = { memory: '28Gi', demand: { cpu: 0.5, memory: '21Gi' } } as const;

/** Guest 301 fits on no other node without making it too full. */
export const FULL_NODES = outdated({ guests: { 201: FULL, 401: FULL } });

/** pve3 resets itself once after its reboot, and pve4 is next. */
export const RESETTING = outdated(atStart({ bootFault: { node: 'pve3', resetAfter: '2m' } }), [
  'pve3',
  'pve4',
]);
