import { type MaintenanceAction, rebootsNodes } from '../../api/maintenance-actions.ts';
import { usageError } from '../../lib/errors.ts';
import { matchesAnyGlob } from '../../lib/text/glob.ts';
import { present } from '../../lib/text/listing.ts';
import { describeRecovery, describeRestart } from '../../migrations/watch/harm-messages.ts';
import { createNodeHolds } from '../../proxmox/nodes/node-holds.ts';
import { createProxmoxCluster } from '../../proxmox/proxmox-cluster.ts';
import { bind } from '../../proxmox/responses/reader.ts';
import type { Command, CommandIo, ExitCode, Help } from '../command.ts';
import { backendOf, CONNECTION_OPTIONS, namesCluster } from '../connection/connection-options.ts';
import type { LiveCluster } from '../connection/live-cluster.ts';
import { readingTerms } from '../files/advice-terms.ts';
import { defaultPolicy, readPolicyFile } from '../files/policy-file.ts';
import { readSetUp, warnOfIgnored, withSetUpCluster } from '../files/set-up.ts';
import {
  isTrueText,
  type OptionTable,
  type OptionValues,
  parseOptions,
  variableText,
} from '../option-table.ts';
import { cslbCommand, PLACE_OPTIONS, placeArguments, stateLocationOf } from '../state/place-options.ts';
import { createRunRecord } from '../state/run-record.ts';
import { NO_LOCK, openRunState, takeSharedLock } from '../state/run-state.ts';
import { printable } from '../terminal/table.ts';
import { loggerFor } from '../terminal/terminal-logger.ts';
import { endLocally } from './local/ending/end-maintenance.ts';
import { type LocalWish, maintainLocally } from './local/file-backend.ts';
import type { LocalRun } from './local/local-engine.ts';
import { findOwnNode } from './local/own-node.ts';
import { wordsOf } from './maintenance-backend.ts';
import { SHARED_DRAIN_OPTIONS, SHARED_REBOOT_OPTIONS, wishOf } from './maintenance-options.ts';
import { createOwnGuestFinder, identifyMachine } from './own-guest.ts';

const OWN_OPTIONS = {
  retry: { help: 'continue, and retry failed migrations and nodes now' },
  end: { help: 'give up the maintenance and release everything, once a node that reboots is back' },
  'no-wait': { help: 'refused, because no operator goes on with the work: use tmux or nohup' },
  ...PLACE_OPTIONS,
} as const;

const DRAIN_OPTIONS = {
  ...SHARED_DRAIN_OPTIONS,
  return: { help: 'with --end: move guests back to the node' },
  ...OWN_OPTIONS,
} as const;
const REBOOT_OPTIONS = {
  ...SHARED_REBOOT_OPTIONS,
  return: { help: `${SHARED_REBOOT_OPTIONS.return.help}; with --end: move them back now` },
  ...OWN_OPTIONS,
} as const;

type Values = OptionValues<typeof REBOOT_OPTIONS & typeof CONNECTION_OPTIONS>;

const ABOUT = [
  'It needs no Kubernetes. It shows what happens to each guest, proposes the settings that this ' +
    'needs, and asks once. If it is stopped or killed, the same command continues.',
  'Exit code: 0 done, 3 blocked or stalled, 2 declined or invalid, 1 anything else.',
];

function describeAll(options: OptionTable): Help['body'] {
  return [
    { title: 'Options', options },
    { title: 'The cluster; default: the one that `cslb init` has set up', options: CONNECTION_OPTIONS },
  ];
}

export const drain: Command = {
  help: {
    usage: ['cslb drain NODE [OPTIONS]', 'cslb drain --end [--return]'],
    body: [
      'Moves all guests off a node, and keeps balancing away until you end the drain.',
      ...ABOUT,
      ...describeAll(DRAIN_OPTIONS),
    ],
    examples: ['cslb drain pve3', 'cslb drain pve3 --yes --restart-containers', 'cslb drain --end --return'],
  },
  options: { ...DRAIN_OPTIONS, ...CONNECTION_OPTIONS },
  run: (args, io) =>
    maintain(
      'Drain',
      parseOptions(args, { ...DRAIN_OPTIONS, ...CONNECTION_OPTIONS }, { allowPositionals: true }),
      io,
    ),
};

export const reboot: Command = {
  help: {
    usage: ['cslb reboot [NODE...] [OPTIONS]', 'cslb reboot --end [--return]'],
    body: [
      'Drains and reboots the named nodes, or else all nodes, one at a time. It cannot evict pods from ' +
        'guests that it shuts down.',
      ...ABOUT,
      ...describeAll(REBOOT_OPTIONS),
    ],
    examples: [
      'cslb reboot --dry-run',
      'cslb reboot --only-if KernelOutdated',
      'cslb reboot pve1 pve2 --yes --restart-containers --shut-down-guests',
      'cslb reboot --end',
    ],
  },
  options: { ...REBOOT_OPTIONS, ...CONNECTION_OPTIONS },
  run: (args, io) =>
    maintain(
      'Reboot',
      parseOptions(args, { ...REBOOT_OPTIONS, ...CONNECTION_OPTIONS }, { allowPositionals: true }),
      io,
    ),
};

