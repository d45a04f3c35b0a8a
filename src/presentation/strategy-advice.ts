import { isManagedByTool, manifestEdit } from '../resources/deployment-tools.ts';
import type { PolicyFacts } from './readiness.ts';

/** Why the strategy Cslb is at fault, what Optimize would do, and how to switch. */
export interface StrategyAdviceView {
  readonly kind: string;
  readonly message: string;
  /** A sentence that ends in a colon, and introduces `change`. */
  readonly instruction: string;
  /** The command to run, or what to write into a manifest. */
  readonly change: string;
}

/** Returns the advice of the last evaluation, unless the policy has changed since. */
export function viewStrategyAdvice(policy: PolicyFacts | undefined): StrategyAdviceView | undefined {
  const fault = policy?.status?.evaluation?.strategyFault;
  if (!fault || policy.status?.observedGeneration !== policy.metadata?.generation) return undefined;
  return { ...fault, ...howToSwitch(policy) };
}

function howToSwitch({
  metadata,
  ...policy
}: PolicyFacts): Pick<StrategyAdviceView, 'instruction' | 'change'> {
  if (!metadata) return { instruction: 'To see its plan, add:', change: '--strategy Optimize' };
  if (isManagedByTool({ ...policy, metadata })) {
    return {
      instruction: 'A tool deploys this policy. To switch, write this into Git, or wherever its manifest is:',
      change: manifestEdit(metadata, 'strategy: Optimize'),
    };
  }
  return {
    instruction: 'To switch, run this, and make the same change in your manifest:',
    change: `kubectl patch --namespace ${metadata.namespace} bpol ${metadata.name} --type merge --patch '{"spec":{"strategy":"Optimize"}}'`,
  };
}
