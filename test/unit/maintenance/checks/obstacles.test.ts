// @extended: It is slow.
import { expect } from 'chai';
import type { CephHealthIssue } from '../../../../src/balancing/outage/ceph-state.ts';
import { manualUrl } from '../../../../src/lib/manual.ts';
import type { ShutdownImpact } from '../../../../src/proxmox/nodes/shutdown-impact.ts';
import { cephWith, quorumOf } from '../../../support/balancing/cluster-services.ts';
import {
  expectNoHarm,
  isComplete,
  maintainedNode,
  maintenanceCondition,
  rebooted,
} from '../../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../support/policies/policy-world.ts';
import { createFakeProxmoxCluster } from '../../../support/proxmox-cluster/fake-proxmox-cluster.ts';

const HOUR = 3_600_000;
const MINUTE = 60_000;
const ONE = { nodes: ['pve3'], onlyIf: 'Always' };

interface Obstacle {
  readonly title: string;
  readonly arrange: (world: PolicyWorld) => void;
  readonly clear: (world: PolicyWorld) => void;
  readonly reason: string;
  readonly message: string;
}

const stake = (title: string, of: Partial<ShutdownImpact>, reason: string, message: string): Obstacle => ({
  title,
  arrange: (world) => {
    world.proxmox.power.stake = of;
  },
  clear: (world) => {
    world.proxmox.power.stake = {};
  },
  reason,
  message,
});

