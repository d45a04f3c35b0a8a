import type {
  NodeMaintenanceSpec,
  PreviewedGuest,
  PreviewStatus,
} from '../../../api/generated/node-maintenance.ts';
import { rebootsNodes } from '../../../api/maintenance-actions.ts';
import { needsPerson, type SettingRemedy } from '../../../api/remedies.ts';
import { isPermission, type MovePermission, PERMISSIONS } from '../../../balancing/model/permissions.ts';
import { countOf } from '../../../lib/text/listing.ts';
import type { NewSpec } from './session.ts';

/** The fields with which a NodeMaintenance gets past guests that cannot leave. */
type RemedySettings = Pick<
  NodeMaintenanceSpec,
  'migration' | 'guestsThatCannotMove' | 'haGuestsThatCannotMove'
>;

/** Finds the settings that a cluster needs for a maintenance, and says what they cost. */

interface SettingTraits {
  /** The setting as it is written in a manifest. */
  readonly field: string;
  readonly sets: RemedySettings;
  /** The flag that accepts its downtime. A setting without one causes none. */
  readonly consent?: 'restart-containers' | 'shut-down-guests' | 'shut-down-ha-guests';
  readonly noun: string;
  readonly cost: string;
  affects(guest: PreviewedGuest): boolean;
}

export const SETTINGS: Readonly<Record<SettingRemedy, SettingTraits>> = {
  RestartContainers: {
    ...settingOf('RestartContainers'),
    consent: 'restart-containers',
    noun: 'container',
    cost: 'down for a stop and a start at every move, often under a minute',
    affects: ({ outcome }) => outcome === 'Restart',
  },
  UseReplicas: {
    ...settingOf('UseReplicas'),
    noun: 'guest',
    cost: 'no downtime for VMs; only the changes since the last replication are sent',
    affects: ({ via }) => via === 'Replica',
  },
  CopyLocalDisks: {
    ...settingOf('CopyLocalDisks'),
    noun: 'guest',
    cost: 'the copy can take hours; VMs keep running, but containers are down meanwhile',
    affects: ({ via }) => via === 'Copy',
  },
  ShutDownGuests: {
    field: 'guestsThatCannotMove: Shutdown',
    sets: { guestsThatCannotMove: 'Shutdown' },
    consent: 'shut-down-guests',
    noun: 'guest',
    cost: 'down while the node reboots, and 5 minutes longer without onboot',
    affects: ({ outcome, via }) => outcome === 'Shutdown' && via !== 'HA',
  },
  ShutDownHaGuests: {
    field: 'haGuestsThatCannotMove: Shutdown',
    sets: { haGuestsThatCannotMove: 'Shutdown' },
    consent: 'shut-down-ha-guests',
    noun: 'HA guest',
    cost: 'down while the node reboots, until HA starts them again; HA kills any that takes over 60 seconds to shut down',
    affects: ({ outcome, via }) => outcome === 'Shutdown' && via === 'HA',
  },
};

function settingOf(permission: MovePermission): Pick<SettingTraits, 'field' | 'sets'> {
  const { field, granted } = PERMISSIONS[permission];
  return { field, sets: { migration: granted } };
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
}

interface Wish {
  readonly spec: NewSpec;
  /** The settings that flags have accepted. They decide where there is a choice. */
  readonly accepted: readonly SettingRemedy[];
  /** Whether a policy may pass `containers: Restart` on to the maintenance. */
  readonly mayInheritRestarts: boolean;
}

type Previewer = (spec: NewSpec) => Promise<PreviewStatus>;

/** Settings, and the preview that they give. */
interface Trial {
  readonly chosen: readonly SettingRemedy[];
  readonly preview: PreviewStatus;
}

/**
 * Finds the fewest settings with which a preview has no blocker that a setting removes. A setting that affects
 * no guest may still be needed, so it is dropped only if another preview does without it.
 */
