import { EVENT } from './event-document.ts';
import { derived, type Filled, list, or, record, unfilled, value, type Written } from './field-types.ts';
import { GUEST, GUEST_GROUP } from './guest-document.ts';
import { HA } from './ha-document.ts';
import { ANY_TEXT, FLAG, KERNEL, NAME, OPTIONS, RELEASE, SIZE, TEXT, TIME, VMID } from './values.ts';

/** An entry without privileges is the role NoAccess. */
const ACL = list(
  record(
    { path: value({ type: 'string', pattern: '^/' }), privileges: list(TEXT) },
    /** Whether the entry also applies below `path`. */
    { propagate: or(FLAG, true) },
  ),
);

const TOKEN = record(
  {
    id: value({ type: 'string', pattern: '^[A-Za-z][A-Za-z0-9._-]+$' }),
    secret: value({ type: 'string', pattern: '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$' }),
  },
  {
    /** Privilege separation: the token has only privileges that its user has as well. */
    privsep: or(FLAG, true),
    /** When the token expires, relative to the scenario's start. By default it never does. */
    expires: TIME,
    acl: or(ACL, []),
  },
);

export const USER = record(
  /** The name has the form `user@realm`. `root@pam` has every privilege. */
  { name: value({ type: 'string', pattern: '^[^\\s:/@]+@[A-Za-z][A-Za-z0-9._-]+$' }) },
  {
    /** A user without a password can only use tokens. */
    password: TEXT,
    /**
     * The TOTP code that the user must send as a second factor. Unlike a real TOTP code, it never changes.
     */
    totp: value({ type: 'string', pattern: '^[0-9]{6}$' }),
    /** A disabled user's tokens do not work either. */
    enabled: or(FLAG, true),
    acl: or(ACL, []),
    /** The groups that the user is a member of, with their entries. */
    groups: or(list(record({ name: NAME, acl: ACL }, {})), []),
    tokens: or(list(TOKEN), []),
  },
);

const NODE = record(
  {
    name: NAME,
    /** The number of logical CPUs. */
    cpus: value({ type: 'integer', minimum: 1, maximum: 8192 }),
    memory: SIZE,
  },
  {
    /** The node's PVE release, if it differs from the cluster's. */
    version: RELEASE,
    /** The IP address that the node reports. The default is an address that no real host has. */
    ip: TEXT,
    /** The total number of physical cores. Defaults to half of `cpus`. */
    cores: value({ type: 'integer', minimum: 1, maximum: 8192 }),
    sockets: or(value({ type: 'integer', minimum: 1, maximum: 64 }), 1),
    mhz: or(value({ type: 'number', minimum: 0, maximum: 100_000 }), 2600),
    /** How far the node's clock is ahead of the true time. It is negative for a clock that is behind. */
    clockOffsetSeconds: or(value({ type: 'integer', minimum: -86_400, maximum: 86_400 }), 0),
    cpuModel: or(TEXT, 'Simulated CPU'),
    cpuFlags: or(ANY_TEXT, 'fpu vme de pse tsc msr pae vmx ept aes avx2'),
    architecture: or(value({ enum: ['x86_64', 'aarch64'] }), 'x86_64'),
    /** CPU and memory that the node uses without any guests. */
    base: or(
      record(
        {},
        { cpu: or(value({ type: 'number', minimum: 0, maximum: 8192 }), 0.2), memory: or(SIZE, '2Gi') },
      ),
      {},
    ),
    /**
     * The load average for each CPU that is in demand. Real nodes report up to 2, because tasks that wait for a
     * disk count too.
     */
    loadPerBusyCpu: or(value({ type: 'number', minimum: 1, maximum: 100 }), 1),
    /** Whether a guest that gets too little CPU time keeps all its vCPUs runnable, which the load average counts. */
    backlogs: or(FLAG, false),
    /** The tasks that always wait for a disk. They count in the load average, and use no CPU. */
    tasksInIoWait: or(value({ type: 'number', minimum: 0, maximum: 8192 }), 0),
    /** The fraction of the unused memory that holds the page cache, which counts as neither used nor free. */
    pageCacheShare: or(value({ type: 'number', minimum: 0, maximum: 1 }), 0.1),
    /** The largest size of the ZFS cache (ARC). The cache counts as used memory, and shrinks if memory runs short. */
    zfsCache: or(SIZE, 0),
    /** The size of the ZFS cache when the scenario starts. If unset, the cache is full. */
    zfsCacheAtStart: SIZE,
    /** The memory usage above which the node reports memory pressure. If unset, no pressure is reported. */
    thrashesAbove: SIZE,
    /** The amount of swap in active use, which causes a high I/O wait in the node's history. */
    swapping: or(SIZE, 0),
    /** Whether the node can allocate 1 GiB hugepages, provided that its CPU supports them. */
    gigabytePages: or(FLAG, true),
    /** The fraction of VM memory that KSM merges when the node's memory is more than 80 % full. */
    ksmShare: or(value({ type: 'number', minimum: 0, maximum: 0.9 }), 0),
    uptime: or(TIME, '500h'),
    maintenance: or(FLAG, false),
    /** How long the node is offline during a reboot. */
    bootTime: or(TIME, '2m'),
    /** A newer kernel that is installed. It runs after the next boot. */
    newKernel: KERNEL,
    /**
     * Whether the running kernel is pinned, so that newer ones are not booted (`proxmox-boot-tool kernel
     * pin`).
     */
    pinnedKernel: or(FLAG, false),
  },
);

