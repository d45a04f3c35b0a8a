// @extended: It runs the whole operator and its commands on the simulator.

import { expect } from 'chai';
import { parse } from 'yaml';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { explainGuest, reportedGuests } from '../../../src/presentation/guest-reasons.ts';
import type { StoredReport } from '../../../src/resources/kinds.ts';
import { sitesWithPast } from '../../support/closed-loop/site-with-past.ts';
import { ADMIN_PASSWORD, initClusters } from '../../support/commands/init-cluster.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { openQuickCommandWorld } from '../../support/maintenance/command-world.ts';
import {
  HA,
  MAINTENANCE_PRIVILEGES,
  ON_ZFS,
  ordinaryCluster,
  vm,
} from '../../support/maintenance/ordinary-clusters.ts';
import { policySpec } from '../../support/policies/policy-spec.ts';
import { searchUnless } from '../../support/properties/searches.ts';

type Traits = Partial<GuestDocument>;

const TERRAFORM = { tags: ['terraform'] };
const AGENT = 'enabled=0,fstrim_cloned_disks=0,type=virtio';
const FROM_PROVIDER = { config: { agent: AGENT } };
const OMNI = { tags: ['machine-request.workers'] };
const TOOL_LINE = 'lifecycle { ignore_changes = [node_name] }';
const POLICY_LINE = 'migration.ignoreTies: [OtherTool]';

const notes = (description: string): Traits => ({ config: { description } });
const count = (text: string, part: string) => text.split(part).length - 1;
/** Returns the fields of `migration` that a message quotes. */
const settingsIn = (message = '') =>
  parse([...message.matchAll(/`migration\.(.+?)`/g)].map(([, field]) => field).join('\n'));
const oneLine = (text: string) => text.replaceAll(/\s+/g, ' ');

/** Returns seven VMs for pve1, of which the first `count` have the traits, and one VM for each other node. */
function crowded(traits: Traits, count = 7): readonly GuestDocument[] {
  const demand = { cpu: 0.1, memory: '7600Mi' };
  const onFirst = Array.from({ length: 7 }, (_, at) =>
    vm(100 + at, 'pve1', 8, { demand, ...(at < count && traits) }),
  );
  return [...onFirst, vm(200, 'pve2', 8, { demand }), vm(300, 'pve3', 8, { demand })];
}

