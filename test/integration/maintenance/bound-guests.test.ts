// @extended: It reboots simulated nodes.

import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import {
  container,
  nodes,
  ON_ZFS,
  ordinaryCluster,
  threeApart,
  vm,
} from '../../support/maintenance/ordinary-clusters.ts';
import { openRebootWorld, type RebootWorld } from '../../support/maintenance/reboot-world.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const MINUTE_MS = 60_000;
const SHUTDOWN = { guestsThatCannotMove: 'Shutdown' };
const THREE = nodes(3, 16, '64Gi');
const SMALL = nodes(3, 8, '16Gi');

interface BoundCase {
  readonly cluster: ScenarioDocument;
  readonly migration?: object;
}

/** In each cluster, guest 100 cannot leave pve1. */
const BOUND: Readonly<Record<string, BoundCase>> = {
  'its CPU type': {
    cluster: ordinaryCluster([vm(100, 'pve1', 8, { cpuType: 'host' })], {
      nodes: THREE.map((node) => ({ ...node, cpuModel: node.name })),
    }),
  },
  'a bridge that only its node has': {
    cluster: ordinaryCluster(
      [vm(100, 'pve1', 4, { config: { net1: 'virtio=BC:24:11:00:00:09,bridge=vmbr1' } })],
      {
        networks: [{ name: 'vmbr0' }, { name: 'vmbr1', nodes: ['pve1'] }],
      },
    ),
  },
  'too many vCPUs': {
    cluster: ordinaryCluster([vm(100, 'pve1', 4, { cpus: 24 })], {
      nodes: THREE.map((node, at) => ({ ...node, cpus: at === 0 ? 32 : 16 })),
    }),
  },
  'a local snapshot': {
    cluster: ordinaryCluster([
      vm(100, 'pve1', 4, { disks: [{ storage: 'zfs', size: '8Gi', snapshots: ['old'] }] }),
    ]),
    migration: { localDisks: true },
  },
  'a lack of room on the other nodes': {
    cluster: ordinaryCluster([vm(100, 'pve1', 12, ON_ZFS), vm(102, 'pve2', 12), vm(103, 'pve3', 12)], {
      nodes: SMALL,
    }),
    migration: { localDisks: true },
  },
};

describe('a reboot', function () {
  this.timeout(600_000);
  let world: RebootWorld;
  afterEach(() => world.close());

  const stalled = () =>
    world.maintenance().status?.conditions?.find(({ type }) => type === 'Stalled')?.message;
  const tasksOf = (type: string) => world.simulator.cluster.tasks().filter((task) => task.type === type);

  async function expectComplete(): Promise<void> {
    expect(await world.pass(60 * MINUTE_MS, world.isComplete), stalled()).to.equal(true);
    const { cluster } = world.simulator;
    expect(cluster.violations()).to.deep.equal([]);
    expect(cluster.guests().filter(({ status }) => status !== 'running')).to.deep.equal([]);
  }

  for (const [cause, { cluster, migration = {} }] of Object.entries(BOUND)) {
    it(`stalls at once if a guest cannot move because of ${cause}, and shuts the guest down once that is allowed${searchUnless(cause !== 'too many vCPUs')}`, async () => {
      const spec = { nodes: ['pve1'], onlyIf: 'Always', migration };
      world = await openRebootWorld(cluster, { spec });
      await world.pass(2 * MINUTE_MS, () => stalled() !== undefined);
      expect(stalled())
        .to.include('Guests that cannot leave pve1: 100 vm-100 (')
        .and.include('`guestsThatCannotMove: Shutdown`');
      world.maintain({ clusterRef: { name: 'soak' }, ...spec, ...SHUTDOWN });
      await expectComplete();
      expect(tasksOf('qmshutdown').map(({ vmid }) => vmid)).to.deep.equal([100]);
    });
  }

  it('migrates a VM instead of shutting it down, although containers that may restart need the same room', async () => {
    const full = { demand: { cpu: 0.1, memory: '4Gi' } };
    const guests = [
      vm(100, 'pve1', 4, full),
      container(101, 'pve1', 4, full),
      container(104, 'pve1', 4, full),
      vm(102, 'pve2', 11),
      vm(103, 'pve3', 17),
    ];
    const spec = { nodes: ['pve1'], onlyIf: 'Always', migration: { containers: 'Restart' }, ...SHUTDOWN };
    world = await openRebootWorld(ordinaryCluster(guests, { nodes: SMALL }), { spec });
    await expectComplete();
    expect(tasksOf('qmigrate').map(({ vmid }) => vmid)).to.include(100);
    expect(tasksOf('qmshutdown')).to.deep.equal([]);
  });

  it('does not shut down an HA guest that an anti-affinity rule keeps from moving, and suggests haGuestsThatCannotMove', async () => {
    world = await openRebootWorld(threeApart('conditional'), { spec: { onlyIf: 'Always', ...SHUTDOWN } });
    await world.pass(2 * MINUTE_MS);
    expect(stalled()).to.include('`haGuestsThatCannotMove: Shutdown`');
    expect(tasksOf('stopall')).to.deep.equal([]);
  });

  for (const policy of ['migrate', 'failover'] as const) {
    it(`does not start if an HA guest cannot move and HA's shutdown policy is ${policy}, despite haGuestsThatCannotMove: Shutdown`, async () => {
      world = await openRebootWorld(threeApart(policy), {
        spec: { onlyIf: 'Always', haGuestsThatCannotMove: 'Shutdown' },
      });
      await world.pass(2 * MINUTE_MS);
      expect(stalled()).to.include('shutdown_policy=conditional');
      expect(tasksOf('stopall')).to.deep.equal([]);
    });
  }

  it("leaves it to HA to restart an HA guest that could not move, if HA's shutdown policy is freeze", async () => {
    const spec = { nodes: ['pve2'], onlyIf: 'Always', haGuestsThatCannotMove: 'Shutdown' };
    world = await openRebootWorld(threeApart('freeze'), { spec });
    await expectComplete();
    expect(tasksOf('qmstart').map(({ vmid, user }) => [vmid, user])).to.deep.equal([[102, 'root@pam']]);
  });
});
