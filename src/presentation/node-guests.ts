import type { BlockReason } from '../api/block-reasons.ts';
import type { BudgetSetting } from '../balancing/constraints/budget.ts';
import { parseBytes } from '../lib/bytes.ts';
import type { ExplainedGuest, GuestExplanation } from './guest-reasons.ts';
import { type GuestFact, type GuestSources, presentNode, tellGuestStory } from './guest-story.ts';

/**
 * Whether a guest can leave its node. `Held` means that the guest is blocked only temporarily, or only from
 * load-balancing migrations.
 */
export type ShownMobility = 'Blocked' | 'Held' | 'Unknown' | 'Planned' | 'Movable' | 'Stopped';

export interface NodeGuest extends ExplainedGuest {
  readonly mobility: ShownMobility;
  /** The configured memory, or 0 if the report does not have it. */
  readonly bytes: number;
}

type OwnReason = 'Planned' | 'Stopped' | 'NotNeeded' | 'Expired' | 'DailyLimitReached';

/** Maps the reason codes of a GuestReport to a `ShownMobility`. Any unlisted reason means `Blocked`. */
const MOBILITIES = new Map<string, ShownMobility>(
  Object.entries({
    Planned: 'Planned',
    Stopped: 'Stopped',
    Template: 'Stopped',
    NotNeeded: 'Movable',
    Expired: 'Movable',
    NotExamined: 'Unknown',
    HaUnclear: 'Unknown',
    RuleUncertain: 'Unknown',
    DailyLimitReached: 'Held',
    Locked: 'Held',
    BusyWithTask: 'Held',
    CoolingDown: 'Held',
    Settling: 'Held',
    LeftLately: 'Held',
    HardToMigrate: 'Held',
    MovedBack: 'Held',
    // The compiler asks for the reason of each budget, because a guest that a budget keeps could still be drained.
    Overcommitted: 'Held',
  } as const satisfies Record<BudgetSetting['reason'], 'Held'> &
    Partial<Record<BlockReason | OwnReason, ShownMobility>>),
);

/** The mobility of a guest whose report no longer applies, by the first fact of its story. */
const OVERRULED_MOBILITIES: Readonly<Record<GuestFact['kind'], ShownMobility>> = {
  Migrating: 'Planned',
  Planned: 'Planned',
  Leaving: 'Planned',
  Returning: 'Planned',
  Blocked: 'Blocked',
  ShutDown: 'Blocked',
  Resting: 'Held',
  Maintenance: 'Held',
  Stays: 'Movable',
  Migrated: 'Unknown',
  GuestChanged: 'Unknown',
};

/** Returns the guests that are on a node now, the largest first. */
export function guestsOfNode(node: string, sources: GuestSources, now: number): readonly NodeGuest[] {
  return sources.guests
    .filter((guest) => presentNode(guest, sources) === node)
    .map((guest) => {
      const story = tellGuestStory(guest, sources, now);
      const { kind = 'Migrated' } = story.facts[0] ?? {};
      const { detail: _, target: __, ...lasting } = guest;
      const isReportShown = story.explanation?.reason === guest.reason || kind === 'Planned';
      return {
        ...(isReportShown ? guest : lasting),
        mobility: story.explanation ? mobilityOf(story.explanation) : OVERRULED_MOBILITIES[kind],
        bytes: parseBytes(guest.memory ?? '') ?? 0,
      };
    })
    .toSorted((a, b) => b.bytes - a.bytes);
}

function mobilityOf({ reason, possible, uncertainty }: GuestExplanation): ShownMobility {
  const mobility = MOBILITIES.get(reason) ?? 'Blocked';
  if (mobility !== 'Movable' && mobility !== 'Held') return mobility;
  if (uncertainty !== undefined) return mobility === 'Held' ? mobility : 'Unknown';
  return possible.length === 0 ? 'Blocked' : mobility;
}
