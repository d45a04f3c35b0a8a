import type { Node } from '../world/node.ts';

/** The first version of pve-manager that keeps a guest's identity (docs/development/proxmox-api.md §6.1). */
const REQUIRED_VERSION = '9.2.33';

/**
 * Returns the versions with which Proxmox refuses a target that would drop the identity of the source's guests. A real
 * VM gets its identity with the next write of its configuration, and a simulated one has it at once.
 */
export function unsupportedIdentity(source: Node, { profile }: Node) {
  if (!source.profile.features.has('guestIdentity') || profile.features.has('guestIdentity'))
    return undefined;
  return { version: profile.version, 'required-version': REQUIRED_VERSION };
}
