import { expect } from 'chai';
import { POLICY_LABEL } from '../../../../src/api/resource.ts';
import { runKubectlCslb } from '../../../support/commands/run-kubectl-cslb.ts';
import { type PolicyServer, startPolicyServer } from '../../../support/kubernetes/policy-server.ts';
import { reportWith } from '../../../support/policies/cluster-states.ts';
import { demoPolicy } from '../../../support/policies/demo-policy.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';

describe('kubectl cslb why, for a guest that one of two policies excludes,', () => {
  let server: PolicyServer;
  beforeEach(async () => {
    server = await startPolicyServer();
    put('day', { exclusions: { vmids: [100] } }, 'Excluded');
  });
  afterEach(() => server.close());

  function put(name: string, spec: object, reason: string): void {
    const policy = demoPolicy({});
    const report = reportWith([{ vmid: 100, type: 'qemu', node: 'pve1', name: 'router', reason }]);
    server.put(
      { ...policy, metadata: { ...policy.metadata, name }, spec: policySpec({ mode: 'Automatic', ...spec }) },
      { ...report, policy: name, metadata: { ...report.metadata, name, labels: { [POLICY_LABEL]: name } } },
    );
  }

  const why = async (...args: readonly string[]) =>
    (await runKubectlCslb(server, ['why', '100', ...args])).stdout.replaceAll('\n', ' ');

  it('names the policy that may move the guest, whichever policy is selected', async () => {
    put('night', {}, 'NotNeeded');
    for (const args of [[], ['day'], ['night']])
      expect(await why(...args)).to.include("'night' may move what 'day' excludes (guest 100)");
  });

  it('warns about a guest of a drained node only if the guest itself is excluded too', async () => {
    put('night', { strategy: 'Optimize', placement: { drainNodes: ['pve1'] } }, 'NoRoom');
    put('day', { exclusions: { nodes: ['pve1'], vmids: [101] } }, 'NodeExcluded');
    expect(await why())
      .to.include('stays on pve1')
      .and.not.include('may move what');

    put('day', { exclusions: { nodes: ['pve1'], vmids: [100] } }, 'NodeExcluded');
    expect(await why()).to.include('may move what');
  });

  for (const [situation, spec, reason] of [
    ['excludes the guest by name', { exclusions: { names: ['router'] } }, 'Excluded'],
    ['is a dry run', { mode: 'DryRun' }, 'NotNeeded'],
    ['belongs to another cluster', { clusterRef: { name: 'east' } }, 'NotNeeded'],
  ] as const) {
    it(`does not warn if the other policy ${situation}`, async () => {
      put('night', spec, reason);
      expect(await why())
        .to.include('stays on pve1')
        .and.not.include('may move what');
    });
  }
});
