import { REQUESTED_AT, RETRY_NODES } from '../../api/resource.ts';
import { isSuspended } from '../../api/suspension.ts';
import { present } from '../../lib/text/listing.ts';
import { describePause } from '../../presentation/readiness.ts';
import { BALANCE_POLICIES, type StoredPolicy } from '../../resources/kinds.ts';
import { fitTerminal } from '../terminal/fit-terminal.ts';
import { annotate } from './shared/objects.ts';
import { policyCommand, reportOf, titleOf } from './shared/policy-command.ts';
import { selectedPolicy } from './shared/selection.ts';

export const run = policyCommand({
  name: 'run',
  about: [
    'Asks the operator to evaluate the cluster immediately, and migrate what the policy then allows. ' +
      'Mode, windows, cooldowns and `suspend` still apply.',
  ],
  options: {
    'retry-nodes': {
      help: 'retry the nodes that are often powered off, that somebody has emptied or to which migrations failed, and end the backoffs, also those of guests',
    },
  },
  examples: ['run', 'run lab --retry-nodes'],
  async execute(request) {
    const { client, values, io, commandFor } = request;
    const policy = await selectedPolicy(request);
    const requestedAt = new Date(io.clock.now()).toISOString();
    const retry = values['retry-nodes'] === true;
    const annotations = { [REQUESTED_AT]: requestedAt, ...(retry ? { [RETRY_NODES]: requestedAt } : {}) };
    await annotate(client, BALANCE_POLICIES, policy.metadata, annotations);
    const failing = retry ? [] : (policy.status?.failingTargets ?? []).map(({ node }) => node);
    return {
      lines: present([
        fitTerminal(io, 'stdout', `Asked the operator to evaluate the cluster of ${titleOf(policy)}.`),
        obstacle(policy),
        failing.length > 0 &&
          `Migrations to ${failing.join(', ')} failed. Once that is fixed: ${commandFor('run', policy)} --retry-nodes`,
        `Watch it with: ${commandFor('status', policy)} --watch`,
      ]),
      reports: [reportOf(policy, { requestedAt })],
    };
  },
});

function obstacle(policy: StoredPolicy): string | undefined {
  const { spec } = policy;
  if (isSuspended(policy)) return `It is ${describePause(policy)}, so it only makes a plan.`;
  if (spec.mode === 'DryRun') return 'Its mode is DryRun, so it only makes a plan.';
  return spec.mode === 'Approve' ? 'Its mode is Approve, so a plan waits until you approve it.' : undefined;
}
