import { type cpuModel, DEVICE_MAPPING, DIRECTORY_MAPPING, type vmStatus } from '../guests/examine-vm.ts';
import { VERSION } from '../guests/node-refusals.ts';
import type { replicationStates } from '../guests/replication-state.ts';
import { DEFAULT_MOUNT_POINT } from '../guests/shared-mounts.ts';
import { type Dependency, hasDependency } from '../guests/ties/guest-options.ts';
import type { storageContent } from '../guests/ties/snippets.ts';
import { isProviderAgent, reduceToMark } from '../guests/ties/tool-marks.ts';
import { nameOfVolume, pathsIn, sourceOf, volumeNamesIn } from '../guests/volume-value.ts';
import type { containerPrecondition, LocalDisk, VmPrecondition } from '../responses/guest-responses.ts';
import type { Infer } from '../responses/schema.ts';
import { networkCard } from './network-scrubbers.ts';
import {
  byFixedKey,
  byName,
  keep,
  listOf,
  message,
  nameOf,
  numberOrFlag,
  numeric,
  presence,
  type Rename,
  record,
  type Scrubber,
  text,
  verbatim,
} from './scrubber.ts';

const node = nameOf('node');

/** The volume options that affect a migration. */
const VOLUME_OPTION = /^(?:size|media|replicate|shared|keepattrs|idmap)=/;

/** Scrubs values such as `ceph:vm-100-disk-0,size=8G`, `file=local:iso/x.iso` and `/srv/data,mp=/data`. */
const volumeValue = text((value, rename) => {
  const [first = '', ...options] = value.split(',');
  const [, key = '', volume = ''] = /^((?:volume|file)=)?(.*)$/s.exec(first) ?? [];
  const kept = options.filter((option) => VOLUME_OPTION.test(option));
  return [`${key}${volumeId(volume, rename)}`, ...kept].join(',');
});

function volumeId(volume: string, rename: Rename): string {
  if (volume === 'none' || volume === 'cdrom') return volume;
  const colon = volume.indexOf(':');
  if (volume.startsWith('/') || colon <= 0) return hostPath(volume, rename);
  const path = volume.slice(colon + 1).split('/');
  return `${rename('storage', volume.slice(0, colon))}:${path.map((part) => volumePart(part, rename)).join('/')}`;
}

/** Renames each part of a node's path, so that it still shows the storage and the guest's volume that it lies in. */
export function hostPath(path: string, rename: Rename): string {
  if (path.startsWith('/dev/mapper/') && volumeNamesIn(path).length > 0) return usedVolumes([path], rename);
  const [mountPoint = '', storage] = DEFAULT_MOUNT_POINT.exec(path) ?? [];
  const rest = path.slice(mountPoint.length).replace(/[^/]+/g, (part) => volumePart(part, rename));
  return storage === undefined ? rest : `/mnt/pve/${rename('storage', storage)}${rest}`;
}

/** Reduces free text to the names of the guests' volumes that its paths lie in, as one path. */
function usedVolumes(paths: readonly string[], rename: Rename): string {
  return paths
    .flatMap(volumeNamesIn)
    .map((name) => `/${volumePart(name, rename)}`)
    .join('');
}

/**
 * Anonymises one segment of a volume's path. Keeps text that only shows the owning VMID and the volume type,
 * such as `100`, `vm-100-disk-0.qcow2` or `base-900-disk-0`.
 */
function volumePart(part: string, rename: Rename): string {
  if (/^(?:\d+|iso)$/.test(part)) return part;
  const [owner] = /^(?:vm|base|subvol|basevol)-\d+-/.exec(part) ?? [];
  if (owner === undefined) return rename('volume', part);
  const name = nameOfVolume(part);
  const own = name.slice(owner.length);
  const [suffix = ''] = part.slice(name.length).split('@');
  return owner + (/^(?:disk-\d+|cloudinit)$/.test(own) ? own : rename('volume', own)) + suffix;
}

/**
 * Scrubs values such as `local:snippets/start.sh` and
 * `user=local:snippets/a.yaml,meta=local:snippets/b.yaml`.
 */
const snippets = text((value, rename) =>
  value.replace(/[^,]+/g, (part) => volumeId(part.replace(/^\w+=/, ''), rename)),
);

/** Reduces a VM's `args` to whether they set the CPU, whether they name a host file, and the guests' volumes that they use. */
const qemuArguments = text((args, rename) => {
  const path = usedVolumes(pathsIn(args), rename) || '/path';
  const cpu = /(?:^|\s)-cpu\b/.test(args) ? '-cpu' : '';
  return `${cpu}${hasDependency('qemu', 'args', args, 'HostResource') ? ` ${path}` : ''}` || undefined;
});

/**
 * Keeps the raw LXC options that make a container depend on its node. Their values may contain paths, so they
 * are replaced with placeholders. Only `lxc.idmap` keeps its value.
 */
const rawOptions: Scrubber = (pairs, rename) =>
  [pairs].flat().flatMap((pair) => {
    const [key = '', value = ''] = [pair].flat().map(String);
    const has = (dependency: Dependency) => hasDependency('rawLxc', key, value, dependency);
    if (has('Device') || has('DeviceAccess')) return [[key, usedVolumes(value.split(/\s/, 1), rename)]];
    if (has('HostResource')) return [[key, key === 'lxc.idmap' ? value : '/path']];
    return has('DeviceHook') ? [[key, 'command']] : [];
  });