export async function propose(wish: Wish, previewOf: Previewer): Promise<MaintenanceProposal> {
  const copies = wish.accepted.filter((setting) => setting === 'CopyLocalDisks');
  const first = await addMissing(copies, wish, previewOf);
  const needed = first.chosen.filter((setting) => usedBy(first.preview).includes(setting));
  if (needed.length === first.chosen.length || first.preview.blockers.some(needsPerson))
    return proposalOf({ ...first, chosen: needed }, wish);
  const second = await addMissing(needed, wish, previewOf);
  return proposalOf(second.preview.blockers.some(needsPerson) ? first : second, wish);
}

/** Previews the maintenance, adds the settings that its blockers name, and repeats that until none is missing. */
async function addMissing(
  chosen: readonly SettingRemedy[],
  wish: Wish,
  previewOf: Previewer,
): Promise<Trial> {
  const preview = await previewOf({ ...wish.spec, ...settingsOf(chosen) });
  const missing = preview.blockers.flatMap(
    ({ remedy }) => optionsFor(remedy, wish, preview).find((each) => !chosen.includes(each)) ?? [],
  );
  if (missing.length === 0) return { chosen, preview };
  return await addMissing([...new Set([...chosen, ...missing])], wish, previewOf);
}

/** Returns the settings that may remove a blocker, the preferred one first. */
function optionsFor(
  remedy: string,
  { spec, accepted }: Wish,
  preview: PreviewStatus,
): readonly SettingRemedy[] {
  if (remedy === 'RestartContainers' && !accepted.includes(remedy) && accepted.includes('ShutDownGuests'))
    return ['ShutDownGuests', remedy];
  if (isSettingRemedy(remedy)) return [remedy];
  if (remedy === 'LetHaMigrate') return accepted.filter((setting) => setting === 'ShutDownHaGuests');
  // Guests that need a permission to move can be shut down instead, which leaves their room to the others.
  const movers = usedBy(preview).filter(isPermission);
  return remedy === 'FreeCapacity' && rebootsNodes(spec.action) && movers.length > 0
    ? ['ShutDownGuests']
    : [];
}

function proposalOf({ preview, chosen }: Trial, { accepted, mayInheritRestarts }: Wish): MaintenanceProposal {
  const used = ALL_SETTINGS.filter((each) => chosen.includes(each) || usedBy(preview).includes(each));
  // It is not known yet what a busy guest will need, so it gets what the flags accept.
  const settings = settingsOf(hasBlockedGuests(preview) ? [...chosen, ...accepted] : chosen);
  if (!mayInheritRestarts || [...used, ...accepted].includes('RestartContainers'))
    return { preview, used, settings };
  // Nobody has accepted the restart of a container that is busy now, or arrives later.
  return {
    preview,
    used,
    settings: { ...settings, migration: { ...settings.migration, containers: 'Never' } },
  };
}

export function hasBlockedGuests({ guests }: PreviewStatus): boolean {
  return guests.some(({ outcome }) => outcome === 'Blocked');
}

function usedBy({ guests }: PreviewStatus): readonly SettingRemedy[] {
  return ALL_SETTINGS.filter((setting) => guests.some(SETTINGS[setting].affects));
}

function settingsOf(remedies: readonly SettingRemedy[]): RemedySettings {
  const parts: readonly RemedySettings[] = ALL_SETTINGS.filter((each) => remedies.includes(each)).map(
    (each) => SETTINGS[each].sets,
  );
  const migrations = parts.flatMap(({ migration }) => migration ?? []);
  return Object.assign(
    {},
    ...parts,
    migrations.length > 0 && { migration: Object.assign({}, ...migrations) },
  );
}

/** Says how many guests a setting affects, and how. */
export function describeCost(setting: SettingRemedy, { guests, nodes }: PreviewStatus): string {
  const { affects, noun, cost } = SETTINGS[setting];
  const { size } = new Set(guests.filter(affects).map(({ vmid }) => vmid));
  if (size === 0) return cost;
  return `${nodes.some(({ omitted }) => omitted) ? 'at least ' : ''}${countOf(size, noun)}: ${cost}`;
}
