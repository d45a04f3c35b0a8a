import { drawQuirks, NO_QUIRKS } from './draw-quirks.ts';
import { drawTimes } from './draw-times.ts';
import { diceFor, type Lot, lotOf } from './lots.ts';
import {
  type DrawnSite,
  type Hardware,
  isMaintenance,
  nodeNames,
  type SiteCache,
  type SiteHa,
  type SiteSaturation,
  type Work,
} from './site.ts';

/** The seeds in this range draw a saturated node. */
const SATURATED_SEEDS = { first: 1_001, last: 2_000 };
/** The seeds in this range draw an even cluster. */
const EVEN_SEEDS = { first: 2_001, last: 3_000 };
/** The seeds in this range draw a cluster with Proxmox HA. */
const HA_SEEDS = { first: 3_001, last: 4_000 };
/** The seeds in this range draw nodes whose ZFS cache grows. */
const CACHE_SEEDS = { first: 4_001, last: 5_000 };
/** The seeds in this range draw a reboot in which the nodes have little room for the guests that HA moves. */
const TIGHT_HA_SEEDS = { first: 5_001, last: 6_000 };

/** The seeds of the committed results. */
export const SITE_SEEDS: readonly number[] = [
  ...Array.from({ length: 100 }, (_, position) => position + 1),
  ...Array.from({ length: 30 }, (_, position) => position + SATURATED_SEEDS.first),
  ...Array.from({ length: 20 }, (_, position) => position + EVEN_SEEDS.first),
  ...Array.from({ length: 20 }, (_, position) => position + HA_SEEDS.first),
  ...Array.from({ length: 10 }, (_, position) => position + CACHE_SEEDS.first),
  ...Array.from({ length: 10 }, (_, position) => position + TIGHT_HA_SEEDS.first),
];

/** Any five of those seeds in a row have every kind of saturation. */
const SATURATIONS: readonly SiteSaturation[] = ['heavy', 'heavy', 'unlimited CTs', 'I/O wait', 'wide guest'];

/** A seed's last digit chooses the work, so that any ten seeds in a row have every kind. */
const KINDS: readonly Work['kind'][] = [
  'Reboot',
  'Automatic',
  'Approve',
  'Timer',
  'Drain',
  'Reboot',
  'Automatic',
  'Approve',
  'Timer',
  'Reboot',
];

/** The work of a site with HA, and what decides who moves its HA guests. */
interface HaSituation extends Pick<SiteHa, 'hasFailback' | 'shutdownPolicy' | 'isTight'> {
  readonly kind: Work['kind'];
}

/** A seed's last digit chooses the situation. */
const HA_SITUATIONS: readonly HaSituation[] = [
  { kind: 'Reboot', hasFailback: true, shutdownPolicy: 'migrate' },
  { kind: 'Automatic', hasFailback: true, shutdownPolicy: 'conditional' },
  { kind: 'Approve', hasFailback: false, shutdownPolicy: 'migrate' },
  { kind: 'Reboot', hasFailback: true, shutdownPolicy: 'conditional' },
  { kind: 'Drain', hasFailback: false, shutdownPolicy: 'conditional' },
  { kind: 'Reboot', hasFailback: true, shutdownPolicy: 'migrate' },
  { kind: 'Reboot', hasFailback: false, shutdownPolicy: 'freeze' },
  { kind: 'Reboot', hasFailback: false, shutdownPolicy: 'failover' },
  { kind: 'Timer', hasFailback: false, shutdownPolicy: 'conditional' },
  { kind: 'Reboot', hasFailback: true, shutdownPolicy: 'migrate' },
];

/** With failback, only HA can move its guests, and it does so after the maintenance has moved the others. */
const TIGHT_HA_SITUATION: HaSituation = {
  kind: 'Reboot',
  hasFailback: true,
  shutdownPolicy: 'migrate',
  isTight: true,
};

/** The work of a site with a ZFS cache, and what its first node is short of. */
interface CacheSituation extends SiteCache, Pick<DrawnSite, 'strategy' | 'shortage'> {
  readonly kind: Work['kind'];
}

