import { machineVersions } from '../scenario/profile.ts';
import type { Node } from './node.ts';

/**
 * Returns the QEMU machine type that a VM gets when it starts on a node. Unless the VM's configuration pins a
 * machine version, the VM gets the newest version that the node supports.
 */
export function machineOf(
  config: Readonly<Record<string, string | number>>,
  { profile, architecture }: Pick<Node, 'profile' | 'architecture'>,
): string {
  const configured = String(config.machine ?? 'q35');
  const type = architecture === 'aarch64' ? 'virt' : /q35/.test(configured) ? 'pc-q35' : 'pc-i440fx';
  const version = /-(\d+\.\d+(?:\+pve\d+)?)/.exec(configured)?.[1] ?? profile.machine;
  return `${type}-${version}${version.includes('+') ? '' : '+pve0'}`;
}

/** Whether the node's QEMU and qemu-server support the machine. */
export function runsMachine({ profile, architecture }: Node, machine: string): boolean {
  const [, type, version = ''] = /^([a-z0-9-]+)-([\d.]+(?:\+pve[1-9]\d*)?)/.exec(machine) ?? [];
  return (
    (type === 'virt') === (architecture === 'aarch64') &&
    machineVersions(profile).some((each) => each === version)
  );
}
