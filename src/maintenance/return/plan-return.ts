import { diskCopyOf } from '../../balancing/constraints/copy-time.ts';
import type { Guest } from '../../balancing/model/cluster.ts';
import { exclusionOf } from '../../balancing/model/exclusions.ts';
import type { PlannedMigration } from '../../balancing/model/plan.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { minBy } from '../../lib/collections.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { colocatedVms } from '../homes/colocated-vms.ts';
import { type AbsentGuest, filterHomes, type Homes, isTied, toHomes } from '../homes/guest-homes.ts';
import { type PolicySpec, withTermsOf } from '../moves/inherited-settings.ts';
import { planFor, policySpecOf } from '../moves/maintenance-migrations.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';
import { returnSettings, stoppedReturnSettings } from './return-settings.ts';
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
async function planRunning(context: MaintenanceContext, state: ReturnState): Promise<LivePlan> {
  const { node, cause, inventory, homes, returning } = state;
  const { cluster } = inventory;
  const planGuests = (guests: Homes, newcomers?: readonly number[]) => {
    const settings = withTermsOf(
      context.host.terms.settings,
      returnSettings(policySpecOf(context), guests, homes, cluster, newcomers),
    );
    return planFor(context, { ...settings, movesHardGuests: cause === 'Request' }, inventory);
  };
  const withTrialFirst = async (live: LivePlan) => {
    const trial = trialVmOf(live, homes);
    const alone = trial && (await planGuests(trial));
    return alone?.plan.migrations.length ? alone : live;
  };
  const urgent = urgentGuests(returning, colocatedVms(homes, cluster, node.name));
  const first = urgent && (await planGuests(urgent));
  if (first?.plan.migrations.length) return await withTrialFirst(first);
  const all = await planGuests(returning);
  if (all.plan.migrations.length > 0) return await withTrialFirst(all);
  const newcomers = newcomersOf(state, policySpecOf(context));
  if (newcomers.length === 0) return all;
  const tiedHomes = toHomes(state.absentTied);
  const withRoom = await planGuests(tiedHomes, newcomers);
  return withRoom.plan.migrations.some(({ vmid }) => tiedHomes.has(vmid)) ? withRoom : all;
}

/**
 * Returns the guests that get a plan of their own before the others return, if there are any. These are the tied guests and
 * the control-plane VMs that are beside another one, because a full node may not get all of its guests back.
 */
export function urgentGuests(returning: Homes, colocated: Homes): Homes | undefined {
  const urgent = filterHomes(returning, (guest) => isTied(guest) || colocated.has(guest.vmid));
  return urgent.size > 0 && urgent.size < returning.size ? urgent : undefined;
}

/**
 * Returns the VM that goes ahead of a plan's containers to a node on which nothing runs yet. If that node starts no
 * guest, a VM goes on running on its source, whereas a container stays down.
 */
function trialVmOf({ plan: { migrations }, cluster, settings }: LivePlan, homes: Homes): Homes | undefined {
  const isIdle = (name: string) =>
    !cluster.guests.some(({ node, status }) => node === name && status === 'running');
  const home = migrations.find(({ type, target }) => type === 'lxc' && isIdle(target))?.target;
  const vms = migrations.filter(({ type, target }) => type === 'qemu' && target === home);
  const index = indexCluster(cluster, settings);
  const copiedBytes = ({ vmid }: PlannedMigration) => {
    const guests = cluster.guests.filter((guest) => guest.vmid === vmid);
    return diskCopyOf(guests, index)?.bytes ?? 0;
  };
  const vm = minBy(vms, copiedBytes);
  return vm && toHomes([{ vmid: vm.vmid, ties: [], ...homes.get(vm.vmid), home: vm.target }]);
}

/** Returns the guests that may leave to make room for a tied guest: those on its home node that are neither excluded nor due there. */
function newcomersOf(
  { absentTied, homes, inventory: { cluster } }: ReturnState,
  policy: PolicySpec,
): readonly number[] {
  return cluster.guests
    .filter(
      ({ vmid, node }) => absentTied.some(({ home }) => home === node) && homes.get(vmid)?.home !== node,
    )
    .filter((guest) => exclusionOf(guest, policy, cluster) === undefined)
    .map(({ vmid }) => vmid);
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
