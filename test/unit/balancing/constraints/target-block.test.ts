import { expect } from 'chai';
import { targetBlock } from '../../../../src/balancing/constraints/target-block.ts';
import { type BlockKind, describeTargetBlock } from '../../../../src/balancing/model/block.ts';
import type { Cluster, ClusterNode, Guest } from '../../../../src/balancing/model/cluster.ts';
import type {
  GuestCpu,
  GuestVolume,
  HardwareRequirements,
} from '../../../../src/balancing/model/guest-examination.ts';
import { NO_PLACEMENT } from '../../../../src/balancing/model/placement.ts';
import { indexCluster } from '../../../../src/balancing/rules/cluster-index.ts';
import {
  absentNode,
  cluster,
  examined,
  gib,
  guest,
  NO_HARDWARE_NEEDS,
  type NodeTraits,
  node,
  type SettingsTraits,
  settings,
  volume,
} from '../../../support/balancing/cluster-model.ts';
import { rule } from '../../../support/balancing/placement-settings.ts';

interface Situation {
  readonly guest?: Partial<Guest>;
  readonly source?: NodeTraits;
  readonly target?: NodeTraits | ClusterNode;
  readonly cluster?: Partial<Cluster>;
  readonly settings?: SettingsTraits;
}

/** Returns what blocks a move of guest 101 from pve1 to pve2. */
function blockIn(situation: Situation): readonly [BlockKind, string] | undefined {
  const { target = {} } = situation;
  const fills = [{ node: 'pve2', totalBytes: gib(100), usedBytes: gib(82) }];
  const model = cluster({
    nodes: [
      node('pve1', situation.source ?? {}),
      'availability' in target ? target : node('pve2', target),
      node('pve3'),
    ],
    guests: [guest(101, 'pve1', situation.guest ?? {}), guest(102, 'pve3')],
    storages: [
      { name: 'shared', shared: true, nodes: ['pve1', 'pve2', 'pve3'] },
      { name: 'half', shared: true, nodes: ['pve1', 'pve3'] },
      { name: 'local', shared: false, nodes: ['pve1', 'pve2'], fills },
      { name: 'only1', shared: false, nodes: ['pve1'] },
    ],
    ...situation.cluster,
  });
  const [moving] = model.guests;
  const [, to] = model.nodes;
  if (!moving || !to) throw new Error('the cluster lacks the guest or the target');
  const wanted = settings(situation.settings);
  const block = targetBlock(moving, to, indexCluster(model, wanted));
  return block && [block.kind, describeTargetBlock(block, to.name)];
}

function withVolumes(...volumes: readonly GuestVolume[]): Partial<Guest> {
  return { examination: examined({ volumes }) };
}

const host = withCpu('Host');
const custom = { examination: examined({ cpu: { kind: 'Unknown', type: 'custom-mine' } }) } as const;

const IN_SNAPSHOT = [
  'LocalSnapshot',
  'it has a snapshot of its scsi0 (local:vm-100-disk-0), which is on local storage',
] as const;
const UNKNOWN_CPU = [
  'CpuIncompatible',
  'it might not run on the CPU of pve2 (its CPU type is host, and the CPU of its node is not known)',
] as const;
const NO_ROOM = ['NoRoom', 'pve2 has no room for its memory'] as const;

/** An ARM node, whose cores PVE fails to count. */
const ARM: NodeTraits = {
  architecture: 'aarch64',
  cpuCores: 1,
  cpuSockets: 1,
  cpuFlags: [],
  cpuModel: 'Neoverse-N1',
};

function withCpu(kind: GuestCpu['kind']): Partial<Guest> {
  return { examination: examined({ cpu: { kind, type: kind.toLowerCase() } }) };
}

const MODERN = { cpuFlags: ['aes', 'avx', 'avx2', 'rtm', 'hle'] };

function ofCpuType(type: string, traits: Partial<GuestCpu> = {}): Partial<Guest> {
  return { examination: examined({ cpu: { kind: 'Named', type, ...traits } }) };
}

function needing(needs: Partial<HardwareRequirements>): Partial<Guest> {
  return { examination: examined({ needs: { ...NO_HARDWARE_NEEDS, ...needs } }) };
}

