// @extended: It is slow.
import { expect } from 'chai';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { balancePolicy } from '../../support/lab/lab-objects.ts';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import {
  container,
  HA,
  nodes,
  ON_ZFS,
  ordinaryCluster,
  vm,
} from '../../support/maintenance/ordinary-clusters.ts';
import { patchNightLabs } from '../../support/maintenance/patch-night-lab.ts';

const REBOOT = { action: 'Reboot', nodes: ['pve3'], onlyIf: 'Always', afterwards: 'Return' };
/** These VMs fill pve3 to 95%. */
const FULL_NODE = [0, 1, 2, 3, 4, 5].map((at) =>
  vm(300 + at, 'pve3', 10, { demand: { cpu: 0.1, memory: '9850Mi' } }),
);
const TOO_FULL = 'it would take pve3 above 92.0% of its memory, the limit for a target';
/** These containers use a sixth of pve3's memory, but their limits add up to 125% of it. */
const GENEROUS_LIMITS = [0, 1, 2, 3, 4].map((at) =>
  container(300 + at, 'pve3', 16, { demand: { cpu: 0.1, memory: '2Gi' } }),
);

const OWN_LIMIT = { placement: { overcommit: { memory: '99%' } } };

const using = (gibibytes: number) => ({ uptime: '900h', demand: { cpu: 0.1, memory: `${gibibytes}Gi` } });

describe('the preview of a reboot', function () {
  this.timeout(120_000);
  const labs = liveLabs();
  const openLab = patchNightLabs();
  const savePolicy = (spec: object) =>
    labs.save('policy.yaml', JSON.stringify(balancePolicy({ name: 'lab', namespace: 'lab' }, spec)));

  it("names a container's second outage, except with --no-return", async () => {
    const { cslb } = await openLab(ordinaryCluster([container(300, 'pve3', 2, ON_ZFS), vm(301, 'pve3', 2)]));
    const command = 'reboot pve3 --restart-containers --copy-local-disks --dry-run';
    expect((await cslb(command)).text)
      .to.include('down a second time when they return, for about as long: 300 ct-300.')
      .and.not.include('not return');
    expect((await cslb(`${command} --no-return`)).text).not.to.include('second time');
  });

  it('names the VM that a full node does not get back', async () => {
    const { cslb, nodeOf } = await openLab(ordinaryCluster(FULL_NODE));
    const { code, text } = await cslb('reboot pve3 --return --yes');
    const away = FULL_NODE.map(({ vmid }) => vmid).filter((vmid) => nodeOf(vmid) !== 'pve3');
    expect([code, away.length], text).to.deep.equal([0, 1]);
    expect(text)
      .to.include(`vm-${away[0]} will probably not return after this reboot: ${TOO_FULL}.`)
      .and.include(`vm-${away[0]} could not return in this turn: ${TOO_FULL}.`);
  });

  it('is followed by a return that announces only the guests for which it has room', async () => {
    const { cslb, nodeOf } = await openLab(ordinaryCluster(FULL_NODE));
    await cslb('drain pve3 --yes');
    const { text } = await cslb('drain --end --return');
    const vmids = FULL_NODE.map(({ vmid }) => vmid);
    const announced = [...text.matchAll(/Moving back to pve3: [^.]*/g)].join();
    const returned = vmids.filter((vmid) => nodeOf(vmid) === 'pve3');
    expect(returned).to.have.lengthOf(5);
    expect(
      vmids.filter((vmid) => announced.includes(`vm-${vmid}`)),
      text,
    ).to.deep.equal(returned);
    expect((await cslb('drain --end --return')).text)
      .to.include(TOO_FULL)
      .and.not.include('Moving back');
  });

  it('names a chosen placement.overcommit if the limits of containers keep one from a nearly empty home', async () => {
    const { cslb } = await openLab(ordinaryCluster(GENEROUS_LIMITS));
    const { text } = await cslb(
      `reboot pve3 --return --restart-containers --yes --policy ${savePolicy(OWN_LIMIT)}`,
    );
    const reason = 'it would overcommit the memory of pve3 beyond the limit (see placement.overcommit).';
    expect(text)
      .to.include(`will probably not return after this reboot: ${reason}`)
      .and.include(`could not return in this turn: ${reason}`);
  });

  it('names the containers that stay away because their restart makes their whole limits count towards a chosen limit', async () => {
    const guests = Array.from({ length: 9 }, (_, at) =>
      container(300 + at, 'pve3', 16, { uptime: '900h', demand: { cpu: 0.1, memory: '2Gi' } }),
    );
    const { cslb, nodeOf } = await openLab(ordinaryCluster(guests));
    const { text } = await cslb(
      `reboot pve3 --return --restart-containers --yes --policy ${savePolicy(OWN_LIMIT)}`,
    );
    expect(guests.filter(({ vmid }) => nodeOf(vmid) !== 'pve3')).not.to.have.lengthOf(0);
    expect(text).to.include('will probably not return');
  });

  it('predicts the full return that follows with placement.failures, although containers have just restarted', async () => {
    const disks = [{ storage: 'zfs', size: '2Gi' }];
    const guests = [
      container(100, 'pve1', 7, { ...using(5), disks }),
      container(101, 'pve1', 20, { ...using(5), disks }),
      vm(102, 'pve1', 5, using(4)),
      container(103, 'pve1', 6, { ...using(3), disks }),
      container(200, 'pve2', 6, { ...using(2), disks }),
      vm(201, 'pve2', 3, using(2)),
      container(202, 'pve2', 8, { ...using(2), disks }),
      vm(203, 'pve2', 6, using(5)),
      vm(204, 'pve2', 4, using(3)),
      container(300, 'pve3', 12, { ...using(4), disks }),
      container(301, 'pve3', 18, { ...using(6), disks }),
      vm(302, 'pve3', 5, using(4)),
    ];
    const { cslb, nodeOf } = await openLab(
      ordinaryCluster(guests, { nodes: nodes(3, 8, '32Gi'), migrationBandwidth: '1Gi' }),
    );
    const policy = savePolicy({ placement: { failures: 1 } });
    const { text } = await cslb(
      `reboot pve3 --return --restart-containers --copy-local-disks --yes --policy ${policy}`,
    );
    expect([300, 301, 302].map(nodeOf)).to.deep.equal(['pve3', 'pve3', 'pve3']);
    expect(text).to.include('down a second time').and.not.include('not return');
  });
});

