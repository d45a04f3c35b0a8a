import type { MaintainedNode, NodeMaintenanceSpec } from '../../api/generated/node-maintenance.ts';
import { type MaintenanceAction, rebootsNodes } from '../../api/maintenance-actions.ts';
import type { Wait } from '../../api/wait.ts';
import type { Guest } from '../../balancing/model/cluster.ts';
import { serviceId } from '../../balancing/model/high-availability.ts';
import { partition } from '../../lib/collections.ts';
import { matchesAnyGlob } from '../../lib/text/glob.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import type { FitnessQuestion, NodeFitness } from '../../proxmox/nodes/node-fitness.ts';
import { advise, type MaintenanceProgram } from '../state/advice.ts';

/** Returns how much of a node's fitness matters in its state. Undefined if nothing does. */
export function fitnessScope(
  action: MaintenanceAction,
  state: MaintainedNode['state'],
): FitnessQuestion['scope'] | undefined {
  if (rebootsNodes(action)) return state === 'Draining' ? 'Network' : 'All';
  return state === 'Waiting' || state === 'Drained' ? 'Storages' : undefined;
}

/** Decides what of a node's fitness blocks its reboot, and what is only worth a note. */
export function assessFitness(
  node: string,
  fitness: NodeFitness,
  { action, storagesThatMayBeOff = [] }: NodeMaintenanceSpec,
  program: MaintenanceProgram,
): { readonly obstacles: readonly Wait[]; readonly notes: readonly string[] } {
  const mustStayOn = ({ name }: { readonly name: string }) =>
    rebootsNodes(action) && !matchesAnyGlob(storagesThatMayBeOff, name);
  const [usedStorages, unusedStorages] = partition(fitness.servedStorages, ({ guests }) => guests.length > 0);
  const [neededStorages, acceptedStorages] = partition(usedStorages, mustStayOn);
  const doubtful = unusedStorages.filter((storage) => mustStayOn(storage) && storage.unreadVmids.length > 0);
  const describe = ({ name, guests }: (typeof neededStorages)[number]) =>
    `${node} serves the storage ${name}, so its guests hang while ${node} is down: ${nameGuests(guests)}.`;
  const acceptOff = (name: string) => advise(program, 'AcceptStorageOff', name);
  const [strandedGuests, movingGuests] = partition(
    fitness.recoveredGuests,
    ({ hasLocalVolumes }) => hasLocalVolumes,
  );
  const obstacles: readonly (Wait | undefined)[] = [
    ...neededStorages.map((storage) => ({
      reason: 'ServesStorage' as const,
      cause: describe(storage),
      advice: `Stop these guests or move their disks, or ${acceptOff(storage.name)}.`,
      stalled: true,
    })),
    ...doubtful.map(({ name, unreadVmids }) => ({
      reason: 'ServesStorage' as const,
      cause: `${node} serves the storage ${name}, which may be used by guests that could not be read: ${abbreviateList(unreadVmids)}.`,
      advice: `Check pvestatd on their nodes, or ${acceptOff(name)}.`,
    })),
    whyStranded(
      node,
      strandedGuests.map(({ guest }) => guest),
    ),
    whyUpgrading(node, fitness),
  ];
  return {
    obstacles: obstacles.filter((each) => each !== undefined),
    notes: present([
      ...describeNetworkChanges(node, fitness),
      fitness.doubtfulKernelPackage !== undefined &&
        `${node} does not list ${fitness.doubtfulKernelPackage} as installed, so its newest kernel may be half installed: check \`dpkg --audit\` there.`,
      ...acceptedStorages.map(describe),
      movingGuests.length > 0 &&
        `With shutdown_policy=failover, HA gives the stopped guests of ${node} to other nodes during the reboot: ${nameGuests(movingGuests.map(({ guest }) => guest))}.`,
    ]),
  };
}

/** Formats guests as `100 (web), 101 (db)`. */
export function nameGuests(guests: readonly Guest[]): string {
  return abbreviateList(guests.map(({ vmid, name }) => `${vmid} (${name})`));
}

function whyStranded(node: string, guests: readonly Guest[]): Wait | undefined {
  const [firstGuest] = guests;
  if (!firstGuest) return undefined;
  const cause = `With shutdown_policy=failover, HA would give stopped guests of ${node} to other nodes, without their local disks: ${nameGuests(guests)}.`;
  const advice = `Migrate them, or keep each in place: \`ha-manager set ${serviceId(firstGuest)} --state disabled\`.`;
  return { reason: 'GuestsLeft', cause, advice, stalled: true };
}

function whyUpgrading(node: string, { unfinishedPackages }: NodeFitness): Wait | undefined {
  if (unfinishedPackages.length === 0) return undefined;
  const cause = `Packages are half installed on ${node}, so it might not boot: ${abbreviateList(unfinishedPackages)}.`;
  const advice = 'If no upgrade is running there, finish it with `dpkg --configure -a`.';
  return { reason: 'UpgradeUnfinished', cause, advice };
}

/** Names the changes that nobody has applied, and that the node's boot activates unattended. */
export function describeNetworkChanges(
  node: string,
  { networkChanges, sdnChanges }: NodeFitness,
): readonly string[] {
  const names = networkChanges?.interfaces.length ? ` of ${abbreviateList(networkChanges.interfaces)}` : '';
  return present([
    networkChanges &&
      `The boot of ${node} activates network changes${names} that nobody has applied. See them there with \`diff /etc/network/interfaces /etc/network/interfaces.new\`.`,
    sdnChanges.length > 0 &&
      `A boot commits the pending SDN network changes of ${abbreviateList(sdnChanges)} for the whole cluster.`,
  ]);
}