/** Returns the traits of a guest that uses a bridge which the node lacks. */
function lacking(name: string): Partial<Guest> {
  return { examination: examined({ lacks: [{ node: name, kind: 'Network', network: 'vmbr1' }] }) };
}

const localDisk = volume({ storage: 'local', local: true });

const ALLOWED: readonly (readonly [string, Situation])[] = [
  ['a node that has all it needs', {}],
  ['one that was started five minutes ago', { target: { uptimeSeconds: 300 } }],
  ['a node of before PVE 8.1, which does not tell its architecture', { source: { architecture: '' } }],
  [
    'exactly as many CPUs and as much memory as it may use',
    { target: { cpuThreads: 4, memoryTotalBytes: gib(4) } },
  ],
  [
    'less memory than it is configured with, when its own node has less, too',
    { guest: { memoryMaxBytes: gib(128) }, target: { memoryTotalBytes: gib(99) } },
  ],
  [
    'fewer CPUs, for a container',
    { guest: { type: 'lxc', cpuCount: 64 }, settings: { containers: 'Restart' } },
  ],
  ['a node that lacks nothing, where another lacks something', { guest: lacking('pve3') }],
  [
    'the CPUs and NUMA nodes it is pinned to',
    { guest: needing({ cpus: 32, numaNodes: 1, hugepages: 'Any' }) },
  ],
  [
    'as many NUMA nodes as its own node has, if the hardware is the same',
    { guest: needing({ numaNodes: 4 }) },
  ],
  ['ARM nodes of the same model, which have no flags', { guest: host, source: ARM, target: ARM }],
  [
    'another CPU, for the default CPU type',
    { guest: withCpu('Default'), target: { cpuModel: 'Other', cpuFlags: [] } },
  ],
  ['a replication target', { guest: { replicationTargets: ['pve3', 'pve2'] } }],
  ['a node with its storages', { guest: withVolumes(volume(), localDisk), settings: { localDisks: true } }],
  [
    'a node of another CPU, for a named CPU type',
    { guest: { examination: examined() }, target: { cpuModel: 'Other', cpuFlags: [] } },
  ],
  [
    'a node without features that its CPU type does not have',
    {
      guest: ofCpuType('Skylake-Server-noTSX-IBRS'),
      source: MODERN,
      target: { cpuFlags: ['aes', 'avx', 'avx2'] },
    },
  ],
  ['a node of which no features are known', { guest: ofCpuType('x86-64-v3'), target: { cpuFlags: [] } }],
  [
    'a node to which it is pinned, with hugepages of 1 GiB',
    {
      guest: needing({ hugepages: 'Gigabyte' }),
      source: { cpuFlags: ['pdpe1gb'] },
      target: { cpuFlags: ['pdpe1gb'] },
      settings: { placement: { ...NO_PLACEMENT, rules: [rule('Pin', [101], { nodes: ['pve2'] })] } },
    },
  ],
  ['the same CPU, for host', { guest: host }],
  ['the same CPU with more features', { guest: host, target: { cpuFlags: ['avx512', 'avx2', 'aes'] } }],
  ['a node that PVE allows', { guest: { examination: examined({ allowedNodes: ['pve2'] }) } }],
  [
    'a node that PVE says nothing against',
    { guest: { examination: examined({ refusals: [{ node: 'pve3', reasons: ['x'] }] }) } },
  ],
  [
    'a VM’s storage that the user cannot see, where PVE allows the node',
    {
      guest: {
        examination: examined({ allowedNodes: ['pve2'], volumes: [volume({ storage: 'hidden' })] }),
      },
    },
  ],
  [
    'a snapshot on shared storage',
    { guest: withVolumes(volume({ inSnapshot: true })), settings: { localDisks: true } },
  ],
  [
    'a snapshot that is replicated there',
    {
      guest: { ...withVolumes({ ...localDisk, inSnapshot: true }), replicationTargets: ['pve2'] },
      settings: { localDisks: true },
    },
  ],
  ['exactly the room it needs', { target: { memoryUsedGib: 99 } }],
  [
    'a storage that its disk fills to 90 %',
    { guest: withVolumes({ ...localDisk, bytes: gib(8) }), settings: { localDisks: true } },
  ],
];

