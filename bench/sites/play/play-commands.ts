import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { API_VERSION } from '../../../src/api/resource.ts';
import { MINUTE_MS } from '../../../test/support/soak/sites/calendar.ts';
import type { DrawnSite, MaintenanceWork, TimerWork } from '../draw/site.ts';
import { runSiteCommand, type SiteCommandRun } from './site-command.ts';
import { maintenanceArguments, policyFields } from './site-specs.ts';
import type { SiteWorld } from './site-world.ts';
import type { WorkReport } from './work-report.ts';

const OTHER_STRATEGY = { Cslb: 'Optimize', Optimize: 'Cslb' } as const;

/** Runs a site without Kubernetes. Its files are in a temporary home directory. */
export async function playCommands(world: SiteWorld, work: TimerWork | MaintenanceWork): Promise<WorkReport> {
  const home = mkdtempSync(join(tmpdir(), 'cslb-site-'));
  try {
    const config = ['--config-file', writeConfiguration(home, world.site)];
    const run = (args: readonly string[]) => runSiteCommand(world, home, [...args, ...config]);
    const runs =
      work.kind === 'Timer'
        ? await runTimer(world, work, () => run(['balance', '--quiet']))
        : [await run(maintenanceArguments(world.site, work))];
    // Cron mails whatever a quiet run prints. A maintenance also writes its progress to stderr.
    const warning = work.kind === 'Timer' ? /\S/ : /warning/i;
    return {
      planIds: 0,
      stalls: runs.filter(({ hasFailed }) => hasFailed).length,
      warnings: runs.filter(({ stderr }) => warning.test(stderr)).length,
      errors: runs.flatMap(({ bugs }) => bugs),
    };
  } finally {
    rmSync(home, { recursive: true });
  }
}

/** Starts a run at each of the timer's times, unless the last run is still going on. */
async function runTimer(
  { site, clock, pass }: SiteWorld,
  { periodMinutes }: TimerWork,
  run: () => Promise<SiteCommandRun>,
): Promise<readonly SiteCommandRun[]> {
  const runs: SiteCommandRun[] = [];
  for (let time = site.startTime; time < site.endTime; time += periodMinutes * MINUTE_MS) {
    if (time < clock.now()) continue;
    await pass(time - clock.now());
    runs.push(await run());
  }
  await pass(Math.max(0, site.endTime - clock.now()));
  return runs;
}

/** Writes a policy and a configuration file that names it. Returns the configuration file's path. */
function writeConfiguration(home: string, site: DrawnSite): string {
  const { work, strategy } = site;
  const isOverridden = work.kind === 'Timer' && work.strategyIn === 'config';
  const spec = {
    clusterRef: { name: 'lab' },
    mode: 'Automatic',
    ...policyFields(site),
    strategy: isOverridden ? OTHER_STRATEGY[strategy] : strategy,
  };
  const policy = join(home, 'policy.yaml');
  writeFileSync(
    policy,
    stringify({ apiVersion: API_VERSION, kind: 'BalancePolicy', metadata: { name: 'lab' }, spec }),
  );
  const config = join(home, 'config.yaml');
  writeFileSync(config, stringify({ policy, ...(isOverridden && { strategy }) }));
  return config;
}
