import { expect } from 'chai';
import { createOperatorMetrics } from '../../../../src/operator/metrics/operator-metrics.ts';
import {
  type DocumentedMetric,
  documentedMetrics,
} from '../../../support/documentation/documented-metrics.ts';
import { createVirtualClock } from '../../../support/virtual-time/virtual-clock.ts';

const NAME = /^(pve_cslb|controller_runtime|workqueue|leader_election|rest_client|process)_[a-z_]+$/;

/** Returns the metrics that the operator actually registers. */
async function registered(): Promise<readonly DocumentedMetric[]> {
  const { registry } = createOperatorMetrics({
    version: '0',
    clock: createVirtualClock(),
    eventLoopLagMs: () => 0,
    lease: 'lease',
    apiServer: 'host',
    policies: () => [],
    clusters: () => [],
    maintenances: () => [],
  });
  const metrics = await registry.getMetricsAsJSON();
  return metrics.map(({ name, help, type }) => ({
    name,
    type: String(type),
    labels: labelNames(registry.getSingleMetric(name)).join(', '),

    meaning: help,
  }));
}

function labelNames(metric: unknown): readonly string[] {
  if (typeof metric !== 'object' || metric === null || !('labelNames' in metric)) return [];
  return Array.isArray(metric.labelNames) ? metric.labelNames.map(String) : [];
}

/** Derives the unit from the name's suffix, following the Prometheus convention. */
function unitOf(name: string): string {
  if (/_seconds(_total)?$/.test(name)) return 'seconds';
  if (/_bytes(_total)?$/.test(name)) return 'bytes';
  return name.endsWith('_ratio') ? 'ratio' : 'number';
}

const byName = (left: DocumentedMetric, right: DocumentedMetric) => left.name.localeCompare(right.name);

describe('docs/reference/metrics.md', () => {
  it('has every metric with type, labels and meaning, and no other', async () => {
    expect(documentedMetrics().toSorted(byName)).to.deep.equal((await registered()).toSorted(byName));
  });

  it('has readable names and descriptions', async () => {
    for (const { name, meaning, type } of await registered()) {
      const unit = unitOf(name);
      expect(name).to.match(NAME);
      expect(meaning, name).to.match(/^[A-Z].{20,}\.$/);
      if (unit !== 'number') expect(meaning, name).to.contain(unit);
      expect(name.endsWith('_total'), name).to.equal(type === 'counter');
    }
  });
});
