import { isDeepStrictEqual } from 'node:util';
import { mobilityOf } from '../../balancing/constraints/mobility.ts';
import type { ExpectedLoad } from '../../balancing/model/attempt-settings.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { movesAsMany } from '../moves/failed-targets.ts';
import type { LeavingGuest } from '../state/stuck-guests.ts';
import type { HaEvacuation } from './ha-evacuation.ts';
import type { DrainQuestion, NodeGuests } from './leaving-guests.ts';
import { horizonOf } from './shutdown-consent.ts';

/** Says when a drain has to make room for the guests that HA moves, and judges the result. This module does no I/O. */

interface Decided extends NodeGuests {
  readonly drain: LivePlan;
}

/** Whether HA needs another decision than the first, because it lacks room or the plan fills one of its targets. */
export function needsRoomForHa(first: Decided, question: DrainQuestion): boolean {
  const fullNodes = question.settings.placement.waitsForCapacity ? filledByHa(first, question) : [];
  return (
    leavesHaWithoutRoom(first) || first.drain.plan.migrations.some(({ target }) => fullNodes.includes(target))
  );
}

/** Whether another decision replaces a first one that `needsRoomForHa`. */
export function isBetterForHa(next: Decided, first: Decided, question: DrainQuestion): boolean {
  const wasStuck = (vmid: number) =>
    !first.evacuation.refusals.has(vmid) && first.leaving.some((each) => each.vmid === vmid && each.why);
  if (next.leaving.some(({ vmid, why }) => why && !wasStuck(vmid))) return false;
  if (leavesHaWithoutRoom(first)) return true;
  // A begun turn tolerates a node just above the limit. That margin is for wavering use, so other targets are
  // worth trying, but no further migration or shutdown.
  const [planBefore, planAfter] = [first.drain.plan, next.drain.plan];
  return (
    movesAsMany(planAfter, planBefore) &&
    movesAsMany(planBefore, planAfter) &&
    filledByHa(next, question).length === 0
  );
}

function leavesHaWithoutRoom(decided: Decided): boolean {
  return decided.leaving.some((guest) => lacksRoomByHa(guest, decided));
}

function lacksRoomByHa({ vmid }: LeavingGuest, { evacuation }: Decided): boolean {
  return evacuation.refusals.get(vmid)?.reason === 'NoRoom';
}

/** Returns the nodes that HA would fill above `relieveAbove`. */
function filledByHa({ evacuation }: Decided, { settings }: DrainQuestion): readonly string[] {
  return evacuation.forecasts
    .flatMap(({ memoryShares }) => [...memoryShares])
    .flatMap(([node, share]) => (share > settings.relieveAbove.memory ? node : []));
}

type Loads = readonly ExpectedLoad[];

/** Appends the loads that are new: first those that cover all forecasts together, and then those of each forecast. */
export function loadsToTry(known: readonly Loads[], { forecasts }: HaEvacuation): readonly Loads[] {
  const each = forecasts.map(({ loads }) => loads);
  const together = [...Map.groupBy(each.flat(), ({ node }) => node)].map(([node, loads]) => ({
    node,
    busyCpus: Math.max(...loads.map(({ busyCpus }) => busyCpus)),
    memoryBytes: Math.max(...loads.map(({ memoryBytes }) => memoryBytes)),
    freeBytes: Math.max(...loads.map(({ freeBytes }) => freeBytes)),
  }));
  return [...known, together, ...each].filter(
    (loads, position, all) => all.findIndex((other) => isDeepStrictEqual(other, loads)) === position,
  );
}

/** Counts HA's guests as leaving while guests of other nodes make room, or the node would be drained without that room. */
export function withHaGuestsLeaving<D extends Decided>(decided: D, { node }: DrainQuestion): D {
  if (decided.drain.plan.migrations.every(({ source }) => source === node)) return decided;
  const waitingGuests = decided.leftToHa.map(({ vmid, name }) => ({ vmid, name, why: undefined }));
  return { ...decided, leaving: [...decided.leaving, ...waitingGuests] };
}

/** Lets HA's guests wait instead of stalling the maintenance, while a guest that may make room for them is busy or cooling down. */
export function withWaitForRoom<D extends Decided>(decided: D, question: DrainQuestion): D {
  const { settings, spec } = question;
  const index = indexCluster(decided.drain.clusterWithCooldowns, settings);
  const fullNodes = filledByHa(decided, question);
  const heldGuests = index.cluster.guests
    .filter(({ node, status }) => fullNodes.includes(node) && status === 'running')
    .filter((guest) => mobilityOf(guest, index, { kind: 'InGeneral' }).nature === 'Free')
    .map((guest) => ({ guest, ...mobilityOf(guest, index, horizonOf(spec)) }))
    .find(({ nature }) => nature === 'Passing');
  if (!heldGuests) return decided;
  const cause = `${vmidAndName(heldGuests.guest)} may make room later: ${heldGuests.reason}`;
  const leaving = decided.leaving.map((guest): LeavingGuest => {
    if (!lacksRoomByHa(guest, decided)) return guest;
    return {
      ...guest,
      why: { reason: 'NoRoom', message: `${guest.why?.message}; ${cause}`, remedies: ['Wait'] },
    };
  });
  return { ...decided, leaving };
}
