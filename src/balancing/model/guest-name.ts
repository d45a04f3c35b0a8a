/** Names a guest in a message. A guest without a name, or on an offline node, has its VMID as its name. */

interface NamedGuest {
  readonly vmid: number;
  readonly name?: string | undefined;
}

function hasName({ vmid, name }: NamedGuest): boolean {
  return Boolean(name) && name !== String(vmid);
}

/** Returns a label such as `web-1 (104)`. */
export function guestLabel(guest: NamedGuest): string {
  return hasName(guest) ? `${guest.name} (${guest.vmid})` : `guest ${guest.vmid}`;
}

/** Returns a label such as `104 web-1`, as the messages of maintenances have it. */
export function vmidAndName(guest: NamedGuest): string {
  return hasName(guest) ? `${guest.vmid} ${guest.name}` : String(guest.vmid);
}
