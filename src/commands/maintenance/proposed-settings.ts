import type { TieKind } from '../../balancing/model/guest-examination.ts';
import { ignoreTiesTerm } from '../../balancing/model/setting-terms.ts';
import { ignoreTieFlags } from '../../maintenance/state/advice.ts';
import { describeTieRisks } from '../../migrations/record/displaced.ts';
import type { NewSpec } from './maintenance-backend.ts';
import { describeCost, isCopiedContainer, longCopiesIn } from './proposal.ts';
import { SETTINGS, type SettingRemedy } from './remedy-settings.ts';
import type { ProposalWithTies } from './tie-proposal.ts';

/** What the flags of a command line accept for a maintenance. */
export interface AcceptedFlags {
  readonly spec: NewSpec;
  readonly accepted: readonly SettingRemedy[];
  /** The kinds that `--ignore-tie` names. */
  readonly acceptedTies: readonly TieKind[];
}

/** A setting that a proposal uses, as it is shown to the user who has to accept it. */
export interface ProposedSetting {
  readonly field: string;
  readonly cost: string;
  /** What the question asks the user to accept, if the setting can harm a guest. */
  readonly risk: string | undefined;
  /** The flags that `--yes` needs for the setting, and that the command line lacks. */
  readonly missingFlags: string | undefined;
  /** What `--yes` does not accept of the setting, as a phrase that begins with "no". */
  readonly refusal: string;
}

export const NO_DOWNTIME = 'no downtime';

export function proposedSettings(
  proposal: ProposalWithTies,
  flags: AcceptedFlags,
): readonly ProposedSetting[] {
  const remedies = proposal.used.map((remedy) => remedySetting(remedy, proposal, flags));
  return proposal.addedTies.length > 0 ? [...remedies, tieSetting(proposal, flags)] : remedies;
}

function remedySetting(
  remedy: SettingRemedy,
  proposal: ProposalWithTies,
  { spec, accepted }: AcceptedFlags,
): ProposedSetting {
  const { field, flag, needsConsent } = SETTINGS[remedy];
  const isCopy = remedy === 'CopyLocalDisks';
  const needsFlag = needsConsent || (isCopy && copyNeedsConsent(proposal, spec));
  const noCopy = proposal.copiesInstead ? 'no copy in place of a shutdown' : 'no copy of local disks';
  return {
    field: field(proposal.named),
    cost: describeCost(remedy, proposal, spec),
    risk: needsConsent ? 'this downtime' : undefined,
    missingFlags: needsFlag && !accepted.includes(remedy) ? `--${flag}` : undefined,
    refusal: isCopy ? noCopy : NO_DOWNTIME,
  };
}

function tieSetting(
  { addedTies, settings }: ProposalWithTies,
  { acceptedTies }: AcceptedFlags,
): ProposedSetting {
  const missingTies = addedTies.filter((kind) => !acceptedTies.includes(kind));
  return {
    field: ignoreTiesTerm({}, ...(settings.migration?.ignoreTies ?? [])),
    cost: `a guest that moves despite such a tie ${describeTieRisks(addedTies)}`,
    risk: 'the risk of these ties',
    missingFlags: missingTies.length > 0 ? ignoreTieFlags(missingTies) : undefined,
    refusal: 'no broken tie',
  };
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
