// @extended: It is slow.
import { join } from 'node:path';
import { expect } from 'chai';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';

const SNAPSHOT = ['--snapshot', 'examples/snapshot.json'];
const policyText = (exclusions: object) =>
  JSON.stringify({
    apiVersion: 'pve-cslb.io/v1alpha1',
    kind: 'BalancePolicy',
    metadata: { name: 'lab' },
    spec: { clusterRef: { name: 'lab' }, exclusions },
  });

describe('variables without a configuration file', () => {
  const labs = liveLabs();

  async function start() {
    const { users: _, ...scenario } = ordinaryCluster([
      vm(100, 'pve1', 16),
      vm(101, 'pve1', 8),
      vm(102, 'pve1', 8),
    ]);
    const lab = await labs.start(scenario);
    return (args: readonly string[], variables: Readonly<Record<string, string>> = {}) =>
      runCslb(args, { env: { ...lab.env, ...variables }, clock: lab.clock() });
  }

  for (const args of [['plan'], ['drain', 'pve1', '--dry-run'], ['reboot', 'pve1', '--dry-run']]) {
    it(`exclude a guest in cslb ${args[0]}, directly or through CSLB_POLICY${args[0] === 'drain' ? ' @core' : ''}`, async () => {
      const run = await start();
      const policy = labs.save('policy.yaml', policyText({ vmids: [100] }));
      expect((await run(args)).stdout).to.not.match(/excluded/i);
      for (const variables of [{ CSLB_EXCLUDE_VMIDS: '100' }, { CSLB_POLICY: policy }]) {
        const { stdout, stderr } = await run(args, variables);
        expect(stdout).to.match(/excluded/i);
        expect(stderr).to.not.include('warning');
      }
    });
  }

  for (const args of [
    ['plan', '--strategy', 'Optimize'],
    ['place', '--memory', '16G', '--cpus', '2'],
    ['check'],
    ['drain', 'pve1', '--dry-run'],
    ['reboot', 'pve1', '--dry-run'],
  ]) {
    it(`change no answer of cslb ${args[0]} beside booted VMs, if they repeat a default`, async () => {
      const booted = { demand: { cpu: 0.1, memory: '4Gi' }, uptime: '2h' };
      const { users: _, ...scenario } = ordinaryCluster([
        ...[100, 101, 102, 103, 104].map((vmid) => vm(vmid, 'pve1', 8)),
        ...[200, 201].map((vmid) => vm(vmid, 'pve2', 30, booted)),
        vm(300, 'pve3', 20),
      ]);
      const { env, clock } = await labs.start(scenario);
      const plain = await runCslb(args, { env, clock: clock() });
      const { code, stdout } = await runCslb(args, {
        env: { ...env, CSLB_TOLERANCE: '0.2' },
        clock: clock(),
      });
      expect(plain).to.include({ code, stdout }).and.not.include({ code: 2 });
    });
  }

  it('are recorded in a snapshot, which has no policy if they describe none', async () => {
    const run = await start();
    const { policy } = JSON.parse((await run(['snapshot'], { CSLB_EXCLUDE_NODES: 'pve2' })).stdout);
    expect(policy.spec.exclusions.nodes).to.deep.equal(['pve2']);
    expect(JSON.parse((await run(['snapshot'], { CSLB_DRY_RUN: 'true' })).stdout)).to.not.have.property(
      'policy',
    );
  });

  it('are named in a warning beside --policy, which replaces them', async () => {
    const run = await start();
    const args = ['plan', '--policy', labs.save('policy.yaml', policyText({}))];
    const { stdout, stderr } = await run(args, { CSLB_EXCLUDE_VMIDS: '100' });
    expect(stderr).to.include('ignores CSLB_EXCLUDE_VMIDS beside --policy');
    expect(stdout).to.not.match(/excluded/i);
  });

  it('are named in a warning beside --snapshot, where an invalid value is no error', async () => {
    const env = { CSLB_EXCLUDE_VMIDS: 'router', CSLB_CONFIG_FILE: join(labs.folder, 'absent.yaml') };
    const { code, stderr } = await runCslb(['plan', ...SNAPSHOT], { env });
    expect(code).to.equal(0);
    expect(stderr)
      .to.include('ignores CSLB_EXCLUDE_VMIDS beside --snapshot')
      .and.include('ignores CSLB_CONFIG_FILE');
  });

  it('cause a warning if CSLB_DRY_RUN is set for a real drain', async () => {
    const run = await start();
    const variables = { CSLB_DRY_RUN: 'true' };
    expect((await run(['drain', 'pve3', '--dry-run'], variables)).stderr).to.not.include('CSLB_DRY_RUN');
    expect((await run(['drain', 'pve3', '--yes'], variables)).stderr).to.include('ignores CSLB_DRY_RUN');
  });

  for (const args of [
    ['plan', ...SNAPSHOT],
    ['check', ...SNAPSHOT],
    ['init', '127.0.0.1', '--dry-run'],
  ]) {
    it(`cause one warning in cslb ${args[0]} if a name is misspelled`, async () => {
      const { stderr } = await runCslb(args, { env: { HOME: labs.folder, CSLB_EXCLUDE_VMS: '100' } });
      expect(stderr.match(/CSLB_EXCLUDE_VMS /g)).to.have.lengthOf(1);
    });
  }
});
