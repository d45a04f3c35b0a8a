import type { PreviewedGuest, PreviewStatus } from '../../../api/generated/node-maintenance.ts';
import { rebootsNodes } from '../../../api/maintenance-actions.ts';
import {
  isSettingRemedy,
  type RemedySettings,
  SETTING_REMEDIES,
  type SettingRemedy,
} from '../../../api/remedies.ts';
import { countOf } from '../../../lib/text/listing.ts';
import type { NewSpec } from './session.ts';

/** Finds the settings that a cluster needs for a maintenance, and says what they cost. */

interface SettingTraits {
  /** The setting as it is written in a manifest. */
  readonly field: string;
  /** The flag that accepts its downtime. A setting without one causes none. */
  readonly consent?: 'restart-containers' | 'shut-down-guests' | 'shut-down-ha-guests';
  readonly noun: string;
  readonly cost: string;
  affects(guest: PreviewedGuest): boolean;
}

export const SETTINGS: Readonly<Record<SettingRemedy, SettingTraits>> = {
  RestartContainers: {
    field: 'migration.containers: Restart',
    consent: 'restart-containers',
    noun: 'container',
    cost: 'down for a stop and a start at every move, often under a minute',
    affects: ({ outcome }) => outcome === 'Restart',
  },
  UseReplicas: {
    field: 'migration.replicatedDisks: true',
    noun: 'guest',
    cost: 'no downtime for VMs; only the changes since the last replication are sent',
    affects: ({ via }) => via === 'Replica',
  },
  CopyLocalDisks: {
    field: 'migration.localDisks: true',
    noun: 'guest',
    cost: 'the copy can take hours; VMs keep running, but containers are down meanwhile',
    affects: ({ via }) => via === 'Copy',
  },
  ShutDownGuests: {
    field: 'guestsThatCannotMove: Shutdown',
    consent: 'shut-down-guests',
    noun: 'guest',
    cost: 'down while the node reboots, and 5 minutes longer without onboot',
    affects: ({ outcome, via }) => outcome === 'Shutdown' && via !== 'HA',
  },
  ShutDownHaGuests: {
    field: 'haGuestsThatCannotMove: Shutdown',
    consent: 'shut-down-ha-guests',
    noun: 'HA guest',
    cost: 'down while the node reboots, until HA starts them again',
    affects: ({ outcome, via }) => outcome === 'Shutdown' && via === 'HA',
  },
};

export const ALL_SETTINGS = Object.keys(SETTINGS).filter(isSettingRemedy);

export interface Proposal {
  readonly preview: PreviewStatus;
  /** What the maintenance has to set itself. */
  readonly settings: RemedySettings;
  /** The settings that the preview relies on, including inherited ones. */
  readonly used: readonly SettingRemedy[];
}

/**
 * Previews the maintenance, adds the settings that its blockers name, and repeats that until none is missing.
 *
 * @param accepted The settings that flags have accepted. They decide where there is a choice.
 */
export async function propose(
  spec: NewSpec,
  accepted: readonly SettingRemedy[],
  previewOf: (spec: NewSpec) => Promise<PreviewStatus>,
): Promise<Proposal> {
  let chosen: readonly SettingRemedy[] = accepted.filter((setting) => setting === 'CopyLocalDisks');
  for (;;) {
    const preview = await previewOf({ ...spec, ...settingsOf(chosen) });
    const missing = preview.blockers.flatMap(
      ({ remedy }) =>
        optionsFor(remedy, { spec, accepted, preview }).find((each) => !chosen.includes(each)) ?? [],
    );
    if (missing.length === 0) return proposalOf(preview, chosen, accepted);
    chosen = [...new Set([...chosen, ...missing])];
  }
}

interface Choice {
  readonly spec: NewSpec;
  readonly accepted: readonly SettingRemedy[];
  readonly preview: PreviewStatus;
}

/** Returns the settings that may remove a blocker, the preferred one first. */
function optionsFor(remedy: string, { spec, accepted, preview }: Choice): readonly SettingRemedy[] {
  if (remedy === 'RestartContainers' && !accepted.includes(remedy) && accepted.includes('ShutDownGuests'))
    return ['ShutDownGuests', remedy];
  if (isSettingRemedy(remedy)) return [remedy];
  if (remedy === 'LetHaMigrate') return accepted.filter((setting) => setting === 'ShutDownHaGuests');
  // Guests that need a permission to move can be shut down instead, which leaves their room to the others.
  const movers = usedBy(preview).filter((setting) => 'migration' in SETTING_REMEDIES[setting]);
  return remedy === 'FreeCapacity' && rebootsNodes(spec.action) && movers.length > 0
    ? ['ShutDownGuests']
    : [];
}

function proposalOf(
  preview: PreviewStatus,
  chosen: readonly SettingRemedy[],
  accepted: readonly SettingRemedy[],
): Proposal {
  const used = usedBy(preview);
  const needed = chosen.filter((setting) => used.includes(setting));
  if (!preview.guests.some(({ outcome }) => outcome === 'Blocked'))
    return { preview, used, settings: settingsOf(needed) };
  // It is not known yet what a busy guest will need. It gets what the flags accept, and not the restarts that
  // a policy may allow.
  const settings = settingsOf([...needed, ...accepted]);
  if (used.includes('RestartContainers')) return { preview, used, settings };
  return {
    preview,
    used,
    settings: { ...settings, migration: { containers: 'Never', ...settings.migration } },
  };
}

function usedBy({ guests }: PreviewStatus): readonly SettingRemedy[] {
  return ALL_SETTINGS.filter((setting) => guests.some(SETTINGS[setting].affects));
}

function settingsOf(remedies: readonly SettingRemedy[]): RemedySettings {
  const parts: readonly RemedySettings[] = ALL_SETTINGS.filter((each) => remedies.includes(each)).map(
    (each) => SETTING_REMEDIES[each],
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
  return `${nodes.some(({ omitted }) => omitted) ? 'at least ' : ''}${countOf(size, noun)}: ${cost}`;
}
