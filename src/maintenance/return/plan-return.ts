import type { Guest } from '../../balancing/model/cluster.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { returnSettings, stoppedReturnSettings, withTermsOf } from '../drain/inherited-settings.ts';
import { planFor, policySpecOf } from '../drain/maintenance-migrations.ts';
import { colocatedVms } from '../state/colocated-vms.ts';
import { type AbsentGuest, type Homes, returningFirst } from '../state/guest-homes.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';
import { isAbsent, type ReturnState } from './return-state.ts';

/** The plans of one step of a return. */
export interface ReturnPlans {
  /** The plan for the running guests. It also says why the others stay. */
  readonly running: LivePlan;
  /** The plan to start. Stopped guests follow once no running guest can return. */
  readonly next: LivePlan;
  /** The absent guests as `next` has read them. */
  readonly away: readonly Guest[];
}

/** Plans the next migrations of a return, without starting them. */
export async function planReturn(context: MaintenanceContext, state: ReturnState): Promise<ReturnPlans> {
  const { absent, inventory } = state;
  const running = await planRunning(context, state);
  const areStoppedNext = running.plan.migrations.length === 0;
  const stopped = areStoppedNext ? await planStopped(context, absent, inventory) : undefined;
  const next = stopped ?? running;
  const away = next.cluster.guests.filter((guest) => isAbsent(state, guest));
  return { running, next, away };
}

/** Plans for the running guests. Tied guests, and control-plane VMs that share a node, go first. */
async function planRunning(
  context: MaintenanceContext,
  { node, cause, inventory, homes, returning }: ReturnState,
): Promise<LivePlan> {
  const { cluster } = inventory;
  const { displaced = [] } = context.record.status;
  const planGuests = (guests: Homes) => {
    const settings = withTermsOf(
      context.host.terms.settings,
      returnSettings(policySpecOf(context), guests, { homes, displaced }, cluster),
    );
    return planFor(context, { ...settings, movesHardGuests: cause === 'Request' }, inventory);
  };
  const urgent = returningFirst(returning, displaced, colocatedVms(homes, cluster, node.name));
  const first = urgent && (await planGuests(urgent));
  return first?.plan.migrations.length ? first : await planGuests(returning);
}

/** Returns the first plan that brings stopped guests home. Each plan is for one pair of nodes. */
async function planStopped(
  context: MaintenanceContext,
  absent: readonly AbsentGuest[],
  inventory: Inventory,
): Promise<LivePlan | undefined> {
  const stopped = absent.filter(({ isStopped }) => isStopped);
  for (const [home, ofHome] of Map.groupBy(stopped, (guest) => guest.home))
    for (const [node = '', guests] of Map.groupBy(ofHome, (guest) => guest.node)) {
      const move = { node, home, vmids: guests.map(({ vmid }) => vmid) };
      const settings = stoppedReturnSettings(policySpecOf(context), move, inventory.cluster);
      const live = await planFor(context, settings, inventory);
      if (live.plan.migrations.length > 0 || live.awaitedBackup) return live;
    }
  return undefined;
}
