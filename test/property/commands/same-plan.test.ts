// @extended: It is slow.

import { join } from 'node:path';
import { expect } from 'chai';
import fc from 'fast-check';
import { standaloneContext } from '../../../src/commands/balance/run-balance.ts';
import { parsePolicy } from '../../../src/commands/files/policy-file.ts';
import { createRunRecord } from '../../../src/commands/state/run-record.ts';
import { silentLogger } from '../../../src/lib/logger.ts';
import { operatorPlanning } from '../../../src/migrations/plan/plan-migrations.ts';
import { createBlockingPlanner } from '../../../src/plan-worker/planner.ts';
import { evaluatePolicy } from '../../../src/policy/evaluation/evaluate-policy.ts';
import { createPolicyAnnouncer } from '../../../src/policy/policy-announcer.ts';
import { createProxmoxCluster } from '../../../src/proxmox/proxmox-cluster.ts';
import { recordedIo } from '../../support/commands/command-io.ts';
import { type LiveLab, liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { sampledRuns } from '../../support/properties/searches.ts';
import { testClient } from '../../support/proxmox-api/proxmox-client.ts';
import { OPERATOR_TOKEN } from '../../support/simulator/scenarios.ts';

const guests = fc
  .array(
    fc.record({
      type: fc.constantFrom('qemu' as const, 'qemu' as const, 'lxc' as const),
      node: fc.constantFrom('pve1', 'pve1', 'pve1', 'pve2', 'pve3'),
      gib: fc.integer({ min: 1, max: 5 }),
    }),
    { minLength: 7, maxLength: 11 },
  )
  .map((drawn) =>
    drawn.map(({ gib, ...guest }, position) => ({
      ...guest,
      vmid: 100 + position,
      cpus: 2,
      memory: '6Gi',
      // No two guests are alike, so that rounding cannot decide between equally good plans.
      demand: { cpu: 0.2 + 0.07 * position, memory: `${gib * 1024 + 37 * position}Mi` },
    })),
  );

const APART = { name: 'apart', type: 'AntiAffinity', guests: { vmids: [100, 101] } };

// Only the operator has a CPU history, so each strategy here is one that does not use it.
const specs = fc
  .tuple(
    fc.constantFrom(
      { strategy: 'Cslb' },
      { strategy: 'Optimize', load: { window: '15m' } },
      { strategy: 'Optimize', weights: { cpu: 0, memory: 1 } },
    ),
    fc.record(
      {
        tolerance: fc.constantFrom('5%', '15%', '100%'),
        maxMigrationsPerDay: fc.integer({ min: 1, max: 2 }),
        migration: fc.constant({ containers: 'Restart' }),
        placement: fc.constantFrom({ drainNodes: ['pve2'] }, { rules: [APART] }, { failures: 1 }),
      },
      { requiredKeys: [] },
    ),
  )
  .map(([strategy, fields]) => ({ clusterRef: { name: 'lab' }, mode: 'DryRun', ...strategy, ...fields }));

interface Move {
  readonly vmid: number;
  readonly target: string;
}

function movesOf(plan: { readonly migrations: readonly Move[] } | null | undefined): readonly string[] {
  return (plan?.migrations ?? []).map(({ vmid, target }) => `${vmid} to ${target}`);
}

/** Evaluates the policy as the operator does: with its load history, its cache of guests and its budget. */
async function operatorPlan({ simulator }: LiveLab, policy: string) {
  const { signal } = new AbortController();
  const credentials = { kind: 'Token', ...OPERATOR_TOKEN } as const;
  const proxmox = createProxmoxCluster(
    testClient([simulator.url], { credentials, caCertificates: simulator.caCertificate }),
  );
  try {
    const { identity } = await proxmox.probe(signal);
    const store = { name: 'status', read: async () => undefined, write: async () => undefined };
    const record = await createRunRecord({
      store,
      spec: parsePolicy('policy', policy, recordedIo()).spec,
      identity,
    });
    const announce = createPolicyAnnouncer(() => undefined, silentLogger);
    const { clock } = simulator;
    const context = standaloneContext({
      proxmox,
      identity,
      record,
      announce,
      clock,
      logger: silentLogger,
      signal,
    });
    await evaluatePolicy({ ...context, planning: operatorPlanning(context, createBlockingPlanner(), 'lab') });
    return record.status.plan;
  } finally {
    await proxmox.close();
  }
}

describe('one cluster and one policy', () => {
  const labs = liveLabs();

  it('give the same plan in `cslb plan`, `cslb balance --dry-run` and the operator @sampled', async () => {
    let migrations = 0;
    const property = fc.asyncProperty(guests, specs, async (drawn, spec) => {
      const lab = await labs.start({ guests: drawn });
      await lab.advance(600_000);
      const metadata = { name: 'lab' };
      const policy = JSON.stringify({
        apiVersion: 'pve-cslb.io/v1alpha1',
        kind: 'BalancePolicy',
        metadata,
        spec,
      });
      const file = labs.save('policy.json', policy);
      const snapshot = join(labs.folder, 'snapshot.json');
      const jsonOf = async (...args: readonly string[]) => {
        const options = { env: lab.env, clock: lab.clock() };
        return JSON.parse((await runCslb([...args, '--policy', file, '-o', 'json'], options)).stdout);
      };
      await runCslb(['snapshot', snapshot], { env: lab.env });
      const planned = movesOf(await jsonOf('plan', '--snapshot', snapshot));
      expect(movesOf((await jsonOf('balance', '--dry-run')).plan), 'cslb balance').to.deep.equal(planned);
      expect(movesOf(await operatorPlan(lab, policy)), 'the operator').to.deep.equal(planned);
      migrations += planned.length;
    });
    await fc.assert(property, { ...sampledRuns(15), endOnFailure: true });
    expect(migrations).to.be.above(0);
  });
});
