import type { PlanStatus } from '../../api/generated/balance-policy.ts';
import { APPROVE } from '../../api/resource.ts';
import { isSuspended } from '../../api/suspension.ts';
import { invalidInput } from '../../lib/errors.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { planAwaitingApproval } from '../../policy/evaluation/approval.ts';
import { startCondition } from '../../policy/evaluation/kept-relief.ts';
import { earliestOpenTime } from '../../policy/windows.ts';
import { factsOfPolicy } from '../../presentation/cluster-facts.ts';
import { describePause } from '../../presentation/readiness.ts';
import { localTime, type Reader, relativeTime } from '../../presentation/relative-time.ts';
import { BALANCE_POLICIES, type StoredPolicy } from '../../resources/kinds.ts';
import { policyOf } from '../../resources/stored-policy.ts';
import { confirm } from '../init/progress.ts';
import { fitTerminal, readerAt } from '../terminal/fit-terminal.ts';
import { planLines, tableViewOf } from '../terminal/plan-lines.ts';
import { annotate } from './shared/objects.ts';
import { type PolicyCommandInput, policyCommand, reportOf, titleOf } from './shared/policy-command.ts';
import { readVisibleObjects, selectedPolicy } from './shared/selection.ts';

export const approve = policyCommand({
  name: 'approve',
  about: [
    'Approves the pending plan for one run. On a terminal, it shows the plan and asks first, unless you ' +
      'name the plan with --plan.',
  ],
  options: { plan: { value: 'ID', help: 'approve only this plan, without asking' } },
  examples: ['approve', 'approve lab --plan 1-31fe5a8bf287'],
  async execute(request) {
    const { client, values, io, commandFor } = request;
    const isAsked = values.plan === undefined && io.canPrompt;
    const reviewedId = isAsked ? await askForApproval(request) : values.plan;
    // The operator may have replaced the plan while the user was reading it.
    const policy = await selectedPolicy(request);
    const plan = await pendingPlan(policy, request);
    const { id } = plan;
    if (reviewedId !== undefined && reviewedId !== id) {
      const advice = `Look at it: ${commandFor('plan', policy)}`;
      throw invalidInput(`another plan waits now, ${id}. ${advice}`);
    }
    await annotate(client, BALANCE_POLICIES, policy.metadata, { [APPROVE]: id });
    const approved = `Approved plan ${id} of ${titleOf(policy)}.`;
    return {
      lines: [
        ...(isAsked ? request.wrap(approved) : describePlan(approved, policy, plan, request)),
        '',
        `Watch it with: ${commandFor('status', policy)} --watch`,
      ],
      reports: [reportOf(policy, { approved: id })],
    };
  },
});

/**
 * Shows the pending plan beside the question, even if stdout is redirected, and returns its ID.
 * @throws OperatorError `Usage` unless the user agrees
 */
async function askForApproval(request: PolicyCommandInput): Promise<string> {
  const { io } = request;
  const policy = await selectedPolicy(request);
  const plan = await pendingPlan(policy, request);
  const heading = `Plan ${plan.id} of ${titleOf(policy)} waits for approval.`;
  io.stderr.write(`${describePlan(heading, policy, plan, request).join('\n')}\n`);
  await confirm(io, 'Approve this plan?', 'Cancelled; nothing was changed.');
  return plan.id;
}

function describePlan(
  heading: string,
  policy: StoredPolicy,
  { migrations }: PlanStatus,
  { io, style }: PolicyCommandInput,
): readonly string[] {
  const table = planLines(
    migrations.map((entry) => ({ ...entry, state: 'Waiting' })),
    tableViewOf(io, style),
  );
  return [fitTerminal(io, 'stdout', `${heading} ${describeStart(policy, readerAt(io))}:`), '', ...table];
}

function describeStart({ spec, status }: StoredPolicy, reader: Reader): string {
  const { now } = reader;
  const start = earliestOpenTime(spec.windows, now);
  if (start === now) return 'These guests will move';
  const time = formatTime(start);
  return `The next window ${relativeTime(time, now, 'opens', 'opened')}, at ${localTime(time, reader)}. These guests will move then, if that is ${startCondition(status?.plan?.basis)}`;
}

/**
 * Returns the plan that awaits approval.
 * @throws OperatorError `InvalidInput` if an approval would have no effect
 */
async function pendingPlan(policy: StoredPolicy, request: PolicyCommandInput) {
  const { mode } = policy.spec;
  const reject = (why: string) => invalidInput(`${titleOf(policy)} ${why}`);
  if (mode !== 'Approve') throw reject(`has the mode ${mode}: plans wait for approval only in mode Approve.`);
  if (isSuspended(policy))
    throw reject(`is ${describePause(policy)}. Resume it first, and it makes a new plan.`);
  const plan = planAwaitingApproval(policyOf(policy), request.io.clock.now())?.plan;
  if (!plan || plan.migrationCount === 0) throw reject('has no plan that waits for approval.');
  if (!factsOfPolicy(policy, await readVisibleObjects(request)).policy.status?.plan)
    throw reject(
      `has a plan that a maintenance has outdated, so nothing was approved. Once that work has ended, look at the plan again: ${request.commandFor('plan', policy)}`,
    );
  return plan;
}
