import type { UnmetRequirement } from '../../balancing/model/guest-examination.ts';
import { compareVersions } from '../responses/lenient.ts';
import { apiPath, type Query } from '../responses/reader.ts';
import { list, matches, object, text } from '../responses/schema.ts';
import { type CachedResponse, LONG_TTL_MS, type ResponseCache, SHORT_TTL_MS } from './response-cache.ts';

/**
 * GET /nodes/{node}/capabilities/qemu/machines (docs/development/proxmox-api.md §4.15). Versions look like
 * `10.1` or `9.2+pve1`.
 */
const machineTypes = list(object({ version: text({ pattern: '^\\d+\\.\\d+' }) }));
/** GET /nodes/{node}/network (docs/development/proxmox-api.md §4.14). */
const networkInterfaces = list(object({ iface: text() }));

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

type CachedGet = (path: string, query?: Query) => Promise<CachedResponse>;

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
      const missingOn = (node: string, maxAgeMs: number) =>
        findMissing((path, query = {}) => responses.get(path, query, now, maxAgeMs, signal), node, needs);
      const found = await Promise.all(
        nodes
          .filter((name) => name !== needs.node)
          .map(async (node) => {
            const hadAll = node !== needs.target && (await missingOn(node, LONG_TTL_MS)).length === 0;
            return hadAll ? [] : await missingOn(node, SHORT_TTL_MS);
          }),
      );
      return found.flat();
    },
    /**
     * Returns the nodes on which one of the guest's networks could not be verified, because a request failed
     * or the user may not see the VNet.
     */
    async findUnverified({ node: source, networks }: StartRequirements, now: number, signal: AbortSignal) {
      const get: CachedGet = (path, query = {}) => responses.get(path, query, now, LONG_TTL_MS, signal);
      async function isVerified(node: string, network: string): Promise<boolean> {
        const { kind } = await get(apiPath('nodes', node, 'network', network));
        if (kind !== 'Missing') return kind !== 'Failed';
        const hasVnet = await hasNetwork(get, node, network);
        return hasVnet === true || (hasVnet === false && (await hasNetwork(get, source, network)) === true);
      }
      const others = nodes.filter((name) => name !== source);
      const results = await Promise.all(
        others.map((node) => Promise.all(networks.map((network) => isVerified(node, network)))),
      );
      return others.filter((_, at) => results[at]?.includes(false));
    },
  };
}

async function findMissing(
  get: CachedGet,
  node: string,
  { node: source, machine, networks }: StartRequirements,
) {
  const missing = await Promise.all([
    ...(machine === undefined ? [] : [checkMachineVersion(get, node, machine)]),
    ...networks.map(async (network): Promise<readonly UnmetRequirement[]> => {
      if ((await hasNetwork(get, node, network)) !== false) return [];
      // Report the network as missing only if the guest's current node lists it. Otherwise, the network is
      // merely hidden from this user.
      return (await hasNetwork(get, source, network)) ? [{ node, kind: 'Network', network }] : [];
    }),
  ]);
  return missing.flat();
}

async function checkMachineVersion(
  get: CachedGet,
  node: string,
  machine: string,
): Promise<readonly UnmetRequirement[]> {
  const response = await get(apiPath('nodes', node, 'capabilities', 'qemu', 'machines'));
  if (response.kind !== 'Data' || !matches(machineTypes, response.data)) return [];
  const newest = newestIfTooOld(
    machine,
    response.data.map(({ version }) => version),
  );
  return newest === undefined ? [] : [{ node, kind: 'Machine', machine, newest }];
}

/**
 * Whether a node has a bridge or VNet, or undefined if the node does not respond. A bridge can be requested
 * by name, which needs Sys.Audit. A VNet appears only in the node's interface list, and only if the user has
 * SDN privileges.
 */
async function hasNetwork(get: CachedGet, node: string, network: string): Promise<boolean | undefined> {
  const bridge = await get(apiPath('nodes', node, 'network', network));
  if (bridge.kind !== 'Missing') return bridge.kind === 'Data' || undefined;
  const all = await get(apiPath('nodes', node, 'network'), { type: 'any_bridge' });
  if (all.kind !== 'Data' || !matches(networkInterfaces, all.data)) return undefined;
  return all.data.some(({ iface }) => iface === network);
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
 * Returns the node's newest machine version if it is too old for the VM, and undefined otherwise. PVE makes
 * the same comparison when it starts a VM (docs/development/proxmox-api.md §6.6).
 *
 * @param known The versions that the node's QEMU and qemu-server support, in any order.
 */
function newestIfTooOld(machine: string, known: readonly string[]): string | undefined {
  const newest = known.reduce((found, each) => (compareVersions(each, found) > 0 ? each : found), '0.0');
  const [version = machine] = machine.split('+');
  // Nodes list `+pve` revisions since qemu-server 8.3.9. Before that, only version 4.1 had revisions.
  const listsRevision = version === '4.1' || known.includes(machine);
  const isSupported = compareVersions(version, newest) <= 0 && (version === machine || listsRevision);
  return known.length === 0 || isSupported ? undefined : newest;
}
