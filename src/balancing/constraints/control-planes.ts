import { getOrCreate } from '../../lib/collections.ts';
import type { TargetBlock } from '../model/block.ts';
import { type Cluster, type Guest, isUp } from '../model/cluster.ts';
import { isOpen } from '../model/exclusions.ts';
import { onlyRepairs } from '../model/goals.ts';
import { byVmid } from '../model/order.ts';
import { type Plan, type PlannedMigration, targetsOf } from '../model/plan.ts';
import type { ClusterIndex } from '../rules/cluster-index.ts';

/** Keeps migrations for load from concentrating control-plane VMs (docs/development/decisions/kubernetes-nodes.md). */

type Scope = Pick<ClusterIndex, 'cluster' | 'settings'>;

/** A guest that may be unreadable. */
type PlacedVm = Pick<Guest, 'vmid' | 'node' | 'kubernetesNode'>;

/** Returns the Kubernetes cluster whose control plane runs in the guest, if there is one. */
export function controlPlaneOf(guest: PlacedVm | undefined): string | undefined {
  return guest?.kubernetesNode?.isControlPlane ? guest.kubernetesNode.cluster : undefined;
}

/**
 * Returns a block if the guests would give the target more than its even share of a control plane, or more members than
 * their source has. Other migrations may fail, so a VM that leaves the target still counts, and one that comes to the
 * source does not.
 *
 * @param movedGuests The guests of one migration.
 * @param plannedTargets The targets of the plan's other migrations, by VMID.
 */
export function controlPlaneBlock(
  movedGuests: readonly Guest[],
  target: string,
  scope: Scope,
  plannedTargets?: ReadonlyMap<number, string>,
): TargetBlock | undefined {
  const { cluster, settings } = scope;
  for (const guest of movedGuests) {
    const controlPlane = controlPlaneOf(guest);
    if (controlPlane === undefined || guest.node === target) continue;
    if (onlyRepairs(settings) || settings.waiver?.liftsRules) return undefined;
    if (settings.controlPlanesMayLeave?.includes(guest.node)) return undefined;
    const members = membersByControlPlane(cluster).get(controlPlane) ?? [];
    const peers = members.filter(({ vmid }) => !movedGuests.some((each) => each.vmid === vmid));
    const destinationOf = (member: Member) => plannedTargets?.get(member.vmid) ?? member.destination;
    const targetPeers = peers.filter((each) => each.node === target || destinationOf(each) === target);
    if (targetPeers[0] === undefined) continue;
    const stayers = peers.filter((each) => each.node === guest.node && destinationOf(each) === guest.node);
    const hosts = openHosts(scope);
    const movedCount = members.length - peers.length;
    const countOnOpenHosts = movedCount + peers.filter((each) => hosts.has(destinationOf(each))).length;
    const evenShare = Math.ceil(countOnOpenHosts / hosts.size);
    if (targetPeers.length > stayers.length || targetPeers.length + movedCount > evenShare)
      return { kind: 'JoinsControlPlane', partner: targetPeers[0].vmid };
  }
  return undefined;
}

/** Returns the migrations of a plan that override `controlPlaneBlock` in their turn, each with that block. */
export function findColocations(
  scope: Scope & { readonly plan: Plan },
): ReadonlyMap<PlannedMigration, TargetBlock> {
  const { migrations } = scope.plan;
  const vms = scope.cluster.guests.filter((guest) => controlPlaneOf(guest) !== undefined);
  if (vms.length === 0) return new Map();
  return new Map(
    migrations.flatMap((migration, position) => {
      const earlierTargets = targetsOf(migrations.slice(0, position));
      const movedVms = vms
        .filter(({ vmid }) => targetsOf([migration]).has(vmid))
        .map((vm) => ({ ...vm, node: earlierTargets.get(vm.vmid) ?? vm.node }));
      const block = controlPlaneBlock(movedVms, migration.target, scope, earlierTargets);
      return block ? [[migration, block] as const] : [];
    }),
  );
}

interface Member extends PlacedVm {
  /** The node on which the VM is once the running migrations have ended. */
  readonly destination: string;
}

const memberCache = new WeakMap<Cluster, ReadonlyMap<string | undefined, readonly Member[]>>();

function membersByControlPlane(cluster: Cluster): ReadonlyMap<string | undefined, readonly Member[]> {
  return getOrCreate(memberCache, cluster, () => {
    const members = [...cluster.guests, ...cluster.unreadable]
      .filter((vm) => controlPlaneOf(vm) !== undefined)
      .map((vm) => ({
        ...vm,
        destination: cluster.incoming.find(({ vmid }) => vmid === vm.vmid)?.node ?? vm.node,
      }));
    return Map.groupBy(members.sort(byVmid), controlPlaneOf);
  });
}

const hostCache = new WeakMap<Scope, ReadonlySet<string>>();

/** Returns the hosts that share a control plane's VMs. As in a Spread rule, a briefly unavailable host counts. */
function openHosts(scope: Scope): ReadonlySet<string> {
  return getOrCreate(hostCache, scope, () => {
    const openNodes = scope.cluster.nodes.filter((node) => isUp(node) && isOpen(node.name, scope.settings));
    return new Set(openNodes.map(({ name }) => name));
  });
}
