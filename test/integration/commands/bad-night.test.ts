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
