import { retryCommand } from '../api/annotate-command.ts';
import type { HarmedGuest } from '../api/generated/pve-cluster.ts';
import { descending } from '../lib/collections.ts';
import { avoidedUntil } from '../migrations/record/failing-targets.ts';
import { acceptHarmCommand, describeHarm } from '../migrations/watch/harm-messages.ts';
import { openHarm } from '../migrations/watch/watch-record.ts';
import type { ClusterFacts } from './cluster-facts.ts';

/** What holds guests in place until a user runs a command: harmed guests, and the backoffs after failed migrations. */
export interface GuestHolds {
  readonly harm?: { readonly guests: readonly HarmedGuest[]; readonly acceptCommand: string };
  readonly backoff?: {
    /** Undefined if a target or the whole policy waits, which concerns every guest. */
    readonly vmids: readonly number[] | undefined;
    readonly retryCommand: string;
  };
}

export function viewGuestHolds({ cluster, policy, commands }: ClusterFacts, now: number): GuestHolds {
  const guests = openHarm(cluster?.status ?? {});
  const { activity, cooldowns = [], failingTargets = [] } = policy?.status ?? {};
  const holdsAll =
    activity === 'MigrationsFailing' ||
    failingTargets.some(({ node }) => avoidedUntil(failingTargets, node, now) !== undefined);
  const vmids = cooldowns
    .filter(({ failures, until }) => failures > 0 && Date.parse(until) > now)
    .map(({ vmid }) => vmid);
  const harm = cluster &&
    guests.length > 0 && {
      guests,
      acceptCommand: acceptCommandFor(guests, cluster, commands),
    };
  // The retry of a command ends no single guest's backoff, because it may run on a timer.
  const backoff = policy?.metadata &&
    (holdsAll || (vmids.length > 0 && !commands)) && {
      vmids: holdsAll ? undefined : vmids,
      retryCommand: commands?.retry ?? retryCommand('bpol', policy.metadata),
    };
  return { ...(harm && { harm }), ...(backoff && { backoff }) };
}

/** Returns the command that accepts the harm of these guests. */
export function acceptCommandFor(
  guests: readonly HarmedGuest[],
  { metadata }: NonNullable<ClusterFacts['cluster']>,
  commands: ClusterFacts['commands'],
): string {
  return commands?.acceptHarm(guests) ?? acceptHarmCommand(metadata, guests);
}

/** Describes the harm that keeps every guest from migrating. If this guest is among the harmed, it is named first. */
export function describeHarmFor(vmid: number, { harm }: GuestHolds): string | undefined {
  const isThisGuest = (guest: HarmedGuest) => Number(guest.vmid === vmid);
  return harm && describeHarm(harm.guests.toSorted(descending(isThisGuest)), harm.acceptCommand);
}

/** The way out of a backoff. The message introduces the command. */
export interface BackoffAdvice {
  readonly message: string;
  readonly command: string;
}

/** Returns the way out if the guest, a target or the whole policy waits after failed migrations. */
export function adviseOnBackoff(vmid: number, { backoff }: GuestHolds): BackoffAdvice | undefined {
  if (!backoff || backoff.vmids?.includes(vmid) === false) return undefined;
  const message = 'Once the cause of the failed migrations is fixed, allow new attempts with:';
  return { message, command: backoff.retryCommand };
}

/** Returns the advice as one sentence, with the command in backquotes. */
export function describeBackoffAdvice({ message, command }: BackoffAdvice): string {
  return `${message} \`${command}\`.`;
}