const OBSTACLES: readonly Obstacle[] = [
  stake(
    'quorum would be lost',
    { quorum: quorumOf(['pve1', 'pve2', 'pve3', 'pve4'], ['pve4']) },
    'QuorumAtRisk',
    'Without pve3 the cluster would have 2 of the 3 votes that it needs: bring pve4 back.',
  ),
  stake(
    "the quorum's votes are unreadable",
    { quorum: { kind: 'Unreadable', detail: 'Timeout.' } },
    'QuorumAtRisk',
    'The votes could not be read: Timeout.',
  ),
  stake(
    'Ceph is unreadable',
    { ceph: { kind: 'Unreadable', detail: 'Timeout.' } },
    'CephUnhealthy',
    "Ceph's state could not be read: Timeout.",
  ),
  stake(
    'Ceph would lose copies',
    { ceph: cephWith([{ weight: 'Unsafe', message: "Pool 'vm' would have 1 copy and needs 2" }]) },
    'CephUnhealthy',
    "Pool 'vm' would have 1 copy and needs 2.",
  ),
  {
    title: 'another node has just booted',
    arrange: ({ proxmox }) => {
      proxmox.power.rebootedLately.add('pve5');
    },
    clear: ({ proxmox }) => proxmox.power.rebootedLately.clear(),
    reason: 'NodeUnavailable',
    message: 'Up for less than 5 minutes: pve5.',
  },
  stake(
    'OSDs of Ceph are nearly full',
    {
      ceph: cephWith([
        { weight: 'Doubtful', check: 'OSD_NEARFULL', message: 'Ceph reports OSD_NEARFULL (1 nearfull osd)' },
      ]),
    },
    'CephUnhealthy',
    'To reboot anyway, name OSD_NEARFULL in spec.ignoredCephWarnings.',
  ),
  stake(
    'Ceph has several warnings that the spec could ignore',
    {
      ceph: cephWith(
        ['OSD_DOWN', 'OSD_HOST_DOWN'].map((check) => ({
          weight: 'Doubtful',
          check,
          message: `Ceph reports ${check}`,
        })),
      ),
    },
    'CephUnhealthy',
    'name OSD_DOWN, OSD_HOST_DOWN in spec.ignoredCephWarnings.',
  ),
  stake('a backup runs on the node', { tasks: ['vzdump 300'] }, 'NodeBusy', 'Tasks run on pve3: vzdump 300.'),
  {
    title: 'another node is offline',
    arrange: ({ proxmox }) => proxmox.offline.add('pve5'),
    clear: ({ proxmox }) => proxmox.offline.delete('pve5'),
    reason: 'NodeUnavailable',
    message:
      'Not available: pve5 (the node is offline). Bring it back, or name it in spec.nodesThatMayBeOff.',
  },
  {
    title: 'HA recovers a guest',
    arrange: ({ proxmox }) => proxmox.addGuest(950, 'pve5', { haManaged: true, haState: 'recovery' }),
    clear: ({ proxmox }) => proxmox.removeGuest(950),
    reason: 'HaBusy',
    message: 'Proxmox HA is busy with guests: 950 (recovery).',
  },
  {
    title: 'another client migrates a guest',
    arrange: ({ proxmox }) => {
      proxmox.startForeign(100, 'pve5', { milliseconds: 20 * MINUTE });
    },
    clear: () => undefined,
    reason: 'NodeBusy',
    message: 'Another client is migrating guests: 100 (root@pam).',
  },
  {
    title: 'the credentials may not reboot nodes',
    arrange: ({ proxmox }) => {
      proxmox.power.missingPrivileges = ['Sys.PowerMgmt on /nodes'];
    },
    clear: ({ proxmox }) => {
      proxmox.power.missingPrivileges = [];
    },
    reason: 'Forbidden',
    message: `The credentials lack Sys.PowerMgmt on /nodes: run \`kubectl cslb init HOST --maintenance\`, or see ${manualUrl('docs/guides/maintenance.md')} for a token of your own.`,
  },
  {
    title: 'the credentials may not see every guest',
    arrange: ({ proxmox }) => {
      proxmox.hidesGuests = true;
    },
    clear: ({ proxmox }) => {
      proxmox.hidesGuests = false;
    },
    reason: 'Forbidden',
    message: `The credentials lack VM.Audit on /vms: run \`kubectl cslb init HOST --maintenance\`, or see ${manualUrl('docs/guides/maintenance.md')} for a token of your own.`,
  },
  {
    title: 'a guest cannot leave the node',
    arrange: ({ proxmox }) => proxmox.withLocalDisks.add(300),
    clear: ({ proxmox }) => proxmox.withLocalDisks.delete(300),
    reason: 'GuestsLeft',
    message: 'Guests that cannot leave pve3: 300 vm-300',
  },
  {
    title: 'a backup has left a lock on a guest',
    arrange: ({ proxmox }) => proxmox.addGuest(300, 'pve3', { lock: 'backup' }),
    clear: ({ proxmox }) => proxmox.addGuest(300, 'pve3'),
    reason: 'GuestsLeft',
    message: 'locked (backup); it has no running task, so remove the lock: `qm unlock 300`',
  },
  {
    title: 'a hibernation has left a lock on a guest',
    arrange: ({ proxmox }) => proxmox.addGuest(300, 'pve3', { lock: 'suspending' }),
    clear: ({ proxmox }) => proxmox.addGuest(300, 'pve3'),
    reason: 'GuestsLeft',
    message: 'locked (suspending); it has no running task, so remove the lock: `qm unlock 300`',
  },
  {
    title: 'a guest is paused and would lose its state in the reboot',
    arrange: ({ proxmox }) => proxmox.addGuest(300, 'pve3', { status: 'paused' }),
    clear: ({ proxmox }) => proxmox.addGuest(300, 'pve3'),
    reason: 'GuestsLeft',
    message:
      'not running but paused; if a user has paused it on this node, resume it with `qm resume 300`; otherwise it may be a leftover of a failed migration, which `qm stop 300` ends',
  },
  {
    title: "a guest on the node is in HA's error state",
    arrange: ({ proxmox }) => proxmox.addGuest(300, 'pve3', { haManaged: true, haState: 'error' }),
    clear: ({ proxmox }) => proxmox.addGuest(300, 'pve3'),
    reason: 'GuestsLeft',
    message:
      'run `ha-manager set vm:300 --state disabled && sleep 20 && ha-manager set vm:300 --state started`, which restarts the guest',
  },
  {
    title: 'the other nodes have no room',
    arrange: ({ proxmox }) => proxmox.addGuest(300, 'pve3', { memoryBytes: 95.5 * 2 ** 30 }),
    clear: ({ proxmox }) => proxmox.addGuest(300, 'pve3'),
    reason: 'NoRoom',
    message: 'no room for its memory of 95.5Gi',
  },
];

