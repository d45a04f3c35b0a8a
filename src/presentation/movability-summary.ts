import type { BlockedEntry } from '../api/generated/balance-policy.ts';
import type { Movability } from '../balancing/diagnostics/movability.ts';
import { isMomentary } from '../balancing/model/block.ts';
import { PERMISSIONS, permissionsStoredAs } from '../balancing/model/permissions.ts';
import type { StayGroup } from '../balancing/model/reason-row.ts';
import { countOf, present } from '../lib/text/listing.ts';

/** What follows the number of guests, for one guest and for several. */
const GROUP_PHRASES: Readonly<Record<StayGroup, readonly [string, string]>> = {
  Unexamined: ['has not been fully checked yet', 'have not been fully checked yet'],
  Excluded: ['is excluded', 'are excluded'],
  Devices: ['uses passthrough devices', 'use passthrough devices'],
  Volumes: [
    'has a mount, image or snapshot that cannot move',
    'have mounts, images or snapshots that cannot move',
  ],
  Backups: [
    'stays, because a move would take it out of its backup job',
    'stay, because a move would take them out of their backup jobs',
  ],
  OtherTool: ['is managed by another tool', 'are managed by other tools'],
  Ties: [
    'depends on a network or another resource of its node',
    'depend on networks or other resources of their nodes',
  ],
  Platform: [
    'would move to another CPU vendor or an older Proxmox VE release',
    'would move to another CPU vendor or an older Proxmox VE release',
  ],
  Rules: ['is kept in place by HA or a placement rule', 'are kept in place by HA or placement rules'],
  NoTarget: ['has no suitable target node', 'have no suitable target node'],
};
/** A newer operator may store a reason that this version does not know. */
const OTHER_PHRASES = ['stays for another reason', 'stay for other reasons'] as const;

/** If no more than this fraction can move, the summary is shown first. */
const FEW_MOVABLE_FRACTION = 1 / 3;

export interface MovabilitySummary {
  /** Whether so few guests can move that a user should learn this first. */
  readonly isFew: boolean;
  /** How many guests can move, in a sentence. */
  readonly count: string;
  /** What the other guests need, in sentences. Empty if all can move. */
  readonly others: string;
  /** The part of `others` about the guests that only need a setting. */
  readonly settings: string;
}

/**
 * Says how many guests can move, and for the rest which setting would free how many at what cost.
 *
 * @param namesSettings If false, the guests that only need a setting are counted, but not described.
 * @param blocked Why guests stay at the moment, if the reader sees that too.
 */
export function summarizeMovability(
  movability: Movability | undefined,
  namesSettings = true,
  blocked: readonly BlockedEntry[] = [],
): MovabilitySummary | undefined {
  if (movability === undefined || movability.guests === 0) return undefined;
  const { guests, movable, others } = movability;
  const only = (group: StayGroup) => others.find(({ reasons }) => reasons[0] === group)?.count ?? 0;
  const unknown = only('Unexamined');
  // Guests that were not examined may all be able to move, and a user knows about the excluded ones.
  const wanted = guests - only('Excluded');
  const isFew = wanted > 0 && movable + unknown <= wanted * FEW_MOVABLE_FRACTION;
  const described = others.filter(
    ({ reasons }) => namesSettings || permissionsStoredAs(reasons).length === 0,
  );
  const inability = unknown > 0 ? 'may be able to move' : 'cannot move';
  const ability = movable > 0 ? describeAbility(blocked) : inability;
  return {
    isFew,
    count:
      guests === 1
        ? `The only running guest ${ability}.`
        : `${describeCount(movable, unknown, isFew)} of ${guests} running guests ${movable > 0 ? ability : 'can move'}.`,
    others: describeGroups(described),
    settings: describeGroups(described.filter(({ reasons }) => permissionsStoredAs(reasons).length > 0)),
  };
}

export function movabilityText({ count, others }: MovabilitySummary): string {
  return `${count} ${others}`.trimEnd();
}

/** The count ignores momentary obstacles, so it must not read as a denial of those. */
function describeAbility(blocked: readonly BlockedEntry[]): string {
  const reasons = blocked.map(({ reason }) => reason);
  if (reasons.includes('TargetUnavailable')) return 'can move once a target node accepts guests again';
  return reasons.some(isMomentary) ? 'can move in principle' : 'can move';
}

function describeCount(movable: number, unknown: number, isFew: boolean): string {
  if (unknown > 0) return movable === 0 ? `Up to ${unknown}` : `At least ${movable}`;
  if (movable === 0) return 'None';
  return isFew ? `Only ${movable}` : String(movable);
}

function describeGroups(groups: Movability['others']): string {
  const phrases = groups.map((group, position) => {
    const earlier = groups.slice(0, position).flatMap(({ reasons }) => reasons);
    return describeGroup(group, earlier);
  });
  return phrases.length === 0 ? '' : `${phrases.join('; ')}.`;
}

/** @param earlier The reasons of the groups before this one. A cost is stated once. */
function describeGroup({ reasons, count }: Movability['others'][number], earlier: readonly string[]): string {
  const needed = permissionsStoredAs(reasons);
  if (needed.length === 0) {
    const [one, several] = new Map(Object.entries(GROUP_PHRASES)).get(reasons[0] ?? '') ?? OTHER_PHRASES;
    return `${count} ${count === 1 ? one : several}`;
  }
  return present([
    needed.includes('RestartContainers') ? countOf(count, 'container') : countOf(count, 'guest'),
    count === 1 ? 'needs' : 'need',
    needed.length < reasons.length && 'at least',
    needed
      .map((each) => {
        const { storedAs, field, costPerMove } = PERMISSIONS[each];
        return earlier.includes(storedAs) ? `\`${field}\`` : `\`${field}\` (${costPerMove})`;
      })
      .join(' and '),
  ]).join(' ');
}
