import type { PveClusterStatus } from '../../api/generated/pve-cluster.ts';
import { CLUSTER_LIMITS } from '../../api/generated/status-limits.ts';
import { hasEmergencyStop, isDraft, isStopped, resumedUids } from '../../api/suspension.ts';
import { type NamespacedName, objectKey } from '../../kubernetes/client/kubernetes-object.ts';
import type { ObjectChange } from '../../kubernetes/runtime/reflector.ts';
import { persistStatusChange, statusEquals } from '../../kubernetes/runtime/status-writer.ts';
import { DAY_MS } from '../../lib/duration.ts';
import { isManagedByTool } from '../../resources/deployment-tools.ts';
import {
  FIELD_MANAGER,
  PVE_CLUSTERS,
  type StoredCluster,
  type StoredMaintenance,
  type StoredPolicy,
} from '../../resources/kinds.ts';
import { fitStatus, type RecordServices } from '../../resources/status-record.ts';
import { type Suspension, suspensionOf } from '../../resources/suspension-status.ts';

/**
 * Remembers stops, so that an object that a GitOps tool creates again inherits the stop of the deleted one. The
 * PveCluster's `status.stops` has them for later processes (docs/development/decisions/emergency-stop.md).
 */
export type StopKeeper = ReturnType<typeof createStopKeeper>;

type Stoppable = StoredPolicy | StoredMaintenance;
type Named = { readonly kind: string; readonly metadata: NamespacedName };
type Stop = NonNullable<PveClusterStatus['stops']>[number];

interface StoppableCache {
  get(key: string): Stoppable | undefined;
  list(): readonly Stoppable[];
  onChange(handler: (change: ObjectChange<Stoppable>) => void): void;
}

interface Caches {
  readonly clusters: {
    list(): readonly StoredCluster[];
    onChange(handler: (change: ObjectChange<StoredCluster>) => void): void;
  };
  readonly policies: StoppableCache;
  readonly maintenances: StoppableCache;
}

/** Bounds the memory that the stops of deleted objects take. Older ones are still found in `status.stops`. */
const MAX_KNOWN_STOPS = 1_000;
/** A tool creates an object again within this time. A later object of the same name is new work. */
const RECREATION_MS = DAY_MS;

