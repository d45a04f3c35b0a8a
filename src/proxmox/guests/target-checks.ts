import { type Cluster, onlineNodes } from '../../balancing/model/cluster.ts';
import type { ExaminedGuest, GuestVolume, NodeTie } from '../../balancing/model/guest-examination.ts';
import { partition } from '../../lib/collections.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import type { GuestConfig } from '../responses/guest-responses.ts';
import type { OpenAccount } from '../responses/memory-budget.ts';
import type { ProxmoxReader } from '../responses/reader.ts';
import {
  configRequest,
  type DepartureQuestion,
  examineDeparture,
  type Layout,
  layoutOf,
} from './departure.ts';
import { checkNetworks } from './networks/check-networks.ts';
import { cardsOf } from './networks/network-card.ts';
import { findReplicaDoubts } from './replication-state.ts';
import { CLUSTER, createResponseCache, LONG_TTL_MS, PRESENT_AGE_MS, SHORT_TTL_MS } from './response-cache.ts';
import { findMountedStorages } from './shared-mounts.ts';
import { findTooOldNodes } from './start-requirements.ts';
import { findStorageFaults } from './storage-faults.ts';
import { backupTies } from './ties/backup-jobs.ts';
import { keysOf } from './ties/guest-options.ts';
import { createKnownOutages } from './ties/known-outages.ts';
import { snippetTies } from './ties/snippets.ts';
import type { GuestToCheck, TieContext } from './ties/tie-context.ts';
import { toolTies } from './ties/tool-marks.ts';

/**
 * How long backup jobs, a node's replication jobs and the storages' configuration are cached, so that one request
 * serves all guests in a policy evaluation.
 */
const MAX_JOBS_AGE_MS = 60_000;

export type TargetChecks = ReturnType<typeof createTargetChecks>;

