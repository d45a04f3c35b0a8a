// @extended: It reboots nodes.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { ScenarioDocument, UserDocument } from '../../../simulator/scenario/document.ts';
import { readSnapshot } from '../../../src/commands/connection/loaded-cluster.ts';
import { planPage } from '../../../src/commands/ui/plan-feed.ts';
import { recordedIo } from '../../support/commands/command-io.ts';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { patchNightLabs } from '../../support/maintenance/patch-night-lab.ts';
import { policySpec } from '../../support/policies/policy-spec.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const GUESTS = [vm(100, 'pve1', 8), vm(200, 'pve2', 8), vm(201, 'pve2', 8, { pool: 'lab/secret' })];
const REBOOT = { nodes: ['pve2'], onlyIf: 'Always', afterwards: 'Stay' };
const [OPERATOR = expect.fail()] = ordinaryCluster([]).users;
const PRIVILEGES = OPERATOR.acl?.[0]?.privileges ?? [];

type Acl = NonNullable<UserDocument['acl']>;
const noAccess = (path: string): Acl => [{ path, privileges: [] }];

/** Returns the pools and users of a cluster in which these ACL entries are added to the documented ones. */
function accessWith(added: {
  user?: Acl;
  token?: Acl;
  group?: Acl;
  stranger?: Acl;
  privsep?: boolean;
}): Partial<ScenarioDocument> {
  const { user = [], token = [], group = [], stranger = [], privsep = true } = added;
  const tokens = (OPERATOR.tokens ?? []).map((each) => ({
    ...each,
    privsep,
    acl: [...(each.acl ?? []), ...token],
  }));
  return {
    pools: [{ name: 'lab' }, { name: 'lab/secret' }],
    users: [
      {
        ...OPERATOR,
        acl: [...(OPERATOR.acl ?? []), ...user],
        groups: [{ name: 'robots', acl: group }],
        tokens,
      },
      { name: 'ann@pve', acl: stranger },
    ],
  };
}

const HIDING = {
  'its user has NoAccess on the guest': ['/vms/201', { user: noAccess('/vms/201') }],
  'its token has NoAccess on the guest': ['/vms/201', { token: noAccess('/vms/201') }],
  "its user's group has NoAccess on the guest": ['/vms/201', { group: noAccess('/vms/201') }],
  "its token has NoAccess on the guest's pool": ['/pool/lab/secret', { token: noAccess('/pool/lab/secret') }],
  "its user's group has NoAccess on a pool above the guest's": [
    '/pool/lab',
    { group: noAccess('/pool/lab') },
  ],
} as const;

const HARMLESS = {
  'another user has NoAccess on a guest and a pool': {
    stranger: [...noAccess('/vms/201'), ...noAccess('/pool/lab')],
  },
  'its user has NoAccess on a storage': { user: noAccess('/storage/local') },
  "its user's own role overrides the group's NoAccess": {
    group: noAccess('/vms/201'),
    user: [{ path: '/vms/201', privileges: PRIVILEGES }],
  },
  'its token has NoAccess, but no privilege separation': { token: noAccess('/vms/201'), privsep: false },
} as const;

