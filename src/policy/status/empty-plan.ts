import { untilEvent, type Wait } from '../../api/wait.ts';
import type { Plan } from '../../balancing/model/plan.ts';
import type { PlanResult } from '../../balancing/model/plan-result.ts';
import { present } from '../../lib/text/listing.ts';

/** Says why a policy that may migrate has a plan without a migration. */

export function undecidedWait({
  reason,
  awaitsLoadHistory,
  awaitsMaintenance,
}: Extract<PlanResult, { kind: 'Undecided' }>): Wait {
  const cause = `${reason}.`;
  if (awaitsMaintenance)
    return { reason: 'NodeMaintenance', cause, until: untilEvent('The result follows afterwards.') };
  if (awaitsLoadHistory)
    return { reason: 'Stabilizing', cause, until: untilEvent('The history fills by itself.') };
  const until = untilEvent('Nothing migrates until more is known.');
  return { reason: 'DataIncomplete', cause, until, advice: 'If that lasts, check pvestatd on those nodes.' };
}

/** Returns the cause of an exhausted plan, and then its remedy. */
export function describeImpasse({ result, impasse, untriedExchange }: Plan): string | undefined {
  if (result.kind !== 'Exhausted') return undefined;
  return present([impasse?.cause ?? `${result.reason}.`, impasse?.remedy, impasse && untriedExchange]).join(
    ' ',
  );
}
