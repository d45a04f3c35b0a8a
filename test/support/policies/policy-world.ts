import type { ApiClient } from '../../../src/kubernetes/client/api-client.ts';
import { objectKey } from '../../../src/kubernetes/client/kubernetes-object.ts';
import type { ObjectEvent } from '../../../src/kubernetes/events/event-recorder.ts';
import type { ReconcileResult } from '../../../src/kubernetes/runtime/controller.ts';
import { createWorkQueue } from '../../../src/kubernetes/runtime/work-queue.ts';
import { OperatorError } from '../../../src/lib/errors.ts';
import { type Leadership, SOLE_LEADERSHIP } from '../../../src/migrations/migration-context.ts';
import { createPolicyController } from '../../../src/operator/controllers/balance-policy/controller.ts';
import { createGuestWatchController } from '../../../src/operator/controllers/guest-watch/controller.ts';
import {
  createKubernetesNodesController,
  SWEEP_KEY,
} from '../../../src/operator/controllers/kubernetes-nodes/controller.ts';
import { createMaintenanceController } from '../../../src/operator/controllers/node-maintenance/controller.ts';
import type { Controller } from '../../../src/operator/controllers/shared/manager.ts';
import { createServices, type Services } from '../../../src/operator/controllers/shared/services.ts';
import type { ClusterState } from '../../../src/operator/coordination/cluster-directory.ts';
import type { KnownNodes } from '../../../src/operator/kubernetes-nodes/discovery/find-nodes.ts';
import { createCheckpointStore } from '../../../src/operator/maintenance-lifecycle/checkpoint-store.ts';
import type { Planner } from '../../../src/plan-worker/planner.ts';
import type { ProxmoxCluster } from '../../../src/proxmox/proxmox-cluster.ts';
import type { StoredCluster, StoredMaintenance, StoredPolicy } from '../../../src/resources/kinds.ts';
import { createRecordingLogger, type RecordingLogger } from '../commands/recording-logger.ts';
import { createStatusJudge } from '../crds/crd-status.ts';
import { createFakeApiClient, type FakeApiClient, type FakeObject } from '../kubernetes/fake-api-client.ts';
import { cacheOf } from '../kubernetes/instant-cache.ts';
import {
  createFakeProxmoxCluster,
  type FakeProxmoxCluster,
} from '../proxmox-cluster/fake-proxmox-cluster.ts';
import { equalCluster, SKEWED_NODES, skewedCluster } from '../proxmox-cluster/skewed-cluster.ts';
import { drive } from '../virtual-time/drive.ts';
import { createPausableClock } from '../virtual-time/pausable-clock.ts';
import { createVirtualClock, type VirtualClock } from '../virtual-time/virtual-clock.ts';
import { appliedPolicy, type PolicyChange } from './applied-policy.ts';
import { type KubernetesSettings, OWN_POD, openOtherCluster } from './discover-nodes.ts';
import { skippingIdlePolls } from './idle-polls.ts';
import { type CrashPoint, createKillableCalls, type KillableProcess } from './killable-calls.ts';
import { createMaintenanceObjects, keyOf, type MaintenanceObjects, namesOf } from './maintenance-objects.ts';
import { CHECKPOINTS, checkpointData, createOwnNamespace } from './own-namespace.ts';
import { PROXMOX_CALLS } from './proxmox-calls.ts';
import { createReconcileQueue, rethrowingBugs } from './reconcile-queue.ts';
import { cachingPlanner } from './remembering-planner.ts';
import { requestViolations } from './request-violations.ts';

export interface RecordedEvent extends ObjectEvent {
  readonly object: string;
}

/**
 * An in-memory API server and Proxmox cluster, with an operator that can be killed and restarted. Policies
 * are reconciled on requeue or on change, in virtual time.
 */
