import { expect } from 'chai';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { StoredPolicy } from '../../../../src/resources/kinds.ts';
import { runKubectlCslb } from '../../../support/commands/run-kubectl-cslb.ts';
import { type PolicyServer, startPolicyServer } from '../../../support/kubernetes/policy-server.ts';
import { drainingMaintenance, NOW, policyWith } from '../../../support/policies/cluster-states.ts';

describe('kubectl cslb without --namespace', () => {
  let server: PolicyServer;
  beforeEach(async () => {
    server = await startPolicyServer();
  });
  afterEach(() => server.close());

  const run = (...args: readonly string[]) =>
    runKubectlCslb(server, args, { clock: { ...systemClock, now: () => NOW } });

  function policyIn(namespace: string, name = 'lab'): StoredPolicy {
    const policy = policyWith();
    return { ...policy, metadata: { ...policy.metadata, namespace, name } };
  }

  async function shown(...args: readonly string[]): Promise<readonly string[]> {
    const { policies } = JSON.parse((await run(...args, '--output', 'json')).stdout);
    return policies.map(({ namespace, name }: StoredPolicy['metadata']) => `${namespace}/${name}`);
  }

  it('finds the only policy in another namespace, and says where', async () => {
    server.put(policyIn('ops'));
    for (const command of ['status', 'plan', 'history', 'check', 'run'])
      expect(await shown(command), command).to.deep.equal(['ops/lab']);
    expect(await run('status')).to.include({ code: 0, stderr: 'Using namespace ops.\n' });
  });

  it('lists the policies of several namespaces and changes none, unless a name decides', async () => {
    server.put(policyIn('ops'), policyIn('test', 'spare'));
    expect(await run('run')).to.include({
      code: 2,
      stderr:
        'kubectl cslb: several namespaces have a BalancePolicy (ops/lab, test/spare): choose one with --namespace.\n',
    });
    expect(server.changes).to.deep.equal([]);
    expect(await shown('status', 'spare')).to.deep.equal(['test/spare']);
    expect(await shown('resume', '--all')).to.be.an('array');
  });

  it("keeps the context's namespace if that has a policy or a maintenance", async () => {
    server.put(policyIn('ops'), drainingMaintenance());
    expect(await shown('status')).to.deep.equal([]);
    server.put(policyIn('proxmox'));
    expect(await shown('status')).to.deep.equal(['proxmox/lab']);
  });

  it('looks no further than --namespace, or than the user may list', async () => {
    server.put(policyIn('ops'));
    const missing = "there is no BalancePolicy in namespace 'proxmox'";
    expect((await run('status', '--namespace', 'proxmox')).stderr).to.include(missing);
    server.forbid(/all$/);
    expect((await run('status')).stderr).to.include(missing);
  });
});