const STORAGE = derived(
  record(
    { name: TEXT, type: TEXT, content: TEXT },
    {
      shared: or(FLAG, false),
      /** The nodes that have the storage. Defaults to all. */
      nodes: list(NAME, 1),
      disabled: or(FLAG, false),
      /** The storage is gone from the cluster's configuration, although disks may still name it. */
      deleted: or(FLAG, false),
      /** No node reports the storage as available. Its guests keep running. */
      unreachable: or(FLAG, false),
      /** The host of an NFS or CIFS storage, the portal of an iSCSI storage, and the volume below an LVM. */
      server: TEXT,
      portal: TEXT,
      base: TEXT,
      /** The comma-separated portals of an `nvmeof` storage. */
      portals: TEXT,
      /** The mount point. It defaults to /mnt/pve/NAME for a network file system, and to /NAME for a ZFS pool. */
      path: TEXT,
      size: or(SIZE, '1000Gi'),
      /** The used space. Defaults to a quarter of `size`. */
      used: SIZE,
      /**
       * The storage's snippet files, such as hook scripts. A file with `nodes` exists only on those nodes. If
       * the list is unset, any snippet that a guest refers to is assumed to exist.
       */
      snippets: list(record({ name: TEXT }, { nodes: list(NAME, 1) })),
    },
  ),
  (storage) => ({
    ...storage,
    path: storage.path ?? defaultMountPoint(storage),
    usedBytes: storage.usedBytes ?? Math.round(storage.sizeBytes / 4),
  }),
);

function defaultMountPoint({ name, type }: { readonly name: string; readonly type: string }) {
  if (type === 'zfspool') return `/${name}`;
  return ['nfs', 'cifs', 'cephfs'].includes(type) ? `/mnt/pve/${name}` : undefined;
}

const MTU = value({ type: 'integer', minimum: 1280, maximum: 65_520 });

/** A network for guests. If it differs between nodes, list it once for each group of `nodes`. */
const NETWORK = record(
  { name: NAME },
  {
    /** A `bridge` or `OVSBridge` is configured on each node. A `vnet` is in an SDN zone that covers `nodes`. */
    type: or(value({ enum: ['bridge', 'OVSBridge', 'vnet'] }), 'bridge'),
    /** Makes the network VLAN-aware. The ports of a bridge then carry only these VLANs: `10 20 100-199`. */
    vlans: TEXT,
    mtu: MTU,
    /** The MTU of a bridge's port. The bridge takes it over unless it has its own. */
    portMtu: MTU,
    /** Whether the network is still waiting for the node's configuration to be applied, or a VNet for SDN's. */
    pending: or(FLAG, false),
    /** Whether the node has failed to create a VNet when it applied the SDN configuration. */
    failed: or(FLAG, false),
    /** Edits of a bridge that nobody has applied. The API reports them, but guests get the values above. */
    edited: record({}, { vlans: TEXT, mtu: MTU, isolated: FLAG }),
    /** Puts a VNet into a VLAN zone on this bridge. */
    uplink: record({ bridge: NAME, tag: value({ type: 'integer', minimum: 1, maximum: 4094 }) }, {}),
    /** Whether the network is local to each node: a bridge without ports, or a VNet in a simple zone. */
    isolated: or(FLAG, false),
    /** The nodes' address on a bridge. `{n}` becomes the node's number, as in `10.10.{n}.1/24`. */
    cidr: TEXT,
    /** The nodes that have the network. Defaults to all. */
    nodes: list(NAME, 1),
  },
);

