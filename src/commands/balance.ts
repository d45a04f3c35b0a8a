import { isStalledByHarm } from '../api/condition-updates.ts';
import type { PlanStatus } from '../api/generated/balance-policy.ts';
import { readStatus } from '../api/validation/validate-manifest.ts';
import type { SettingTerms } from '../balancing/model/setting-terms.ts';
import { orAborted } from '../lib/abort.ts';
import { messageOf } from '../lib/errors.ts';
import { fieldsOf } from '../lib/fields.ts';
import { abbreviateList, countOf } from '../lib/text/listing.ts';
import type { LivePlan } from '../migrations/plan/plan-migrations.ts';
import { notQuorate } from '../migrations/quorum.ts';
import { newestHarmTime } from '../migrations/watch/harm-messages.ts';
import {
  openHarm,
  vmidsToAccept,
  withAcceptance,
  withoutStranding,
} from '../migrations/watch/watch-record.ts';
import { withConfirmedChange } from '../proxmox/access/identity.ts';
import { createReadOnlyUser } from '../proxmox/access/read-only-user.ts';
import { createProxmoxCluster } from '../proxmox/proxmox-cluster.ts';
import { bind } from '../proxmox/responses/reader.ts';
import {
  BALANCE_OPTIONS,
  type BalanceOptions,
  type BalanceProgram,
  RUN_OPTIONS,
  readBalanceOptions,
} from './balance/balance-options.ts';
import { createBalanceProgress } from './balance/balance-progress.ts';
import { skippedReport } from './balance/balance-result.ts';
import { createBalanceScreen } from './balance/balance-screen.ts';
import { balancePolicy } from './balance/balance-spec.ts';
import { warnOfOverrides } from './balance/overridden-settings.ts';
import { isRareRun } from './balance/previous-run.ts';
import { reportResult } from './balance/report-result.ts';
import { type BalanceRun, runBalance } from './balance/run-balance.ts';
import { asksFirst, requireCluster } from './balance/run-consent.ts';
import type { Command, CommandIo, ExitCode, TextSink } from './command.ts';
import { CONNECTION_OPTIONS } from './connection/connection-options.ts';
import { type LiveCluster, withLiveCluster } from './connection/live-cluster.ts';
import { balanceTerms } from './files/advice-terms.ts';
import { editableFile, loadPolicyFile } from './files/policy-file.ts';
import { withSetUpCluster } from './files/set-up.ts';
import { createOwnGuestFinder, identifyMachine } from './maintenance/own-guest.ts';
import { mergeOptions, outputFormat } from './option-table.ts';
import { writeReport } from './plan/plan-report.ts';
import type { RunLock } from './state/cluster-lock.ts';
import { holderOfFileLock, type LockTaker } from './state/file-lock.ts';
import { createRunRecord, type RunRecord } from './state/run-record.ts';
import { NO_LOCK, openRunState, readOnlyState, stateLocation, takeSharedLock } from './state/run-state.ts';
import { detectPolicyChange } from './state/shared-state.ts';
import { canRedraw } from './terminal/live-screen.ts';
import { tableViewOf } from './terminal/plan-lines.ts';
import { createSearchProgress } from './terminal/progress.ts';
import { plainStyle, styleFor } from './terminal/style.ts';
import { printable } from './terminal/table.ts';
import { loggerFor } from './terminal/terminal-logger.ts';

export const balance: Command = {
  help: {
    usage: ['cslb balance [OPTIONS]', 'pve-cslb [OPTIONS]'],
    body: [
      'Balances a Proxmox VE cluster once: reads it, plans migrations, and executes them. It needs no ' +
        'Kubernetes. A run that was killed leaves nothing behind: the next one follows its ' +
        'migrations to their end before it plans. Only one run at a time works on a cluster.',
      'After `cslb init`, it needs no options: it shows the plan, and asks before it migrates.',
      'Without a policy it decides like pve-cslb, but keeps memory free on each target, also for its ' +
        'stopped and growing guests, and relieves a full node first.',
      { title: 'The run', options: RUN_OPTIONS },
      { title: 'What is balanced, and how', options: BALANCE_OPTIONS },
      { title: 'The cluster; default: the one that `cslb init` has set up', options: CONNECTION_OPTIONS },
      'If options name only a part of a login, the rest is root@pam on localhost. That is also the default of pve-cslb.',
      'Balancing and cluster options can also be set in the file (max_migrations for --max-migrations) ' +
        'and in the environment (CSLB_MAX_MIGRATIONS). The command line overrides the environment, which ' +
        'overrides the file. If any source asks for a dry run, nothing is migrated.',
      'Exit code: 0 done, 2 invalid input, 3 a plan needs approval and there is no terminal, 1 a failed ' +
        'migration, a harmed guest, a concurrent balance or any other error.',
    ],
    examples: [
      'cslb balance',
      "cslb balance --dry-run --proxmox-node pve1.example --token-id 'cslb@pve!operator' --ca-file pve-root-ca.pem",
      'cslb balance --dry-run --proxmox-backend local',
      'pve-cslb -c /etc/cslb.yaml',
    ],
  },
  options: { ...RUN_OPTIONS, ...BALANCE_OPTIONS, ...CONNECTION_OPTIONS },
  run: (args, io) => balanceAs('cslb', args, io),
};

