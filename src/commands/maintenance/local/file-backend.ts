import { isComplete } from '../../../api/condition-updates.ts';
import { isSameWork } from '../../../api/draft.ts';
import type { PreviewStatus } from '../../../api/generated/node-maintenance.ts';
import { rebootsNodes } from '../../../api/maintenance-actions.ts';
import { RETRY_NODES, STOPPED } from '../../../api/resource.ts';
import { announcedOrder } from '../../../api/turn-order.ts';
import { describeWait } from '../../../api/wait.ts';
import { permissionsOf } from '../../../balancing/model/permissions.ts';
import { invalidInput, isOperatorError } from '../../../lib/errors.ts';
import { abbreviateList, present } from '../../../lib/text/listing.ts';
import { formatTime } from '../../../lib/timestamp.ts';
import { hasGuests } from '../../../maintenance/drain/node-facts.ts';
import { needsCleanup } from '../../../maintenance/hold/hold.ts';
import { refreshPreview } from '../../../maintenance/preview/refresh-preview.ts';
import { findCandidates } from '../../../maintenance/select/candidates.ts';
import { nodeIn } from '../../../maintenance/state/node-entries.ts';
import { isOffline } from '../../../maintenance/state/offline-nodes.ts';
import { notQuorate } from '../../../migrations/quorum.ts';
import { shutDownGuests } from '../../../presentation/maintenance-progress.ts';
import { nameIn } from '../../../proxmox/access/identity.ts';
import { withRememberedReads } from '../../../proxmox/proxmox-cluster.ts';
import type { StoredMaintenance } from '../../../resources/kinds.ts';
import type { CommandIo, ExitCode } from '../../command.ts';
import { rejectMisspelledExclusions } from '../../files/policy-file.ts';
import { noteLines, paragraphs } from '../../terminal/table.ts';
import { argumentsOfHooks, describeHookFlags } from '../gates/gate-options.ts';
import { emptyPreview, type MaintenanceBackend, type NewSpec, wordsOf } from '../maintenance-backend.ts';
import { type MaintenanceWish, runWish } from '../maintenance-options.ts';
import { createDriver, type MaintenanceDriver } from './drive-maintenance.ts';
import { closeCompleteReboot } from './ending/end-maintenance.ts';
import {
  createFiledRecord,
  describeLostHomes,
  inPlaceOf,
  newMaintenance,
  parseMaintenance,
  plainManifest,
  withEndedHomes,
  withoutStop,
  withRestartedTimeout,
  withTurnOrder,
} from './filed-maintenance.ts';
import { createLocalEngine, type LocalRun } from './local-engine.ts';

const MAX_NAMED_GUESTS = 24;
const NO_EVICTION =
  'This command cannot evict pods: if a guest that goes down is a Kubernetes node, drain it yourself first, or use `kubectl cslb reboot`.';
const CANNOT_HOLD = {
  remedy: 'GrantPrivileges',
  message:
    'The credentials lack Pool.Allocate on /pool, which marks a node as held: run `cslb init HOST --maintenance`.',
};

export interface LocalWish extends MaintenanceWish {
  /** Whether a stored maintenance tries its failed and defective nodes again. */
  readonly retries: boolean;
}

/** Starts the maintenance that a command line asks for, or continues it if the state has it already. */
export async function maintainLocally(run: LocalRun, wish: LocalWish, io: CommandIo): Promise<ExitCode> {
  const { state, stateName, identity, signal } = run;
  const cluster = nameIn(identity);
  const code = await runWish(
    { io, stop: signal, backend: fileBackend(run, wish, io) },
    wish,
    objectNameOf(cluster),
  ).catch((error: unknown) => {
    const isRefusal = isOperatorError(error, 'Usage') || isOperatorError(error, 'InvalidInput');
    const stored =
      isRefusal || wish.goal !== 'Follow' ? undefined : parseMaintenance(state.maintenance, stateName);
    if (stored) io.stdout.write(`\n${paragraphs([noteLines(describeBreak(stored))])}`);
    throw error;
  });
  // A finished reboot is forgotten last. If the command is killed earlier, it does not begin a second round.
  const isReported = wish.goal === 'Follow' && (code === 0 || code === 3);
  const finished = isReported ? parseMaintenance(state.maintenance, stateName) : undefined;
  if (finished && isOver(finished)) await closeCompleteReboot(run, finished, io);
  return code;
}

