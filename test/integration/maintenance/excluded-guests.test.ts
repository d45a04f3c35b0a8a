// @extended
import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { findCondition } from '../../../src/api/condition-updates.ts';
import type { StoredMaintenance, StoredPolicy } from '../../../src/resources/kinds.ts';
import { vmsOn } from '../../support/closed-loop/backup-site.ts';
import { sitesWithPast } from '../../support/closed-loop/site-with-past.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { OPERATOR_TOKEN } from '../../support/lab/balance-scenario.ts';
import { ordinaryCluster } from '../../support/maintenance/ordinary-clusters.ts';
import { policySpec } from '../../support/policies/policy-spec.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const LISTS = { vmids: [100], names: ['vm-101'] };
const MIGRATE = { ...LISTS, duringMaintenance: 'Migrate' };
const DRAIN = { action: 'Drain', nodes: ['pve1'] };

describe('guests that a policy excludes', () => {
  const sites = sitesWithPast();

  async function start(guests: readonly GuestDocument[] = vmsOn([2, 1, 1])) {
    const site = await sites(ordinaryCluster(guests));
    const nodesOf = (...vmids: readonly number[]) =>
      vmids.map((vmid) => site.proxmox.cluster.guests.get(vmid)?.node);
    const isComplete = () =>
      findCondition(site.api.all<StoredMaintenance>('NodeMaintenance')[0]?.status?.conditions, 'Complete')
        ?.status === 'True';
    return { ...site, nodesOf, isComplete };
  }

  it('stall a drain, which names the setting before the tag, and goes on once it is set', async () => {
    const site = await start();
    const ready = site.maintain(DRAIN, { exclusions: LISTS });
    await site.pass(3);
    expect(site.nodesOf(100, 101)).to.deep.equal(['pve1', 'pve1']);
    expect(ready()).to.match(/exclusions\.duringMaintenance: Migrate.*pve-cslb-stay/);
    site.edit({ exclusions: policySpec({ exclusions: MIGRATE }).exclusions });
    await site.pass(15);
    expect(site.isComplete(), ready()).to.equal(true);
  });

  it('keep a node in drainNodes from being drained, and the condition names the setting', async () => {
    const site = await start();
    const spec = { strategy: 'Optimize', placement: { drainNodes: ['pve1'] } };
    const drained = () => findCondition(site.status().conditions, 'Drained');
    site.operate({ ...spec, exclusions: LISTS });
    await site.pass(3);
    expect(drained()?.message).to.include('set spec.exclusions.duringMaintenance: Migrate');
    site.edit({ exclusions: policySpec({ exclusions: MIGRATE }).exclusions });
    await site.pass(15);
    expect(drained()?.status).to.equal('True');
    expect(drained()?.message).not.to.include('duringMaintenance');
  });

  describe('with duringMaintenance: Migrate', () => {
    for (const strategy of ['Cslb', 'Optimize']) {
      it(`stay while ${strategy} moves other guests${searchUnless(strategy === 'Cslb')}`, async () => {
        const site = await start(vmsOn([6, 1, 1]));
        site.operate({ strategy, exclusions: MIGRATE });
        await site.pass(20);
        expect(site.migrations).not.to.be.empty;
        expect(site.nodesOf(100, 101)).to.deep.equal(['pve1', 'pve1']);
      });
    }

    it('leave for a rolling reboot, and return @search', async () => {
      const site = await start();
      const reboot = { action: 'Reboot', nodes: ['pve1', 'pve2'], onlyIf: 'Always', afterwards: 'Return' };
      const ready = site.maintain(reboot, {
        mode: 'DryRun',
        exclusions: { ...MIGRATE, vmids: [100, 200, 300] },
      });
      await site.pass(60);
      expect(site.isComplete(), ready()).to.equal(true);
      expect(site.nodesOf(100, 101, 200)).to.deep.equal(['pve1', 'pve1', 'pve2']);
      expect(site.migrations.filter(({ vmid }) => vmid === 300)).to.deep.equal([]);
    });

    it('stay if they have the tag pve-cslb-ignore, and the stall does not name the setting', async () => {
      const site = await start(vmsOn([1, 1, 1], { tags: ['pve-cslb-ignore'] }));
      const ready = site.maintain(DRAIN, { exclusions: MIGRATE });
      await site.pass(3);
      expect(site.migrations).to.deep.equal([]);
      expect(ready()).to.include('pve-cslb-ignore').and.not.include('duringMaintenance');
    });

    it('go to no excluded node', async () => {
      const site = await start();
      site.maintain(DRAIN, { mode: 'DryRun', exclusions: { ...MIGRATE, nodes: ['pve2'] } });
      await site.pass(10);
      expect(site.nodesOf(100, 101)).to.deep.equal(['pve3', 'pve3']);
    });

    for (const [situation, own, other] of [
      ['a newer', MIGRATE, { vmids: [100] }],
      ['an older', { vmids: [100] }, MIGRATE],
    ] as const) {
      it(`stay if ${situation} policy excludes them without that setting`, async () => {
        const site = await start();
        site.operate({ mode: 'DryRun', exclusions: own });
        const first = site.api.all<StoredPolicy>('BalancePolicy')[0] ?? expect.fail('no policy');
        const { exclusions } = policySpec({ exclusions: other });
        const metadata = { ...first.metadata, name: 'zebra', uid: 'zebra' };
        site.api.put({ ...first, metadata, ...{ spec: { ...first.spec, exclusions } } });
        const ready = site.addMaintenance(DRAIN);
        await site.pass(10);
        expect(site.nodesOf(100)).to.deep.equal(['pve1']);
        expect(ready()).to.include('vm-100').and.not.include('vm-101');
      });
    }
  });

  describe('in a command', () => {
    const labs = liveLabs();

    async function outputOf(words: string, exclusions: object, traits: Partial<GuestDocument> = {}) {
      const lab = await labs.start(ordinaryCluster(vmsOn([6, 1, 1], traits)));
      const env = { ...lab.env, CSLB_TOKEN_ID: OPERATOR_TOKEN.id, CSLB_TOKEN_SECRET: OPERATOR_TOKEN.secret };
      const spec = { clusterRef: { name: 'lab' }, exclusions };
      const policy = {
        apiVersion: 'pve-cslb.io/v1alpha1',
        kind: 'BalancePolicy',
        metadata: { name: 'lab' },
        spec,
      };
      const args = [...words.split(' '), '--policy', labs.save('policy.json', JSON.stringify(policy))];
      const { code, stdout } = await runCslb(args, { env, clock: lab.clock() });
      return { code, stdout };
    }

    const ALL = { types: ['qemu'] };
    for (const [words, contrast] of [
      ['check --growth 50%', {}],
      ['drain pve1 --dry-run', { ...ALL, duringMaintenance: 'Stay' }],
    ] as const) {
      it(`count in cslb ${words} like guests with the tag pve-cslb-stay, with Migrate`, async () => {
        const tagged = await outputOf(words, {}, { tags: ['pve-cslb-stay'] });
        expect(await outputOf(words, { ...ALL, duringMaintenance: 'Migrate' })).to.deep.equal(tagged);
        expect(await outputOf(words, contrast)).not.to.deep.equal(tagged);
      });
    }
  });
});
