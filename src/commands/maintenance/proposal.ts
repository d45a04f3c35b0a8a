import type {
  NodeMaintenanceSpec,
  PreviewedGuest,
  PreviewStatus,
} from '../../api/generated/node-maintenance.ts';
import { rebootsNodes } from '../../api/maintenance-actions.ts';
import { isWhollyRead, needsPerson } from '../../api/remedies.ts';
import {
  ASSUMED_BYTES_PER_SECOND,
  describeContainerDowntime,
} from '../../balancing/constraints/copy-time.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { isPermission, type MovePermission, PERMISSIONS } from '../../balancing/model/permissions.ts';
import { minBy, unique } from '../../lib/collections.ts';
import { abbreviateList, countOf } from '../../lib/text/listing.ts';
import { maxCopySeconds } from '../../maintenance/drain/shutdown-consent.ts';
import type { NewSpec } from './maintenance-home.ts';

/** The fields with which a NodeMaintenance gets past guests that cannot leave. */
type RemedySettings = Pick<
  NodeMaintenanceSpec,
  | 'migration'
  | 'guestsThatCannotMove'
  | 'haGuestsThatCannotMove'
  | 'guestsThatMayShutDown'
  | 'maxContainerCopyTime'
>;

/** The remedies that are a setting of the maintenance itself. */
export type SettingRemedy =
  | MovePermission
  | 'ShutDownGuests'
  | 'ShutDownHaGuests'
  | 'ShutDownToFit'
  | 'LimitCopies';

/** Finds the settings that a cluster needs for a maintenance, and says what they cost. */

interface SettingTraits {
  /** The setting as it is written in a manifest. `named` are the VMIDs for `guestsThatMayShutDown`. */
  field(named: readonly number[]): string;
  sets(named: readonly number[]): RemedySettings;
  /** The flag that accepts the setting. Without one, the setting is used whenever it helps. */
  readonly flag?:
    | 'restart-containers'
    | 'copy-local-disks'
    | 'shut-down-guests'
    | 'shut-down-ha-guests'
    | 'shut-down-to-fit';
  /** Whether the setting causes downtime, which `--yes` does not accept. */
  readonly needsConsent: boolean;
  readonly noun: string;
  readonly cost: string;
  /** What follows for the guests if the setting is not used, as a phrase. */
  readonly ifUnused: string;
  affects(guest: PreviewedGuest, named: readonly number[]): boolean;
}

/** With its stop and its start, a container that is copied for this long is down about as long as a node that reboots. */
const COPY_LIMIT = { maxContainerCopyTime: '3m' } as const;
const SHUTDOWNS: readonly SettingRemedy[] = ['ShutDownGuests', 'ShutDownHaGuests'];

export const SETTINGS: Readonly<Record<SettingRemedy, SettingTraits>> = {
  RestartContainers: {
    ...settingOf('RestartContainers'),
    flag: 'restart-containers',
    needsConsent: true,
    noun: 'container',
    cost: 'down for a stop and a start at every move, often under a minute',
    ifUnused: 'no running container moves',
    affects: ({ outcome }) => outcome === 'Restart',
  },
  UseReplicas: {
    ...settingOf('UseReplicas'),
    needsConsent: false,
    noun: 'guest',
    cost: 'no downtime for VMs; a replication job that works sends only the latest changes',
    ifUnused: 'no guest moves to a replica',
    affects: ({ via }) => via === 'Replica',
  },
  CopyLocalDisks: {
    ...settingOf('CopyLocalDisks'),
    flag: 'copy-local-disks',
    needsConsent: false,
    noun: 'guest',
    cost: 'the copy can take hours; VMs keep running, but containers are down meanwhile',
    ifUnused: 'no disk is copied',
    affects: ({ via }) => via === 'Copy',
  },
  ShutDownGuests: {
    field: () => 'guestsThatCannotMove: Shutdown',
    sets: () => ({ guestsThatCannotMove: 'Shutdown' }),
    flag: 'shut-down-guests',
    needsConsent: true,
    noun: 'guest',
    cost: 'down while the node reboots',
    ifUnused: 'no guest without HA is bound to its node',
    affects: ({ vmid, outcome, via }, named) =>
      outcome === 'Shutdown' && via !== 'HA' && !named.includes(vmid),
  },
  ShutDownHaGuests: {
    field: () => 'haGuestsThatCannotMove: Shutdown',
    sets: () => ({ haGuestsThatCannotMove: 'Shutdown' }),
    flag: 'shut-down-ha-guests',
    needsConsent: true,
    noun: 'HA guest',
    cost: 'down while the node reboots, until HA starts them again; HA kills any that takes over 60 seconds to shut down',
    ifUnused: 'no HA guest is bound to its node',
    affects: ({ vmid, outcome, via }, named) =>
      outcome === 'Shutdown' && via === 'HA' && !named.includes(vmid),
  },
  ShutDownToFit: {
    field: (named) => `guestsThatMayShutDown: [${named.join(', ')}]`,
    sets: (named) => (named.length > 0 ? { guestsThatMayShutDown: named } : {}),
    flag: 'shut-down-to-fit',
    needsConsent: true,
    noun: 'guest',
    cost: 'could migrate if the other nodes had room; down while the node reboots',
    ifUnused: 'no VM has to go down for lack of room',
    affects: ({ vmid, outcome }, named) => outcome === 'Shutdown' && named.includes(vmid),
  },
  LimitCopies: {
    field: () => `maxContainerCopyTime: ${COPY_LIMIT.maxContainerCopyTime}`,
    sets: () => COPY_LIMIT,
    needsConsent: false,
    noun: 'container',
    cost: 'a container goes down with its node if that is shorter than copying its disks',
    ifUnused: 'no copy takes that long',
    // A preview lists these containers among the guests that are shut down.
    affects: () => false,
  },
};

