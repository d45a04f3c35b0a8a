import { getOrCreate } from '../../lib/collections.ts';
import type { TargetBlock } from '../model/block.ts';
import type { Cluster, Guest } from '../model/cluster.ts';
import { onlyRepairs } from '../model/goals.ts';
import { byVmid } from '../model/order.ts';
import { type Plan, type PlannedMigration, targetsOf } from '../model/plan.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';

/** Keeps migrations for load from bringing control-plane VMs together (docs/development/decisions/kubernetes-nodes.md). */

/** A guest on a node where it runs, or is about to run. */
type PlacedVm = Pick<Guest, 'vmid' | 'node' | 'kubernetesNode'>;

/** Returns the Kubernetes cluster whose control plane runs in the guest, if there is one. */
export function controlPlaneOf(guest: PlacedVm | undefined): string | undefined {
  return guest?.kubernetesNode?.isControlPlane ? guest.kubernetesNode.cluster : undefined;
}

/**
 * Returns a block if one of the guests would join a control-plane VM of its Kubernetes cluster. A VM that is planned to
 * leave the target still counts, because its migration may fail.
 *
 * @param moved The guests of one migration.
 * @param arrivals The guests that the plan's other migrations bring to the target.
 */
export function controlPlaneBlock(
  moved: readonly Guest[],
  target: string,
  { cluster, settings }: Pick<ClusterIndex, 'cluster' | 'settings'>,
  arrivals: readonly PlacedVm[] = [],
): TargetBlock | undefined {
  for (const guest of moved) {
    const own = controlPlaneOf(guest);
    if (own === undefined || guest.node === target) continue;
    if (onlyRepairs(settings) || settings.waiver?.liftsRules) return undefined;
    if (settings.controlPlanesMayLeave?.includes(guest.node)) return undefined;
    const partner = [...(controlPlanesByNode(cluster).get(target) ?? []), ...arrivals].find(
      (other) => other.vmid !== guest.vmid && controlPlaneOf(other) === own,
    );
    if (partner) return { kind: 'JoinsControlPlane', partner: partner.vmid };
  }
  return undefined;
}

/** Returns the migrations of a plan that take a control-plane VM to the node of another, each with the block that it overrides. */
export function findJoins(
  scope: Pick<ClusterIndex, 'cluster' | 'settings'> & { readonly plan: Plan },
): ReadonlyMap<PlannedMigration, TargetBlock> {
  const { migrations } = scope.plan;
  const vms = scope.cluster.guests.filter((guest) => controlPlaneOf(guest) !== undefined);
  const targets = targetsOf(migrations);
  return new Map(
    migrations.flatMap((migration) => {
      const moved = vms.filter(({ vmid }) => targetsOf([migration]).has(vmid));
      const arrivals = vms.filter((vm) => targets.get(vm.vmid) === migration.target && !moved.includes(vm));
      const block = controlPlaneBlock(moved, migration.target, scope, arrivals);
      return block ? [[migration, block] as const] : [];
    }),
  );
}

const knownPlaces = new WeakMap<Cluster, ReadonlyMap<string, readonly PlacedVm[]>>();

/** Returns the control-plane VMs that are on each node or are migrating to it. */
function controlPlanesByNode(cluster: Cluster): ReadonlyMap<string, readonly PlacedVm[]> {
  return getOrCreate(knownPlaces, cluster, () => {
    const vms = [...cluster.guests, ...cluster.unreadable].filter((vm) => controlPlaneOf(vm) !== undefined);
    const arriving = cluster.incoming.flatMap(({ vmid, node }) =>
      vms.filter((vm) => vm.vmid === vmid).map((vm) => ({ ...vm, node })),
    );
    return Map.groupBy([...vms, ...arriving].sort(byVmid), ({ node }) => node);
  });
}
