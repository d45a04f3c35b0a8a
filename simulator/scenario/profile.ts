/**
 * A Proxmox VE release that can be simulated, with its component versions and features
 * (docs/development/proxmox-api.md §9).
 */
export interface Profile {
  readonly version: string;
  readonly release: Release;
  readonly repositoryId: string;
  readonly kernel: string;
  readonly qemu: string;
  /** The newest QEMU machine version that this release supports. */
  readonly machine: MachineVersion;
  readonly features: ReadonlySet<Feature>;
}

/** The machine versions, oldest first. Proxmox adds its own revisions (`+pve1`) to QEMU's versions. */
const MACHINE_VERSIONS = [
  '5.0',
  '5.1',
  '5.2',
  '6.0',
  '6.1',
  '6.2',
  '7.0',
  '7.1',
  '7.2',
  '8.0',
  '8.1',
  '8.2',
  '9.0',
  '9.1',
  '9.2',
  '9.2+pve1',
  '10.0',
  '10.0+pve1',
  '10.1',
  '10.2',
  '11.0',
  '11.0+pve1',
  '11.0+pve2',
  '11.1',
] as const;
export type MachineVersion = (typeof MACHINE_VERSIONS)[number];

export type Release = '8.4' | '9.1' | '9.2' | '9.3';

/** Something that newer releases have and older ones lack. */
export type Feature =
  /**
   * HA rules and a per-resource `failback` setting replace HA groups. A migration request that an HA rule
   * forbids fails with an error (§4.11, §6.4).
   */
  | 'haRules'
  /** The migration precondition endpoint for containers exists: GET .../lxc/{vmid}/migrate (§6.3). */
  | 'containerPreconditions'
  /** Conntrack state can migrate, with `with-conntrack-state` and `has-dbus-vmstate` (§6.2). */
  | 'conntrackState'
  /** A VirtIO card without `mtu` takes the MTU of its bridge (§4.14). */
  | 'inheritedMtu'
  /** A container's card may be `host-managed` (§6.6). */
  | 'applicationContainers'
  /** Statistics include pressure (PSI) and `memhost`, and rrddata has a finer resolution (§4.6, §4.9). */
  | 'pressure'
  /** A node's status includes `memory.available` (§4.5). */
  | 'availableMemory'
  /** /cluster/resources lists network zones with the type `network` instead of `sdn` (§4.3). */
  | 'networkResources'
  /** The same error text for every invalid ticket or token (§2.7). */
  | 'plainUnauthorized'
  /**
   * HA can rebalance automatically, can be disarmed, and rejects moves that violate node affinity (§10.1,
   * §10.2).
   */
  | 'haAutoRebalance'
  /** The datacenter option `token-policy` limits new tokens (§2.9). */
  | 'tokenPolicy'
  /** Guests have an identity, and may not migrate to a node that would drop it (§6.1). */
  | 'guestIdentity'
  /** The update renews the certificate of an older CA (§1.18). */
  | 'caRenewal'
  /** /cluster/status includes the `cluster-id` (§4.2). */
  | 'clusterId'
  /** A migration's target parses the guest's configuration first (§6.6). */
  | 'configCheck'
  /** A container's fractional `cpus` is a number (§4.6). */
  | 'numericCpus'
  /** A node's status has its real `idle` time (§4.5). */
  | 'idleTime'
  /** A node's version includes `ui-version` (§4.1). */
  | 'uiVersion'
  /** Each of Ceph's health checks has `blocks-restart` (§14.5). */
  | 'cephRestartVerdicts'
  /** A node's `cpuinfo` includes `vendor` and `family` (§4.5). */
  | 'cpuVendor';

const PVE_9_FEATURES: readonly Feature[] = [
  'haRules',
  'containerPreconditions',
  'conntrackState',
  'inheritedMtu',
  'applicationContainers',
  'pressure',
  'availableMemory',
  'networkResources',
];

const PVE_9_2: Profile = {
  version: '9.2.11',
  release: '9.2',
  repositoryId: 'feedface01234567',
  kernel: '7.0.2-6-pve',
  qemu: '10.2.1',
  machine: '10.2',
  features: new Set([...PVE_9_FEATURES, 'plainUnauthorized', 'haAutoRebalance', 'cpuVendor']),
};

export const PROFILES: readonly Profile[] = [
  {
    version: '8.4.14',
    release: '8.4',
    repositoryId: 'b0a7c0de98765432',
    kernel: '6.8.12-9-pve',
    qemu: '9.2.0',
    machine: '9.2+pve1',
    features: new Set(),
  },
  {
    version: '9.1.2',
    release: '9.1',
    repositoryId: 'c0ffee1234567890',
    kernel: '6.17.2-1-pve',
    qemu: '10.1.2',
    machine: '10.1',
    features: new Set(PVE_9_FEATURES),
  },
  PVE_9_2,
  {
    version: '9.3.1',
    release: '9.3',
    repositoryId: 'facade0123456789',
    kernel: '7.0.14-1-pve',
    qemu: '11.1.3',
    machine: '11.1',
    features: new Set([
      ...PVE_9_2.features,
      'tokenPolicy',
      'guestIdentity',
      'caRenewal',
      'clusterId',
      'configCheck',
      'numericCpus',
      'idleTime',
      'uiVersion',
      'cephRestartVerdicts',
    ]),
  },
];

export function profileOf(release: string): Profile {
  const profile = PROFILES.find((each) => each.release === release);
  if (!profile) throw new Error(`PVE ${release} cannot be simulated`);
  return profile;
}

/** The machine versions that a release supports, oldest first. */
export function machineVersions({ machine }: Profile): readonly MachineVersion[] {
  return MACHINE_VERSIONS.slice(0, MACHINE_VERSIONS.indexOf(machine) + 1);
}
