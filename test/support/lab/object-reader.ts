import { setTimeout as sleep } from 'node:timers/promises';
import type { ApiClient } from '../../../src/kubernetes/client/api-client.ts';
import type { KubernetesObject } from '../../../src/kubernetes/client/kubernetes-object.ts';
import type { ResourceKind } from '../../../src/kubernetes/client/resource-kind.ts';
import {
  BALANCE_POLICIES,
  NODE_MAINTENANCES,
  PVE_CLUSTERS,
  type StoredCluster,
  type StoredMaintenance,
  type StoredPolicy,
} from '../../../src/resources/kinds.ts';
import { WAIT_TIMEOUT_MS } from '../processes/wait-for.ts';

/** Our objects of one namespace, as the API server has them. */
export interface ObjectReader {
  policy(name: string): Promise<StoredPolicy>;
  /** Waits until the policy satisfies `holds`. */
  policyWhen(name: string, what: string, holds: (policy: StoredPolicy) => boolean): Promise<StoredPolicy>;
  cluster(name: string): Promise<StoredCluster>;
  clusterWhen(name: string, what: string, holds: (cluster: StoredCluster) => boolean): Promise<StoredCluster>;
  maintenanceWhen(
    name: string,
    what: string,
    holds: (maintenance: StoredMaintenance) => boolean,
  ): Promise<StoredMaintenance>;
}

const never = new AbortController().signal;
const WATCH_SECONDS = 2;
const RETRY_MS = 100;

/** @param explain Returns extra text for the error if an object does not reach the expected state. */
export function createObjectReader(
  client: ApiClient,
  namespace: string,
  explain: () => string,
): ObjectReader {
  async function get<T extends KubernetesObject>(kind: ResourceKind, name: string): Promise<T> {
    const object = await client.get<T>(kind, namespace, name, never);
    if (object) return object;
    throw new Error(`There is no ${kind.kind} ${namespace}/${name}.`);
  }

  /**
   * Yields an object's states from a watch, because polling would use more CPU than the operator. The watch
   * may end early.
   */
  async function* statesOf<T extends KubernetesObject>(
    kind: ResourceKind,
    name: string,
    signal: AbortSignal,
  ) {
    const { items, resourceVersion } = await client.list<T>(kind, { namespace }, signal);
    yield* items.filter(({ metadata }) => metadata.name === name);
    const options = { namespace, resourceVersion, timeoutSeconds: WATCH_SECONDS };
    for await (const event of client.watch<T>(kind, options, signal)) {
      const isState = event.type === 'Added' || event.type === 'Modified';
      if (isState && event.object.metadata.name === name) yield event.object;
    }
  }

  async function when<T extends KubernetesObject>(
    kind: ResourceKind,
    name: string,
    what: string,
    holds: (object: T) => boolean,
  ): Promise<T> {
    const late = AbortSignal.timeout(WAIT_TIMEOUT_MS);
    let last: unknown;
    while (!late.aborted) {
      try {
        for await (const object of statesOf<T>(kind, name, late)) {
          last = object;
          if (holds(object)) return object;
        }
      } catch (error) {
        if (late.aborted) break;
        // The API server may be restarting.
        last = String(error);
        await sleep(RETRY_MS);
      }
    }
    const seen = JSON.stringify(last, undefined, 1);
    throw new Error(
      `Not within ${WAIT_TIMEOUT_MS / 1000} s: ${kind.kind} ${name} ${what}. Last seen: ${seen}\n${explain()}`,
    );
  }

  return {
    policy: (name) => get<StoredPolicy>(BALANCE_POLICIES, name),
    policyWhen: (name, what, holds) => when<StoredPolicy>(BALANCE_POLICIES, name, what, holds),
    cluster: (name) => get<StoredCluster>(PVE_CLUSTERS, name),
    clusterWhen: (name, what, holds) => when<StoredCluster>(PVE_CLUSTERS, name, what, holds),
    maintenanceWhen: (name, what, holds) => when<StoredMaintenance>(NODE_MAINTENANCES, name, what, holds),
  };
}