const REFUSED: readonly (readonly [BlockKind, string, Situation])[] = [
  [
    'TargetUnavailable',
    'pve2 is not available: the node is Offline',
    { target: absentNode('pve2', 'Offline') },
  ],
  [
    'TargetUnavailable',
    'pve2 is not available: the node is Maintenance',
    { target: absentNode('pve2', 'Maintenance') },
  ],
  [
    'TargetUnavailable',
    'pve2 is not available: the node is Unknown',
    { target: absentNode('pve2', 'Unknown') },
  ],
  ['TargetUnavailable', 'pve2 is excluded', { settings: { exclusions: { nodes: ['*2'] } } }],
  ['TargetUnavailable', 'pve2 has been up for less than 5 minutes', { target: { uptimeSeconds: 299 } }],
  ['NotReplicated', 'it is not replicated to pve2', { guest: { replicationTargets: ['pve3'] } }],
  ['NotReplicated', 'it is not replicated to pve2', { guest: { replicationTargets: [] } }],
  [
    'StorageUnavailable',
    "storage 'half', which holds its scsi0, is not available on pve2",
    { guest: withVolumes(volume({ storage: 'half' })) },
  ],
  [
    'StorageUnavailable',
    "storage 'half', which holds its ide2, is not available on pve2",
    { guest: withVolumes(volume({ storage: 'half', key: 'ide2', kind: 'Image' })) },
  ],
  [
    'StorageUnavailable',
    "storage 'only1', which holds its scsi0, is not available on pve2",
    { guest: withVolumes(volume({ storage: 'only1', local: true })), settings: { localDisks: true } },
  ],
  [
    'StorageUnavailable',
    "storage 'hidden', which holds its rootfs, is disabled, or the user lacks Datastore.Audit on it",
    {
      guest: {
        type: 'lxc',
        examination: examined({
          allowedNodes: ['pve2'],
          volumes: [volume({ key: 'rootfs', storage: 'hidden' })],
        }),
      },
    },
  ],
  [
    'StorageUnavailable',
    "storage 'hidden', which holds its scsi0, is disabled, or the user lacks Datastore.Audit on it",
    { guest: withVolumes(volume({ storage: 'hidden' })) },
  ],
  [
    'TargetNotAllowed',
    'Proxmox does not allow pve2: the mapping of hostpci1 is not available there',
    {
      guest: {
        examination: examined({
          refusals: [{ node: 'pve2', reasons: ['the mapping of hostpci1 is not available there'] }],
        }),
      },
    },
  ],
  [
    'TargetNotAllowed',
    'Proxmox does not allow pve2: it is not among the allowed nodes',
    { guest: { examination: examined({ allowedNodes: ['pve3'] }) } },
  ],
  [
    ...IN_SNAPSHOT,
    { guest: withVolumes({ ...localDisk, inSnapshot: true }), settings: { localDisks: true } },
  ],
  [
    ...IN_SNAPSHOT,
    {
      guest: {
        ...withVolumes({ ...localDisk, inSnapshot: true, replicated: false }),
        replicationTargets: ['pve2'],
      },
      settings: { localDisks: true },
    },
  ],
  [
    'StorageFull',
    'storage local of pve2 has no space for its disks',
    {
      guest: withVolumes({ ...localDisk, bytes: gib(4) }, { ...localDisk, key: 'scsi1', bytes: gib(5) }),
      settings: { localDisks: true },
    },
  ],
  ['TooFewCpus', 'it has more vCPUs than pve2 has CPUs', { target: { cpuThreads: 3 } }],
  [
    'TooFewCpus',
    'it has more vCPUs than pve2 has CPUs',
    { guest: { status: 'stopped', ...needing({ vcpus: 33 }) } },
  ],
  [
    'TooLittleMemory',
    'it is configured with more memory than pve2 has',
    { guest: { memoryMaxBytes: gib(100) + 1 }, source: { memoryTotalBytes: gib(200) } },
  ],
  ['HardwareMissing', 'pve2 lacks CPU 32, which it needs', { guest: needing({ cpus: 33 }) }],
  [
    'HardwareMissing',
    'pve2 lacks NUMA node 1, which it needs',
    { guest: needing({ numaNodes: 2 }), target: { cpuModel: 'Other' } },
  ],
  [
    'HardwareMissing',
    'pve2 lacks hugepages of 1 GiB, which it needs',
    { guest: needing({ hugepages: 'Gigabyte' }) },
  ],
  [
    'HardwareMissing',
    'it needs hugepages of 1 GiB, and no Pin says that pve2 has them',
    { guest: needing({ hugepages: 'Gigabyte' }), target: { cpuFlags: ['aes', 'avx2', 'pdpe1gb'] } },
  ],
  ...(
    [
      ['x86-64-v3', 'avx2', {}],
      ['Skylake-Server-v5', 'avx2', {}],
      ['EPYC-Milan-v2', 'avx2', {}],
      ['Haswell', 'avx2, rtm, hle', {}],
      ['custom-mine', 'avx2', { model: 'Haswell-noTSX' }],
      ['custom-mine', 'avx2', { model: 'kvm64', flags: ['+avx2'] }],
    ] as const
  ).map(
    ([type, missing, traits]) =>
      [
        'CpuIncompatible',
        `it might not run on the CPU of pve2 (its CPU type is ${type}, and it lacks ${missing})`,
        {
          guest: ofCpuType(type, traits),
          source: MODERN,
          target: { cpuFlags: ['aes', 'avx'], cpuModel: 'Old' },
        },
      ] as const,
  ),
  ['NetworkMissing', 'pve2 lacks vmbr1, which it needs', { guest: lacking('pve2') }],
  [
    'QemuTooOld',
    'its machine version 10.1 is newer than the QEMU of pve2 (9.2+pve1)',
    {
      guest: {
        examination: examined({
          lacks: [{ node: 'pve2', kind: 'Machine', machine: '10.1', newest: '9.2+pve1' }],
        }),
      },
    },
  ],
  [
    'CpuIncompatible',
    'it might not run on the CPU of pve2 (its CPU type is default, and the two nodes have different CPU models)',
    { guest: withCpu('Default'), source: ARM, target: { ...ARM, cpuModel: 'Cortex-A76' } },
  ],
  [...NO_ROOM, { guest: needing({ hugepages: 'Any' }), target: { memoryUsedGib: 97 } }],
  [
    'CpuIncompatible',
    'it might not run on the CPU of pve2 (its CPU type is host, and the two nodes have different CPU models)',
    { guest: host, target: { cpuModel: 'Other' } },
  ],
  [
    'CpuIncompatible',
    'it might not run on the CPU of pve2 (its CPU type is custom-mine, and it lacks avx2)',
    { guest: custom, target: { cpuFlags: ['aes'] } },
  ],
  [...UNKNOWN_CPU, { guest: host, source: { cpuFlags: [] }, target: { cpuFlags: [] } }],
  [...UNKNOWN_CPU, { guest: host, source: { cpuModel: '' }, target: { cpuModel: '' } }],
  [
    'CpuIncompatible',
    'it might not run on the CPU of pve2 (its architecture is aarch64, and the guest needs x86_64)',
    { guest: { type: 'lxc' }, target: { architecture: 'aarch64' } },
  ],
  [...NO_ROOM, { target: { memoryUsedBytes: gib(99) + 1 } }],
  [...NO_ROOM, { guest: { memoryHostBytes: gib(2) }, target: { memoryUsedGib: 99 } }],
  [
    ...NO_ROOM,
    {
      target: { memoryUsedGib: 90 },
      cluster: {
        incoming: [
          { node: 'pve2', vmid: 900, bytes: gib(5) },
          { node: 'pve2', vmid: 901, bytes: gib(5) },
          { node: 'pve3', vmid: 902, bytes: gib(50) },
        ],
      },
    },
  ],
];

describe('a target', () => {
  for (const [what, situation] of ALLOWED) {
    it(`may take a guest: ${what}`, () => expect(blockIn(situation)).to.equal(undefined));
  }

  for (const [kind, sentence, situation] of REFUSED) {
    it(`may not take a guest: ${sentence}`, () => expect(blockIn(situation)).to.deep.equal([kind, sentence]));
  }
});
