import { rebootsNodes } from '../../api/maintenance-actions.ts';
import { bondsOf } from '../../balancing/constraints/guest-block.ts';
import { permissionsToMove } from '../../balancing/constraints/mobility.ts';
import { needsConsent, tieBlockEverywhere, tiesAgainst } from '../../balancing/constraints/node-ties.ts';
import { examined, type Guest, onlineNodes } from '../../balancing/model/cluster.ts';
import type { NodeTie, TieKind } from '../../balancing/model/guest-examination.ts';
import type { BalanceSettings } from '../../balancing/model/plan.ts';
import type { ClusterIndex } from '../../balancing/rules/cluster-index.ts';
import { indexBy, unique } from '../../lib/collections.ts';
import { type ConsentScope, horizonOf } from './shutdown-consent.ts';

/** Finds the kinds of ties that a user has to accept before a node's guests can leave. This module does no I/O. */

/** Returns the settings that also ignore these kinds of ties. */
export function ignoring<Settings extends BalanceSettings>(
  settings: Settings,
  kinds: readonly TieKind[],
): Settings {
  return { ...settings, ignoredTies: unique([...(settings.ignoredTies ?? []), ...kinds]) };
}

/** Returns one tie of each kind that keeps one of the guests off some node, and that consent would lift. */
function limitingTies(guests: readonly Guest[], index: ClusterIndex): readonly NodeTie[] {
  const ties = guests
    .flatMap((guest) =>
      onlineNodes(index).flatMap(({ name }) => (name === guest.node ? [] : tiesAgainst(guest, name, index))),
    )
    .filter(({ kind, harm }) => needsConsent(kind) && harm !== 'Unread');
  return [...indexBy(ties, ({ kind }) => kind).values()];
}

/** Returns ties of the guests whose kinds are enough, and none of which is needless. Empty if all are not enough. */
export function fewestTies(
  guests: readonly Guest[],
  index: ClusterIndex,
  isEnough: (kinds: readonly TieKind[]) => boolean,
): readonly NodeTie[] {
  const suffice = (ties: readonly NodeTie[]) => isEnough(ties.map(({ kind }) => kind));
  let neededTies = limitingTies(guests, index);
  if (neededTies.length === 0 || !suffice(neededTies)) return [];
  for (const tie of neededTies) {
    const otherTies = neededTies.filter((each) => each !== tie);
    if (suffice(otherTies)) neededTies = otherTies;
  }
  return neededTies;
}

/**
 * Returns the ties that the guest has to break in order to leave, even with every permission. A drain also asks for
 * them while a device or a volume binds the guest, whereas a reboot shuts such a guest down.
 */
export function tiesToBreak(guest: Guest, { index, spec }: ConsentScope): readonly NodeTie[] {
  const indexWithout = (kinds: readonly TieKind[]) => ({
    ...index,
    settings: ignoring(index.settings, kinds),
  });
  const examination = examined(guest);
  const [bond] = examination && !rebootsNodes(spec.action) ? bondsOf(examination, guest, index) : [];
  return fewestTies([guest], index, (kinds) =>
    bond === undefined
      ? permissionsToMove(guest, indexWithout(kinds), horizonOf(spec)).needed !== undefined
      : tieBlockEverywhere(guest, indexWithout(kinds)) === undefined,
  );
}
