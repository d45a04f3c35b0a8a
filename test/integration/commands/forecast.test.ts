// @extended

import { expect } from 'chai';
import { openAdviceWorld } from '../../support/advice/advice-world.ts';
import { balancedClusters, MINUTE_MS } from '../../support/closed-loop/balanced-cluster.ts';
import { everydayCluster } from '../../support/closed-loop/everyday-cluster.ts';
import { siteOf, smallVms, waitingSites } from '../../support/closed-loop/waiting-site.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { proxmoxDocument } from '../../support/scenarios/proxmox-document.ts';

describe("the forecast of a dry run's later rounds", () => {
  const start = balancedClusters();
  const labs = liveLabs();
  const startSite = waitingSites();

  it('is marked in the table of the plugin, whose command why does not say that such a guest stays', async () => {
    const { nodes, guests = [], storages = [] } = siteOf([smallVms(13), smallVms(2), smallVms(2)]);
    const world = await openAdviceWorld({ ...proxmoxDocument('lab'), nodes, guests, storages });
    const printed = async (...args: string[]) =>
      (await world.kubectlCslb([...args, '--namespace', 'proxmox'])).stdout;
    try {
      await world.addPolicy({ mode: 'DryRun', strategy: 'Cslb' });
      world.startOperator();
      await world.pass(MINUTE_MS);

      expect(await printed('plan'))
        .to.match(/qemu\/101 .* Expected in a later plan\./)
        .and.not.match(/qemu\/100 .* Expected in a later plan\./);
      expect(await printed('why', '101'))
        .to.include('A later plan is expected to migrate guest 101')
        .and.not.include('stays');
      expect(JSON.stringify(world.api.all('GuestReport'))).to.match(/"vmid":101,[^}]*"Planned"/);
    } finally {
      await world.close();
    }
  });

  it('says that it leaves out unreadable guests, which do not fail --strict', async () => {
    const { nodes, guests = [], storages = [] } = siteOf([smallVms(9), smallVms(1), smallVms(1)]);
    const { env, simulator } = await labs.start({ nodes, guests, storages });
    simulator.control.addFault({
      matches: { path: /10[1-8]\/config$/ },
      times: 100,
      effect: { kind: 'nullData' },
    });
    const { stdout, code } = await runCslb(['plan', '--strict'], { env });

    expect(stdout).to.include('leaves out 8 guests that could not be read');
    expect(code).to.equal(0);
  });

  it('is cut to the limit of the status, which still has its length and its result', async () => {
    const tiny = Array.from({ length: 100 }, () => [0.5, 0.5, 0.1] as const);
    const { plan } = await startSite([tiny, [], []], { mode: 'DryRun', maxMigrations: 40, tolerance: '5%' });

    expect(plan()?.laterMigrations).to.have.length(25);
    expect(plan()?.laterPrediction?.migrationCount).to.equal(39);
  });

  it('names three quarters of the guests that then move within maxMigrations, on 24 drawn clusters @search', async function () {
    this.timeout(1_200_000);
    const isNamed: boolean[] = [];
    for (let seed = 1; seed <= 24; seed += 1) {
      const world = await start(everydayCluster(seed).scenario, { strategy: 'Cslb', mode: 'DryRun' });
      await world.pass(MINUTE_MS);
      const { migrations = [], laterMigrations = [] } = world.status().plan ?? {};
      const named = [...migrations, ...laterMigrations].map(({ vmid }) => vmid);
      world.edit({ spec: { strategy: 'Cslb', mode: 'Automatic' } });
      await world.pass(60 * MINUTE_MS);
      const moved = world.migrations().slice(0, world.policy().spec.maxMigrations);
      isNamed.push(...moved.map(({ vmid }) => named.includes(vmid)));
    }

    expect(isNamed.length).to.be.above(48);
    expect(isNamed.filter(Boolean).length / isNamed.length).to.be.at.least(0.75);
  });
});