/** `cslb balance` under the name of the tool that it replaces. */
export const pveCslb: Command = { ...balance, run: (args, io) => balanceAs('pve-cslb', args, io) };

async function balanceAs(program: BalanceProgram, args: readonly string[], io: CommandIo): Promise<ExitCode> {
  const options = await readBalanceOptions(args, io, program);
  outputFormat(options.run.output, ['text', 'json']);
  const { policy: file, 'shared-state': mountPoint } = mergeOptions(BALANCE_OPTIONS, ...options.sources);
  const location = stateLocation(options.run.state, mountPoint);
  const source = file === undefined ? undefined : await loadPolicyFile(file, io);
  const policy = source?.object;
  const given = balancePolicy(options, policy?.spec).spec;
  if (!options.run.quiet)
    warnOfOverrides(source, given, { ...options.places, configFile: options.configFile }, io);
  requireCluster(options, program, io);
  const terms = balanceTerms({
    ...options.places,
    hasPolicy: policy !== undefined,
    policyFile: editableFile(file),
    isPolicyDryRun: policy?.spec.mode === 'DryRun',
  });
  const { 'accept-harm': acceptedUntil, 'same-cluster': confirmedChange } = options.run;
  const isDryRun = given.mode === 'DryRun' && !storesOnly(options);
  const needsApproval = !isDryRun && !storesOnly(options) && asksFirst(options, source, io);
  // Whoever reads a plan may exclude one of its guests before answering.
  const watchesPolicy = needsApproval || location.kind === 'Shared';
  const checkPolicy = source && watchesPolicy ? detectPolicyChange(source.file, source.text) : undefined;
  const spec = needsApproval ? { ...given, mode: 'Approve' as const } : given;
  // A dry run of the timer takes the lock too, so that only one node reads the cluster and logs a plan.
  const sharedLock =
    location.kind === 'Shared' && !(options.isPreview && isDryRun)
      ? await takeSharedLock(location.mountPoint)
      : NO_LOCK;
  const skip = (holder: LockHolder) => reportLocked(holder, options, isDryRun, io);
  if (sharedLock === undefined) return skip('AnyNode');
  const balanceNow = async (cluster: LiveCluster): Promise<ExitCode> => {
    const { identity, formerIdentities, isOwnNode, quorate } = withConfirmedChange(
      cluster.probe,
      confirmedChange,
    );
    if (location.kind === 'Shared' && !quorate) throw notQuorate();
    const stateRequest = { cluster: cluster.probe, isDryRun, taker: 'Balance' } as const;
    const state = await openRunState(location, stateRequest, sharedLock, io.env);
    if (state === undefined) {
      const stateFile = await readOnlyState(location, cluster.probe, io.env);
      return skip(holderOfFileLock(stateFile.name));
    }
    try {
      const retriesNodes = options.run['retry-nodes'] === true;
      const record = await createRunRecord({
        store: state.store,
        spec,
        identity,
        formerIdentities,
        isOwnNode,
        args: options.repeatedArgs,
        isDryRun,
        retriesNodes,
        statedMode: policy?.spec.mode === 'DryRun' ? undefined : (policy?.spec.mode ?? 'Automatic'),
      });
      if (confirmedChange !== undefined) return await confirmCluster(record, io);
      if (acceptedUntil !== undefined)
        return await acceptHarm(record, Date.parse(acceptedUntil), cluster.probe.proxmoxTime, io);
      // A cron job may pass this option at every run, so it opens only the nodes that have stranded a container.
      if (retriesNodes) await record.watch.store(withoutStranding);
      return await balanceOnce(cluster, options, { record, checkPolicy, terms }, state.lock, io);
    } finally {
      await state.lock.release();
    }
  };
  const isQuiet = options.run.quiet === true;
  const live = { purpose: isDryRun ? 'Look' : 'Migrate', isQuiet } as const;
  // The user has to know which cluster a question is about, even with `--quiet`.
  const namesSetUp = options.origin === 'Found' && (needsApproval || !isQuiet);
  const finished = namesSetUp
    ? withSetUpCluster(options, io, balanceNow, live)
    : withLiveCluster(options.connection, io, balanceNow, live);
  return await finished.finally(() => sharedLock.release());
}

