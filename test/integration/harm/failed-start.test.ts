// @extended: It runs many variants on the simulator.

import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { STOPPED } from '../../../src/api/resource.ts';
import { objectKey } from '../../../src/kubernetes/client/kubernetes-object.ts';
import { clusterGauges } from '../../../src/operator/metrics/status-gauges.ts';
import { badBootSites } from '../../support/maintenance/bad-boot-site.ts';
import { container, HA, nodes, ON_ZFS, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const RESTART = { migration: { containers: 'Restart' } };
const DAY_MINUTES = 24 * 60;

describe('a policy whose container does not start on its target', () => {
  const open = badBootSites();
  const VMS = [4, 2, 3].flatMap((length, at) =>
    Array.from({ length }, (_, n) => vm(110 + 100 * at + n, `pve${at + 1}`, 4, { cpus: 4 })),
  );
  const SPEC = { exclusions: { vmids: [110, 111, 112, 113] }, ...RESTART };

  async function failOnce(traits: Partial<GuestDocument> = {}) {
    const busy = container(101, 'pve1', 12, { demand: { cpu: 0.5, memory: '7Gi' }, ...traits });
    const site = await open([busy, ...VMS], { nodes: nodes(3, 8, '36Gi') });
    site.control.failStarts('pve2', { vmid: 101 });
    site.operate(SPEC);
    await site.until(() => site.failedStarts(101) > 0);
    return site;
  }
  type Site = Awaited<ReturnType<typeof failOnce>>;

  async function expectReliefWithoutTarget(site: Site) {
    expect(site.down()).to.deep.equal([]);
    const count = site.migrations.length;
    for (const vmid of [310, 311, 312]) site.control.setDemand(vmid, { cpu: 4 });
    await site.pass(30);
    const moves = site.migrations.slice(count).map(({ source, target }) => `${source}>${target}`);
    expect(new Set(moves)).to.deep.equal(new Set(['pve3>pve1']));
    expect(site.ready()).to.contain('pve2 receives no guests for up to a day, because container 101');
    expect(site.warnings('GuestHarmed').at(-1)).to.contain(
      'Look for the cause on pve2. That node receives no',
    );
  }

  for (const [mover, traits] of [
    ['the operator', {}],
    ['HA', HA],
  ] as const)
    it(`relieves another node once ${mover} has moved the container, and sends that target no guest${searchUnless(mover === 'the operator')}`, async () => {
      const site = await failOnce(traits);
      await site.pass(15);
      await expectReliefWithoutTarget(site);
    });

  it("relieves another node once the container's owner has moved and started it @search", async () => {
    const site = await failOnce();
    site.edit({ suspend: true });
    await site.pass(2);
    site.control.bulkMigrate('pve2', [101], 'pve1');
    await site.pass(1);
    site.control.actAsUser(101, 'start');
    site.edit({ suspend: false });
    await site.pass(12);
    await expectReliefWithoutTarget(site);
  });

  it('keeps guests off the target if the owner reboots the container, and uses that node again after a day', async () => {
    const site = await failOnce(HA);
    await site.pass(15);
    site.control.actAsUser(101, 'reboot');
    await site.pass(10);
    await expectReliefWithoutTarget(site);
    site.control.allowStarts('pve2');
    await site.passWithoutOperator(DAY_MINUTES);
    await site.pass(30);
    expect(site.migrations.at(-1)?.target).to.equal('pve2');
  });

  it('keeps the target open if the owner migrates the container to a third node days later', async () => {
    const site = await failOnce();
    await site.pass(15);
    await site.passWithoutOperator(2 * DAY_MINUTES);
    await site.pass(5);
    site.control.bulkMigrate('pve1', [101], 'pve3');
    await site.pass(20);
    expect([site.nodeOf(101), site.down()]).to.deep.equal(['pve3', []]);
    expect(site.ready()).to.contain('tolerance').and.not.contain('pve2 receives no guests');
  });

  it('names the target in Ready and in the gauge until that node has booted again', async () => {
    const site = await failOnce();
    function samples() {
      const { clusters = () => [], bootTimeOf } = site.operators.at(-1)?.current() ?? {};
      const gauge = clusterGauges(bootTimeOf).pve_cslb_cluster_node_failed_start;
      return clusters().map((each) => gauge?.read(each.status ?? {}, site.clock, objectKey(each)))[0];
    }
    site.control.reboot('pve3');
    await site.pass(15);
    expect(site.ready()).to.contain('pve2 receives no guests');
    expect(samples()).to.deep.equal([{ labels: { node: 'pve2' }, value: 1 }]);
    site.control.reboot('pve2');
    await site.pass(30);
    expect(site.ready()).not.to.contain('pve2 receives no guests');
    expect(samples()).to.deep.equal([]);
  });

  for (const [event, endDistrust] of [
    ['the target has rebooted', (site: Site) => site.control.reboot('pve2')],
    ['a day has passed', (site: Site) => site.passWithoutOperator(DAY_MINUTES)],
  ] as const)
    it(`stalls a drain of the container's node only until ${event}${searchUnless(event === 'the target has rebooted')}`, async () => {
      const site = await failOnce();
      await site.pass(15);
      site.control.allowStarts('pve2');
      site.edit({ mode: 'DryRun' });
      site.addMaintenance({ action: 'Drain', nodes: ['pve1'], ...RESTART });
      await site.pass(15);
      expect(site.condition('Stalled')?.message).to.contain('Look for the cause on pve2.');
      await endDistrust(site);
      await site.pass(15);
      expect(site.condition('Stalled')?.reason).not.to.equal('GuestHarmed');
      expect(site.harmed()).to.deep.equal([]);
    });

  it('stops all work if the target crashes, although HA runs the container elsewhere', async () => {
    const site = await failOnce(HA);
    site.control.panic('pve2');
    await site.pass(20);
    expect(site.down()).not.to.include(101);
    expect(site.ready()).to.contain(
      'Until this is resolved, the balancer starts no migration or node reboot.',
    );
  });
});

describe('a rolling reboot whose container has gone back to another node', () => {
  const open = badBootSites();

  it('reboots no further node, even days later', async () => {
    const site = await open([container(101, 'pve1', 2), vm(201, 'pve2', 4), vm(301, 'pve3', 8)]);
    site.control.addBootFault({ node: 'pve1', failContainerStarts: true });
    site.maintain({ action: 'Reboot', nodes: ['*'], onlyIf: 'Always', ...RESTART });
    await site.until(() => site.failedStarts(101) > 0);
    await site.pass(15);
    expect(site.condition('Stalled')?.message).to.contain('Until this is resolved, this maintenance waits.');
    expect(site.maintenance().node).to.equal(undefined);
    await site.passWithoutOperator(2 * DAY_MINUTES);
    await site.pass(15);
    expect(site.condition('Stalled')).to.include({ reason: 'GuestHarmed' });
    site.accept();
    await site.pass(5);
    expect(site.condition('Stalled')).to.include({ reason: 'NodeDegraded' });
    expect([site.rebooted(), site.down(), site.failedStarts(101)]).to.deep.equal([['pve1'], [], 1]);
  });
});

describe('a maintenance whose container has gone back to the node that it drains', () => {
  const open = badBootSites();

  async function stall(spec: object) {
    const site = await open([container(101, 'pve1', 2), vm(201, 'pve2', 4), vm(301, 'pve3', 12)]);
    site.control.failStarts('pve2');
    site.maintain({ ...spec, ...RESTART });
    await site.until(() => site.failedStarts(101) > 0);
    await site.pass(5);
    site.control.allowStarts('pve2');
    return site;
  }

  for (const [kind, spec] of [
    ['drain', { action: 'Drain', nodes: ['pve1'] }],
    ['rolling reboot', { action: 'Reboot', nodes: ['*'], onlyIf: 'Always' }],
  ] as const)
    it(`stalls a ${kind} until the harm is accepted, despite a reboot of the container and two days${searchUnless(kind === 'drain')}`, async () => {
      const site = await stall(spec);
      const state = () => [site.condition('Stalled')?.reason, site.migrations.length, site.rebooted()];
      site.control.actAsUser(101, 'reboot');
      await site.pass(15);
      expect(state()).to.deep.equal(['GuestHarmed', 2, []]);
      await site.passWithoutOperator(2 * DAY_MINUTES);
      await site.pass(10);
      expect(state()).to.deep.equal(['GuestHarmed', 2, []]);
      site.accept();
      await site.until(() => site.nodeOf(101) !== 'pve1');
    });

  it("does not say that the container runs once its owner's migration has left it down", async () => {
    const site = await stall({ action: 'Drain', nodes: ['pve1'] });
    await site.pass(15);
    site.control.failStarts('pve3');
    site.control.bulkMigrate('pve1', [101], 'pve3');
    await site.pass(15);
    expect(site.down()).to.deep.equal([101]);
    expect(site.condition('Stalled')?.message).to.contain('It is now on pve3.').and.not.contain('runs on');
  });
});

describe('a container whose way back Proxmox refuses', () => {
  const open = badBootSites();

  it('is listed with the version that its old node needs, and never with that migration as advice', async () => {
    const hosts = nodes(3, 16, '64Gi').map((host, at) => ({ ...host, version: at === 0 ? '9.2' : '9.3' }));
    const site = await open([container(101, 'pve1', 2), vm(301, 'pve3', 8)], { nodes: hosts });
    site.control.failStarts('pve2');
    site.maintain({ action: 'Drain', nodes: ['pve1'], ...RESTART });
    await site.pass(10);
    for (const outlook of ['if Proxmox allows that within three hours', 'Find and fix the cause, then run']) {
      expect(site.condition('Stalled')?.message)
        .to.match(/does not let it go back to pve1: .*upgrade its packages .*9\.2\.33/)
        .and.contain(outlook)
        .and.not.contain('pct migrate');
      await site.passWithoutOperator(180);
      await site.pass(2);
    }
    await site.control.updateNode('pve1', '9.3');
    await site.pass(10);
    expect(site.condition('Stalled')?.message)
      .to.contain('run `pct migrate 101 pve1` on pve2')
      .and.not.contain('upgrade its packages');
    expect(site.maintenance().history).to.have.lengthOf(1);
  });

  it('is listed with the error of its failed migration back', async () => {
    const site = await open([container(101, 'pve1', 2), vm(301, 'pve3', 8)]);
    site.control.failStarts('pve2');
    site.maintain({ action: 'Drain', nodes: ['pve1'], ...RESTART });
    await site.until(() => site.failedStarts(101) > 0);
    site.control.failNextMigration(101, 'migration aborted');
    await site.pass(5);
    expect(site.condition('Stalled')?.message)
      .to.contain('does not let it go back to pve1: ')
      .and.not.contain('pct migrate');
  });
});

describe("a guest that does not start in its node's first five minutes", () => {
  const open = badBootSites();

  async function failAfterBoot(make: typeof vm) {
    const site = await open([make(101, 'pve1', 2, ON_ZFS), vm(201, 'pve2', 4)]);
    site.control.addBootFault({ node: 'pve1', failStarts: true });
    site.maintain({ action: 'Reboot', nodes: ['pve1'], onlyIf: 'Always', guestsThatCannotMove: 'Shutdown' });
    await site.until(() => site.failedStarts(101) > 0);
    await site.pass(0.2);
    site.control.repairNode('pve1');
    return site;
  }

  for (const type of ['qmrestore', 'qmrollback', 'vzrestore', 'vzrollback'])
    it(`stays stopped after its owner's task ${type}${searchUnless(type === 'qmrestore' || type === 'vzrollback')}`, async () => {
      const site = await failAfterBoot(type.startsWith('qm') ? vm : container);
      site.control.runTask({ node: 'pve1', type, id: '101', user: 'root@pam', durationMs: 20_000 });
      await site.pass(15);
      expect([site.down(), site.harmed()]).to.deep.equal([[101], []]);
    });

  it('stays stopped and is reported during an emergency stop, and starts once that ends', async () => {
    const site = await failAfterBoot(container);
    site.change({}, { [STOPPED]: 'now' });
    await site.pass(8);
    expect([site.down(), site.harmed().map(({ vmid }) => vmid)]).to.deep.equal([[101], [101]]);
    site.change({}, {});
    await site.complete();
    expect(site.down()).to.deep.equal([]);
  });

  it('is started again if it is a container whose stop Proxmox has refused without a task', async () => {
    const site = await failAfterBoot(container);
    expect(() => site.control.actAsUser(101, 'stop')).to.throw('CT 101 not running');
    await site.pass(2);
    expect(site.down()).to.deep.equal([]);
  });
});
