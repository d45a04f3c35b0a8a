import { hash } from 'node:crypto';
import { type Cluster, type Guest, onlineNodes } from '../../balancing/model/cluster.ts';
import type { ExaminedGuest, GuestExamination } from '../../balancing/model/guest-examination.ts';
import { groupPairs } from '../../balancing/model/order.ts';
import { exponentialBackoff } from '../../lib/backoff.ts';
import { isRecent } from '../../lib/clock.ts';
import type { GuestOnNode } from '../responses/guest-responses.ts';
import {
  MAX_RESPONSE_BYTES,
  type OpenAccount,
  type Reservation,
  reserveMemory,
} from '../responses/memory-budget.ts';
import { SHORT_TTL_MS } from './response-cache.ts';

/**
 * A guest's latest successful examination, which is the check of its configuration and migration
 * preconditions.
 */
export interface CachedExamination {
  readonly examination: ExaminedGuest;
  /** When the guest was read, in Proxmox time. */
  readonly time: number;
  /** Whether it was read in the background, where some network checks are left out (`GuestToCheck`). */
  readonly isRoutine?: boolean;
  /** When the guest's configuration was last found unchanged since `time`, in Proxmox time. */
  readonly confirmedTime?: number;
}

/** Gets the digest of the configuration that an examination has read. */
type ConfigListener = (digest: string) => void;
type Examine = (onConfig?: ConfigListener) => Promise<GuestExamination>;

/** How often each guest is read again in the background. */
const REFRESH_INTERVAL_MS = 3_600_000;
/** The delay after a failed read. It doubles with each failure, up to the refresh interval. */
const RETRY_DELAY_MS = 60_000;
/** After so many failures in a row, even a plan reads the guest only once in this time. */
const LASTING_FAILURE = { count: 12, retryMs: 900_000 } as const;
/** Background reads draw on a token bucket with this rate and size. */
const GUESTS_PER_SECOND = 1;
const MAX_BURST_GUESTS = 100;
/** How many distinct `allowedNodes` lists are remembered, so that guests with equal lists share one array. */
const MAX_SHARED_LISTS = 256;

interface Entry {
  readonly guest: GuestOnNode;
  readonly fingerprint: string;
  uptimeSeconds: number;
  /** The nodes that were online when the guest was read. The examination covers only these nodes. */
  nodes: ReadonlySet<string>;
  cached: CachedExamination | undefined;
  configDigest?: string | undefined;
  reservation: Reservation | undefined;
  dueTime: number;
  failures: number;
  /** The result of the last read, and its Proxmox time, if it has failed. */
  failure?: { readonly examination: GuestExamination; readonly time: number } | undefined;
}

/**
 * Caches the examinations of a cluster's guests, and refreshes them in the background at a bounded rate
 * (docs/development/decisions/guest-cache.md). The cache has no timer. It gets the current time from calls to
 * `update` and `resume`.
 *
 * @param examineInBackground Never called for two guests concurrently.
 * @param onError Gets the error that has ended a batch of background reads.
 */
