import { continuesAfter } from '../../balancing/model/continuation.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { isBalancing, type Policy, type PolicyUpdate } from '../policy.ts';
import { startsRun } from './findings.ts';
import type { Findings } from './verdict.ts';

/** Notes whether the next plan goes on balancing within the tolerance, and for which resources. */
export function continueBalancing(policy: Policy, findings: Findings, now: number): PolicyUpdate {
  const { plan, coolingUntil } = findings.livePlan;
  const acts = startsRun(findings) && policy.spec.mode === 'Automatic' && !findings.proposal.isKept;
  const isInCooldown = coolingUntil !== undefined;
  return ({ balancingSince = formatTime(now), balancingResources: earlierResources, ...status }) => {
    if (!continuesAfter(plan, isBalancing(policy), { acts, isInCooldown })) return status;
    const balancingResources = plan.evenedResources ?? earlierResources;
    return { ...status, balancingSince, ...(balancingResources && { balancingResources }) };
  };
}
