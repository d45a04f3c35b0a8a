import { rebootsNodes } from '../../api/maintenance-actions.ts';
import { untilEvent, type Wait } from '../../api/wait.ts';
import type { Guest } from '../../balancing/model/cluster.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { formatDuration } from '../../lib/duration.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { movedGuests } from '../../migrations/record/companions.ts';
import { longestWindowMs, nextGap } from '../../policy/windows.ts';
import { timeoutOf } from '../state/maintenance-context.ts';
import type { DrainDecision } from './decide-drain.ts';
import { estimateTurn, type TurnQuestion, type TurnTime } from './turn-time.ts';

/**
 * Decides what a reboot's turn may do in the rest of its window, for a maintenance and its preview
 * (docs/development/decisions/reboot-windows.md). This module does no I/O.
 */

export interface WindowFit {
  /** How much of a window must be left for the node to go on. */
  readonly requiredMs: number;
  /** Whether only untied guests leave for now, because tied ones would not be home when the window closes. */
  readonly holdsTiedGuestsBack: boolean;
  /** How long the turn lasts from now. If it outlasts the window, only the time until the tied guests are home counts. */
  readonly turnMs: number;
  /** Says what length of window the turn needs, if it fits none. It is stalled if the turn can never be completed. */
  readonly shortage?: Wait;
}

/** A turn does not begin in a window's first second, so it needs this much more than its estimate. */
const START_SLACK_MS = 600_000;

export interface TimedTurn {
  readonly turn: TurnTime;
  readonly fit: WindowFit;
}

/**
 * Estimates a turn, and compares it with the window. Returns undefined for a drain, which has no way back.
 *
 * @param now A time in the window, which is the present unless a preview looks ahead.
 */
export function timeTurn(question: TurnQuestion, now: number): TimedTurn | undefined {
  if (!rebootsNodes(question.spec.action)) return undefined;
  const turn = estimateTurn(question);
  return { turn, fit: fitTurn(turn, question, now) };
}

function fitTurn(
  turn: TurnTime,
  { node, spec, decision, hasTurnBegun, isInterrupted }: TurnQuestion,
  now: number,
): WindowFit {
  const { drainMs, totalMs, untilTiedReturnMs, tiedMs, leavingTied } = turn;
  const rebootMs = timeoutOf(spec, 'reboot');
  const closeTime = nextGap(spec.windows, now)?.closes;
  if (closeTime === undefined) return { requiredMs: rebootMs, holdsTiedGuestsBack: false, turnMs: totalMs };
  const restMs = closeTime - now;
  const holdsTiedGuestsBack = leavingTied.length > 0 && untilTiedReturnMs > restMs;
  const fit = { holdsTiedGuestsBack, turnMs: totalMs > restMs ? untilTiedReturnMs : totalMs };
  const areOnlyTiedLeft = decision.guests.every(({ vmid }) =>
    leavingTied.some((guest) => guest.vmid === vmid),
  );
  const goOnMs = holdsTiedGuestsBack && areOnlyTiedLeft ? untilTiedReturnMs : rebootMs;
  if (hasTurnBegun) return { ...fit, requiredMs: goOnMs };
  const longestMs = longestWindowMs(spec.windows, now);
  const isTooLong = (ms: number) => ms + START_SLACK_MS > longestMs;
  if (!isTooLong(totalMs)) return { ...fit, requiredMs: isInterrupted ? goOnMs : totalMs };
  const lengthFor = (ms: number) =>
    formatDuration(Math.ceil((ms + START_SLACK_MS) / START_SLACK_MS) * START_SLACK_MS);
  const cause = `The turn of ${node} needs a window of about ${lengthFor(totalMs)}, but the longest lasts ${formatDuration(longestMs)}.`;
  if (leavingTied.length === 0 || !isTooLong(tiedMs)) {
    const until = untilEvent('It will probably take several windows, or its return will outlast one.');
    return {
      ...fit,
      requiredMs: isInterrupted ? goOnMs : Math.max(tiedMs, longestMs / 2),
      shortage: { reason: 'OutsideWindow', cause, until },
    };
  }
  const names = abbreviateList(leavingTied.map(vmidAndName), 3);
  const longerTimeout =
    drainMs > timeoutOf(spec, 'drain') ? `, and timeouts.drain to ${lengthFor(drainMs)}` : '';
  const advice = `It does not begin, because its tied guests alone need ${lengthFor(tiedMs)}: ${names}. Extend the window${longerTimeout}, or remove their ties.`;
  return { ...fit, requiredMs: rebootMs, shortage: { reason: 'GuestsLeft', cause, advice, stalled: true } };
}

/** Returns the decision without the migrations of the tied guests that have yet to leave. */
export function withoutTiedMoves<D extends DrainDecision>(decision: D, { leavingTied }: TurnTime): D {
  const { drain } = decision;
  const isTiedGuest = ({ vmid }: Pick<Guest, 'vmid'>) => leavingTied.some((guest) => guest.vmid === vmid);
  const migrations = drain.plan.migrations.filter((migration) => !movedGuests(migration).some(isTiedGuest));
  return { ...decision, drain: { ...drain, plan: { ...drain.plan, migrations } } };
}
