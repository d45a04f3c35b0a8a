import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { OPERATOR_TOKEN } from '../lab/balance-scenario.ts';

/** Small clusters that are set up like those that people have published. */

/** The privileges of the token that a plain `cslb init` creates. */
export const BALANCING_PRIVILEGES = ['VM.Audit', 'VM.Migrate', 'Sys.Audit', 'Datastore.Audit', 'Pool.Audit'];
export const MAINTENANCE_PRIVILEGES = [
  ...BALANCING_PRIVILEGES,
  ...['Sys.PowerMgmt', 'Pool.Allocate', 'VM.PowerMgmt'],
];

const LOCAL = {
  name: 'local',
  type: 'dir',
  content: 'iso,backup,snippets,images,rootdir',
  size: '2Ti',
} as const;
const CEPH = { name: 'ceph', type: 'rbd', content: 'images,rootdir', shared: true, size: '100Ti' } as const;
const ZFS = { name: 'zfs', type: 'zfspool', content: 'images,rootdir', size: '100Ti' } as const;
const NAS = {
  name: 'nas',
  type: 'nfs',
  content: 'images,rootdir,backup',
  shared: true,
  size: '4Ti',
} as const;

export const HA = { ha: { state: 'started' } } as const;
export const ON_ZFS = { disks: [{ storage: 'zfs', size: '32Gi' }] } as const;
const ON_NAS = { disks: [{ storage: 'nas', size: '16Gi' }] } as const;

export function vm(
  vmid: number,
  node: string,
  gibibytes: number,
  more: Partial<GuestDocument> = {},
): GuestDocument {
  const demand = { cpu: 0.15, memory: `${Math.round(gibibytes * 700)}Mi` };
  const disks = [{ storage: 'ceph', size: '32Gi' }];
  return {
    vmid,
    type: 'qemu',
    name: `vm-${vmid}`,
    node,
    cpus: 2,
    memory: `${gibibytes}Gi`,
    demand,
    disks,
    ...more,
  };
}

export function container(
  vmid: number,
  node: string,
  gibibytes: number,
  more: Partial<GuestDocument> = {},
): GuestDocument {
  const demand = { cpu: 0.03, memory: `${gibibytes * 300}Mi` };
  return vm(vmid, node, gibibytes, { type: 'lxc', name: `ct-${vmid}`, demand, ...more });
}

export function nodes(count: number, cpus: number, memory: string) {
  return Array.from({ length: count }, (_, at) => ({ name: `pve${at + 1}`, cpus, memory }));
}

/** Returns three nodes with shared storage. The simulator reports unsafe reboots, but lets any guest stop. */
export function ordinaryCluster(
  guests: readonly GuestDocument[],
  changes: Partial<ScenarioDocument> = {},
  privileges: readonly string[] = MAINTENANCE_PRIVILEGES,
): ScenarioDocument {
  const acl = [{ path: '/', privileges }];
  return {
    cluster: { name: 'lab', version: '9.2' },
    users: [{ name: 'balancer@pve', acl, tokens: [{ id: 'operator', secret: OPERATOR_TOKEN.secret, acl }] }],
    nodes: nodes(3, 16, '64Gi'),
    storages: [LOCAL, CEPH, ZFS],
    networks: [{ name: 'vmbr0' }],
    guests,
    judge: { mayStop: guests.map(({ vmid }) => vmid) },
    ...changes,
  };
}

function k3sOnZfs(): ScenarioDocument {
  const own = { ...ON_ZFS, cpus: 4, config: { onboot: 1 } };
  const guests = [
    ...[1, 2, 3].flatMap((at) => [
      vm(303 + at, `pve${at}`, at === 3 ? 14 : 16, { ...own, cpuType: 'host' }),
      container(300 + at, `pve${at}`, 4, own),
    ]),
    container(100, 'pve2', 1, own),
    container(102, 'pve2', 3, own),
    vm(105, 'pve3', 4, { ...own, cpuType: 'host' }),
    container(300, 'pve3', 4, own),
  ];
  const hosts = nodes(3, 4, '32Gi');
  const replication = guests.flatMap(({ vmid, node }) =>
    hosts.filter(({ name }) => name !== node).map(({ name }) => ({ guest: vmid, target: name })),
  );
  return ordinaryCluster(guests, { nodes: hosts, storages: [LOCAL, ZFS], replication });
}

