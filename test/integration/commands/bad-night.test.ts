// @extended: It reboots nodes.

import { join } from 'node:path';
import { expect } from 'chai';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { guestsOn, harmWorlds } from '../../support/maintenance/harm-world.ts';
import { nodes, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { ACCEPTED_DOWNTIME, loggedSteps, patchNightLabs } from '../../support/maintenance/patch-night-lab.ts';
import { standaloneCommand } from '../../support/maintenance/standalone-command.ts';

const SKEWED = ordinaryCluster(guestsOn(vm, [4], { memory: '12Gi', demand: { cpu: 0.8, memory: '10Gi' } }));
const NIGHT = ['reboot', 'pve2', '--yes', ...ACCEPTED_DOWNTIME];

describe('On a bad patch night,', function () {
  this.timeout(300_000);
  const open = patchNightLabs();
  const labs = liveLabs();
  const openWithOperator = harmWorlds();

  it('cslb reboot continues with a failed node that has been back for less than five minutes', async () => {
    const { cslb, control, clock, down, hurryWhile } = await open();
    control.failBoot('pve2');
    hurryWhile(() => down().includes(103));
    const failed = await cslb(NIGHT);
    expect([failed.code, failed.text.includes('it does not respond')], failed.text).to.deep.equal([3, true]);
    hurryWhile(() => false);
    control.setNodeOnline('pve2');
    await clock.advance(180_000);
    const { code, text } = await cslb(NIGHT);
    expect([code, down()], text).to.deep.equal([0, []]);
  });

  it('cslb reboot names the guest that is down, and says to run it again, if the network stays away', async () => {
    const { cslb, control, down, hurryWhile } = await open();
    hurryWhile(() => down().includes(103));
    const { code, text } = await cslb(NIGHT, {
      stopsWhen() {
        const effect = { kind: 'answer', status: 503, reason: 'unavailable', body: undefined } as const;
        if (down().includes(103)) control.addFault({ matches: { path: /./ }, times: 1_000, effect });
        return false;
      },
    });
    expect(code, text).to.equal(1);
    expect(text).to.include('until you run this command again. These guests may stay down until then: 103');
  });

  it('cslb balance on another machine migrates nothing at a gate, and balances again once the lock is old', async () => {
    const { cslb, cluster, clock, steps, folder } = await open(SKEWED);
    await cslb(['reboot', 'pve3', '--yes', ...steps.flags], { stopsWhen: () => steps.takeRuns().length > 0 });
    const balance = () => cslb(`balance --strategy Optimize --state ${join(folder, 'timer.json')}`);
    const migrations = () => cluster.tasks().filter(({ type }) => type === 'qmigrate');
    const { code, text } = await balance();
    expect([code, migrations()], text).to.deep.equal([0, []]);
    expect(text).to.include('works on pve3');
    await clock.advance(3_600_000);
    await balance();
    expect(migrations()).not.to.deep.equal([]);
  });

  it('cslb balance prints no plan and no verdict beside cslb reboot, and exits with 0', async () => {
    const { cslb, steps, folder } = await open(SKEWED);
    await cslb(['reboot', 'pve3', '--yes', ...steps.flags], { stopsWhen: () => steps.takeRuns().length > 0 });
    const balance = (flags: string) => cslb(`balance --state ${join(folder, 'timer.json')} ${flags}`.trim());
    for (const [flags, why] of [
      ['', 'works on pve3. The policy migrates nothing until that is done.'],
      ['--dry-run', 'not judged during the maintenance of pve3'],
    ] as const) {
      const { code, text } = await balance(flags);
      expect(code, text).to.equal(0);
      expect(text).to.include(why).and.not.to.include('mbalance');
    }
    expect(await balance('--quiet')).to.include({ code: 0, stdout: '', stderr: '' });
    const report = JSON.parse((await balance('--output json')).stdout);
    expect(report).to.deep.include({ good: true, found: 'Undecided', plan: null, migrations: [] });
  });

  it("an operator's policy migrates nothing while cslb reboot waits at a gate", async () => {
    const world = await openWithOperator(SKEWED, { suspend: true, nodes: ['pve1'], onlyIf: 'Always' });
    await world.minutes(1);
    const cslb = standaloneCommand(world.simulator, labs.folder, world.pass);
    const steps = loggedSteps(labs.folder);
    const hasMigrated = () => world.simulator.cluster.tasks().some(({ type }) => type === 'qmigrate');
    await cslb(['reboot', 'pve3', '--yes', ...steps.flags], { stopsWhen: () => steps.takeRuns().length > 0 });
    world.balance({ interval: '5m', stabilization: { window: '0s' } });
    expect(await world.minutes(20, hasMigrated)).to.equal(false);
    expect(await world.minutes(30, hasMigrated)).to.equal(true);
  });

  it('the preview for two nodes without a QDevice does not offer to accept the risk', async () => {
    const { cslb } = await open(ordinaryCluster([vm(100, 'pve1', 1)], { nodes: nodes(2, 16, '64Gi') }));
    const { code, text } = await cslb('reboot --dry-run');
    expect(code, text).to.equal(3);
    expect(text).to.include('add a QDevice').and.not.include('accept the risk');
  });
});