/** Says what an error leaves behind, because nothing goes on with the work. */
function describeBreak(maintenance: StoredMaintenance): readonly string[] {
  const down = shutDownGuests(maintenance);
  return present([
    `The maintenance ${maintenance.metadata.name} has not ended, and nothing goes on until you run this command again.`,
    down.length > 0 && `These guests may stay down until then: ${abbreviateList(down, MAX_NAMED_GUESTS)}.`,
  ]);
}

function fileBackend(run: LocalRun, wish: LocalWish, io: CommandIo): MaintenanceBackend {
  const { state, stateName, policy, clock, commandFor } = run;
  let driver: MaintenanceDriver | undefined;
  const drive = (maintenance: StoredMaintenance) =>
    createDriver(createLocalEngine(run, createFiledRecord(maintenance, state.storeMaintenance, clock)));
  async function start(maintenance: StoredMaintenance): Promise<void> {
    const lostHomes = describeLostHomes(parseMaintenance(state.endedMaintenance, stateName), maintenance);
    if (lostHomes) io.stdout.write(paragraphs([noteLines([lostHomes])]));
    await state.storeMaintenance(maintenance);
    driver = drive(maintenance);
  }
  async function resume(maintenance: StoredMaintenance): Promise<'Fresh'> {
    driver = drive(withRestartedTimeout(withoutStop(maintenance), clock.now()));
    if (wish.retries) await driver.record.annotate({ [RETRY_NODES]: new Date(clock.now()).toISOString() });
    return 'Fresh';
  }
  const started = (name: string) => `Started the maintenance ${name}. It works only while this command runs.`;
  /** The stored maintenance, if it does the work that the command line asks for. */
  const storedFor = (spec: NewSpec) => {
    const stored = parseMaintenance(state.maintenance, stateName);
    return stored && isSameWork(stored.spec, spec) ? stored : undefined;
  };
  return {
    async findUnderWay(spec) {
      const stored = parseMaintenance(state.maintenance, stateName);
      if (stored && isSameWork(stored.spec, spec)) return stored;
      if (!stored || isOver(stored) || wish.goal === 'Export') return undefined;
      const [action = '', ...nodes] = wordsOf(stored.spec);
      const continuation = present([
        `\`${commandFor([action, ...nodes])}\``,
        describeHookFlags(stored.spec.gates),
      ]);
      const refusal = `the maintenance ${stored.metadata.name} has not ended: continue it with ${continuation.join(' and ')}, or end it with \`${commandFor([action, '--end'])}\`.`;
      if (wish.goal === 'Follow') throw invalidInput(refusal);
      io.stdout.write(
        paragraphs([noteLines([`Without --dry-run, this command starts nothing, because ${refusal}`])]),
      );
      return undefined;
    },
    consentTimeOf: ({ metadata }) => metadata.creationTimestamp,
    async beginPreviews() {
      io.stderr.write('Working out a preview…\n');
      const remembering = { ...run, proxmox: withRememberedReads(run.proxmox, run.signal) };
      return {
        policyPermissions: policy ? permissionsOf(policy.migration) : [],
        previewOf: (spec) => previewOf(remembering, spec, storedFor(spec)),
      };
    },
    async previewRest(maintenance, nodes) {
      // The nodes are known to be due, so their clocks need not be read.
      const { bootedBefore: _, ...spec } = maintenance.spec;
      const everyNode = rebootsNodes(spec.action) ? ({ onlyIf: 'Always' } as const) : {};
      return await previewOf(run, { ...spec, ...everyNode, nodes }, maintenance, announcedOrder(maintenance));
    },
    manifestOf: plainManifest,
    create: (name, spec, order) => start(draftOf(run, name, spec, order)),
    async renew(earlier, name, spec, order) {
      await start(inPlaceOf(earlier, draftOf(run, name, spec, order)));
      return name;
    },
    resume,
    async suspend(maintenance) {
      const freshness = await resume(maintenance);
      await driver?.record.annotate({ [STOPPED]: formatTime(clock.now()) });
      return freshness;
    },
    read: async () => await driver?.advance(),
    async request(_, annotations) {
      await driver?.record.annotate(annotations);
      driver?.wake();
    },
    wordingFor: (name) => ({
      created: started(name),
      renewed: started(name),
      resumed: `Continuing the maintenance ${name}, which keeps its settings.`,
      interrupted:
        'Paused. Nothing more starts, not even guests that a reboot has shut down, until you run this command again.',
      afterStall: 'Once that is fixed, run this command again with --retry to continue.',
      retryCommand:
        wish.hooks.size === 0
          ? undefined
          : commandFor([...wordsOf(wish.spec), '--retry', ...argumentsOfHooks(wish.hooks)]),
      beforeShutdown: NO_EVICTION,
      endCommand: commandFor([wish.spec.action.toLowerCase(), '--end']),
      returnCommand: commandFor([wish.spec.action.toLowerCase(), '--end', '--return']),
      keepsCompleteReboot: false,
    }),
  };
}

