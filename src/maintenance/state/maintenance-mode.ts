import type { NodeMaintenanceSpec } from '../../api/generated/node-maintenance.ts';
import { rebootsNodes } from '../../api/maintenance-actions.ts';
import { maintenanceModeCommand } from '../../api/remedies.ts';
import { describeObstacle } from '../../api/wait.ts';
import {
  type Cluster,
  type ClusterNode,
  type Guest,
  isInRequestedMaintenance,
} from '../../balancing/model/cluster.ts';
import { isDrained } from '../../balancing/model/exclusions.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { serviceId } from '../../balancing/model/high-availability.ts';
import type { BalanceSettings } from '../../balancing/model/plan.ts';
import { abbreviateList, countOf, present } from '../../lib/text/listing.ts';

/** Describes what is left to do about a node in HA's maintenance mode. This module does no I/O. */

/** Whether the maintenance may empty a node in that mode. A standing reboot would take the node from under its admin. */
export function namesNodeAlone({ nodes }: NodeMaintenanceSpec, node: string): boolean {
  return nodes.every((name) => name === node);
}

/** Says how to end HA's maintenance mode, which outlasts our maintenance. Undefined if the node is not in that mode. */
export function describeMaintenanceMode(node: ClusterNode | undefined): string | undefined {
  if (!node || !isInRequestedMaintenance(node)) return undefined;
  return `No guest returns to ${node.name} while it is in HA's maintenance mode. To end that mode: ${maintenanceModeCommand('disable', node.name)}.`;
}

/** Says when to end HA's maintenance mode. A drain that outlasted the mode would move HA's returning guests away again. */
export function describeOrderOfEnds({
  node,
  cluster,
  spec,
}: {
  readonly node: string;
  readonly cluster: Cluster;
  readonly spec: NodeMaintenanceSpec;
}): string | undefined {
  if (!isInRequestedMaintenance(cluster.nodes.find(({ name }) => name === node))) return undefined;
  const reboots = rebootsNodes(spec.action);
  const order = reboots
    ? 'End it after the reboot'
    : 'First end the drain and ask for the return, and then end that mode';
  // A reboot that has moved no guest itself ends without a return, whose result would name these guests.
  const stayingAway = cluster.guests.filter(
    (guest) => guest.node !== node && guest.ha?.maintenanceNode === node && !guest.ha.failback,
  );
  return present([
    `No guest returns to ${node} while it is in HA's maintenance mode. ${order}: ${maintenanceModeCommand('disable', node)}.`,
    reboots &&
      stayingAway.length > 0 &&
      `Without failback, ${abbreviateList(stayingAway.map(vmidAndName))} will stay away.`,
  ]).join(' ');
}

/** Returns the command that stops an HA guest, as it stands in a message. */
export function haStopCommand(guest: Guest): string {
  return `\`ha-manager set ${serviceId(guest)} --state stopped\``;
}

/** Names a guest that HA keeps failing to move. HA drops a request for another target meanwhile, so none is advised. */
export function explainFailingMove(guest: Guest): { readonly cause: string; readonly advice: string } {
  const target = guest.ha?.target;
  return {
    cause: `HA keeps failing to move ${vmidAndName(guest)} to ${target}.`,
    advice: `Its task in Proxmox says why. Remove the cause, for example by making room on ${target}, or stop the guest: ${haStopCommand(guest)}.`,
  };
}

/**
 * Counts the guests that HA leaves running on each node in an admin's maintenance mode, and names the drain, unless the
 * policy drains that node itself.
 */
export function describeGuestsInMode(
  { cluster, settings }: { readonly cluster: Cluster; readonly settings: BalanceSettings },
  drainCommand: (node: string) => string,
): readonly string[] {
  return cluster.nodes.flatMap(({ name, byRequest }) => {
    if (!byRequest) return [];
    const guests = cluster.guests.filter(({ node }) => node === name);
    const count = guests.filter(({ status, ha }) => status !== 'stopped' && !ha?.target).length;
    const failingGuest = guests.find(({ ha }) => ha?.isMoveFailing);
    const isDrainedByPolicy = settings.strategy === 'Optimize' && isDrained(name, settings.placement);
    return present([
      count > 0 &&
        !isDrainedByPolicy &&
        `${name} is in HA's maintenance mode, and still runs ${countOf(count, 'guest')}. To empty it: \`${drainCommand(name)}\`.`,
      failingGuest && describeObstacle(explainFailingMove(failingGuest)),
    ]);
  });
}
