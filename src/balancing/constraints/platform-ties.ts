import { getOrCreate } from '../../lib/collections.ts';
import { compareVersions } from '../../lib/versions.ts';
import { type Cluster, type Guest, type NodeStats, onlineNodes } from '../model/cluster.ts';
import type { NodeTie } from '../model/guest-examination.ts';

/**
 * Finds the ties to a node's platform: its major release of Proxmox VE, and the vendor of its CPU. They follow from
 * the two nodes alone, so they hold for a guest that has not been examined, and for one that a preview has moved.
 */

type Nodes = Pick<Cluster, 'nodes'>;

interface Platform {
  readonly release: number | undefined;
  readonly vendor: string | undefined;
  /** Whether the node has at least `IDENTITY_VERSION`. Undefined if its version is unknown. */
  readonly givesIdentities: boolean | undefined;
}

/** From this version on, a node gives each arriving guest an identity, with which Proxmox lets it onto no older node. */
export const IDENTITY_VERSION = '9.2.33';

const PLATFORM_TIE_KINDS: readonly NodeTie['kind'][] = ['OlderRelease', 'CpuVendor'];

export function isPlatformTie(kind: NodeTie['kind']): boolean {
  return PLATFORM_TIE_KINDS.includes(kind);
}

const platformCache = new WeakMap<Nodes['nodes'], ReadonlyMap<string, Platform>>();

/** Returns each online node's platform, or none if all are alike. It is cached, because each pair of guest and node needs it. */
function differingPlatforms({ nodes }: Nodes): ReadonlyMap<string, Platform> {
  return getOrCreate(platformCache, nodes, () => {
    const platforms = onlineNodes({ nodes }).map(({ name, stats }) => [name, platformOf(stats)] as const);
    const kinds = new Set(platforms.map(([, platform]) => Object.values(platform).join()));
    return new Map(kinds.size > 1 ? platforms : []);
  });
}

function platformOf({ pveVersion, cpuVendor }: NodeStats): Platform {
  const release = Number.parseInt(pveVersion, 10) || undefined;
  const givesIdentities = release ? compareVersions(pveVersion, IDENTITY_VERSION) >= 0 : undefined;
  return { release, vendor: cpuVendor, givesIdentities };
}

/** Whether Proxmox would refuse a guest's return from `target` until `home` is updated (docs/development/proxmox-api.md §6.1). */
export function returnNeedsUpdate(home: string, target: string, cluster: Nodes): boolean {
  const platforms = differingPlatforms(cluster);
  return platforms.get(home)?.givesIdentities === false && platforms.get(target)?.givesIdentities === true;
}

export function hasMixedPlatforms(cluster: Nodes): boolean {
  return differingPlatforms(cluster).size > 0;
}

/** Returns the platform ties that a guest's migration from `source` to `target` breaks. */
export function platformTies(
  { type, status, isRecovered }: Pick<Guest, 'type' | 'status' | 'isRecovered'>,
  source: string,
  target: string,
  cluster: Nodes,
): readonly NodeTie[] {
  const platforms = differingPlatforms(cluster);
  const [from, to] = [platforms.get(source), platforms.get(target)];
  if (from === undefined || to === undefined || isRecovered) return [];
  const ties: NodeTie[] = [];
  if (from.release !== undefined && to.release !== undefined && to.release < from.release) {
    const detail = `it may fail on an older release, because Proxmox does not support migrations from version ${from.release} to ${to.release}`;
    ties.push({ kind: 'OlderRelease', harm: 'Possible', detail, nodes: [target] });
  }
  const migratesLive = type === 'qemu' && status !== 'stopped';
  if (migratesLive && from.vendor !== undefined && to.vendor !== undefined && to.vendor !== from.vendor) {
    const detail = `it may crash or freeze on another CPU vendor, because Proxmox does not guarantee live migrations from ${from.vendor} to ${to.vendor}`;
    ties.push({ kind: 'CpuVendor', harm: 'Possible', detail, nodes: [target] });
  }
  return ties;
}
