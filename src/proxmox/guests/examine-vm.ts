import type {
  ExaminedGuest,
  GuestCpu,
  HardwareRequirements,
} from '../../balancing/model/guest-examination.ts';
import { indexBy, unique } from '../../lib/collections.ts';
import { listOf } from '../../lib/fields.ts';
import { ifNodeResponds } from '../../lib/local-error.ts';
import { compareVersions } from '../../lib/versions.ts';
import { ProxmoxError } from '../client/proxmox-error.ts';
import {
  type GuestConfig,
  guestPath,
  type LocalDisk,
  readArrivingConfig,
  type VmPrecondition,
  vmPrecondition,
} from '../responses/guest-responses.ts';
import { isSet, ownValue } from '../responses/lenient.ts';
import { apiPath, type BoundReader, unlessError } from '../responses/reader.ts';
import { ANYTHING, partial, text } from '../responses/schema.ts';
import { BALLOON_FIELDS, inflatedBalloon } from './balloon.ts';
import type { GuestToExamine } from './guest.ts';
import { parseNodeRejections } from './node-refusals.ts';
import { machineVersion } from './start-requirements.ts';
import { DELETED_STORAGE } from './storage-faults.ts';
import { keysOf } from './ties/guest-options.ts';
import { DRIVES, parseVolumeValue, volumeOf, volumesIn } from './volume-value.ts';

/** GET .../status/current. Only a running VM reports its machine type, such as `pc-q35-10.1+pve0`. */
export const vmStatus = partial({ 'running-machine': text(), status: ANYTHING, ...BALLOON_FIELDS });

/**
 * GET /cluster/qemu/custom-cpu-models/{cputype} (docs/development/proxmox-api.md §6.6). The flags are like
 * `+avx2;-pcid`.
 */
export const cpuModel = partial({ 'reported-model': text(), flags: text() });

/** Find the name of the resource mapping in the value of a PCI or USB device, and of a virtiofs directory. */
export const DEVICE_MAPPING = /(?:^|,)mapping=([^,]+)/;
export const DIRECTORY_MAPPING = /(?:^|,)(?:dirid=)?([^,=]+)(?:,|$)/;

export async function examineVm(reader: BoundReader, guest: GuestToExamine) {
  const [{ data: config, proxmoxTime }, { reported, deletedStorage }, { data: status }] = await Promise.all([
    readArrivingConfig(reader, guest),
    readPrecondition(reader, guest),
    reader.read(vmStatus, guestPath(guest, 'status', 'current')),
  ]);
  const precondition = reported ?? preconditionFromConfig(config);
  // A running VM keeps the machine type that it was started with.
  const machine = status['running-machine'] ?? String(config.machine ?? '');
  return {
    config,
    machine: machineVersion(machine),
    deletedStorage,
    proxmoxTime,
    allowedNodes: precondition.allowed_nodes,
    refusals: [
      ...parseNodeRejections(precondition.not_allowed_nodes),
      ...clipboardRejections(config, status['running-machine'], precondition),
    ],
    dependents: precondition['dependent-ha-resources'] ?? undefined,
    devices: devicesOf(precondition),
    ...mappedDevicesOf(guest.node, config, precondition),
    volumes: volumesOf(guest.vmid, config, precondition.local_disks),
    cpu: await cpuOf(reader, config),
    needs: hardwareNeeds(config),
    ...inflatedBalloon(status),
  };
}

/** Proxmox reports no preconditions if any volume of the VM is on a deleted storage. It names that storage instead. */
async function readPrecondition(
  reader: BoundReader,
  guest: GuestToExamine,
): Promise<{ readonly reported?: VmPrecondition; readonly deletedStorage?: string }> {
  try {
    return { reported: (await reader.read(vmPrecondition, guestPath(guest, 'migrate'))).data };
  } catch (error) {
    const deletedStorage = error instanceof ProxmoxError ? DELETED_STORAGE.exec(error.text)?.[1] : undefined;
    if (deletedStorage === undefined) throw error;
    return { deletedStorage };
  }
}

