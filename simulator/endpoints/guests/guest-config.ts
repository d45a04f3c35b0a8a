import { withPendingChanges } from '../../guests/container-start.ts';
import type { DiskSpecification } from '../../scenario/disks.ts';
import type { Guest } from '../../world/guest.ts';
import { digestOf } from '../common/digest.ts';
import { lockAndTags } from '../common/guest-entry.ts';
import { FLAG, TEXT } from '../common/parameters.ts';
import { AUDIT_GUEST, type Call, get, type Route } from '../common/route.ts';
import { GUEST_TYPES, type GuestType, guestOf } from './guests.ts';

const MIB = 1024 ** 2;

/**
 * The guest's configuration as a flat object. Its values have the same types as PVE's
 * (docs/development/proxmox-api.md §4.8).
 */
function config(call: Call, type: GuestType) {
  const guest = guestOf(call, type);
  const current = linesOf(guest, call.node.architecture);
  // The digest is that of the whole file, so both views have the same one.
  const digest = digestOf(JSON.stringify([current, guest.pending]));
  if (call.parameters.flag('current')) return { ...current, digest };
  return { ...linesOf({ ...guest, ...withPendingChanges(guest) }, call.node.architecture), digest };
}

function linesOf(guest: Guest, architecture: string) {
  return {
    ...(guest.type === 'qemu' ? vmConfig(guest, architecture) : containerConfig(guest)),
    ...disks(guest),
    ...configuredOptions(guest),
    ...metaOf(guest),
    ...(guest.template ? { template: 1 } : {}),
    ...lockAndTags(guest),
  };
}

/** Adds the guest's identity to the other members of `meta`. */
function metaOf({ config, identity }: Guest) {
  if (identity === undefined) return {};
  const members = [config.meta ?? [], `rtime=${identity.rtime}`, `uid=${identity.uid}`];
  return { meta: members.flat().join(',') };
}

/** Proxmox lists a container's raw `lxc.*` lines under `lxc`, as pairs of key and value. */
function configuredOptions({ config }: Guest) {
  const lines = Object.entries(config);
  const isRaw = ([key]: readonly [string, unknown]) => key.startsWith('lxc.');
  const lxc = lines.filter(isRaw).flatMap(([key, values]) =>
    String(values)
      .split('\n')
      .map((value) => [key, value]),
  );
  return { ...Object.fromEntries(lines.filter((line) => !isRaw(line))), ...(lxc.length > 0 && { lxc }) };
}

function vmConfig(guest: Guest, architecture: string) {
  return {
    name: guest.name,
    cores: guest.cpus,
    sockets: 1,
    cpu: architecture === 'aarch64' ? undefined : 'x86-64-v2-AES',
    memory: String(Math.round(guest.memoryBytes / MIB)),
    numa: 0,
    ostype: 'l26',
    scsihw: 'virtio-scsi-single',
    agent: '1',
    boot: 'order=scsi0',
    smbios1: `uuid=${systemUuid(guest.vmid)}`,
    net0: `virtio=${macAddress(guest)},bridge=vmbr0`,
  };
}

function containerConfig(guest: Guest) {
  return {
    arch: 'amd64',
    ...(Number.isInteger(guest.cpus) ? { cores: guest.cpus } : { cpulimit: String(guest.cpus) }),
    hostname: guest.name,
    memory: Math.round(guest.memoryBytes / MIB),
    swap: 512,
    ostype: 'debian',
    unprivileged: 1,
    net0: `name=eth0,bridge=vmbr0,hwaddr=${macAddress(guest)},ip=dhcp,type=veth`,
  };
}

function disks(guest: Guest): Record<string, string> {
  return Object.fromEntries(guest.disks.map((disk) => [disk.slot, diskText(disk)]));
}

function diskText(disk: DiskSpecification): string {
  if (disk.kind === 'unused') return disk.volumeId;
  const media = disk.kind === 'cdrom' || disk.kind === 'cloudinit' ? ',media=cdrom' : '';
  const replicate = disk.replicate ? '' : ',replicate=0';
  return `${disk.volumeId}${media}${replicate},size=${sizeText(disk.sizeBytes)}`;
}

/** Formats a disk size, such as `32G` or `512M`. */
function sizeText(bytes: number): string {
  const gib = bytes / 1024 ** 3;
  return Number.isInteger(gib) ? `${gib}G` : `${Math.ceil(bytes / MIB)}M`;
}

function macAddress(guest: Guest): string {
  const digits = guest.vmid.toString(16).toUpperCase().padStart(6, '0').slice(-6);
  return `BC:24:11:${digits.slice(0, 2)}:${digits.slice(2, 4)}:${digits.slice(4)}`;
}

/** Returns the SMBIOS system UUID of a VM. */
export function systemUuid(vmid: number): string {
  return `5ac2fb4e-0000-4000-8000-${vmid.toString(16).padStart(12, '0')}`;
}

export const guestConfigRoutes: readonly Route[] = GUEST_TYPES.map((type) =>
  get(`/nodes/{node}/${type}/{vmid}/config`, (call) => config(call, type), {
    parameters: { current: FLAG, snapshot: TEXT },
    permission: AUDIT_GUEST,
  }),
);