export function createExaminationCache(
  examineInBackground: (guest: GuestOnNode, onConfig?: ConfigListener) => Promise<GuestExamination>,
  openAccount?: OpenAccount,
  onError: (error: unknown) => void = () => undefined,
) {
  const entries = new Map<number, Entry>();
  const deduplicate = createListDeduplicator();
  let nodes: ReadonlySet<string> = new Set();
  /** The Proxmox VE version of each node that was online at the last `update`. */
  let versions: ReadonlyMap<string, string> = new Map();
  let now = 0;
  let tokens = MAX_BURST_GUESTS;
  /** The entries that wait for a background read, the most urgent one last. */
  let queue: Entry[] = [];
  let running: Promise<void> | undefined;

  const isCurrent = (entry: Entry) => entries.get(entry.guest.vmid) === entry;
  // Also refresh an entry whose `dueTime` is too far in the future, because the cluster's clock was set back.
  const isDue = ({ dueTime }: Entry) => dueTime <= now || dueTime > now + REFRESH_INTERVAL_MS;

  function advance(time: number): void {
    tokens = Math.min(MAX_BURST_GUESTS, tokens + (Math.max(0, time - now) / 1_000) * GUESTS_PER_SECOND);
    now = time;
  }

  /** Runs one examination and stores its result. The old result survives only a first, routine failure. */
  async function read(entry: Entry, examine: Examine, isRoutine: boolean) {
    const keepsOld = isRoutine && entry.failures === 0;
    const [time, checkedNodes] = [now, nodes];
    let configDigest: string | undefined;
    const examination = await examine((digest) => {
      configDigest = digest;
    });
    if (!isCurrent(entry)) return examination;
    if (examination.kind === 'Examined' || !keepsOld) clear(entry);
    if (examination.kind === 'Examined' && reserve(entry, examination, openAccount)) {
      entry.cached = { examination: deduplicate(examination), time, isRoutine };
      entry.configDigest = configDigest;
      entry.nodes = checkedNodes;
      entry.dueTime = time + (maySoonChange(examination) ? SHORT_TTL_MS : REFRESH_INTERVAL_MS);
      entry.failures = 0;
      entry.failure = undefined;
    } else {
      entry.dueTime = time + exponentialBackoff(entry.failures, RETRY_DELAY_MS, REFRESH_INTERVAL_MS);
      entry.failures += 1;
      entry.failure = examination.kind === 'Examined' ? undefined : { examination, time };
    }
    return examination;
  }

  async function readQueue(): Promise<void> {
    while (tokens >= 1) {
      const entry = queue.pop();
      if (entry === undefined) return;
      if (!isCurrent(entry) || !isDue(entry)) continue;
      tokens -= 1;
      await read(entry, (onConfig) => examineInBackground(entry.guest, onConfig), true);
    }
  }

  function start(): void {
    if (running !== undefined || queue.length === 0) return;
    running = readQueue()
      .catch(onError)
      .finally(() => {
        running = undefined;
      });
  }

  return {
    /** Drops the cached examinations that no longer match the given cluster state. */
    update(cluster: Cluster, time: number): void {
      advance(time);
      const online = onlineNodes(cluster).map(({ name }) => name);
      const coversOnline = (known: ReadonlySet<string>) => online.every((name) => known.has(name));
      if (online.length !== nodes.size || !coversOnline(nodes)) nodes = new Set(online);
      const lastVersions = versions;
      versions = new Map(onlineNodes(cluster).map(({ name, stats }) => [name, stats.pveVersion]));
      // A node that is back counts too, because its peers learn a new version only some seconds after the update.
      const mayBeUpdated = (node: string) =>
        versions.has(node) && versions.get(node) !== lastVersions.get(node);
      const fingerprintOf = fingerprints(cluster);
      const guests = cluster.guests.filter(({ template, node }) => !template && nodes.has(node));
      const obsolete = new Set(entries.values());
      for (const guest of guests) {
        const old = entries.get(guest.vmid);
        const fingerprint = fingerprintOf(guest);
        // A lower uptime means that the guest has restarted, which applies any pending configuration changes.
        const isSame = old?.fingerprint === fingerprint && guest.uptimeSeconds >= old.uptimeSeconds;
        const isOutdated = nodesThatMayBeTooOld(old?.cached?.examination).some(mayBeUpdated);
        if (isSame && !isOutdated && (old.nodes === nodes || coversOnline(old.nodes))) {
          old.uptimeSeconds = guest.uptimeSeconds;
          obsolete.delete(old);
          // Postpone the refresh of a locked guest, because Proxmox would reject its precondition request.
          if (guest.lock !== undefined) old.dueTime = Math.max(old.dueTime, now + RETRY_DELAY_MS);
          if (guest.lock !== undefined) old.failures = 0;
        } else entries.set(guest.vmid, newEntry(guest, fingerprint, nodes));
      }
      for (const entry of obsolete) {
        clear(entry);
        if (isCurrent(entry)) entries.delete(entry.guest.vmid);
      }
    },
    /**
     * Queues the guests that are due for a refresh. If background reads are running, returns a promise that
     * resolves when they stop. The promise never rejects.
     */
    refresh(): Promise<void> | undefined {
      queue = [...entries.values()]
        .filter(isDue)
        .sort((left, right) => right.dueTime - left.dueTime || right.guest.vmid - left.guest.vmid);
      start();
      return running;
    },
    /** Drops these guests' entries. The next `update` lists them again. */
    forget(vmids: Iterable<number>): void {
      for (const vmid of vmids) {
        const entry = entries.get(vmid);
        if (entry) clear(entry);
        entries.delete(vmid);
      }
    },
    /** Continues with the queued guests that the rate limit has held back. */
    resume(time: number): void {
      advance(time);
      start();
    },
    /** Runs an examination that a caller needs now, outside the rate limit, and caches its result. */
    readThrough({ vmid, node }: GuestOnNode, examine: Examine) {
      const entry = entries.get(vmid);
      if (entry?.guest.node !== node) return examine();
      const { failure, failures } = entry;
      const rests =
        failure && failures >= LASTING_FAILURE.count && isRecent(failure.time, now, LASTING_FAILURE.retryMs);
      return rests ? Promise.resolve(failure.examination) : read(entry, examine, false);
    },
    /** Returns the cached examination if the guest's configuration has not changed since. */
    async confirm({ vmid, node }: GuestOnNode, readDigest: () => Promise<string | undefined>) {
      const entry = entries.get(vmid);
      if (entry?.guest.node !== node) return undefined;
      const confirmedTime = now;
      const digest = await readDigest();
      if (!entry.cached || digest === undefined || digest !== entry.configDigest) return undefined;
      entry.cached = { ...entry.cached, confirmedTime };
      return entry.cached.examination;
    },
    examinations(): ReadonlyMap<number, CachedExamination> {
      const found = new Map<number, CachedExamination>();
      for (const [vmid, { cached }] of entries) if (cached) found.set(vmid, cached);
      return found;
    },
  };
}

