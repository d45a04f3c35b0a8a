import type { MaintainedNode } from '../../api/generated/node-maintenance.ts';
import { guestBlock } from '../../balancing/constraints/guest-block.ts';
import type { BlockKind } from '../../balancing/model/block.ts';
import type { Guest } from '../../balancing/model/cluster.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { clusterKeyOf } from '../../resources/cluster-key.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';
import type { LeavingGuest, PreRebootFacts } from '../state/next-step.ts';
import { type KubernetesShutdown, readKubernetesShutdown } from './kubernetes-shutdown.ts';

/**
 * Finds the guests that cannot migrate. With `guestsThatCannotMove: Shutdown`, a reboot may shut them down.
 */

/**
 * The migration blockers that tie a guest to its current node. Blockers caused by a target node are not
 * listed, because they may be temporary.
 */
const NODE_TIES: readonly BlockKind[] = [
  'ContainerNeedsRestart',
  'Passthrough',
  'LocalImage',
  'LocalDisk',
  'FixedDisk',
];
// The size limit that the CRD schema enforces.
const MAX_GUESTS = 256;

/**
 * Returns the guests that are tied to their node, sorted by VMID. This function examines the configuration of
 * each guest that the plan cannot move, because the planner may have rejected all target nodes without doing
 * so. HA guests are skipped, because Proxmox HA's shutdown policy handles them.
 */
async function boundGuests(
  { proxmox, signal }: MaintenanceContext,
  leaving: readonly LeavingGuest[],
  { cluster, plan, settings }: LivePlan,
): Promise<readonly Guest[]> {
  const stuck = new Set(leaving.filter(({ why }) => why !== undefined).map(({ vmid }) => vmid));
  const known = new Set(
    plan.skipped.filter(({ block }) => NODE_TIES.includes(block)).map(({ vmid }) => vmid),
  );
  const index = indexCluster(cluster, settings);
  const isBound = async ({ kubernetesNode: _, ...guest }: Guest): Promise<boolean> => {
    if (known.has(guest.vmid)) return true;
    // Try the inventory data first, because it reveals most blockers without another API request.
    const block =
      guestBlock(guest, index, settings) ??
      guestBlock({ ...guest, examination: await proxmox.examineGuest(guest, signal) }, index, settings);
    return block !== undefined && NODE_TIES.includes(block.kind);
  };
  const candidates = cluster.guests.filter(
    (guest) => stuck.has(guest.vmid) && !guest.ha && guest.status === 'running',
  );
  // Examine the guests concurrently. Doing it sequentially would exceed the reconcile timeout.
  const results = await Promise.all(candidates.map(isBound));
  const bound = candidates.filter((_, at) => results[at]);
  return bound.sort((one, other) => one.vmid - other.vmid).slice(0, MAX_GUESTS);
}

interface GuestPartition extends Pick<PreRebootFacts, 'guests' | 'shutDown'> {
  readonly kubernetes: KubernetesShutdown;
  /** The plan without the guests that are shut down. */
  readonly drain: LivePlan;
}

/** Splits the guests into those that are shut down with the host and those that must migrate away first. */
export async function partitionGuests(
  context: MaintenanceContext,
  host: MaintainedNode,
  leaving: readonly LeavingGuest[],
  drain: LivePlan,
): Promise<GuestPartition> {
  const { object } = context.record;
  const { cluster, plan } = drain;
  if (object.spec.guestsThatCannotMove !== 'Shutdown') {
    const kubernetes = await readKubernetesShutdown(context, { host, cluster, bound: [], unbound: [] });
    return { guests: leaving, shutDown: [], kubernetes, drain };
  }
  const bound = await boundGuests(context, leaving, drain);
  // Just after an operator restart, some guests' UUIDs may not have been read yet. Until they have, treat
  // every guest as a possible Kubernetes node.
  const isSearching = context.kubernetesNodes.get(clusterKeyOf(object))?.isComplete === false;
  const unbound = cluster.guests
    .filter((guest) => guest.node === host.name && guest.status === 'running' && !guest.ha)
    .filter((guest) => (guest.kubernetesNode || isSearching) && !bound.includes(guest));
  const kubernetes = await readKubernetesShutdown(context, { host, cluster, bound, unbound });
  const shutDown = kubernetes.vmids.toSorted((one, other) => one - other).slice(0, MAX_GUESTS);
  const leaves = ({ vmid }: Pick<Guest, 'vmid'>) => !shutDown.includes(vmid);
  return {
    shutDown,
    kubernetes,
    drain: { ...drain, plan: { ...plan, migrations: plan.migrations.filter(leaves) } },
    guests: leaving.filter(leaves).map((guest) => {
      const kept = kubernetes.kept.get(guest.vmid);
      if (!guest.why || kept === undefined) return guest;
      return { ...guest, why: { ...guest.why, message: `${kept}, and ${guest.why.message}`, stalled: true } };
    }),
  };
}
