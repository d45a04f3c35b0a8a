import type { PreviewedGuest, PreviewStatus } from '../../api/generated/node-maintenance.ts';
import { MAINTENANCE_LIMITS as LIMITS } from '../../api/generated/status-limits.ts';
import { REMEDIES, type Remedy } from '../../api/remedies.ts';
import { describeObstacle, type Wait } from '../../api/wait.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { ascending, indexBy, unique } from '../../lib/collections.ts';
import { abbreviateList, describeAlike } from '../../lib/text/listing.ts';
import { asSentence } from '../../lib/text/sentence.ts';
import { shorten, shortenMessage } from '../../lib/text/shortened-text.ts';
import { adviseOnHomes, type HomeWays } from '../state/ha-advice.ts';
import type { NodeTurn } from './preview-maintenance.ts';

/** A preview as it is shown and stored. */
export type PreviewSummary = Omit<PreviewStatus, 'observedGeneration' | 'time'>;

type Blocker = PreviewSummary['blockers'][number];

/**
 * Groups the blockers of all nodes by remedy, and within a remedy by cause.
 *
 * @param general What blocks the maintenance as a whole.
 */
export function summarizePreview(turns: readonly NodeTurn[], general: readonly Wait[] = []): PreviewSummary {
  const obstacles = indexBy([...general, ...turns.flatMap((turn) => turn.obstacles)], describeObstacle);
  const blockers = [
    ...[...obstacles.values()].map((why) => ({ remedy: remedyOf(why), message: describeObstacle(why) })),
    ...turns.flatMap(({ node, unreadDetail }) =>
      unreadDetail === undefined
        ? []
        : [{ remedy: 'ReadAgain', message: `${node} could not be read: ${unreadDetail}.` }],
    ),
    ...guestBlockers(turns),
  ];
  const order: readonly string[] = Object.keys(REMEDIES);
  const notes = turns.flatMap(({ node, brokenTies, returnsHome, notes: own }, at) => {
    const ties = [...Map.groupBy(brokenTies, ({ detail }) => detail)].map(
      ([harm, guests]) =>
        `A tie breaks for ${namesOf(guests, 10)}: ${harm}.${returnsHome ? ' That ends with the return after the reboot.' : ''}`,
    );
    // A note about the whole cluster is shown with the first node only.
    const earlierNotes = turns.slice(0, at).flatMap((turn) => turn.notes);
    return [...ties, ...own.filter((note) => !earlierNotes.includes(note))].map((message) => ({
      node,
      message,
    }));
  });
  const targets = turns.flatMap((turn) => turn.targets);
  const advice = adviseOnHomes(waysOf(turns), 'Preview');
  const ignoredTies = unique(turns.flatMap((turn) => turn.ignoredTies ?? []));
  const blockingTies = unique(
    turns.flatMap(({ stuck }) => stuck.flatMap(({ why }) => why?.ignoreTies ?? [])),
  ).filter((kind) => !ignoredTies.includes(kind));
  return {
    nodes: turns.map(({ node }) => ({ name: node })),
    guests: turns.flatMap(({ guests }) => guests),
    blockers: blockers.toSorted(ascending(({ remedy }) => order.indexOf(remedy))),
    ...(ignoredTies.length > 0 && { ignoredTies }),
    ...(blockingTies.length > 0 && { blockingTies }),
    ...(advice && { advice }),
    notes,
    ...(targets.length > 0 && { targets }),
  };
}

/** Under `shutdown_policy=migrate` no HA guest can go down, so one that has to rules that way out for every node. */
function waysOf(turns: readonly NodeTurn[]): readonly HomeWays[] {
  const stuckGuests = turns.flatMap((turn) => turn.stuck);
  const stopsHaGuests =
    stuckGuests.some(({ why }) => why?.remedies.includes('ShutDownHaGuests')) ||
    turns.some(({ guests }) => guests.some(({ outcome, via }) => outcome === 'Shutdown' && via === 'HA'));
  const ways = stuckGuests.flatMap(({ why }) => why?.ways ?? []);
  return ways.map((each) => ({ ...each, canHaMove: each.canHaMove && !stopsHaGuests }));
}