/** Replaces the name of a custom CPU model. Built-in types are kept. */
export function anonymousCpuType(type: string, rename: Rename): string {
  return type.replace(/(?<=custom-).*/, (name) => rename('model', name));
}

/** Keeps the type and the flags of a value such as `x86-64-v2,hidden=1,flags=+aes`. */
const cpu = text((value, rename) => {
  const [type = '', ...options] = value.split(',');
  const flags = options.filter((option) => option.startsWith('flags='));
  return [anonymousCpuType(type, rename), ...flags].join(',');
});

/**
 * Reduces a VM's device to the resource mapping that it uses, or else to the fact that it binds the VM. Proxmox reports
 * that fact itself, except for a locked VM and to a user without VM.Migrate.
 *
 * @param key Any key of that kind of device.
 */
function vmDevice(key: string, pattern = DEVICE_MAPPING, prefix = 'mapping='): Scrubber {
  return text((value, rename) => {
    const name = pattern.exec(value)?.[1];
    if (name !== undefined) return prefix + rename('mapping', name);
    return hasDependency('qemu', key, value, 'Device') ? 'device' : undefined;
  });
}

const containerDevice = text((value, rename) =>
  hasDependency('lxc', 'dev0', value, 'Device')
    ? usedVolumes([sourceOf(value)], rename) || 'device'
    : undefined,
);

const guestConfig = record(
  {
    ...keep('affinity', 'hotplug', 'hugepages', 'lock', 'machine', 'memory', 'rng0', 'vga'),
    ...numeric('cores', 'onboot', 'smp', 'sockets'),
    tags: text((value) => reduceToMark('tags', value)),
    description: text((value) => reduceToMark('description', value)),
    agent: text((value) => (isProviderAgent(value) ? value : undefined)),
    hookscript: snippets,
    cicustom: snippets,
    args: qemuArguments,
    cpu,
    // Only their presence matters, which shows that the container needs a newer release.
    entrypoint: () => 'command',
    env: () => 'NAME=value',
    lxc: rawOptions,
    parent: nameOf('backup'),
  },
  [
    [/^numa\d*$/, verbatim],
    [/^net\d+$/, networkCard],
    [/^(?:(?:hostpci|parallel)\d+|ivshmem|amd-sev|intel-tdx)$/, vmDevice('hostpci0')],
    [/^usb\d+$/, vmDevice('usb0')],
    [/^serial\d+$/, vmDevice('serial0')],
    [/^virtiofs\d+$/, vmDevice('virtiofs0', DIRECTORY_MAPPING, 'dirid=')],
    [/^dev\d+$/, containerDevice],
    [/^(?:ide|sata|scsi|virtio|efidisk|tpmstate|unused|mp)\d+$|^rootfs$/, volumeValue],
  ],
);

const obstacles = listOf((item, rename) =>
  typeof item === 'string' ? rename('mapping', item) : record(keep('sid', 'cause'))(item, rename),
);

const version = text((value) => (VERSION.test(value) ? value : undefined));

const refusals = byName(
  'node',
  record(
    {
      unavailable_storages: listOf(nameOf('storage')),
      'unavailable-resources': obstacles,
      'blocking-ha-resources': obstacles,
      'guest-identity-unsupported': record({ version, 'required-version': version }),
    },
    // A reason that we do not know still refuses the node. Its key is Proxmox's, but its details may name anything.
    [[/^[a-z][a-z_-]*$/, presence]],
  ),
);

const precondition = record<VmPrecondition | Infer<typeof containerPrecondition>>({
  allowed_nodes: listOf(node),
  'allowed-nodes': listOf(node),
  not_allowed_nodes: refusals,
  'not-allowed-nodes': refusals,
  local_disks: listOf(
    record<LocalDisk>({
      ...numeric('size', 'cdrom', 'is_cloudinit', 'is_vmstate', 'replicate'),
      volid: volumeValue,
      referenced_in_snapshot: byName('backup', numberOrFlag),
    }),
  ),
  local_resources: listOf(verbatim),
  'mapped-resource-info': byFixedKey(
    record<NonNullable<VmPrecondition['mapped-resource-info']>[string]>({
      ...numeric('live-migration'),
      name: nameOf('mapping'),
    }),
  ),
  'dependent-ha-resources': listOf(verbatim),
});

/** The scrubbers for the responses that the examination of a guest reads, by path. */
export const GUEST_SCRUBBERS: readonly (readonly [RegExp, Scrubber])[] = [
  [
    /^\/cluster\/qemu\/custom-cpu-models\/[^/]+$/,
    record<Infer<typeof cpuModel>>(keep('reported-model', 'flags')),
  ],
  [
    /^\/nodes\/[^/]+\/storage\/[^/]+\/content$/,
    listOf(record<Infer<typeof storageContent>>({ volid: snippets })),
  ],
  [
    /^\/nodes\/[^/]+\/replication$/,
    listOf(
      record<Infer<typeof replicationStates>>({
        ...numeric('guest', 'fail_count', 'last_sync'),
        target: node,
        error: message(),
      }),
    ),
  ],
  [/^\/nodes\/[^/]+\/(qemu|lxc)\/\d+\/config(\?current=1)?$/, guestConfig],
  [/^\/nodes\/[^/]+\/(qemu|lxc)\/\d+\/migrate$/, precondition],
  [
    /^\/nodes\/[^/]+\/(qemu|lxc)\/\d+\/status\/current$/,
    record<Infer<typeof vmStatus>>({
      ...keep('running-machine', 'status', 'qmpstatus'),
      ...numeric('maxmem', 'balloon', 'balloon_min'),
    }),
  ],
];
