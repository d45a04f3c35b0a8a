import { returnsAllGuests } from '../../api/maintenance-actions.ts';
import { orAborted } from '../../lib/abort.ts';
import { unique } from '../../lib/collections.ts';
import { usageError } from '../../lib/errors.ts';
import { present } from '../../lib/text/listing.ts';
import { confirm } from '../init/progress.ts';
import type { MaintenanceSession, NewSpec } from './maintenance-backend.ts';
import {
  type AcceptedFlags,
  NO_DOWNTIME,
  type ProposedSetting,
  proposedSettings,
} from './proposed-settings.ts';
import type { ProposalWithTies } from './tie-proposal.ts';

/** What a command line has agreed to. */
export interface GivenConsent extends AcceptedFlags {
  /** False with `--yes`. */
  readonly asks: boolean;
}

/** Returns the flags that `--yes` needs for these settings, and that the command line lacks. */
export function missingFlagsFor(settings: readonly ProposedSetting[]): readonly string[] {
  return settings.flatMap(({ missingFlags }) => missingFlags ?? []);
}

/**
 * Asks the user, unless `--yes` and the flags accept all that the proposal costs.
 *
 * @throws OperatorError `Usage` unless the user agrees.
 */
export async function obtainConsent(
  { io, stop }: MaintenanceSession,
  proposal: ProposalWithTies,
  consent: GivenConsent,
): Promise<void> {
  const settings = proposedSettings(proposal, consent);
  const flags = missingFlagsFor(settings);
  if (consent.asks) {
    const risks = unique(settings.flatMap(({ risk }) => risk ?? []));
    const question = risks.length > 0 ? `Accept ${risks.join(' and ')}, and start?` : 'Start?';
    const text = present([describeRoundTrip(proposal, consent.spec), question]).join('\n');
    const refusal = `nothing was started: without a terminal, add ${['--yes', ...flags].join(' ')}.`;
    await orAborted(confirm(io, text, refusal), stop);
  } else if (flags.length > 0) {
    const refusals = settings.flatMap(({ missingFlags, refusal }) => (missingFlags ? refusal : []));
    const refusedCosts = unique([NO_DOWNTIME, ...refusals]).join(', and ');
    throw usageError(`nothing was started, because --yes accepts ${refusedCosts}: add ${flags.join(' ')}.`);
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
