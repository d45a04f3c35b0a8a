import type { UnmetRequirement } from '../../balancing/model/guest-examination.ts';
import { compareVersions } from '../../lib/versions.ts';
import { list, object, text } from '../responses/schema.ts';
import { type CachedReader, LONG_TTL_MS, parsedOnce, SHORT_TTL_MS } from './response-cache.ts';

/**
 * GET /nodes/{node}/capabilities/qemu/machines (docs/development/proxmox-api.md §4.15). Versions look like
 * `10.1` or `9.2+pve1`.
 */
export const machineTypes = list(object({ version: text({ pattern: '^\\d+\\.\\d+' }) }));
const machineVersionsIn = parsedOnce(machineTypes, (types) => {
  const known = types.map(({ version }) => version);
  const newest = known.reduce((found, each) => (compareVersions(each, found) > 0 ? each : found), '0.0');
  return { known: new Set(known), newest };
});

/**
 * Returns the nodes whose QEMU is too old. A node that is unreachable or denies access is skipped. A response
 * is used for an hour, or for five minutes if it rules the node out or the VM is about to migrate there.
 *
 * @param machine The VM's machine version, such as `10.1` or `9.2+pve1`.
 */
export async function findTooOldNodes(
  machine: string,
  nodes: readonly string[],
  target: string | undefined,
  readerFor: (maxAgeMs: number) => CachedReader,
): Promise<readonly UnmetRequirement[]> {
  const others = nodes.filter((name) => name !== target);
  const suspected = await checkMachineVersion(readerFor(LONG_TTL_MS), others, machine);
  const doubtful = new Set([target, ...suspected.map(({ node }) => node)]);
  const rechecked = nodes.filter((name) => doubtful.has(name));
  return await checkMachineVersion(readerFor(SHORT_TTL_MS), rechecked, machine);
}

async function checkMachineVersion(
  cached: CachedReader,
  nodes: readonly string[],
  machine: string,
): Promise<readonly UnmetRequirement[]> {
  return (await cached.ofNodes(nodes, '/capabilities/qemu/machines')).flatMap((response) => {
    const versions = machineVersionsIn(response);
    if (versions === undefined || supports(versions, machine)) return [];
    return [{ node: response.node, kind: 'Machine', machine, newest: versions.newest }];
  });
}

/**
 * Reads `10.1` from `pc-q35-10.1+pve0`, and `9.2+pve1` from `pc-i440fx-9.2+pve1`. Undefined if the machine
 * has no version.
 */
export function machineVersion(machine: string): string | undefined {
  const [, version, revision = '0'] = /-(\d+\.\d+)(?:\.\d+)?(?:\+pve(\d+))?/.exec(machine) ?? [];
  return version === undefined ? undefined : `${version}${revision === '0' ? '' : `+pve${revision}`}`;
}

/**
 * Whether a node can run a VM of this machine version. PVE makes the same comparison when it starts a VM
 * (docs/development/proxmox-api.md §6.6). `known` has the versions that the node's QEMU and qemu-server list.
 */
function supports(
  { known, newest }: { readonly known: ReadonlySet<string>; readonly newest: string },
  machine: string,
): boolean {
  if (known.size === 0 || known.has(machine)) return true;
  const [version = machine] = machine.split('+');
  // Nodes list `+pve` revisions since qemu-server 8.3.9. Before that, only version 4.1 had revisions.
  return compareVersions(version, newest) <= 0 && (version === machine || version === '4.1');
}
