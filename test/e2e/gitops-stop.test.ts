// @extended: It repeats with a real API server what quicker tests check.

import { expect } from 'chai';
import type { StoredMaintenance } from '../../src/resources/kinds.ts';
import { openPluginShell, type PluginShell } from '../support/commands/kubectl-plugin.ts';
import { skewedCluster } from '../support/lab/balance-scenario.ts';
import { type Lab, openLab } from '../support/lab/lab.ts';
import {
  balancePolicy,
  isObserved,
  nodeMaintenance,
  type PolicySpec,
  stateOf,
} from '../support/lab/lab-objects.ts';
import { waitFor } from '../support/processes/wait-for.ts';
import { searchUnless } from '../support/properties/searches.ts';
import { ARGO_CD, createGitOpsManager, FLUX } from '../support/third-party/gitops-manager.ts';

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

  it('does not resume a stopped policy that a later commit has suspended @search', async () => {
    await lab.addCluster('both', skewedCluster('both'));
    await sync('both', { mode: 'DryRun' });
    await kubectl('cslb suspend both');
    await sync('both', { mode: 'DryRun', suspend: true });
    expect(await kubectl('cslb resume both')).to.include({ code: 1 });
    await sync('both', { mode: 'DryRun' });
    await policyThat('both', 'True DryRun');
  });

  describe('and on a maintenance', () => {
    const manifest = (name: string, spec: object = {}) =>
      nodeMaintenance(lab.named(name), { clusterRef: { name: 'absent' }, ...spec });
    const read = async (name: string) =>
      JSON.parse(await lab.kubectl(['get', `nmaint/${name}`, '-o', 'json']));
    const maintenanceThat = (name: string, what: string, holds: (object: StoredMaintenance) => boolean) =>
      waitFor(`${name} ${what}`, () => read(name), holds);
    const seen = (name: string) => maintenanceThat(name, 'is seen', ({ status }) => status !== undefined);
    beforeEach(() => lab.kubectl(['delete', 'bpol,nmaint', '--all']));

    for (const tool of [FLUX, ARGO_CD]) {
      it(`cannot resume, even twice, what ${tool.fieldManager} has suspended during the stop${searchUnless(tool === FLUX)}`, async () => {
        const manager = createGitOpsManager(lab, tool);
        await manager.apply(manifest('once'));
        await seen('once');
        await kubectl('cslb stop --all');
        await manager.apply(manifest('once', { suspend: true }));
        for (const words of ['cslb resume --all', 'cslb resume --all', 'cslb resume --maintenance once']) {
          const { code, stdout } = await kubectl(words);
          expect([code, (await read('once')).spec.suspend], stdout).to.deep.equal([1, true]);
        }
        expect((await manager.apply(manifest('once'))).spec).to.include({ suspend: false });
        await maintenanceThat('once', 'is resumed', ({ status }) => status?.suspension === undefined);
      });
    }

    it('keeps the spec.suspend that a person has set before a stop, also after its end @search', async () => {
      await createGitOpsManager(lab, ARGO_CD).apply(manifest('own'));
      await seen('own');
      await lab.kubectl(['patch', 'nmaint/own', '--type=merge', '-p', '{"spec":{"suspend":true}}']);
      await kubectl('cslb stop --all');
      expect(await kubectl('cslb resume --all')).to.include({ code: 0 });
      expect((await read('own')).spec).to.include({ suspend: true });
    });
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
