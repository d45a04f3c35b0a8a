// @extended: It reboots nodes.

import { join } from 'node:path';
import { expect } from 'chai';
import { guestsOn } from '../../support/maintenance/harm-world.ts';
import { nodes, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { ACCEPTED_DOWNTIME, patchNightLabs } from '../../support/maintenance/patch-night-lab.ts';

const NIGHT = ['reboot', 'pve2', '--yes', ...ACCEPTED_DOWNTIME];

describe('On a bad patch night,', function () {
  this.timeout(300_000);
  const open = patchNightLabs();

  it('cslb reboot continues with a failed node that has been back for less than five minutes', async () => {
    const { cslb, control, clock, down } = await open();
    control.failBoot('pve2');
    const failed = await cslb(NIGHT);
    expect([failed.code, failed.text.includes('it does not respond')], failed.text).to.deep.equal([3, true]);
    control.setNodeOnline('pve2');
    await clock.advance(180_000);
    const { code, text } = await cslb(NIGHT);
    expect([code, down()], text).to.deep.equal([0, []]);
  });

  it('cslb balance on another machine migrates nothing at a gate, and balances again once the lock is old', async () => {
    const busy = guestsOn(vm, [4], { memory: '12Gi', demand: { cpu: 0.8, memory: '10Gi' } });
    const { cslb, cluster, clock, steps, folder } = await open(ordinaryCluster(busy));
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

  it('the preview for two nodes without a QDevice does not offer to accept the risk', async () => {
    const { cslb } = await open(ordinaryCluster([vm(100, 'pve1', 1)], { nodes: nodes(2, 16, '64Gi') }));
    const { code, text } = await cslb('reboot --dry-run');
    expect(code, text).to.equal(3);
    expect(text).to.include('add a QDevice').and.not.include('accept the risk');
  });
});
