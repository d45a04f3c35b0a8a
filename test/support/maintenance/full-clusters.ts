import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { HA, ordinaryCluster } from './ordinary-clusters.ts';

/** Three nodes of 32 GiB that are too full for all guests of one node to move to the other two. */

const LOCAL = { disks: [{ storage: 'local-lvm', size: '32Gi' }] } as const;
const SMALL = { disks: [{ storage: 'local-lvm', size: '4Gi' }] } as const;
const ON_NAS = { disks: [{ storage: 'nas', size: '32Gi' }] } as const;

/** A VMID below 200 is a VM. `used` is in MiB. */
function guest(
  vmid: number,
  name: string,
  node: number,
  gibibytes: number,
  used: number,
  more: Partial<GuestDocument> = LOCAL,
): GuestDocument {
  const demand = { cpu: 0.2, memory: `${used}Mi` };
  const type = vmid < 200 ? 'qemu' : 'lxc';
  return { vmid, type, name, node: `pve${node}`, cpus: 2, memory: `${gibibytes * 1024}Mi`, demand, ...more };
}

function threeNodes(guests: readonly GuestDocument[]): ScenarioDocument {
  return ordinaryCluster(guests, {
    nodes: [1, 2, 3].map((at) => ({
      name: `pve${at}`,
      cpus: 12,
      memory: '32Gi',
      base: { cpu: 0.3, memory: '2Gi' },
    })),
    storages: [
      { name: 'local-lvm', type: 'lvmthin', content: 'images,rootdir', size: '800Gi', used: '300Gi' },
      { name: 'nas', type: 'nfs', content: 'images,rootdir', shared: true, size: '4Ti', used: '1Ti' },
    ],
  });
}

/** Without `db`, the other guests of pve3 fit on pve1 and pve2. */
export const FULL_WITH_DATABASE = threeNodes([
  guest(101, 'home', 1, 4, 3_500, { ...ON_NAS, ...HA }),
  guest(102, 'cloud', 1, 6, 5_120, { ...ON_NAS, ...HA }),
  guest(103, 'docker', 1, 18, 16_700),
  guest(104, 'git', 2, 4, 3_072, { ...ON_NAS, ...HA }),
  guest(105, 'desktop', 2, 16, 15_500),
  guest(106, 'metrics', 3, 8, 7_168),
  guest(107, 'spare', 3, 4, 1_024, { ...LOCAL, status: 'stopped' }),
  guest(206, 'db', 3, 6, 5_120),
  guest(208, 'dns', 3, 0.5, 200),
]);

/** Nine containers and five VMs on local disks, two of them with devices, and three HA VMs on a NAS. */
export const FULL_HOME_LAB = threeNodes([
  guest(100, 'opnsense', 1, 4, 3_072, { ...LOCAL, config: { hostpci0: '0000:02:00.0', onboot: 1 } }),
  guest(101, 'homeassistant', 1, 4, 3_500, { ...ON_NAS, ...HA }),
  guest(102, 'nextcloud', 1, 6, 5_120, { ...ON_NAS, ...HA }),
  guest(103, 'docker', 1, 10, 9_216),
  guest(104, 'gitea', 2, 4, 3_072, { ...ON_NAS, ...HA }),
  guest(105, 'win11', 2, 8, 8_192),
  guest(106, 'monitoring', 3, 8, 7_168),
  guest(200, 'pihole', 1, 0.5, 200),
  guest(201, 'unifi', 1, 2, 1_500),
  guest(202, 'paperless', 1, 4, 3_072),
  guest(203, 'jellyfin', 2, 4, 3_072, { ...LOCAL, config: { dev0: '/dev/dri/renderD128' } }),
  guest(204, 'immich', 2, 6, 4_096),
  guest(205, 'caddy', 2, 0.5, 150),
  guest(206, 'postgres', 3, 6, 5_120),
  guest(207, 'vaultwarden', 3, 1, 300),
  guest(208, 'pihole2', 3, 0.5, 200),
]);

/** Every VM could migrate live, but each node has a large one that fits nowhere else. */
export const FULL_OF_VMS = threeNodes(
  [1, 2, 3].flatMap((node) => [
    guest(100 + node, `large${node}`, node, 18, 16_384, ON_NAS),
    guest(110 + node, `small${node}`, node, 2, 2_048, ON_NAS),
  ]),
);

/** `cloud` fits on neither pve2 nor pve3, until the container `media` has moved from pve2 to pve3. */
export const FULL_UNTIL_ROOM_IS_MADE = threeNodes([
  guest(101, 'cloud', 1, 8, 8_192, ON_NAS),
  guest(102, 'nvr', 2, 17, 17_408),
  guest(103, 'desktop', 3, 21, 21_504),
  guest(202, 'media', 2, 4, 4_096),
]);

/** Each node has a large VM and two containers on local disks. Only `dns` has `onboot`. */
export const FULL_WITH_CONTAINERS = threeNodes([
  ...[1, 2, 3].map((node) => guest(100 + node, `large${node}`, node, 20, 18_432)),
  guest(211, 'proxy', 1, 1, 512, SMALL),
  guest(212, 'wiki', 1, 1, 512, SMALL),
  guest(221, 'dns', 2, 1, 512, { ...SMALL, config: { onboot: 1 } }),
  guest(222, 'mqtt', 2, 1, 512, SMALL),
  guest(231, 'photos', 3, 1, 512, SMALL),
  guest(232, 'games', 3, 1, 512, SMALL),
]);