function mixedWithGpu(): ScenarioDocument {
  const own = (config: GuestDocument['config'] = {}) => ({ ...ON_ZFS, cpuType: 'host', config });
  const cloudInit = { cicustom: 'user=local:snippets/init.yaml', onboot: 1 };
  const sizes = [
    [4, 16],
    [4, 8],
    [12, 64],
    [4, 32],
    [4, 8],
  ] as const;
  const guests = [
    vm(107, 'pve1', 4, own(cloudInit)),
    vm(109, 'pve2', 4, own(cloudInit)),
    vm(116, 'pve2', 2, own({ onboot: 1 })),
    vm(105, 'pve3', 48, { ...own({ hostpci0: '0000:b3:00.0,pcie=1', machine: 'q35', onboot: 0 }), cpus: 10 }),
    vm(108, 'pve4', 25, own({ hostpci0: '0000:01:00,pcie=1', machine: 'q35', usb0: 'host=1a6e:089a' })),
    container(112, 'pve5', 2, { disks: [{ storage: 'local', size: '24Gi' }] }),
    container(113, 'pve5', 4, { ...ON_ZFS, config: { dev0: '/dev/bus/usb/003/004' } }),
  ];
  const hosts = sizes.map(([cpus, memory], at) => ({
    name: `pve${at + 1}`,
    cpus,
    memory: `${memory}Gi`,
    cpuModel: `Model ${at}`,
  }));
  return ordinaryCluster(guests, { nodes: hosts, storages: [LOCAL, ZFS] });
}

export const ORDINARY_CLUSTERS = {
  'ceph-vms': ordinaryCluster(
    Array.from({ length: 24 }, (_, at) => vm(100 + at, `pve${'111223'[at % 6]}`, 16, at % 2 === 1 ? HA : {})),
    {
      cluster: { name: 'lab', version: '9.2', qdevice: true },
      nodes: nodes(4, 32, '256Gi'),
      ceph: { monitors: ['pve1', 'pve2', 'pve3'] },
    },
  ),
  'ceph-ha': ordinaryCluster(
    [
      ...[8, 16, 8].map((size, at) => vm(100 + at, 'pve1', size, HA)),
      ...[2, 1, 4, 8].map((size, at) => container(201 + at, `pve${'2112'[at]}`, size, HA)),
    ],
    {
      ceph: {},
      options: { ha: { shutdown_policy: 'migrate' } },
      storages: [LOCAL, CEPH, { name: 'pbs', type: 'pbs', content: 'backup', shared: true, size: '2Ti' }],
      backupJobs: [{ id: 'daily', exclude: [102], storage: 'pbs' }],
    },
  ),
  nfs: ordinaryCluster(
    [
      vm(100, 'pve1', 4, ON_NAS),
      ...[2, 4, 1, 1].map((size, at) => container(101 + at, `pve${'1123'[at]}`, size, ON_NAS)),
    ],
    { nodes: nodes(3, 4, '16Gi'), storages: [LOCAL, NAS] },
  ),
  'k3s-on-zfs': k3sOnZfs(),
  'mixed-with-gpu': mixedWithGpu(),
  'containers-and-usb-backup': ordinaryCluster(
    [1, 1, 2, 1, 4, 2, 1, 2, 2].map((size, at) => container(100 + at, 'pve1', size)),
    {
      nodes: nodes(3, 12, '32Gi'),
      ceph: {},
      storages: [
        LOCAL,
        CEPH,
        { name: 'usb-backup', type: 'dir', content: 'backup', nodes: ['pve1'], size: '9Ti' },
      ],
      backupJobs: [{ id: 'daily', storage: 'usb-backup' }],
    },
  ),
  'ha-preferred-node': ordinaryCluster(
    [101, 102, 103, 104].map((vmid) => vm(vmid, vmid === 103 ? 'pve2' : 'pve1', 16, HA)),
    {
      nodes: nodes(3, 32, '128Gi'),
      ceph: {},
      ha: {
        rules: [
          {
            name: 'home',
            type: 'node-affinity',
            resources: ['vm:101'],
            nodes: ['pve1:3', 'pve2:2', 'pve3:1'],
          },
          { name: 'apart', type: 'resource-affinity', affinity: 'negative', resources: ['vm:102', 'vm:103'] },
        ],
      },
    },
  ),
} as const satisfies Readonly<Record<string, ScenarioDocument>>;

/** Returns three HA guests that a rule keeps apart on three nodes. */
export function threeApart(
  shutdownPolicy: 'migrate' | 'conditional' | 'failover' | 'freeze',
): ScenarioDocument {
  const resources = ['vm:101', 'vm:102', 'vm:103'];
  return ordinaryCluster(
    [1, 2, 3].map((at) => vm(100 + at, `pve${at}`, 4, HA)),
    {
      options: { ha: { shutdown_policy: shutdownPolicy } },
      ha: { rules: [{ name: 'planes', type: 'resource-affinity', affinity: 'negative', resources }] },
    },
  );
}
