import { API_VERSION } from '../../api/resource.ts';
import { validateManifest } from '../../api/validation/validate-manifest.ts';
import { parseKey } from '../../kubernetes/client/kubernetes-object.ts';
import type { ReachableCluster } from '../../physical-cluster/cluster-directory.ts';
import type { ClusterSource, FoundCluster } from '../../physical-cluster/find-cluster.ts';
import { NO_CLUSTER, parseLock } from '../../proxmox/nodes/reboot-lock.ts';
import { clusterKeyOf } from '../../resources/cluster-key.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';
import { checkpointOf, parseCheckpoint } from '../state/checkpoint.ts';
import { recoverHold } from '../state/hold.ts';
import type { MaintenanceServices } from '../state/maintenance-context.ts';

/** Finds the cluster and the state of a reboot whose NodeMaintenance or PveCluster was deleted. */

/**
 * Returns the Proxmox cluster in which the maintenance is draining or rebooting a node. The connection stays
 * open until that work ends, even if the PveCluster is deleted.
 */
export function clusterOfReboot(
  maintenance: StoredMaintenance,
  { directory }: Pick<ClusterSource, 'directory'>,
): FoundCluster | undefined {
  const state = directory.get(clusterKeyOf(maintenance));
  const connection = state?.kind === 'Ready' ? state : state?.reachable;
  const reboot = maintenance.status?.reboot;
  if (!connection || (reboot && connection.identity !== reboot.identity)) return undefined;
  const { identity, identityProven, proxmox } = connection;
  return { identity, identityProven, proxmox, notReady: undefined };
}

/**
 * Recovers a deleted maintenance's unfinished drain or reboot after an operator restart. The state is read
 * from the reboot lock, a Proxmox pool whose comment field describes the work. Returns the maintenance's key,
 * under which `followOrphan` finds the recovered state.
 *
 * @param cluster A PveCluster that has just been probed for the first time. Its maintenances have not seen
 *   the probe result yet.
 */
export async function adoptOrphan(
  cluster: ProbedCluster,
  { clusters, maintenanceMemories, checkpoints, clock }: Adoption,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { namespace, uid, identity, proxmox } = cluster;
  const lock = parseLock((await proxmox.readRebootLock(signal)) ?? '');
  if (!lock) return undefined;
  const { name } = parseKey(lock.name);
  const key = `${namespace}/${name}`;
  // A lock that was taken through another PveCluster is ignored, unless its operator has handed it over.
  if (lock.cluster !== uid && (lock.cluster !== NO_CLUSTER || lock.name !== key)) return undefined;
  const memory = maintenanceMemories.of(key);
  const isKnown = clusters.maintenances().some(({ metadata }) => metadata.uid === lock.id);
  if (isKnown || memory.last?.status?.nodes || checkpoints.get(key)) return undefined;
  const manifest = validateManifest({
    apiVersion: API_VERSION,
    kind: 'NodeMaintenance',
    metadata: { name },
    spec: { clusterRef: { name: cluster.name }, nodes: [lock.node], action: 'Reboot' },
  });
  if (manifest.kind === 'Invalid' || manifest.object.kind !== 'NodeMaintenance') return undefined;
  const metadata = { namespace, name, uid: lock.id, resourceVersion: '' };
  const copy = { id: lock.id, holder: lock, identity, readAt: clock.now() };
  const status = { hold: { node: lock.node, lockId: lock.id }, ...recoverHold({ metadata }, { lock: copy }) };
  memory.last = { ...manifest.object, metadata, status };
  // The lock's comment is foreign data, so store only a checkpoint that can be read back.
  const maintenance = parseCheckpoint(JSON.stringify(checkpointOf(memory.last)));
  await checkpoints.save(key, maintenance && { maintenance }, signal);
  return key;
}

export interface ProbedCluster extends ReachableCluster {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

type Adoption = Pick<MaintenanceServices, 'clusters' | 'maintenanceMemories' | 'checkpoints' | 'clock'>;
