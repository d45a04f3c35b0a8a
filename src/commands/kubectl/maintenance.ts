import type { MaintenanceAction } from '../../api/maintenance-actions.ts';
import { invalidInput, usageError } from '../../lib/errors.ts';
import { isLiteralGlob } from '../../lib/text/glob.ts';
import { PVE_CLUSTERS } from '../../resources/kinds.ts';
import type { Command, CommandIo, ExitCode } from '../command.ts';
import { describeOptions, type OptionValues, parseOptions } from '../option-table.ts';
import { ALL_SETTINGS, SETTINGS, type SettingRemedy } from './maintain/proposal.ts';
import { type MaintenanceOrder, runMaintenance } from './maintain/run-maintenance.ts';
import { type CommandClient, KUBERNETES_OPTIONS, withKubernetes } from './shared/kubernetes-options.ts';
import { findNamespace, listObjects } from './shared/objects.ts';

const { 'all-namespaces': _, ...ACCESS_OPTIONS } = KUBERNETES_OPTIONS;

const MIGRATION_OPTIONS = {
  'restart-containers': { help: 'accept that containers restart when they move' },
  'copy-local-disks': { help: 'move guests with their local disks, which can take hours' },
} as const;

const COMMON_OPTIONS = {
  yes: { short: 'y', help: 'do not ask; downtime still needs its own flag' },
  'dry-run': { help: 'stop after the preview' },
  export: { help: 'print the manifest for Git, instead of creating it' },
  'no-wait': { help: 'exit once the maintenance is created' },
  cluster: { value: 'NAME', help: 'the PveCluster; default: the only one' },
  ...ACCESS_OPTIONS,
} as const;

const DRAIN_OPTIONS = { ...MIGRATION_OPTIONS, ...COMMON_OPTIONS } as const;

const REBOOT_OPTIONS = {
  ...MIGRATION_OPTIONS,
  'shut-down-guests': { help: 'accept that guests that cannot move go down with their node' },
  'shut-down-ha-guests': { help: 'accept the same for guests that Proxmox HA manages' },
  'shut-down-to-fit': { help: 'accept that VMs that could migrate go down if the other nodes lack room' },
  'storage-may-be-off': {
    value: 'NAME',
    many: true,
    help: 'accept that this storage goes down with the node that serves it',
  },
  return: { help: 'move guests back to their node after its reboot' },
  ...COMMON_OPTIONS,
} as const;

const ABOUT = `It shows what happens to each guest, proposes the settings that this needs, and
asks once. Then it creates a NodeMaintenance and follows it. Ctrl-C only stops
watching; the same command watches again.

Exit code: 0 done, 3 blocked or stalled, 2 declined or invalid, 1 anything else.`;

export const drain: Command = {
  help: `Usage: kubectl cslb drain NODE [OPTIONS]

Moves all guests off a node, and keeps it empty until you end the drain.
${ABOUT}

Options:
${describeOptions(DRAIN_OPTIONS)}

Examples:
  kubectl cslb drain pve3
  kubectl cslb drain pve3 --yes --restart-containers
`,
  options: DRAIN_OPTIONS,
  run(args, io) {
    const { values, positionals } = parseOptions(args, DRAIN_OPTIONS, { allowPositionals: true });
    if (positionals.length !== 1 || !positionals.every(isLiteralGlob))
      throw usageError('drain takes one node, such as: kubectl cslb drain pve3');
    return maintain('Drain', positionals, values, io);
  },
};

export const reboot: Command = {
  help: `Usage: kubectl cslb reboot [NODE...] [OPTIONS]

Drains and reboots the named nodes, or else all nodes, one at a time.
${ABOUT}

Options:
${describeOptions(REBOOT_OPTIONS)}

Examples:
  kubectl cslb reboot --dry-run
  kubectl cslb reboot pve1 pve2 --yes --restart-containers --shut-down-guests
  kubectl cslb reboot --export > reboot.yaml
`,
  options: REBOOT_OPTIONS,
  run(args, io) {
    const { values, positionals } = parseOptions(args, REBOOT_OPTIONS, { allowPositionals: true });
    return maintain('Reboot', positionals.length > 0 ? [...new Set(positionals)] : ['*'], values, io);
  },
};

type Values = OptionValues<typeof REBOOT_OPTIONS>;

async function maintain(
  action: MaintenanceAction,
  nodes: readonly string[],
  values: Values,
  io: CommandIo,
): Promise<ExitCode> {
  const goal = goalOf(values);
  return await withKubernetes(values, io, async (kubernetes) => {
    const namespace = values.namespace ?? (await findNamespace(kubernetes));
    const clusterRef = { name: await findCluster(kubernetes.client, namespace, values.cluster) };
    const storagesThatMayBeOff = values['storage-may-be-off'];
    const spec = {
      clusterRef,
      nodes,
      action,
      ...(storagesThatMayBeOff && { storagesThatMayBeOff }),
      ...(values.return && ({ afterwards: 'Return' } as const)),
    };
    const stop = io.stopSignal();
    const session = { ...kubernetes, namespace, stop };
    try {
      return await runMaintenance(session, { spec, goal, accepted: acceptedBy(values), asks: !values.yes });
    } catch (error) {
      if (stop.aborted) throw usageError('Cancelled; nothing was started.');
      throw error;
    }
  });
}

function goalOf(values: Values): MaintenanceOrder['goal'] {
  if (values['dry-run'] && values.export)
    throw usageError('--dry-run and --export exclude each other: give only one of them.');
  if (values['dry-run']) return 'Preview';
  if (values.export) return 'Export';
  return values['no-wait'] ? 'Start' : 'Watch';
}

function acceptedBy(values: Values): readonly SettingRemedy[] {
  return ALL_SETTINGS.filter((setting) => {
    const { flag } = SETTINGS[setting];
    return flag !== undefined && values[flag];
  });
}

async function findCluster(
  client: CommandClient,
  namespace: string,
  wanted: string | undefined,
): Promise<string> {
  const names = (await listObjects(client, PVE_CLUSTERS, namespace)).map(({ metadata }) => metadata.name);
  const [found, ...more] = names.filter((name) => wanted === undefined || name === wanted);
  if (found !== undefined && more.length === 0) return found;
  if (names.length === 0)
    throw invalidInput(
      `there is no PveCluster in namespace '${namespace}': choose another with --namespace, or run \`kubectl cslb init HOST --maintenance\`.`,
    );
  throw invalidInput(`choose a PveCluster of namespace '${namespace}' with --cluster: ${names.join(', ')}.`);
}