/** Builds a VM's precondition response from its configuration (docs/development/proxmox-api.md §6.1). */
export function preconditionFromConfig(
  config: GuestConfig,
  localStorages: ReadonlySet<string> = new Set(),
): VmPrecondition {
  return {
    local_disks: volumesIn(config, DRIVES)
      .filter(([, { storage }]) => storage !== undefined && localStorages.has(storage))
      .map(([, { volume, options }]) => ({ volid: volume, cdrom: options.includes('media=cdrom') })),
    local_resources: keysOf('qemu', config, 'Device'),
  };
}

/**
 * Rejects all targets if the VM has a VNC clipboard and a machine version before 10.1. Its live migration
 * would fail, and the preconditions do not report that.
 */
function clipboardRejections(
  config: GuestConfig,
  runningMachine = '',
  { allowed_nodes = [] }: VmPrecondition,
) {
  const version = machineVersion(runningMachine);
  if (version === undefined || compareVersions(version, '10.1') >= 0) return [];
  const reasons = ['a VNC clipboard migrates live only from machine version 10.1 on'];
  return /\bclipboard=vnc\b/.test(String(config.vga)) ? allowed_nodes.map((node) => ({ node, reasons })) : [];
}

/**
 * Returns the devices that bind the VM to its node. Mapped devices that support live migration are omitted.
 */
function devicesOf(precondition: VmPrecondition): readonly string[] {
  const mapped = precondition['mapped-resource-info'];
  return precondition.local_resources.filter((key) => !ownValue(mapped, key)?.['live-migration']);
}

/** Finds the devices that a VM takes from resource mappings (docs/development/proxmox-api.md §6.1). */
function mappedDevicesOf(
  node: string,
  config: GuestConfig,
  precondition: VmPrecondition,
): Pick<ExaminedGuest, 'mappedDevices'> {
  const {
    allowed_nodes: allowed,
    not_allowed_nodes: refused = {},
    'mapped-resource-info': info = {},
  } = precondition;
  const names = new Map(Object.entries(info).map(([key, { name = '' }]) => [key, name]));
  // On older releases, and for users without VM.Migrate, the mapping names are only in the configuration.
  for (const key of precondition.local_resources) {
    const pattern = /^virtiofs\d/.test(key) ? DIRECTORY_MAPPING : DEVICE_MAPPING;
    const name = pattern.exec(String(config[key]))?.[1];
    if (name !== undefined) names.set(key, name);
  }
  if (names.size === 0) return {};
  const nodesWithMappings = Object.keys(refused).filter(
    (name) => listOf(refused[name]?.['unavailable-resources']).length === 0,
  );
  return {
    mappedDevices: {
      devices: [...names].sort().map(([key, mapping]) => ({ key, mapping })),
      nodes: allowed && unique([node, ...allowed, ...nodesWithMappings]).sort(),
    },
  };
}

async function cpuOf(reader: BoundReader, config: GuestConfig): Promise<GuestCpu> {
  if (/(?:^|\s)-cpu\b/.test(String(config.args ?? ''))) return { kind: 'Unknown', type: 'set by its args' };
  if (config.cpu === undefined) return { kind: 'Default', type: 'the default' };
  const [first = ''] = String(config.cpu).split(',');
  const type = first.replace(/^cputype=/, '');
  const flags = flagsOf(String(config.cpu));
  if (!type.startsWith('custom-')) {
    if (type === 'host' || type === 'max') return { kind: 'Host', type };
    return { kind: type === '' || type.includes('=') ? 'Unknown' : 'Named', type, ...flags };
  }
  // The custom model is unreadable before PVE 9.2, or if the user lacks Mapping.Audit on it.
  const path = apiPath('cluster', 'qemu', 'custom-cpu-models', type);
  const custom = await ifNodeResponds(unlessError(reader.read(cpuModel, path), 'Forbidden'));
  const model = custom?.data['reported-model'];
  // Treat an unreadable model as unknown, because it may be based on the host CPU.
  if (custom === undefined || model === 'host' || model === 'max') return { kind: 'Unknown', type };
  const all = [...(flagsOf(`flags=${custom.data.flags ?? ''}`).flags ?? []), ...(flags.flags ?? [])];
  return { kind: 'Named', type, model: model ?? 'kvm64', flags: all };
}

