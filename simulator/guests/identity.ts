import type { Guest } from '../world/guest.ts';
import type { Node } from '../world/node.ts';

/** The first version of pve-manager that keeps a guest's identity (docs/development/proxmox-api.md §6.1). */
const REQUIRED_VERSION = '9.2.33';

/** Returns the versions with which Proxmox refuses a target that would drop a guest's identity. */
export function unsupportedIdentity(guest: Guest, source: Node, { profile }: Node) {
  if (!source.profile.features.has('guestIdentity') || profile.features.has('guestIdentity'))
    return undefined;
  // The shutdown of a container applies its pending changes, and that write gives it an identity.
  const gainsIdentity =
    guest.type === 'lxc' && guest.status !== 'stopped' && Object.keys(guest.pending).length > 0;
  if (guest.identity === undefined && !gainsIdentity) return undefined;
  return { version: profile.version, 'required-version': REQUIRED_VERSION };
}
