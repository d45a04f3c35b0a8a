import { controlPlaneBlock, controlPlaneOf } from '../../balancing/constraints/control-planes.ts';
import { lastingBlock } from '../../balancing/constraints/guest-block.ts';
import { targetBlock } from '../../balancing/constraints/target-block.ts';
import { localDisks } from '../../balancing/constraints/volumes.ts';
import { accountMemory } from '../../balancing/load/memory-account.ts';
import { describeTargetBlock } from '../../balancing/model/block.ts';
import { examined, type Guest } from '../../balancing/model/cluster.ts';
import { byName, byVmid } from '../../balancing/model/order.ts';
import { targetsOf } from '../../balancing/model/plan.ts';
import { type ClusterIndex, indexCluster } from '../../balancing/rules/cluster-index.ts';
import { dependsOnOtherGuests, keepsTogether } from '../../balancing/rules/rule-types.ts';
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
      const leaving = group.find(({ vmid }) => targets.has(vmid));
      const remedy = leaving
        ? `the plan moves ${nameOf(leaving)} to ${targets.get(leaving.vmid)}`
        : adviseSeparation(group, index);
      return `The Kubernetes control-plane nodes ${abbreviateList(group.map(nameOf))} are all on ${group[0]?.node}: ${remedy}.`;
    });
}

function isWantedTogether(group: readonly Guest[], index: ClusterIndex): boolean {
  const wanted = [
    ...index.placementRules.filter(keepsTogether).map(({ vmids }) => vmids),
    ...group.map(({ vmid }) => [vmid, ...index.partnersOf(vmid)]),
  ];
  return wanted.some((vmids) => group.every(({ vmid }) => vmids.includes(vmid)));
}

/** Returns the remedy as a clause. A migration by hand lasts under either strategy, because balancing does not undo it. */
function adviseSeparation(group: readonly Guest[], index: ClusterIndex): string {
  const options = index.nodes
    .toSorted(byName)
    .flatMap((node) =>
      group
        .filter((guest) => guest.node !== node.name && !controlPlaneBlock([guest], node.name, index))
        .map((guest) => ({ guest, target: node.name, block: targetBlock(guest, node, index) })),
    );
  const option = options.find(({ block }) => block === undefined) ?? options[0];
  if (option === undefined) return 'every other host has one too, so add a host to separate them';
  const { guest, target, block } = option;
  if (block)
    return `move ${nameOf(guest)} to ${target} once that is possible (${describeTargetBlock(block, target)})`;
  const examination = examined(guest);
  const copies = examination && localDisks(examination, index).length > 0 ? ' --with-local-disks' : '';
  const byHand = `run \`qm migrate ${guest.vmid} ${target} --online${copies}\` there`;
  return wouldApartApply(group, index) && lastingBlock(guest, index) === undefined
    ? `${byHand}, or set placement.kubernetesNodes: Apart to keep them apart`
    : `to separate them, ${byHand}`;
}

/** Only Optimize follows `Apart` by moving guests, and a rule of the user takes its place. */
function wouldApartApply(group: readonly Guest[], { settings, placementRules }: ClusterIndex): boolean {
  const isRuled = placementRules
    .filter(dependsOnOtherGuests)
    .some(({ vmids }) => group.some(({ vmid }) => vmids.includes(vmid)));
  return settings.strategy === 'Optimize' && !isRuled;
}

function nameOf({ kubernetesNode, name }: Guest): string {
  return kubernetesNode?.name ?? name;
}
