import { isDeepStrictEqual } from 'node:util';
import { ApiError } from '../../kubernetes/client/api-error.ts';
import { type KubernetesObject, objectKey } from '../../kubernetes/client/kubernetes-object.ts';
import type { ResourceKind } from '../../kubernetes/client/resource-kind.ts';
import { createReflector } from '../../kubernetes/runtime/reflector.ts';
import type { Clock } from '../../lib/clock.ts';
import { messageOf, OperatorError } from '../../lib/errors.ts';
import { type Logger, logIfUnexpected } from '../../lib/logger.ts';
import { manualUrl } from '../../lib/manual.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { groupByCluster, type VisibleObjects } from '../../presentation/cluster-facts.ts';
import { permissionKey } from '../../presentation/ui-data.ts';
import { viewClusters } from '../../presentation/view-cluster.ts';
import {
  BALANCE_POLICIES,
  GUEST_REPORTS,
  NODE_MAINTENANCES,
  PVE_CLUSTERS,
  type StoredCluster,
  type StoredMaintenance,
  type StoredPolicy,
  type StoredReport,
} from '../../resources/kinds.ts';
import { describeMissingPermission, explainAuthError } from '../kubectl/shared/auth-errors.ts';
import type { CommandClient, KubernetesValues } from '../kubectl/shared/kubernetes-options.ts';
import { readOperatorLease } from '../kubectl/shared/operator-lease.ts';
import { publishState, type UiFeed } from './feed.ts';

/**
 * How often to probe the API server. Probes are needed because a broken watch can go unnoticed for minutes.
 */
const PROBE_INTERVAL_MS = 5_000;
/** Watches are short, because a gateway may drop an idle connection while that of the probes goes on working. */
const WATCH_SECONDS = { min: 30, max: 45 } as const;
const LEASE_INTERVAL_MS = 30_000;
/** The debounce delay, because several objects often change together. */
const DEBOUNCE_MS = 50;

