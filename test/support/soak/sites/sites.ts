import type { GuestDocument } from '../../../../simulator/scenario/guest-document.ts';
import type { Guest } from '../../../../simulator/world/guest.ts';
import { HA, ON_ZFS } from '../../maintenance/ordinary-clusters.ts';
import { type Calendar, type Chance, HOUR_MS, type Hours, MINUTE_MS, SECOND_MS } from './calendar.ts';
import type { SiteLife } from './site-life.ts';
import type { SiteSize } from './site-load.ts';

/** Healthy sites and their ordinary events. All rates are model-labelled guesses, which bench/README.md lists. */

export const SITE_NAMES = ['home', 'company', 'ci', 'vdi', 'hosting'] as const;
export type SiteName = (typeof SITE_NAMES)[number];

export interface Site {
  /** The size of the generated load. A trace file brings its own. */
  readonly size: SiteSize;
  readonly migrationBandwidth: string;
  /** The CPUs of each node, if the load's own do not suffice. */
  readonly nodeCpus?: number;
  /** Returns how a guest differs from a Linux VM on shared storage. */
  traitsOf(position: number, chance: Chance): Partial<GuestDocument>;
  schedule(stage: Stage): void;
}

export interface Stage {
  readonly calendar: Calendar;
  readonly life: SiteLife;
  readonly nodes: readonly string[];
  readonly guests: readonly Guest[];
}

const ALL_DAY: Hours = [0, 24];
const OFFICE_HOURS: Hours = [8, 18];
const NIGHT: Hours = [2, 6.5];
const SERVER_COUNT = 8;

function windows({ happens }: Chance): Partial<GuestDocument> {
  return { shutdown: '40s', boot: '1m', balloonDriver: happens(0.7) ? 'windows' : 'windows-without-service' };
}

const isWindows = ({ balloonDriver }: Guest) => balloonDriver.startsWith('windows');
const isLinux = (guest: Guest) => !isWindows(guest);

