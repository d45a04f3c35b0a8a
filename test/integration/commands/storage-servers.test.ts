// @extended: It runs many variants on the simulator.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { answerWith, failReads } from '../../support/maintenance/host-world.ts';
import { nodes, vm } from '../../support/maintenance/ordinary-clusters.ts';

type Storage = NonNullable<ScenarioDocument['storages']>[number];

const TANK = { name: 'tank', type: 'nfs', content: 'images', shared: true } as const;
const REBOOT =
  '{apiVersion: pve-cslb.io/v1alpha1, kind: NodeMaintenance, metadata: {name: kernel}, spec: {clusterRef: {name: lab}, nodes: [pve1], action: Reboot}}';

const flat = (text: string) => text.replaceAll(/\s+/g, ' ');

describe('a storage that a node of the cluster serves', () => {
  const labs = liveLabs();

  const start = (...storages: readonly Storage[]) =>
    labs.start({
      nodes: nodes(3, 16, '64Gi').map((node, at) => ({ ...node, ip: `192.0.2.1${at + 1}` })),
      networks: [{ name: 'vmbr0' }, { name: 'vmbr1', cidr: '10.9.0.{n}/24' }],
      storages,
      guests: [1, 2, 3].map((at) =>
        vm(100 * at, `pve${at}`, 4, { disks: [{ storage: 'tank', size: '8Gi' }] }),
      ),
    });

  const SERVERS: Readonly<Record<string, readonly Storage[]>> = {
    'its address': [{ ...TANK, server: '192.0.2.11' }],
    'its full name': [{ ...TANK, server: 'PVE1.lab.example' }],
    'the address of its storage bridge': [{ ...TANK, server: '10.9.0.1' }],
    'the portal of the iSCSI storage below an LVM': [
      { name: 'san', type: 'iscsi', content: 'none', shared: true, portal: '192.0.2.11:3260' },
      { ...TANK, type: 'lvm', base: 'san:0.0.0.scsi-1' },
    ],
    'its name, with the content vm-vol': [{ ...TANK, content: 'vm-vol', server: 'pve1' }],
    'its name, with the content ct-vol': [{ ...TANK, content: 'backup,ct-vol', server: 'pve1' }],
    'its only NVMe portal': [{ ...TANK, type: 'nvmeof', portals: '192.0.2.11:4420' }],
    'two NVMe portals below an LVM': [
      { name: 'san', type: 'nvmeof', content: 'none', shared: true, portals: '192.0.2.11,10.9.0.1:4421' },
      { ...TANK, type: 'lvm', base: 'san:nvme-eui.0025385' },
    ],
  };

  for (const [way, storages] of Object.entries(SERVERS)) {
    it(`fails cslb check if the storage names the node by ${way}, also in both kinds of snapshot`, async () => {
      const { env } = await start(...storages);
      const [plain, anonymous] = [join(labs.folder, 'lab.json'), join(labs.folder, 'anonymous.json')];
      await runCslb(['snapshot', plain], { env });
      await runCslb(['snapshot', '--anonymise', anonymous], { env });
      const live = await runCslb(['check'], { env });

      expect(flat(live.stdout))
        .to.include('pve1 is lost, storage tank is lost with its server, which stops 3 guests')
        .and.include('1 guest would stay down');
      expect(live.code).to.equal(3);
      expect((await runCslb(['check', '--snapshot', plain])).stdout).to.equal(live.stdout);
      expect(flat((await runCslb(['check', '--snapshot', anonymous])).stdout)).to.match(
        /node1 is lost, storage storage\d is lost with its server/,
      );
      expect(readFileSync(anonymous, 'utf8')).not.to.match(/192\.0\.2|10\.9\.0|lab\.example|(?<!\+)pve1/i);
    });
  }

  it('does not count for the loss of another node', async () => {
    const { env } = await start({ ...TANK, server: 'pve1' });
    expect((await runCslb(['check', '--without', 'pve2'], { env })).code).to.equal(0);
  });

  it('is not assumed for a server whose address or name only begins like that of a node', async () => {
    const { env } = await start(
      { ...TANK, server: '192.0.2.111' },
      { ...TANK, name: 'other', server: 'pve10' },
    );
    expect((await runCslb(['check'], { env })).code).to.equal(0);
  });

  it('survives the loss of a node if another host has an NVMe portal too', async () => {
    const { env } = await start({ ...TANK, type: 'nvmeof', portals: '192.0.2.11,[fd00::99]:4420' });
    expect((await runCslb(['check'], { env })).code).to.equal(0);
  });

  it('is not searched for in a cluster whose only shared storage is Ceph', async () => {
    const { env, simulator } = await start({ ...TANK, type: 'rbd' });
    failReads(simulator, /^\/storage$/);
    expect((await runCslb(['check'], { env })).code).to.equal(0);
  });

  it('is recognized by any spelling of an IPv6 address in corosync.conf', async () => {
    const { env, simulator } = await start({ ...TANK, server: '[FD00:0::1]' });
    const members = [1, 2, 3].map((at) => ({ node: `pve${at}`, ring1_addr: `fd00::${at}` }));
    answerWith(simulator, /^\/cluster\/config\/nodes$/, members);
    expect(flat((await runCslb(['check'], { env })).stdout)).to.include('pve1 is lost, storage tank');
  });

  it('makes cslb check answer Unknown while the storages cannot be read', async () => {
    const lab = await start({ ...TANK, server: 'nas' });
    failReads(lab.simulator, /^\/storage$/);
    const { stdout } = await runCslb(['check'], { env: lab.env, clock: lab.clock() });
    expect(flat(stdout)).to.match(/^Unknown: .* serves a storage/);
  });

  it('is unknown to a snapshot of an earlier release, and cslb check says so', async () => {
    const { env } = await start({ ...TANK, server: 'pve1' });
    const file = join(labs.folder, 'lab.json');
    await runCslb(['snapshot', file], { env });
    const {
      responses: { '/storage': _, ...responses },
      ...rest
    } = JSON.parse(readFileSync(file, 'utf8'));
    const old = labs.save('old.json', JSON.stringify({ ...rest, responses }));
    const { code, stdout, stderr } = await runCslb(['check', '--snapshot', old]);
    expect(code).to.equal(0);
    expect(flat(stdout + stderr)).to.include('assumed to be harmless: /storage');
  });

  it('blocks the reboot in cslb plan, live and from a snapshot, and names its guests', async () => {
    const { env } = await start({ ...TANK, server: '192.0.2.11' });
    const file = join(labs.folder, 'lab.json');
    await runCslb(['snapshot', file], { env });
    const plan = ['plan', '--policy', labs.save('reboot.yaml', REBOOT), '--strict'];
    for (const { code, stdout } of [
      await runCslb(plan, { env }),
      await runCslb([...plan, '--snapshot', file]),
    ]) {
      expect(flat(stdout))
        .to.include('pve1 serves the storage tank')
        .and.include('200 (vm-200), 300 (vm-300)');
      expect(code).not.to.equal(0);
    }
  });

  describe('to a single guest on another node', () => {
    /** Returns a function that runs `cslb plan` for a manifest, on a snapshot that `edit` may change. */
    async function planWith(guest: Partial<GuestDocument>, edit = (snapshot: string) => snapshot) {
      const { env } = await labs.start({
        nodes: nodes(3, 16, '64Gi'),
        storages: [{ ...TANK, server: 'pve1' }],
        guests: [vm(200, 'pve2', 4, { disks: [{ storage: 'tank', size: '8Gi' }], ...guest })],
      });
      const file = labs.save('lab.json', edit((await runCslb(['snapshot'], { env })).stdout));
      return async (manifest: string) =>
        flat(
          (await runCslb(['plan', '--snapshot', file, '--policy', labs.save('reboot.yaml', manifest)]))
            .stdout,
        );
    }

    it('blocks the reboot while that guest is stopped only for its backup', async () => {
      const plan = await planWith({ status: 'stopped', lock: 'backup' });
      expect(await plan(REBOOT)).to.match(/Blocked: - pve1 serves the storage tank.* 200 \(vm-200\)/);
    });

    it('blocks the reboot while that guest has no statistics, unless the storage may be off', async () => {
      const plan = await planWith({}, (snapshot) =>
        snapshot.replaceAll(/"status": ?"running"/g, '"status":"unknown"'),
      );
      expect(await plan(REBOOT)).to.include('tank, which may be used by guests that could not be read: 200.');
      expect(await plan(REBOOT.replace('action:', 'storagesThatMayBeOff: [tank], action:')))
        .to.include('reboots up to 1 node')
        .and.not.include('Blocked');
    });
  });
});
