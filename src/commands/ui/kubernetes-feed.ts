import {
  BALANCE_POLICIES,
  NODE_MAINTENANCES,
  PVE_CLUSTERS,
  type StoredCluster,
  type StoredMaintenance,
  type StoredPolicy,
} from '../../controllers/resources.ts';
import { ApiError } from '../../kubernetes/api-error.ts';
import type { KubernetesObject } from '../../kubernetes/kubernetes-object.ts';
import { createReflector, type Reflector } from '../../kubernetes/reflector.ts';
import type { ResourceKind } from '../../kubernetes/resource-kind.ts';
import type { Clock } from '../../lib/clock.ts';
import { messageOf, OperatorError } from '../../lib/errors.ts';
import { silentLogger } from '../../lib/logger.ts';
import { viewClusters } from '../../presentation/view-cluster.ts';
import type { CommandClient, KubernetesValues } from '../kubectl/kubernetes-options.ts';
import { listGuestReports } from '../kubectl/objects.ts';
import { describeLack, explainRefusal } from '../kubectl/refusal.ts';
import { type PageFeed, publishState } from './page-feed.ts';

/** How often to probe the API server. A broken watch looks the same as an idle one for minutes. */
const CONTACT_MS = 5_000;
/** The debounce delay, because several objects often change together. */
const PAUSE_MS = 50;

/**
 * Watches the objects that the user may read and feeds them to the web UI, until the signal is aborted.
 * @param home The namespace from `--namespace`, or else from the context.
 * @throws OperatorError if the user may not list BalancePolicies
 */
export async function followObjects(
  client: CommandClient,
  home: string,
  values: KubernetesValues,
  clock: Clock,
  signal: AbortSignal,
): Promise<PageFeed> {
  const namespace = await visibleNamespace(client, home, values, signal);
  const follow = <T extends KubernetesObject>(kind: ResourceKind, optional: boolean): Reflector<T> => {
    const place = namespace === undefined ? {} : { namespace };
    const reflector = createReflector<T>({ client, kind, ...place, clock, logger: silentLogger, optional });
    reflector.start(signal);
    return reflector;
  };
  const policies = follow<StoredPolicy>(BALANCE_POLICIES, false);
  const clusters = follow<StoredCluster>(PVE_CLUSTERS, true);
  const maintenances = follow<StoredMaintenance>(NODE_MAINTENANCES, true);
  const all = [policies, clusters, maintenances];
  await Promise.all(all.map((reflector) => reflector.waitForSync(signal)));

  const published = publishState({
    source: namespace === undefined ? 'All namespaces' : `Namespace ${namespace}`,
    clusters: [],
    trouble: null,
    rights: {},
  });
  const { state, publish } = published;

  async function refresh(): Promise<void> {
    const seen = { policies: policies.list(), clusters: clusters.list(), maintenances: maintenances.list() };
    publish({ clusters: viewClusters(seen, clock.now()) });
    await refreshRights();
  }

  /** By namespace. */
  const rights = new Map<string, string | null>();

  /** Asks the API server once for each namespace, also for the only one that is shown when nothing is there yet. */
  async function refreshRights(): Promise<void> {
    const objects = state().clusters.flatMap(({ policy, maintenances }) => [policy, ...maintenances]);
    for (const used of new Set([namespace, ...objects.map((object) => object?.namespace)])) {
      if (used === undefined || rights.has(used)) continue;
      const isAllowed = await client.may({ verb: 'patch', kind: BALANCE_POLICIES, namespace: used }, signal);
      rights.set(used, isAllowed ? null : describeLack('patch', BALANCE_POLICIES.plural, used));
    }
    publish({ rights: Object.fromEntries(rights) });
  }

  await refresh();

  let isDue = false;
  async function refreshSoon(): Promise<void> {
    if (isDue) return;
    isDue = true;
    await clock.sleep(PAUSE_MS, signal);
    isDue = false;
    await refresh();
  }

  async function keepContact(): Promise<void> {
    for (let lastAnswer = clock.now(); ; ) {
      await clock.sleep(CONTACT_MS, signal);
      try {
        await client.getDocument('/version', signal).catch(unlessAnswered);
        lastAnswer = clock.now();
        publish({ trouble: null });
        // Views also depend on the time: plans expire and statuses go stale.
        await refresh();
      } catch (error) {
        if (signal.aborted) return;
        const isLogin = error instanceof ApiError && error.status === 401;
        const message = isLogin
          ? messageOf(explainRefusal(error))
          : 'Kubernetes does not answer. The page goes on as soon as it does.';
        publish({ trouble: { since: new Date(lastAnswer).toISOString(), message } });
      }
    }
  }

  // Errors can be ignored here, because the next probe reports them.
  const leaveIt = () => undefined;
  for (const reflector of all) reflector.onChange(() => void refreshSoon().catch(leaveIt));
  keepContact().catch(leaveIt);
  return {
    state,
    follow(listener) {
      // Permissions are checked again on each page load, so a reload picks up a newly granted role.
      rights.clear();
      refreshRights().catch(leaveIt);
      return published.follow(listener);
    },
    async guests(cluster) {
      const policy = state().clusters.find(({ id }) => id === cluster)?.policy;
      return policy === undefined ? [] : listGuestReports(client, policy, signal);
    },
  };
}

/**
 * Returns the namespace to watch, or undefined for all. The default is all namespaces if the user may list
 * them.
 */
async function visibleNamespace(
  client: CommandClient,
  home: string,
  { namespace, 'all-namespaces': wantsAll }: KubernetesValues,
  signal: AbortSignal,
): Promise<string | undefined> {
  const everywhere = { verb: 'list', kind: BALANCE_POLICIES, namespace: undefined } as const;
  const seesAll = wantsAll || (namespace === undefined && (await client.may(everywhere, signal)));
  const visible = seesAll ? undefined : home;
  try {
    await client.list(
      BALANCE_POLICIES,
      { limit: 1, ...(visible === undefined ? {} : { namespace: visible }) },
      signal,
    );
    return visible;
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 404) throw explainRefusal(error);
    const message =
      'this Kubernetes cluster does not know BalancePolicies: install the operator first (docs/guides/install.md), or choose another --context.';
    throw new OperatorError('InvalidInput', message, { cause: error });
  }
}

/** Rethrows an error unless it proves that the API server is usable, as any 4xx response but 401 does. */
function unlessAnswered(error: unknown): void {
  const { status = 0 } = error instanceof ApiError ? error : {};
  if (status < 400 || status === 401 || status >= 500) throw error;
}
