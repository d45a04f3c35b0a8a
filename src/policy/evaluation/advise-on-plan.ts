import { describeLopsided, isCslbStuck } from '../../balancing/diagnostics/optimize-advice.ts';
import { describeDueBackup } from '../../balancing/model/guest-activity.ts';
import type { Impasse } from '../../balancing/model/impasse.ts';
import type { Plan } from '../../balancing/model/plan.ts';
import { type HasTerms, termsOf } from '../../balancing/model/setting-terms.ts';
import type { StrategyAdvice, StrategyFault } from '../../balancing/model/strategy-advice.ts';
import { present } from '../../lib/text/listing.ts';
import type { DueBackup } from '../../migrations/due-backups.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { cooldownWait } from '../status/activity.ts';
import { type AdviceSources, runTrials } from './trials.ts';

/** Returns the impasse of an exhausted plan, and advice about Optimize if Cslb has one of the faults of `StrategyFault`. */
export async function adviseOnPlan(
  livePlan: LivePlan,
  sources: AdviceSources,
): Promise<Pick<Plan, 'advice' | 'impasse' | 'untriedExchange'>> {
  const { plan, settings, coolingUntil, awaitedBackup } = livePlan;
  const blame = (kind: StrategyFault, finding: string, introduction = ''): StrategyAdvice => ({
    message: `${finding}: ${termsOf(settings).chooseOptimize}.`,
    fault: { kind, message: `${introduction}${finding}.` },
  });
  if (plan.result.kind === 'Exhausted') {
    if (awaitedBackup) return { impasse: backupImpasse(awaitedBackup, settings) };
    if (coolingUntil !== undefined) return { impasse: coolingImpasse(coolingUntil) };
    const { comparison, impasse, untriedExchange } = await runTrials(livePlan, sources);
    const needsOptimize = impasse ? impasse.isStrategyFault : comparison?.verdict === 'Helps';
    if (!comparison || !needsOptimize) return { impasse, ...(untriedExchange && { untriedExchange }) };
    const advice = blame('Stuck', comparison.message, NO_MIGRATION);
    return { advice, impasse: { remedy: advice.message, isStrategyFault: true } };
  }
  // While guests wait for a backup job, the plan leaves them out, and so says nothing about the strategy.
  if (awaitedBackup) return {};
  const lopsidedNote = isCslbStuck(plan) ? undefined : describeLopsided(plan, settings);
  if (!isCslbStuck(plan) && lopsidedNote === undefined) return {};
  const { comparison } = await runTrials(livePlan, sources);
  if (comparison === undefined || (lopsidedNote !== undefined && comparison.verdict === 'Accepts')) return {};
  const finding = present([lopsidedNote, comparison.message]).join(' ');
  if (comparison.verdict !== 'Helps') return { advice: { message: `${finding}.` } };
  return {
    advice: lopsidedNote === undefined ? blame('Stuck', finding, NO_MIGRATION) : blame('Lopsided', finding),
  };
}

const NO_MIGRATION = 'Cslb finds no migration. ';

function backupImpasse(backup: DueBackup, settings: HasTerms): Impasse {
  return {
    cause: `Guests stay because ${describeDueBackup(backup)}, and a guest that migrates now could miss that backup.`,
    remedy: termsOf(settings).avoidBackupJob ?? 'Balancing goes on after the job.',
    backupHold: 'Job',
  };
}

function coolingImpasse(endTime: number): Impasse {
  const { cause, until } = cooldownWait(endTime);
  return { cause, remedy: until.text };
}
