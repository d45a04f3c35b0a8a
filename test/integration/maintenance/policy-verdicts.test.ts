// @extended: It reboots nodes.
import { expect } from 'chai';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { approvalState } from '../../../src/presentation/readiness.ts';
import type { StoredPolicy } from '../../../src/resources/kinds.ts';
import { fullVm, judgedSites } from '../../support/maintenance/judged-reboots.ts';
import { ON_ZFS } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

/** Returns VMs of these sizes in GiB, with one list for each node. */
const vmsOf = (...sizes: readonly (readonly number[])[]) =>
  sizes.flatMap((list, node) =>
    list.map((size, at) => fullVm(100 * (node + 1) + at, `pve${node + 1}`, size)),
  );
/** Two nodes are nearly full once they have the guests of pve1. */
const EVEN = vmsOf([4, 4, 4, 4, 3], [6, 6, 7], [6, 6, 5]);
/** pve1 has no guests, so its reboot changes no plan. */
const UNEVEN = vmsOf([], [4, 4, 4, 4, 4], [4]);
const NIGHTLY = { windows: [{ schedule: '0 22 * * *', duration: '2h' }] };
const WITHHELD = 'The load is not judged during the maintenance of pve1. The result follows afterwards.';

describe('a policy beside a maintenance', function () {
  this.timeout(300_000);
  const startSite = judgedSites();

  for (const [kind, spec, reason] of [
    ['an automatic policy', {}, 'NodeMaintenance'],
    ['a policy of Optimize', { strategy: 'Optimize' }, 'NodeMaintenance'],
    ['a dry run', { mode: 'DryRun' }, 'DryRun'],
    ['a policy in mode Approve', { mode: 'Approve' }, 'NodeMaintenance'],
    ['a policy whose window is closed', { mode: 'Approve', ...NIGHTLY }, 'OutsideWindow'],
    ['a suspended policy', { suspend: true }, 'Suspended'],
  ] as const) {
    it(`passes no verdict during a reboot if it is ${kind}, and announces its result once afterwards${searchUnless(reason !== 'NodeMaintenance' || kind === 'an automatic policy')}`, async () => {
      const site = await startSite(EVEN, spec);
      const decisions = reason === 'Suspended' ? ['Normal Suspended'] : [];
      expect(site.newEvents()).to.deep.equal([...decisions, 'Normal Balanced']);
      site.begin({ afterwards: 'Return' });
      await site.until(() => site.balanced()?.status !== 'True');
      await site.until(() => {
        if (site.maintenance().node === undefined) return true;
        const ready = findCondition(site.status().conditions, 'Ready');
        expect(site.balanced()).to.include({
          status: 'Unknown',
          reason: 'NodeMaintenance',
          message: WITHHELD,
        });
        expect(ready).to.include({ status: 'True', reason });
        expect(ready?.message)
          .to.include(
            reason === 'NodeMaintenance'
              ? 'works on pve1. The policy migrates nothing until that is done.'
              : WITHHELD,
          )
          .and.not.to.match(/imbalance|memory|approval/i);
        expect(site.newEvents()).to.deep.equal([]);
        return false;
      });
      await site.pass(20);
      expect([site.balanced()?.status, site.newEvents()]).to.deep.equal(['True', ['Normal Balanced']]);
    });
  }

  it('reports lost failover capacity without a remedy while a node is emptied for its reboot', async () => {
    const site = await startSite(EVEN, { placement: { failures: 1 } });
    const survives = () => findCondition(site.status().conditions, 'SurvivesNodeLoss');
    expect(survives()?.status).to.equal('True');
    site.begin({ gates: ['BeforeReboot'] });
    await site.pass(30);
    expect(survives()?.status).to.equal('False');
    expect(survives()?.message)
      .to.match(/^If pve\d is lost, .* That may end with the maintenance of pve1\.$/)
      .and.not.include('To fix it');
  });

  it('names the remedy for lost failover capacity once a node merely stays drained', async () => {
    const site = await startSite(EVEN, { placement: { failures: 1 } });
    site.begin({ action: 'Drain', onlyIf: undefined });
    await site.complete();
    await site.pass(10);
    expect(findCondition(site.status().conditions, 'SurvivesNodeLoss')?.message)
      .to.include('To fix it')
      .and.not.include('may end');
  });

  it('keeps its plan during a reboot, and announces it once afterwards, although it is the same', async () => {
    const site = await startSite(UNEVEN, { mode: 'DryRun', exclusions: { nodes: ['pve1'] } });
    const planned = () => site.status().plan?.migrations.map(({ vmid, target }) => [vmid, target]);
    const before = planned();
    expect(site.newEvents()).to.deep.equal(['Normal Planned']);
    site.begin();
    await site.until(() => site.balanced()?.reason === 'NodeMaintenance');
    expect(planned()).to.deep.equal(before);
    await site.complete();
    await site.pass(20);
    expect([planned(), site.newEvents()]).to.deep.equal([before, ['Normal Planned']]);
  });

  it('runs a plan after the reboot that was approved during it', async () => {
    const site = await startSite(UNEVEN, { mode: 'Approve', exclusions: { nodes: ['pve1'] } });
    const id = site.status().plan?.id ?? '';
    site.begin();
    await site.until(() => site.balanced()?.reason === 'NodeMaintenance');
    site.annotate({ 'pve-cslb.io/approve': id });
    await site.complete();
    await site.pass(10);
    expect(site.status().lastHandledApproval).to.equal(id);
    expect(site.migrations[0]).to.include({ source: 'pve2', target: 'pve3' });
  });

  it('lets no view ask for an approval during a reboot, although its closed window allows an early one', async () => {
    const site = await startSite(UNEVEN, { mode: 'Approve', exclusions: { nodes: ['pve1'] }, ...NIGHTLY });
    const shown = () => site.api.all<StoredPolicy>('BalancePolicy').map(approvalState);
    expect(shown()).to.deep.equal(['Awaited']);
    site.begin();
    await site.until(() => site.balanced()?.reason === 'NodeMaintenance');
    expect(shown()).to.deep.equal([undefined]);
    await site.complete();
    await site.pass(2);
    expect(shown()).to.deep.equal(['Awaited']);
  });

  it('judges the other nodes again once a node merely stays drained', async () => {
    const site = await startSite(vmsOf([2], [4, 4, 4, 4, 4], [2]), { mode: 'DryRun' });
    site.newEvents();
    site.begin({ action: 'Drain', onlyIf: undefined });
    await site.complete();
    await site.pass(10);
    expect(site.balanced()).to.include({ status: 'False', reason: 'Imbalanced' });
    expect(site.newEvents()).to.deep.equal(['Normal Planned']);
  });

  it('judges the load while a guest that cannot move blocks the maintenance', async () => {
    const site = await startSite([...EVEN, fullVm(110, 'pve1', 1, ON_ZFS)]);
    site.begin({ action: 'Drain', onlyIf: undefined, nodes: ['pve1'] });
    await site.pass(60);
    expect(site.condition('Ready')?.reason).to.equal('GuestsLeft');
    expect(site.balanced()?.status).not.to.equal('Unknown');
  });

  it('stays Ready and keeps evaluating without a verdict while a reboot waits at a gate for hours', async () => {
    const site = await startSite(EVEN);
    site.newEvents();
    site.begin({ gates: ['BeforeReboot'], timeouts: { gate: '168h' } });
    await site.pass(180);
    const { conditions, lastEvaluationTime = '' } = site.status();
    expect(site.maintenance().gate?.name).to.equal('BeforeReboot');
    expect(Object.fromEntries((conditions ?? []).map(({ type, status }) => [type, status]))).to.deep.equal({
      Ready: 'True',
      Balanced: 'Unknown',
      DataComplete: 'True',
    });
    expect(site.clock.now() - Date.parse(lastEvaluationTime)).to.be.below(6 * 60_000);
    expect(site.newEvents()).to.deep.equal([]);
  });
});
