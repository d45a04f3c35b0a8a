import type { PreviewedGuest, PreviewStatus } from '../../api/generated/node-maintenance.ts';
import { rebootsNodes, returnsAllGuests } from '../../api/maintenance-actions.ts';
import { isWhollyRead, needsPerson } from '../../api/remedies.ts';
import {
  ASSUMED_BYTES_PER_SECOND,
  describeContainerDowntime,
} from '../../balancing/constraints/copy-time.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { isPermission, type MovePermission } from '../../balancing/model/permissions.ts';
import { minBy, unique } from '../../lib/collections.ts';
import { abbreviateList, countOf } from '../../lib/text/listing.ts';
import { maxCopySeconds } from '../../maintenance/drain/shutdown-consent.ts';
import type { NewSpec } from './maintenance-backend.ts';
import {
  ALL_SETTINGS,
  COPY_LIMIT,
  isSettingRemedy,
  type RemedySettings,
  SETTINGS,
  type SettingRemedy,
} from './remedy-settings.ts';

/** Finds the settings that a cluster needs for a maintenance, and says what they cost. */

const SHUTDOWNS: readonly SettingRemedy[] = ['ShutDownGuests', 'ShutDownHaGuests'];

export interface MaintenanceProposal {
  readonly preview: PreviewStatus;
  /** What the maintenance has to set itself. */
  readonly settings: RemedySettings;
  /** The settings that the preview relies on, including inherited ones. */
  readonly used: readonly SettingRemedy[];
  /** The guests that may go down for lack of room, by VMID. */
  readonly named: readonly number[];
  /** Whether disks are copied because guests may not go down. A user who expects a reboot has to accept those hours. */
  readonly copiesInstead: boolean;
}

export interface Wish {
  readonly spec: NewSpec;
  /** The settings that flags have accepted. They decide where there is a choice. */
  readonly accepted: readonly SettingRemedy[];
  /** The permissions that the policies have, or undefined if the policies cannot be read. */
  readonly policyPermissions: readonly MovePermission[] | undefined;
  /** Whether an earlier round has moved guests. Their return may need permissions that no drain needs. */
  readonly hasMovedGuests?: boolean;
  /** The permissions that the guests of an unfinished return need. The user has to accept them again. */
  readonly returnPermissions?: readonly MovePermission[];
}

export type Previewer = (spec: NewSpec) => Promise<PreviewStatus>;

interface Selection {
  readonly chosen: readonly SettingRemedy[];
  /** The VMIDs for `guestsThatMayShutDown`, in ascending order. */
  readonly named: readonly number[];
}

/** Settings, and the preview that they give. */
interface Trial extends Selection {
  readonly preview: PreviewStatus;
}

/**
 * Chooses the settings of a maintenance by previewing it. It begins with the moves that flags permit, so that no guest
 * goes down which could move.
 */
export async function proposeMaintenance(wish: Wish, previewOf: Previewer): Promise<MaintenanceProposal> {
  const preferred = await addMissing(
    { chosen: wish.accepted.filter(isPermission), named: [] },
    wish,
    previewOf,
  );
  const copying = await withCopiesInstead(preferred, wish, previewOf);
  const fewest = await findFewestSettings(copying ?? preferred, wish, previewOf);
  const trial = await withoutLongCopies(fewest, wish, previewOf);
  const forReturn = wish.hasMovedGuests ? wish.accepted.filter(isPermission) : [];
  const chosen = unique([...trial.chosen, ...forReturn, ...(wish.returnPermissions ?? [])]);
  const isEnough = chosen.length === trial.chosen.length;
  const complete = isEnough ? trial : await addMissing({ chosen, named: trial.named }, wish, previewOf);
  return { ...proposalOf(complete, wish), copiesInstead: copying !== undefined };
}

/**
 * Tries copies of local disks if a reboot with shutdowns is blocked, because Kubernetes may refuse a shutdown. Returns
 * undefined unless a blocker asks for copies, or they remove a blocker and add none.
 */
async function withCopiesInstead(trial: Trial, wish: Wish, previewOf: Previewer): Promise<Trial | undefined> {
  const { chosen, named, preview } = trial;
  const before = preview.blockers.filter(needsPerson);
  if (before.length === 0 || !hasShutdown(trial) || chosen.includes('CopyLocalDisks')) return undefined;
  const copying = await addMissing({ chosen: [...chosen, 'CopyLocalDisks'], named }, wish, previewOf);
  const after = copying.preview.blockers.filter(needsPerson);
  const count = (blockers: typeof before, remedy: string) =>
    blockers.filter((each) => each.remedy === remedy).length;
  const addsNone = after.every(({ remedy }) => count(after, remedy) <= count(before, remedy));
  const helps = count(before, 'CopyLocalDisks') > 0 || (addsNone && after.length < before.length);
  if (!helps) return undefined;
  // A shutdown that no guest needs any more may still ask for a privilege.
  const needed = copying.chosen.filter((each) => !SHUTDOWNS.includes(each) || usedBy(copying).includes(each));
  if (after.length === 0 || needed.length === copying.chosen.length) return copying;
  return await addMissing({ chosen: needed, named: copying.named }, wish, previewOf);
}

