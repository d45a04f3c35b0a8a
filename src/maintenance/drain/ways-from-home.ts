import { rebootsNodes } from '../../api/maintenance-actions.ts';
import { mobilityWith, withoutHaRefusals } from '../../balancing/constraints/mobility.ts';
import { accountMemory } from '../../balancing/load/memory-account.ts';
import { type Cluster, type Guest, isUp } from '../../balancing/model/cluster.ts';
import { byVmid } from '../../balancing/model/order.ts';
import { ALL_PERMISSIONS } from '../../balancing/model/permissions.ts';
import { type ClusterIndex, indexCluster } from '../../balancing/rules/cluster-index.ts';
import { haNodeBlock, isAllowedOn } from '../../balancing/rules/ha-placement.ts';
import { matchesAnyGlob } from '../../lib/text/glob.ts';
import { present } from '../../lib/text/listing.ts';
import type { HomeWays } from '../state/home-advice.ts';
import type { LeavingGuest } from '../state/next-step.ts';
import { predictHaEvacuation } from './ha-evacuation.ts';
import { type DrainQuestion, guestsOn, indexAfterDrain } from './leaving-guests.ts';
import { memoryLimitForHa } from './memory-limits.ts';
import type { PlannedGuests } from './plan-guests.ts';
import { assessRoom } from './room-shortage.ts';
import { horizonOf } from './shutdown-consent.ts';

/**
 * Finds the ways in which guests that only HA can move could leave their node. It tries each way on the
 * cluster's model, so that no advice leads to the next block. This module does no I/O.
 */

/** Returns the leaving guests, and adds the ways out to those that are stuck because only HA can move them. */
export function withWaysFromHome(question: DrainQuestion, planned: PlannedGuests): readonly LeavingGuest[] {
  const { leaving, evacuation } = planned;
  const isStuckAtHome = ({ vmid, why }: LeavingGuest) =>
    why?.remedies.some(
      (remedy) =>
        remedy === 'LetHaMigrate' ||
        remedy === 'UseHaMaintenance' ||
        (remedy === 'FreeCapacity' && evacuation.refusals.has(vmid)),
    );
  if (!leaving.some(isStuckAtHome)) return leaving;
  const ways = findWays(question, planned);
  // Only HA guests can leave a node in maintenance mode. The remedy for a drain says to move the others first.
  const hasOnlyHaGuests = guestsOn(question, planned.cluster).every(({ ha }) => ha !== undefined);
  const mode =
    ways.canHaMove &&
    (!ways.reboots || hasOnlyHaGuests) &&
    `HA's maintenance mode moves it: \`ha-manager crm-command node-maintenance enable ${question.node}\``;
  return leaving.map((guest) => {
    const { why } = guest;
    if (!why || !isStuckAtHome(guest)) return guest;
    return { ...guest, why: { ...why, message: present([why.message, mode]).join('; '), ways } };
  });
}

function findWays(question: DrainQuestion, planned: PlannedGuests): HomeWays {
  const { node, spec, settings, survey, hasTurnBegun } = question;
  const { haOnReboot } = survey.impact;
  const reboots = rebootsNodes(spec.action);
  const isLeftToHa = reboots && haOnReboot === 'Migrate';
  const before = indexCluster(accountMemory(planned.cluster, settings), settings);
  const index = indexAfterDrain(planned.cluster, planned.drain.plan, settings);
  // A guest that lacks a permission today meets the same block once it has that permission.
  const staying = guestsOn(question, index.cluster)
    .filter(({ ha, status }) => ha !== undefined && status !== 'stopped')
    .map((guest) => ({ guest, ...mobilityWith(ALL_PERMISSIONS, guest, index, horizonOf(spec)) }));
  const leftToHa = staying.filter(({ nature }) => nature === 'LeftToHa').map(({ guest }) => guest);
  const selected = planned.cluster.guests.filter(
    (guest) => guest.ha && guest.status !== 'stopped' && matchesAnyGlob(spec.nodes, guest.node),
  );
  const homebound = selected.filter((guest) => reboots && guest.node !== node && isHomebound(guest, before));

  // The shutdown policy holds for every node, so HA also has to be able to empty the maintenance's other nodes.
  const fitsUnder = (memoryLimit: number | undefined) =>
    [[node, leftToHa] as const, ...Map.groupBy(homebound, (guest) => guest.node)].every(
      ([source, guests]) => {
        const known = source === node ? index : before;
        const { refusals } = predictHaEvacuation({ node: source, guests, index: known, memoryLimit });
        return [...refusals.values()].every(({ remedies }) => remedies.includes('Wait'));
      },
    );
  // HA cannot leave a guest behind, and the node does not go down until the last one has left.
  const mayAllLeave =
    staying.every(({ nature }) => nature !== 'Lasting') && !planned.bound.some(({ guest }) => guest.ha);
  const memoryLimit = memoryLimitForHa(settings, hasTurnBegun);
  const isBalancedByHa = staying.some(({ block }) => block === 'HaRebalancing');
  const failingBack = isBalancedByHa ? [] : selected.filter((guest) => failsBack(guest, before));
  const shortage = assessRoom(question, withoutFailback(planned.cluster, failingBack), []);
  return {
    program: survey.program,
    reboots,
    haOnReboot,
    returnsGuests: spec.afterwards === 'Return',
    canHaMove: !isLeftToHa && mayAllLeave && fitsUnder(memoryLimit),
    helpsOverfill: isLeftToHa && memoryLimit !== undefined && fitsUnder(undefined),
    failingBack: failingBack.toSorted(byVmid),
    needsShutdown: shortage.staying.length > 0,
    needsHaShutdown: shortage.staying.some(({ ha }) => ha !== undefined),
  };
}

/** Whether HA would not let the guest stay on any other node. */
function isHomebound(guest: Guest, index: ClusterIndex): boolean {
  return index.nodes.every(
    (node) => node.name === guest.node || !isUp(node) || haNodeBlock(guest, node.name, index) !== undefined,
  );
}

/** Whether only the guest's failback keeps it from staying on some other node. */
function failsBack(guest: Guest, index: ClusterIndex): boolean {
  return (
    guest.ha?.failback === true &&
    index.nodes.some(({ name }) => {
      const rule = name === guest.node ? undefined : haNodeBlock(guest, name, index);
      return rule !== undefined && isAllowedOn(rule, name);
    })
  );
}

function withoutFailback(cluster: Cluster, guests: readonly Guest[]): Cluster {
  const changed = new Set(guests);
  return {
    ...cluster,
    guests: cluster.guests.map((guest) =>
      guest.ha && changed.has(guest)
        ? { ...withoutHaRefusals(guest), ha: { ...guest.ha, failback: false } }
        : guest,
    ),
  };
}
