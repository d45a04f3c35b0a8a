import { isStopped } from '../../../api/suspension.ts';
import { objectKey } from '../../../kubernetes/client/kubernetes-object.ts';
import { abbreviateList } from '../../../lib/text/listing.ts';
import { isSuspendedByTool, manifestEdit } from '../../../resources/deployment-tools.ts';
import { printable } from '../../terminal/table.ts';
import { type Confirmation, confirmationOf } from './confirmation.ts';
import { type OutputLine, withLevel } from './output-lines.ts';
import type { Pausable } from './suspension-patch.ts';

/** Tells the user whether a suspension or resumption will last, and what to do if it may not. */

type Wrap = (text: string) => readonly string[];

/** Says whether the operator has obeyed, and whether a sync can undo that. */
export function confirmationLines(suspended: readonly Pausable[], wrap: Wrap): readonly OutputLine[] {
  const answered = (answer: Confirmation) => suspended.filter((each) => confirmationOf(each) === answer);
  const [obeyed, specOnly, unconfirmed] = [answered('Obeyed'), answered('SpecOnly'), answered('Unconfirmed')];
  const say = (objects: readonly Pausable[], sentence: (names: string) => string) =>
    objects.length === 0 ? [] : wrap(sentence(abbreviateList(objects.map(objectKey))));
  const atRisk = [...specOnly, ...unconfirmed].filter(isStopped);
  const reassurances = [
    ...say(obeyed, (names) => `The operator has confirmed that it starts nothing more for ${names}.`),
    ...say(obeyed.filter(isStopped), (names) => `No sync or rollback resumes ${names}, so commit nothing.`),
  ];
  const warnings = [
    ...say(
      specOnly,
      (names) => `The operator has suspended ${names}, but it or its CRDs are too old to confirm a stop.`,
    ),
    ...say(
      unconfirmed,
      (names) =>
        `The operator has NOT confirmed this for ${names}. Check that it runs, and repeat this command.`,
    ),
    ...gitEntries(
      atRisk,
      true,
      'Write this into Git too. An older operator continues after the next sync. Revert it before you resume:',
    ),
  ];
  return [...reassurances, ...withLevel('warning', warnings)];
}

/**
 * Advises a commit for objects whose manifest says `suspend: true`.
 *
 * @param resumed The objects as they were before the command changed them.
 */
export function resumeInGitLines(resumed: readonly Pausable[]): readonly OutputLine[] {
  const entries = gitEntries(
    resumed.filter(isSuspendedByTool),
    false,
    'Git says `suspend: true`, which every sync restores. To resume for good, write this into Git:',
  );
  return withLevel('warning', entries);
}

function gitEntries(objects: readonly Pausable[], suspend: boolean, title: string): readonly string[] {
  if (objects.length === 0) return [];
  return [
    title,
    ...objects.map((object) =>
      printable(`  ${objectKey(object)}: ${manifestEdit(object.metadata, `suspend: ${suspend}`)}`),
    ),
  ];
}
