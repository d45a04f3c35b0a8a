import type { BalancePolicyStatus } from '../../api/generated/balance-policy.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import type { CommandIo, ExitCode, TextSink } from '../command.ts';
import { writeReport } from '../plan/plan-report.ts';
import type { RunRecord } from '../state/run-record.ts';
import { balanceCommand } from '../state/run-watch.ts';
import { printable, wrapText } from '../terminal/table.ts';
import type { BalanceOptions } from './balance-options.ts';
import type { BalanceProgress } from './balance-progress.ts';
import { balanceReport, balanceResult } from './balance-result.ts';
import { decideReminder, type Reminder } from './reminders.ts';

/** A run of `cslb balance` that has come to its end. */
export interface FinishedRun {
  readonly record: RunRecord;
  readonly progress: BalanceProgress;
  /** The status that the previous run has left. */
  readonly previous: BalancePolicyStatus;
  readonly startTime: number;
  /** The last evaluation. Undefined if harm or earlier migrations have kept the run from planning. */
  readonly livePlan: LivePlan | undefined;
  /** The text of a plan that nobody could be asked about. */
  readonly unaskedPlan: string;
  /** Whether a backup job has taken a run that no later run makes up for. */
  readonly isHeldByBackup: boolean;
}

/** These options suit a schedule, but not the person who approves its plan. */
const UNATTENDED_FLAGS = ['--quiet', '-q', '--no-wait'];

/** Prints the outcome of a finished run, and returns its exit code. */
export async function reportResult(
  run: FinishedRun,
  options: BalanceOptions,
  io: CommandIo,
  progressOutput: TextSink,
): Promise<ExitCode> {
  const { record, progress } = run;
  const { quiet = false, output } = options.run;
  const unmatched = record.status.evaluation?.unmatchedExclusions;
  if (unmatched && progress.plan === undefined) progressOutput.write(`Warning: ${printable(unmatched)}\n`);
  const result = balanceResult(record, progress, io.canPrompt);
  const isIdle = result.isGood && record.status.activity !== 'Migrating' && progress.ended.length === 0;
  const reminder = await storeReminder(run, quiet && isIdle);
  const awaitsApproval = result.isGood && record.status.activity === 'AwaitingApproval' && !io.canPrompt;
  const isAsking = awaitsApproval && (!quiet || reminder !== undefined);
  const code = isAsking ? 3 : result.isGood ? 0 : 1;
  const text = resultText(result.message, reminder, io);
  if (isAsking) {
    const command = approveCommand(options);
    io.stderr.write(`${run.unaskedPlan}${text}To approve it, run on a terminal:\n  ${printable(command)}\n`);
  } else {
    const needsAttention = code !== 0 || reminder !== undefined || (quiet && run.isHeldByBackup);
    if (reminder || output !== 'json')
      (needsAttention ? io.stderr : progressOutput).write(run.unaskedPlan + text);
  }
  if (output === 'json')
    writeReport(balanceReport(record, progress, { ...result, isGood: code === 0 }), 'json', [], io);
  else if (code === 0 && options.origin === 'Found' && record.policy.spec.mode === 'Approve')
    progressOutput.write('\nTo check the balance again, run:\n  cslb plan\n');
  return code;
}

function resultText(message: string, reminder: Reminder | undefined, io: CommandIo): string {
  const { before = [], after = [] } = reminder ?? {};
  const text = printable([...before, message, ...after].join(' '));
  // A log keeps the result on one line, where grep finds it.
  const lines = io.isTerminal ? wrapText(text, io.screenSize().columns - 1) : [text];
  return `${lines.join('\n')}\n`;
}

/** Returns the command that asks for the plan's approval. It names the file, because a shell lacks the crontab's variables. */
function approveCommand({ repeatedArgs, configFile, run }: BalanceOptions): string {
  const fileArgs =
    configFile === undefined || run['config-file'] !== undefined ? [] : ['--config-file', configFile];
  return balanceCommand([...repeatedArgs.filter((arg) => !UNATTENDED_FLAGS.includes(arg)), ...fileArgs]);
}

/** Stores what the next run has to know about reminders, and returns the reminder that is due now. */
async function storeReminder(
  { record, previous, startTime, livePlan }: FinishedRun,
  wouldBeSilent: boolean,
): Promise<Reminder | undefined> {
  // A dry run stores nothing, so it would remind in every run.
  if (livePlan === undefined || record.policy.spec.mode === 'DryRun') return undefined;
  const run = { previous, status: record.status, livePlan, startTime, wouldBeSilent };
  const { reminder, conditions } = decideReminder(run);
  await record.store((status) => ({ ...status, conditions }));
  return reminder;
}
