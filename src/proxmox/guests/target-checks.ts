import { type Cluster, onlineNodes } from '../../balancing/model/cluster.ts';
import type { ExaminedGuest, NodeTie } from '../../balancing/model/guest-examination.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { type GuestConfig, networksOf } from '../responses/guest-responses.ts';
import type { OpenAccount } from '../responses/memory-budget.ts';
import type { ProxmoxReader } from '../responses/reader.ts';
import type { GuestToExamine } from './guest.ts';
import { createResponseCache, LONG_TTL_MS, SHORT_TTL_MS } from './response-cache.ts';
import { createRequirementChecks } from './start-requirements.ts';
import { backupTies } from './ties/backup-jobs.ts';
import { keysOf } from './ties/guest-options.ts';
import { createKnownOutages } from './ties/known-outages.ts';
import { networkTies } from './ties/local-networks.ts';
import { snippetTies } from './ties/snippets.ts';
import type { TieContext } from './ties/tie-context.ts';

/**
 * How long the list of backup jobs is cached, so that one request serves all guests in a policy evaluation.
 */
const MAX_BACKUP_JOBS_AGE_MS = 60_000;
/**
 * The maximum age of a cached response in the preflight check right before a migration. One second is the
 * resolution of Proxmox's timestamps.
 */
const MAX_PREFLIGHT_AGE_MS = 1_000;

export type TargetChecks = ReturnType<typeof createTargetChecks>;

/** Compares what a guest needs with what the other nodes have. All guests share one response cache. */
export function createTargetChecks(reader: ProxmoxReader, openAccount?: OpenAccount) {
  const responses = createResponseCache(reader, openAccount);
  const requirementChecks = createRequirementChecks(responses);
  const knownOutages = createKnownOutages();
  let nodes: readonly string[] = [];
  let storages: TieContext['storages'] = new Map();
  let pools: ReadonlyMap<number, string> = new Map();

  async function findTies(guest: GuestToExamine, config: GuestConfig, now: number, signal: AbortSignal) {
    const targets = nodes.filter((name) => name !== guest.node);
    if (targets.length === 0) return [];
    const isForPreflight = (node: string | undefined) =>
      guest.target !== undefined && [undefined, guest.node, guest.target].includes(node);
    const failedNodes = new Set<string>();
    const context = (maxAgeMs: number): TieContext => ({
      ...{ guest: { ...guest, pool: pools.get(guest.vmid) }, config, targets, storages },
      cached: responses.reader({
        now,
        maxAgeMs: (node) => (isForPreflight(node) ? MAX_PREFLIGHT_AGE_MS : maxAgeMs),
        signal,
        onFailed: (node) => failedNodes.add(node ?? guest.node),
      }),
    });
    // A tie is a dependency of the guest on its node. If cached data shows a tie, check again with recent
    // data, so that a user's fix does not take an hour to be noticed.
    const confirmed = async (find: typeof snippetTies) =>
      (await find(context(LONG_TTL_MS))).length === 0 ? [] : await find(context(SHORT_TTL_MS));
    const ties = await Promise.all([
      confirmed(networkTies),
      confirmed(snippetTies),
      backupTies(context(MAX_BACKUP_JOBS_AGE_MS)),
    ]);
    const hasFailed = (target: string) => failedNodes.has(target) || failedNodes.has(guest.node);
    return [
      ...knownOutages.merge(guest, ties.flat(), hasFailed),
      ...hostResourceTies(keysOf(guest.type, config, 'HostResource'), targets),
    ];
  }

  return {
    /** Sets the cluster whose online nodes are checked from now on. */
    setCluster(cluster: Cluster): void {
      nodes = onlineNodes(cluster).map(({ name }) => name);
      storages = new Map(
        cluster.storages.map(({ name, shared, nodes }) => [name, { name, shared, nodes: new Set(nodes) }]),
      );
      pools = new Map(cluster.guests.flatMap(({ vmid, pool }) => (pool === undefined ? [] : [[vmid, pool]])));
      requirementChecks.setNodes(nodes);
      knownOutages.retain(cluster.guests);
    },
    async check(
      guest: GuestToExamine,
      { config, machine, proxmoxTime }: GuestFacts,
      signal: AbortSignal,
    ): Promise<Pick<ExaminedGuest, 'lacks' | 'ties' | 'unverifiedNodes'>> {
      const needs = { node: guest.node, target: guest.target, machine, networks: networksOf(config) };
      const [ties, lacks] = await Promise.all([
        findTies(guest, config, proxmoxTime, signal),
        requirementChecks.find(needs, proxmoxTime, signal),
      ]);
      const unverifiedNodes = await requirementChecks.findUnverified(needs, proxmoxTime, signal);
      return {
        lacks,
        ...(ties.length > 0 && { ties }),
        ...(unverifiedNodes.length > 0 && { unverifiedNodes }),
      };
    },
  };
}

interface GuestFacts {
  readonly config: GuestConfig;
  /** The version of a VM's machine type. */
  readonly machine: string | undefined;
  readonly proxmoxTime: number;
}

/**
 * Returns a tie (a dependency on the current node) for guest options that name host files or devices. Its
 * harm is only `Possible`, because no API shows whether another node has those files or devices.
 */
function hostResourceTies(keys: readonly string[], nodes: readonly string[]): readonly NodeTie[] {
  const detail = `it relies on its node's setup (${abbreviateList(keys)}), which the target may lack`;
  return keys.length === 0 ? [] : [{ kind: 'HostResource', harm: 'Possible', detail, nodes }];
}
