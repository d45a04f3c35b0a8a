import type { Cluster } from '../../balancing/model/cluster.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { isReturnedByHa } from '../../balancing/model/high-availability.ts';
import { relocate } from '../../balancing/prediction/predicted-cluster.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import type { HaEvacuation } from '../drain/ha-evacuation.ts';
import {
  type ControlPlaneVm,
  colocatedVms,
  controlPlanesIn,
  describeSharedHost,
  isSinglePointOfFailure,
} from '../homes/colocated-vms.ts';
import type { Homes } from '../homes/guest-homes.ts';
import { withLeavers } from '../homes/note-homes.ts';

/** What is predicted to happen while a node is active. */
interface PredictedTurn {
  readonly node: string;
  readonly reboots: boolean;
  /** The targets of the drain's migrations, by VMID. */
  readonly targets: ReadonlyMap<number, string>;
  /** The cluster after the drain. */
  readonly drained: Cluster;
  /** The homes of the guests that the maintenance has moved by then. */
  readonly homes: Homes;
  /** The targets of the migrations after the reboot, by VMID. */
  readonly returns: ReadonlyMap<number, string>;
}

/**
 * Names each host on which the drain or HA colocates control-plane VMs, and what ends that. Of two forecasts for HA, it
 * describes one that has such a host.
 */
export function controlPlaneNotes(turn: PredictedTurn, { forecasts }: HaEvacuation): readonly string[] {
  const turns = forecasts.length === 0 ? [turn] : forecasts.map(({ targets }) => withHaMoves(turn, targets));
  return turns.map(describeSharedHosts).find(({ length }) => length > 0) ?? [];
}

/** Adds the moves that HA makes for the shutdown, and those that it makes afterwards. */
function withHaMoves(turn: PredictedTurn, targets: PredictedTurn['targets']): PredictedTurn {
  const haGuests = turn.drained.guests.filter(({ vmid }) => targets.has(vmid));
  return {
    ...turn,
    targets: new Map([...turn.targets, ...targets]),
    drained: relocate(turn.drained, targets),
    homes: new Map([...turn.homes, ...withLeavers(new Map(), turn.node, haGuests)]),
    returns: new Map([
      ...turn.returns,
      ...haGuests.filter(isReturnedByHa).map(({ vmid }) => [vmid, turn.node] as const),
    ]),
  };
}

function describeSharedHosts(turn: PredictedTurn): readonly string[] {
  const { node, targets, drained, homes } = turn;
  const joinedVms = colocatedVms(homes, drained, node);
  return controlPlanesIn(drained).flatMap((plane) =>
    [...Map.groupBy(plane, (vm) => vm.node)].flatMap(([host, vms]) => {
      const isNew = vms.some(({ vmid }) => targets.has(vmid));
      const isRisky = vms.some(({ vmid }) => joinedVms.has(vmid)) || isSinglePointOfFailure(host, plane);
      if (!isNew || !isRisky) return [];
      return [
        `While ${node} ${turn.reboots ? 'reboots' : 'is drained'}, ${describeSharedHost(host, plane)}. ${describeEnd(vms, joinedVms, turn)}`.trim(),
      ];
    }),
  );
}

function describeEnd(
  vms: readonly ControlPlaneVm[],
  colocated: Homes,
  { reboots, returns }: PredictedTurn,
): string {
  const namesOf = (some: readonly ControlPlaneVm[]) => abbreviateList(some.map(vmidAndName), 3);
  const dueVms = vms.filter(({ vmid }) => colocated.has(vmid));
  if (!reboots)
    return dueVms.length === 0 ? '' : `To bring ${namesOf(dueVms)} back, end the drain with --return.`;
  const homingVms = vms.filter(({ vmid }) => returns.has(vmid));
  if (homingVms.length === 0) return dueVms.length === 0 ? '' : 'That will probably outlast the reboot.';
  return `${namesOf(homingVms)} ${homingVms.length === 1 ? 'returns' : 'return'} after the reboot.`;
}
