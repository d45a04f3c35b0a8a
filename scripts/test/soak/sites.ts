import { readTrace } from '../../../bench/time/trace.ts';
import { brokenPromises, type SiteRun, soakSite } from '../../../test/support/soak/sites/site-soak.ts';
import type { SiteName } from '../../../test/support/soak/sites/sites.ts';

interface SiteOptions extends Pick<SiteRun, 'strategy' | 'days' | 'seed'> {
  readonly tracePath: string | undefined;
}

/** Leaves the operator alone at each site, and prints what it did. */
export async function soakSites(
  sites: readonly SiteName[],
  { tracePath, ...run }: SiteOptions,
): Promise<string | undefined> {
  const trace = tracePath === undefined ? undefined : readTrace(tracePath);
  const line = (count: number, what: string) => console.log(`${String(count).padStart(6)} ${what}`);
  let firstFailure: string | undefined;
  for (const site of sites) {
    const load = tracePath === undefined ? '' : ` --trace ${tracePath}`;
    const flags = `--site ${site} --days ${run.days} --seed ${run.seed} --strategy ${run.strategy}${load}`;
    console.log(`Soaking: ${flags}`);
    const outcome = await soakSite({ ...run, site, trace });
    for (const [what, count] of outcome.happened) line(count, what);
    line(outcome.succeeded, 'migrations of the operator succeeded');
    line(outcome.failed, 'failed');
    for (const [reason, events] of outcome.warnings) line(events.length, `Warning Events ${reason}`);
    line(outcome.stalls.length, 'stalls');
    line(outcome.stallsForPerson.length, 'of them needed a person');
    line(outcome.criticalAlerts.length, 'critical alerts');
    line(outcome.requestsPerHour, 'requests to Proxmox per hour');
    const broken = brokenPromises(outcome);
    for (const what of broken) console.error(`BROKEN: ${what}`);
    if (broken.length > 0) firstFailure ??= flags;
  }
  return firstFailure;
}
