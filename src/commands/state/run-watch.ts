import type { HarmedGuest } from '../../api/generated/pve-cluster.ts';
import type { StatusUpdate } from '../../api/status-store.ts';
import { partition } from '../../lib/collections.ts';
import { present } from '../../lib/text/listing.ts';
import { shellQuote } from '../../lib/text/shell-quote.ts';
import { type GuestWatch, type Sightings, sightingIn } from '../../migrations/guest-watch.ts';
import {
  describeNewlyHarmed,
  describePossiblyHarmed,
  harmWait,
  newestHarmTime,
} from '../../migrations/watch/harm-messages.ts';
import { openHarm, type WatchRecord } from '../../migrations/watch/watch-record.ts';
import { harmStateOf } from '../../migrations/watch/watch-state.ts';
import { CONNECTION_OPTIONS } from '../connection/connection-options.ts';
import { withoutSecrets } from '../option-table.ts';

/** The watch of `cslb balance`, whose lists are in its state file. */
export interface RunWatch extends GuestWatch {
  readonly sightings: Sightings;
  /** Returns the message about the harm that this run has found, and that stops no later run. Undefined if there is none. */
  describeNewHarm(): string | undefined;
}

/** The lists of a state file. */
export interface WatchStore {
  lists(): WatchRecord;
  store(change: StatusUpdate<WatchRecord>): Promise<void>;
}

/** @param args The run's command line, which the command that accepts harm repeats. */
export function createRunWatch({ lists, store }: WatchStore, args: readonly string[]): RunWatch {
  const sightings: Sightings = new Map();
  const runningElsewhere = () =>
    lists().harmedGuests?.filter((each) => harmStateOf(each) === 'RunsElsewhere') ?? [];
  const toleratedGuests = () => [...(lists().possiblyHarmedGuests ?? []), ...runningElsewhere()];
  const found: HarmedGuest[] = [];
  return {
    lists,
    async store(change) {
      const before = new Set(toleratedGuests().map(({ vmid }) => vmid));
      await store(change);
      found.push(...toleratedGuests().filter(({ vmid }) => !before.has(vmid)));
    },
    describeNewHarm() {
      const [movedGuests, otherGuests] = partition(found, (each) => harmStateOf(each) === 'RunsElsewhere');
      const texts = present([...movedGuests.map(describeNewlyHarmed), describePossiblyHarmed(otherGuests)]);
      return texts.length === 0 ? undefined : texts.join(' ');
    },
    sightings,
    sightingOf: (guest) => sightingIn(sightings, guest),
    harmWait(select = openHarm) {
      const guests = select(lists());
      return guests.length === 0 ? undefined : harmWait(guests, acceptCommand(args, guests));
    },
  };
}

export function acceptCommand(args: readonly string[], guests: readonly HarmedGuest[]): string {
  return `${balanceCommand(args)} --accept-harm ${newestHarmTime(guests)}`;
}

/** Returns `cslb balance` with these arguments, but without secrets. */
export function balanceCommand(args: readonly string[]): string {
  return ['cslb balance', ...withoutSecrets(args, CONNECTION_OPTIONS).map(shellQuote)].join(' ');
}
