import type { PlanStatus } from '../../../src/api/generated/balance-policy.ts';
import type { Cluster, Guest } from '../../../src/balancing/model/cluster.ts';
import { basisOf } from '../../../src/balancing/review/preflight-settings.ts';
import { formatTime } from '../../../src/lib/timestamp.ts';
import type { LivePlan } from '../../../src/migrations/plan/plan-migrations.ts';
import { withBasis, withBusyGuests } from '../../../src/policy/evaluation/waiting-plan.ts';
import { planStatusFields } from '../../../src/policy/status/plan-status.ts';
import { planWith, vm } from '../balancing/steady-nodes.ts';

/** Plans that wait, made from the cluster model without an operator. */

export const PLAN_TIME = Date.UTC(2026, 0, 1);

/** Returns equal VMs, whose VMIDs begin at 100 on pve1, at 200 on pve2, and so on. */
export function vmsOn(node: number, count: number, memoryGib: number, busyCpus = 0): readonly Guest[] {
  return Array.from({ length: count }, (_, at) => vm(100 * node + at, memoryGib, busyCpus));
}

export function withGuest(cluster: Cluster, vmid: number, traits: Partial<Guest>): Cluster {
  const guests = cluster.guests.map((guest) => (guest.vmid === vmid ? { ...guest, ...traits } : guest));
  return { ...cluster, guests };
}

export function livePlan(cluster: Cluster, spec: object = {}): LivePlan {
  const { plan, settings } = planWith(cluster, spec, { repeatsRounds: true });
  return { plan, settings, cluster, clusterWithCooldowns: cluster, coolingUntil: undefined };
}

export function storedPlan(live: LivePlan): PlanStatus {
  const { plan } = planStatusFields(live.plan, '1-0', formatTime(PLAN_TIME));
  if (plan === undefined) throw new Error('The cluster needs no plan.');
  return withBasis(plan, withBusyGuests(basisOf(live), live));
}