const ON_9 = { version: '9.2', isStated: false } as const;
const STATED_ON_8 = { version: '8.4', isStated: true } as const;
const UNSTATED_ON_8 = { version: '8.4', isStated: false } as const;

/** A seed's last digit chooses the situation. */
const CACHE_SITUATIONS: readonly CacheSituation[] = [
  { kind: 'Reboot', strategy: 'Cslb', shortage: 'none', isCapped: false, ...UNSTATED_ON_8 },
  { kind: 'Automatic', strategy: 'Cslb', shortage: 'none', isCapped: false, ...ON_9 },
  { kind: 'Automatic', strategy: 'Optimize', shortage: 'none', isCapped: false, ...ON_9 },
  { kind: 'Automatic', strategy: 'Cslb', shortage: 'memory', isCapped: true, ...ON_9 },
  { kind: 'Approve', strategy: 'Optimize', shortage: 'cpu', isCapped: true, ...ON_9 },
  { kind: 'Timer', strategy: 'Cslb', shortage: 'none', isCapped: false, ...ON_9 },
  { kind: 'Reboot', strategy: 'Cslb', shortage: 'none', isCapped: false, ...ON_9 },
  { kind: 'Automatic', strategy: 'Optimize', shortage: 'none', isCapped: false, ...STATED_ON_8 },
  { kind: 'Automatic', strategy: 'Cslb', shortage: 'memory', isCapped: true, ...UNSTATED_ON_8 },
  { kind: 'Reboot', strategy: 'Cslb', shortage: 'none', isCapped: true, ...STATED_ON_8 },
];

/** One site in eight refuses a request that the product can do without. */
const REFUSED_PATHS = ['/schedule-analyze', '/rrddata', ...Array<undefined>(14).fill(undefined)];

/** A drain cannot end unless every guest may move. A reboot shuts the other guests down, and balancing leaves them. */
const COPIES_DISKS: Readonly<Record<Work['kind'], readonly boolean[]>> = {
  Automatic: [true, true, true, true, false],
  Approve: [true, true, true, true, false],
  Timer: [true, true, true, true, false],
  Drain: [true],
  Reboot: [true, true, false],
};

/** A site without the traits that every kind of site draws alike. */
type NoiselessSite = Omit<DrawnSite, 'cpuNoise' | 'loadPerBusyCpu'>;

/** Draws a site. Most have three small, full nodes with containers and local disks. */
export function drawSite(seed: number): DrawnSite {
  const lot = lotOf(seed);
  return {
    ...drawKindOfSite(seed),
    cpuNoise: lot('noise', [0.1, 0.2, 0.3]),
    // This range is an assumption. Recorded nodes have 1.2 to 1.7, but all of them are nearly idle.
    loadPerBusyCpu: Math.round(diceFor(seed, 'load average').between(105, 170)) / 100,
  };
}

function drawKindOfSite(seed: number): NoiselessSite {
  const isAmong = ({ first, last }: typeof EVEN_SEEDS) => first <= seed && seed <= last;
  if (isAmong(EVEN_SEEDS)) return drawEvenSite(seed);
  if (isAmong(HA_SEEDS)) return drawHaSite(seed, HA_SITUATIONS[seed % HA_SITUATIONS.length] as HaSituation);
  if (isAmong(CACHE_SEEDS)) return drawCacheSite(seed);
  if (isAmong(TIGHT_HA_SEEDS)) return drawHaSite(seed, TIGHT_HA_SITUATION);
  return isAmong(SATURATED_SEEDS) ? drawSaturatedSite(seed) : drawOrdinarySite(seed);
}

