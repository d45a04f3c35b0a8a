import { diskCopyOf } from '../../balancing/constraints/copy-time.ts';
import { copiedDisks } from '../../balancing/constraints/volumes.ts';
import type { Guest } from '../../balancing/model/cluster.ts';
import { exclusionOf } from '../../balancing/model/exclusions.ts';
import { targetsOf } from '../../balancing/model/plan.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { ascending, minBy, unique } from '../../lib/collections.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { colocatedVms } from '../homes/colocated-vms.ts';
import {
  type AbsentGuest,
  absentGuests,
  filterHomes,
  type GuestHome,
  type Homes,
  isTied,
  toHomes,
} from '../homes/guest-homes.ts';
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
  const stoppedPlan = areStoppedNext ? await planStopped(context, absent, inventory) : undefined;
  const next = stoppedPlan ?? running;
  const away = next.cluster.guests.filter((guest) => isAbsent(state, guest));
  return { running, next, away };
}

/**
 * The one order of return. It returns the first of these plans that moves a guest:
 * 1. One VM, if containers are about to return to a node on which nothing runs.
 * 2. Each of the `priorityGroups`.
 * 3. All running guests.
 * 4. The tied guests, with room made for them.
 */
async function planRunning(context: MaintenanceContext, state: ReturnState): Promise<LivePlan> {
  const { node, cause, inventory, homes, returning } = state;
  const { cluster } = inventory;
  const policy = policySpecOf(context);
  const planGuests = (guests: Homes, newcomers?: readonly number[]) => {
    const settings = withTermsOf(
      context.host.terms.settings,
      returnSettings(policy, guests, filterHomes(homes, state.mayMigrate), cluster, newcomers),
    );
    return planFor(context, { ...settings, movesHardGuests: cause === 'Request' }, inventory);
  };
  const fullPlan = await planGuests(returning);
  let nextPlan = fullPlan;
  for (const guests of priorityGroups(returning, colocatedVms(homes, cluster, node.name), fullPlan, policy)) {
    const groupPlan = await planGuests(guests);
    if (groupPlan.plan.migrations.length === 0) continue;
    nextPlan = groupPlan;
    break;
  }
  const trialVmid = trialVmOf(nextPlan, fullPlan);
  const trialPlan = trialVmid
    ? await planGuests(filterHomes(homes, ({ vmid }) => vmid === trialVmid))
    : undefined;
  if (trialPlan?.plan.migrations.length) return trialPlan;
  // A reboot has moved its tied guests without consent, on the promise of a return.
  const absentTied = cause === 'Request' ? [] : state.absent.filter(isTied);
  const newcomers = newcomersOf(state, absentTied, policy);
  if (nextPlan.plan.migrations.length > 0 || newcomers.length === 0) return nextPlan;
  const tiedHomes = toHomes(absentTied);
  const withRoom = await planGuests(tiedHomes, newcomers);
  return withRoom.plan.migrations.some(({ vmid }) => tiedHomes.has(vmid)) ? withRoom : fullPlan;
}

/**
 * Returns the groups of guests that get a plan of their own before the others return. Tied guests and colocated control-plane
 * VMs always go first. If a home cannot take all its guests back, those follow that balancing would not bring home later:
 * the excluded guests, and then containers and guests with local disks.
 */
export function priorityGroups(
  returning: Homes,
  colocated: Homes,
  fullPlan: LivePlan,
  policy: PolicySpec,
): readonly Homes[] {
  const { cluster, settings, plan } = fullPlan;
  const index = indexCluster(cluster, settings);
  const targets = targetsOf(plan.migrations);
  const awayGuests = absentGuests(returning, cluster).filter(({ isStopped }) => !isStopped);
  const leavesGuestAway = awayGuests.some(({ vmid }) => !targets.has(vmid));
  function rankOf(entry: GuestHome): number {
    const guest = index.guest(entry.vmid);
    if (isTied(entry) || colocated.has(entry.vmid)) return 0;
    if (!guest || !leavesGuestAway) return 3;
    if (exclusionOf(guest, policy, cluster) !== undefined) return 1;
    return guest.type === 'lxc' || copiedDisks(guest, index).length > 0 ? 2 : 3;
  }
  const ranks = unique(awayGuests.map(rankOf)).sort(ascending((rank) => rank));
  // The last group would have all guests.
  return ranks.slice(0, -1).map((rank) => filterHomes(returning, (guest) => rankOf(guest) <= rank));
}

/**
 * Returns the VM that goes ahead of the next plan's containers to a node on which nothing runs yet. If that node starts no
 * guest, a VM goes on running on its source, whereas a container stays down. A VM of the full plan serves too, unless it
 * could take the room of a guest with priority.
 */
function trialVmOf(nextPlan: LivePlan, fullPlan: LivePlan): number | undefined {
  const { migrations } = nextPlan.plan;
  const { cluster, settings } = fullPlan;
  const isIdle = (name: string) =>
    !cluster.guests.some(({ node, status }) => node === name && status === 'running');
  const home = migrations.find(({ type, target }) => type === 'lxc' && isIdle(target))?.target;
  const allTargets = targetsOf(fullPlan.plan.migrations);
  const targets = migrations.every(({ vmid }) => allTargets.has(vmid)) ? allTargets : targetsOf(migrations);
  const vms = cluster.guests.filter(
    ({ type, vmid }) => type === 'qemu' && home && targets.get(vmid) === home,
  );
  const index = indexCluster(cluster, settings);
  return minBy(vms, (vm) => diskCopyOf([vm], index)?.bytes ?? 0)?.vmid;
}

/** Returns the guests that may leave to make room for a tied guest: those on its home node that are neither excluded nor due there. */
function newcomersOf(
  { homes, mayMigrate, inventory: { cluster } }: ReturnState,
  absentTied: readonly AbsentGuest[],
  policy: PolicySpec,
): readonly number[] {
  return cluster.guests
    .filter(
      ({ vmid, node }) => absentTied.some(({ home }) => home === node) && homes.get(vmid)?.home !== node,
    )
    .filter((guest) => mayMigrate(guest) && exclusionOf(guest, policy, cluster) === undefined)
    .map(({ vmid }) => vmid);
}

/** Returns the first plan that brings stopped guests home. Each plan is for one pair of nodes. */
async function planStopped(
  context: MaintenanceContext,
  absent: readonly AbsentGuest[],
  inventory: Inventory,
): Promise<LivePlan | undefined> {
  const stoppedGuests = absent.filter(({ isStopped }) => isStopped);
  for (const [home, ofHome] of Map.groupBy(stoppedGuests, (guest) => guest.home))
    for (const [node = '', guests] of Map.groupBy(ofHome, (guest) => guest.node)) {
      const settings = stoppedReturnSettings(
        policySpecOf(context),
        { node, home },
        guests,
        inventory.cluster,
      );
      const pairPlan = await planFor(context, settings, inventory);
      if (pairPlan.plan.migrations.length > 0 || pairPlan.awaitedBackup) return pairPlan;
    }
  return undefined;
}