function settingOf(permission: MovePermission): Pick<SettingTraits, 'field' | 'sets'> {
  const { field, granted } = PERMISSIONS[permission];
  return { field: () => field, sets: () => ({ migration: granted }) };
}

function isSettingRemedy(remedy: string): remedy is SettingRemedy {
  return Object.hasOwn(SETTINGS, remedy);
}

export const ALL_SETTINGS = Object.keys(SETTINGS).filter(isSettingRemedy);

export interface MaintenanceProposal {
  readonly preview: PreviewStatus;
  /** What the maintenance has to set itself. */
  readonly settings: RemedySettings;
  /** The settings that the preview relies on, including inherited ones. */
  readonly used: readonly SettingRemedy[];
  /** The guests that may go down for lack of room, by VMID. */
  readonly named: readonly number[];
}

interface Wish {
  readonly spec: NewSpec;
  /** The settings that flags have accepted. They decide where there is a choice. */
  readonly accepted: readonly SettingRemedy[];
  /** Whether a policy may pass `containers: Restart` on to the maintenance. */
  readonly mayInheritRestarts: boolean;
  /** Whether an earlier round has moved guests. Their return may need permissions that no drain needs. */
  readonly hasMovedGuests?: boolean;
}

type Previewer = (spec: NewSpec) => Promise<PreviewStatus>;

interface Selection {
  readonly chosen: readonly SettingRemedy[];
  /** The VMIDs for `guestsThatMayShutDown`, in ascending order. */
  readonly named: readonly number[];
}

/** Settings, and the preview that they give. */
interface Trial extends Selection {
  readonly preview: PreviewStatus;
}

/** Chooses the settings of a maintenance by previewing it. */
export async function propose(wish: Wish, previewOf: Previewer): Promise<MaintenanceProposal> {
  const fewest = await findFewestSettings(wish, previewOf);
  const trial = await withoutLongCopies(fewest, wish, previewOf);
  const forReturn = wish.hasMovedGuests ? wish.accepted.filter(isPermission) : [];
  const chosen = unique([...trial.chosen, ...forReturn]);
  const isEnough = chosen.length === trial.chosen.length;
  return proposalOf(
    isEnough ? trial : await addMissing({ chosen, named: trial.named }, wish, previewOf),
    wish,
  );
}

/**
 * Finds the fewest settings with which a preview has no blocker that a setting removes. It begins with the moves that
 * flags permit, so that no guest goes down which could move. A setting that affects no guest may still be needed, so
 * it is dropped only if another preview does without it.
 */
async function findFewestSettings(wish: Wish, previewOf: Previewer): Promise<Trial> {
  const first = await addMissing({ chosen: wish.accepted.filter(isPermission), named: [] }, wish, previewOf);
  const { chosen, named, preview } = first;
  const needed: Selection = {
    chosen: chosen.filter((setting) => usedBy(first).includes(setting)),
    named: named.filter((vmid) =>
      preview.guests.some((guest) => SETTINGS.ShutDownToFit.affects(guest, [vmid])),
    ),
  };
  const isAllNeeded = needed.chosen.length === chosen.length && needed.named.length === named.length;
  if (isAllNeeded || preview.blockers.some(needsPerson)) return { ...needed, preview };
  const second = await addMissing(needed, wish, previewOf);
  return second.preview.blockers.some(needsPerson) ? first : second;
}