/** Whether the examination rests on a failed read, or names a storage or a replication job that may soon work again. */
function maySoonChange({ ties, replicaDoubts, storageFaults }: ExaminedGuest): boolean {
  return (
    storageFaults !== undefined ||
    ties?.some(({ harm }) => harm === 'Unread') ||
    replicaDoubts?.some(({ kind }) => kind !== 'Unread') === true
  );
}

/** Returns the nodes that cannot take the guest for a reason that their update may remove. */
function nodesThatMayBeTooOld({ refusals = [], lacks = [] }: Partial<ExaminedGuest> = {}): readonly string[] {
  return [
    ...refusals.filter(({ isOnlyByHa }) => !isOnlyByHa),
    ...lacks.filter(({ kind }) => kind === 'Machine'),
  ].map(({ node }) => node);
}

function newEntry(guest: Guest, fingerprint: string, nodes: ReadonlySet<string>): Entry {
  const { vmid, type, node, uptimeSeconds } = guest;
  const initial = { cached: undefined, reservation: undefined, dueTime: 0, failures: 0 };
  return { guest: { vmid, type, node }, fingerprint, uptimeSeconds, nodes, ...initial };
}

function clear(entry: Entry): void {
  entry.reservation?.close();
  entry.reservation = undefined;
  entry.cached = undefined;
}

/** Reserves memory for an examination. Returns false if the memory budget is exhausted. */
function reserve(entry: Entry, examination: ExaminedGuest, openAccount: OpenAccount | undefined): boolean {
  entry.reservation = reserveMemory(openAccount, JSON.stringify(examination).length, MAX_RESPONSE_BYTES);
  return entry.reservation !== undefined;
}

/**
 * Returns a function that computes a guest's fingerprint. If the fingerprint changes, the guest must be
 * examined again. The fingerprint includes the nodes of guests that share an HA rule with this guest, because
 * their placement affects which targets Proxmox allows.
 */
function fingerprints({ ha }: Cluster): (guest: Guest) => string {
  const nodeByVmid = new Map(ha.services.map(({ vmid, node }) => [vmid, node]));
  const rules = groupPairs(
    ha.rules.flatMap((rule) => {
      const parts =
        rule.kind === 'NodeAffinity'
          ? rule.nodes.map(({ name, priority }) => `${name}:${priority}:${rule.strict}`)
          : rule.vmids.map((vmid) => `${vmid}:${nodeByVmid.get(vmid)}`);
      const digest = hash('sha256', `${rule.affinity} ${parts.sort().join()}`, 'base64');
      return rule.vmids.map((vmid) => [vmid, digest] as const);
    }),
  );
  return ({ vmid, type, name, node, status, pool, tags, cpuCount, ha: service }) =>
    [
      type,
      name,
      node,
      status,
      pool,
      tags,
      cpuCount,
      service !== undefined,
      rules.get(vmid)?.toSorted(),
    ].join();
}

/** Returns a function that copies an examination and deduplicates its list of allowed nodes. */
function createListDeduplicator(): (examination: ExaminedGuest) => ExaminedGuest {
  const lists = new Map<string, WeakRef<readonly string[]>>();
  return (examination) => {
    // Make a deep copy. In V8, a substring keeps its source string alive, here the guest's whole
    // configuration.
    const copy = structuredClone(examination);
    if (copy.allowedNodes === undefined) return copy;
    const key = hash('sha256', JSON.stringify(copy.allowedNodes), 'base64');
    const allowedNodes = lists.get(key)?.deref() ?? copy.allowedNodes;
    if (lists.size >= MAX_SHARED_LISTS) lists.clear();
    lists.set(key, new WeakRef(allowedNodes));
    return { ...copy, allowedNodes };
  };
}
