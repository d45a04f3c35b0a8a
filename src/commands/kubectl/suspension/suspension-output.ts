import { isStopped, isSuspended } from '../../../api/suspension.ts';
import { objectKey } from '../../../kubernetes/client/kubernetes-object.ts';
import { abbreviateList } from '../../../lib/text/listing.ts';
import { describeProgress } from '../../../migrations/record/downtime.ts';
import type { ActionLine } from '../../../presentation/ui-data.ts';
import { isManagedByTool, isSuspendedByTool, manifestEdit } from '../../../resources/deployment-tools.ts';
import type { StoredMaintenance } from '../../../resources/kinds.ts';
import { GUEST, MIGRATION, NAME } from '../../terminal/guest-columns.ts';
import { type ItemColumn, printable, tableOf } from '../../terminal/table.ts';
import { type OutputLine, type PolicyCommandInput, reportOf, titleOf } from '../shared/policy-command.ts';
import { isConfirmed } from './set-suspend.ts';
import type { Pausable } from './suspension-patch.ts';

/** Tells the user whether a suspension or resumption will last, and what continues in spite of it. */

type Wrap = PolicyCommandInput['wrap'];

export function withLevel(level: ActionLine['level'], texts: readonly string[]): readonly ActionLine[] {
  return texts.map((text) => ({ level, text }));
}

/** Says whether the operator has obeyed, and whether a sync can undo that. */
export function confirmationLines(suspended: readonly Pausable[], wrap: Wrap): readonly OutputLine[] {
  const confirmed = suspended.filter(isConfirmed);
  const unconfirmed = suspended.filter((object) => !isConfirmed(object));
  const safeFromTools = confirmed.filter((object) => isStopped(object) && isManagedByTool(object));
  const say = (objects: readonly Pausable[], sentence: (names: string) => string) =>
    objects.length === 0 ? [] : wrap(sentence(abbreviateList(objects.map(objectKey))));
  const warning = (names: string) =>
    `The operator has NOT confirmed this for ${names}. Check that it runs and is up to date, and repeat this command.`;
  return [
    ...say(confirmed, (names) => `The operator has confirmed that it starts nothing more for ${names}.`),
    ...say(
      safeFromTools,
      (names) => `No sync or rollback resumes ${names} unless it forces a replacement, so commit nothing.`,
    ),
    ...withLevel('warning', say(unconfirmed, warning)),
  ];
}

/** Says that an object has kept its own suspension, and how to end that too. */
export function keptSuspensionLines(
  object: Pausable,
  { wrap, commandFor }: PolicyCommandInput,
): readonly string[] {
  const text = `${titleOf(object)} is not stopped, but keeps its own suspension. To end that too:`;
  return [...wrap(text), `  ${commandFor('resume', object)}`];
}

/** Advises a commit for the objects whose manifest says `suspend: true`. */
export function resumeInGitLines(resumed: readonly Pausable[]): readonly OutputLine[] {
  const objects = resumed.filter(isSuspendedByTool);
  if (objects.length === 0) return [];
  return withLevel('warning', [
    'Git says `suspend: true`. To resume, write this into Git:',
    ...objects.map((object) =>
      printable(`  ${objectKey(object)}: ${manifestEdit(object.metadata, 'suspend: false')}`),
    ),
  ]);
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
  const starts =
    guests.length === 0
      ? ''
      : ` The guests ${guests.join(', ')} get one start after the boot, and a start that has failed is not repeated.`;
  return [
    `${node} is being rebooted for ${metadata.namespace}/${metadata.name}. The operator waits for it.${starts}`,
  ];
}

export function suspensionReport(object: Pausable, more: object = {}) {
  const suspend = isSuspended(object);
  return reportOf(object, {
    suspend,
    ...(suspend && { confirmed: isConfirmed(object) }),
    migrations: object.status?.migrations ?? [],
    ...more,
  });
}