/** What the reads in the background need. */
interface Background {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

/**
 * Watches the objects that the user may read and feeds them to the web UI, until the signal is aborted.
 * @param defaultNamespace The namespace from `--namespace`, or else from the context.
 * @throws OperatorError if the user may not list BalancePolicies
 */
export async function createKubernetesFeed(
  client: CommandClient,
  defaultNamespace: string,
  values: KubernetesValues,
  background: Background,
): Promise<UiFeed> {
  const { clock, logger, signal } = background;
  const namespace = await visibleNamespace(client, defaultNamespace, values, signal);
  const caches = await cacheObjects(client, namespace, background);
  const origin = client.context === undefined ? client.server : `Context ${client.context}`;
  const { state, publish, follow } = publishState({
    source: `${origin}, ${namespace === undefined ? 'all namespaces' : `namespace ${namespace}`}`,
    clusters: [],
    outage: null,
    denials: {},
  });
  const denials = new Map<string, string | null>();
  let leaseReadAt = clock.now();
  let lease = await readOperatorLease(client, leaseReadAt, signal);
  let isRefreshDue = false;

  async function refresh(): Promise<void> {
    publish({ clusters: viewClusters({ ...caches.objects(), lease }, clock.now()) });
    await refreshPermissions();
  }

  /**
   * Checks whether the user may patch the displayed policies and maintenances, as the web UI's buttons
   * require. Sends one access review per kind and namespace.
   */
  async function refreshPermissions(): Promise<void> {
    const { policies, maintenances } = caches.objects();
    for (const { kind: kindName, metadata } of [...policies, ...maintenances]) {
      const key = permissionKey(kindName, metadata.namespace);
      if (denials.has(key)) continue;
      const kind = kindName === 'BalancePolicy' ? BALANCE_POLICIES : NODE_MAINTENANCES;
      const isAllowed = await client.may({ verb: 'patch', kind, namespace: metadata.namespace }, signal);
      denials.set(
        key,
        isAllowed ? null : describeMissingPermission('patch', kind.plural, metadata.namespace),
      );
    }
    publish({ denials: Object.fromEntries(denials) });
  }

  async function refreshSoon(): Promise<void> {
    if (isRefreshDue) return;
    isRefreshDue = true;
    await clock.sleep(DEBOUNCE_MS, signal);
    isRefreshDue = false;
    await refresh();
  }

  async function probe(): Promise<void> {
    await client.getDocument('/version', signal).catch(rethrowIfUnavailable);
    if (clock.now() - leaseReadAt >= LEASE_INTERVAL_MS) {
      leaseReadAt = clock.now();
      lease = await readOperatorLease(client, leaseReadAt, signal);
    }
    // Refresh even if no object has changed, because plans expire and statuses go stale over time.
    await refresh();
  }

  async function keepProbing(): Promise<void> {
    let respondedAt = clock.now();
    const reportOutage = (message: string) =>
      publish({ outage: { since: formatTime(respondedAt), message } });
    for (;;) {
      await clock.sleep(PROBE_INTERVAL_MS, signal);
      try {
        // A watch waits up to 30 seconds after a failure, so a response does not show that the objects are current.
        const isOutdated = caches.isOutdated();
        await probe();
        if (isOutdated) reportOutage('The Kubernetes API server has not sent current data yet.');
        else {
          respondedAt = clock.now();
          publish({ outage: null });
        }
      } catch (error) {
        if (signal.aborted) return;
        logIfUnexpected(logger, error);
        reportOutage(describeOutage(error));
        caches.reconnect();
      }
    }
  }

  await refresh();
  // The next probe reports an expected error.
  const logBug = (error: unknown) => {
    if (!signal.aborted) logIfUnexpected(logger, error);
  };
  caches.onChange(() => void refreshSoon().catch(logBug));
  keepProbing().catch(logBug);
  return {
    state,
    follow(listener) {
      // Permissions are checked again on each page load, so a reload picks up a newly granted role.
      denials.clear();
      refreshPermissions().catch(logBug);
      return follow(listener);
    },
    async guests(cluster) {
      if (!caches.canReadReports())
        throw new OperatorError(
          'Forbidden',
          describeMissingPermission('list', GUEST_REPORTS.plural, namespace),
        );
      return groupByCluster(caches.objects()).find(({ id }) => id === cluster)?.reports ?? [];
    },
  };
}

/**
 * Starts a watch for each kind, and resolves once all caches have synced. The caches keep their contents
 * during an API server outage.
 */
async function cacheObjects(
  client: CommandClient,
  namespace: string | undefined,
  { clock, logger, signal }: Background,
) {
  const startCache = <T extends KubernetesObject>(kind: ResourceKind) => {
    const scope = namespace === undefined ? {} : { namespace };
    const optional = kind !== BALANCE_POLICIES;
    const reflector = createReflector<T>({
      client,
      kind,
      ...scope,
      clock,
      logger,
      optional,
      watchSeconds: WATCH_SECONDS,
    });
    reflector.start(signal);
    return { ...reflector, kind: kind.kind };
  };
  const policies = startCache<StoredPolicy>(BALANCE_POLICIES);
  const clusters = startCache<StoredCluster>(PVE_CLUSTERS);
  const maintenances = startCache<StoredMaintenance>(NODE_MAINTENANCES);
  const reports = startCache<StoredReport>(GUEST_REPORTS);
  const all = [policies, clusters, maintenances, reports];
  const statusChanges = new Map<string, number>();
  policies.onChange((change) => {
    if ('previous' in change && !isDeepStrictEqual(change.previous.status, change.object.status)) {
      statusChanges.set(objectKey(change.object), clock.now());
    }
  });
  await Promise.all(all.map((reflector) => reflector.waitForSync(signal)));
  return {
    objects: (): VisibleObjects => ({
      policies: policies.list(),
      clusters: clusters.list(),
      maintenances: maintenances.list(),
      reports: reports.list(),
      unreadableKinds: [clusters, maintenances].filter((each) => !each.hasSynced()).map(({ kind }) => kind),
      statusChanges,
    }),
    canReadReports: reports.hasSynced,
    isOutdated: () => all.some((reflector) => reflector.isOutdated()),
    reconnect(): void {
      for (const reflector of all) reflector.reconnect();
    },
    onChange(listener: () => void): void {
      for (const reflector of all) reflector.onChange(listener);
    },
  };
}

function describeOutage(error: unknown): string {
  return error instanceof ApiError && error.status === 401
    ? messageOf(explainAuthError(error))
    : 'The Kubernetes API server does not respond. Updates resume as soon as it does.';
}

/**
 * Returns the namespace to watch, or undefined for all namespaces. Without `--namespace`, all namespaces are
 * watched if the user may list BalancePolicies cluster-wide.
 */
async function visibleNamespace(
  client: CommandClient,
  defaultNamespace: string,
  { namespace, 'all-namespaces': wantsAll }: KubernetesValues,
  signal: AbortSignal,
): Promise<string | undefined> {
  const everywhere = { verb: 'list', kind: BALANCE_POLICIES, namespace: undefined } as const;
  const seesAll = wantsAll || (namespace === undefined && (await client.may(everywhere, signal)));
  const visible = seesAll ? undefined : defaultNamespace;
  try {
    await client.list(
      BALANCE_POLICIES,
      { limit: 1, ...(visible === undefined ? {} : { namespace: visible }) },
      signal,
    );
    return visible;
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 404) throw explainAuthError(error);
    const message = `this Kubernetes cluster does not know BalancePolicies: install the operator first (${manualUrl('docs/guides/install.md')}), or choose another --context.`;
    throw new OperatorError('InvalidInput', message, { cause: error });
  }
}

/**
 * Rethrows network errors, 5xx responses and 401 responses. Other 4xx responses are ignored, because they
 * show that the API server is up.
 */
function rethrowIfUnavailable(error: unknown): void {
  const { status = 0 } = error instanceof ApiError ? error : {};
  if (status < 400 || status === 401 || status >= 500) throw error;
}
