import { controlPlaneBlock, controlPlaneOf } from '../../balancing/constraints/control-planes.ts';
import { examinationBlock, lastingBlock } from '../../balancing/constraints/guest-block.ts';
import { headroomBlock } from '../../balancing/constraints/headroom.ts';
import { targetBlock } from '../../balancing/constraints/target-block.ts';
import { localDisks } from '../../balancing/constraints/volumes.ts';
import { accountMemory } from '../../balancing/load/memory-account.ts';
import { describeGuestBlock, describeTargetBlock } from '../../balancing/model/block.ts';
import { type ClusterNode, examined, type Guest } from '../../balancing/model/cluster.ts';
import { byName, byVmid } from '../../balancing/model/order.ts';
import { ALL_PERMISSIONS, withPermissions } from '../../balancing/model/permissions.ts';
import { targetsOf } from '../../balancing/model/plan.ts';
import { type ClusterIndex, indexCluster } from '../../balancing/rules/cluster-index.ts';
import { dependsOnOtherGuests, keepsTogether } from '../../balancing/rules/rule-types.ts';
import { reliefSettings } from '../../balancing/stages/shared-relief.ts';
import { ascending } from '../../lib/collections.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';

/** Warns about the control-plane VMs of one Kubernetes cluster that share a host, unless a rule wants them together. */
export function describeControlPlanesTogether({ cluster, settings, plan }: LivePlan): readonly string[] {
  const vms = cluster.guests.filter((guest) => controlPlaneOf(guest) !== undefined).sort(byVmid);
  const groups = [...Map.groupBy(vms, (vm) => `${vm.node} ${controlPlaneOf(vm)}`).values()].filter(
    ({ length }) => length > 1,
  );
  if (groups.length === 0) return [];
  const index = indexCluster(accountMemory(cluster, settings), settings);
  const targets = targetsOf(plan.migrations);
  return groups
    .filter((group) => !isWantedTogether(group, index))
    .map((group) => {
      const leavingVm = group.find(({ vmid }) => targets.has(vmid));
      const remedy = leavingVm
        ? `the plan moves ${kubernetesNodeName(leavingVm)} to ${targets.get(leavingVm.vmid)}`
        : adviseSeparation(group, vms, index);
      return `The Kubernetes control-plane nodes ${abbreviateList(group.map(kubernetesNodeName))} are ${group.length === 2 ? 'both' : 'all'} on ${group[0]?.node}: ${remedy}.`;
    });
}

function isWantedTogether(group: readonly Guest[], index: ClusterIndex): boolean {
  const ruleGroups = [
    ...index.placementRules.filter(keepsTogether).map(({ vmids }) => vmids),
    ...group.map(({ vmid }) => [vmid, ...index.partnersOf(vmid)]),
  ];
  return ruleGroups.some((vmids) => group.every(({ vmid }) => vmids.includes(vmid)));
}

/** Returns the remedy as a clause. A migration by hand lasts under either strategy, because balancing does not undo it. */
function adviseSeparation(group: readonly Guest[], vms: readonly Guest[], index: ClusterIndex): string {
  const peers = vms.filter((vm) => controlPlaneOf(vm) === controlPlaneOf(group[0]));
  const peerCountOn = ({ name }: ClusterNode) => peers.filter(({ node }) => node === name).length;
  const manualSettings = withPermissions(reliefSettings(index.settings), ALL_PERMISSIONS);
  const byHand = indexCluster(index.cluster, manualSettings);
  const options = index.nodes
    .filter((node) => peerCountOn(node) + 1 < group.length)
    .filter(({ name }) => controlPlaneBlock(group.slice(0, 1), name, byHand) === undefined)
    .sort(byName)
    .sort(ascending(peerCountOn))
    .flatMap((node) =>
      group.map((guest) => ({ guest, target: node.name, obstacle: whyNoLiveMigration(guest, node, byHand) })),
    );
  const option = options.find(({ obstacle }) => obstacle === undefined) ?? options[0];
  if (option === undefined)
    return 'they are spread as evenly as the hosts allow, so only a further host separates them';
  const { guest, target, obstacle } = option;
  if (obstacle) return `move ${kubernetesNodeName(guest)} to ${target} once that is possible (${obstacle})`;
  const examination = examined(guest);
  const diskFlag = examination && localDisks(examination, index).length > 0 ? ' --with-local-disks' : '';
  const command = `run \`qm migrate ${guest.vmid} ${target} --online${diskFlag}\` on ${guest.node}`;
  return wouldApartApply(group, index) && lastingBlock(guest, index) === undefined
    ? `${command}, or set placement.kubernetesNodes: Apart to keep them apart`
    : `to separate them, ${command}`;
}

/** Says why a live migration would fail, or would fill its target so far that a relief undoes it. */
function whyNoLiveMigration(guest: Guest, node: ClusterNode, index: ClusterIndex): string | undefined {
  const ownBlock = guest.examination && examinationBlock(guest.examination, guest, index);
  if (ownBlock) return describeGuestBlock(ownBlock);
  const block =
    targetBlock(guest, node, index) ??
    (node.availability === 'Online' ? headroomBlock([guest], node, index) : undefined);
  return block && describeTargetBlock(block, node.name);
}

/** Only Optimize follows `Apart` by moving guests, and a rule of the user takes its place. */
function wouldApartApply(group: readonly Guest[], { settings, placementRules }: ClusterIndex): boolean {
  const isRuled = placementRules
    .filter(dependsOnOtherGuests)
    .some(({ vmids }) => group.some(({ vmid }) => vmids.includes(vmid)));
  return settings.strategy === 'Optimize' && !isRuled;
}

function kubernetesNodeName({ kubernetesNode, name }: Guest): string {
  return kubernetesNode?.name ?? name;
}
