import type { StorageSpecification } from './document.ts';
import type { Disk } from './guest-document.ts';

export type DiskSpecification = ReturnType<typeof volumesOf>[number];

/** The storages that keep each volume as a file, in a folder named after its guest. */
const FILE_STORAGE_TYPES = ['dir', 'nfs', 'cifs'];

/** Assigns each disk a configuration key and a volume ID, following PVE's naming conventions. */
export function volumesOf(
  disks: readonly Disk[],
  type: 'qemu' | 'lxc',
  vmid: number,
  storages: readonly StorageSpecification[],
) {
  const taken = new Set(disks.map((disk) => disk.slot));
  return disks.map(({ volume, ...disk }, index) => {
    const { kind, storage } = disk;
    const slot = disk.slot ?? slotsOf(kind, type).find((each) => !taken.has(each)) ?? `unused${index}`;
    taken.add(slot);
    const name = kind === 'cloudinit' ? `vm-${vmid}-cloudinit` : `vm-${vmid}-disk-${index}`;
    const isFile = storages.some((each) => each.name === storage && FILE_STORAGE_TYPES.includes(each.type));
    // A raw file cannot hold snapshots.
    const file = `${vmid}/${name}.${type === 'qemu' && disk.snapshots.length > 0 ? 'qcow2' : 'raw'}`;
    return { ...disk, slot, volumeId: `${storage}:${volume ?? (isFile ? file : name)}` };
  });
}

const NUMBERS = Array.from({ length: 30 }, (_, index) => index);

function slotsOf(kind: Disk['kind'], type: 'qemu' | 'lxc'): readonly string[] {
  switch (kind) {
    case 'cdrom':
      return ['ide2', 'ide3', 'ide1'];
    case 'cloudinit':
      return ['ide0', 'ide1', 'ide3'];
    case 'efi':
      return ['efidisk0'];
    case 'tpm':
      return ['tpmstate0'];
    case 'unused':
      return NUMBERS.map((number) => `unused${number}`);
    case 'disk':
      return type === 'qemu'
        ? NUMBERS.map((number) => `scsi${number}`)
        : ['rootfs', ...NUMBERS.map((number) => `mp${number}`)];
  }
}