/** Whether the run only stores a user's answer, and balances nothing. */
function storesOnly({ run }: BalanceOptions): boolean {
  return run['accept-harm'] !== undefined || run['same-cluster'] !== undefined;
}

/** Stores the cluster's present identity, as each write of the record does. */
async function confirmCluster(record: RunRecord, io: CommandIo): Promise<ExitCode> {
  await record.store((status) => status);
  io.stdout.write('The state file belongs to this cluster. Run your command again.\n');
  return 0;
}

/** Accepts the guests that were found harmed until a time. Exits with 1 if later harm still stops the runs. */
async function acceptHarm(
  { watch, maintenance }: RunRecord,
  until: number,
  proxmoxTime: number,
  io: CommandIo,
): Promise<ExitCode> {
  const before = vmidsToAccept(watch.lists(), until).length;
  const status = readStatus('NodeMaintenance', fieldsOf(maintenance).status ?? {});
  // A maintenance that another version has stored may be stalled, but must not prevent the acceptance.
  const isMaintenanceStalled = status === undefined || isStalledByHarm(status);
  await watch.store((lists) => withAcceptance(lists, until, proxmoxTime, isMaintenanceStalled));
  const left = openHarm(watch.lists());
  io.stdout.write(
    `Accepted ${countOf(before - vmidsToAccept(watch.lists(), until).length, 'harmed guest')}.\n`,
  );
  if (left.length === 0) return 0;
  const vmids = abbreviateList(left.map(({ vmid }) => vmid));
  io.stderr.write(
    `cslb: Guests are still listed as harmed (${vmids}): to accept them too, use --accept-harm ${newestHarmTime(left)}.\n`,
  );
  return 1;
}

/** `AnyNode` holds the lock of `--shared-state`, for which a timer on every node competes. */
type LockHolder = 'AnyNode' | LockTaker;

/** Reports that another run holds the lock. Only a second `cslb balance` on one machine is a failure. */
function reportLocked(
  holder: LockHolder,
  options: BalanceOptions,
  isDryRun: boolean,
  io: CommandIo,
): ExitCode {
  const message =
    holder === 'Maintenance'
      ? 'A drain or a reboot is in progress on this cluster, so this run migrates nothing.'
      : 'Another run of cslb is in progress on this cluster.';
  if (storesOnly(options)) {
    io.stderr.write(`cslb: ${message} Nothing was accepted: repeat the command when that run has ended.\n`);
    return 1;
  }
  const isFailure = holder === 'Balance';
  (isFailure && options.run.quiet ? io.stderr : progressSink(options, io)).write(`${message}\n`);
  if (isFailure) return 1;
  if (options.run.output === 'json') writeReport(skippedReport(message, isDryRun), 'json', [], io);
  return 0;
}

