import type { ApiClient } from '../../../src/kubernetes/client/api-client.ts';
import type { NamespacedName } from '../../../src/kubernetes/client/kubernetes-object.ts';
import { createLeaderElector } from '../../../src/kubernetes/leader/leader-elector.ts';
import { DEFAULT_LEASE_TIMING, type LeaseTiming } from '../../../src/kubernetes/leader/lease-timing.ts';
import { createOperator, type Operator } from '../../../src/operator/controllers/operator.ts';
import { createProxmoxClient, type ProxmoxClient } from '../../../src/proxmox/client/client.ts';
import { createProxmoxCluster } from '../../../src/proxmox/proxmox-cluster.ts';
import { createBugAlarm, isBug, ProcessEnded } from '../commands/bugs.ts';
import { createRecordingLogger, type RecordingLogger } from '../commands/recording-logger.ts';
import { cachingPlanner } from '../policies/remembering-planner.ts';
import { createDirectTransport } from '../simulator/direct-reads.ts';
import { withBusyLoopAlarm } from './busy-loop-alarm.ts';
import { createPausableClock } from './pausable-clock.ts';
import type { Traffic } from './traffic.ts';
import type { VirtualClock } from './virtual-clock.ts';

/** One run of the operator in this process, on a virtual clock. */
export interface OperatorRun {
  readonly logger: RecordingLogger;
  /** Returns undefined while the operator runs, and afterwards its error, if any. */
  ended(): { readonly error: unknown } | undefined;
  /** Simulates SIGTERM. The shutdown may need the clock to advance. */
  stop(): void;
  /** Simulates SIGKILL. Requests that were already sent may still take effect. */
  kill(): void;
  /** Simulates SIGSTOP. Watch events still arrive, but the operator does not act, and responses are held. */
  pause(): void;
  /** Simulates SIGCONT. */
  resume(): void;
  /** Whether this run is the leader. Always true without leader election. */
  leads(): boolean;
  unsavedCheckpoints(): number;
  /** Returns the objects that its metrics describe. */
  readonly cached: Pick<Operator, 'policies' | 'clusters' | 'maintenances'>;
}

export interface OperatorRunOptions {
  readonly client: ApiClient;
  readonly clock: VirtualClock;
  readonly traffic: Traffic;
  readonly namespace: string;
  readonly random?: () => number;
  /** Whether it looks for guests that are Kubernetes nodes. */
  readonly looksForNodes?: boolean;
  /** Whether it may drain those nodes, as with the chart's `rbac.evictPods`. */
  readonly evictsPods?: boolean;
  readonly checkpointConfigMap?: NamespacedName | undefined;
  /** Wraps the operator's API client. */
  readonly over?: (client: ApiClient) => ApiClient;
  /** Enables leader election with this Lease. */
  readonly election?: {
    readonly lease: NamespacedName;
    readonly identity: string;
    readonly timing?: LeaseTiming;
  };
}

/** A stub for operators that never connect to another Kubernetes cluster. */
export function noOtherCluster(): never {
  throw new Error('there is no other Kubernetes cluster');
}

export function startOperatorRun(options: OperatorRunOptions): OperatorRun {
  const { traffic, namespace, random = () => 0.5, election, over = (client) => client } = options;
  const clock = createPausableClock(options.clock);
  const failTest = createBugAlarm();
  const logger = createRecordingLogger(failTest);
  const stopping = new AbortController();
  const killed = new AbortController();
  let end: { readonly error: unknown } | undefined;
  let resumed: PromiseWithResolvers<void> | undefined;
  const awake = () => resumed?.promise;
  const client = pausable(mortal(over(traffic.ofApi(options.client)), killed.signal), awake);
  const elector =
    election &&
    createLeaderElector({ timing: DEFAULT_LEASE_TIMING, ...election, client, clock, random, logger });
  const operator = createOperator({
    // Worlds may share an API server, and must not find each other's Nodes.
    client: { ...client, may: async () => options.looksForNodes === true },
    openProxmox: (connection) => {
      const clientClock = traffic.clientClock(options.clock);
      const real = createProxmoxClient(
        { ...connection, clock: clientClock, random, logger },
        createDirectTransport,
      );
      const counted = traffic.ofProxmox(mortal<ProxmoxClient>(real, killed.signal));
      return createProxmoxCluster(pausable(counted, awake), undefined, { logger });
    },
    openKubernetes: noOtherCluster,
    ...(elector ? { elector } : {}),
    planner: cachingPlanner,
    instance: 'operator',
    checkpointConfigMap: options.checkpointConfigMap,
    namespaces: [namespace],
    evictsPodsFor: options.evictsPods ? [namespace] : [],
    ...(options.looksForNodes && { nodeLabels: { namespaces: [namespace], zone: undefined } }),
    clock,
    random,
    logger: withBusyLoopAlarm(logger, options.clock, () => killed.abort(new ProcessEnded('a busy loop'))),
    signal: AbortSignal.any([stopping.signal, killed.signal]),
    graceSignal: killed.signal,
  });
  operator.run().then(
    () => {
      end = { error: undefined };
    },
    (error: unknown) => {
      end = { error };
      if (isBug(error)) failTest(error);
    },
  );
  return {
    logger,
    ended: () => end,
    stop: () => stopping.abort(new ProcessEnded('the operator was told to stop')),
    kill() {
      killed.abort(new ProcessEnded('the operator was killed'));
      resume();
    },
    pause() {
      clock.pause();
      resumed ??= Promise.withResolvers<void>();
    },
    resume,
    leads: () => elector?.isCertain() ?? true,
    unsavedCheckpoints: operator.unsavedCheckpoints,
    cached: operator,
  };

  function resume(): void {
    clock.resume();
    resumed?.resolve();
    resumed = undefined;
  }
}

/** Wraps `target` so that requests and responses are held while the process is paused. */
function pausable<T extends object>(target: T, awake: () => Promise<void> | undefined): T {
  return new Proxy(target, {
    get(object, name) {
      const member: unknown = Reflect.get(object, name);
      if (typeof member !== 'function' || name === 'close' || name === 'watch') return member;
      return async (...parameters: unknown[]) => {
        await awake();
        try {
          return await member.apply(object, parameters);
        } finally {
          await awake();
        }
      };
    },
  });
}

/** Wraps `target` so that a killed process makes no more calls. */
export function mortal<T extends object>(target: T, killed: AbortSignal): T {
  return new Proxy(target, {
    get(object, name) {
      const member: unknown = Reflect.get(object, name);
      if (typeof member !== 'function' || name === 'close') return member;
      return (...parameters: unknown[]) => {
        killed.throwIfAborted();
        return member.apply(object, parameters);
      };
    },
  });
}
