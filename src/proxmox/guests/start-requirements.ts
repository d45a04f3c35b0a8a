import type { UnmetRequirement } from '../../balancing/model/guest-examination.ts';
import { compareVersions } from '../responses/lenient.ts';
import { apiPath } from '../responses/reader.ts';
import { list, object, text } from '../responses/schema.ts';
import {
  type CachedReader,
  LONG_TTL_MS,
  parsedOnce,
  type ResponseCache,
  SHORT_TTL_MS,
} from './response-cache.ts';

/**
 * GET /nodes/{node}/capabilities/qemu/machines (docs/development/proxmox-api.md §4.15). Versions look like
 * `10.1` or `9.2+pve1`.
 */
const machineVersionsIn = parsedOnce(
  list(object({ version: text({ pattern: '^\\d+\\.\\d+' }) })),
  (types) => {
    const known = types.map(({ version }) => version);
    const newest = known.reduce((found, each) => (compareVersions(each, found) > 0 ? each : found), '0.0');
    return { known: new Set(known), newest };
  },
);
/** GET /nodes/{node}/network (docs/development/proxmox-api.md §4.14). */
const interfacesIn = parsedOnce(
  list(object({ iface: text() })),
  (interfaces) => new Set(interfaces.map(({ iface }) => iface)),
);

/** What a guest needs on a node to start, besides hardware and storages. */
export interface StartRequirements {
  readonly node: string;
  /**
   * The machine version, such as `10.1` or `9.2+pve1`. Undefined for a container, and for a stopped VM
   * without a pinned version.
   */
  readonly machine: string | undefined;
  /** The bridges and VNets that the guest is connected to. */
  readonly networks: readonly string[];
  /**
   * The node that the guest is about to migrate to. Cached responses from this node are used for at most five
   * minutes.
   */
  readonly target: string | undefined;
}

/** Asks other nodes whether they have what a guest needs. */
export function createRequirementChecks(responses: ResponseCache) {
  let nodes: readonly string[] = [];
  return {
    /** Sets the nodes to check. */
    setNodes(names: readonly string[]): void {
      nodes = names;
    },
    /**
     * Returns the guest's requirements that other nodes do not meet. A node that is unreachable or denies
     * access is skipped; see `findUnverified`. A node's result is cached for an hour if the node meets all
     * requirements, and for five minutes otherwise.
     *
     * @param now Proxmox time, in milliseconds since the epoch.
     */
    async find(
      needs: StartRequirements,
      now: number,
      signal: AbortSignal,
    ): Promise<readonly UnmetRequirement[]> {
      const missingOn = (some: readonly string[], maxAgeMs: number) =>
        findMissing(responses.reader({ now, maxAgeMs: () => maxAgeMs, signal }), some, needs);
      const others = nodes.filter((name) => name !== needs.node);
      const suspected = await missingOn(
        others.filter((name) => name !== needs.target),
        LONG_TTL_MS,
      );
      const doubtful = new Set([needs.target, ...suspected.map(({ node }) => node)]);
      return await missingOn(
        others.filter((name) => doubtful.has(name)),
        SHORT_TTL_MS,
      );
    },
    /**
     * Returns the nodes on which one of the guest's networks could not be verified, because a request failed
     * or the user may not see the VNet.
     */
    async findUnverified({ node: source, networks }: StartRequirements, now: number, signal: AbortSignal) {
      const cached = responses.reader({ now, maxAgeMs: () => LONG_TTL_MS, signal });
      const others = nodes.filter((name) => name !== source);
      const results = await Promise.all(
        networks.map((network) => checkNetwork(cached, others, source, network)),
      );
      const unverified = new Set(results.flatMap((result) => result.unverified));
      return others.filter((name) => unverified.has(name));
    },
  };
}

/** Returns what these nodes lack, in the order of the nodes. */
async function findMissing(
  cached: CachedReader,
  nodes: readonly string[],
  { node: source, machine, networks }: StartRequirements,
): Promise<readonly UnmetRequirement[]> {
  const missing = await Promise.all([
    machine === undefined ? [] : checkMachineVersion(cached, nodes, machine),
    ...networks.map(async (network): Promise<readonly UnmetRequirement[]> => {
      const { lacking } = await checkNetwork(cached, nodes, source, network);
      return lacking.map((node) => ({ node, kind: 'Network', network }));
    }),
  ]);
  const byNode = Map.groupBy(missing.flat(), ({ node }) => node);
  return byNode.size === 0 ? [] : nodes.flatMap((node) => byNode.get(node) ?? []);
}

async function checkMachineVersion(
  cached: CachedReader,
  nodes: readonly string[],
  machine: string,
): Promise<readonly UnmetRequirement[]> {
  const unmet: UnmetRequirement[] = [];
  for (const response of await cached.ofNodes(nodes, '/capabilities/qemu/machines')) {
    const versions = machineVersionsIn(response);
    if (versions === undefined || supports(versions, machine)) continue;
    unmet.push({ node: response.node, kind: 'Machine', machine, newest: versions.newest });
  }
  return unmet;
}

/** Returns the nodes that lack a bridge or VNet, and those on which a failed or filtered response hides it. */
async function checkNetwork(cached: CachedReader, nodes: readonly string[], source: string, network: string) {
  const { absent, unread } = await findNetwork(cached, nodes, network);
  // Report the network as missing only if the guest's current node lists it. Otherwise, the network is merely
  // hidden from this user.
  const isVisible = absent.length > 0 && (await findNetwork(cached, [source], network)).isOnAny;
  return isVisible
    ? { lacking: absent, unverified: unread }
    : { lacking: [], unverified: [...unread, ...absent] };
}

/**
 * Looks for a bridge or VNet on each node. A bridge can be requested by name, which needs Sys.Audit. A VNet
 * appears only in the node's interface list, and only if the user has SDN privileges.
 */
async function findNetwork(cached: CachedReader, nodes: readonly string[], network: string) {
  const namesOf = (responses: readonly { readonly node: string }[]) => responses.map(({ node }) => node);
  const bridges = await cached.ofNodes(nodes, apiPath('network', network));
  const withoutBridge = namesOf(bridges.filter(({ kind }) => kind === 'Missing'));
  const lists = await cached.ofNodes(withoutBridge, '/network', { type: 'any_bridge' });
  return {
    isOnAny:
      bridges.some(({ kind }) => kind === 'Data') || lists.some((each) => interfacesIn(each)?.has(network)),
    absent: namesOf(lists.filter((each) => interfacesIn(each)?.has(network) === false)),
    unread: namesOf([
      ...bridges.filter(({ kind }) => kind === 'Failed'),
      ...lists.filter((each) => interfacesIn(each) === undefined),
    ]),
  };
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