async function balanceOnce(
  cluster: LiveCluster,
  options: BalanceOptions,
  {
    record,
    checkPolicy,
    terms,
  }: Pick<BalanceRun, 'checkPolicy'> & {
    readonly record: RunRecord;
    readonly terms: SettingTerms;
  },
  lock: RunLock,
  io: CommandIo,
): Promise<ExitCode> {
  const logger = loggerFor(io);
  const style = styleFor(io, options.run['no-color']);
  const screen = showsLiveTable(options, io) ? createBalanceScreen(record, io, style) : undefined;
  const progressOutput = screen?.stdout ?? progressSink(options, io);
  const warnings = screen?.stderr ?? io.stderr;
  const needsApproval = record.policy.spec.mode === 'Approve';
  const planTexts: string[] = [];
  // A plan to approve goes where the question goes, even if stdout is redirected or silenced. Without a terminal, the
  // run's result decides whether it is printed.
  const question = io.canPrompt ? warnings : { write: (text: string) => planTexts.push(text) };
  const output = {
    info: progressOutput,
    plans: needsApproval ? question : progressOutput,
    planWarnings: needsApproval ? question : warnings,
    states: screen ? undefined : progressOutput,
    warnings,
    view: tableViewOf(io, screen ? style : plainStyle),
  };
  const progress = createBalanceProgress(output, logger, terms);
  const signal = AbortSignal.any([io.stopSignal(), lock.lost]);
  let isSettling = false;
  let isWatching = false;
  let isHeldByBackup = false;
  let livePlan: LivePlan | undefined;
  const previous = record.status;
  const startTime = io.clock.now();
  let misspelledEntries: readonly string[] = [];
  try {
    const readOnlyUser = createReadOnlyUser(cluster.client);
    const proxmox = createProxmoxCluster(readOnlyUser.reader, undefined, {
      readsInBackground: false,
      clock: io.clock,
    });
    // The first inventory needs the sizes of the ZFS caches, which these histories have.
    await proxmox.readNodeHistories(signal);
    await runBalance({
      proxmox,
      missingHistory: cluster.missingHistory,
      identity: cluster.probe.identity,
      record,
      announce: progress.announce,
      announceWatch: progress.announceWatch,
      clock: io.clock,
      logger,
      signal,
      leadership: lock,
      checkPolicy,
      terms,
      wait: options.run['no-wait'] !== true,
      findOwnGuests: createOwnGuestFinder(identifyMachine(io), bind(readOnlyUser.reader, signal)),
      async seekApproval(plan) {
        screen?.hide();
        return io.canPrompt && (await askApproval(record, plan, io, signal));
      },
      onEvaluated(plan) {
        livePlan = plan;
      },
      onRetry: (message) => warnings.write(`cslb: ${message} Retrying.\n`),
      onForecast: options.run.output === 'json' ? progress.recordForecast : undefined,
      onSearching: options.run.quiet ? undefined : createSearchProgress({ ...io, stderr: warnings }),
      onNearMisses(entries) {
        misspelledEntries = entries;
      },
      onProgress(waiting) {
        // From here on the run reports its own progress, and other lines would corrupt its live table.
        cluster.endProgress();
        progress.reportInFlight(record.status.migrations ?? []);
        screen?.update(waiting);
      },
      onWait: (message) => progressOutput.write(`${printable(message)}\n`),
      onHeldByBackup(hold) {
        isHeldByBackup = hold === 'Unread' || isRareRun(previous, startTime);
      },
      onWatching(message) {
        if (!isWatching) progressOutput.write(`${printable(message)}\n`);
        isWatching = true;
      },
      onSettling() {
        if (!isSettling)
          progressOutput.write('Waiting for the cluster statistics to reflect the last migrations.\n');
        isSettling = true;
      },
    }).finally(() => screen?.end());
    for (const note of readOnlyUser.notes()) warnings.write(`cslb: ${note}\n`);
  } catch (error) {
    reportLeftMigrations(record, io);
    if (!signal.aborted) throw error;
    io.stderr.write(`cslb: ${messageOf(signal.reason)}.\n`);
    return 1;
  }
  // Warn about exclusions that are probably misspelled. If `--quiet` is set and there is no plan, no other
  // output mentions them.
  if (options.run.quiet && progress.plan === undefined && misspelledEntries.length > 0) {
    io.stderr.write(
      `cslb: These exclusions match nothing: ${printable(abbreviateList(misspelledEntries))}.\n`,
    );
  }
  const unaskedPlan = planTexts.join('');
  const finished = { record, progress, previous, startTime, livePlan, unaskedPlan, isHeldByBackup };
  return await reportResult(finished, options, io, progressOutput);
}

/** Says that a run which ends early leaves its migrations running. */
function reportLeftMigrations(record: RunRecord, io: CommandIo): void {
  const count = record.status.migrations?.length ?? 0;
  if (count === 0) return;
  const [subjectAndVerb, them] = count === 1 ? ['migration goes', 'it'] : ['migrations go', 'them'];
  io.stderr.write(`cslb: ${count} ${subjectAndVerb} on, and the next run follows ${them}.\n`);
}

/** Asks for the approval of the plan that was just printed. Anything but a yes is a no, also the end of input. */
async function askApproval(
  record: RunRecord,
  { id, migrations }: PlanStatus,
  io: CommandIo,
  signal: AbortSignal,
): Promise<boolean> {
  const isRepeated = record.policy.requests.approval !== undefined;
  const reason = isRepeated ? 'The approved plan was out of date, and has been made again.\n' : '';
  const question = `\n${reason}Start ${countOf(migrations.length, 'migration')}? [y/N] `;
  const reply = await orAborted(io.prompt(question, { echo: true }), signal);
  const isApproved = /^y(es)?$/i.test(reply?.trim() ?? '');
  if (isApproved) record.approve(id);
  return isApproved;
}

/**
 * Whether to show the live migration table. `--verbose` disables the table, because log lines would corrupt
 * it.
 */
function showsLiveTable({ run }: BalanceOptions, io: CommandIo): boolean {
  return canRedraw(io) && run['no-wait'] !== true && !run.quiet && run.output !== 'json' && !io.isVerbose;
}

/** Returns the stream for progress messages: stderr if stdout carries JSON. */
function progressSink({ run }: BalanceOptions, io: CommandIo): TextSink {
  if (run.quiet) return { write: () => undefined };
  return run.output === 'json' ? io.stderr : io.stdout;
}