export interface PolicyWorld extends MaintenanceObjects, KubernetesSettings {
  readonly clock: VirtualClock;
  readonly api: FakeApiClient;
  /** The API server's part with the operator's own namespace and checkpoints. */
  readonly ownApi: FakeApiClient;
  readonly proxmox: FakeProxmoxCluster;
  readonly logger: RecordingLogger;
  readonly events: readonly RecordedEvent[];
  /** Any POST without a stored intent, second open migration of a guest, or status that the CRD rejects. */
  readonly violations: readonly string[];
  /** Calls of the API server and of Proxmox since the world began. */
  readonly ioCalls: number;
  readonly ioWrites: ReadonlySet<number>;
  readonly reconciles: number;
  /** The PveClusters that policies wanted probed again, in order. */
  readonly doubts: readonly string[];
  policy(name?: string): StoredPolicy;
  /** Creates the policy or changes it, as `kubectl apply` would. */
  apply(name?: string, change?: PolicyChange): void;
  wipeStatus(name?: string): void;
  editStatus(name: string, change: (status: NonNullable<StoredPolicy['status']>) => object): void;
  remove(name?: string): void;
  /** Marks the policy as deleted while another client's finalizer holds it. */
  markDeleted(name?: string): void;
  /** Sets the probe's result, which is Ready by default. Undefined means that no probe has finished. */
  setCluster(state: ClusterState | 'Ready' | undefined, name?: string): void;
  readyCluster(name?: string): ClusterState & { readonly kind: 'Ready' };
  putCluster(
    name?: string,
    metadata?: { readonly generation?: number; readonly deletionTimestamp?: string },
  ): void;
  removeCluster(name?: string): void;
  leadership: Leadership;
  /** From now on, the operator looks for guests that are Kubernetes nodes. */
  lookForNodes(cluster?: string): void;
  /** What is known of guests that are Kubernetes nodes. */
  readonly kubernetesNodes: KnownNodes;
  /** Whether the operator works in some namespaces only. */
  isNamespaced: boolean;
  planner: Planner;
  /** Overrides the cached policies, to simulate a stale cache. */
  cachedPolicies: (() => readonly StoredPolicy[]) | undefined;
  enqueue(name?: string): void;
  /** Sets the operator's wall clock forward or back. */
  leapWall(milliseconds: number): void;
  /** Restarts the operator, which loses its in-memory state. */
  restart(): void;
  /** Has the operator read its checkpoints' ConfigMap, as it does twice a minute. */
  syncCheckpoints(): void;
  /** What the operator does after its last reconcile, if it gets SIGTERM. */
  shutDown(): Promise<void>;
  /** What the operator does after its first probe of the cluster. */
  adoptOrphan(): Promise<void>;
  crashAt(point: CrashPoint): void;
  /** Advances time until `done`, for at most `milliseconds`. Returns whether it was reached, and throws bugs. */
  run(milliseconds: number, done?: () => boolean): Promise<boolean>;
}

interface Process extends KillableProcess {
  readonly services: Services;
  readonly controllers: Readonly<Record<'policies' | 'maintenances' | 'nodes' | 'watch', Controller>>;
}

const NAMESPACE = 'lab';
/** The prefix of maintenance keys in the queue, because a policy may have the same name. */
const MAINTENANCE = 'NodeMaintenance ';
const NODES = 'KubernetesNodes ';
const WATCH = 'GuestWatch ';
const SYNC = 'Checkpoints';

/**
 * @param equalNodes The number of equal nodes to use instead of the skewed cluster.
 * @param other Another Kubernetes cluster's world, which shares the Proxmox cluster and the clock. The worlds
 *   run in turn.
 */
