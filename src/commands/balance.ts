import { createHash } from 'node:crypto';
import { join } from 'node:path';
import type { PolicyStore } from '../controllers/balance-policy/policy.ts';
import { messageOf } from '../lib/errors.ts';
import { someOf } from '../lib/listing.ts';
import { silentLogger } from '../lib/logger.ts';
import { createReadOnlyUser } from '../proxmox/access/read-only-user.ts';
import { createProxmoxCluster } from '../proxmox/proxmox-cluster.ts';
import {
  BALANCE_OPTIONS,
  type BalanceOptions,
  RUN_OPTIONS,
  readBalanceOptions,
} from './balance/balance-options.ts';
import { createBalanceProgress } from './balance/balance-progress.ts';
import { balanceReport, balanceResult } from './balance/balance-result.ts';
import { createBalanceScreen } from './balance/balance-screen.ts';
import { balanceSpec } from './balance/balance-spec.ts';
import { takeFileLock } from './balance/file-lock.ts';
import { makeFolderOf, recordFile } from './balance/record-file.ts';
import { runBalance } from './balance/run-balance.ts';
import { createRunRecord } from './balance/run-record.ts';
import type { Command, CommandIo, ExitCode, TextSink } from './command.ts';
import { CONNECTION_OPTIONS } from './connection/connection-options.ts';
import { type LiveCluster, withLiveCluster } from './connection/live-cluster.ts';
import { readPolicyFile } from './files/policy-file.ts';
import { stateDirectory } from './files/state-directory.ts';
import { describeOptions, mergeOptions, outputForm } from './option-table.ts';
import { canRedraw } from './terminal/live-screen.ts';
import { styleFor } from './terminal/style.ts';
import { printable } from './terminal/table.ts';
import { createTerminalLogger } from './terminal/terminal-logger.ts';

export const balance: Command = {
  help: `Usage: cslb balance [OPTIONS]
       pve-cslb [OPTIONS]

Balances a Proxmox VE cluster once: reads it, plans migrations, and carries them out. It needs no Kubernetes. Without
--policy it decides as pve-cslb does. A run that was killed leaves nothing behind: the next one follows its migrations to
their end before it plans. Only one run at a time works on a cluster.

The run:
${describeOptions(RUN_OPTIONS)}

What is balanced, and how:
${describeOptions(BALANCE_OPTIONS)}

The cluster; default: root@pam on localhost:
${describeOptions(CONNECTION_OPTIONS)}

All but those of the run can also be set in the file, --max-migrations as max_migrations, and in the environment, there as
CSLB_MAX_MIGRATIONS. The command line wins over the environment, and that over the file. A dry run that any of them asks
for is one.

Exit code: 0 done, 2 when something given is wrong, 1 when a migration failed, another run is under way, or anything else.

Examples:
  cslb balance --dry-run --proxmox-node pve1.example --token-id 'balancer@pve!cslb' --ca-file pve-root-ca.pem
  cslb balance --dry-run --proxmox-backend local
  pve-cslb -c /etc/cslb.yaml
`,
  options: { ...RUN_OPTIONS, ...BALANCE_OPTIONS, ...CONNECTION_OPTIONS },
  async run(args, io) {
    const options = await readBalanceOptions(args, io);
    outputForm(options.run.output, ['text', 'json']);
    const { policy: file } = mergeOptions(BALANCE_OPTIONS, ...options.sources);
    const policy = file === undefined ? undefined : await readPolicyFile(file, io);
    const spec = balanceSpec(options, policy?.spec);
    const isDryRun = spec.mode === 'DryRun';
    const balanceNow = async (cluster: LiveCluster): Promise<ExitCode> => {
      const { identity } = cluster.probe;
      const file = options.run.state ?? join(stateDirectory(io.env), `balance-${fileNameOf(identity)}.json`);
      if (!isDryRun) await makeFolderOf(file);
      const lock = isDryRun ? undefined : takeFileLock(file);
      if (!isDryRun && lock === undefined) {
        newsOf(options, io).write('Another run of cslb is under way on this cluster.\n');
        return 1;
      }
      try {
        const store = recordFile(file, isDryRun);
        const record = await createRunRecord({ store, spec, identity });
        return await balanceOnce(cluster, options, record, io);
      } finally {
        lock?.release();
      }
    };
    return await withLiveCluster(options.connection, io, balanceNow, isDryRun ? 'Look' : 'Migrate');
  },
};