/** Parses the flags in a value such as `x86-64-v3,flags=+pcid;-aes`. */
function flagsOf(cpu: string): Pick<GuestCpu, 'flags'> {
  const flags = /(?:^|,)flags=([^,]+)/.exec(cpu)?.[1]?.split(';');
  return flags === undefined ? {} : { flags };
}

/** Returns the VM's configured drives, plus its other volumes on local storage, such as snapshot volumes. */
function volumesOf(vmid: number, config: GuestConfig, localDisks: readonly LocalDisk[]) {
  const local = indexBy(localDisks, ({ volid }) => volid);
  const drives = volumesIn(config, DRIVES).map(([key, found]) =>
    volumeOf(vmid, key, found, local.get(found.volume)),
  );
  const configured = new Set(drives.map(({ volume }) => volume));
  const others = localDisks
    .filter(({ volid }) => !configured.has(volid))
    .flatMap((disk) => {
      const found = parseVolumeValue(disk.volid);
      return found ? [volumeOf(vmid, disk.volid, found, disk)] : [];
    });
  return [...drives, ...others];
}

/** Returns the hardware that a node must have to start the VM (docs/development/proxmox-api.md §6.6). */
function hardwareNeeds(config: GuestConfig): HardwareRequirements {
  const sockets = countOf(config.sockets ?? config.smp);
  const { hugepages } = config;
  const hostNodes = highest(numaOptions(config, /hostnodes=([\d;-]+)/).join()) + 1;
  return {
    vcpus: sockets * countOf(config.cores),
    cpus: highest(String(config.affinity ?? '')) + 1,
    numaNodes: isSet(config.numa) ? Math.max(hostNodes, hugepages === undefined ? 0 : sockets) : 0,
    hugepages: hugepages === undefined ? undefined : String(hugepages) === '1024' ? 'Gigabyte' : 'Any',
    ...(hugepages === 'any' &&
      fillsGigabytePages(config, sockets) && { hugepages: 'Gigabyte', acceptsSmallPages: true }),
  };
}

/**
 * Whether `hugepages: any` uses 1 GiB pages. PVE uses them for each NUMA node or DIMM whose size is a whole
 * number of GiB.
 */
function fillsGigabytePages(config: GuestConfig, sockets: number): boolean {
  // Hot-pluggable memory always includes 1 GiB blocks: the base memory and the larger DIMMs.
  if (/\bmemory\b/.test(String(config.hotplug))) return true;
  const customMib = numaOptions(config, /\bmemory=(\d+)/);
  const totalMib = Number(/(?:^|current=)(\d+)/.exec(String(config.memory))?.[1] ?? 512);
  return (customMib.length > 0 ? customMib.map(Number) : [totalMib / sockets]).some(
    (mib) => mib % 1024 === 0,
  );
}

function countOf(value: unknown): number {
  const count = Number(value);
  return count >= 1 ? count : 1;
}

/** Returns what the pattern's group matches in each option such as `numa0: cpus=0-3,hostnodes=0-1`. */
function numaOptions(config: GuestConfig, pattern: RegExp): readonly string[] {
  return Object.entries(config).flatMap(([key, value]) =>
    /^numa\d+$/.test(key) ? (pattern.exec(String(value))?.[1] ?? []) : [],
  );
}

/** The highest number in a list such as `0-3,8`; -1 when it has none. */
function highest(list: string): number {
  return Math.max(-1, ...(list.match(/\d{1,6}/g) ?? []).map(Number));
}
