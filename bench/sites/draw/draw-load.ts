import { MINUTE_MS } from '../../../test/support/soak/sites/calendar.ts';
import { diceFor } from './lots.ts';
import type { DrawnSite } from './site.ts';

export type Range = readonly [least: number, most: number];

/** How long the cluster runs before the product starts, so that the nodes have an hour of statistics. */
export const HISTORY_MS = 65 * MINUTE_MS;
/** The CPUs that a node uses without guests. */
export const HOST_CPUS = 0.2;
const STEP_MS = 5 * MINUTE_MS;
/** When the working day begins and ends, in hours after the opening of the night's window. */
const WORKING_HOURS: Range = [8, 16];

/** What the guests of a node want, as a share of its CPUs. */
const LEVELS = {
  idle: [0.05, 0.2],
  ordinary: [0.2, 0.5],
  busy: [0.75, 0.9],
  slight: [0.96, 1.05],
  overloaded: [1, 1.4],
  heavy: [1.4, 2.5],
} as const satisfies Record<string, Range>;

interface LoadedGuest {
  readonly vmid: number;
  /** The position of the node on which the guest starts. */
  readonly position: number;
  /** The guest's share of that node's load. */
  readonly share: number;
}

/** Draws the CPUs that a guest wants over time, from the start of the history. */
export function drawCpuSteps(site: DrawnSite, { vmid, position, share }: LoadedGuest) {
  const levelAt = withWorkingDay(drawNodeLoad(site, position), site, position);
  const { between } = diceFor(site.seed, `load of guest ${vmid}`);
  const firstTime = site.startTime - HISTORY_MS;
  return Array.from({ length: Math.ceil((site.endTime - firstTime) / STEP_MS) }, (_, step) => {
    const noise = site.load === 'wavering' ? between(0.65, 1.35) : 1;
    const value = site.hardware.cpus * levelAt(firstTime + step * STEP_MS) * share * noise;
    return { at: `${(step * STEP_MS) / MINUTE_MS}m`, value };
  }).filter(({ value }, step, all) => value !== all[step - 1]?.value);
}

type LevelAt = (time: number) => number;

/** Overloads the last node by day, so that its relief has to wait for a window in which the load has ended. */
function withWorkingDay(levelAt: LevelAt, site: DrawnSite, position: number): LevelAt {
  if (!site.hasSecondDay || position !== site.hardware.nodeCount - 1) return levelAt;
  const level = diceFor(site.seed, 'working day').between(...LEVELS.slight);
  const [first, last] = WORKING_HOURS;
  return (time) => {
    const hour = (time - site.workTime) / (60 * MINUTE_MS);
    return first <= hour && hour < last ? level : levelAt(time);
  };
}

/** Load rises soon after the work has begun, and shifts while a plan waits for its window. */
function drawNodeLoad(site: DrawnSite, position: number): LevelAt {
  const { between } = diceFor(site.seed, `load of node ${position}`);
  const { evenCpuShare } = site;
  if (evenCpuShare !== undefined) return () => evenCpuShare - HOST_CPUS / site.hardware.cpus;
  if (site.saturation !== undefined) {
    const saturated: Range = site.saturation === 'heavy' ? LEVELS.heavy : LEVELS.slight;
    // The other nodes have room for the first one's load.
    const other: Range = site.saturation === 'heavy' ? LEVELS.idle : LEVELS.ordinary;
    const level = between(...(position === 0 ? saturated : other)) - HOST_CPUS / site.hardware.cpus;
    return () => level;
  }
  const isLast = position === site.hardware.nodeCount - 1;
  const usualLevel = isLast ? LEVELS.idle : LEVELS.ordinary;
  const firstLevel: Range = position === 0 && site.shortage === 'cpu' ? LEVELS.overloaded : usualLevel;
  const before = between(...firstLevel);

  function changeTo(level: Range, changeTime: number) {
    const after = between(...level);
    return (time: number) => (time < changeTime ? before : after);
  }

  if (site.load === 'rising' && isLast)
    return changeTo(LEVELS.busy, site.workTime + between(1, 15) * MINUTE_MS);
  if (site.load === 'shifting' && position < 2)
    return changeTo(
      position === 0 ? LEVELS.ordinary : LEVELS.overloaded,
      site.startTime + between(15, 30) * MINUTE_MS,
    );
  return () => before;
}
