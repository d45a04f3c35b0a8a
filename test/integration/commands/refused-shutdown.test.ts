// @extended: It runs the whole operator on the simulator.

import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { type CommandWorld, openCommandWorld } from '../../support/maintenance/command-world.ts';
import {
  container,
  HA,
  MAINTENANCE_PRIVILEGES,
  nodes,
  ON_ZFS,
  ordinaryCluster,
  vm,
} from '../../support/maintenance/ordinary-clusters.ts';
import { inMemory } from '../../support/scenarios/api-place.ts';

const COPIES = 'migration.localDisks: true';
const SHUTDOWNS = 'guestsThatCannotMove: Shutdown';
const NODES = {
  cp1: { vmid: 101, ready: true, controlPlane: true },
  w1: { vmid: 102, ready: true },
  w2: { vmid: 103, ready: true },
};

const kubernetesVms = (gibibytes = 8, more: Partial<GuestDocument> = {}) =>
  Object.entries(NODES).map(([name, { vmid }], at) =>
    vm(vmid, `pve${at + 1}`, gibibytes, { name, disks: [{ storage: 'zfs', size: '4Gi' }], ...more }),
  );

describe('kubectl cslb reboot, with one control-plane VM and two workers on local disks,', function () {
  this.timeout(120_000);
  let world: CommandWorld;
  afterEach(() => world.close());

  async function open(
    guests: readonly GuestDocument[],
    evictsPods = false,
    privileges = MAINTENANCE_PRIVILEGES,
  ): Promise<void> {
    const scenario = ordinaryCluster(
      guests,
      { nodes: nodes(3, 8, '32Gi'), migrationBandwidth: '1000Mi' },
      privileges,
    );
    world = await openCommandWorld(scenario, {}, inMemory, { kubernetesNodes: NODES, evictsPods });
    await world.pass(60_000);
  }

  /** Returns the exit code of a dry run, its text, and the settings that it proposes. */
  async function preview(flags = '') {
    const { code, text, stdout } = await world.run(`reboot --dry-run ${flags}`.trim());
    return { code, text, settings: stdout.match(/(?<=^ {2})[\w.]+: \w+$/gm) };
  }

  for (const evictsPods of [false, true]) {
    for (const [kind, traits] of Object.entries({ VMs: {}, 'HA VMs': HA })) {
      it(`proposes only copies for ${kind}, ${evictsPods ? 'with' : 'without'} rbac.evictPods`, async () => {
        await open(kubernetesVms(8, traits), evictsPods);
        const { code, text, settings } = await preview();
        expect({ code, settings }, text).to.deep.equal({ code: 0, settings: [COPIES] });
        expect(text).to.not.include('moves it instead');
      });
    }

    it(`names the flag that --yes lacks, ${evictsPods ? 'with' : 'without'} rbac.evictPods`, async () => {
      await open(kubernetesVms(), evictsPods);
      const { code, stderr } = await world.run('reboot --yes --shut-down-guests');
      expect(code).to.equal(2);
      expect(stderr.replaceAll(/\s+/g, ' ')).to.include('add --copy-local-disks.');
      expect(await world.maintenances()).to.deep.equal([]);
    });

    it(`leaves a manifest the advice to copy, ${evictsPods ? 'with' : 'without'} rbac.evictPods`, async () => {
      await open(kubernetesVms(), evictsPods);
      await world.addMaintenance('by-hand', {
        nodes: ['pve1'],
        onlyIf: 'Always',
        guestsThatCannotMove: 'Shutdown',
      });
      await world.pass(120_000);
      const [maintenance] = await world.maintenances();
      const stalled = maintenance?.status?.conditions?.find(({ type }) => type === 'Stalled');
      expect(stalled?.message).to.include(`Set \`${COPIES}\` in the maintenance.`);
    });
  }

  it('reboots the host of the control plane after a yes, and stops no guest', async () => {
    await open(kubernetesVms());
    const { code, text } = await world.run('reboot pve1', { typed: ['y'] });
    expect(code, text).to.equal(0);
    const types = world
      .simulator()
      .cluster.tasks()
      .map(({ type }) => type);
    expect(types).to.include.members(['qmigrate', 'stopall']).and.not.include('qmshutdown');
  });

  it('proposes copies to a token that may not start guests', async () => {
    await open(
      kubernetesVms(),
      false,
      MAINTENANCE_PRIVILEGES.filter((name) => name !== 'VM.PowerMgmt'),
    );
    const { code, text, settings } = await preview();
    expect({ code, settings }, text).to.deep.equal({ code: 0, settings: [COPIES] });
  });

  it('still shuts down a container that is no Kubernetes node', async () => {
    await open([...kubernetesVms(), container(200, 'pve1', 1, ON_ZFS)]);
    const { code, settings } = await preview();
    expect({ code, settings }).to.deep.equal({ code: 0, settings: [COPIES, SHUTDOWNS] });
  });

  it('still prefers the shutdown of a worker that it may drain', async () => {
    await open(kubernetesVms(), true);
    const { code, text, settings } = await preview('pve3');
    expect({ code, settings }, text).to.deep.equal({ code: 0, settings: [SHUTDOWNS] });
  });

  it('names rbac.evictPods and the lack of room if the other nodes are too full for a copy', async () => {
    await open(kubernetesVms(24));
    const { code, text } = await preview('pve3');
    expect(code).to.equal(3);
    expect(text).to.include('rbac.evictPods').and.include('the other nodes lack memory');
  });

  it('proposes no copy for VMs that a device binds', async () => {
    await open(kubernetesVms(8, { config: { hostpci0: '0000:01:00' } }));
    const { code, text } = await preview();
    expect(code).to.equal(3);
    expect(text).to.include('rbac.evictPods').and.not.include(COPIES);
  });
});
