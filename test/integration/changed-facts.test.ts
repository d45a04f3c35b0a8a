// @extended: It runs a whole operator for each case.
import { expect } from 'chai';
import { findCondition } from '../../src/api/condition-updates.ts';
import { RETRY_NODES, STOPPED } from '../../src/api/resource.ts';
import { formatTime } from '../../src/lib/timestamp.ts';
import { currentNodes } from '../../src/presentation/current-nodes.ts';
import { reportedGuests } from '../../src/presentation/guest-reasons.ts';
import { findWayBack } from '../../src/presentation/guest-since-migration.ts';
import { presentNode } from '../../src/presentation/guest-story.ts';
import { viewClusters } from '../../src/presentation/view-cluster.ts';
import { runKubectlCslb } from '../support/commands/run-kubectl-cslb.ts';
import { startPolicyServer } from '../support/kubernetes/policy-server.ts';
import { DRAIN, sitesToDrain } from '../support/maintenance/drain-of-three.ts';
import { HA, vm } from '../support/maintenance/ordinary-clusters.ts';
import { playgroundSites } from '../support/maintenance/playground-site.ts';
import { searchUnless } from '../support/properties/searches.ts';

describe('what the views say after things have changed', () => {
  const open = playgroundSites();
  const openToDrain = sitesToDrain();
  type Site = Awaited<ReturnType<typeof open>>;

  /** Returns the opening of the page, and the output of `kubectl cslb status`. */
  async function textsOf(site: Site): Promise<readonly string[]> {
    const { headline, problems, why } = site.view();
    const server = await startPolicyServer();
    try {
      server.put(...site.stored());
      const { stdout } = await runKubectlCslb(server, ['status', 'soak', '--namespace', 'lab'], {
        clock: site.clock,
      });
      return [
        [headline, ...problems.map(({ message }) => message), why].join(' '),
        stdout.replaceAll(/\s+/g, ' '),
      ];
    } finally {
      await server.close();
    }
  }
  const countRetries = async (site: Site) =>
    (await textsOf(site)).map((text) => text.split(RETRY_NODES).length - 1);

  it('shows a guest on its source, without a way back, if it was moved back by hand and then fails to migrate', async () => {
    const site = await open();
    const { vmid, source } = await site.failAfterMoveBack();
    const sources = site.guestSources();
    const guest = sources.guests.find((each) => each.vmid === vmid) ?? expect.fail('No report.');
    expect(presentNode(guest, sources)).to.equal(source);
    const success = sources.history?.entries.find((each) => each.vmid === vmid && each.undo);
    expect(findWayBack(vmid, success ?? expect.fail('No entry.'), sources).node).to.equal(undefined);
  });

  it('names the retry command once, also after the target of the failed migration has gone off', async () => {
    const site = await open();
    const { vmid, target } = site.firstMove();
    site.fail(vmid);
    await site.approve();
    expect(await countRetries(site)).to.deep.equal([1, 1]);
    site.proxmox.control.setNodeOffline(target);
    await site.pass(3);
    expect(site.ready()).to.include('within the tolerance');
    expect(await countRetries(site)).to.deep.equal([1, 1]);
    site.annotate({ [RETRY_NODES]: 'now' });
    await site.pass(1);
    expect(await countRetries(site)).to.deep.equal([0, 0]);
  });

  it("names a failed guest's backoff and the retry, and not guestCooldown, while its target is off", async () => {
    const site = await open({ strategy: 'Optimize' });
    const { vmid, target } = site.firstMove();
    site.fail(vmid);
    await site.approve(20);
    site.proxmox.control.setNodeOffline(target);
    await site.pass(3);
    const until = site.status().cooldowns?.find((each) => each.vmid === vmid)?.until;
    expect(site.ready())
      .to.include('No bridge vmbr7')
      .and.include(until)
      .and.include('backoff')
      .and.include(RETRY_NODES);
    expect(findCondition(site.status().conditions, 'Balanced')?.message).to.not.include('guestCooldown');
  });

  it("names a failed guest's backoff and the retry, and not guestCooldown, while another node is off", async () => {
    const site = await openToDrain([
      vm(101, 'pve1', 40),
      vm(102, 'pve1', 28),
      vm(200, 'pve2', 10),
      vm(301, 'pve3', 16, HA),
    ]);
    site.proxmox.control.failNextMigration(101, 'migration aborted', 'No bridge vmbr7');
    site.edit({
      mode: 'Automatic',
      exclusions: { vmids: [100, 102, 200, 300, 301], names: [], tags: [], nodes: [] },
    });
    await site.until(() => site.status().history?.[0]?.outcome === 'Failed');
    expect(site.migrations.map(({ target }) => target)).to.deep.equal(['pve2']);
    site.proxmox.control.setNodeOffline('pve3');
    await site.pass(20);
    expect(site.ready()).to.not.include('guestCooldown');
    expect(site.ready()).to.include('That is its backoff').and.include(RETRY_NODES);
  });

  it('names the time from which a node may receive guests by its latest boot', async () => {
    const site = await openToDrain([vm(200, 'pve2', 12), ...[101, 102, 103].map((id) => vm(id, 'pve1', 12))]);
    site.edit({ exclusions: { vmids: [], names: [], tags: [], nodes: ['pve3'] } });
    for (let boot = 0; boot < 2; boot += 1) {
      site.proxmox.control.setNodeOffline('pve2');
      await site.pass(3);
      site.proxmox.control.setNodeOnline('pve2');
      await site.pass(2);
      const [, time = ''] = /That wait ends by itself at (\S+)\./.exec(site.ready() ?? '') ?? [];
      expect((Date.parse(time) - site.clock.now()) / 60_000, site.ready()).to.be.within(2, 5);
      await site.pass(1);
    }
  });

  it('keeps the time of a suspension through a stop and its end', async () => {
    const site = await open();
    site.edit({ suspend: true });
    await site.pass(5);
    const { suspension } = site.status();
    const stopTime = formatTime(site.clock.now());
    site.annotate({ [STOPPED]: stopTime });
    await site.pass(5);
    expect(site.status().suspension).to.include({ cause: 'Stop', since: stopTime });
    site.restart();
    site.annotate({});
    await site.pass(5);
    expect(site.status().suspension).to.deep.equal(suspension);
  });

  for (const [kind, traits] of [
    ['VMs', {}],
    ['HA guests', HA],
  ] as const) {
    it(`has each of a drain's ${kind} in one place, and counts it there, even if the reports lag${searchUnless(kind === 'HA guests')}`, async () => {
      const site = await openToDrain([200, 201, 202].map((vmid) => vm(vmid, 'pve2', 12, traits)));
      site.edit({ interval: '30s' });
      site.addMaintenance(DRAIN);
      const nodeNames = ['pve1', 'pve2', 'pve3'];
      let laggingReports = site.objects().reports;
      await site.until(() => {
        const objects = { ...site.objects(), reports: laggingReports };
        laggingReports = site.objects().reports;
        const [view = expect.fail('No view.')] = viewClusters(objects, site.clock.now());
        const sources = { ...view, ...reportedGuests(objects.reports) };
        const places = sources.guests.map((guest) => [guest.vmid, presentNode(guest, sources)] as const);
        const isMigrating = (vmid: number) => view.guestWork.migrations.some((each) => each.vmid === vmid);
        for (const [vmid, node] of places.filter(([vmid]) => !isMigrating(vmid)))
          expect(node, `The node of ${vmid}`).to.equal(site.nodeOf(vmid));
        const present = site.guestSources();
        const counts = nodeNames.map(
          (name) => present.guests.filter((guest) => presentNode(guest, present) === name).length,
        );
        expect(present.nodes.length).to.equal(3);
        expect(site.view().nodes.map(({ guests }) => guests)).to.deep.equal(counts);
        return site.condition('Complete')?.status === 'True' && site.status().nodes?.[1]?.guests === 0;
      });
    });
  }

  it("counts a drain's first guest on its target in the terminal, which reads no reports", async () => {
    const site = await openToDrain();
    site.addMaintenance(DRAIN);
    await site.untilStarted(2);
    const { policies, clusters, maintenances } = site.objects();
    const nodes = currentNodes({ name: 'soak', policy: policies[0], cluster: clusters[0], maintenances });
    const trueCount = (node: string) =>
      [100, 200, 201, 202, 300].filter((vmid) => site.nodeOf(vmid) === node).length;
    expect(nodes.map(({ guests }) => guests)).to.deep.equal(nodes.map(({ name }) => trueCount(name)));
  });

  it('leads with a confirmed stop, and not with an earlier failed migration', async () => {
    const site = await open();
    site.fail(site.firstMove().vmid);
    await site.approve();
    site.annotate({ [STOPPED]: formatTime(site.clock.now()) });
    expect(site.view().headline).to.equal('soak: 1 migration failed recently.');
    await site.pass(1);
    expect(site.view().headline).to.equal('All work in soak is stopped. 1 migration failed recently.');
    expect((await textsOf(site))[1]).to.include(
      'All work in soak is stopped. Warning: 1 migration failed recently.',
    );
    site.addMaintenance({ action: 'Drain', nodes: ['pve3'] });
    expect(site.view().headline).to.not.include('stopped');
  });

  it("does not say that all work is stopped while another of the cluster's policies may migrate", async () => {
    const site = await open();
    site.fail(site.firstMove().vmid);
    await site.approve();
    const [policy = expect.fail('No policy.')] = site.objects().policies;
    site.annotate({ [STOPPED]: formatTime(site.clock.now()) });
    await site.pass(1);
    const metadata = { ...policy.metadata, name: 'the-night', uid: 'night', annotations: {} };
    site.api.put({ ...policy, metadata });
    await site.pass(1);
    for (const text of await textsOf(site))
      expect(text).to.include('1 migration failed').and.not.include('All work');

    site.api.put({
      ...policy,
      metadata: { ...metadata, annotations: { [STOPPED]: formatTime(site.clock.now()) } },
    });
    await site.pass(1);
    for (const text of await textsOf(site)) expect(text).to.include('All work');
  });

  it('describes three failures with different errors in whole sentences', async () => {
    const site = await openToDrain();
    for (const vmid of [200, 201, 202])
      site.proxmox.control.failNextMigration(vmid, 'migration aborted', `Error ${vmid}`);
    site.addMaintenance(DRAIN);
    await site.until(() => site.maintenance().history?.length === 3);
    expect(site.view().problems.find(({ kind }) => kind === 'MigrationFailed')?.message).to.match(
      /^(vm-20\d \(20\d\) to pve\d: Error 20\d\. ){2}The history has the cause for 1 more migration\.$/,
    );
  });
});
