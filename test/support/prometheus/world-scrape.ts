import { createOperatorMetrics } from '../../../src/operator/metrics/operator-metrics.ts';
import { parseSamples } from '../commands/scrape.ts';
import type { PolicyWorld } from '../policies/policy-world.ts';
import type { MetricsScrape } from './released-page.ts';

/** Returns what the leading operator serves at `/metrics` for a world's objects. */
export function scrapeWorld(world: PolicyWorld): Promise<MetricsScrape> {
  return createScraper(world)();
}

/** Returns a function that scrapes a world repeatedly, without registering the metrics each time. */
export function createScraper({ api, clock }: PolicyWorld): () => Promise<MetricsScrape> {
  const { registry, leader } = createOperatorMetrics({
    version: '0',
    clock,
    eventLoopLagMs: () => 0,
    lease: 'pve-cslb-operator',
    apiServer: 'host',
    policies: () => api.all('BalancePolicy'),
    clusters: () => api.all('PveCluster'),
    maintenances: () => api.all('NodeMaintenance'),
  });
  leader.leadershipChanged(true);
  return async () => parseSamples(await registry.metrics());
}
