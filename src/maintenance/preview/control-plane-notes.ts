import type { Cluster } from '../../balancing/model/cluster.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { type ControlPlaneVm, controlPlanesIn } from '../state/colocated-vms.ts';
import type { Homes } from '../state/guest-homes.ts';
import { describeSharedHost, hasMajority } from '../status/shared-hosts.ts';

/** What a node's turn is predicted to do. */
interface PredictedTurn {
  readonly node: string;
  readonly reboots: boolean;
  /** The targets of the drain's migrations, by VMID. */
  readonly targets: ReadonlyMap<number, string>;
  /** The cluster after the drain. */
  readonly drained: Cluster;
  /** The VMs that are beside another one after the drain. */
  readonly colocated: Homes;
  /** The targets of the migrations after the reboot, by VMID. */
  readonly returns: ReadonlyMap<number, string>;
}

/** Names each host on which a drain colocates control-plane VMs, or to which it moves their majority, and what ends that. */
export function controlPlaneNotes(turn: PredictedTurn): readonly string[] {
  const { node, targets, drained, colocated } = turn;
  return controlPlanesIn(drained).flatMap((plane) =>
    [...Map.groupBy(plane, (vm) => vm.node)].flatMap(([host, vms]) => {
      const isNew = vms.some(({ vmid }) => targets.has(vmid));
      const isRisky = vms.some(({ vmid }) => colocated.has(vmid)) || hasMajority(host, plane);
      if (!isNew || !isRisky) return [];
      return [
        `While ${node} ${turn.reboots ? 'reboots' : 'is drained'}, ${describeSharedHost(host, plane)}. ${describeEnd(vms, turn)}`.trim(),
      ];
    }),
  );
}

function describeEnd(vms: readonly ControlPlaneVm[], { reboots, colocated, returns }: PredictedTurn): string {
  const named = (some: readonly ControlPlaneVm[]) => abbreviateList(some.map(vmidAndName), 3);
  const due = vms.filter(({ vmid }) => colocated.has(vmid));
  if (!reboots) return due.length === 0 ? '' : `After the drain, move ${named(due)} back yourself.`;
  const returning = vms.filter(({ vmid }) => returns.has(vmid));
  if (returning.length === 0) return due.length === 0 ? '' : 'That will probably outlast the reboot.';
  return `${named(returning)} ${returning.length === 1 ? 'returns' : 'return'} after the reboot.`;
}
