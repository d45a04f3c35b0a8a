import { isDisposableDraft } from '../../api/draft.ts';
import { REMEDIES, type Remedy } from '../../api/remedies.ts';
import type { TieKind } from '../../balancing/model/guest-examination.ts';
import { ignoreTiesTerm } from '../../balancing/model/setting-terms.ts';
import { describeToolRisks } from '../../balancing/model/tool-ties.ts';
import { unique } from '../../lib/collections.ts';

/** The program with which the user manages a maintenance. `cslb` has no manifest, and makes the spec from flags. */
export type MaintenanceProgram = 'kubectl cslb' | 'cslb';

/** One piece of advice for each kind of user. `subject` is the value that the user has to set, if it has one. */
interface Phrases {
  readonly manifest: (subject: string) => string;
  /** Undefined if `cslb` has no such setting. */
  readonly flags: ((subject: string) => string) | undefined;
}

/** The way out of a wait for a backup job that has not started. */
export const SKIP_BACKUP_WAIT = 'To go on at once, disable the job meanwhile, under Datacenter > Backup.';

const START_AGAIN = 'End the maintenance, and start it again';

/** A maintenance of `cslb` keeps the settings with which it started. */
function remedyPhrases(remedy: Remedy, flags: string): Phrases {
  return { manifest: () => REMEDIES[remedy], flags: () => flags };
}

/** All advice that names a field or a flag. */
const ADVICE = {
  RetryNow: {
    manifest: (command) => `To retry now: ${command}.`,
    flags: (command) => `To retry now, press Ctrl-C and run ${command}.`,
  },
  RestartContainers: remedyPhrases('RestartContainers', `${START_AGAIN} with --restart-containers.`),
  UseReplicas: remedyPhrases('UseReplicas', `${START_AGAIN}, so that it uses the replicas.`),
  CopyLocalDisks: remedyPhrases('CopyLocalDisks', `${START_AGAIN} with --copy-local-disks.`),
  ShutDownGuests: remedyPhrases('ShutDownGuests', `${START_AGAIN} with --shut-down-guests.`),
  ShutDownHaGuests: remedyPhrases('ShutDownHaGuests', `${START_AGAIN} with --shut-down-ha-guests.`),
  ShutDownToFit: {
    manifest: (vmids) => `\`guestsThatMayShutDown: [${vmids}]\` allows it`,
    flags: () => '--shut-down-to-fit allows it when a maintenance starts',
  },
  AcceptHaDowntime: {
    manifest: () =>
      'Or leave HA as it is, and accept their downtime with --shut-down-ha-guests (`haGuestsThatCannotMove: Shutdown` in a manifest).',
    flags: () => 'Or leave HA as it is, and accept their downtime with --shut-down-ha-guests.',
  },
  AcceptStorageOff: {
    manifest: (name) =>
      `name ${name} in spec.storagesThatMayBeOff (--storage-may-be-off ${name} when \`kubectl cslb\` starts it)`,
    flags: (name) => `accept that with --storage-may-be-off ${name} when a maintenance starts`,
  },
  BringNodeBack: {
    manifest: () => 'Bring it back, or name it in spec.nodesThatMayBeOff.',
    flags: () => 'Bring it back.',
  },
  SkipOffNode: {
    manifest: () => 'If it stays off, name it in spec.nodesThatMayBeOff to continue with the other nodes.',
    flags: undefined,
  },
  AcceptDefect: {
    manifest: () => 'To go on without a repair, name the node in spec.nodesThatMayBeDegraded.',
    flags: undefined,
  },
  AcceptLosses: {
    manifest: () =>
      'To go on without a lost storage, network or Ceph daemon, name the node in spec.nodesThatMayBeDegraded.',
    flags: undefined,
  },
  IgnoreCephWarnings: {
    manifest: (checks) => `To reboot anyway, name ${checks} in spec.ignoredCephWarnings.`,
    flags: undefined,
  },
  DenyQDevice: {
    manifest: () => 'If `pvecm status` lists no QDevice, set spec.qdevice to None.',
    flags: undefined,
  },
  CorrectNodes: { manifest: () => 'correct spec.nodes', flags: () => 'correct the name' },
  SplitNodes: {
    manifest: () => 'split spec.nodes over several maintenances',
    flags: () => 'name fewer nodes',
  },
  SeeBlockers: {
    manifest: () => "The maintenance's preview says why, in the web UI and in the object's status.",
    flags: undefined,
  },
} as const satisfies Readonly<Record<string, Phrases>>;

type Topic = keyof typeof ADVICE;

/** The advice on a topic: a phrase, or undefined if `cslb` lacks the setting. */
type AdviceOn<T extends Topic> = (typeof ADVICE)[T]['flags'] extends undefined ? string | undefined : string;

/** Returns advice that the program's user can follow. */
export function advise<T extends Topic>(program: MaintenanceProgram, topic: T, subject = ''): AdviceOn<T> {
  const { manifest, flags }: Phrases = ADVICE[topic];
  return (hasManifest(program) ? manifest(subject) : flags?.(subject)) as AdviceOn<T>;
}

/** Where the user has named a maintenance's nodes. */
export type NodesSource = keyof Phrases;

/** `kubectl cslb` previews the nodes of its command line in a draft, which the user has not written. */
export function nodesSourceOf(
  program: MaintenanceProgram,
  maintenance: Parameters<typeof isDisposableDraft>[0],
): NodesSource {
  return hasManifest(program) && !isDisposableDraft(maintenance) ? 'manifest' : 'flags';
}

export function adviseOnNodes(source: NodesSource, topic: 'CorrectNodes' | 'SplitNodes'): string {
  return ADVICE[topic][source]();
}

/** Returns the advice for what a guest needs in order to leave its node. */
export function adviseRemedy(program: MaintenanceProgram, remedy: Remedy): string {
  return namesSetting(remedy) ? advise(program, remedy) : REMEDIES[remedy];
}

/** Returns the flags of `drain` and `reboot` that accept these kinds of ties. */
export function ignoreTieFlags(kinds: readonly TieKind[]): string {
  return kinds.map((kind) => `--ignore-tie ${kind}`).join(' ');
}

/**
 * Says in sentences how to let guests migrate despite their ties. Returns none if no tie holds a guest.
 *
 * @param isOnlyWay False if the guests can shut down instead.
 */
export function askForConsent(
  program: MaintenanceProgram,
  reasons: readonly Partial<Record<'ignoreTies' | 'ties', readonly TieKind[] | undefined>>[],
  isOnlyWay: boolean,
): readonly string[] {
  const kinds = unique(reasons.flatMap(({ ignoreTies = [] }) => ignoreTies));
  if (kinds.length === 0) return [];
  const lead = isOnlyWay ? 'To accept the risk of these ties,' : 'Or let tied guests migrate at a risk:';
  const action = hasManifest(program)
    ? `set \`${ignoreTiesTerm({}, ...kinds)}\` in the maintenance`
    : `end the maintenance, and start it again with ${ignoreTieFlags(kinds)}`;
  return [...describeToolRisks(reasons.flatMap(({ ties = [] }) => ties)), `${lead} ${action}.`];
}

function namesSetting(remedy: Remedy): remedy is Remedy & Topic {
  return Object.hasOwn(ADVICE, remedy);
}

function hasManifest(program: MaintenanceProgram): boolean {
  return program === 'kubectl cslb';
}
