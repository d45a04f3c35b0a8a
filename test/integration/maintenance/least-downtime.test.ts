// @extended: It runs many variants on the simulator.

import { expect } from 'chai';
import { stringify } from 'yaml';
import { liveLabs, openLiveLab } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { OPERATOR_TOKEN } from '../../support/lab/balance-scenario.ts';
import { FULL_HOME_LAB, FULL_WITH_DATABASE } from '../../support/maintenance/full-clusters.ts';
import { MAINTENANCE_PRIVILEGES, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { openRebootWorld, type RebootWorld } from '../../support/maintenance/reboot-world.ts';

const HOUR_MS = 3_600_000;
const MOVES = { migration: { containers: 'Restart', localDisks: true } };
const REBOOT = { ...MOVES, action: 'Reboot', onlyIf: 'Always', guestsThatCannotMove: 'Shutdown' };
const LACK_OF_MEMORY =
  'the other nodes lack memory (2.8Gi on pve1) to take all guests without getting too full (see relieveAbove)';

describe('on three nodes that are too full to empty, a maintenance', function () {
  this.timeout(600_000);
  const labs = liveLabs();
  let world: RebootWorld;
  afterEach(() => world.close());

  /** Returns the preview that `cslb plan` prints for a maintenance of pve3: its rows by label, and its blockers. */
  async function planOf(spec: object, placement: object = {}) {
    world = await openRebootWorld(FULL_WITH_DATABASE, { spec: { suspend: true } });
    await world.pass(60_000);
    const manifest = (kind: string, own: object) =>
      stringify({
        apiVersion: 'pve-cslb.io/v1alpha1',
        kind,
        metadata: { name: 'lab' },
        spec: { clusterRef: { name: 'lab' }, ...own },
      });
    const objects = [
      manifest('BalancePolicy', { strategy: 'Optimize', placement }),
      manifest('NodeMaintenance', { nodes: ['pve3'], ...spec }),
    ];
    const { env, clock } = openLiveLab(world.simulator, labs.folder, world.clock, OPERATOR_TOKEN);
    const file = labs.save('objects.yaml', objects.join('---\n'));
    const { stdout, stderr } = await runCslb(['plan', '--policy', file], { env, clock: clock() });
    const text = (stdout + stderr).replaceAll(/\n {4,}/g, ' ');
    const rows = [...text.matchAll(/^ {3}(\w.*?) {2,}(.*)$/gm)].map(([, label, value]) => [label, value]);
    return { text, rows: Object.fromEntries(rows), blockers: text.match(/(?<=^ {2}- ).*/gm) };
  }

  const preview = () => world.maintenance().status?.preview;
  const tasksOf = (...types: readonly string[]) =>
    world.simulator.cluster.tasks().filter(({ type }) => types.includes(type));

  it("previews one shutdown with its cause, and the targets' resulting memory usage", async () => {
    const { rows } = await planOf(REBOOT);
    expect(Object.entries(rows)).to.deep.equal([
      ['migrate live', '106 metrics (copies 32Gi twice)'],
      ['restart', '208 dns (copies 32Gi twice, down for about 12m in all)'],
      ['shut down', '206 db'],
      ['reason', `206 db: ${LACK_OF_MEMORY}.`],
      ['fills memory', 'pve2 to 86.3%, pve1 to 85.6%'],
      ['note', 'Local disks are copied a second time when their guests return: 106 metrics, 208 dns.'],
    ]);
  });

  it('previews a drain as blocked by one guest, states the missing memory, and blames no guest that fits', async () => {
    const { text, rows, blockers } = await planOf({ ...MOVES, action: 'Drain' });
    expect(rows).to.include({ 'cannot leave': '206 db' }).and.not.have.property('reason');
    expect(rows).to.have.property('fills memory');
    expect(blockers).to.deep.equal([
      `206 db on pve3: ${LACK_OF_MEMORY}; shutting down 206 db would end that.`,
    ]);
    expect(text).to.include('Blocked:').and.include('→ Shut guests down.');
  });

  it("previews the targets' memory usage above 90 %, and no blocker, with overfill: Allow", async () => {
    const { text, rows } = await planOf({ ...MOVES, action: 'Drain' }, { overfill: 'Allow' });
    expect(rows['fills memory']).to.equal('pve2 to 95.6%, pve1 to 91.9%');
    expect(text).to.not.include('Blocked');
  });

  it('shuts down the VM that the preview announced, even if a container would suffice after the load has dropped', async () => {
    const build = vm(150, 'pve2', 4, {
      demand: { cpu: 0.1, memory: '2560Mi' },
      disks: [{ storage: 'local-lvm', size: '8Gi' }],
      config: { usb0: 'host=1a6e:089a' },
    });
    const guests = [...(FULL_WITH_DATABASE.guests ?? []), build];
    const scenario = { ...FULL_WITH_DATABASE, guests, judge: { mayStop: [106, 150, 206] } };
    world = await openRebootWorld(scenario, {
      spec: { ...REBOOT, nodes: ['pve3'], migration: { ...MOVES.migration, concurrency: { total: 1 } } },
    });
    await world.pass(HOUR_MS, () => tasksOf('vzmigrate').length > 0);
    const announced = preview()?.guests.filter(({ outcome }) => outcome === 'Shutdown');
    expect(announced?.map(({ vmid }) => vmid)).to.deep.equal([106]);

    world.operators.leader()?.kill();
    world.simulator.control.setGuestStatus(150, 'stopped');
    expect(await world.pass(HOUR_MS, world.isComplete)).to.equal(true);
    const shutDown = tasksOf('qmshutdown', 'vzshutdown').filter(({ node }) => node === 'pve3');
    expect(shutDown.map(({ vmid }) => vmid)).to.deep.equal([106]);
  });

  it('reports the missing privilege VM.PowerMgmt in its preview if guestsThatMayShutDown is set', async () => {
    const privileges = MAINTENANCE_PRIVILEGES.filter((name) => name !== 'VM.PowerMgmt');
    const spec = { nodes: ['pve1'], onlyIf: 'Always', guestsThatMayShutDown: [100] };
    world = await openRebootWorld(ordinaryCluster([vm(100, 'pve1', 4)], {}, privileges), { spec });
    await world.pass(HOUR_MS, () => preview() !== undefined);
    expect(preview()?.blockers[0]?.message).to.include('VM.PowerMgmt');
  });

  for (const [title, scenario, nodes, tier] of [
    ['one node', FULL_WITH_DATABASE, ['pve3'], ''],
    ['a whole home lab', FULL_HOME_LAB, ['*'], ' @search'],
  ] as const) {
    it(`shuts down exactly the guests of its preview when it reboots ${title}, although the operator restarts after each migration${tier}`, async () => {
      const spec = { ...REBOOT, nodes };
      world = await openRebootWorld(scenario, { spec: { ...spec, suspend: true } });
      await world.pass(HOUR_MS, () => preview() !== undefined);
      const { guests = [], blockers } = preview() ?? {};
      expect(blockers).to.deep.equal([]);

      world.maintain({ clusterRef: { name: 'soak' }, ...spec });
      let migrations = 0;
      const isComplete = await world.pass(12 * HOUR_MS, () => {
        const { length } = tasksOf('qmigrate', 'vzmigrate');
        if (length > migrations) world.operators.leader()?.kill();
        migrations = length;
        return world.isComplete();
      });
      expect(isComplete, JSON.stringify(world.maintenance().status?.conditions)).to.equal(true);

      const announced = guests.filter(({ outcome }) => outcome === 'Shutdown');
      const shutDown = tasksOf('qmshutdown', 'vzshutdown');
      expect(shutDown.map(({ vmid, node }) => `${vmid} ${node}`)).to.have.members(
        announced.map(({ vmid, node }) => `${vmid} ${node}`),
      );
      expect(world.simulator.cluster.violations()).to.deep.equal([]);
    });
  }
});