async function maintain(
  action: MaintenanceAction,
  parsed: { readonly values: Values; readonly positionals: readonly string[] },
  io: CommandIo,
): Promise<ExitCode> {
  const { values } = parsed;
  rejectConflicts(action, values);
  const wish = values.end
    ? undefined
    : { ...wishOf(action, parsed, 'cslb', io), retries: values.retry === true };
  const setUp = await readSetUp(values, io);
  if (setUp.configFile === undefined && !namesCluster(values, io.env))
    throw usageError(
      `${action.toLowerCase()} needs a cluster: run \`cslb init HOST --maintenance\` once, or give --proxmox-node HOST.`,
    );
  const policy =
    values.policy === undefined ? setUp.configuredPolicy : await readPolicyFile(values.policy, io);
  const location = stateLocationOf(values, setUp);
  const mountPoint = location.kind === 'Shared' ? location.mountPoint : '/etc/pve';
  const isDryRun = wish !== undefined && wish.goal !== 'Follow';
  if (wish && !isDryRun && isTrueText(variableText(io.env, 'CSLB_DRY_RUN')))
    warnOfIgnored(['CSLB_DRY_RUN'], 'and migrates guests: for a preview, give --dry-run', io);
  const placeArgs = placeArguments(values);
  const commandFor = (words: readonly string[]) => cslbCommand(words, placeArgs);

  async function runOn(cluster: LiveCluster): Promise<ExitCode> {
    const { client, probe } = cluster;
    const { identity, formerIdentities, isOwnNode } = probe;
    cluster.endProgress();
    const stop = io.stopSignal();
    if (wish && rebootsNodes(action) && !isDryRun) {
      const machine = {
        usesLocalBackend: backendOf(setUp.connection) === 'local',
        mountPoint,
      };
      rejectOwnNode(await findOwnNode(client, machine, stop), wish, commandFor);
    }
    const sharedLock =
      location.kind === 'Shared' && !isDryRun ? await takeSharedLock(location.mountPoint) : NO_LOCK;
    if (sharedLock === undefined) return reportLocked(io);
    try {
      const stateRequest = { cluster: probe, isDryRun, taker: 'Maintenance' } as const;
      const opened = await openRunState(location, stateRequest, sharedLock, io.env);
      if (opened === undefined) return reportLocked(io);
      const { store, lock } = opened;
      const signal = AbortSignal.any([stop, lock.lost]);
      try {
        const proxmox = createProxmoxCluster(client, undefined, {
          readsInBackground: false,
          clock: io.clock,
        });
        // Probe the cluster first, because planning needs the ZFS cache sizes that the probe reads.
        await proxmox.probe(signal);
        // The printed `cslb balance` commands name the file, because they may also name a login.
        const args = placeArguments({ ...values, 'config-file': setUp.configFile });
        const warn = (message: string) => io.stderr.write(`${printable(message)}\n`);
        const run: LocalRun = {
          proxmox,
          identity,
          signal,
          commandFor,
          clock: io.clock,
          logger: loggerFor(io),
          leadership: lock,
          holds: createNodeHolds(client),
          ...(wish?.goal !== 'Export' && {
            findOwnGuests: createOwnGuestFinder(identifyMachine(io), bind(client, signal)),
          }),
          state: await createRunRecord({
            store,
            spec: (policy ?? defaultPolicy()).spec,
            identity,
            formerIdentities,
            isOwnNode,
            args,
            isDryRun,
          }),
          stateName: store.name,
          policy: policy?.spec,
          terms: setUp.configuredSources && readingTerms(setUp.configuredSources),
          announceWatch: {
            // The maintenance stalls with a message that names the harmed guests.
            harmed: () => undefined,
            possiblyHarmed: () => undefined,
            recovered: (guest) => warn(describeRecovery(guest)),
            restarted: (guest) => warn(describeRestart(guest)),
          },
        };
        return wish
          ? await maintainLocally(run, wish, io)
          : await endLocally(run, { nodes: parsed.positionals, returns: values.return === true }, io);
      } catch (error) {
        if (wish || !signal.aborted) throw error;
        io.stderr.write('cslb: The command has not finished: run this command again.\n');
        return 1;
      } finally {
        await lock.release();
      }
    } finally {
      await sharedLock.release();
    }
  }
  return await withSetUpCluster(setUp, io, runOn, {
    purpose: (wish ? !isDryRun : values.return) ? 'Migrate' : 'Look',
  });
}

function rejectConflicts(action: MaintenanceAction, values: Values): void {
  if (values.return && !values.end && !rebootsNodes(action))
    throw usageError('guests return only when a drain ends: run `cslb drain --end --return` then.');
  if (values['no-wait'])
    throw usageError(
      '--no-wait needs an operator that goes on with the work: run this command in tmux or with nohup, or use `kubectl cslb`.',
    );
  const other = (['dry-run', 'export', 'retry', 'ignore-tie', 'no-return', 'only-if'] as const).find(
    (name) => values[name],
  );
  if (values.end && other)
    throw usageError(`--end and --${other} exclude each other: give only one of them.`);
}

/** A command that reboots its own node dies with it, and nothing would start the node's guests again. */
function rejectOwnNode(
  { own, names }: Awaited<ReturnType<typeof findOwnNode>>,
  { spec, hooks }: LocalWish,
  commandFor: LocalRun['commandFor'],
): void {
  if (own === undefined || !matchesAnyGlob(spec.nodes, own)) return;
  const others = names.filter((name) => name !== own && matchesAnyGlob(spec.nodes, name));
  const instructions = present([
    others.length > 0 && `run \`${commandFor(wordsOf({ ...spec, nodes: others }))}\` here`,
    `run \`${commandFor(wordsOf({ ...spec, nodes: [own] }))}\` on another node or machine`,
  ]);
  // Without the user's hooks, these commands would reboot nodes that have not been updated.
  const reminder = hooks.size > 0 ? ' Add your other options to each command.' : '';
  throw usageError(
    `this command runs on ${own}, and cannot reboot its own node: ${instructions.join(', and then ')}.${reminder}`,
  );
}

function reportLocked(io: CommandIo): ExitCode {
  io.stderr.write('cslb: Another run of cslb is in progress on this cluster: try again when it has ended.\n');
  return 1;
}