/** Compares what a guest needs with what the other nodes have. All guests share one response cache. */
export function createTargetChecks(reader: ProxmoxReader, openAccount?: OpenAccount) {
  const responses = createResponseCache(reader, openAccount);
  const knownOutages = createKnownOutages();
  let nodes: ReadonlySet<string> = new Set();
  /** The Proxmox VE version of each node that guests may leave. */
  let versions: ReadonlyMap<string, string | undefined> = new Map();
  let storages: TieContext['storages'] = new Map();
  let zoneStatuses: TieContext['zoneStatuses'] = new Map();
  let replicationTargets: ReadonlyMap<number, readonly string[]> = new Map();
  let pools: ReadonlyMap<number, string> = new Map();
  let layout: Layout = { guests: [], storages: [] };

  async function check(
    guest: GuestToCheck,
    { config, machine, volumes = [], allowedNodes, deletedStorage, proxmoxTime: now }: GuestFacts,
    signal: AbortSignal,
  ): Promise<Findings> {
    // Where guests have local disks, a departure needs the configurations of their neighbours.
    if (!guest.isRoutine && volumes.some(({ storage = '' }) => storages.get(storage)?.shared === false))
      responses.remember(...configRequest(guest, guest.type === 'qemu' ? 'Current' : 'Pending'), config, now);
    const targets = [...nodes].filter((name) => name !== guest.node);
    // The migration may rest on an older inventory, in which its target was online.
    if (guest.target !== undefined && !nodes.has(guest.target)) targets.push(guest.target);
    if (targets.length === 0) return { lacks: [] };
    const failedNodes = new Set<string>();
    const isShared = (node: string) => node === CLUSTER || node === guest.node;
    /** `maxAgeMs` applies to the responses of the cluster, the guest's node, and these targets. */
    const context = (maxAgeMs: number, ofTargets: ReadonlySet<string> = new Set()): TieContext => ({
      guest: { ...guest, pool: pools.get(guest.vmid) },
      config,
      targets,
      storages,
      zoneStatuses,
      cached: responses.reader({
        now,
        maxAgeMs(node) {
          const isForPreflight = guest.target !== undefined && (isShared(node) || node === guest.target);
          if (isForPreflight) return PRESENT_AGE_MS;
          return isShared(node) || ofTargets.has(node) ? maxAgeMs : LONG_TTL_MS;
        },
        signal,
        onFailed: (node) => failedNodes.add(isShared(node) ? guest.node : node),
      }),
    });
    /** Repeats a check with recent data if cached data shows a problem, so that a fix is noticed in minutes. */
    async function confirmed<T>(
      find: (context: TieContext) => Promise<T>,
      doubtfulOf: (found: T) => readonly string[],
    ) {
      const found = await find(context(LONG_TTL_MS));
      const doubtful = new Set(doubtfulOf(found));
      return doubtful.size === 0 ? found : await find(context(SHORT_TTL_MS, doubtful));
    }
    const cards = cardsOf(guest.type, config, versions.get(guest.node) ?? '');
    const readerFor = (maxAgeMs: number) => responses.reader({ now, maxAgeMs: () => maxAgeMs, signal });
    const [networks, snippets, backups, tooOld, replicaDoubts, storageFaults, mounts] = await Promise.all([
      confirmed(
        (each) => checkNetworks(cards, each),
        ({ lacks, ties }) => [...lacks.map(({ node }) => node), ...ties.flatMap((tie) => tie.nodes)],
      ),
      confirmed(snippetTies, (ties) => (ties.length === 0 ? [] : targets)),
      backupTies(context(MAX_JOBS_AGE_MS)),
      machine === undefined ? [] : findTooOldNodes(machine, targets, guest.target, readerFor),
      findReplicaDoubts(guest, replicationTargets.get(guest.vmid) ?? [], readerFor(MAX_JOBS_AGE_MS)),
      findStorageFaults(volumes, deletedStorage, {
        guest,
        allowedNodes,
        storages,
        cached: readerFor(guest.target === undefined ? MAX_JOBS_AGE_MS : PRESENT_AGE_MS),
      }),
      findMountedStorages(config, {
        ...context(LONG_TTL_MS),
        cached: readerFor(guest.target === undefined ? LONG_TTL_MS : PRESENT_AGE_MS),
      }),
    ]);
    const { unverifiedNodes } = networks;
    const hasFailed = (target: string) => failedNodes.has(target) || failedNodes.has(guest.node);
    const found = { ...networks, ties: [...networks.ties, ...snippets, ...backups] };
    const known = knownOutages.merge(guest, found, hasFailed);
    const ties = [
      ...toolTies(guest.type, config, targets),
      ...known.ties,
      ...hostResourceTies(keysOf(guest.type, config, 'HostResource'), targets),
    ];
    return {
      // A network comes first, because the failover check is certain of it, but not of a machine version.
      lacks: [...known.lacks, ...tooOld],
      ...(ties.length > 0 && { ties }),
      ...(unverifiedNodes.length > 0 && { unverifiedNodes }),
      ...(replicaDoubts.length > 0 && { replicaDoubts }),
      ...(storageFaults.length > 0 && { storageFaults }),
      ...(mounts.length > 0 && { volumes: [...volumes, ...mounts] }),
    };
  }

  return {
    /** Sets the cluster whose online nodes are checked from now on. */
    setCluster(cluster: Cluster): void {
      nodes = new Set(onlineNodes(cluster).map(({ name }) => name));
      versions = new Map(cluster.nodes.map(({ name, stats }) => [name, stats?.pveVersion]));
      storages = new Map(
        cluster.storages.map(({ name, shared, nodes }) => [name, { name, shared, nodes: new Set(nodes) }]),
      );
      zoneStatuses = new Map(
        cluster.zones?.map(({ name, statuses }) => [
          name,
          new Map(statuses.map(({ node, status }) => [node, status])),
        ]),
      );
      pools = new Map(cluster.guests.flatMap(({ vmid, pool }) => (pool === undefined ? [] : [[vmid, pool]])));
      replicationTargets = new Map(
        cluster.guests.flatMap(({ vmid, replicationTargets: all }) => (all ? [[vmid, all]] : [])),
      );
      knownOutages.retain(cluster.guests);
      layout = layoutOf(cluster);
    },
    check,
    forget: responses.clear,
    examineDeparture: (departure: DepartureQuestion, signal: AbortSignal) =>
      examineDeparture(departure, layout, (maxAgeMs) =>
        responses.reader({ now: departure.now, maxAgeMs: () => maxAgeMs, signal }),
      ),
  };
}

type Findings = Pick<
  ExaminedGuest,
  'lacks' | 'ties' | 'unverifiedNodes' | 'replicaDoubts' | 'storageFaults'
> &
  Partial<Pick<ExaminedGuest, 'volumes'>>;

interface GuestFacts {
  readonly volumes?: readonly GuestVolume[];
  readonly allowedNodes?: readonly string[] | undefined;
  /** The storage that Proxmox has called missing when it was asked for a VM's preconditions. */
  readonly deletedStorage?: string | undefined;
  readonly config: GuestConfig;
  /** The version of a VM's machine type. */
  readonly machine: string | undefined;
  readonly proxmoxTime: number;
}

/**
 * Returns the ties for guest options that name files, devices or CPUs of the host. No API shows whether another node
 * has those files or devices, so the harm is only `Possible`. Whether a node has a VM's pinned CPUs is known, and is
 * part of the VM's hardware requirements.
 */
function hostResourceTies(keys: readonly string[], nodes: readonly string[]): readonly NodeTie[] {
  const [pinning, others] = partition(keys, (key) => key === 'affinity');
  const tiesFor = (found: readonly string[], harm: NodeTie['harm'], risk: string): readonly NodeTie[] => {
    const detail = `it relies on its node's setup (${abbreviateList(found)}), ${risk}`;
    return found.length === 0 ? [] : [{ kind: 'HostResource', harm, detail, nodes }];
  };
  return [
    ...tiesFor(others, 'Possible', 'which the target may lack'),
    ...tiesFor(pinning, 'Slowdown', 'and may share its pinned CPUs with another guest on the target'),
  ];
}
