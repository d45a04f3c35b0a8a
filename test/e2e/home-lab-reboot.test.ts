// @extended: It reboots whole clusters.

import { expect } from 'chai';
import { parse } from 'yaml';
import { apiError, createFakeApiClient } from '../support/kubernetes/fake-api-client.ts';
import {
  type CommandWorld,
  openCommandWorld,
  openQuickCommandWorld,
} from '../support/maintenance/command-world.ts';
import {
  container,
  HA,
  nodes,
  ON_ZFS,
  ordinaryCluster,
  vm,
} from '../support/maintenance/ordinary-clusters.ts';
import { inMemory } from '../support/scenarios/api-place.ts';

const nic = (bridge: string, at: number) => `virtio=BC:24:11:00:00:0${at},bridge=${bridge}`;

/** A firewall on the only node with an uplink, two VMs behind it, and a backup disk on the same node. */
function withFirewall() {
  const base = ordinaryCluster(
    [
      vm(100, 'pve1', 2, { config: { net1: nic('vmbr1', 1), net2: nic('vmbr2', 2), onboot: 1 } }),
      vm(101, 'pve1', 2, { config: { net1: nic('vmbr1', 3) } }),
      vm(102, 'pve1', 2, { config: { net1: nic('vmbr1', 4) } }),
      container(103, 'pve2', 2),
      vm(104, 'pve3', 4, HA),
    ],
    {
      nodes: nodes(3, 4, '16Gi'),
      networks: [{ name: 'vmbr0' }, { name: 'vmbr1', isolated: true }, { name: 'vmbr2', nodes: ['pve1'] }],
      backupJobs: [{ id: 'daily', storage: 'usb', guests: [101] }],
    },
  );
  const usb = { name: 'usb', type: 'dir', content: 'backup', nodes: ['pve1'], size: '1Ti' } as const;
  return { ...base, storages: [...(base.storages ?? []), usb] };
}

/** Two nodes and a QDevice. The HA guest 100 prefers pve1, and is replicated to pve2. */
function replicatedPair() {
  return ordinaryCluster([vm(100, 'pve1', 4, { ...HA, ...ON_ZFS })], {
    cluster: { name: 'lab', version: '9.2', qdevice: true },
    nodes: nodes(2, 4, '16Gi'),
    replication: [{ guest: 100, target: 'pve2' }],
    options: { ha: { shutdown_policy: 'migrate' } },
    ha: {
      rules: [{ name: 'home', type: 'node-affinity', resources: ['vm:100'], nodes: ['pve1:2', 'pve2:1'] }],
    },
  });
}

describe('a maintenance with kubectl cslb in a home lab', function () {
  this.timeout(900_000);
  let world: CommandWorld;

  afterEach(() => world.close());

  async function expectComplete(words: string): Promise<string> {
    const { code, stdout, stderr, text } = await world.run(words, { typed: ['y'] });
    expect(code, stdout + stderr).to.equal(0);
    const { cluster } = world.simulator();
    expect(cluster.violations()).to.deep.equal([]);
    expect(cluster.guests().filter(({ status }) => status !== 'running')).to.deep.equal([]);
    return text;
  }

  const exported = async (words: string) => parse((await world.run(`${words} --export`)).stdout).spec;

  it('reboots a firewall with its node, and brings back the guests of its private bridge @search', async () => {
    world = await openQuickCommandWorld(withFirewall());
    expect(await expectComplete('reboot')).to.include('shut down 100 vm-100');
    const home = world
      .simulator()
      .cluster.guests()
      .filter(({ node }) => node === 'pve1');
    expect(home.map(({ vmid }) => vmid)).to.include.members([100, 101, 102]);
  });

  it('proposes replicatedDisks even if only a guest that HA moves by itself needs that setting', async () => {
    world = await openQuickCommandWorld(replicatedPair());
    expect(await expectComplete('reboot pve1')).to.include('migration.replicatedDisks: true');
  });

  it('names the tie of a guest that HA moves by itself', async () => {
    world = await openQuickCommandWorld({ ...replicatedPair(), backupJobs: [{ id: 'daily', node: 'pve1' }] });
    expect((await world.run('reboot pve1 --dry-run')).text).to.match(
      /HA may break a tie of 100 vm-100 [^.]*backups would stop/,
    );
  });

  it('sets only replicatedDisks for --copy-local-disks if all local disks are already replicated', async () => {
    const replication = [{ guest: 100, target: 'pve2' }];
    world = await openQuickCommandWorld(ordinaryCluster([vm(100, 'pve1', 4, ON_ZFS)], { replication }));
    expect((await exported('drain pve1 --copy-local-disks')).migration).to.deep.equal({
      replicatedDisks: true,
    });
  });

  it('does not inherit container restarts from the policy unless the user passes --restart-containers', async () => {
    const guests = [vm(100, 'pve1', 4), container(101, 'pve2', 1)];
    world = await openQuickCommandWorld(ordinaryCluster(guests), { migration: { containers: 'Restart' } });
    expect((await exported('reboot pve1')).migration).to.deep.equal({ containers: 'Never' });
    expect(await exported('reboot pve1 --restart-containers')).to.not.have.property('migration');
  });

  it('forbids container restarts if the user may not list the policies, which may allow them', async () => {
    const api = createFakeApiClient();
    const guests = [vm(100, 'pve1', 4), container(101, 'pve2', 1)];
    world = await openCommandWorld(ordinaryCluster(guests), {}, (namespace) => inMemory(namespace, api));
    expect(await exported('reboot pve1')).to.not.have.property('migration');
    api.failKind('list', 'BalancePolicy', apiError(403));
    expect((await exported('reboot pve1')).migration).to.deep.equal({ containers: 'Never' });
  });

  it('warns in the preview that a guest which a backup has locked may be shut down too', async () => {
    const guests = [vm(100, 'pve1', 4, ON_ZFS), vm(101, 'pve2', 4, ON_ZFS)];
    world = await openQuickCommandWorld(ordinaryCluster(guests));
    world.simulator().control.backup(101, 3_600_000);
    await world.pass(30_000);
    expect((await world.run('reboot --dry-run')).text).to.include('may shut them down or stall');
  });

  it('names, at the end of a drain, the guests that now get no backups', async () => {
    world = await openQuickCommandWorld(
      ordinaryCluster([vm(100, 'pve1', 4)], { backupJobs: [{ id: 'daily', node: 'pve1' }] }),
    );
    const text = await expectComplete('drain pve1');
    expect(text.slice(text.indexOf('Complete:'))).to.include(
      'vm-100 (100) may get no backups while away from pve1',
    );
  });
});
