import type { Trace } from '../../../../bench/time/trace.ts';
import type { KubernetesObject } from '../../../../src/kubernetes/client/kubernetes-object.ts';
import { DAY_MS } from '../../../../src/lib/duration.ts';
import { createRandom } from '../../../../src/lib/random.ts';
import type { StoredPolicy } from '../../../../src/resources/kinds.ts';
import { createFakeApiClient } from '../../kubernetes/fake-api-client.ts';
import { policySpec } from '../../policies/policy-spec.ts';
import { createVirtualClock } from '../../virtual-time/virtual-clock.ts';
import type { SoakStrategy } from '../soak-cluster.ts';
import { createCalendar, HOUR_MS, SECOND_MS } from './calendar.ts';
import { createSiteAlarms } from './site-alarms.ts';
import { createSiteLife } from './site-life.ts';
import { generateSiteLoad } from './site-load.ts';
import { scheduleKubernetesNoise, scheduleProxmoxNoise } from './site-noise.ts';
import { putSiteObjects, startSiteOperator } from './site-operator.ts';
import { siteScenario } from './site-scenario.ts';
import { SITES, type SiteName } from './sites.ts';
import { startSocketlessCluster } from './socketless-cluster.ts';

export interface SiteRun {
  readonly site: SiteName;
  readonly strategy: SoakStrategy;
  readonly days: number;
  readonly seed: number;
  /** A recorded load, in place of the generated one. */
  readonly trace?: Trace | undefined;
}

export type SiteOutcome = Awaited<ReturnType<typeof soakSite>>;

interface StoredEvent extends KubernetesObject {
  readonly type: string;
  readonly reason: string;
}

/** The operator starts on a Monday at midnight, after a day of load history. */
const START = Date.UTC(2026, 0, 5);
/** How often the alarms are checked, as Prometheus would scrape. */
const SCRAPE_MS = 30 * SECOND_MS;

/** Leaves the whole operator alone with a healthy site and a default policy, and counts what would need a person. */
export async function soakSite({ site: name, strategy, days, seed, trace }: SiteRun) {
  const site = SITES[name];
  const end = START + days * DAY_MS;
  const clock = createVirtualClock(START - DAY_MS);
  const calendarOf = (stream: number, schedule: Parameters<typeof createCalendar>[1]) =>
    createCalendar({ start: START, end, seed: 2 * seed + stream }, schedule);
  const inKubernetes = calendarOf(0, (time, action) => void clock.sleep(time - clock.now()).then(action));
  const load = trace ?? generateSiteLoad(site.size, days, seed);
  const proxmox = await startSocketlessCluster(
    siteScenario(site, load, days, inKubernetes.newChance()),
    clock,
  );
  const { cluster } = proxmox;
  const calendar = calendarOf(1, cluster.timeline.at);
  const happened = new Map<string, number>();
  site.schedule({
    calendar,
    life: createSiteLife(proxmox, (what) => happened.set(what, (happened.get(what) ?? 0) + 1)),
    nodes: [...cluster.nodes.keys()],
    guests: [...cluster.guests.values()].filter(({ template }) => !template),
  });
  scheduleProxmoxNoise(proxmox, calendar);
  await clock.advance(DAY_MS);

  const api = createFakeApiClient();
  putSiteObjects(api, proxmox, policySpec({ strategy }), START);
  const operator = startSiteOperator(api, proxmox, clock, createRandom(seed));
  scheduleKubernetesNoise(operator, api, inKubernetes, clock);

  const alarms = createSiteAlarms(api, clock);
  while (clock.now() < end || alarms.isUndecided()) {
    await clock.advance(SCRAPE_MS);
    proxmox.settle();
    alarms.check();
    api.calls.length = 0;
  }
  operator.kill();

  const { succeeded = 0, failed = 0 } = api.all<StoredPolicy>('BalancePolicy')[0]?.status?.totals ?? {};
  const warnings = api.all<StoredEvent>('Event').filter(({ type }) => type === 'Warning');
  return {
    ...alarms.found,
    ...{ happened, succeeded, failed },
    errors: operator.errors,
    /** The Warning Events by reason. */
    warnings: Map.groupBy(warnings, ({ reason }) => reason),
    requestsPerHour: Math.round(proxmox.requestCount() / ((clock.now() - START) / HOUR_MS)),
  };
}

/** Returns what must not happen at a healthy site. */
export function brokenPromises({ criticalAlerts, stallsForPerson, errors }: SiteOutcome): readonly string[] {
  return [
    ...criticalAlerts.map((cause) => `a critical alert fired: ${cause}`),
    ...stallsForPerson.map((cause) => `a stall needed a person: ${cause}`),
    ...errors.map((error) => `error in the log: ${error}`),
  ];
}