/** Draws a site whose HA guests have a home node. Their disks are shared, or replicated to the other nodes. */
function drawHaSite(seed: number, { kind, ...situation }: HaSituation): NoiselessSite {
  const lot = lotOf(seed);
  const hardware = { ...drawHardware(lot), largestDiskGiB: lot('small disk', [undefined, undefined, 32]) };
  const work = drawWork(kind, hardware, lot);
  const copiesDisks = hardware.largestDiskGiB !== undefined;
  const windowHours = drawWindowHours(work, lot);
  const ha: SiteHa = {
    ...situation,
    version: lot('version', ['9.2', '9.2', '8.4']),
    rules: lot('HA rules', ['home', 'ranked', 'strict']),
    shutsGuestsDown: kind === 'Reboot' && lot('shuts HA guests down', [true, false]),
  };
  const timing = { seed, work, hardware, copiesDisks, windowHours, ha, hasSecondDay: false };
  return {
    ...timing,
    strategy: lot('strategy', ['Cslb', 'Cslb', 'Optimize']),
    containerShare: lot('containers', [0, 0.3, 0.3, 0.6]),
    restartsContainers: isMaintenance(work) || lot('restarts containers', [true, false]),
    shortage: isMaintenance(work) ? 'none' : lot('shortage', ['cpu', 'cpu', 'memory']),
    quirks: { ...NO_QUIRKS, replicas: copiesDisks ? 'working' : undefined },
    load: lot('load', ['steady', 'wavering']),
    backups: lot('backups', ['no', 'nightly']),
    refusedPath: undefined,
    ...drawTimes(timing),
  };
}

/** Draws a site whose guests are on local ZFS pools. The nightly backup and the copies of disks fill its caches. */
function drawCacheSite(seed: number): NoiselessSite {
  const lot = lotOf(seed);
  const { kind, strategy, shortage, ...cache } = CACHE_SITUATIONS[
    seed % CACHE_SITUATIONS.length
  ] as CacheSituation;
  const hardware = { ...drawHardware(lot), largestDiskGiB: 32 };
  const drawn = drawWork(kind, hardware, lot);
  // A rarer timer would miss the minutes in which the caches grow.
  const work = drawn.kind === 'Timer' ? { ...drawn, periodMinutes: 5 } : drawn;
  const timing = { seed, work, hardware, copiesDisks: true, windowHours: undefined, hasSecondDay: false };
  return {
    ...timing,
    strategy,
    shortage,
    cache,
    containerShare: lot('containers', [0, 0.3]),
    restartsContainers: true,
    quirks: NO_QUIRKS,
    load: 'steady',
    backups: 'nightly',
    refusedPath: undefined,
    ...drawTimes(timing),
  };
}

/** Draws a site whose guests may all move, although none needs to. */
function drawEvenSite(seed: number): NoiselessSite {
  const lot = lotOf(seed);
  const hardware = { ...drawHardware(lot), largestDiskGiB: lot('small disk', [undefined, 32]) };
  const work = drawWork(seed % 2 === 0 ? 'Automatic' : 'Approve', hardware, lot);
  const copiesDisks = hardware.largestDiskGiB !== undefined;
  const evenCpuShare = Math.round(diceFor(seed, 'even load').between(45, 65)) / 100;
  const timing = {
    seed,
    work,
    hardware,
    copiesDisks,
    evenCpuShare,
    windowHours: undefined,
    hasSecondDay: false,
  };
  return {
    ...timing,
    strategy: 'Cslb',
    containerShare: lot('containers', [0.3, 0.6]),
    restartsContainers: true,
    shortage: 'none',
    quirks: NO_QUIRKS,
    load: 'steady',
    backups: 'no',
    refusedPath: undefined,
    ...drawTimes(timing),
  };
}

/** Draws a site whose plans wait for an approval or a window, so that the size of one plan matters. */
function drawSaturatedSite(seed: number): NoiselessSite {
  const lot = lotOf(seed);
  const saturation = SATURATIONS[seed % SATURATIONS.length] ?? 'heavy';
  const hardware = { ...drawHardware(lot), largestDiskGiB: lot('small disk', [undefined, 32, 100]) };
  const work = drawWork(lot('work', ['Approve', 'Approve', 'Automatic']), hardware, lot);
  const windowHours = work.kind === 'Automatic' ? 1 : undefined;
  const copiesDisks = hardware.largestDiskGiB !== undefined;
  const hasBusyContainers = saturation === 'unlimited CTs';
  const timing = { seed, work, hardware, copiesDisks, windowHours, hasSecondDay: false };
  return {
    ...timing,
    strategy: saturation === 'heavy' ? lot('strategy', ['Cslb', 'Cslb', 'Optimize']) : 'Cslb',
    containerShare: hasBusyContainers ? 0.6 : lot('containers', [0, 0.3]),
    restartsContainers: hasBusyContainers || lot('restarts containers', [true, false]),
    shortage: 'cpu',
    saturation,
    quirks: NO_QUIRKS,
    load: lot('load', ['steady', 'steady', 'wavering']),
    backups: 'no',
    refusedPath: undefined,
    ...drawTimes(timing),
  };
}