function hasShutdown({ chosen }: Selection): boolean {
  return chosen.some((each) => SHUTDOWNS.includes(each));
}

/**
 * Finds the fewest settings with which a preview has no blocker that a setting removes. A setting that affects no guest
 * may still be needed, so it is dropped only if another preview does without it.
 */
async function findFewestSettings(first: Trial, wish: Wish, previewOf: Previewer): Promise<Trial> {
  const { chosen, named, preview } = first;
  // A guest that a user has to change first is in no plan, although a blocker has asked for its permissions.
  const isAwaited = (setting: SettingRemedy) =>
    isPermission(setting) &&
    !wish.accepted.includes(setting) &&
    !rebootsNodes(wish.spec.action) &&
    preview.blockers.some(needsPerson);
  const needed: Selection = {
    chosen: chosen.filter((setting) => usedBy(first).includes(setting) || isAwaited(setting)),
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
export function longCopiesIn(
  { guests }: PreviewStatus,
  spec: NewSpec,
  certainty: 'Certain' | 'Possible',
): readonly PreviewedGuest[] {
  const maxSeconds = maxCopySeconds({ ...spec, ...COPY_LIMIT });
  if (maxSeconds === undefined || !rebootsNodes(spec.action)) return [];
  const isLong = (guest: PreviewedGuest) =>
    knownCopySeconds(guest) > maxSeconds || (certainty === 'Possible' && guest.copySeconds === undefined);
  return guests.filter((guest) => isCopiedContainer(guest) && isLong(guest));
}

/** Whether the guest is a running container that stays down while its disks are copied. */
export function isCopiedContainer({ outcome, via }: PreviewedGuest): boolean {
  return outcome === 'Restart' && via === 'Copy';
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
  // A copy in place of a shutdown is left to `withCopiesInstead`.
  if (remedy === 'CopyLocalDisks' && hasShutdown(trial)) return [];
  if (isSettingRemedy(remedy)) return [remedy];
  if (remedy === 'LetHaMigrate') return accepted.filter((setting) => setting === 'ShutDownHaGuests');
  // Guests that need a permission to move can be shut down instead, which leaves their room to the others.
  const movers = usedBy(trial).filter(isPermission);
  return remedy === 'FreeCapacity' && vmids === undefined && rebootsNodes(spec.action) && movers.length > 0
    ? ['ShutDownGuests']
    : [];
}

function proposalOf(
  trial: Trial,
  { accepted, policyPermissions }: Wish,
): Omit<MaintenanceProposal, 'copiesInstead'> {
  const { preview, chosen, named } = trial;
  const used = ALL_SETTINGS.filter((each) => chosen.includes(each) || usedBy(trial).includes(each));
  // It is not known yet what a busy or unread guest will need, so it gets what the flags accept.
  const settings = settingsOf({
    chosen: hasBlockedGuests(preview) || !isWhollyRead(preview.blockers) ? [...chosen, ...accepted] : chosen,
    named,
  });
  // A policy that cannot be read may pass on restarts, which need consent.
  const mayInheritRestarts = policyPermissions?.includes('RestartContainers') ?? true;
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
  spec: NewSpec,
): string {
  const { affects, noun, cost: oneWayCost, roundTripCost = oneWayCost } = SETTINGS[setting];
  const isRoundTrip = returnsAllGuests(spec);
  const cost =
    (setting === 'RestartContainers' && describeLongestRestart(guests, isRoundTrip)) ||
    (isRoundTrip ? roundTripCost : oneWayCost);
  const { size } = new Set(guests.filter((guest) => affects(guest, named)).map(({ vmid }) => vmid));
  if (size === 0) return cost;
  return `${nodes.some(({ omitted }) => omitted) ? 'at least ' : ''}${countOf(size, noun)}: ${cost}`;
}

/** Returns undefined if no running container has its disks copied. */
function describeLongestRestart(guests: readonly PreviewedGuest[], isRoundTrip: boolean): string | undefined {
  const copied = guests.filter(
    ({ outcome, via, copiedBytes }) => outcome === 'Restart' && (via === 'Copy' || copiedBytes !== undefined),
  );
  if (copied.length === 0) return undefined;
  return isRoundTrip
    ? `down twice for a stop, any copy of disks and a start; both ways, the longest takes ${describeLongestCopy(copied, 2)}`
    : `down for a stop, any copy of disks and a start at every move; the longest takes ${describeLongestCopy(copied, 1)}`;
}

function describeLongestCopy(copied: readonly PreviewedGuest[], moves: number): string {
  const seconds = Math.max(...copied.map(knownCopySeconds));
  const time = describeContainerDowntime(seconds, moves);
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
