import { untilEvent, untilTime, type Wait, type WayOut } from '../../api/wait.ts';
import { TARGET_UPTIME_SECONDS } from '../../balancing/constraints/target-block.ts';
import { findBoundGuests } from '../../balancing/diagnostics/bound-guests.ts';
import { describeRemedy, remedyFor } from '../../balancing/diagnostics/remedy.ts';
import { isAboutPermission } from '../../balancing/model/block.ts';
import { onlineNodes } from '../../balancing/model/cluster.ts';
import type { Plan } from '../../balancing/model/plan.ts';
import type { PlanResult } from '../../balancing/model/plan-result.ts';
import { termsOf } from '../../balancing/model/setting-terms.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';

/** The waits of a policy that may migrate, but whose plan has no migration. */

type Result<Kind> = Extract<PlanResult, { readonly kind: Kind }>;

export function undecidedWait({ reason, awaitsLoadHistory }: Result<'Undecided'>): Wait {
  const cause = `${reason}.`;
  if (awaitsLoadHistory)
    return { reason: 'Stabilizing', cause, until: untilEvent('The history fills by itself.') };
  const until = untilEvent('Nothing migrates until more is known.');
  return { reason: 'DataIncomplete', cause, until, advice: 'If that lasts, check pvestatd on those nodes.' };
}

/** @param wayOut The result of `findWayOut`, if it has one. */
export function exhaustedWait(plan: Plan, { reason }: Result<'Exhausted'>, wayOut?: WayOut): Wait {
  return { reason: 'StrategyExhausted', cause: `${reason}.`, ...(wayOut ?? generalWayOut(plan)) };
}

function generalWayOut({ cutShort, fullNodes, unmet }: Plan): WayOut {
  if (cutShort) return { until: untilEvent('The next evaluation plans again.') };
  return fullNodes.length + unmet.before > 0
    ? { advice: 'Let more guests move, or make room on other nodes.' }
    : { advice: 'Let more guests move, or raise the tolerance to accept this.' };
}

const MINUTE_MS = 60_000;

/** Finds the nodes that will soon receive guests, and the settings that would give an exhausted plan migrations. */
export function findWayOut({ plan, cluster, settings }: LivePlan, now: number): WayOut | undefined {
  if (plan.result.kind !== 'Exhausted') return undefined;
  const remedy =
    plan.skipped.some(({ block }) => isAboutPermission(block)) &&
    remedyFor(findBoundGuests(cluster, settings), settings);
  const forbidsExchange =
    plan.strategy === 'Optimize' &&
    settings.maxMigrations === 1 &&
    plan.fullNodes.some(({ resource }) => resource === 'cpu');
  const advice = present([
    forbidsExchange && 'To allow an exchange of guests, raise maxMigrations above 1.',
    plan.result.gainsTooLittle && 'To migrate for that gain, lower minimumGain.',
    plan.skipped.some(({ block }) => block === 'Overcommitted') &&
      'To let nodes take more, raise placement.overcommit.',
    remedy && describeRemedy(remedy, termsOf(settings)),
  ]).join(' ');
  const booted = onlineNodes(cluster).filter(({ uptimeSeconds }) => uptimeSeconds < TARGET_UPTIME_SECONDS);
  if (booted.length === 0) return advice === '' ? undefined : { advice };
  const leftSeconds = TARGET_UPTIME_SECONDS - Math.min(...booted.map(({ uptimeSeconds }) => uptimeSeconds));
  // Uptimes are seconds old, and a whole minute keeps the message the same from one plan to the next.
  const time = Math.ceil((now + leftSeconds * 1_000) / MINUTE_MS) * MINUTE_MS;
  const names = abbreviateList(booted.map(({ name }) => name));
  return {
    until: untilTime(time, (at) => `${names} may receive guests from ${at}.`),
    advice: advice || undefined,
  };
}