function drawOrdinarySite(seed: number): NoiselessSite {
  const lot = lotOf(seed);
  const hardware = drawHardware(lot);
  const work = drawWork(KINDS[seed % KINDS.length] ?? 'Automatic', hardware, lot);
  const windowHours = drawWindowHours(work, lot);
  const copiesDisks = hardware.largestDiskGiB !== undefined && lot('copies disks', COPIES_DISKS[work.kind]);
  const planWaits = windowHours !== undefined && !isMaintenance(work);
  const strategy = lot('strategy', ['Cslb', 'Cslb', 'Optimize']);
  // A second day costs as much CPU time as ten sites, so only a few sites of the default strategy have one.
  const mayMove = copiesDisks || hardware.largestDiskGiB === undefined;
  const hasSecondDay = planWaits && mayMove && strategy === 'Cslb' && lot('second day', [true, false]);
  const timing = { seed, work, hardware, copiesDisks, windowHours, hasSecondDay };
  return {
    ...timing,
    strategy,
    containerShare: lot('containers', [0, 0.3, 0.3, 0.6]),
    restartsContainers: work.kind === 'Drain' || lot('restarts containers', [true, false]),
    quirks: drawQuirks(work, hardware, lot),
    shortage: isMaintenance(work) ? 'none' : lot('shortage', ['cpu', 'cpu', 'memory']),
    load: lot('load', [planWaits ? 'shifting' : 'steady', 'wavering', 'rising']),
    backups: lot('backups', [
      'no',
      'nightly',
      'nightly',
      'nightly',
      'nightly',
      'hourly',
      'hourly',
      'half-hourly',
    ]),
    refusedPath: lot('refused path', REFUSED_PATHS),
    ...drawTimes(timing),
  };
}

function drawHardware(lot: Lot): Hardware {
  const cpus = lot('node size', [8, 8, 12]);
  const largestDiskGiB = lot('disk', [undefined, 32, 100, 200, 500, 1_000, 1_000]);
  // Under the limit, a larger disk would take most of the night.
  const mayLimit = (largestDiskGiB ?? 0) <= 200;
  return {
    nodeCount: lot('nodes', [3, 3, 3, 3, 3, 4]),
    cpus,
    memoryGiB: 4 * cpus,
    largestDiskGiB,
    linkGbit: lot('link', [1, 1, 1, 10, 10]),
    limitMiB: mayLimit ? lot('bwlimit', [undefined, 50]) : undefined,
  };
}

function drawWindowHours(work: Work, lot: Lot): number | undefined {
  const isOperator = isMaintenance(work) ? work.runner === 'operator' : work.kind !== 'Timer';
  if (!isOperator || !lot('has window', [true, false, false])) return undefined;
  return lot('window', isMaintenance(work) ? [4, 8] : [1, 4]);
}

function drawWork(kind: Work['kind'], hardware: Hardware, lot: Lot): Work {
  const runner = lot('runner', ['operator', 'command']);
  switch (kind) {
    case 'Automatic':
      return { kind };
    case 'Approve':
      return { kind, approvalMinutes: lot('approver', [2, 15, 40]) };
    case 'Timer':
      return {
        kind,
        periodMinutes: lot('period', [15, 15, 60, 1_440]),
        strategyIn: lot('strategy in', ['policy', 'policy', 'policy', 'config']),
      };
    case 'Drain':
      return { kind, runner, nodes: ['pve1'], returnsGuests: false };
    case 'Reboot':
      return {
        kind,
        runner,
        nodes: lot('rebooted nodes', [['pve1'], ['pve1'], nodeNames(hardware)]),
        returnsGuests: lot('returns', [true, true, true, false]),
      };
  }
}
