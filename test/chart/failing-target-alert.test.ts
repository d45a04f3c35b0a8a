// @extended: It runs Helm and promtool.
import { expect } from 'chai';
import { RETRY_NODES } from '../../src/api/resource.ts';
import { objectOf, renderChart } from '../support/chart/render-chart.ts';
import { conditionOf, history } from '../support/policies/policy-assertions.ts';
import { createPolicyWorld } from '../support/policies/policy-world.ts';
import { type ExpectedAlerts, expectAlerts, skipWithoutPromtool } from '../support/prometheus/promtool.ts';
import type { MetricsScrape } from '../support/prometheus/released-page.ts';
import { createScraper } from '../support/prometheus/world-scrape.ts';

const MINUTE_MS = 60_000;
const ALERT = 'PveCslbTargetFailing';
const MATCHERS = `alertname="${ALERT}",severity="warning",namespace="lab",policy="lab",node="pve2"`;

interface RuleGroup {
  readonly rules: readonly { readonly alert?: string }[];
}

/** Two nodes, where every migration to pve2 fails. Prometheus scrapes the operator once a minute. */
function failingSite() {
  const world = createPolicyWorld(2, 1);
  const { proxmox } = world;
  proxmox.aheadMs = 0;
  for (const vmid of [150, 151, 152, 153, 154]) proxmox.addGuest(vmid, 'pve1');
  for (const vmid of proxmox.guests.keys()) proxmox.course(vmid, { exitStatus: 'migration aborted' });
  world.apply('lab', { spec: { interval: '5m' } });
  const scrapeOperator = createScraper(world);
  const scrapes: MetricsScrape[] = [];
  const expected: ExpectedAlerts[] = [];
  let pod = 0;

  function record(scrape: MetricsScrape, alert?: 'Firing' | 'Silent'): void {
    if (alert)
      expected.push({ minute: scrapes.length, matchers: MATCHERS, count: Number(alert === 'Firing') });
    const ofPolicy = [...scrape].filter(([series]) => series.includes('policy="lab"'));
    scrapes.push(new Map(ofPolicy.map(([series, value]) => [series.replace('{', `{pod="${pod}",`), value])));
  }

  /** Lets time pass, and notes what the alert must do in each of these minutes. */
  async function pass(minutes: number, alert?: 'Firing' | 'Silent'): Promise<void> {
    for (let minute = 0; minute < minutes; minute++) {
      await world.run(MINUTE_MS);
      record(await scrapeOperator(), alert);
    }
  }

  return {
    world,
    pass,
    async until(count: number, outcome: string) {
      while (history(world).filter((entry) => entry.outcome === outcome).length < count) {
        expect(scrapes.length, `the minutes until ${outcome}`).to.be.below(240);
        await pass(1);
      }
    },
    /** Starts another pod, after some minutes without metrics. */
    async restart(minutes: number, alert: 'Firing' | 'Silent') {
      await world.clock.advance(minutes * MINUTE_MS);
      for (let minute = 0; minute < minutes; minute++) record(new Map(), alert);
      pod += 1;
      world.restart();
    },
    verify: (rules: unknown) => expectAlerts(rules, scrapes, expected),
  };
}

async function alertingSite() {
  const site = failingSite();
  await site.until(2, 'Failed');
  await site.pass(4);
  await site.pass(1, 'Firing');
  return site;
}

describe('the alert PveCslbTargetFailing, evaluated by promtool,', () => {
  let rules: unknown;

  before(async function () {
    skipWithoutPromtool(this);
    const values = { metrics: { prometheusRule: { enabled: true, renderMode: 'alwaysRender' } } };
    const { spec } = objectOf(await renderChart({ chart: 'pve-cslb-operator', values }), 'PrometheusRule');
    // promtool would evaluate every other alert in each minute too.
    const groups = (spec as { readonly groups: readonly RuleGroup[] }).groups.map((group) => ({
      ...group,
      rules: group.rules.filter(({ alert }) => alert === ALERT),
    }));
    rules = { groups };
  });

  for (const [duration, hours, tier] of [
    ['three hours', 3, ''],
    ['twelve hours', 12, ' @search'],
  ] as const) {
    it(`fires through ${duration} of failures and a restart, although the policy is Ready${tier}`, async () => {
      const site = await alertingSite();
      await site.pass((hours / 2) * 60, 'Firing');
      await site.restart(10, 'Firing');
      await site.pass((hours / 2) * 60, 'Firing');
      expect(conditionOf(site.world, 'Ready')).to.match(/^True/);
      await site.verify(rules);
    });
  }

  it('ignores a single failure', async () => {
    const site = failingSite();
    await site.until(1, 'Failed');
    site.world.apply('lab', { spec: { mode: 'DryRun' } });
    await site.pass(30, 'Silent');
    await site.verify(rules);
  });

  it('ends with a success, and does not return during a restart', async () => {
    const site = await alertingSite();
    const { proxmox } = site.world;
    for (const vmid of proxmox.guests.keys()) proxmox.course(vmid, {});
    await site.until(1, 'Succeeded');
    await site.pass(2, 'Silent');
    await site.restart(3, 'Silent');
    await site.pass(20, 'Silent');
    await site.verify(rules);
  });

  it('ends when a user retries the nodes', async () => {
    const site = await alertingSite();
    site.world.apply('lab', { annotations: { [RETRY_NODES]: 'now' } });
    await site.pass(5, 'Silent');
    await site.verify(rules);
  });

  it('ends a day after the last failure, even if the policy cannot be evaluated', async () => {
    const site = await alertingSite();
    site.world.removeCluster();
    await site.pass(24 * 60 - 10, 'Firing');
    await site.pass(5);
    await site.pass(5, 'Silent');
    await site.verify(rules);
  });
});