describe('a maintenance', () => {
  for (const { title, arrange, clear, reason, message } of OBSTACLES) {
    it(`waits, and reports the reason, while ${title}`, async () => {
      const world = createPolicyWorld();
      arrange(world);
      world.maintain(ONE);
      await world.run(10 * MINUTE);
      expect(maintenanceCondition(world, 'Ready')).to.equal(`False ${reason}`);
      expect(maintainedNode(world, 'pve3')).to.include({ state: 'Waiting', reason });
      expect(maintainedNode(world, 'pve3')?.message).to.include(message);
      // Policies may go on meanwhile.
      expect(world.maintenance().status).to.not.have.property('node');
      expect(world.proxmox.requests).to.deep.equal([]);
      clear(world);
      expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
      expectNoHarm(world);
    });
  }

  it('does not reboot a drained node while another node has been offline since the drain', async () => {
    const world = createPolicyWorld();
    world.maintain(ONE);
    await world.run(HOUR, () => maintainedNode(world, 'pve3')?.state === 'Draining');
    world.proxmox.offline.add('pve5');
    await world.run(HOUR);
    expect(maintainedNode(world, 'pve3')).to.include({ state: 'Drained', reason: 'NodeUnavailable' });
    expect(rebooted(world)).to.deep.equal([]);
    world.proxmox.offline.delete('pve5');
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
    expectNoHarm(world);
  });

  it('waits with the reason ClusterHeld while another maintenance keeps a node drained', async () => {
    const world = createPolicyWorld();
    world.maintain({ nodes: ['pve3'], action: 'Drain' }, 'disk');
    expect(await world.run(HOUR, () => isComplete(world, 'disk'))).to.equal(true);
    world.maintain({ nodes: ['pve3', 'pve4'], onlyIf: 'Always' });
    await world.run(HOUR);
    expect(maintenanceCondition(world, 'Ready')).to.equal('False ClusterHeld');
    expect(rebooted(world)).to.deep.equal([]);
    world.removeMaintenance('disk');
    expect(await world.run(6 * HOUR, () => isComplete(world))).to.equal(true);
    expectNoHarm(world);
  });

  it('takes turns with another maintenance of the same nodes, so that each node reboots twice', async () => {
    const world = createPolicyWorld(3, 1);
    world.maintain({ onlyIf: 'Always' }, 'one');
    world.maintain({ onlyIf: 'Always' }, 'two');
    expect(await world.run(12 * HOUR, () => isComplete(world, 'one') && isComplete(world, 'two'))).to.equal(
      true,
    );
    expect(rebooted(world)).to.have.lengthOf(6);
    expectNoHarm(world);
  });

  it('stalls with the reason InvalidSpec if it selects more nodes than the status can list', async () => {
    const base = createPolicyWorld();
    const names = Array.from({ length: 65 }, (_, index) => `pve${index + 1}`);
    const world = createPolicyWorld(0, 0, { ...base, proxmox: createFakeProxmoxCluster(base.clock, names) });
    // By name, pve9 is the last node.
    for (const node of ['pve1', 'pve9'])
      world.proxmox.power.kernels.set(node, ['6.14.8-1-pve', '6.17.2-1-pve']);
    world.maintain({ nodes: ['*'] });
    expect(await world.run(20 * MINUTE, () => isComplete(world))).to.equal(false);
    expect(maintenanceCondition(world, 'Stalled')).to.equal('True InvalidSpec');

    world.maintain({ nodes: ['pve9'] });
    await world.run(20 * MINUTE);
    expect([isComplete(world), rebooted(world)]).to.deep.equal([true, ['pve1', 'pve9']]);
  });

  it('stalls with the reason NodeNotFound for an unknown node name, and still reboots the other nodes', async () => {
    const world = createPolicyWorld();
    world.maintain({ nodes: ['pve33', 'pve3'], onlyIf: 'Always' });
    await world.run(HOUR);
    expect(rebooted(world)).to.deep.equal(['pve3']);
    expect(maintenanceCondition(world, 'Ready')).to.equal('False NodeNotFound');
    expect(maintenanceCondition(world, 'Stalled')).to.equal('True NodeNotFound');
    expect(maintenanceCondition(world, 'Complete')).to.equal('False NodesLeft');
  });
});

