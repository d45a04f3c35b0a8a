import type { BalancePolicyStatus } from '../../api/generated/balance-policy.ts';
import { describeWait, untilTime } from '../../api/wait.ts';
import type { Plan } from '../../balancing/model/plan.ts';
import { unrelievedOf } from '../../balancing/model/urgency.ts';
import { minBy, unique } from '../../lib/collections.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import type { OtherMigrations } from '../../migrations/migration-context.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { lastDeparture } from '../../migrations/record/departures.ts';
import { avoidedUntil } from '../../migrations/record/failing-targets.ts';

/** The sentences that say why an exchange of guests has not begun, or has not ended. */

interface Situation {
  readonly livePlan: LivePlan;
  readonly status: BalancePolicyStatus;
  readonly others: OtherMigrations;
  readonly proxmoxTime: number;
}

export function describeExchanges(situation: Situation): readonly string[] {
  return present([describeUnfinished(situation), describeAvoided(situation.livePlan.plan)]);
}

function describeUnfinished(situation: Situation): string | undefined {
  const { plan, settings } = situation.livePlan;
  const stuckGuests = (settings.halfwayGuests ?? []).filter(({ node }) =>
    plan.fullNodes.some(
      ({ name, resource, isContended }) => name === node && resource === 'memory' && !isContended,
    ),
  );
  if (stuckGuests.length === 0) return undefined;
  const nodes = abbreviateList(unique(stuckGuests.map(({ node }) => node)));
  const cause = `An exchange of guests has stopped halfway, and has left the memory of ${nodes} too full (see relieveAbove).`;
  const delays =
    plan.migrations.length > 0 ? [] : stuckGuests.flatMap(({ vmid }) => delayedReturn(vmid, situation) ?? []);
  const delay = minBy(delays, ({ timeMs }) => timeMs);
  if (delay === undefined) return cause;
  return describeWait({
    cause,
    until: untilTime(
      delay.timeMs,
      (time) =>
        `After failed migrations, guest ${delay.vmid} may not return to ${delay.origin} until ${time}.`,
    ),
  });
}

/** Returns until when backoffs keep a guest from returning to the node that it came from, if they do. */
function delayedReturn(vmid: number, { livePlan, status, others, proxmoxTime }: Situation) {
  const origin = lastDeparture(status, vmid)?.node;
  if (origin === undefined) return undefined;
  const { cooldownUntil } = livePlan.clusterWithCooldowns.guests.find((guest) => guest.vmid === vmid) ?? {};
  const endTimes = [
    cooldownUntil === undefined ? undefined : Date.parse(cooldownUntil),
    avoidedUntil([...(status.failingTargets ?? []), ...others.failingTargets], origin, proxmoxTime),
  ].filter((end) => end !== undefined);
  if (endTimes.length === 0) return undefined;
  return { vmid, origin, timeMs: Math.max(...endTimes) };
}

function describeAvoided(plan: Plan): string | undefined {
  if (plan.avoidedMigration === undefined) return undefined;
  const { vmid, target, untilMs } = plan.avoidedMigration;
  return describeWait({
    cause: `The exchange that would relieve the CPU of ${abbreviateList(unrelievedOf('cpu', plan))} ends with moving guest ${vmid} to ${target}. Such migrations have failed repeatedly, and another failure would leave a node too full,`,
    until: untilTime(untilMs, (time) => `so it does not begin until ${time}.`),
  });
}
