import { abbreviateList, present } from '../../lib/text/listing.ts';
import type { GuestVolume } from './guest-examination.ts';

const isUnusedKey = (key: string) => /^unused\d+$/.test(key);

/**
 * Names a guest's local disks and the remedy, if all of them are unused, EFI or TPM disks. Otherwise returns undefined.
 * Such disks are easily forgotten when the others move to shared storage. EFI and TPM disks hold boot entries and
 * keys, so the advice is never to remove them.
 */
export function describeLeftoverDisks(localDisks: readonly GuestVolume[]): string | undefined {
  const keys = localDisks.map(({ key }) => key);
  const unused = keys.filter(isUnusedKey);
  const efi = keys.filter((key) => /^efidisk\d+$/.test(key));
  const tpm = keys.filter((key) => /^tpmstate\d+$/.test(key));
  const needed = [...efi, ...tpm];
  if (keys.length === 0 || unused.length + needed.length < keys.length) return undefined;
  // Proxmox refuses to move the TPM state of a running VM.
  const when = tpm.length > 0 ? ' while the VM is stopped' : '';
  const remedies = present([
    needed.length > 0 && `move ${needed.join(' and ')} to shared storage${when}`,
    unused.length > 0 && `remove ${abbreviateList(unused)} if you no longer need that data`,
  ]);
  const subject = keys.length === 1 ? `disk ${keys[0]} is` : `disks ${abbreviateList(keys)} are`;
  return `only its ${subject} on local storage (you can ${remedies.join(', and ')})`;
}

/** Says that disks without a size keep their guest from a storage, and how to go on. */
export function describeUnsizedDisks(keys: readonly string[], storage: string): string {
  // The condition precedes the removal, because a preview may cut the sentence.
  const removal = keys.every(isUnusedKey) ? ', or, if you no longer need its data, remove that disk' : '';
  return `Proxmox reports no size for its ${abbreviateList(keys)}, which may fill ${storage}: check its size and migrate the guest yourself${removal}`;
}
