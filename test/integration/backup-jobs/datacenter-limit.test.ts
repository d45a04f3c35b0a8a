// @extended

import { expect } from 'chai';
import { backupSites, localDisk, vmsOn } from '../../support/closed-loop/backup-site.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { container, ordinaryCluster } from '../../support/maintenance/ordinary-clusters.ts';

describe("the datacenter's bwlimit", () => {
  const sites = backupSites();
  const labs = liveLabs();
  const guests = vmsOn([6, 3, 1], localDisk(32));

  it('makes a VM wait for a backup job that only the limited copy would meet', async () => {
    const site = await sites(guests, {
      options: { bwlimit: 'migration=51200' },
      minutesBefore: 10,
      savingMinutes: 0.3,
    });
    site.operate({ migration: { localDisks: true } });
    await site.pass(17);
    expect(site.failedBackups()).to.deep.equal([]);
    expect(site.migrations).not.to.be.empty;
  });

  for (const [bwlimit, minutesBefore, waits] of [
    ['default=51200', 12, true],
    ['default=512000,migration=51200', 12, true],
    ['default=51200,migration=0', 12, false],
    ['restore=1024,move=1024', 12, false],
    ['migration=1024000', 8, true],
  ] as const) {
    it(`${bwlimit} ${waits ? 'holds up' : 'allows'} a copy of 32 GiB, ${minutesBefore} minutes before a job`, async () => {
      const site = await sites(guests, { options: { bwlimit }, minutesBefore });
      site.operate({ migration: { localDisks: true } });
      await site.pass(0.5);
      expect(site.migrations).to.have.length(waits ? 0 : 1);
    });
  }

  for (const flags of [[], ['--anonymise']]) {
    it(`gives a container's downtime in the plan of cslb ${['snapshot', ...flags].join(' ')}`, async () => {
      const { users: _, ...scenario } = ordinaryCluster([container(100, 'pve1', 2, localDisk(30))], {
        options: { bwlimit: 'default=10240' },
      });
      const { env } = await labs.start(scenario);
      const spec = `{clusterRef: {name: lab}, mode: DryRun, strategy: Optimize,
        migration: {containers: Restart, localDisks: true}, placement: {drainNodes: [pve1]}}`;
      const policy = labs.save(
        'policy.yaml',
        `{apiVersion: pve-cslb.io/v1alpha1, kind: BalancePolicy, metadata: {name: lab}, spec: ${spec}}`,
      );
      const snapshot = await runCslb(['snapshot', '--policy', policy, ...flags], { env });
      const plan = await runCslb([
        'plan',
        '--snapshot',
        labs.save('lab.json', snapshot.stdout),
        '-o',
        'json',
      ]);
      expect(plan.stdout, snapshot.stderr + plan.stderr).to.include('an expected downtime of about 52m');
    });
  }
});
