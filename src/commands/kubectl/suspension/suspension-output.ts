import { isStopped, isSuspended } from '../../../api/suspension.ts';
import { objectKey } from '../../../kubernetes/client/kubernetes-object.ts';
import { abbreviateList } from '../../../lib/text/listing.ts';
import { describeProgress } from '../../../migrations/record/downtime.ts';
import type { ActionLine } from '../../../presentation/ui-data.ts';
import { isSuspendedByTool, manifestEdit } from '../../../resources/deployment-tools.ts';
import type { StoredMaintenance } from '../../../resources/kinds.ts';
import { GUEST, MIGRATION, NAME } from '../../terminal/guest-columns.ts';
import { type ItemColumn, printable, tableOf } from '../../terminal/table.ts';
import { type OutputLine, type PolicyCommandInput, reportOf } from '../shared/policy-command.ts';
import { type Confirmation, confirmationOf, type Pausable } from './set-suspend.ts';

/** Tells the user whether a suspension or resumption will last, and what continues in spite of it. */

type Wrap = PolicyCommandInput['wrap'];

export function withLevel(level: ActionLine['level'], texts: readonly string[]): readonly ActionLine[] {
  return texts.map((text) => ({ level, text }));
}

/** Says whether the operator has obeyed, and whether a sync can undo that. */
export function confirmationLines(suspended: readonly Pausable[], wrap: Wrap): readonly OutputLine[] {
  const answered = (answer: Confirmation) => suspended.filter((each) => confirmationOf(each) === answer);
  const [obeyed, specOnly, unconfirmed] = [answered('Obeyed'), answered('SpecOnly'), answered('Unconfirmed')];
  const say = (objects: readonly Pausable[], sentence: (names: string) => string) =>
    objects.length === 0 ? [] : wrap(sentence(abbreviateList(objects.map(objectKey))));
  const atRisk = [...specOnly, ...unconfirmed].filter(isStopped);
  const reassurances = [
    ...say(obeyed, (names) => `The operator has confirmed that it starts nothing more for ${names}.`),
    ...say(
      obeyed.filter(isStopped),
      (names) =>
        `No sync or rollback resumes ${names}, so commit nothing, unless you downgrade the operator.`,
    ),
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
 * Advises a commit for objects whose manifest says `suspend: true`, and warns where that is unknown.
 *
 * @param resumed The objects as they were before the command changed them.
 */
export function resumeInGitLines(resumed: readonly Pausable[], wrap: Wrap): readonly OutputLine[] {
  const entries = gitEntries(
    resumed.filter(isSuspendedByTool),
    false,
    'Git says `suspend: true`. To resume, write this into Git:',
  );
  const masked = resumed.filter(({ masksSuspendInGit }) => masksSuspendInGit).map(objectKey);
  const doubt = `It is not known whether Git has suspended ${abbreviateList(masked)} meanwhile. If it has, sync now, or work continues until the next sync.`;
  return withLevel('warning', [...entries, ...(masked.length > 0 ? wrap(doubt) : [])]);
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

/** Lists the migrations and reboots that a suspension does not end. */
export function continuingLines(objects: readonly Pausable[], wrap: Wrap): readonly string[] {
  const maintenances = objects.filter((object) => object.kind === 'NodeMaintenance');
  return [...inFlightLines(objects), ...maintenances.flatMap(rebootLines).flatMap(wrap)];
}

function inFlightLines(objects: readonly Pausable[]): readonly string[] {
  const entries = objects.flatMap(({ metadata: { namespace, name }, status }) =>
    (status?.migrations ?? []).map((entry) => ({ ...entry, owner: `${namespace}/${name}` })),
  );
  if (entries.length === 0) return ['No migration is in flight.'];
  const columns: readonly ItemColumn<(typeof entries)[number]>[] = [
    { title: 'FOR', cell: ({ owner }) => owner },
    GUEST,
    NAME,
    MIGRATION,
    { title: 'STATE', cell: (entry) => `${entry.state} ${describeProgress(entry) ?? ''}` },
  ];
  return ['These migrations continue until they finish:', ...tableOf(entries, columns)];
}

function rebootLines({ metadata, status }: StoredMaintenance): readonly string[] {
  if (status?.reboot === undefined) return [];
  const { node, guests = [] } = status.reboot;
  const restartClause = guests.length === 0 ? '' : `, and then starts the guests ${guests.join(', ')} again`;
  return [
    `${node} is being rebooted for ${metadata.namespace}/${metadata.name}. The operator waits for it${restartClause}.`,
  ];
}

export function suspensionReport(object: Pausable, more: object = {}) {
  const suspend = isSuspended(object);
  return reportOf(object, {
    suspend,
    ...(suspend && { confirmed: confirmationOf(object) === 'Obeyed' }),
    migrations: object.status?.migrations ?? [],
    ...more,
  });
}