export function createPolicyWorld(equalNodes?: number, guestsEach = 12, other?: PolicyWorld): PolicyWorld {
  const clock = other?.clock ?? createVirtualClock();
  const operatorClock = createPausableClock(clock);
  const api = createFakeApiClient(other && 'other');
  const ownApi = createOwnNamespace();
  const proxmox = other?.proxmox ?? createFakeProxmoxCluster(clock, SKEWED_NODES.slice(0, equalNodes));
  const bugs: unknown[] = [];
  const logger = createRecordingLogger((bug) => bugs.push(bug));
  const events: RecordedEvent[] = [];
  const violations: string[] = [];
  const doubts: string[] = [];
  const queue = createReconcileQueue(clock);
  const calls = createKillableCalls();
  const states = new Map<string, ClusterState>();
  const newProblemsOf = createStatusJudge();
  let started: Process | undefined;
  let reconciles = 0;
  let late = new AbortController();

  if (!other) {
    if (equalNodes === undefined) skewedCluster(proxmox);
    else equalCluster(proxmox, equalNodes, guestsEach);
    proxmox.onStart = (request) => {
      const all = [...policies(), ...maintenances()];
      violations.push(...requestViolations(request, all, proxmox));
    };
  }

  function policies(): readonly StoredPolicy[] {
    return api.all<StoredPolicy>('BalancePolicy');
  }

  function maintenances(): readonly StoredMaintenance[] {
    return api.all<StoredMaintenance>('NodeMaintenance');
  }

  function policy(name = 'lab'): StoredPolicy {
    const found = api.read<StoredPolicy>('BalancePolicy', `${NAMESPACE}/${name}`);
    if (!found) throw new Error(`there is no policy '${name}'`);
    return found;
  }

  /** Returns the operator's process. It starts at first use, so that a test can choose its settings. */
  function running(): Process {
    started ??= start();
    return started;
  }

  /** Wires the real controllers. The world replaces only their caches, queues and outputs. */
  function start(): Process {
    const self = () => process;
    const ownClient = calls.mortal<ApiClient>(ownApi, ['get', 'patch'], self);
    const { evictsPodsFor, nodeLabels, ownPod = OWN_POD } = world;
    const { signal } = new AbortController();
    const services: Services = {
      ...createServices(
        {
          ...{ evictsPodsFor, nodeLabels, ownPod, logger, signal, graceSignal: signal },
          client: calls.mortal<ApiClient>(api, ['get', 'list', 'applyStatus', 'patch', 'evict'], self),
          clock: operatorClock,
          random: () => 0.5,
          instance: ownPod.name,
          elector: { isCertain: () => world.leadership.isCertain() },
          namespaces: [],
          openProxmox: () => proxmox,
          openKubernetes: ({ server }) => openOtherCluster(world, server),
          planner: { compute: (...wanted) => world.planner.compute(...wanted) },
        },
        {
          clusters: cacheOf(api, 'PveCluster'),
          policies: {
            ...cacheOf<StoredPolicy>(api, 'BalancePolicy'),
            list: () => world.cachedPolicies?.() ?? policies(),
          },
          maintenances: cacheOf(api, 'NodeMaintenance'),
        },
        createCheckpointStore({ client: ownClient, checkpointConfigMap: CHECKPOINTS, logger }),
      ),
      events: {
        record: (object, event) => events.push({ object: objectKey(object), ...event }),
        stop: async () => undefined,
      },
      reports: { write: () => undefined, untilIdle: async () => undefined },
      get isNamespaced() {
        return world.isNamespaced;
      },
      createQueue: (name) => ({
        ...createWorkQueue({ clock, random: () => 0.5 }),
        // Kubernetes nodes are polled only after `lookForNodes`.
        add: (key) => name && queue.add(name === 'nodemaintenance' ? `${MAINTENANCE}${key}` : key),
      }),
    };
    const { directory } = services.clusters;
    for (const [key, state] of states) directory.set(key, state);
    directory.onProbeRequested((key) => doubts.push(key));
    const process: Process = {
      services,
      controllers: {
        policies: createPolicyController(services),
        maintenances: createMaintenanceController(services),
        nodes: createKubernetesNodesController(services),
        watch: createGuestWatchController({
          ...services,
          createQueue: () => ({ ...services.createQueue(), add: (key) => queue.add(`${WATCH}${key}`) }),
        }),
      },
      dead: false,
      expire: () => late.abort(new OperatorError('DeadlineExceeded', 'The time was up.')),
    };
    return process;
  }

  function readyState(name = 'lab'): ClusterState & { readonly kind: 'Ready' } {
    const cluster = api.read<StoredCluster>('PveCluster', keyOf(name));
    if (!cluster) throw new Error(`there is no cluster '${name}'`);
    const { uid, generation = 1 } = cluster.metadata;
    const { identity, identityProven } = proxmox;
    const port = calls.mortal<ProxmoxCluster>(proxmox, PROXMOX_CALLS, running);
    const offlineNodes = [...proxmox.offline];
    return { kind: 'Ready', uid, generation, identity, identityProven, proxmox: port, offlineNodes };
  }

  async function reconcile(key: string): Promise<ReconcileResult> {
    reconciles += 1;
    const { services, controllers } = running();
    late = new AbortController();
    const context = { signal: late.signal, stopSignal: services.signal, logger };
    async function dispatch(): Promise<ReconcileResult> {
      if (key === SYNC) return services.checkpoints.sync(services.signal).then(() => ({ kind: 'Done' }));
      if (key.startsWith(WATCH)) return controllers.watch.reconcile(key.slice(WATCH.length), context);
      if (key.startsWith(MAINTENANCE))
        return controllers.maintenances.reconcile(key.slice(MAINTENANCE.length), context);
      if (!key.startsWith(NODES)) return controllers.policies.reconcile(key, context);
      const polled = await controllers.nodes.reconcile(key.slice(NODES.length), context);
      const swept = await controllers.nodes.reconcile(SWEEP_KEY, context);
      return polled.kind === 'Done' ? swept : polled;
    }
    return await rethrowingBugs(drive(clock, dispatch()), bugs);
  }

  function restart(): void {
    if (started) started.dead = true;
    started = undefined;
    calls.spare();
    queue.clear();
    if (Object.keys(checkpointData(ownApi)).length > 0) queue.add(SYNC);
    if (world.evictsPodsFor.length + world.otherClusters.size > 0) world.lookForNodes();
    for (const key of states.keys()) queue.add(`${WATCH}${key}`);
    for (const each of policies()) queue.add(objectKey(each));
    for (const each of maintenances()) queue.add(`${MAINTENANCE}${objectKey(each)}`);
  }

  function put<T extends FakeObject>(object: T): void {
    api.put(object);
    queue.add(objectKey(object));
  }

  const world: PolicyWorld = {
    clock,
    api,
    ownApi,
    proxmox,
    logger,
    events,
    violations,
    doubts,
    leadership: SOLE_LEADERSHIP,
    isNamespaced: false,
    get kubernetesNodes() {
      return running().services.kubernetesNodes;
    },
    evictsPodsFor: [],
    otherClusters: new Map(),
    lookForNodes: (cluster = 'lab') => queue.add(`${NODES}${keyOf(cluster)}`),
    planner: cachingPlanner,
    cachedPolicies: undefined,
    ioWrites: calls.writes,
    get ioCalls() {
      return calls.count;
    },
    get reconciles() {
      return reconciles;
    },
    policy,
    ...createMaintenanceObjects(api, clock, (key) => queue.add(`${MAINTENANCE}${key}`)),
    apply(name = 'lab', change = {}) {
      const known = api.read<StoredPolicy>('BalancePolicy', `${NAMESPACE}/${name}`);
      put(appliedPolicy(name, known, change, clock.now()));
    },
    wipeStatus(name = 'lab') {
      const { status: _, ...rest } = policy(name);
      put(rest);
    },
    editStatus(name, change) {
      const known = policy(name);
      put({ ...known, status: change(known.status ?? {}) });
    },
    remove(name = 'lab') {
      const key = `${NAMESPACE}/${name}`;
      api.remove('BalancePolicy', key);
      queue.add(key);
    },
    markDeleted(name = 'lab') {
      const known = policy(name);
      const deletionTimestamp = new Date(clock.now()).toISOString();
      put({ ...known, metadata: { ...known.metadata, deletionTimestamp } });
    },
    setCluster(state, name = 'lab') {
      const key = keyOf(name);
      const directory = started?.services.clusters.directory;
      if (state === undefined) {
        states.delete(key);
        directory?.delete(key);
        return;
      }
      const found = state === 'Ready' ? readyState(name) : state;
      states.set(key, found);
      directory?.set(key, found);
    },
    readyCluster: readyState,
    putCluster(name = 'lab', metadata = {}) {
      const known = api.read<StoredCluster>('PveCluster', keyOf(name));
      api.put({
        apiVersion: 'pve-cslb.io/v1alpha1',
        kind: 'PveCluster',
        metadata: { ...namesOf(name), generation: 1, ...(known && { uid: known.metadata.uid }), ...metadata },
        spec: known?.spec ?? {},
      });
    },
    removeCluster(name = 'lab') {
      api.remove('PveCluster', keyOf(name));
      world.setCluster(undefined, name);
    },
    enqueue: (name = 'lab') => void queue.add(keyOf(name)),
    leapWall: operatorClock.leapWall,
    restart,
    syncCheckpoints: () => queue.add(SYNC),
    shutDown: async () => drive(clock, running().controllers.maintenances.finish?.() ?? Promise.resolve()),
    async adoptOrphan() {
      const { probeListeners, signal } = running().services;
      for (const hook of probeListeners) await hook({ ...namesOf('lab'), ...world.readyCluster() }, signal);
    },
    crashAt: calls.crashAt,
    async run(milliseconds, done = () => false) {
      const end = clock.monotonic() + milliseconds;
      const reconcileUnlessIdle = skippingIdlePolls(reconcile, world, end);
      for (;;) {
        if (done()) return true;
        const [key, at] = queue.next() ?? [];
        if (key === undefined || at === undefined || at > end) {
          await clock.advance(Math.max(0, end - clock.monotonic()));
          return done();
        }
        await clock.advance(Math.max(0, at - clock.monotonic()));
        const result = await reconcileUnlessIdle(key, queue.take(key));
        if (running().dead) restart();
        else queue.schedule(key, result);
        for (const { kind, status } of [...policies(), ...maintenances()]) {
          const problems = status ? newProblemsOf(kind, status) : [];
          if (problems.length > 0) violations.push(`a status the CRD refuses: ${problems.join('; ')}`);
        }
      }
    },
  };
  world.putCluster();
  world.setCluster('Ready');
  return world;
}
