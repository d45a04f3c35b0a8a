import { createMarkSweeper } from '../../../src/controllers/kubernetes-nodes/abandoned-marks.ts';
import { reconcileKubernetesNodes } from '../../../src/controllers/kubernetes-nodes/nodes-reconciler.ts';
import type { ApiClient } from '../../../src/kubernetes/client/api-client.ts';
import type { ReconcileContext, ReconcileResult } from '../../../src/kubernetes/runtime/controller.ts';
import { createNodeAccess, type NodeAccess } from '../../../src/kubernetes-nodes/access/node-access.ts';
import type { NodeLabels } from '../../../src/kubernetes-nodes/model/node-labels.ts';
import type { ControllerDependencies } from '../../../src/maintenance/state/dependencies.ts';
import type { MaintenanceReconcilerOptions } from '../../../src/maintenance/state/maintenance-context.ts';
import { countAccounts } from '../proxmox-api/counted-accounts.ts';

/** What a world's operator may do to Kubernetes nodes. A process reads these settings when it first runs. */
export interface KubernetesSettings {
  /** The namespaces whose maintenances may drain Kubernetes nodes. */
  evictsPodsFor: readonly string[];
  nodeLabels?: NodeLabels;
  /** The operator's pod. Defaults to `OWN_POD`. */
  ownPod?: typeof OWN_POD;
  /** The API servers of other Kubernetes clusters, by URL. */
  readonly otherClusters: Map<string, { readonly client: ApiClient; openConnections: number }>;
}

export const OWN_POD = { namespace: 'system', name: 'operator' };

const accesses = new WeakMap<object, NodeAccess>();
const sweepers = new WeakMap<object, ReturnType<typeof createMarkSweeper>>();

/** Returns one operator process's access to Kubernetes nodes. */
export function nodeAccessOf(
  process: ControllerDependencies & { readonly client: ApiClient },
  settings: KubernetesSettings,
): NodeAccess {
  const { client, clock, clusters } = process;
  const { evictsPodsFor, nodeLabels, otherClusters, ownPod = OWN_POD } = settings;
  const access =
    accesses.get(process) ??
    createNodeAccess({
      ...{ client, clock, clusters, evictsPodsFor, nodeLabels, namespaces: [], ownPod },
      openKubernetes({ server }) {
        const other = otherClusters.get(server);
        if (!other) throw new Error(`the world has no server ${server}`);
        other.openConnections += 1;
        const close = async () => {
          other.openConnections -= 1;
        };
        return { client: other.client, openAccount: countAccounts().openAccount, close };
      },
    });
  accesses.set(process, access);
  return access;
}

/** Polls the nodes of one PveCluster, and sweeps for abandoned marks. */
export async function discoverNodes(
  key: string,
  context: ReconcileContext,
  process: MaintenanceReconcilerOptions,
): Promise<ReconcileResult> {
  const sweep =
    sweepers.get(process) ??
    createMarkSweeper({
      ...process,
      isRebooting: (cluster) => process.maintenanceMemories.needCluster(cluster, process.clock.now()),
      knowsMaintenances: () => true,
    });
  sweepers.set(process, sweep);
  const polled = await reconcileKubernetesNodes(key, context, process);
  const swept = await sweep(context);
  return polled.kind === 'Done' ? swept : polled;
}
