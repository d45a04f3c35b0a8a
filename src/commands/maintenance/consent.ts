import { returnsAllGuests } from '../../api/maintenance-actions.ts';
import type { TieKind } from '../../balancing/model/guest-examination.ts';
import { orAborted } from '../../lib/abort.ts';
import { usageError } from '../../lib/errors.ts';
import { present } from '../../lib/text/listing.ts';
import { ignoreTieFlags } from '../../maintenance/state/advice.ts';
import { confirm } from '../init/progress.ts';
import type { MaintenanceSession, NewSpec } from './maintenance-backend.ts';
import { isCopiedContainer, longCopiesIn } from './proposal.ts';
import { SETTINGS, type SettingRemedy } from './remedy-settings.ts';
import type { ProposalWithTies } from './tie-proposal.ts';

/** What a command line has agreed to. */
export interface GivenConsent {
  /** The settings that flags have accepted. */
  readonly accepted: readonly SettingRemedy[];
  /** The kinds of ties that flags have accepted. */
  readonly acceptedTies: readonly TieKind[];
  /** False with `--yes`. */
  readonly asks: boolean;
}

/** Returns what the proposal costs and no flag accepts, and the flags that would. */
export function missingConsent(
  proposal: ProposalWithTies,
  { accepted, acceptedTies }: GivenConsent,
  spec: NewSpec,
) {
  const settings = proposal.used
    .filter(
      (setting) =>
        SETTINGS[setting].needsConsent || (setting === 'CopyLocalDisks' && copyNeedsConsent(proposal, spec)),
    )
    .filter((setting) => !accepted.includes(setting));
  const ties = proposal.addedTies.filter((kind) => !acceptedTies.includes(kind));
  const flags = present([
    ...settings.map((setting) => `--${SETTINGS[setting].flag}`),
    ties.length > 0 && ignoreTieFlags(ties),
  ]);
  return { settings, ties, flags };
}

/**
 * Asks the user, unless `--yes` and the flags accept all that the proposal costs.
 *
 * @throws OperatorError `Usage` unless the user agrees.
 */
export async function obtainConsent(
  { io, stop }: MaintenanceSession,
  proposal: ProposalWithTies,
  given: GivenConsent,
  spec: NewSpec,
): Promise<void> {
  const { used, addedTies, copiesInstead } = proposal;
  const { settings: missing, ties: missingTies, flags } = missingConsent(proposal, given, spec);
  if (given.asks) {
    const costs = present([
      used.some((setting) => SETTINGS[setting].needsConsent) && 'this downtime',
      addedTies.length > 0 && 'the risk of these ties',
    ]);
    const question = costs.length > 0 ? `Accept ${costs.join(' and ')}, and start?` : 'Start?';
    const unattended = `nothing was started: without a terminal, add ${['--yes', ...flags].join(' ')}.`;
    await orAborted(
      confirm(io, present([describeRoundTrip(proposal, spec), question]).join('\n'), unattended),
      stop,
    );
  } else if (flags.length > 0) {
    const refused = present([
      'no downtime',
      missing.includes('CopyLocalDisks') &&
        (copiesInstead ? 'no copy in place of a shutdown' : 'no copy of local disks'),
      missingTies.length > 0 && 'no broken tie',
    ]);
    throw usageError(
      `nothing was started, because --yes accepts ${refused.join(', and ')}: add ${flags.join(' ')}.`,
    );
  }
  stop.throwIfAborted();
}

/** Says what it costs that the guests return. Undefined if they do not, or if that costs only live migrations. */
function describeRoundTrip({ used }: ProposalWithTies, spec: NewSpec): string | undefined {
  const costs = present([
    used.includes('RestartContainers') && 'containers are down twice',
    used.includes('CopyLocalDisks') && 'local disks are copied twice',
  ]);
  return returnsAllGuests(spec) && costs.length > 0 ? `Guests return, so ${costs.join(' and ')}.` : undefined;
}

/** Only a policy can allow copies without the flag, and only those that keep no container down for long. */
function copyNeedsConsent({ settings, preview }: ProposalWithTies, spec: NewSpec): boolean {
  // A container that may not be shut down is copied even if that takes longer than the limit.
  const containers =
    settings.maxContainerCopyTime === undefined
      ? preview.guests.filter(isCopiedContainer)
      : longCopiesIn(preview, spec, 'Possible');
  return settings.migration?.localDisks === true || containers.length > 0;
}
