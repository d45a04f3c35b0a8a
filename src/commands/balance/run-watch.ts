import type { HarmedGuest } from '../../api/generated/pve-cluster.ts';
import type { StatusUpdate } from '../../api/status-store.ts';
import { shellQuote } from '../../lib/text/shell-quote.ts';
import { type GuestWatch, type Sightings, sightingIn } from '../../migrations/guest-watch.ts';
import { describeHarm, newestHarmTime } from '../../migrations/record/harm-messages.ts';
import { openHarm, type WatchRecord } from '../../migrations/record/watch-record.ts';
import { CONNECTION_OPTIONS } from '../connection/connection-options.ts';
import { withoutSecrets } from '../option-table.ts';

/** The watch of `cslb balance`, whose lists are in its state file. */
export interface RunWatch extends GuestWatch {
  readonly sightings: Sightings;
}

/** The lists of a state file. */
export interface WatchStore {
  lists(): WatchRecord;
  store(change: StatusUpdate<WatchRecord>): Promise<void>;
}

/** @param args The run's command line, which the command that accepts harm repeats. */
export function createRunWatch({ lists, store }: WatchStore, args: readonly string[]): RunWatch {
  const sightings: Sightings = new Map();
  return {
    lists,
    store,
    sightings,
    sightingOf: (guest) => sightingIn(sightings, guest),
    describeHarm() {
      const guests = openHarm(lists());
      return guests.length === 0 ? undefined : describeHarm(guests, acceptCommand(args, guests));
    },
  };
}

function acceptCommand(args: readonly string[], guests: readonly HarmedGuest[]): string {
  const kept = withoutSecrets(args, CONNECTION_OPTIONS);
  return ['cslb balance', ...kept.map(shellQuote), '--accept-harm', newestHarmTime(guests)].join(' ');
}
