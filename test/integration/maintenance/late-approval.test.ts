// @extended: It runs the whole operator.
import { expect } from 'chai';
import { APPROVE } from '../../../src/api/resource.ts';
import type { KubernetesObject } from '../../../src/kubernetes/client/kubernetes-object.ts';
import { askPlugin } from '../../support/maintenance/ask-plugin.ts';
import { playgroundSites } from '../../support/maintenance/playground-site.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const DRAIN = { action: 'Drain', nodes: ['pve2'], migration: { localDisks: true, containers: 'Restart' } };

describe('the approval of a plan that was made before the migrations of a drain', function () {
  this.timeout(180_000);
  const openSite = playgroundSites();
  type Site = Awaited<ReturnType<typeof openSite>>;

  const notes = (site: Site, reason: string) =>
    site.api
      .all<KubernetesObject & { reason: string; note: string }>('Event')
      .flatMap((event) => (event.reason === reason ? event.note : []));

  async function drain(site: Site): Promise<void> {
    site.addMaintenance(DRAIN);
    await site.untilStarted(1);
  }
  const untilDrained = (site: Site) => site.until(() => site.maintenance().node === undefined);

  it('is refused by the plugin, until the policy has read the cluster again', async () => {
    const site = await openSite();
    const refusal = 'has a plan that a maintenance has outdated, so nothing was approved.';
    await drain(site);
    const { id } = site.plan();
    const { evaluated } = site.view();
    expect(await askPlugin(site, 'approve')).to.include(refusal);
    await untilDrained(site);
    expect(await askPlugin(site, 'approve', `--plan=${id}`)).to.include(refusal);
    await site.until(() => site.view().evaluated !== evaluated);
    expect(await askPlugin(site, 'approve')).to.include(`Approved plan ${site.plan().id}`);
  });

  const moments: Readonly<Record<string, (site: Site) => Promise<void>>> = {
    'during its first migration': async () => undefined,
    'just after its last migration': untilDrained,
    'just after it was deleted': async (site) => {
      await untilDrained(site);
      site.remove('NodeMaintenance');
    },
  };
  for (const [moment, reach] of Object.entries(moments))
    it(`is discarded by the operator if it comes ${moment}${searchUnless(moment !== 'just after its last migration')}`, async () => {
      const site = await openSite();
      await drain(site);
      const { id } = site.plan();
      await reach(site);
      expect(site.plan().id).to.equal(id);
      await site.approve(15);
      expect(site.status().history ?? []).to.deep.equal([]);
      expect(site.status().activity).to.equal('AwaitingApproval');
      expect(notes(site, 'Approved')).to.deep.equal([]);
      expect(notes(site, 'ApprovalDiscarded').join()).to.match(
        new RegExp(`^The approval of plan ${id} is discarded: .*before it was approved\\.$`),
      );
    });

  it('stays valid across the drain and a restart if it came first', async () => {
    const site = await openSite({ windows: [{ schedule: '0 5 * * *', duration: '1h', timeZone: 'UTC' }] });
    const { id } = site.plan();
    site.annotate({ [APPROVE]: id });
    await drain(site);
    await site.passWithoutOperator(1);
    await site.pass(15);
    expect(site.plan().id).to.equal(id);
    expect(notes(site, 'Approved')).to.have.lengthOf(1);
    expect(notes(site, 'ApprovalDiscarded')).to.deep.equal([]);
  });
});
