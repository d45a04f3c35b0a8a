import type { PreviewStatus } from '../../api/generated/node-maintenance.ts';
import type { TieKind } from '../../balancing/model/guest-examination.ts';
import { unique } from '../../lib/collections.ts';
import { ignoreTieFlags } from '../../maintenance/state/advice.ts';
import { describeTieRisks } from '../../migrations/record/displaced.ts';
import { type MaintenanceProposal, type Previewer, proposeMaintenance, type Wish } from './proposal.ts';
import type { RemedySettings } from './remedy-settings.ts';

/** Adds `migration.ignoreTies` to a proposal, for the kinds that flags name and those that block the maintenance. */

export interface ProposalWithTies extends MaintenanceProposal {
  /** The kinds that the maintenance ignores and its policies do not. Each needs the user's consent. */
  readonly addedTies: readonly TieKind[];
  /** The kinds that would let guests migrate which now go down or lack room. */
  readonly optionalTies: readonly TieKind[];
}

/** @param acceptedTies The kinds that `--ignore-tie` names. */
export async function proposeWithTies(
  wish: Wish,
  acceptedTies: readonly TieKind[],
  previewOf: Previewer,
): Promise<ProposalWithTies> {
  // The maintenance's own list replaces the inherited one, so it has to repeat those kinds.
  async function proposeWith(inherited: readonly TieKind[], added: readonly TieKind[]) {
    const withTies = <Spec extends RemedySettings>(spec: Spec): Spec =>
      added.length === 0
        ? spec
        : { ...spec, migration: { ...spec.migration, ignoreTies: [...inherited, ...added] } };
    const blocking = new Set<TieKind>();
    const proposal = await proposeMaintenance(wish, async (spec) => {
      const preview = await previewOf(withTies(spec));
      for (const kind of preview.blockingTies ?? []) blocking.add(kind);
      return preview;
    });
    const settings = withTies(proposal.settings);
    return { ...proposal, settings, addedTies: added, optionalTies: [...blocking] };
  }

  // An ignored tie changes which other settings the guests need, so each new kind takes a new proposal.
  let proposal = await proposeWith([], []);
  const inherited = proposal.preview.ignoredTies ?? [];
  for (;;) {
    const isNew = (kind: TieKind) => ![...inherited, ...proposal.addedTies].includes(kind);
    const newKinds = (acceptedTies.some(isNew) ? acceptedTies : missingTies(proposal.preview)).filter(isNew);
    if (newKinds.length === 0) return proposal;
    proposal = await proposeWith(inherited, unique([...proposal.addedTies, ...newKinds]));
  }
}

function missingTies({ blockers, blockingTies = [] }: PreviewStatus): readonly TieKind[] {
  return blockers.some(({ remedy }) => remedy === 'IgnoreTies') ? blockingTies : [];
}

/** Names the flags with which tied guests would migrate. */
export function describeOptionalTies({ optionalTies }: ProposalWithTies): string | undefined {
  if (optionalTies.length === 0) return undefined;
  return `With ${ignoreTieFlags(optionalTies)}, tied guests can migrate instead, but each ${describeTieRisks(optionalTies)}.`;
}
