import { worstAnswer } from '../../balancing/capacity/model/verdict.ts';
import { factsOfPolicy } from '../../presentation/cluster-facts.ts';
import { failoverHeadline, viewFailover } from '../../presentation/view-failover.ts';
import type { StoredPolicy } from '../../resources/kinds.ts';
import { FAILOVER_RESULTS } from '../terminal/failover-result.ts';
import { fitTerminal } from '../terminal/fit-terminal.ts';
import { outputPerPolicy, policyCommand } from './shared/policy-command.ts';
import { readVisibleObjects } from './shared/selection.ts';

const NOT_CONFIGURED = {
  answer: 'Unknown',
  message: 'The policy asks for no failover check: set spec.placement.failures to 1.',
} as const;

export const check = policyCommand({
  name: 'check',
  about: [
    "Reports whether the guests can restart if a node is lost, as of the operator's last evaluation.",
    'Exit code: 0 yes, 3 no, 1 unknown.',
  ],
  examples: ['check', 'check lab --output json'],
  async execute(request) {
    const { style, io } = request;
    const now = io.clock.now();
    const objects = await readVisibleObjects(request);
    const all = objects.policies;
    const verdictOn = (policy: StoredPolicy) =>
      viewFailover(factsOfPolicy(policy, objects), now) ?? NOT_CONFIGURED;
    const answers = outputPerPolicy(all, style, (policy) => {
      const verdict = verdictOn(policy);
      const { answer, message } = verdict;
      return {
        lines: [style(FAILOVER_RESULTS[answer].colour, fitTerminal(io, 'stdout', failoverHeadline(verdict)))],
        report: {
          answer: answer.toLowerCase(),
          message,
          evaluated: policy.status?.lastEvaluationTime ?? null,
        },
      };
    });
    return { ...answers, exitCode: FAILOVER_RESULTS[worstAnswer(all.map(verdictOn))].exitCode };
  },
});