describe('the status of a reboot', function () {
  this.timeout(120_000);
  const openSite = maintainedSites();

  it('names only the guests that are still away after failed returns, and follows their later moves', async () => {
    const site = await openSite(
      [100, 101, 200, 300, 301].map((vmid) => vm(vmid, `pve${Math.floor(vmid / 100)}`, 8)),
    );
    const { cluster, control } = site.proxmox;
    const ready = site.maintain({ ...REBOOT, nodes: ['pve2', 'pve3'] });
    for (const number of [2, 3]) {
      await site.until(() => cluster.nodes.get(`pve${number}`)?.online === false);
      await site.failTwice(100 * number);
    }
    await site.complete();
    const place = cluster.guests.get(300)?.node;
    expect(cluster.guests.get(200)?.node).to.equal('pve2');
    expect(ready()).to.include(`not returned: 300 vm-300 is on ${place}, and was on pve3.`);
    expect(site.condition('Complete')?.message).to.equal(ready());
    expect(JSON.stringify(site.maintenance().nodes)).not.to.include('stays on');

    const other = place === 'pve1' ? 'pve2' : 'pve1';
    control.moveGuest(300, other);
    site.restart();
    await site.pass(11);
    expect(ready()).to.include(`300 vm-300 is on ${other}, and was on pve3.`);
    for (const node of ['pve3', 'pve1']) {
      control.moveGuest(300, node);
      await site.pass(11);
      expect(ready()).to.equal('2 of 2 nodes are done.');
    }
  });

  it('names no container as away once the policy has lifted placement.overcommit @search', async () => {
    const site = await openSite(GENEROUS_LIMITS);
    const ready = site.maintain(
      { ...REBOOT, migration: { containers: 'Restart' } },
      { mode: 'DryRun', placement: { overcommit: { memory: 'Unlimited' } } },
    );
    await site.complete();
    expect(ready()).to.equal('1 of 1 nodes are done.');
    expect(site.migrations.filter(({ target }) => target === 'pve3')).to.have.lengthOf(5);
  });

  it('names placement.overcommit and the rules if both keep a container away', async () => {
    const site = await openSite(GENEROUS_LIMITS);
    const rules = [
      { name: 'away', type: 'Pin', enforcement: 'Preferred', guests: { vmids: [304] }, nodes: ['pve1'] },
    ];
    site.maintain(
      { ...REBOOT, migration: { containers: 'Restart' } },
      { mode: 'DryRun', placement: { ...OWN_LIMIT.placement, rules } },
    );
    await site.complete();
    expect(site.maintenance().nodes?.[0]?.message).to.include(
      '(see placement.overcommit), and a rule may keep it away too.',
    );
  });

  it('names no guest as away with placement.failures, although the drain has just restarted containers @search', async () => {
    const guests = [
      vm(100, 'pve1', 6, using(5)),
      container(101, 'pve1', 8, using(4)),
      vm(102, 'pve1', 3, using(2)),
      container(103, 'pve1', 16, using(4)),
      container(104, 'pve1', 4, using(2)),
      container(200, 'pve2', 10, using(5)),
      container(201, 'pve2', 20, using(5)),
      vm(202, 'pve2', 6, using(5)),
      container(203, 'pve2', 3, using(2)),
      container(300, 'pve3', 8, using(2)),
      vm(301, 'pve3', 3, using(2)),
      vm(302, 'pve3', 7, using(6)),
      container(303, 'pve3', 16, using(4)),
    ].map((guest) => ({ ...guest, ...HA }));
    const site = await openSite(guests, { nodes: nodes(3, 8, '32Gi') });
    const ready = site.maintain(
      { ...REBOOT, nodes: ['pve1', 'pve2', 'pve3'], migration: { containers: 'Restart' } },
      { mode: 'DryRun', placement: { failures: 1 } },
    );
    await site.complete();
    const away = guests.filter(({ vmid, node }) => site.proxmox.cluster.guests.get(vmid)?.node !== node);
    expect(away.map(({ vmid }) => vmid)).to.deep.equal([]);
    expect(ready()).to.equal('3 of 3 nodes are done.');
  });

  it('names no guest as away if no return was asked for', async () => {
    const site = await openSite([vm(300, 'pve3', 2)]);
    const ready = site.maintain({ ...REBOOT, afterwards: 'Stay' });
    await site.complete();
    expect(ready()).to.equal('1 of 1 nodes are done.');
  });

  it("gives the return as a migration's purpose, for a running and for a stopped guest", async () => {
    const site = await openSite([vm(300, 'pve3', 2), vm(301, 'pve3', 2)]);
    site.maintain(REBOOT);
    await site.until(() => site.maintenance().nodes?.[0]?.state === 'Settling');
    site.proxmox.control.actAsUser(301, 'shutdown');
    await site.complete();
    const [away, back] = ['pve3 is being drained.', 'Returns to its home node.'];
    expect(site.maintenance().history?.map(({ purpose }) => purpose)).to.deep.equal([back, back, away, away]);
  });

  it('does not say that a booted node is shutting down while the cluster reports its old uptime', async () => {
    const site = await openSite(FULL_NODE);
    const ready = site.maintain(REBOOT);
    await site.until(() => ready()?.includes('uptime') === true);
    expect(ready()).to.equal(
      'pve3 has booted. The cluster still reports the uptime of pve3 from before its reboot.',
    );
  });
});
