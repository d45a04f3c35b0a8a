import type { NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import type { Cluster, Guest } from '../../balancing/model/cluster.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import type { HaService } from '../../balancing/model/high-availability.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import { type GuestHome, homesOf } from './guest-homes.ts';

/** The one wording for guests that are not on their home, in conditions, Events, previews and commands. */

/** A guest that is away from home, with as much as the caller knows and wants to say. */
export interface AwayGuest extends Pick<GuestHome, 'vmid' | 'home'> {
  readonly name?: string | undefined;
  readonly node?: string | undefined;
  /** Why the guest does not return, as a phrase. */
  readonly reason?: string | undefined;
  /** What the guest risks while it is away, as a phrase. */
  readonly risk?: string | undefined;
  /** The command that moves the guest back. */
  readonly command?: string | undefined;
}

type AwayFact = keyof ReturnType<typeof factsOf>;

/** Returns the phrases that may follow the names of one or several guests. */
function factsOf({ node, home }: Pick<AwayGuest, 'node' | 'home'>, isOne: boolean) {
  const [is, was, stays] = isOne ? ['is', 'was', 'stays'] : ['are', 'were', 'stay'];
  return {
    Away: node ? `${is} on ${node}, and ${was} on ${home}` : `may be away from ${home}`,
    Migrated: `${was} migrated from ${home} to ${node}`,
    Blocked: 'cannot return now',
    Staying: `${stays} on ${node || 'another node'}`,
    LeftInTurn: 'could not return in this turn',
    Unreturned: 'did not return',
    Predicted: 'will probably not return after this reboot',
  };
}

const MAX_NAMED_GUESTS = 12;

/** Returns one message for each group of guests about which the same is known. */
export function describeAwayGuests(guests: readonly AwayGuest[], fact: AwayFact = 'Away'): readonly string[] {
  function describe(guest: AwayGuest, isOne: boolean): string {
    const { reason, risk } = guest;
    const statement = present([factsOf(guest, isOne)[fact], reason]).join(': ');
    return present([`${statement}.`, risk && `${isOne ? 'It' : 'They'} ${risk}.`]).join(' ');
  }
  return [...Map.groupBy(guests, (guest) => describe(guest, true))].map(([single, group]) => {
    const [firstGuest, secondGuest] = group;
    const names = abbreviateList(group.map(vmidAndName), MAX_NAMED_GUESTS);
    const commands = group.flatMap(({ command }) => (command ? `\`${command}\`` : []));
    const wayBack = commands.length > 0 && `To move back: ${commands.join(', ')}.`;
    return present([names, firstGuest && secondGuest ? describe(firstGuest, false) : single, wayBack]).join(
      ' ',
    );
  });
}

const MAX_SUMMARY_MESSAGES = 3;

/** Like `describeAwayGuests`, as one text that is short enough for a condition or a node's entry. */
export function summarizeAwayGuests(guests: readonly AwayGuest[], fact?: AwayFact): string {
  const messages = describeAwayGuests(guests, fact);
  const total = messages.length > MAX_SUMMARY_MESSAGES && `In all, ${guests.length} guests are away.`;
  return present([...messages.slice(0, MAX_SUMMARY_MESSAGES), total]).join(' ');
}

/** Returns a command that works on any node. */
export function returnCommand({ node, type, vmid, status }: Guest, home: string): string {
  const whileRunning = type === 'lxc' ? ' --restart 1' : ' --online 1 --with-local-disks 1';
  return `pvesh create /nodes/${node}/${type}/${vmid}/migrate --target ${home}${status === 'stopped' ? '' : whileRunning}`;
}

/**
 * Returns the guests that HA has taken from this node and not brought back, except those whose home we have recorded.
 * HA keeps the former node of a guest without failback for good, so that counts only if this maintenance has met the mode.
 */
export function guestsAwayByHa(home: string, { guests }: Cluster, status: NodeMaintenanceStatus) {
  const homes = homesOf(status);
  return guests.flatMap((guest) => {
    const { vmid, name, node, ha } = guest;
    if (!ha || node === home || homes.has(vmid)) return [];
    const hasLeftForMode = status.nodeInHaMode === home && ha.maintenanceNode === home;
    if (!hasLeftForMode && ha.target !== home) return [];
    const lastingReason = whyHaLeavesAway(ha);
    const reason = lastingReason ?? 'HA has yet to move its guests back';
    return { vmid, name, node, home, reason, command: lastingReason && returnCommand(guest, home) };
  });
}

function whyHaLeavesAway({ failback, state }: HaService): string | undefined {
  if (!failback) return 'HA returns no guest without failback';
  return state === 'stopped' ? 'HA returns no stopped guest' : undefined;
}
