import { type MaintenanceAction, rebootsNodes } from '../../api/maintenance-actions.ts';
import { TIE_KINDS, tieKindsNamed } from '../../balancing/model/guest-examination.ts';
import { usageError } from '../../lib/errors.ts';
import { isLiteralGlob } from '../../lib/text/glob.ts';
import type { MaintenanceTerms } from '../../maintenance/state/maintenance.ts';
import type { CommandIo, ExitCode } from '../command.ts';
import { type OptionValues, oneOf } from '../option-table.ts';
import { GATE_OPTIONS, gateHooksOf } from './gates/gate-options.ts';
import type { MaintenanceSession, NewSpec } from './maintenance-backend.ts';
import { ALL_SETTINGS, SETTINGS, type SettingRemedy } from './remedy-settings.ts';
import { type MaintenanceOrder, runMaintenance } from './run-maintenance.ts';

const MIGRATION_OPTIONS = {
  'restart-containers': { help: 'accept that containers restart when they move' },
  'copy-local-disks': { help: 'move guests with their local disks, which can take hours' },
  'ignore-tie': {
    value: 'KIND',
    many: true,
    ...oneOf(...TIE_KINDS),
    help: `accept that guests move despite this tie to their node: ${TIE_KINDS.join(', ')}`,
  },
} as const;

const COMMON_OPTIONS = {
  'dry-run': { help: 'stop after the preview' },
  export: { help: 'print the manifest for Git, instead of creating it' },
} as const;

/** The options of `drain` that mean the same with and without Kubernetes. */
export const SHARED_DRAIN_OPTIONS = {
  ...MIGRATION_OPTIONS,
  yes: {
    short: 'y',
    help: 'do not ask; downtime still needs its own flag, and so do disk copies and harmful ties that the policy does not allow',
  },
  ...COMMON_OPTIONS,
} as const;

/** The options of `reboot` that mean the same with and without Kubernetes. */
export const SHARED_REBOOT_OPTIONS = {
  ...MIGRATION_OPTIONS,
  'only-if': {
    value: 'CONDITION',
    ...oneOf('KernelOutdated'),
    help: 'KernelOutdated: reboot only the nodes that have a newer kernel installed. If none has, exit with 0',
  },
  'shut-down-guests': { help: 'accept that guests that cannot move go down with their node' },
  'shut-down-ha-guests': { help: 'accept the same for guests that Proxmox HA manages' },
  'shut-down-to-fit': { help: 'accept that VMs that could migrate go down if the other nodes lack room' },
  'storage-may-be-off': {
    value: 'NAME',
    many: true,
    help: 'accept that this storage goes down with the node that serves it',
  },
  return: { help: 'move guests back to their node after its reboot, which is the default' },
  'no-return': { help: 'leave guests on their new nodes, unless they are tied to their old one' },
  ...GATE_OPTIONS,
  yes: {
    short: 'y',
    help: 'do not ask; downtime still needs its own flag, also for a guest that goes down because its disks may not be copied. Tied guests move without a flag, except for CpuVendor and OlderRelease',
  },
  ...COMMON_OPTIONS,
} as const;

export type MaintenanceValues = OptionValues<typeof SHARED_REBOOT_OPTIONS> & {
  readonly 'no-wait'?: boolean | undefined;
};

/** What a command line asks for, before its cluster is known. */
export interface MaintenanceWish extends Omit<MaintenanceOrder, 'spec'> {
  readonly spec: Omit<NewSpec, 'clusterRef'>;
}

/**
 * Reads the arguments of `drain` or `reboot`.
 * @throws OperatorError `Usage`
 */
export function wishOf(
  action: MaintenanceAction,
  { values, positionals }: { readonly values: MaintenanceValues; readonly positionals: readonly string[] },
  program: MaintenanceTerms['program'],
  io: Pick<CommandIo, 'canPrompt'>,
): MaintenanceWish {
  if (!rebootsNodes(action) && (positionals.length !== 1 || !positionals.every(isLiteralGlob)))
    throw usageError(`drain takes one node, such as: ${program} drain pve3`);
  if (values.return && values['no-return'])
    throw usageError('--return and --no-return exclude each other: give only one of them.');
  const storagesThatMayBeOff = values['storage-may-be-off'];
  const hooks = gateHooksOf(values, io);
  const spec = {
    nodes: positionals.length > 0 ? [...new Set(positionals)] : ['*'],
    action,
    ...(values['only-if'] !== undefined && ({ onlyIf: 'KernelOutdated' } as const)),
    ...(storagesThatMayBeOff && { storagesThatMayBeOff }),
    ...(values.return && ({ afterwards: 'Return' } as const)),
    ...(values['no-return'] && ({ afterwards: 'Stay' } as const)),
    ...(hooks.size > 0 && { gates: [...hooks.keys()] }),
  };
  return {
    spec,
    hooks,
    goal: goalOf(values),
    accepted: acceptedBy(values),
    acceptedTies: tieKindsNamed(values['ignore-tie'] ?? []),
    asks: !values.yes,
  };
}

/** Runs a wish on the cluster with the given name. */
export async function runWish(
  session: MaintenanceSession,
  wish: MaintenanceWish,
  cluster: string,
): Promise<ExitCode> {
  try {
    return await runMaintenance(session, { ...wish, spec: { clusterRef: { name: cluster }, ...wish.spec } });
  } catch (error) {
    if (session.stop.aborted) throw usageError('Cancelled; nothing was started.');
    throw error;
  }
}

function goalOf(values: MaintenanceValues): MaintenanceOrder['goal'] {
  if (values['dry-run'] && values.export)
    throw usageError('--dry-run and --export exclude each other: give only one of them.');
  if (values['dry-run']) return 'Preview';
  if (values.export) return 'Export';
  return values['no-wait'] ? 'Start' : 'Follow';
}

function acceptedBy(values: MaintenanceValues): readonly SettingRemedy[] {
  return ALL_SETTINGS.filter((setting) => {
    const { flag } = SETTINGS[setting];
    return flag !== undefined && values[flag];
  });
}