function draftOf(
  { state, stateName, clock }: LocalRun,
  name: string,
  spec: NewSpec,
  order: readonly string[],
): StoredMaintenance {
  const draft = withTurnOrder(newMaintenance(name, spec, clock.now()), order);
  return withEndedHomes(draft, parseMaintenance(state.endedMaintenance, stateName), clock.now());
}

/** Whether the maintenance is a complete reboot, which holds nothing and starts nothing more. */
function isOver(maintenance: StoredMaintenance | undefined): boolean {
  if (!maintenance || !rebootsNodes(maintenance.spec.action)) return false;
  return isComplete(maintenance.status) && !needsCleanup(maintenance.status);
}

/**
 * Makes the preview that the operator makes for a draft. It stores nothing.
 *
 * @param earlier The maintenance that the work continues or replaces. The preview does not wait for what that holds.
 * @param order The order of the nodes, if the user has accepted one.
 */
async function previewOf(
  run: LocalRun,
  spec: NewSpec,
  earlier: StoredMaintenance | undefined,
  order: readonly string[] = [],
): Promise<PreviewStatus> {
  const { proxmox, clock, signal, policy } = run;
  const draft = draftOf(run, 'preview', spec, order);
  const record = createFiledRecord(earlier ? inPlaceOf(earlier, draft) : draft, async () => undefined, clock);
  const { context, readMarks } = createLocalEngine(run, record);
  if (earlier) await readMarks();
  const inventory = await context.migrations.readInventory(signal);
  if (!inventory.quorate) throw notQuorate();
  if (policy) rejectMisspelledExclusions(inventory.cluster, policy.exclusions);
  const node = nodeIn(earlier?.status ?? {}, 'Drained')?.name;
  // A node that is off cannot be surveyed, but the inventory shows that it is still empty.
  if (node && !rebootsNodes(spec.action) && isOffline(node, inventory) && !hasGuests(node, inventory)) {
    const notes = [{ node, message: `${node} is drained, and is off.` }];
    const time = formatTime(inventory.proxmoxTime);
    return { observedGeneration: 0, time, nodes: [{ name: node }], guests: [], blockers: [], notes };
  }
  const candidates = await findCandidates(context, inventory);
  await refreshPreview(context, candidates, inventory);
  const { preview } = record.status;
  if (!preview && !candidates.why && spec.onlyIf === 'KernelOutdated')
    return emptyPreview(clock.now(), candidates.nodes);
  if (!preview)
    throw invalidInput(
      `there is no preview. ${candidates.why ? describeWait(candidates.why) : 'No node needs it.'}`,
    );
  if (await proxmox.mayLockReboots(signal)) return preview;
  return { ...preview, blockers: [CANNOT_HOLD, ...preview.blockers] };
}

/** Turns a cluster's name into one that an object may have. */
function objectNameOf(cluster: string): string {
  return (
    cluster
      .toLowerCase()
      .replaceAll(/[^a-z\d]+/g, '-')
      .replaceAll(/^-|-$/g, '') || 'cluster'
  );
}
