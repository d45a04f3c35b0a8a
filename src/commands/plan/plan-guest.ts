import type { BalancePolicyStatus } from '../../api/generated/balance-policy.ts';
import { type ExplainedGuests, explainGuests } from '../../balancing/diagnostics/explained-guests.ts';
import { withExaminations } from '../../balancing/model/cluster.ts';
import { wholeJob } from '../../balancing/model/forecast.ts';
import type { GuestExamination } from '../../balancing/model/guest-examination.ts';
import type { Plan } from '../../balancing/model/plan.ts';
import { forecastRounds } from '../../migrations/plan/forecast-rounds.ts';
import { type LoadedCluster, readingOnce } from '../connection/loaded-cluster.ts';
import { planningFor } from './loaded-planning.ts';
import { planLoadedCluster } from './plan-preview.ts';

/**
 * Plans as `cslb plan` does, but with the cooldowns of a state file, and explains one guest. It tries no remedies, and
 * reads no other guest that the plan does not need.
 */
export async function planGuest(
  loaded: LoadedCluster,
  { plan: _, ...status }: BalancePolicyStatus,
  vmid: number,
): Promise<{ readonly plan: Plan; readonly guests: ExplainedGuests }> {
  const cluster = readingOnce(loaded);
  const examinations = new Map<number, GuestExamination>();
  const planning = planningFor(cluster, (each, examination) => examinations.set(each, examination));
  const { livePlan, inventory } = await planLoadedCluster(cluster, planning, { status, skipsAdvice: true });
  const plan = wholeJob(await forecastRounds(planning, { inventory, isRequested: false }, livePlan));
  const guest = inventory.cluster.guests.find((each) => each.vmid === vmid);
  const node = inventory.cluster.nodes.find(({ name }) => name === guest?.node);
  if (guest && node?.availability !== 'Offline' && !examinations.has(vmid))
    examinations.set(vmid, await cluster.examine(guest));
  const known = withExaminations(livePlan.clusterWithCooldowns, examinations);
  const { nodes, guests } = explainGuests(known, plan, livePlan.settings);
  return { plan, guests: { nodes, guests: guests.filter((each) => each.vmid === vmid) } };
}