describe('guests that another tool manages', function () {
  this.timeout(120_000);
  const openSite = sitesWithPast();
  const labs = liveLabs();
  const startInitCluster = initClusters();

  async function balance(guests: readonly GuestDocument[], spec: object = {}) {
    const site = await openSite(ordinaryCluster(guests));
    await site.pass(10);
    site.operate(spec);
    await site.pass(30);
    return site;
  }

  async function commandsFor(guests: readonly GuestDocument[]) {
    const { nodes, storages = [] } = ordinaryCluster([]);
    const { env } = await labs.start({ nodes, storages, guests });
    return async (...args: string[]) => (await runCslb(args, { env })).stdout;
  }

  it('stay, while the policy balances the cluster with the other guests', async () => {
    const site = await balance(crowded(TERRAFORM, 3));
    expect(site.migrations.map(({ vmid }) => vmid).filter((vmid) => vmid < 103)).to.deep.equal([]);
    expect(Math.max(...site.memory()) - Math.min(...site.memory())).to.be.below(30);
    expect(site.ready()).not.to.include('OtherTool');
  });

  it('are named by Ready with the mark and both lines, and move once the policy has its line', async () => {
    const site = await balance(crowded(TERRAFORM));
    expect(site.migrations).to.deep.equal([]);
    expect(site.ready())
      .to.include('its tags contain "terraform"')
      .and.include(TOOL_LINE)
      .and.include(POLICY_LINE);
    site.edit({ migration: policySpec({ migration: { ignoreTies: ['OtherTool'] } }).migration });
    await site.pass(30);
    expect(site.migrations).not.to.deep.equal([]);
  });

  for (const [mark, traits, times] of [
    ["only the provider's agent line", FROM_PROVIDER, 1],
    ['a tag', TERRAFORM, 0],
  ] as const) {
    it(`${times ? 'are' : 'are not'} said by Ready and why to need only the setting without Terraform, if they have ${mark}`, async () => {
      const site = await balance(crowded(traits));
      const { guests, nodes } = reportedGuests(site.api.all<StoredReport>('GuestReport'));
      const { why } = explainGuest(guests[0] ?? expect.fail('There is no report.'), nodes);
      for (const text of [site.ready() ?? '', why]) {
        expect(
          count(text, `Without Terraform, the setting \`${POLICY_LINE}\` alone is enough.`),
          text,
        ).to.equal(times);
        expect(text).to.include(TOOL_LINE);
      }
    });
  }

  for (const [what, placement] of Object.entries({
    drainNodes: { drainNodes: ['pve1'] },
    'a required Pin rule': {
      rules: [{ name: 'away', type: 'Pin', guests: { vmids: [100, 101] }, nodes: ['pve2'] }],
    },
  })) {
    it(`stay although the policy has ${what}`, async () => {
      const site = await balance([vm(100, 'pve1', 4, TERRAFORM), vm(101, 'pve1', 4)], {
        strategy: 'Optimize',
        placement,
      });
      expect(site.migrations.map(({ vmid }) => vmid)).to.deep.equal([101]);
    });
  }

  it("are explained by init's first plan with the mark and both lines", async () => {
    const { nodes, storages = [] } = ordinaryCluster([]);
    const cluster = await startInitCluster({ scenario: { nodes, storages, guests: crowded(TERRAFORM, 3) } });
    const env = { HOME: labs.folder, CSLB_PROXMOX_PASS: ADMIN_PASSWORD };
    const { stdout } = await runCslb(['init', cluster.host, '--fingerprint', cluster.fingerprint, '--yes'], {
      env,
    });
    expect(oneLine(stdout))
      .to.include('its tags contain "terraform"')
      .and.include(TOOL_LINE)
      .and.include(POLICY_LINE);
  });

  const MARKS: readonly (readonly [Traits, string])[] = [
    [{ tags: ['web', 'OpenTofu'] }, 'its tags contain "opentofu"'],
    [FROM_PROVIDER, "its option agent is written as by Terraform's provider bpg/proxmox"],
    [{ config: { agent: 'enabled=1,fstrim_cloned_disks=1,type=isa' } }, 'created it or its template'],
    [{ tags: ['tofu', 'ubuntu'] }, 'its tags contain "tofu"'],
    [notes('Managed by Pulumi'), 'its notes contain "Pulumi"'],
    [{ tags: ['managed-by-terraform'] }, 'its tags contain "terraform"'],
    [notes('Password: hunter2\nManaged by Terraform.'), 'its notes contain "Terraform"'],
    [
      { tags: ['machine-request.talos-workers', 'terraform'] },
      'its tags contain "machine-request.*", and Omni',
    ],
    [{ config: { tags: 'kubemox' } }, 'its tags contain "kubemox"'],
    [notes('Karpenter managed instance, class=hunter2'), 'its notes contain "Karpenter managed instance"'],
  ];

  for (const [traits, mark] of MARKS) {
    it(`stay with ${JSON.stringify(traits)}, also in the plan from a plain or an anonymised snapshot${searchUnless(!/tofu|Pulumi|kubemox|Karpenter/i.test(mark))}`, async () => {
      const cslb = await commandsFor(crowded(traits));
      const snapshots = [await cslb('snapshot'), await cslb('snapshot', '--anonymise')];
      const sources = snapshots.map((text, at) => ['--snapshot', labs.save(`${at}.json`, text)]);
      for (const source of [[], ...sources]) {
        expect(JSON.parse(await cslb('plan', ...source, '-o', 'json')).migrations).to.deep.equal([]);
        expect(oneLine(await cslb('plan', ...source))).to.include(mark);
      }
      expect(snapshots[1]).not.to.include('hunter2');
    });
  }

  for (const traits of [
    notes('Terraforming Mars server'),
    notes('Not managed by Terraform'),
    notes('Karpenter discovery service'),
    notes('Created by Ansible. See the kubemox and machine-request.workers pages.'),
    notes('Created by Rancher'),
    notes('Not managed by Pulumi. Serves tofurkey recipes.'),
    ...['1', '1,fstrim_cloned_disks=1,type=virtio', 'enabled=1', 'enabled=1,fstrim_cloned_disks=1'].map(
      (agent) => ({ config: { agent } }),
    ),
    { tags: ['no-terraform', 'kubemox-test', 'machine-requests', 'cluster-api-provider-proxmox', 'ansible'] },
  ]) {
    it(`do not include a guest with ${JSON.stringify(traits)}`, async () => {
      const cslb = await commandsFor(crowded(traits));
      expect(JSON.parse(await cslb('plan', '-o', 'json')).migrations).not.to.deep.equal([]);
    });
  }

  it('get the same failover check as guests without a mark', async () => {
    const checkOf = async (traits: Traits) => (await commandsFor(crowded({ ...HA, ...traits })))('check');
    const unmarked = await checkOf({});
    expect(unmarked).to.include('yes');
    expect(await checkOf(TERRAFORM)).to.equal(unmarked);
    expect(await checkOf(OMNI)).to.equal(unmarked);
  });

  for (const [what, traits] of Object.entries({
    "Omni's VMs": OMNI,
    "kubemox's VMs": { tags: ['kubemox'] },
    "Karpenter's clones of the provider's template": {
      config: { agent: AGENT, description: 'Karpenter managed instance' },
    },
    "Terraform's containers": { ...TERRAFORM, type: 'lxc' },
  } as const)) {
    it(`stay with ignoreTies: [OtherTool] if they are ${what}, and move with the list that Ready names`, async () => {
      const migration = { containers: 'Restart', ignoreTies: ['OtherTool'] } as const;
      const site = await balance(crowded(traits), { migration });
      expect(site.migrations).to.deep.equal([]);
      expect(site.ready())
        .to.include('`migration.ignoreTies: [OtherTool, NodeBoundTool]`')
        .and.not.include(TOOL_LINE);
      site.edit({ migration: { ...policySpec({ migration }).migration, ...settingsIn(site.ready()) } });
      await site.pass(5);
      expect(site.migrations).not.to.deep.equal([]);
    });
  }

  it("are balanced after the one change that Ready names, if all are the provider's and one has a GPU", async () => {
    const guests = crowded({}).map((guest) => ({ ...guest, ...FROM_PROVIDER, ...ON_ZFS }));
    const withGpu = vm(110, 'pve1', 8, { config: { agent: AGENT, hostpci0: '0000:01:00' } });
    const site = await balance([...guests.slice(1), withGpu]);
    expect(site.ready()).to.include(POLICY_LINE).and.not.include('device');
    site.edit({ migration: { ...policySpec({}).migration, ...settingsIn(site.ready()) } });
    await site.pass(90);
    expect(site.ready()).to.include('within the tolerance');
  });

  for (const [sharedCount, settings] of [
    [1, { ignoreTies: ['OtherTool'], localDisks: true }],
    [5, { ignoreTies: ['OtherTool'] }],
  ] as const) {
    it(`get the advice ${JSON.stringify(settings)} if ${sharedCount} of seven VMs have no local disk`, async () => {
      const guests = crowded(FROM_PROVIDER).map((guest, at) => ({
        ...guest,
        ...(at >= sharedCount && ON_ZFS),
      }));
      expect(settingsIn((await balance(guests)).ready())).to.deep.equal(settings);
    });
  }

  it('get no advice to restart containers that the named tie does not free', async () => {
    const guests = crowded({ ...TERRAFORM, type: 'lxc' }).map((guest) =>
      [100, 101].includes(guest.vmid) ? { ...guest, type: 'qemu' as const } : guest,
    );
    expect(settingsIn((await balance(guests)).ready())).to.deep.equal({ ignoreTies: ['OtherTool'] });
  });

  for (const [tie, config, step] of [
    ['Snippet', { cicustom: 'user=local:snippets/user.yaml' }, 'Copy the snippet to every node'],
    ['HostResource', { affinity: '0-1' }, 'Configure all nodes alike'],
  ] as const) {
    it(`move after one change to the policy, and none to their configuration, if they have the tie ${tie} too`, async () => {
      const site = await balance(crowded({ config: { agent: AGENT, ...config } }));
      expect(site.ready()).to.include(step).and.not.include('shared storage');
      site.edit({ migration: { ...policySpec({}).migration, ...settingsIn(site.ready()) } });
      await site.pass(5);
      expect(site.migrations).not.to.deep.equal([]);
    });
  }

  it('are not told to move their snippet, which replaces a VM, once OtherTool is ignored', async () => {
    const readyOf = async (config: Record<string, string>) => {
      const guests = crowded({ config: { ...config, cicustom: 'user=local:snippets/user.yaml' } });
      return (await balance(guests, { migration: { ignoreTies: ['OtherTool'] } })).ready();
    };
    expect(await readyOf({ agent: AGENT }))
      .to.include('Copy the snippet')
      .and.not.include('shared storage');
    expect(await readyOf({})).to.include('Put the snippet on shared storage');
  });

  it('are named before the device of a larger VM, because a setting frees them', async () => {
    const small = [101, 102, 103].map((vmid) => vm(vmid, 'pve1', 8, TERRAFORM));
    const withGpu = vm(100, 'pve1', 28, { config: { hostpci0: '0000:01:00' } });
    const site = await balance([withGpu, ...small, vm(200, 'pve2', 2), vm(300, 'pve3', 2)]);
    expect(site.ready()).to.include(POLICY_LINE).and.not.include('device');
  });

  it('are named together with a device that has to go too', async () => {
    const site = await balance(crowded({ ...TERRAFORM, config: { hostpci0: '0000:01:00' } }));
    expect(site.ready()).to.include('Remove the device').and.include(POLICY_LINE);
  });

  const MIXED = crowded(FROM_PROVIDER).map((guest, at) => ({
    ...guest,
    ...[TERRAFORM, notes('Managed by Tofu')][at],
  }));

  for (const [situation, guests] of Object.entries({
    'none can move': MIXED,
    'others balance the cluster': [...MIXED.slice(0, 3), ...crowded({}).slice(3)],
  })) {
    it(`have their risk and their setting explained once by cslb plan if ${situation}`, async () => {
      const output = await (await commandsFor(guests))('plan');
      for (const part of ['may destroy', `\`${TOOL_LINE}\``, 'ignoreTies'])
        expect(count(oneLine(output), part), part).to.equal(1);
      expect(output).to.include(`\`${TOOL_LINE}\``).and.include(`\`${POLICY_LINE}\``);
    });
  }

  it('have their risk explained once by the stall and the previews of a maintenance', async () => {
    const world = await openQuickCommandWorld(ordinaryCluster(MIXED));
    try {
      for (const words of ['drain pve1 --dry-run', 'reboot pve1 pve2 --dry-run'])
        expect(count((await world.run(words)).text, TOOL_LINE), words).to.equal(1);
    } finally {
      await world.close();
    }
    const site = await openSite(ordinaryCluster(MIXED));
    const ready = site.maintain({ action: 'Drain', nodes: ['pve1'] });
    await site.pass(5);
    expect([TOOL_LINE, 'ignoreTies'].map((part) => count(ready() ?? '', part))).to.deep.equal([1, 1]);
  });

  it('have a report that keeps the advice apart from the mark', async () => {
    const site = await balance(MIXED);
    const { guests, nodes } = reportedGuests(site.api.all<StoredReport>('GuestReport'));
    const [first = expect.fail('No guest is reported')] = guests;
    expect(first.detail).to.include('its tags contain "terraform"').and.not.include(TOOL_LINE);
    expect(explainGuest(first, nodes).why).to.include(TOOL_LINE).and.include(POLICY_LINE);
  });

  it('are not promised a move after the cooldown of their start', async () => {
    const cslb = await commandsFor(crowded({ ...FROM_PROVIDER, uptime: '5m' }));
    expect(oneLine(await cslb('plan')))
      .to.include(POLICY_LINE)
      .and.not.include('cooldown');
  });

  it('are reported as tied during the cooldown after a migration by hand', async () => {
    const site = await balance([...crowded(TERRAFORM), vm(110, 'pve2', 1, TERRAFORM)]);
    site.proxmox.control.bulkMigrate('pve2', [110], 'pve1');
    await site.pass(10);
    site.restart();
    await site.pass(10);
    const { guests } = reportedGuests(site.api.all<StoredReport>('GuestReport'));
    expect(guests.find(({ vmid }) => vmid === 110)).to.include({ node: 'pve1', reason: 'TiedToNode' });
    expect(site.status().plan?.blocked?.map(({ reason }) => reason)).to.deep.equal(['TiedToNode']);
  });

  it('get one list of ties to ignore if a backup job holds them too', async () => {
    const { nodes, storages = [] } = ordinaryCluster([]);
    const backupJobs = [{ id: 'nightly', node: 'pve1' }];
    const guests = crowded({ config: { affinity: '0-1' } }, 2);
    const { env } = await labs.start({ nodes, storages, guests, backupJobs });
    const output = oneLine((await runCslb(['plan'], { env })).stdout);
    expect(output).to.match(
      /ignoreTies: \[(BackupJob, HostResource|HostResource, BackupJob)\] would allow the move/,
    );
    expect(output).not.to.include('but only with');
  });
});