describe('a maintenance that checks the cluster', () => {
  const SLOW: CephHealthIssue = {
    weight: 'Harmless',
    check: 'BLUESTORE_SLOW_OP_ALERT',
    message: 'Ceph reports BLUESTORE_SLOW_OP_ALERT (1 OSD)',
  };
  const FULL: CephHealthIssue = {
    weight: 'Doubtful',
    check: 'OSD_NEARFULL',
    message: 'Ceph reports OSD_NEARFULL',
  };

  for (const [title, arrange, spec, note] of [
    [
      'Ceph has a harmless warning',
      ({ proxmox }: PolicyWorld) => {
        proxmox.power.stake = { ceph: cephWith([SLOW]) };
      },
      {},
      'Ceph reports BLUESTORE_SLOW_OP_ALERT (1 OSD).',
    ],
    [
      'Ceph has a warning that is in ignoredCephWarnings',
      ({ proxmox }: PolicyWorld) => {
        proxmox.power.stake = { ceph: cephWith([FULL]) };
      },
      { ignoredCephWarnings: ['OSD_NEARFULL'] },
      'Ceph reports OSD_NEARFULL.',
    ],
    [
      'the reboot will start a stopped guest that has onboot',
      ({ proxmox }: PolicyWorld) => {
        proxmox.addGuest(950, 'pve3', { status: 'stopped' });
        proxmox.addGuest(951, 'pve3', { status: 'stopped' });
        proxmox.power.withOnboot.add(950);
      },
      {},
      'The reboot of pve3 starts guests that are stopped now: 950 (vm-950).',
    ],
    [
      'a node in nodesThatMayBeOff is offline',
      ({ proxmox }: PolicyWorld) => {
        proxmox.offline.add('pve5');
        proxmox.power.mayBeOff.add('pve5');
      },
      { nodesThatMayBeOff: ['pve5'] },
      'May be off: pve5.',
    ],
    [
      "a guest on another node is in HA's error state",
      ({ proxmox }: PolicyWorld) => {
        proxmox.addGuest(950, 'pve5', { haManaged: true, haState: 'error', status: 'stopped' });
      },
      {},
      'Guests are in the HA error state: 950. For 950, fix the cause, then run `ha-manager set vm:950 --state disabled && sleep 20 && ha-manager set vm:950 --state started`.',
    ],
  ] as const) {
    it(`proceeds with a warning if ${title}`, async () => {
      const world = createPolicyWorld();
      arrange(world);
      world.maintain({ ...ONE, ...spec });
      expect(await world.run(HOUR, () => maintainedNode(world, 'pve3')?.state === 'Draining')).to.equal(true);
      await world.run(5_000);
      expect(maintainedNode(world, 'pve3')?.message).to.equal(note);
      expect(world.events.find(({ reason }) => reason === 'NodeDraining')?.message).to.contain(note);
      expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
      expectNoHarm(world);
    });
  }

  it('waits with stoppedGuestsWithOnboot: Wait if the reboot would start a stopped guest', async () => {
    const world = createPolicyWorld();
    world.proxmox.addGuest(950, 'pve3', { status: 'stopped' });
    world.proxmox.power.withOnboot.add(950);
    world.maintain({ ...ONE, stoppedGuestsWithOnboot: 'Wait' });
    await world.run(HOUR);
    expect(maintenanceCondition(world, 'Ready')).to.equal('False GuestsLeft');
    expect(maintainedNode(world, 'pve3')?.message).to.equal(
      'The reboot of pve3 would start guests that are stopped: 950 (vm-950). Clear their onboot: `qm set 950 --onboot 0`.',
    );
    world.proxmox.power.withOnboot.clear();
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
  });

  it('waits while Ceph replicas are missing, even if ignoredCephWarnings lists the warning', async () => {
    const world = createPolicyWorld();
    world.proxmox.power.stake = {
      ceph: cephWith([{ weight: 'Unsafe', message: 'Ceph reports PG_DEGRADED' }]),
    };
    world.maintain({ ...ONE, ignoredCephWarnings: ['PG_DEGRADED'] });
    await world.run(HOUR);
    expect(maintenanceCondition(world, 'Ready')).to.equal('False CephUnhealthy');
    expect(rebooted(world)).to.deep.equal([]);
  });
});
