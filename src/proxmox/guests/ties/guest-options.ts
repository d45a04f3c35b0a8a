import type { GuestType } from '../../../balancing/model/cluster.ts';
import type { NodeTie } from '../../../balancing/model/guest-examination.ts';
import { compareNames } from '../../../balancing/model/order.ts';
import { unique } from '../../../lib/collections.ts';
import { listOf } from '../../../lib/fields.ts';
import type { GuestConfig } from '../../responses/guest-responses.ts';

/**
 * The ways in which a guest can depend on its node:
 *
 * - `Device`: a host device is passed through, so the guest cannot move;
 * - `DeviceAccess` and `DeviceHook`: a container may use a host device, and a hook creates device files in
 *   it. Only both together pass a device through;
 * - `Volume`: the target needs the storage, or a copy or replica of the volume;
 * - `Hardware`: the target needs a suitable CPU, NUMA layout, memory, QEMU version or release;
 * - `HaRule`: Proxmox HA limits the guest's nodes;
 * - any kind of `NodeTie`: a dependency that Proxmox does not check.
 */
export type Dependency =
  'None' | 'Device' | 'DeviceAccess' | 'DeviceHook' | 'Volume' | 'Hardware' | 'HaRule' | NodeTie['kind'];

/** A dependency, the space-separated option names that cause it, and an optional filter on their values. */
type Row = readonly [dependency: Dependency, names: string, applies?: (value: string) => boolean];

const matching = (pattern: RegExp) => (value: string) => pattern.test(value);
const except = (pattern: RegExp) => (value: string) => !pattern.test(value);

/** Devices that the kernel of every node provides, by path and by major and minor number. */
const COMMON_PATH = '/dev/(?:net(?:/tun)?|fuse|null|zero|full|u?random|kmsg)';
const COMMON_NUMBER = '(?:10:(?:200|229)|1:(?:[35789]|11))';
/** Directories that every node has, and that guides for Docker and Kubernetes mount into containers. */
const COMMON_DIRECTORY =
  '(?:(?:/usr)?/lib/modules|/boot|/proc|/sys/kernel/\\w+|/sys/fs/(?:bpf|cgroup|fuse))/?';
/** File systems that the kernel creates anew for each mount. */
const VIRTUAL_FILE_SYSTEM = '(?:tmpfs|proc|sysfs|mqueue|devpts|cgroup2?|bpf|securityfs|binfmt_misc)';

/**
 * Maps each guest option to the node dependency that it causes. The `cluster` rows do the same for cluster
 * objects that refer to nodes. A test compares the option names with Proxmox's API schema. An option may
 * appear in several rows.
 */
