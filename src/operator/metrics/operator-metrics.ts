import { Registry } from 'prom-client';
import type { Clock } from '../../lib/clock.ts';
import type { StoredCluster, StoredMaintenance, StoredPolicy } from '../../resources/kinds.ts';
import { WORKERS } from '../controllers/shared/manager.ts';
import { CONTROLLERS, KIND_CONTROLLERS, type OperatorObservers } from '../controllers/shared/services.ts';
import { registerKubernetesClientMetrics, registerLeaderMetrics } from './kubernetes-metrics.ts';
import { registerMigrationMetrics } from './migration-metrics.ts';
import { registerProcessMetrics } from './process-metrics.ts';
import { registerProxmoxClientMetrics } from './proxmox-client-metrics.ts';
import { registerGauges, registerStatusGauges } from './read-gauge.ts';
import { registerBugCounter, registerReconcileMetrics } from './reconcile-metrics.ts';
import {
  type BootTimeOf,
  clusterGauges,
  DETAILED_POLICY_GAUGES,
  MAINTENANCE_GAUGES,
  POLICY_GAUGES,
} from './status-gauges.ts';
import { registerWorkQueueMetrics } from './work-queue-metrics.ts';

export interface OperatorMetricsOptions {
  readonly version: string;
  readonly clock: Clock;
  /** Returns the current event loop lag. */
  readonly eventLoopLagMs: () => number;
  /** The name of the leader election Lease. Undefined if leader election is disabled. */
  readonly lease: string | undefined;
  /** Host and port of the Kubernetes API server. */
  readonly apiServer: string;
  /**
   * Returns the policies that this replica reconciles. A standby replica returns none, so that only the
   * leader exports each policy's metrics.
   */
  readonly policies: () => readonly StoredPolicy[];
  readonly clusters: () => readonly StoredCluster[];
  readonly maintenances: () => readonly StoredMaintenance[];
  readonly bootTimeOf?: BootTimeOf;
  /** Counts the maintenances whose checkpoint is not stored. */
  readonly unsavedCheckpoints?: () => number;
}

/** The metrics of the operator, and the observers that update them. docs/reference/metrics.md lists them. */
export type OperatorMetrics = ReturnType<typeof createOperatorMetrics>;

/** Creates the metrics in a private registry, because tests run several operators in one process. */
export function createOperatorMetrics(options: OperatorMetricsOptions) {
  const { clock, policies, clusters, bootTimeOf } = options;
  const registry = new Registry();
  registerProcessMetrics(registry, options.version, clock, options.eventLoopLagMs);
  registerStatusGauges(registry, 'policy', policies, clock, POLICY_GAUGES);
  registerStatusGauges(registry, 'cluster', clusters, clock, clusterGauges(bootTimeOf));
  registerStatusGauges(registry, 'maintenance', options.maintenances, clock, MAINTENANCE_GAUGES);
  registerGauges(registry, {
    pve_cslb_maintenance_unsaved_checkpoints: {
      help: 'Maintenances whose checkpoint could not be written to the ConfigMap. The log says why.',
      read: () => options.unsavedCheckpoints?.(),
    },
  });
  const controllers = registerReconcileMetrics(registry, CONTROLLERS, KIND_CONTROLLERS, WORKERS);
  const withBugCounter = registerBugCounter(registry, CONTROLLERS);
  const queue = registerWorkQueueMetrics(registry, KIND_CONTROLLERS, clock);
  const leader = registerLeaderMetrics(registry, options.lease);
  const kubernetesClient = registerKubernetesClientMetrics(registry, options.apiServer);
  const detailed = new Registry();
  registerStatusGauges(detailed, 'policy', policies, clock, DETAILED_POLICY_GAUGES);
  registerStatusGauges(detailed, 'cluster', clusters, clock, clusterGauges(bootTimeOf, 'Detailed'));
  const migrations = registerMigrationMetrics(registry, detailed, policies);
  const proxmoxClient = registerProxmoxClientMetrics(registry, detailed);
  // The detailed registry shares all other metrics, so this must come last.
  for (const { name } of registry.getMetricsAsArray()) {
    const metric = registry.getSingleMetric(name);
    if (metric && !detailed.getSingleMetric(name)) detailed.registerMetric(metric);
  }
  return {
    /** The registry for `/metrics`. */
    registry,
    /**
     * The registry for `/metrics/detailed`: everything in `/metrics`, plus the series omitted there to limit
     * cardinality. Alerts and dashboards written for the first release need those series
     * (docs/development/decisions/monitoring.md#two-endpoints).
     */
    detailed,
    observers: { controllers, queue, migrations } satisfies OperatorObservers,
    withBugCounter,
    leader,
    kubernetesClient,
    proxmoxClient,
  };
}
