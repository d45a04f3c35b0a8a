// @extended: It is slow.
import { expect } from 'chai';
import type { Condition } from '../../../../src/api/generated/condition.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import { viewCluster } from '../../../../src/presentation/view-cluster.ts';
import type { StoredPolicy } from '../../../../src/resources/kinds.ts';
import { runKubectlCslb } from '../../../support/commands/run-kubectl-cslb.ts';
import { type PolicyServer, startPolicyServer } from '../../../support/kubernetes/policy-server.ts';
import {
  clusterWith,
  drainingMaintenance,
  leaseRenewed,
  stalledConditions,
  threeNodes,
} from '../../../support/policies/cluster-states.ts';
import { demoMaintenance, demoPolicy } from '../../../support/policies/demo-policy.ts';

const TIME = '2026-01-08T00:00:00Z';
const clock = { ...systemClock, now: () => Date.parse(TIME) };

function policyWith(changes: Partial<Condition>, nextEvaluationTime = TIME): StoredPolicy {
  const condition = {
    type: 'SurvivesNodeLoss',
    status: 'True',
    reason: 'Any',
    message: 'The verdict.',
    observedGeneration: 1,
    lastTransitionTime: TIME,
  } as const;
  const policy = demoPolicy({ nextEvaluationTime, conditions: [{ ...condition, ...changes }] });
  return { ...policy, spec: { ...policy.spec, placement: { ...policy.spec.placement, failures: 1 } } };
}

describe('kubectl cslb check', () => {
  let server: PolicyServer;
  beforeEach(async () => {
    server = await startPolicyServer();
  });
  afterEach(() => server.close());

  for (const [what, policy, code, says] of [
    ['a True condition', policyWith({}), 0, /^Yes: the verdict\.\n$/],
    ['a False condition', policyWith({ status: 'False' }), 3, /^No: the verdict/],
    ['an Unknown condition', policyWith({ status: 'Unknown' }), 1, /^Unknown: the verdict/],
    [
      'a condition about an older spec',
      policyWith({ observedGeneration: 0 }),
      1,
      /^Unknown: .*not evaluated/,
    ],
    [
      'an operator that has stopped',
      policyWith({}, '2026-01-07T00:00:00Z'),
      1,
      /^Unknown: an evaluation is overdue/,
    ],
    ['a policy without failures', demoPolicy({}), 1, /^Unknown: .*set spec\.placement\.failures/],
  ] as const) {
    it(`exits with ${code} for ${what}`, async () => {
      server.put(policy);
      const run = await runKubectlCslb(server, ['check'], { clock });

      expect(run.stdout).to.match(says);
      expect(run.code).to.equal(code);
    });
  }

  it('reports what the web UI shows', async () => {
    const policy = policyWith({ status: 'False' });
    server.put(policy);
    const { stdout } = await runKubectlCslb(server, ['check', '-o', 'json'], { clock });

    expect(JSON.parse(stdout).policies[0]).to.include({ answer: 'no', message: 'The verdict.' });
    expect(viewCluster({ name: 'lab', policy, maintenances: [] }, clock.now()).failover).to.deep.equal({
      answer: 'No',
      message: 'The verdict.',
    });
  });

  for (const [reason, object] of [
    ['the operator is not running', leaseRenewed(600)],
    ['a node has gone down', clusterWith({ nodes: { total: 3, online: 2 } })],
    [
      'the PveCluster is not ready',
      clusterWith({ conditions: stalledConditions('NotQuorate', 'No quorum.') }),
    ],
    ['pve1 is in maintenance', drainingMaintenance()],
    ['pve2 is in maintenance', demoMaintenance({ nodes: [{ name: 'pve2', state: 'Failed', since: TIME }] })],
  ] as const) {
    it(`withdraws a yes, but not a no, if ${reason}`, async () => {
      server.put(policyWith({}), object);
      const run = await runKubectlCslb(server, ['check'], { clock });
      expect(run.stdout).to.include(`Unknown: ${reason}`);
      expect(run.code).to.equal(1);
      server.put(policyWith({ status: 'False' }));
      expect((await runKubectlCslb(server, ['check'], { clock })).code).to.equal(3);
    });
  }

  it('qualifies a yes if the Lease is unreadable, and withdraws it once an evaluation is overdue', async () => {
    server.put(policyWith({}), leaseRenewed(600));
    server.forbid(/leases/);
    const run = await runKubectlCslb(server, ['check'], { clock });
    expect(run.stdout).to.equal(
      'Yes: the verdict. It is unknown whether the operator is running, so this may be stale.\n',
    );
    expect(run.code).to.equal(0);
    server.put(policyWith({}, '2026-01-07T23:56:00Z'));
    expect((await runKubectlCslb(server, ['check'], { clock })).code).to.equal(1);
  });

  it("qualifies a node's yes in the web UI if the Lease is unknown", () => {
    const stored = policyWith({});
    const failover = { survives: 'True', message: 'All restart.' } as const;
    const nodes = threeNodes().map((node) => ({ ...node, failover }));
    const facts = {
      name: 'lab',
      policy: { ...stored, status: { ...stored.status, nodes } },
      maintenances: [],
    };
    const messages = (['Unknown', 'Live'] as const).map(
      (kind) => viewCluster({ ...facts, lease: { kind } }, clock.now()).nodes[0]?.failover?.message,
    );
    expect(messages).to.deep.equal([
      'All restart. It is unknown whether the operator is running, so this may be stale.',
      'All restart.',
    ]);
  });

  it('gives no yes if the maintenances are unreadable', async () => {
    server.put(policyWith({}));
    server.forbid(/nodemaintenances/);
    expect((await runKubectlCslb(server, ['check'], { clock })).stdout).to.match(
      /^Unknown: you may not list/,
    );
  });

  it('keeps a yes that allows for a node that is switched off for maintenance', async () => {
    const policy = policyWith({});
    server.put(
      { ...policy, status: { ...policy.status, nodes: threeNodes('pve3') } },
      demoMaintenance({ nodes: [{ name: 'pve3', state: 'Drained', since: TIME }] }),
    );
    expect((await runKubectlCslb(server, ['check'], { clock })).code).to.equal(0);
  });
});
