import { expect } from 'chai';
import type { BalancePolicyStatus } from '../../../../src/api/generated/balance-policy.ts';
import type { Condition } from '../../../../src/api/generated/condition.ts';
import { createOperatorMetrics } from '../../../../src/operator/metrics/operator-metrics.ts';
import {
  BALANCE_POLICIES,
  PVE_CLUSTERS,
  type StoredCluster,
  type StoredPolicy,
} from '../../../../src/resources/kinds.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';
import { createVirtualClock } from '../../../support/virtual-time/virtual-clock.ts';

const TIME = '2026-01-01T00:00:00Z';
const CLUSTERS = 200;

function conditions(...types: readonly string[]): Condition[] {
  return types.map((type) => ({ type, status: 'True', reason: type, message: '', lastTransitionTime: TIME }));
}

const STATUS: BalancePolicyStatus = {
  lastEvaluationTime: TIME,
  imbalance: { value: '23.4%', tolerance: '20.0%', mean: '90.0', deviation: '21.1' },
  nodes: ['pve1', 'pve2', 'pve3', 'pve4'].map((name) => ({
    ...{ name, weight: 131, cpu: '63.2%', memory: '71.0%', guests: 7, role: 'Source' },
    ...{ cpuPressure: '0.0%', memoryPressure: '0.0%' },
  })),
  plan: {
    ...{ id: '1-abc', time: TIME, strategy: 'Cslb', predictedImbalance: '8.1%' },
    ...{ migrationCount: 2, migrations: [], blocked: [{ reason: 'Locked', count: 3, examples: [] }] },
  },
  conditions: conditions('Ready', 'Balanced', 'DataComplete'),
};

/** Bytes of `/metrics` for 200 clusters of 4 nodes, each with one endpoint and one policy with a plan. */
async function sizeWith(mode: string): Promise<number> {
  const names = Array.from({ length: CLUSTERS }, (_, index) => `lab-${index + 1}`);
  const metadata = (name: string) => ({ namespace: 'lab', name, uid: name, resourceVersion: '1' });
  const policies = names.map(
    (name) =>
      ({
        ...BALANCE_POLICIES,
        metadata: metadata(name),
        spec: policySpec({ mode }),
        status: STATUS,
      }) as StoredPolicy,
  );
  const probed = conditions('Ready', 'Reachable', 'Authorized', 'Quorate');
  const clusters = names.map(
    (name) =>
      ({
        ...PVE_CLUSTERS,
        metadata: metadata(name),
        spec: {},
        status: { conditions: probed },
      }) as unknown as StoredCluster,
  );
  const { registry, proxmoxClient } = createOperatorMetrics({
    ...{
      version: '0',
      clock: createVirtualClock(),
      eventLoopLagMs: () => 0,
      lease: 'lease',
      apiServer: 'host',
    },
    ...{ policies: () => policies, clusters: () => clusters, maintenances: () => [] },
  });
  for (const name of names) {
    const endpoint = `https://${name}.example:8006`;
    proxmoxClient.opened([endpoint]);
    proxmoxClient.requestEnded({ endpoint, method: 'GET', failure: undefined, milliseconds: 20 });
  }
  return Buffer.byteLength(await registry.metrics());
}

describe('the size of /metrics', () => {
  it('stays below 550 kB for 200 clusters', async () => {
    expect(await sizeWith('DryRun')).to.be.below(550_000);
  });

  it('stays below 660 kB when their policies may migrate', async () => {
    expect(await sizeWith('Automatic')).to.be.below(660_000);
  });
});
