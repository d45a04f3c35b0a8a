import type { BlockReason } from '../api/block-reasons.ts';
import type { BudgetSetting } from '../balancing/constraints/budget.ts';
import { parseBytes } from '../lib/bytes.ts';
import { type ExplainedGuest, type ExplainedGuests, explainGuest } from './guest-reasons.ts';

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

/** Maps the reason codes of a GuestReport to a `ShownMobility`. Any unlisted reason means `Blocked`. */
const MOBILITIES = new Map<string, ShownMobility>(
  Object.entries({
    Planned: 'Planned',
    Stopped: 'Stopped',
    Template: 'Stopped',
    NotNeeded: 'Movable',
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
    Partial<Record<BlockReason | 'Planned' | 'Stopped' | 'NotNeeded' | 'DailyLimitReached', ShownMobility>>),
);

/** Returns the guests of a node, the largest first. */
export function guestsOfNode(node: string, { guests, nodes }: ExplainedGuests): readonly NodeGuest[] {
  return guests
    .filter((guest) => guest.node === node)
    .map((guest) => ({
      ...guest,
      mobility: mobilityOf(guest, nodes),
      bytes: parseBytes(guest.memory ?? '') ?? 0,
    }))
    .toSorted((a, b) => b.bytes - a.bytes);
}

function mobilityOf(guest: ExplainedGuest, nodes: ExplainedGuests['nodes']): ShownMobility {
  const mobility = MOBILITIES.get(guest.reason) ?? 'Blocked';
  if (mobility !== 'Movable' && mobility !== 'Held') return mobility;
  const { possible, uncertainty } = explainGuest(guest, nodes);
  if (uncertainty !== undefined) return mobility === 'Held' ? mobility : 'Unknown';
  return possible.length === 0 ? 'Blocked' : mobility;
}