export function createStopKeeper({ client, clock, random }: RecordServices, caches: Caches) {
  /** What this process has seen, which outranks the cached PveClusters and outlasts their deletion. */
  const known = new Map<string, Stop | 'Ended'>();
  /** When this process first missed the object of a known stop, on the monotonic clock. */
  const missingSince = new WeakMap<Stop, number>();
  const keyOf = (object: Named) => `${object.kind}/${objectKey(object)}`;
  const keyIn = (namespace: string, { kind, name }: Stop) => keyOf({ kind, metadata: { namespace, name } });
  const isDeleted = (namespace: string, { kind, name }: Stop) =>
    !(kind === 'BalancePolicy' ? caches.policies : caches.maintenances).get(`${namespace}/${name}`);

  /** The new object may refer to another PveCluster than the deleted one. */
  const clustersBeside = ({ metadata }: Stoppable) =>
    caches.clusters.list().filter((cluster) => cluster.metadata.namespace === metadata.namespace);

  function recordedStop(object: Stoppable): Stop | undefined {
    const stored = () => clustersBeside(object).flatMap(({ status }) => status?.stops ?? []);
    const stop = known.get(keyOf(object)) ?? stored().find((each) => isFor(each, object));
    return stop === 'Ended' ? undefined : stop;
  }

  function lastStop(object: Stoppable): Stop | undefined {
    const stop = recordedStop(object);
    return stop && afterResume(stop, clustersBeside(object));
  }

  function remember(object: Stoppable, stop: Stop | undefined): void {
    if (stop || recordedStop(object)) setKnown(keyOf(object), stop ?? 'Ended');
  }

  function setKnown(key: string, stop: Stop | 'Ended'): void {
    known.set(key, stop);
    const [oldest = ''] = known.keys();
    if (known.size > MAX_KNOWN_STOPS) known.delete(oldest);
  }

  /** A user may stop or resume an object, and delete it before the next reconcile. */
  function rememberDeleted({ kind, object }: ObjectChange<Stoppable>): void {
    if (kind !== 'Deleted') return;
    if (isStopped(object) || object.status?.suspension?.cause === 'Stop')
      remember(object, stopOf(object, suspensionOf(object, clock.now())));
  }

  /** An earlier process may have stored stops, which a deleted PveCluster would take along. */
  function rememberStored({ metadata, status }: StoredCluster): void {
    for (const stop of status?.stops ?? []) {
      const key = keyIn(metadata.namespace, stop);
      if (!known.has(key)) setKnown(key, stop);
    }
  }

  /** Whether the namespace has objects, and no stop holds any of them, not even one that it has yet to inherit. */
  function isAtWork(namespace: string): boolean {
    const objects = [...caches.policies.list(), ...caches.maintenances.list()].filter(
      (object) => object.metadata.namespace === namespace && !isDraft(object),
    );
    const isHeld = (object: Stoppable) => {
      const stop = lastStop(object);
      return hasEmergencyStop(object) || (stop !== undefined && stop.stoppedBy !== 'suspend');
    };
    return objects.length > 0 && !objects.some(isHeld);
  }

  /** Replaces the object's entry. In a full list, the oldest stop of a deleted object gives way. */
  function stopsAfter({ status, metadata }: StoredCluster, object: Stoppable, stop: Stop | undefined) {
    const stops = status?.stops ?? [];
    const index = stops.findIndex((each) => isFor(each, object));
    if (index >= 0) return stop ? stops.with(index, stop) : stops.toSpliced(index, 1);
    if (!stop) return stops;
    if (stops.length < CLUSTER_LIMITS.stops) return [...stops, stop];
    const deleted = stops.findIndex((each) => isDeleted(metadata.namespace, each));
    return deleted < 0 ? stops : [...stops.toSpliced(deleted, 1), stop];
  }

  async function store(
    cluster: StoredCluster,
    object: Stoppable,
    stop: Stop | undefined,
    signal: AbortSignal,
  ) {
    if (statusEquals(stopsAfter(cluster, object, stop), cluster.status?.stops ?? [])) return;
    await persistStatusChange({
      client,
      clock,
      random,
      signal,
      object: cluster,
      kind: PVE_CLUSTERS,
      fieldManager: FIELD_MANAGER,
      change(current) {
        const { stops: _, ...status } = current.status ?? {};
        const stops = stopsAfter(current, object, stop);
        return fitStatus(PVE_CLUSTERS, { ...status, ...(stops.length > 0 && { stops }) });
      },
    });
  }

  caches.clusters.onChange(({ kind, object }) => kind === 'Deleted' && rememberStored(object));
  caches.policies.onChange(rememberDeleted);
  caches.maintenances.onChange(rememberDeleted);

  return {
    /**
     * Ends the stops of deleted objects that `resume --all` has named, or that have outlasted the stop of their
     * namespace. Returns the stops that the PveCluster has to store. A new PveCluster takes over the remaining ones,
     * so that `resume --all` and a later process find them.
     */
    expireStops(cluster: StoredCluster): Stop[] {
      const { namespace } = cluster.metadata;
      const storedStops = cluster.status?.stops ?? [];
      const storedEntries = storedStops.map((stop) => [keyIn(namespace, stop), stop] as const);
      const stopsOfDeleted = [...new Map([...storedEntries, ...known])].flatMap(([key, stop]) => {
        if (stop === 'Ended' || key !== keyIn(namespace, stop) || !isDeleted(namespace, stop)) return [];
        const since = missingSince.get(stop) ?? clock.monotonic();
        const isOutlived = clock.monotonic() - since >= RECREATION_MS && isAtWork(namespace);
        const rest = isOutlived ? undefined : afterResume(stop, [cluster]);
        if (rest) missingSince.set(rest, since);
        setKnown(key, rest ?? 'Ended');
        return rest ?? [];
      });
      const stopsOfLive = storedStops.filter((stop) => !isDeleted(namespace, stop));
      return [...stopsOfDeleted, ...stopsOfLive].slice(-CLUSTER_LIMITS.stops);
    },
    /** Returns the object's suspension, including a stop that it inherits now, once the PveCluster has that stop. */
    async keep(object: Stoppable, signal: AbortSignal): Promise<Suspension | undefined> {
      const canReturn = isManagedByTool(object);
      const last = canReturn ? lastStop(object) : undefined;
      const isSuccessor = last !== undefined && last.uid !== object.metadata.uid;
      const inherited = isSuccessor ? inheritedSuspension(last) : undefined;
      const suspension = suspensionOf(object, clock.now(), inherited);
      const stop = canReturn ? stopOf(object, suspension) : undefined;
      remember(object, stop);
      for (const cluster of clustersBeside(object)) {
        const isOwn = cluster.metadata.name === object.spec.clusterRef.name;
        await store(cluster, object, isOwn ? stop : undefined, signal);
      }
      return suspension;
    },
  };
}

/** Returns what `resume --all` has left of a deleted object's stop. It keeps a suspension. */
function afterResume(stop: Stop, clusters: readonly StoredCluster[]): Stop | undefined {
  if (!clusters.flatMap(resumedUids).includes(stop.uid)) return stop;
  return stop.stoppedBy && { ...stop, stoppedBy: 'suspend' };
}

function isFor({ kind, name }: Stop, object: Stoppable): boolean {
  return kind === object.kind && name === object.metadata.name;
}

/** An inherited stop keeps the UID of the deleted object, so that it is inherited again if the status is wiped. */
function stopOf({ kind, metadata }: Stoppable, suspension: Suspension | undefined): Stop | undefined {
  if (suspension?.cause !== 'Stop') return undefined;
  return {
    kind,
    name: metadata.name,
    uid: suspension.inheritedFrom ?? metadata.uid,
    since: suspension.since,
    ...(suspension.stoppedBy && { stoppedBy: suspension.stoppedBy }),
  };
}

/** Returns what `suspensionOf` needs to know about the stop of a deleted object. */
function inheritedSuspension({ uid, since, stoppedBy }: Stop): Suspension {
  return { cause: 'Stop', since, message: '', inheritedFrom: uid, ...(stoppedBy && { stoppedBy }) };
}