/**
 * A backup job. If `pool` is set, the job covers that pool's guests. Otherwise it covers `guests`. If neither
 * is set, it covers all guests except those in `exclude`.
 */
const BACKUP_JOB = record(
  { id: TEXT },
  {
    enabled: or(FLAG, true),
    /** When the job starts, in UTC, such as `sun 01:00` or `0/15`. */
    schedule: or(TEXT, '21:00'),
    /** Whether the job is in `vzdump.cron`, so that Proxmox lists it without `next-run`. */
    legacy: or(FLAG, false),
    node: NAME,
    storage: TEXT,
    pool: TEXT,
    guests: list(VMID, 1),
    exclude: list(VMID, 1),
  },
);

const POOL = record(
  /** The pool's name, such as `prod`, or `prod/edge` for a nested pool. */
  { name: value({ type: 'string', pattern: '^[A-Za-z0-9._-]+(/[A-Za-z0-9._-]+){0,2}$' }) },
  { comment: ANY_TEXT, storages: or(list(TEXT), []) },
);

/** A resource mapping: a cluster-wide name for a PCI device, USB device or directory on several nodes. */
const MAPPING = record(
  {
    name: TEXT,
    type: value({ enum: ['pci', 'usb', 'dir'] }),
    /** The nodes that have the device. */
    nodes: list(NAME),
  },
  /** Whether a running VM that uses the mapping can migrate. */
  { liveMigration: or(FLAG, false) },
);

const REPLICAS = value({ type: 'integer', minimum: 1, maximum: 7 });
/** A Ceph pool. Each node holds at most one replica of an object, and writes need `minSize` replicas. */
const CEPH_POOL = record({ name: TEXT, size: REPLICAS, minSize: REPLICAS }, {});

/** A Ceph cluster on the Proxmox nodes, with two OSDs per node. */
const CEPH = record(
  {},
  {
    /** The nodes that run Ceph. Defaults to all. */
    nodes: list(NAME, 1),
    /** The Ceph nodes that run a monitor. Defaults to all. */
    monitors: list(NAME, 1),
    /** The Ceph nodes that run a manager. Defaults to the first monitor's node. */
    managers: list(NAME, 1),
    /** The Ceph nodes that run a metadata server for the single CephFS. */
    metadataServers: list(NAME),
    /** A suffix appended to each node's name to name its CRUSH bucket, monitor and metadata server. */
    nameSuffix: TEXT,
    pools: or(list(CEPH_POOL), [{ name: 'ceph-vm', size: 3, minSize: 2 }]),
    /** How long Ceph takes to recover after a node comes back. */
    recovery: or(TIME, '1m'),
  },
);

const JUDGED_RULE = record(
  {
    name: TEXT,
    /**
     * `spread`: guest counts on `nodes` may differ by at most one. `on`: each guest must be on one of
     * `nodes`.
     */
    type: value({ enum: ['apart', 'spread', 'together', 'on'] }),
    guests: list(VMID, 1),
  },
  { nodes: or(list(NAME), []) },
);

/** Invariants for all migrations, including those that the operator did not start. */
const JUDGE = record(
  {},
  {
    /** Placement rules. A satisfied rule must stay satisfied, and a violated one must not get worse. */
    rules: or(list(JUDGED_RULE), []),
    /** Nodes to which no guest may go. */
    drained: or(list(NAME), []),
    /** The fraction of memory that must stay free on the target node of a migration. */
    memoryReserve: or(value({ type: 'number', minimum: 0, maximum: 1 }), 0),
    /** The only guests that may be stopped, whether by a guest shutdown or by a shutdown of their node. */
    mayStop: or(list(VMID), []),
  },
);

