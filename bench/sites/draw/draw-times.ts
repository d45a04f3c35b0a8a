import { DAY_MS } from '../../../src/lib/duration.ts';
import { MINUTE_MS } from '../../../test/support/soak/sites/calendar.ts';
import { diceFor, lotOf } from './lots.ts';
import { BACKUP_TIME, type DrawnSite, isMaintenance, LINK_MIB, type MaintenanceWork } from './site.ts';

type UntimedSite = Pick<
  DrawnSite,
  'seed' | 'work' | 'hardware' | 'copiesDisks' | 'windowHours' | 'hasSecondDay' | 'evenCpuShare' | 'ha'
>;

const BALANCING_MINUTES = 100;
/** A needless migration is rare, so an even site runs for longer. */
const EVEN_MINUTES = 240;
const MAINTENANCE_MINUTES = 600;
/** A site with HA has only small disks to copy. */
const HA_MAINTENANCE_MINUTES = 240;
/** Roughly how long a node without guests takes to reboot. */
const REBOOT_MINUTES = 6;
/** Roughly how long a node takes to move its other guests, to reboot and to pass its checks. */
const TURN_MINUTES = 30;

/** Times the work so that it meets the backup job. At a random time of day, hardly any work would. */
export function drawTimes(site: UntimedSite): Pick<DrawnSite, 'startTime' | 'workTime' | 'endTime'> {
  const { seed, work, windowHours } = site;
  const workTime = BACKUP_TIME - Math.round(drawLeadMinutes(site)) * MINUTE_MS;
  const windowWaitMinutes = windowHours === undefined ? 0 : lotOf(seed)('wait for window', [30, 120]);
  const waitMinutes = Math.max(windowWaitMinutes, work.kind === 'Approve' ? work.approvalMinutes : 0);
  return {
    startTime: workTime - waitMinutes * MINUTE_MS,
    workTime,
    endTime: workTime + scoredMinutes(site) * MINUTE_MS + (site.hasSecondDay ? DAY_MS : 0),
  };
}

/** Draws how long before the job the work begins. A timer's runs begin in the job's minute, or a period earlier. */
function drawLeadMinutes(site: UntimedSite): number {
  const { seed, work } = site;
  const lot = lotOf(seed);
  const { between } = diceFor(seed, 'lead');
  if (work.kind === 'Timer') return lot('lead', [0, Math.min(work.periodMinutes, 60)]);
  if (!isMaintenance(work)) return between(2, lot('lead', [12, 12, 45]));
  return between(1, REBOOT_MINUTES * work.nodes.length) + drawCopyLeadMinutes(site, work);
}

/** Lets the job come at about the end of the largest disk's copy on 1 GbE, on its way out or on its way home. */
function drawCopyLeadMinutes({ seed, hardware, copiesDisks }: UntimedSite, work: MaintenanceWork): number {
  if (!copiesDisks) return 0;
  const { largestDiskGiB = 0, limitMiB, linkGbit } = hardware;
  const copyMinutes = (linkMiB: number) => (largestDiskGiB * 1_024) / (limitMiB ?? linkMiB) / 60;
  const meetsWayHome = work.returnsGuests && lotOf(seed)('meets way home', [true, true, false]);
  const wayOutMinutes = meetsWayHome ? copyMinutes(LINK_MIB[linkGbit]) + TURN_MINUTES : 0;
  return wayOutMinutes + diceFor(seed, 'copy lead').between(0.7, 1.3) * copyMinutes(LINK_MIB[1]);
}

function scoredMinutes({ work, evenCpuShare, ha }: UntimedSite): number {
  if (evenCpuShare !== undefined) return EVEN_MINUTES;
  if (isMaintenance(work)) return ha ? HA_MAINTENANCE_MINUTES : MAINTENANCE_MINUTES;
  return BALANCING_MINUTES + (work.kind === 'Timer' ? work.periodMinutes : 0);
}