describe('guests on a VNet', function () {
  this.timeout(120_000);
  const openSite = sitesWithPast();
  const ON_VNET = { config: { net0: 'virtio=BC:24:11:00:00:01,bridge=lab' } };

  async function open(count: number, privileges = MAINTENANCE_PRIVILEGES) {
    const networks = [{ name: 'vmbr0' }, { name: 'lab', type: 'vnet' as const }];
    const site = await openSite(ordinaryCluster(crowded(ON_VNET, count), { networks }, privileges));
    await site.pass(10);
    return site;
  }

  it('stay if the token cannot see the VNet, and Ready names the privilege as the remedy', async () => {
    const site = await open(7);
    site.operate();
    await site.pass(30);
    expect(site.migrations).to.deep.equal([]);
    expect(site.ready()).to.include('Grant SDN.Audit on /sdn/zones').and.not.include('uplink');
  });

  it('are not confused with guests whose bridge no node has, for which no privilege helps', async () => {
    const guests = crowded({ config: { net0: 'virtio=BC:24:11:00:00:01,bridge=vmbr9' } });
    const site = await openSite(ordinaryCluster(guests, {}, [...MAINTENANCE_PRIVILEGES, 'SDN.Audit']));
    await site.pass(10);
    site.operate();
    await site.pass(5);
    expect(site.ready()).to.include('Create the bridge vmbr9').and.not.include('SDN.Audit');
  });

  it('stay if the token cannot see the VNet, while guests on a bridge move', async () => {
    const site = await open(3);
    site.operate();
    await site.pass(30);
    expect(Math.min(...site.migrations.map(({ vmid }) => vmid))).to.be.within(103, 106);
  });

  it('move if the token has SDN.Audit', async () => {
    const site = await open(7, [...MAINTENANCE_PRIVILEGES, 'SDN.Audit']);
    site.operate();
    await site.pass(30);
    expect(site.migrations).not.to.deep.equal([]);
  });

  it('leave a drained node although the token cannot see the VNet', async () => {
    const site = await open(7);
    site.maintain({ action: 'Drain', nodes: ['pve1'] });
    await site.pass(30);
    expect(site.migrations).to.have.length(7);
  });
});
