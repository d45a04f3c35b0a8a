import { expect } from 'chai';
import { openPluginShell, type PluginShell } from '../support/commands/kubectl-plugin.ts';
import { skewedCluster } from '../support/lab/balance-scenario.ts';
import { type Lab, openLab } from '../support/lab/lab.ts';
import { balancePolicy, isObserved, type PolicySpec, stateOf } from '../support/lab/lab-objects.ts';
import { createGitOpsManager, FLUX } from '../support/third-party/gitops-manager.ts';

// The interval is so long that only a change can cause an evaluation.
describe('a person who works on a policy that Flux syncs', () => {
  let lab: Lab;
  let shell: PluginShell;

  before(async () => {
    lab = await openLab('stop');
    shell = await openPluginShell(lab.controlPlane.adminKubeconfig);
    lab.startOperator();
  });

  after(async () => {
    shell.close();
    await lab.close();
  });

  const kubectl = (words: string) => shell.run(`kubectl ${words} --namespace ${lab.namespace}`);
  const sync = (name: string, spec: PolicySpec, metadata: object = {}) =>
    createGitOpsManager(lab, FLUX).apply(
      balancePolicy({ ...lab.named(name), ...metadata }, { interval: '1h', ...spec }),
    );
  const policyThat = (name: string, ready: string) =>
    lab.policyWhen(name, `is ${ready}`, (policy) => stateOf(policy, 'Ready') === ready && isObserved(policy));

  it('keeps a stop through a sync that drops all annotations, and gets a migration right after resume', async () => {
    const cluster = await lab.addCluster('held', skewedCluster('held'));
    await sync('held', { mode: 'DryRun', suspend: false }, { annotations: { team: 'platform' } });
    await policyThat('held', 'True DryRun');
    expect(await kubectl('cslb stop --all')).to.include({ code: 0 });
    await sync('held', { suspend: false });
    const stopped = await policyThat('held', 'True Suspended');
    expect([stopped.spec.suspend, cluster.migrateRequests()]).to.deep.equal([false, 0]);
    expect(await kubectl('cslb resume held')).to.include({ code: 0 });
    await lab.policyWhen('held', 'migrates', () => cluster.migrateRequests() === 1);
  });

  it('does not resume a stopped policy that a later commit has suspended', async () => {
    await lab.addCluster('both', skewedCluster('both'));
    await sync('both', { mode: 'DryRun' });
    await kubectl('cslb suspend both');
    await sync('both', { mode: 'DryRun', suspend: true });
    expect(await kubectl('cslb resume both')).to.include({ code: 1 });
    await sync('both', { mode: 'DryRun' });
    await policyThat('both', 'True DryRun');
  });

  it('does not get the old result from kubectl wait for Balanced after a change', async () => {
    await lab.addCluster('wait', skewedCluster('wait'));
    await sync('wait', { mode: 'DryRun', tolerance: '100%' });
    const wait = (seconds: number) =>
      kubectl(`wait bpol/wait --for condition=Balanced --timeout ${seconds}s`);
    expect(await wait(300)).to.include({ code: 0 });
    await sync('wait', { mode: 'DryRun' });
    expect(await wait(1)).to.include({ code: 1 });
  });
});