export const SITES: Readonly<Record<SiteName, Site>> = {
  home: {
    size: { nodes: 3, guests: 32, memoryLoad: 0.8 },
    migrationBandwidth: '110Mi',
    traitsOf(_, { happens }) {
      if (happens(0.6)) return { type: 'lxc', ...ON_ZFS };
      return happens(0.3) ? ON_ZFS : {};
    },
    schedule(stage) {
      const { calendar, life, guests, nodes } = stage;
      backUpNightly(stage, 2, 2 * MINUTE_MS, (node) => (node === nodes[1] ? 'stop' : 'snapshot'));
      letUsersStopGuests(stage, 15);
      rebootLinux(stage, 2, NIGHT);
      calendar.monthly(4, [17, 23], ({ pick, around }) =>
        life.powerOffFor(pick(guests), around(6 * HOUR_MS, 1.5)),
      );
      calendar.monthly(2, ALL_DAY, ({ between }) =>
        life.turnNodeOff(nodes.at(-1) ?? '', between(4, 48) * HOUR_MS),
      );
    },
  },
  company: {
    size: { nodes: 5, guests: 65, memoryLoad: 0.65 },
    migrationBandwidth: '1Gi',
    traitsOf: (_, chance) => ({
      ...(chance.happens(0.4) && windows(chance)),
      ...(chance.happens(0.7) && HA),
    }),
    schedule(stage) {
      const { calendar, life, guests, nodes } = stage;
      backUpNightly(stage, 22, 15 * MINUTE_MS);
      letUsersStopGuests(stage, 30);
      rebootLinux(stage, 1, NIGHT);
      rebootWindows(stage, [1, 5]);
      calendar.monthly(8, OFFICE_HOURS, ({ pick, around }) =>
        life.powerOffFor(pick(guests), around(HOUR_MS, 1.5)),
      );
      calendar.monthly(30, ALL_DAY, ({ pick, around }) =>
        life.sleep(pick(guests.filter(isWindows)), around(2 * HOUR_MS, 1)),
      );
      calendar.monthly(60, OFFICE_HOURS, ({ pick, around }) =>
        life.snapshot(pick(guests), around(20 * SECOND_MS, 1)),
      );
      calendar.monthly(12, OFFICE_HOURS, ({ pick }) => life.migrateByHand(pick(guests), pick(nodes)));
    },
  },
  ci: {
    size: { nodes: 3, guests: 32, memoryLoad: 0.6 },
    migrationBandwidth: '1Gi',
    nodeCpus: 24,
    traitsOf: () => ({}),
    schedule(stage) {
      const { calendar, life, nodes } = stage;
      const runJob = (chance: Chance) => life.runCiJob(chance.pick(nodes), chance);
      // Two jobs start per hour, and ten more in office hours.
      calendar.monthly(2 * 24 * 30, ALL_DAY, runJob);
      for (const day of calendar.workdays)
        for (let job = 0; job < 100; job += 1) calendar.during(day, OFFICE_HOURS, runJob);
      rebootLinux(stage, 1, NIGHT);
    },
  },
  vdi: {
    size: { nodes: 3, guests: 32, memoryLoad: 0.7 },
    migrationBandwidth: '1Gi',
    traitsOf: (position, chance) =>
      position < SERVER_COUNT ? {} : { ...windows(chance), status: 'stopped', config: { onboot: 0 } },
    schedule(stage) {
      const { calendar, life, guests } = stage;
      rebootWindows(stage, [9, 17]);
      for (const desktop of guests.filter(isWindows)) {
        const { happens } = calendar.newChance();
        const end = happens(0.6) ? life.powerOff : life.shutDown;
        for (const day of calendar.workdays.filter(() => happens(0.85))) {
          calendar.during(day, [7, 9.5], () => life.start(desktop));
          calendar.during(day, [15.5, 19], () => life.whenFree(desktop, () => end(desktop)));
        }
      }
    },
  },
  hosting: {
    size: { nodes: 5, guests: 100, memoryLoad: 0.7 },
    migrationBandwidth: '1Gi',
    traitsOf: () => ({}),
    schedule(stage) {
      const { calendar, life, guests } = stage;
      backUpNightly(stage, 1, 4 * MINUTE_MS);
      letUsersStopGuests(stage, guests.length);
      rebootLinux(stage, 2, ALL_DAY);
      for (const guest of guests) {
        calendar.monthly(0.3, ALL_DAY, ({ around }) => life.powerOffFor(guest, around(2 * HOUR_MS, 2)));
        calendar.monthly(0.1, ALL_DAY, ({ around }) => life.freeze(guest, around(3 * HOUR_MS, 1.5)));
      }
    },
  },
};

function backUpNightly(
  { calendar, life, nodes }: Stage,
  hour: number,
  perGuestMs: number,
  modeOn: (node: string) => 'snapshot' | 'stop' = () => 'snapshot',
): void {
  for (const day of calendar.days)
    for (const node of nodes)
      calendar.during(day, [hour, hour], () => life.backUp(node, perGuestMs, modeOn(node)));
}

function letUsersStopGuests({ calendar, life, guests }: Stage, perMonth: number): void {
  calendar.monthly(perMonth, [8, 22], (chance) => life.stopOrReboot(chance.pick(guests), chance));
}

function rebootLinux({ calendar, life, guests }: Stage, perGuestAndMonth: number, hours: Hours): void {
  for (const guest of guests.filter(isLinux))
    calendar.monthly(perGuestAndMonth, hours, ({ around }) =>
      life.rebootFromInside(guest, around(40 * SECOND_MS, 0.6)),
    );
}

function rebootWindows({ calendar, life, guests }: Stage, hours: Hours): void {
  for (const guest of guests.filter(isWindows))
    calendar.monthly(1.5, hours, ({ around }) => life.rebootFromInside(guest, around(3 * MINUTE_MS, 0.7)));
}