describe('a reboot under the role NoAccess', () => {
  const openSite = maintainedSites();

  for (const [title, [path, added]] of Object.entries(HIDING)) {
    it(`waits and names the path if ${title}, and goes on once that entry is gone${searchUnless('user' in added || path.startsWith('/pool'))}`, async () => {
      const site = await openSite(GUESTS, accessWith(added));
      const ready = site.maintain(REBOOT);
      await site.pass(15);
      expect(site.proxmox.cluster.node('pve2').boots).to.equal(site.proxmox.cluster.node('pve1').boots);
      expect(site.condition('Stalled')).to.include({ status: 'True', reason: 'Forbidden' });
      expect(ready()).to.include('NoAccess').and.include(`${path} `).and.not.include('VM.Audit');

      site.proxmox.permissions.removeAcl(path);
      await site.complete();
      expect(site.proxmox.cluster.guests.get(201)?.stops).to.deep.equal([]);
      expect(site.migrations.map(({ vmid }) => vmid)).to.include(201);
    });
  }

  for (const [title, added] of Object.entries(HARMLESS)) {
    it(`goes ahead if ${title}`, async () => {
      const site = await openSite(GUESTS, accessWith(added));
      site.maintain(REBOOT);
      await site.complete();
      expect(site.proxmox.cluster.guests.get(201)?.stops).to.deep.equal([]);
    });
  }

  it('does not reboot while the ACL cannot be read', async () => {
    const site = await openSite(GUESTS, accessWith({ user: noAccess('/vms/201') }));
    site.failingPaths.push(/^\/access\/acl$/);
    site.maintain(REBOOT);
    await site.pass(15);
    expect(site.proxmox.cluster.guests.get(201)?.status).to.equal('running');
  });

  it('makes at most 1,200 requests in an hour of waiting', async () => {
    const site = await openSite(GUESTS, accessWith({ user: noAccess('/vms/201') }));
    site.maintain(REBOOT);
    await site.pass(90);
    const before = site.requests.length;
    await site.pass(60);
    expect(site.condition('Stalled')?.reason).to.equal('Forbidden');
    expect(site.requests.length - before).to.be.at.most(1_200);
  });

  it("keeps a policy's Drained from becoming True", async () => {
    const site = await openSite(GUESTS, accessWith({ user: noAccess('/vms/201') }));
    site.operate({ strategy: 'Optimize', placement: { drainNodes: ['pve2'] } });
    await site.pass(15);
    const drained = site.status().conditions?.find(({ type }) => type === 'Drained');
    expect(site.nodeOf(200)).to.not.equal('pve2');
    expect(drained?.status).to.equal('Unknown');
    expect(drained?.message).to.include('NoAccess');
  });

  it('lets a policy drain its nodes while the ACL cannot be read, and leaves Drained unknown', async () => {
    const site = await openSite(GUESTS, accessWith({}));
    site.failingPaths.push(/^\/access\/acl$/);
    site.operate({ strategy: 'Optimize', placement: { drainNodes: ['pve2'] } });
    await site.pass(15);
    expect(site.migrations.map(({ vmid }) => vmid)).to.include.members([200, 201]);
    expect(site.status().conditions?.find(({ type }) => type === 'Drained')?.status).to.equal('Unknown');
  });
});

describe('a command under the role NoAccess', () => {
  const openLab = patchNightLabs();
  const hidden = () => openLab(ordinaryCluster(GUESTS, accessWith({ group: noAccess('/pool/lab/secret') })));

  it('promises nothing in the preview of a reboot, and names the path', async () => {
    const { cslb } = await hidden();
    const { text } = await cslb(['reboot', 'pve2', '--dry-run']);
    expect(text).to.include('/pool/lab/secret').and.not.include('No guest goes down');
  });

  it('does not advise more privileges in the preview of a reboot', async () => {
    const { text } = await (await hidden()).cslb(['reboot', 'pve2', '--dry-run']);
    expect(text).to.include('remove their role NoAccess').and.not.include('Grant');
  });

  for (const isHidden of [true, false]) {
    it(`${isHidden ? 'warns' : 'does not warn'} on the plan's page that a drained node may have guests, if ${isHidden ? 'one' : 'none'} is hidden`, async () => {
      const access = accessWith(isHidden ? { user: noAccess('/vms/201') } : {});
      const guests = [vm(100, 'pve1', 8), vm(201, isHidden ? 'pve2' : 'pve3', 8)];
      const { cslb, folder } = await openLab(ordinaryCluster(guests, access));
      writeFileSync(join(folder, 'snapshot.json'), (await cslb(['snapshot'])).text);
      const cluster = await readSnapshot(join(folder, 'snapshot.json'), recordedIo());
      const spec = policySpec({ strategy: 'Optimize', placement: { drainNodes: ['pve2'] } });
      const { view } = await planPage({ ...cluster, policy: { ...cluster.policy, spec } }, new Map());
      const titles = view.problems.map(({ title }) => title);
      expect(titles.includes('The drain of pve2 is unconfirmed')).to.equal(isHidden);
    });
  }

  it('gives no yes in the failover check, also from a snapshot', async () => {
    const { cslb, folder } = await hidden();
    expect((await cslb(['check'])).text).to.include('NoAccess');
    for (const flags of [[], ['--anonymise']]) {
      const { text: snapshot } = await cslb(['snapshot', ...flags]);
      expect(snapshot).to.not.include('robots');
      expect(snapshot.includes('lab/secret')).to.equal(flags.length === 0);
      writeFileSync(join(folder, 'snapshot.json'), snapshot);
      expect((await cslb(['check', '--snapshot', join(folder, 'snapshot.json')])).text).to.include(
        'NoAccess',
      );
    }
  });
});
