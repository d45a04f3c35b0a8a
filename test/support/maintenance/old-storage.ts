import type { ScenarioDocument, StorageDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import type { Release } from '../../../simulator/scenario/profile.ts';
import { OPERATOR_TOKEN } from '../lab/balance-scenario.ts';
import { MAINTENANCE_PRIVILEGES, ordinaryCluster, vm } from './ordinary-clusters.ts';

/** A cluster in which guest 100 has moved its disk from the storage `old` to `ceph`, and has kept the original. */

type Acl = readonly { readonly path: string; readonly privileges: readonly string[] }[];

/** The states of the storage in which Proxmox refuses every migration, each with the words that report it. */
export const FAULTS: readonly (readonly [Partial<StorageDocument>, string])[] = [
  [{ disabled: true }, 'is disabled'],
  [{ deleted: true }, 'does not exist'],
  [{ nodes: ['pve2', 'pve3'] }, 'is not enabled on its node'],
];

const SEES_ALL: Acl = [{ path: '/', privileges: MAINTENANCE_PRIVILEGES }];

export const HIDING_TOKENS: Readonly<Record<string, Acl>> = {
  'may see only another storage': [
    { path: '/', privileges: MAINTENANCE_PRIVILEGES.filter((name) => name !== 'Datastore.Audit') },
    { path: '/storage/ceph', privileges: ['Datastore.Audit'] },
  ],
  'has no access to that one storage': [...SEES_ALL, { path: '/storage/old', privileges: [] }],
};

interface Traits {
  readonly storage: Partial<StorageDocument>;
  readonly guest?: Partial<GuestDocument>;
  /** Whether the old disk is unused, which is the default, or attached. */
  readonly kind?: 'unused' | 'disk';
  readonly version?: Release;
  readonly acl?: Acl;
  /** The memory of guest 100, and of its neighbour 101 on pve1. */
  readonly gibibytes?: number;
}

export function withOldDisk({
  storage,
  guest,
  kind = 'unused',
  version = '9.2',
  acl = SEES_ALL,
  gibibytes = 8,
}: Traits): ScenarioDocument {
  const shared = { content: 'images,rootdir', shared: true };
  const disks = [
    { storage: 'ceph', size: '32Gi' },
    { storage: 'old', size: '32Gi', kind },
  ];
  return ordinaryCluster([vm(100, 'pve1', gibibytes, { disks, ...guest }), vm(101, 'pve1', gibibytes)], {
    cluster: { name: 'lab', version },
    users: [{ name: 'balancer@pve', acl, tokens: [{ id: 'operator', secret: OPERATOR_TOKEN.secret, acl }] }],
    storages: [
      { ...shared, name: 'ceph', type: 'rbd' },
      { ...shared, name: 'old', type: 'nfs', ...storage },
    ],
    migrationBandwidth: '1000Mi',
  });
}
