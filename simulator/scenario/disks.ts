import type { Disk } from './guest-document.ts';

export type DiskSpecification = ReturnType<typeof volumesOf>[number];

/** Assigns each disk a configuration key and a volume ID, following PVE's naming conventions. */
export function volumesOf(disks: readonly Disk[], type: 'qemu' | 'lxc', vmid: number) {
  const taken = new Set(disks.map((disk) => disk.slot));
  return disks.map(({ volume, ...disk }, index) => {
    const { kind, storage } = disk;
    const slot = disk.slot ?? slotsOf(kind, type).find((each) => !taken.has(each)) ?? `unused${index}`;
    taken.add(slot);
    const name = volume ?? (kind === 'cloudinit' ? `vm-${vmid}-cloudinit` : `vm-${vmid}-disk-${index}`);
    return { ...disk, slot, volumeId: `${storage}:${name}` };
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
