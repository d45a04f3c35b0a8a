// @extended: It runs many variants on the simulator.

import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import type { Simulator } from '../../../simulator/simulator.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { balancePolicy } from '../../support/lab/lab-objects.ts';
import { container, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { standaloneCommand } from '../../support/maintenance/standalone-command.ts';
import { startDirectSimulator } from '../../support/simulator/direct-reads.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

const ALL_FLAGS = '--restart-containers --copy-local-disks --shut-down-guests';
const onZfs = (size: string, name: string) => ({ name, disks: [{ storage: 'zfs', size }] });

describe('cslb reboot', function () {
  this.timeout(300_000);
  const labs = liveLabs();
  let running: Simulator | undefined;
  afterEach(async () => {
    await running?.stop();
    running = undefined;
  });

  async function open(guests: readonly GuestDocument[], changes: object = {}) {
    const clock = createVirtualClock();
    const scenario = ordinaryCluster(guests, { migrationBandwidth: '110Mi', ...changes });
    const simulator = await startDirectSimulator({ scenario, clock });
    running = simulator;
    await clock.advance(60_000);
    const tasksOf = (type: string) => simulator.cluster.tasks().filter((task) => task.type === type);
    return { ...simulator, tasksOf, cslb: standaloneCommand(simulator, labs.folder, clock.advance) };
  }

  it('takes the nodes in the order of the accepted preview, although the load has changed since', async () => {
    const { cslb, control, tasksOf } = await open([
      vm(101, 'pve1', 2),
      vm(102, 'pve2', 3),
      vm(103, 'pve3', 8),
    ]);
    const first = await cslb('reboot pve1 pve2 --yes', { stopsWhen: () => true });
    expect(first.text).to.match(/1\. pve1 .* 2\. pve2/);
    control.setDemand(102, { memory: 100 * 2 ** 20 });

    const { code, text } = await cslb('reboot pve1 pve2 --yes');
    expect(code, text).to.equal(0);
    expect(tasksOf('stopall').map(({ node }) => node)).to.deep.equal(['pve1', 'pve2']);
  });

  describe('with a container of 150Gi and a policy that copies local disks', () => {
    const GUESTS = [
      container(202, 'pve2', 4, onZfs('150Gi', 'files')),
      container(203, 'pve2', 1, onZfs('4Gi', 'dns')),
    ];
    const policyWith = (more: object = {}) =>
      labs.save(
        'policy.yaml',
        JSON.stringify(
          balancePolicy(
            { name: 'lab', namespace: 'lab' },
            { strategy: 'Optimize', migration: { containers: 'Restart', localDisks: true }, ...more },
          ),
        ),
      );

    it('shows the size and the downtime of each copy, and the flag that avoids the long copy', async () => {
      const { cslb } = await open(GUESTS);
      const { text } = await cslb(`reboot pve2 --dry-run --policy ${policyWith()}`);
      expect(text).to.include(
        '202 files (copies 150Gi twice, down for about 52m in all), 203 dns (copies 4Gi twice, down for about 2m in all)',
      );
      expect(text).to.include(
        'Copying keeps 202 files down for longer than a reboot takes: --shut-down-guests',
      );
      expect(text).not.to.include('under a minute');
    });

    it('promises no downtime with an unused disk, and shuts down only for the known part of a copy', async () => {
      const withUnused = (size: string, name: string) => ({
        name,
        disks: [
          { storage: 'zfs', size },
          { storage: 'zfs', size, kind: 'unused' as const },
        ],
      });
      const { cslb } = await open([
        container(202, 'pve2', 4, withUnused('150Gi', 'files')),
        container(203, 'pve2', 1, withUnused('8Gi', 'dns')),
      ]);
      const copying = await cslb('drain pve2 --dry-run');
      expect(copying.text).to.include('202 files (copies 150Gi or more, down for an unknown time)');
      expect(copying.text).to.include(
        'the longest takes an unknown time; disks of known size alone can take about 26m',
      );
      const { text } = await cslb(`reboot pve2 --dry-run ${ALL_FLAGS}`);
      expect(text).to.include(
        '202 files: copying its 150Gi of disks twice would keep it down for about 52m or longer.',
      );
      expect(text).to.include('203 dns (copies 8Gi or more twice, down for an unknown time)');
    });

    const WITH_UNUSED = container(204, 'pve2', 1, {
      disks: [
        { storage: 'zfs', size: '8Gi' },
        { storage: 'zfs', size: '1Gi', kind: 'unused' },
      ],
    });

    it('still names the longest known downtime beside a copy of unknown length', async () => {
      const { cslb } = await open([...GUESTS, WITH_UNUSED]);
      const { text } = await cslb('drain pve2 --dry-run');
      expect(text).to.include(
        'the longest takes an unknown time; disks of known size alone can take about 26m',
      );
    });

    it("counts the datacenter's bandwidth limit for the known part of a copy", async () => {
      const { cslb } = await open([WITH_UNUSED], { options: { bwlimit: 'migration=20480' } });
      const { text } = await cslb(`reboot pve2 --dry-run ${ALL_FLAGS}`);
      expect(text).to.include('copying its 8Gi of disks twice would keep it down for about 14m or longer.');
    });

    it('does not claim to count the bandwidth limit in the cost of a copy of unknown length', async () => {
      const { cslb } = await open([WITH_UNUSED], { options: { bwlimit: 'migration=20480' } });
      const { text } = await cslb('drain pve2 --dry-run');
      expect(text).to.include('can take about 2m, or longer with a bandwidth limit');
    });

    it('shuts that container down with --shut-down-guests, and still moves the small container', async () => {
      const { cslb, cluster } = await open(GUESTS);
      const { code, text } = await cslb(
        `reboot pve2 --yes --restart-containers --shut-down-guests --policy ${policyWith()}`,
      );
      expect(code, text).to.equal(0);
      expect(text).to.include(
        '202 files: copying its 150Gi of disks twice would keep it down for about 52m.',
      );
      expect(text).not.to.include('is not used');
      const movedVmids = cluster.tasks().flatMap(({ type, vmid }) => (type === 'vzmigrate' ? vmid : []));
      expect(movedVmids).to.deep.equal([203, 203]);
      expect(cluster.guests().map(({ status }) => status)).to.deep.equal(['running', 'running']);
    });

    it('is matched by `cslb plan`, which shows the same size and downtime for a planned migration', async () => {
      const { cslb } = await open(GUESTS);
      const { text } = await cslb(`plan --policy ${policyWith({ placement: { drainNodes: ['pve2'] } })}`);
      expect(text).to.include('The migration copies 150Gi of disks, with an expected downtime of about 26m.');
    });
  });

  describe('in a guest of the cluster', () => {
    const inAdmin = { env: { HOSTNAME: 'admin' } };

    for (const [title, guest, cause] of [
      [
        'restart its container',
        container(204, 'pve2', 1, { name: 'admin' }),
        'a container stops when it moves',
      ],
      [
        'shut down its VM',
        vm(204, 'pve2', 2, { name: 'admin', config: { usb0: 'host=10c4:ea60' } }),
        'it uses devices',
      ],
    ] as const)
      it(`refuses to ${title}, but exports the manifest for an operator`, async () => {
        const { cslb, cluster } = await open([guest]);
        const { code, text } = await cslb(`reboot --yes ${ALL_FLAGS}`, inAdmin);
        expect(text).to.include(`204 admin on pve2: this command runs in it, and ${cause}`);
        expect(text).to.include('run the command on another machine');
        expect(code).to.equal(3);
        expect(cluster.tasks()).to.deep.equal([]);
        expect((await cslb(`reboot --export ${ALL_FLAGS}`, inAdmin)).code).to.equal(0);
      });

    it('marks its VM in the preview, and lets that VM migrate live', async () => {
      const { cslb } = await open([vm(204, 'pve2', 2, onZfs('8Gi', 'admin'))]);
      const { code, text } = await cslb(`reboot pve2 --dry-run ${ALL_FLAGS}`, inAdmin);
      expect(text).to.include('migrate live 204 admin').and.include('This command runs in 204 admin');
      expect(code).to.equal(0);
    });

    it('stalls instead of restarting its container, if it continues the work of another machine', async () => {
      const { cslb, tasksOf } = await open([container(204, 'pve2', 1, { name: 'admin' })]);
      await cslb(`reboot pve2 --yes ${ALL_FLAGS}`, { stopsWhen: () => true });
      const { code, text } = await cslb(`reboot pve2 --yes ${ALL_FLAGS}`, inAdmin);
      expect(text).to.include('this command runs in it');
      expect(code).to.equal(3);
      expect([...tasksOf('vzmigrate'), ...tasksOf('stopall')]).to.deep.equal([]);
    });
  });
});
