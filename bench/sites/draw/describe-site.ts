import { present } from '../../../src/lib/text/listing.ts';
import { MINUTE_MS } from '../../../test/support/soak/sites/calendar.ts';
import { BACKUP_TIME, type DrawnSite, type SiteCache, type SiteHa, type Work } from './site.ts';

/** Lists a site's traits in one line. */
export function describeSite(site: DrawnSite): string {
  const { largestDiskGiB, linkGbit, limitMiB } = site.hardware;
  const { hasTinyGuests, hasUnsizedDisks, replicas, startedGuests, failingMigration } = site.quirks;
  const leadMinutes = (BACKUP_TIME - site.workTime) / MINUTE_MS;
  return present([
    describeWork(site.work),
    site.strategy,
    site.windowHours !== undefined && `window ${site.windowHours}h`,
    site.hasSecondDay && 'two days',
    site.evenCpuShare !== undefined && `even at ${Math.round(100 * site.evenCpuShare)}%`,
    site.shortage !== 'none' && `short of ${site.shortage}`,
    site.saturation !== undefined && `saturated (${site.saturation})`,
    site.ha && describeHa(site.ha),
    site.cache && describeCache(site.cache),
    site.load,
    `noise ${Math.round(100 * site.cpuNoise)}%`,
    `load average x${site.loadPerBusyCpu}`,
    site.backups === 'no' ? 'no job' : `${site.backups} job at +${leadMinutes}m`,
    site.containerShare > 0 && (site.restartsContainers ? 'CTs restart' : 'CTs stay'),
    largestDiskGiB === undefined
      ? 'shared disks'
      : `disks to ${largestDiskGiB}Gi ${site.copiesDisks ? 'move' : 'stay'}`,
    `${linkGbit}GbE`,
    limitMiB !== undefined && `bwlimit ${limitMiB}Mi`,
    site.refusedPath !== undefined && `no ${site.refusedPath}`,
    hasTinyGuests && 'tiny guests',
    hasUnsizedDisks && 'unsized disks',
    replicas !== undefined && `${replicas} replicas`,
    startedGuests !== undefined && `${startedGuests} just started`,
    failingMigration !== undefined && `a migration fails ${failingMigration}`,
  ]).join(', ');
}

function describeCache({ version, isCapped, isStated }: SiteCache): string {
  return `${isCapped ? 'capped' : 'uncapped'} ZFS cache on ${version}${isStated ? ' (stated)' : ''}`;
}

function describeHa({
  version,
  rules,
  hasFailback,
  shutdownPolicy,
  shutsGuestsDown,
  isTight,
}: SiteHa): string {
  return present([
    `HA ${version} with ${rules} rules`,
    hasFailback ? 'failback' : 'no failback',
    `shutdown_policy=${shutdownPolicy}`,
    shutsGuestsDown && 'HA guests may go down',
    isTight === true && 'tight',
  ]).join(', ');
}

function describeWork(work: Work): string {
  switch (work.kind) {
    case 'Automatic':
      return 'Automatic';
    case 'Approve':
      return `Approve after ${work.approvalMinutes}m`;
    case 'Timer':
      return `cslb balance every ${work.periodMinutes}m, strategy in ${work.strategyIn}`;
    case 'Drain':
    case 'Reboot': {
      const action = work.runner === 'command' ? `cslb ${work.kind.toLowerCase()}` : work.kind;
      return `${action} ${work.nodes.length === 1 ? work.nodes[0] : 'all'}${work.returnsGuests ? ' and return' : ''}`;
    }
  }
}
