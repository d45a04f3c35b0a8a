import type { Cluster, Guest } from '../../balancing/model/cluster.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import type { KubernetesShutdown } from '../state/kubernetes-shutdown.ts';
import type { LeavingGuest } from '../state/stuck-guests.ts';

/**
 * Keeps a maintenance from stopping the guest in which its command runs. The command would die, and nothing would
 * start the node's guests again (docs/development/decisions/maintenance-without-kubernetes.md#its-own-guest).
 */

const CAUSE = 'this command runs in it';

/** Returns the guests that no plan may move, because a container restarts when it moves. */
export function ownContainers(own: readonly Guest[]): readonly Guest[] {
  return own.filter(({ type }) => type === 'lxc');
}

export function withoutOwnShutdown(shutdown: KubernetesShutdown, own: readonly Guest[]): KubernetesShutdown {
  return {
    ...shutdown,
    vmids: shutdown.vmids.filter((vmid) => !own.some((guest) => guest.vmid === vmid)),
    kept: new Map([...shutdown.kept, ...own.map(({ vmid }) => [vmid, CAUSE] as const)]),
  };
}

/** Gives the true reason to a container that the planner knows only as excluded. */
export function withOwnReason(guest: LeavingGuest, own: readonly Guest[]): LeavingGuest {
  if (!ownContainers(own).some(({ vmid }) => vmid === guest.vmid)) return guest;
  const message = `${CAUSE}, and a container stops when it moves`;
  return { ...guest, why: { reason: 'GuestsLeft', message, stalled: true, remedies: ['ActOnGuests'] } };
}

/** Marks the command's guest in the turn of its node. */
export function describeOwnGuests(
  own: readonly Guest[],
  node: string,
  { guests }: Cluster,
): readonly string[] {
  return guests
    .filter((guest) => guest.node === node && own.some(({ vmid }) => vmid === guest.vmid))
    .map(
      ({ vmid, name }) =>
        `This command runs in ${vmidAndName({ vmid, name })}, and will not stop that guest. If that blocks ${node}, run the command on another machine. If this machine only has the same name, put HOSTNAME=other before the command.`,
    );
}