export const NODE_DEPENDENCIES: Readonly<Record<GuestType | 'rawLxc' | 'cluster', readonly Row[]>> = {
  qemu: [
    // Proxmox normally reports these devices in a VM's migration preconditions. The `Device` rows are the
    // fallback for users who may not read the preconditions.
    ['Device', 'hostpci[n] parallel[n] virtiofs[n] ivshmem amd-sev intel-tdx'],
    ['Device', 'usb[n]', except(/(?:^|,)(?:host=)?spice\b/i)],
    ['Device', 'serial[n]', except(/^socket$/)],
    ['Volume', 'ide[n] sata[n] scsi[n] virtio[n] efidisk0 tpmstate0 unused[n] cdrom vmstate parent'],
    ['Hardware', 'affinity arch args cores cpu hugepages machine memory numa numa[n] smp sockets vcpus'],
    ['Hardware', 'vga', matching(/\bclipboard=vnc\b/)],
    ['Snippet', 'hookscript cicustom'],
    ['LocalNetwork', 'net[n]'],
    ['HostResource', 'rng0', matching(/\/dev\/hwrng/)],
    // Other VMs may be pinned to the same CPUs on the target, which no load shows beforehand.
    ['HostResource', 'affinity', matching(/\d/)],
    // VirGL renders on the node's GPU.
    ['HostResource', 'vga', matching(/\bvirtio-gl\b/)],
    // `args` may name host devices or files. Paths such as /run and /usr/share are exempt, because QEMU
    // creates its own sockets and every node has the same packages.
    [
      'HostResource',
      'args',
      matching(
        /vfio-pci|usb-host|(?:^|[\s='"]|file:)\/(?!dev\/(?:null|u?random)\b|(?:var\/)?run\/|usr\/share\/|etc\/pve\/)/,
      ),
    ],
    // A migration does not need this storage. If the target lacks it, a later snapshot or hibernation fails
    // with a visible error.
    ['None', 'vmstatestorage'],
    // These options appear only in snapshots and in hibernated VMs, which are locked anyway.
    ['None', 'runningcpu runningmachine running-nets-host-mtu snaptime'],
    ['None', 'cipassword citype ciupgrade ciuser ipconfig[n] nameserver searchdomain sshkeys'],
    ['None', 'acpi audio0 bios boot bootdisk hotplug keyboard kvm localtime ostype scsihw smbios1'],
    ['None', 'spice_enhancements startdate tablet tdf vmgenid watchdog'],
    ['None', 'allow-ksm balloon cpulimit cpuunits keephugepages migrate_downtime migrate_speed shares'],
    ['None', 'autostart digest freeze lock meta name onboot protection reboot startup template'],
    ['OtherTool', 'agent description tags'],
    ['NodeBoundTool', 'description tags'],
  ],
  lxc: [
    ['Device', 'dev[n]', except(new RegExp(`(?:^|,)(?:path=)?${COMMON_PATH}(?:,|$)`))],
    ['Volume', 'rootfs mp[n] unused[n] parent'],
    ['Hardware', 'arch memory entrypoint env'],
    ['Snippet', 'hookscript'],
    ['LocalNetwork', 'net[n]'],
    // The `lxc` option is a list of raw LXC options, which `rawLxc` below classifies individually.
    ['None', 'lxc'],
    // These options are only upper limits, so a container also starts on a node with fewer resources.
    ['None', 'cores cpulimit cpuunits swap'],
    ['None', 'cmode console debug features hostname nameserver ostype searchdomain'],
    ['None', 'digest lock meta onboot protection snaptime startup template timezone tty unprivileged'],
    ['NodeBoundTool', 'description tags'],
  ],
  // The API schema does not list raw LXC keys. Keys that are not listed here act only inside the container.
  rawLxc: [
    [
      'Device',
      'lxc.mount.entry',
      except(new RegExp(`^(?:${COMMON_PATH}|${COMMON_DIRECTORY}|\\S+\\s+\\S+\\s+${VIRTUAL_FILE_SYSTEM})\\s`)),
    ],
    [
      'DeviceAccess',
      'lxc.cgroup.devices.allow lxc.cgroup2.devices.allow',
      except(new RegExp(`^c ${COMMON_NUMBER}\\b`)),
    ],
    ['DeviceHook', 'lxc.hook.autodev lxc.hook.mount', matching(/./)],
    // These keys name files on the node. Packaged files and /etc/pve are exempt, because every node has them.
    [
      'HostResource',
      'lxc.include lxc.mount.fstab lxc.seccomp.profile lxc.hook.autodev lxc.hook.mount lxc.hook.pre-mount ' +
        'lxc.hook.pre-start lxc.hook.start-host',
      matching(/^\/(?!usr\/share\/|etc\/pve\/|(?:usr\/)?bin\/(?:ba)?sh -c )/),
    ],
    [
      'HostResource',
      'lxc.apparmor.profile',
      except(/^(?:unconfined|generated|unchanged|lxc-container-default.*)?$/),
    ],
    ['HostResource', 'lxc.seccomp.notify.proxy lxc.net.[n].link'],
    [
      'HostResource',
      'lxc.cgroup.cpuset.cpus lxc.cgroup.cpuset.mems lxc.cgroup2.cpuset.cpus lxc.cgroup2.cpuset.mems',
    ],
    ['HostResource', 'lxc.idmap', mapsCustomIds],
  ],
  cluster: [
    ['BackupJob', '/cluster/backup'],
    ['Volume', '/storage /cluster/replication'],
    ['HaRule', '/cluster/ha/groups /cluster/ha/rules'],
    ['Device', '/cluster/mapping/dir /cluster/mapping/pci /cluster/mapping/usb'],
    ['LocalNetwork', '/cluster/sdn/zones'],
    // Controllers and fabrics only route between nodes. The zone determines where a VNet exists.
    ['None', '/cluster/sdn/controllers /cluster/sdn/fabrics/node/{fabric_id}'],
    ['None', '/cluster/acme/plugins /cluster/config/nodes/{node}'],
  ],
};

/**
 * Whether an ID map such as `u 1000 1000 1` uses IDs outside the default /etc/subuid and /etc/subgid range.
 */
function mapsCustomIds(value: string): boolean {
  const [, , first = 100_000, count = 0] = value.trim().split(/\s+/).map(Number);
  return first < 100_000 || first + count > 165_536;
}

/** Whether an option with this value has the dependency. Unknown options have no dependencies. */
export function hasDependency(
  scope: GuestType | 'rawLxc',
  key: string,
  value: string,
  wanted: Dependency,
): boolean {
  const name = key.replace(/\d{1,3}$|(?<=\.)\d{1,3}(?=\.)/, '[n]');
  return NODE_DEPENDENCIES[scope].some(
    ([dependency, names, applies]) =>
      dependency === wanted &&
      names.split(' ').some((each) => each === key || each === name) &&
      (applies?.(value) ?? true),
  );
}

/** Returns the configured options that cause the dependency, including raw LXC options, sorted by key. */
export function optionsOf(type: GuestType, config: GuestConfig, wanted: Dependency) {
  const select = (scope: GuestType | 'rawLxc', pairs: readonly (readonly unknown[])[]) =>
    pairs.flatMap(([key, value]) =>
      typeof key === 'string' && typeof value === 'string' && hasDependency(scope, key, value, wanted)
        ? [{ key, value }]
        : [],
    );
  const found = [
    ...select(type, Object.entries(config)),
    ...select('rawLxc', listOf(config.lxc).map(listOf)),
  ];
  return found.sort((left, right) => compareNames(left.key, right.key));
}

/** Returns the distinct keys of `optionsOf`. */
export function keysOf(type: GuestType, config: GuestConfig, wanted: Dependency): readonly string[] {
  return unique(optionsOf(type, config, wanted).map(({ key }) => key));
}

/** Returns the keys of the options that give a container a device of its node. */
export function containerDevices(config: GuestConfig): readonly string[] {
  const isAllowedDevices = keysOf('lxc', config, 'DeviceAccess').length > 0;
  return [
    ...keysOf('lxc', config, 'Device'),
    ...(isAllowedDevices ? keysOf('lxc', config, 'DeviceHook') : []),
  ];
}