/** If guests may go down anyway, shuts down the containers that a copy would keep down for longer. */
async function withoutLongCopies(trial: Trial, wish: Wish, previewOf: Previewer): Promise<Trial> {
  // A user who asks for copies, and for no shutdown, gets as few shutdowns as possible.
  const proposed = wish.accepted.includes('CopyLocalDisks') ? [] : trial.chosen;
  const allowed = SHUTDOWNS.filter((each) => proposed.includes(each) || wish.accepted.includes(each));
  // Only a preview with the limit shows whether the known part of a copy exceeds it.
  const countLongCopies = ({ preview }: Trial) => longCopiesIn(preview, wish.spec, 'Possible').length;
  const before = countLongCopies(trial);
  if (allowed.length === 0 || before === 0) return trial;
  const chosen = unique<SettingRemedy>([...trial.chosen, ...allowed, 'LimitCopies']);
  const limited = await addMissing({ chosen, named: trial.named }, wish, previewOf);
  const countBlockers = ({ preview }: Trial) => preview.blockers.filter(needsPerson).length;
  const helps = countLongCopies(limited) < before;
  if (!helps || !isWhollyRead(limited.preview.blockers) || countBlockers(limited) > countBlockers(trial))
    return trial;
  const unused = allowed.filter((each) => !trial.chosen.includes(each) && !usedBy(limited).includes(each));
  return { ...limited, chosen: limited.chosen.filter((each) => !unused.includes(each)) };
}

/** Returns the containers that a copy of their disks keeps down for longer than their node's reboot would. */
function longCopiesIn(
  { guests }: PreviewStatus,
  spec: NewSpec,
  certainty: 'Certain' | 'Possible',
): readonly PreviewedGuest[] {
  const maxSeconds = maxCopySeconds({ ...spec, ...COPY_LIMIT });
  if (maxSeconds === undefined || !rebootsNodes(spec.action)) return [];
  const isLong = (guest: PreviewedGuest) =>
    knownCopySeconds(guest) > maxSeconds || (certainty === 'Possible' && guest.copySeconds === undefined);
  return guests.filter((guest) => guest.outcome === 'Restart' && guest.via === 'Copy' && isLong(guest));
}

/** For a copy of unknown length, this counts only the disks of known size, and no bandwidth limit. */
function knownCopySeconds({ copySeconds, copiedBytes = 0 }: PreviewedGuest): number {
  return copySeconds ?? copiedBytes / ASSUMED_BYTES_PER_SECOND;
}

/** Names the flags that would spare containers a long copy, unless the user has given them. */
export function describeShorterWay(
  { preview, used }: MaintenanceProposal,
  { spec, accepted }: Wish,
): string | undefined {
  const names = unique(longCopiesIn(preview, spec, 'Certain').map(vmidAndName));
  if (names.length === 0 || used.includes('LimitCopies') || accepted.includes('ShutDownGuests'))
    return undefined;
  return `Copying keeps ${abbreviateList(names)} down for longer than a reboot takes: --shut-down-guests avoids that, or --shut-down-ha-guests for an HA guest.`;
}

/** Previews the maintenance, adds the settings that its blockers name, and repeats that until none is missing. */
async function addMissing({ chosen, named }: Selection, wish: Wish, previewOf: Previewer): Promise<Trial> {
  const preview = await previewOf({ ...wish.spec, ...settingsOf({ chosen, named }) });
  const trial = { chosen, named, preview };
  const missing = preview.blockers.flatMap(
    (blocker) => optionsFor(blocker, wish, trial).find((each) => !chosen.includes(each)) ?? [],
  );
  if (missing.length > 0)
    return await addMissing({ chosen: unique([...chosen, ...missing]), named }, wish, previewOf);
  // A node that has rebooted has room for the guests of the next. So guests are named last, and for one node at a time.
  const fewest = minBy(
    preview.blockers
      .map(({ vmids = [] }) => vmids.filter((vmid) => !named.includes(vmid)))
      .filter(({ length }) => length > 0),
    ({ length }) => length,
  );
  if (fewest === undefined) return trial;
  const more = [...named, ...fewest].sort((one, other) => one - other);
  return await addMissing({ chosen: unique([...chosen, 'ShutDownToFit']), named: more }, wish, previewOf);
}