async function balanceOnce(
  cluster: LiveCluster,
  options: BalanceOptions,
  record: PolicyStore,
  io: CommandIo,
): Promise<ExitCode> {
  const logger = io.isVerbose ? createTerminalLogger(io.stderr) : silentLogger;
  const screen = hasTable(options, io)
    ? createBalanceScreen(record, io, styleFor(io, options.run['no-color']))
    : undefined;
  const news = screen?.stdout ?? newsOf(options, io);
  const warnings = screen?.stderr ?? io.stderr;
  const output = { news, steps: screen ? undefined : news, warnings };
  const progress = createBalanceProgress(output, logger);
  const signal = io.stopSignal();
  let isSettling = false;
  let nearMisses: readonly string[] = [];
  try {
    const readOnlyUser = createReadOnlyUser(cluster.client);
    const proxmox = createProxmoxCluster(readOnlyUser.reader, undefined, { readsInBackground: false });
    // The probe reads the size of each node's ZFS cache.
    await proxmox.probe(signal);
    await runBalance({
      proxmox,
      identity: cluster.probe.identity,
      record,
      announce: progress.announce,
      clock: io.clock,
      logger,
      signal,
      wait: options.run['no-wait'] !== true,
      onTrouble: (message) => warnings.write(`cslb: ${message} Tries again.\n`),
      onNearMisses(entries) {
        nearMisses = entries;
      },
      onStep(waiting) {
        progress.underWay(record.status.migrations ?? []);
        screen?.update(waiting);
      },
      onSettling() {
        if (!isSettling) news.write('Waits until the statistics of the cluster show the last migrations.\n');
        isSettling = true;
      },
    }).finally(() => screen?.end());
    for (const note of readOnlyUser.notes()) warnings.write(`cslb: ${note}\n`);
  } catch (error) {
    const count = record.status.migrations?.length ?? 0;
    if (count > 0) {
      const [goOn, them] = count === 1 ? ['migration goes', 'it'] : ['migrations go', 'them'];
      io.stderr.write(`cslb: ${count} ${goOn} on, and the next run follows ${them}.\n`);
    }
    if (!signal.aborted) throw error;
    io.stderr.write(`cslb: ${messageOf(signal.reason)}.\n`);
    return 1;
  }
  // In every other case, the plan or the result already lists these exclusions.
  if (options.run.quiet && progress.plan === undefined && nearMisses.length > 0) {
    io.stderr.write(`cslb: These exclusions match nothing now: ${printable(someOf(nearMisses))}.\n`);
  }
  const result = balanceResult(record.status, progress);
  if (options.run.output === 'json') {
    io.stdout.write(`${JSON.stringify(balanceReport(record, progress, result), undefined, 2)}\n`);
  } else {
    (result.isGood ? news : io.stderr).write(`${result.message}\n`);
  }
  return result.isGood ? 0 : 1;
}

/** Whether to show the live table. Verbose log lines would corrupt it. */
function hasTable({ run }: BalanceOptions, io: CommandIo): boolean {
  return canRedraw(io) && run['no-wait'] !== true && !run.quiet && run.output !== 'json' && !io.isVerbose;
}

/** Returns the stream for progress messages: stderr if stdout carries JSON. */
function newsOf({ run }: BalanceOptions, io: CommandIo): TextSink {
  if (run.quiet) return { write: () => undefined };
  return run.output === 'json' ? io.stderr : io.stdout;
}

/** Returns a file name for a cluster identity, such as `lab-0a1b2c3d`. */
function fileNameOf(identity: string): string {
  const [name = ''] = identity.split('/');
  const digest = createHash('sha256').update(identity).digest('hex').slice(0, 8);
  return `${name.replace(/[^\w-]/g, '_')}-${digest}`;
}