/**
 * The definition of a scenario file (simulator/scenario/README.md). The file's JSON Schema, types and defaults
 * are all derived from this definition. Cross-references, such as a guest's node, are validated in
 * `references.ts`.
 */
export const SCENARIO = record(
  { users: list(USER, 1), nodes: list(NODE, 1) },
  {
    cluster: or(
      record(
        {},
        {
          name: or(NAME, 'simulated'),
          /** The default PVE release of the nodes. */
          version: or(RELEASE, '9.1'),
          /** Whether the cluster has a QDevice, an external host that takes part in the quorum. */
          qdevice: or(FLAG, false),
        },
      ),
      {},
    ),
    /** `perNode`: every node has its own port. `one`: only the first node has a port. */
    listen: or(value({ enum: ['one', 'perNode'] }), 'one'),
    /** How many times faster than real time the simulated time runs. */
    speed: or(value({ type: 'number', exclusiveMinimum: 0, maximum: 100_000 }), 1),
    /** The random seed. The same seed produces the same cluster. */
    seed: or(value({ type: 'integer', minimum: 0, maximum: 2 ** 32 - 1 }), 1),
    /**
     * The bandwidth of each node's network link, in bytes per second. Concurrent migrations share the link.
     */
    migrationBandwidth: or(SIZE, '1Gi'),
    /** Finished tasks kept per node. */
    taskRetention: or(value({ type: 'integer', minimum: 1 }), 1000),
    storages: or(list(STORAGE), [
      { name: 'local', type: 'dir', content: 'iso,vztmpl,backup', size: '100Gi', used: '11Gi' },
      {
        name: 'ceph-vm',
        type: 'rbd',
        content: 'images,rootdir',
        shared: true,
        size: '6000Gi',
        used: '1500Gi',
      },
    ]),
    networks: or(list(NETWORK), [{ name: 'vmbr0' }]),
    pools: or(list(POOL), []),
    mappings: or(list(MAPPING), []),
    replication: or(
      list(
        record(
          { guest: VMID, target: NAME },
          {
            schedule: TEXT,
            removing: or(FLAG, false),
            disabled: or(FLAG, false),
            /** Makes every run of the job fail with this error. */
            error: TEXT,
          },
        ),
      ),
      [],
    ),
    backupJobs: or(list(BACKUP_JOB), []),
    ha: or(HA, {}),
    /** The Ceph setup. By default no node runs Ceph. */
    ceph: CEPH,
    options: or(OPTIONS, {}),
    /** The guests. `guests.ts` fills in their defaults, which depend on storages and options. */
    guests: or(unfilled(list(GUEST)), []),
    guestGroups: or(unfilled(list(GUEST_GROUP)), []),
    events: or(list(EVENT), []),
    /** The invariants to check. The free memory of migration targets is checked only if this is set. */
    judge: JUDGE,
  },
);

export type ScenarioDocument = Written<typeof SCENARIO>;
export type FilledScenario = Filled<typeof SCENARIO>;
export type UserDocument = Written<typeof USER>;
export type AclDocument = Written<typeof ACL>[number];
export type NodeDocument = Written<typeof NODE>;
export type StorageDocument = Written<typeof STORAGE>;
export type JudgeDocument = Written<typeof JUDGE>;

export type UserSpecification = Filled<typeof USER>;
export type TokenSpecification = Filled<typeof TOKEN>;
export type AclSpecification = Filled<typeof ACL>[number];
export type StorageSpecification = Filled<typeof STORAGE>;
export type NetworkSpecification = Filled<typeof NETWORK>;
export type PoolSpecification = Filled<typeof POOL>;
export type MappingSpecification = Filled<typeof MAPPING>;
export type CephSpecification = Filled<typeof CEPH>;
export type CephPoolSpecification = Filled<typeof CEPH_POOL>;
export type JudgeSpecification = Filled<typeof JUDGE>;
export type JudgedRule = Filled<typeof JUDGED_RULE>;
