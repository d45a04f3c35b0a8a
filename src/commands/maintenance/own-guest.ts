import { hostname, networkInterfaces } from 'node:os';
import type { BalancePolicySpec } from '../../api/generated/balance-policy.ts';
import type { PreviewStatus } from '../../api/generated/node-maintenance.ts';
import type { Cluster, Guest } from '../../balancing/model/cluster.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { containerConfig, guestPath, vmConfig } from '../../proxmox/responses/guest-responses.ts';
import { type BoundReader, ifReadable } from '../../proxmox/responses/reader.ts';
import type { ProcessIo } from '../command.ts';

/**
 * Finds the guest in which a command runs
 * (docs/development/decisions/maintenance-without-kubernetes.md#its-own-guest).
 */

interface MachineIdentity {
  readonly hostName: string;
  readonly macAddresses: readonly string[];
}

/** Proxmox VE generates addresses with this prefix by default. Other machines need not read every guest. */
const PROXMOX_PREFIX = 'bc:24:11:';

/** `HOSTNAME` overrides the host name, for a machine that only shares its name with a guest. */
export function identifyMachine({ env }: Pick<ProcessIo, 'env'>): MachineIdentity {
  const cards = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  return { hostName: env.HOSTNAME || hostname(), macAddresses: cards.map(({ mac }) => mac) };
}

/** Either name may lack its domain. */
function hasHostName({ name }: Pick<Guest, 'name'>, { hostName }: MachineIdentity): boolean {
  const [one, other] = [`${name.toLowerCase()}.`, `${hostName.toLowerCase()}.`];
  return one.startsWith(other) || other.startsWith(one);
}

/**
 * Returns a function that picks the running guests that this machine may be: those with one of its MAC addresses, or
 * else those with its name. It reads each guest's configuration at most once, unless the read fails.
 */
export function createOwnGuestFinder(machine: MachineIdentity, reader: BoundReader) {
  const own = machine.macAddresses
    .map((mac) => mac.toLowerCase())
    .filter((mac) => mac.startsWith(PROXMOX_PREFIX));
  const answers = new Map<number, Promise<boolean>>();

  async function readHasAddress(guest: Guest): Promise<boolean> {
    const schema = guest.type === 'lxc' ? containerConfig : vmConfig;
    const config = await ifReadable(reader.read(schema, guestPath(guest, 'config')), reader.signal);
    if (config === undefined) answers.delete(guest.vmid);
    const cards = Object.entries(config?.data ?? {}).filter(([key]) => /^net\d+$/.test(key));
    return cards.some(([, card]) => own.some((mac) => String(card).toLowerCase().includes(mac)));
  }

  function hasAddress(guest: Guest): Promise<boolean> {
    const answer = answers.get(guest.vmid) ?? readHasAddress(guest);
    answers.set(guest.vmid, answer);
    return answer;
  }

  return async (guests: readonly Guest[]): Promise<readonly Guest[]> => {
    const running = guests.filter(({ status }) => status === 'running');
    const matches = own.length === 0 ? [] : await Promise.all(running.map(hasAddress));
    const byAddress = running.filter((_, position) => matches[position]);
    return byAddress.length > 0 ? byAddress : running.filter((guest) => hasHostName(guest, machine));
  };
}

export type OwnGuestFinder = ReturnType<typeof createOwnGuestFinder>;

/** Marks the container in which the command runs, so that no plan restarts it. Only a policy that restarts containers needs that. */
export async function withOwnContainers(
  cluster: Cluster,
  { migration }: BalancePolicySpec,
  findOwnGuests: OwnGuestFinder | undefined,
): Promise<Cluster> {
  if (migration.containers !== 'Restart' || !findOwnGuests) return cluster;
  const own = await findOwnGuests(cluster.guests.filter(({ type }) => type === 'lxc'));
  const guests = cluster.guests.map((guest) =>
    own.includes(guest) ? { ...guest, runsCommand: true } : guest,
  );
  return { ...cluster, guests };
}

/** Warns the user of `kubectl cslb`, which cannot read a guest's addresses, if a guest of this name goes down. */
export function describeOwnDowntime(
  { guests, gates }: PreviewStatus,
  machine: MachineIdentity,
): string | undefined {
  const own = guests.find(
    (guest) => (guest.outcome === 'Restart' || guest.outcome === 'Shutdown') && hasHostName(guest, machine),
  );
  if (own === undefined) return undefined;
  const sequel = gates?.length
    ? 'Your steps then wait until you run it again, so better run it on another machine.'
    : 'The operator goes on without it.';
  return `Warning: this command seems to run in ${vmidAndName(own)}, and ends when that guest goes down. ${sequel}`;
}