function remedyOf({ reason, stalled, isDenied }: Wait): Remedy {
  if (reason === 'Forbidden' && !isDenied) return 'GrantPrivileges';
  if (reason === 'OutsideWindow') return 'ExtendWindow';
  return stalled ? 'FixCluster' : 'Wait';
}

function guestBlockers(turns: readonly NodeTurn[]): readonly Blocker[] {
  const entries = turns.flatMap(({ node, stuck, proposed }) =>
    stuck.flatMap(({ vmid, name, why }) =>
      (why?.remedies ?? ['Wait']).map((remedy) => ({
        vmid,
        name,
        node,
        remedy,
        cause: why?.message ?? '',
        isProposed: proposed.includes(vmid),
      })),
    ),
  );
  return [...Map.groupBy(entries, ({ remedy }) => remedy)].flatMap(([remedy, all]) =>
    [...Map.groupBy(all, ({ cause }) => cause)].map(([cause, guests]) => {
      const places = [...placesOf(guests.slice(0, 1)), ...placesOf(guests.slice(1))];
      const message = asSentence(describeAlike(places, cause, 4, '; '));
      const vmids = guests.filter(({ isProposed }) => isProposed).map(({ vmid }) => vmid);
      return { remedy, message, ...(vmids.length > 0 && { vmids }) };
    }),
  );
}

/** Names the guests of each node, such as `101 dns, 102 web on pve1`. */
function placesOf(guests: readonly Pick<PreviewedGuest, 'vmid' | 'name' | 'node'>[]): readonly string[] {
  return [...Map.groupBy(guests, ({ node }) => node)].map(([node, some]) => `${namesOf(some)} on ${node}`);
}

function namesOf(guests: readonly { readonly vmid: number; readonly name: string }[], count = 4): string {
  return abbreviateList(guests.map(vmidAndName), count);
}

/**
 * Cuts a preview to the size of a status. It keeps a guest of every kind of outcome and a blocker of every
 * remedy, because users give their consent by those.
 */
export function fitPreview({
  nodes,
  guests,
  blockers,
  advice,
  notes,
  targets,
  ...ties
}: PreviewSummary): PreviewSummary {
  const hasDowntime = ({ outcome }: PreviewedGuest) => outcome !== 'Live' && outcome !== 'Offline';
  const keptGuests = firstOf(
    guests,
    LIMITS['preview.guests'],
    ({ outcome, via }) => `${outcome} ${via}`,
    hasDowntime,
  );
  return {
    ...ties,
    nodes: nodes.map(({ name }) => {
      const [all = 0, shown = 0] = [guests, keptGuests].map(
        (some) => some.filter(({ node }) => node === name).length,
      );
      return { name, ...(all > shown && { omitted: all - shown }) };
    }),
    guests: keptGuests.map(({ reason, ...guest }) => ({
      ...guest,
      name: shorten(guest.name, LIMITS['preview.guests[].name']),
      ...(reason !== undefined && { reason: shorten(reason, LIMITS['preview.guests[].reason']) }),
    })),
    blockers: firstOf(blockers, LIMITS['preview.blockers'], ({ remedy }) => remedy).map(
      ({ remedy, message, vmids }) => ({
        remedy,
        ...(vmids && { vmids: vmids.slice(0, LIMITS['preview.blockers[].vmids']) }),
        message: shortenMessage(message, LIMITS['preview.blockers[].message']),
      }),
    ),
    ...(advice && {
      advice: { ...advice, message: shortenMessage(advice.message, LIMITS['preview.advice.message']) },
    }),
    notes: firstOf(notes, LIMITS['preview.notes'], ({ node }) => node).map(({ node, message }) => ({
      node,
      message: shortenMessage(message, LIMITS['preview.notes[].message']),
    })),
    ...(targets && { targets: firstOf(targets, LIMITS['preview.targets'], ({ node }) => node) }),
  };
}

/** Keeps `count` items in their order: the first of each kind, then the important ones, then the others. */
function firstOf<T>(
  items: readonly T[],
  count: number,
  kindOf: (item: T) => string,
  isImportant = (_: T) => false,
): T[] {
  const firsts = [...Map.groupBy(items, kindOf).values()].flatMap((some) => some.slice(0, 1));
  const keptItems = new Set(unique([...firsts, ...items.filter(isImportant), ...items]).slice(0, count));
  return items.filter((item) => keptItems.has(item));
}
