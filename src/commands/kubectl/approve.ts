import { APPROVE } from '../../api/resource.ts';
import { isSuspended } from '../../api/suspension.ts';
import { invalidInput } from '../../lib/errors.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { planAwaitingApproval } from '../../policy/evaluation/approval.ts';
import { startCondition } from '../../policy/evaluation/kept-relief.ts';
import { earliestOpenTime } from '../../policy/windows.ts';
import { localTime, type Reader, relativeTime } from '../../presentation/relative-time.ts';
import { BALANCE_POLICIES, type StoredPolicy } from '../../resources/kinds.ts';
import { policyOf } from '../../resources/stored-policy.ts';
import { fitTerminal, readerAt } from '../terminal/fit-terminal.ts';
import { planLines, tableViewOf } from '../terminal/plan-lines.ts';
import { annotate } from './shared/objects.ts';
import { policyCommand, reportOf, titleOf } from './shared/policy-command.ts';
import { selectedPolicy } from './shared/selection.ts';

export const approve = policyCommand({
  name: 'approve',
  about: ['Approves the pending plan for one run. `kubectl cslb plan` shows it.'],
  options: { plan: { value: 'ID', help: 'approve only this plan; default: the pending one' } },
  examples: ['approve', 'approve lab --plan 1-31fe5a8bf287'],
  async execute(request) {
    const { client, values, io, style, commandFor } = request;
    const policy = await selectedPolicy(request);
    const { id, migrations } = pendingPlan(policy, io.clock.now());
    if (values.plan !== undefined && values.plan !== id) {
      const advice = `Look at it: ${commandFor('plan', policy)}`;
      throw invalidInput(`another plan waits now, ${id}. ${advice}`);
    }
    await annotate(client, BALANCE_POLICIES, policy.metadata, { [APPROVE]: id });
    const approved = `Approved plan ${id} of ${titleOf(policy)}. ${describeStart(policy, readerAt(io))}:`;
    const table = planLines(
      migrations.map((entry) => ({ ...entry, state: 'Waiting' })),
      tableViewOf(io, style),
    );
    return {
      lines: [
        fitTerminal(io, 'stdout', approved),
        '',
        ...table,
        '',
        `Watch it with: ${commandFor('status', policy)} --watch`,
      ],
      reports: [reportOf(policy, { approved: id })],
    };
  },
});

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
function pendingPlan(policy: StoredPolicy, now: number) {
  const { mode } = policy.spec;
  const reject = (why: string) => invalidInput(`${titleOf(policy)} ${why}`);
  if (mode !== 'Approve') throw reject(`has the mode ${mode}: plans wait for approval only in mode Approve.`);
  if (isSuspended(policy)) throw reject('is suspended. Resume it first, and it makes a new plan.');
  const plan = planAwaitingApproval(policyOf(policy), now)?.plan;
  if (!plan || plan.migrationCount === 0) throw reject('has no plan that waits for approval.');
  return plan;
}