/** Returns the settings that may remove a blocker, the preferred one first. */
function optionsFor(
  { remedy, vmids }: PreviewStatus['blockers'][number],
  { spec, accepted }: Wish,
  trial: Trial,
): readonly SettingRemedy[] {
  if (remedy === 'RestartContainers' && !accepted.includes(remedy) && accepted.includes('ShutDownGuests'))
    return ['ShutDownGuests', remedy];
  if (isSettingRemedy(remedy)) return [remedy];
  if (remedy === 'LetHaMigrate') return accepted.filter((setting) => setting === 'ShutDownHaGuests');
  // Guests that need a permission to move can be shut down instead, which leaves their room to the others.
  const movers = usedBy(trial).filter(isPermission);
  return remedy === 'FreeCapacity' && vmids === undefined && rebootsNodes(spec.action) && movers.length > 0
    ? ['ShutDownGuests']
    : [];
}

function proposalOf(trial: Trial, { accepted, mayInheritRestarts }: Wish): MaintenanceProposal {
  const { preview, chosen, named } = trial;
  const used = ALL_SETTINGS.filter((each) => chosen.includes(each) || usedBy(trial).includes(each));
  // It is not known yet what a busy or unread guest will need, so it gets what the flags accept.
  const settings = settingsOf({
    chosen: hasBlockedGuests(preview) || !isWhollyRead(preview.blockers) ? [...chosen, ...accepted] : chosen,
    named,
  });
  if (!mayInheritRestarts || [...used, ...accepted].includes('RestartContainers'))
    return { preview, used, named, settings };
  // Nobody has accepted the restart of a container that is busy now, or arrives later.
  return {
    preview,
    used,
    named,
    settings: { ...settings, migration: { ...settings.migration, containers: 'Never' } },
  };
}

export function hasBlockedGuests({ guests }: PreviewStatus): boolean {
  return guests.some(({ outcome }) => outcome === 'Blocked');
}

function usedBy({ preview, named }: Trial): readonly SettingRemedy[] {
  return ALL_SETTINGS.filter((setting) =>
    preview.guests.some((guest) => SETTINGS[setting].affects(guest, named)),
  );
}

function settingsOf({ chosen, named }: Selection): RemedySettings {
  const parts = ALL_SETTINGS.filter((each) => chosen.includes(each)).map((each) =>
    SETTINGS[each].sets(named),
  );
  const migrations = parts.flatMap(({ migration }) => migration ?? []);
  return Object.assign(
    {},
    ...parts,
    migrations.length > 0 && { migration: Object.assign({}, ...migrations) },
  );
}

/** Says how many guests a setting affects, and how. */
export function describeCost(
  setting: SettingRemedy,
  { preview: { guests, nodes }, named }: MaintenanceProposal,
): string {
  const { affects, noun } = SETTINGS[setting];
  const cost = (setting === 'RestartContainers' && describeLongestRestart(guests)) || SETTINGS[setting].cost;
  const { size } = new Set(guests.filter((guest) => affects(guest, named)).map(({ vmid }) => vmid));
  if (size === 0) return cost;
  return `${nodes.some(({ omitted }) => omitted) ? 'at least ' : ''}${countOf(size, noun)}: ${cost}`;
}

/** Returns undefined if no running container has its disks copied. */
function describeLongestRestart(guests: readonly PreviewedGuest[]): string | undefined {
  const copied = guests.filter(
    ({ outcome, via, copiedBytes }) => outcome === 'Restart' && (via === 'Copy' || copiedBytes !== undefined),
  );
  if (copied.length === 0) return undefined;
  return `down for a stop, any copy of disks and a start at every move; the longest takes ${describeLongestCopy(copied)}`;
}

function describeLongestCopy(copied: readonly PreviewedGuest[]): string {
  const seconds = Math.max(...copied.map(knownCopySeconds));
  const time = describeContainerDowntime(seconds);
  if (copied.every(({ copySeconds }) => copySeconds !== undefined))
    return `${time} at 1 Gbit/s or your bandwidth limit`;
  if (seconds === 0) return 'an unknown time';
  return `an unknown time; disks of known size alone can take ${time}, or longer with a bandwidth limit`;
}

/** Says which flags the maintenance does without, and why. */
export function describeUnusedFlags(
  { preview, used }: MaintenanceProposal,
  accepted: readonly SettingRemedy[],
): readonly string[] {
  if (!isWhollyRead(preview.blockers)) return [];
  // While guests are blocked, the maintenance keeps every setting that a flag can turn on by itself.
  const dropped = accepted.filter(
    (each) => !used.includes(each) && (each === 'ShutDownToFit' || !hasBlockedGuests(preview)),
  );
  return dropped.map((each) => `--${SETTINGS[each].flag} is not used, because ${SETTINGS[each].ifUnused}.`);
}
