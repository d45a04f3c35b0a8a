import { expect } from 'chai';
import type { BalancePolicyStatus } from '../../../src/api/generated/balance-policy.ts';
import { APPROVE, RETRY_NODES, STOPPED } from '../../../src/api/resource.ts';
import type { OtherMigrations } from '../../../src/migrations/migration-context.ts';
import type { Activity } from '../../../src/policy/status/activity.ts';
import { MAX_STORED_MIGRATIONS } from '../../../src/policy/status/plan-status.ts';
import {
  BALANCERS,
  type Balancer,
  byCommand,
  byOperator,
  showOtherPolicy,
} from '../../support/guards/balancers.ts';
import {
  cooldown,
  ended,
  failingTarget,
  failures,
  fullCooldowns,
  harmedGuest,
  holdByCommand,
  incidents,
  inFlight,
  lockByCommand,
  migratedByRoot,
  operatorTime,
  possibleHarm,
  proxmoxTime,
  watchedGuest,
} from '../../support/guards/earlier-work.ts';
import {
  BOTH,
  changeGuest,
  FIRST,
  ONLY_FIRST,
  showNode,
  showPressure,
  using,
  WITHOUT_101,
  WITHOUT_PVE4,
} from '../../support/guards/small-cluster.ts';
import { conditionOf } from '../../support/policies/policy-assertions.ts';
import type { FakeProxmoxCluster } from '../../support/proxmox-cluster/fake-proxmox-cluster.ts';

interface Pause {
  readonly spec?: object;
  readonly given?: (balancer: Balancer) => void;
}

const bulkShutdown = { action: 'Bulk Shutdown', node: 'pve6' };
/** The compiler asks for each reason for which a policy waits. A text says why a reason has no row here. */
const PAUSES: Readonly<Record<Activity['kind'], Pause | string>> = {
  Acting: 'It is no pause.',
  AwaitingEvaluation: 'It is the wait for `interval`, which is among the fields of a policy.',
  AwaitingApproval: 'The command asks on its terminal, so only the operator is tested, below.',
  ClusterHeld: 'The command knows no other policy, so only the operator is tested, below.',
  BulkShutdown: { given: ({ proxmox }) => Object.assign(proxmox, { bulkShutdown }) },
  Suspended: { spec: { suspend: true } },
  DryRun: 'The command stores no dry run, so only the operator is tested, below.',
  MigrationsFailing: { given: ({ proxmox, remember }) => remember({ history: failures(proxmox) }) },
  Watching: { given: ({ proxmox, remember }) => remember({}, possibleHarm(proxmox)) },
  CooldownsFull: { given: ({ proxmox, remember }) => remember({ cooldowns: fullCooldowns(proxmox) }) },
  OutsideWindow: { spec: { windows: [{ schedule: '0 12 * * *', duration: '1h' }] } },
  NodeMaintenance: { given: ({ proxmox }) => lockByCommand(proxmox, 'pve6') },
  Stabilizing: { spec: { stabilization: { window: '10m' } } },
  DailyLimitReached: {
    spec: { maxMigrationsPerDay: 3 },
    given: ({ proxmox, remember }) =>
      remember({ dailyMigrations: [{ time: operatorTime(proxmox, -3_600), count: 3 }] }),
  },
  ForeignMigrations: {
    given({ proxmox, remember }) {
      remember({ lastEvaluationTime: operatorTime(proxmox, -600) });
      proxmox.startForeign(601, 'pve5', { user: proxmox.user });
    },
  },
  CoolingDown: {
    spec: ONLY_FIRST,
    given: ({ proxmox, remember }) => remember({ cooldowns: [cooldown(proxmox, 101)] }),
  },
};

interface Restriction {
  readonly spec?: object;
  readonly status: (proxmox: FakeProxmoxCluster) => BalancePolicyStatus;
  readonly requests: readonly string[];
}

/** What a record restricts, whether it is the policy's own or that of another policy on the cluster. */
const RESTRICTIONS: Readonly<Record<keyof OtherMigrations, Restriction | string>> = {
  entries: 'A migration in flight is followed by its owner, and holds the cluster against others.',
  maintenanceUids: 'It restricts no migration.',
  displaced: 'It lets a guest go home, and is tested with the maintenances.',
  cooldowns: { status: (proxmox) => ({ cooldowns: [cooldown(proxmox, 101)] }), requests: WITHOUT_101 },
  failingTargets: { status: (proxmox) => failingTarget(proxmox, 'pve4'), requests: WITHOUT_PVE4 },
  hardToMigrate: {
    status: (proxmox) => ({ hardToMigrate: [{ vmid: 101, until: operatorTime(proxmox, 600) }] }),
    requests: WITHOUT_101,
  },
  departures: {
    spec: ONLY_FIRST,
    status: (proxmox) => ({ departures: [{ vmid: 101, node: 'pve4', time: operatorTime(proxmox, -7_200) }] }),
    requests: [],
  },
  // The statistics do not show a migration that has just ended.
  endTimes: { status: (proxmox) => ({ history: [ended(proxmox, 5)] }), requests: [] },
  // The uptime of a guest that has migrated is no reason for the cooldown of a start.
  history: {
    spec: { stabilization: { guestCooldown: '2h' } },
    status: (proxmox) => ({
      history: [101, 102].map((vmid, at) => ended(proxmox, 3_600 - at, { vmid, target: 'pve1' })),
    }),
    requests: [FIRST],
  },
};

for (const [name, create] of BALANCERS) {
  describe(`before it executes a plan, ${name}`, () => {
    for (const [activity, pause] of Object.entries(PAUSES)) {
      if (typeof pause === 'string') continue;
      it(`requests no migration while its activity is ${activity}`, async () => {
        const balancer = create({ interval: '10s', ...pause.spec });
        pause.given?.(balancer);
        await balancer.run(1);
        // The second evaluation has only what the first has stored.
        expect(await balancer.run(12)).to.deep.equal([]);
        expect(balancer.status().activity).to.equal(activity);
      });
    }

    for (const [field, restriction] of Object.entries(RESTRICTIONS)) {
      if (typeof restriction === 'string') continue;
      it(`respects the ${field} in its own record`, async () => {
        const { proxmox, remember, run } = create(restriction.spec);
        remember(restriction.status(proxmox));
        expect(await run(1)).to.deep.equal(restriction.requests);
      });
    }

    const cases: readonly (readonly [string, (balancer: Balancer) => void, readonly string[]])[] = [
      [
        'sends no guest to a node that has harmed two',
        ({ proxmox, remember }) => remember({}, incidents(proxmox, 'pve4')),
        WITHOUT_PVE4,
      ],
      [
        'sends no guest to a node that a command keeps empty',
        ({ proxmox }) => holdByCommand(proxmox, 'pve4'),
        WITHOUT_PVE4,
      ],
      [
        'leaves a guest that a user has moved back twice',
        ({ proxmox, remember }) =>
          remember({
            movedBack: [{ vmid: 101, user: 'root@pam', count: 2, time: proxmoxTime(proxmox, -7_200) }],
          }),
        WITHOUT_101,
      ],
      [
        'leaves a guest that a user has just migrated',
        ({ proxmox }) => migratedByRoot(proxmox, 600),
        WITHOUT_101,
      ],
    ];
    for (const [title, given, requests] of cases) {
      it(title, async () => {
        const balancer = create();
        given(balancer);
        expect(await balancer.run(1)).to.deep.equal(requests);
      });
    }

    it('drains a node without waiting for stabilization.window', async () => {
      const { run } = create({
        ...ONLY_FIRST,
        placement: { drainNodes: ['pve1'] },
        stabilization: { window: '10m' },
      });
      expect(await run(1)).to.deep.equal([FIRST]);
    });

    it('plans nothing while a guest is harmed', async () => {
      const { proxmox, remember, run, status } = create();
      remember({}, harmedGuest(proxmox));
      expect(await run(1)).to.deep.equal([]);
      expect(status().evaluation).to.equal(undefined);
    });

    it('brings no guest back to a node that a user has taken it from within a day', async () => {
      const { proxmox, run } = create(ONLY_FIRST);
      migratedByRoot(proxmox, 7_200, 'pve4');
      expect(await run(1)).to.deep.equal([]);
    });

    it('brings no guest back to a node that it has taken it from within a day @extended', async () => {
      const { proxmox, run } = create({
        ...ONLY_FIRST,
        interval: '30s',
        stabilization: { guestCooldown: '0s' },
      });
      proxmox.course(101, { milliseconds: 1_000 });
      expect(await run(3)).to.deep.equal([FIRST]);
      showNode(proxmox, 'pve4', { ...using(80), cpuUsedShare: 0.8 });
      await run(40);
      expect(await run(40)).to.deep.equal([FIRST]);
    });

    it('sends no third guest to a node after two migrations to it have failed', async () => {
      const { proxmox, remember, run } = create({ maxMigrations: 1, interval: '30s' });
      remember({ failingTargets: [{ node: 'pve4', since: proxmoxTime(proxmox, -600), failures: 1 }] });
      proxmox.nextStart(101, { kind: 'Refused', message: 'no' });
      await run(1);
      expect(await run(40)).to.deep.equal([FIRST, '102 pve1 pve3']);
    });

    it('relieves a node of pressure no further until the average shows the last departure', async () => {
      const { proxmox, remember, run } = create({
        ...ONLY_FIRST,
        tolerance: '100%',
        relieveAbove: { cpuPressure: '10%' },
      });
      showPressure(proxmox, 'pve1', { cpu: 0.5, memory: 0 });
      remember({ departures: [{ vmid: 601, node: 'pve1', time: operatorTime(proxmox, -60) }] });
      expect(await run(1)).to.deep.equal([]);
    });

    it('counts its migrations towards maxMigrationsPerDay in its next run', async () => {
      const { run, status } = create({ maxMigrationsPerDay: 1, interval: '2m' });
      expect(await run(100)).to.deep.equal([FIRST]);
      expect(await run(40)).to.deep.equal([FIRST]);
      expect(status().activity).to.equal('DailyLimitReached');
    });

    it('does not move a guest again within guestCooldown, even off a drained node', async () => {
      const { proxmox, run } = create({
        strategy: 'Optimize',
        interval: '2m',
        placement: { drainNodes: ['pve3'] },
        exclusions: { nodes: ['pve1', 'pve2', 'pve5', 'pve6'] },
      });
      expect(await run(100)).to.deep.equal(['301 pve3 pve4']);
      changeGuest(proxmox, 301, { node: 'pve3' });
      expect(await run(40)).to.deep.equal(['301 pve3 pve4']);
    });
  });
}

describe('before it executes a plan, the operator also', () => {
  for (const [activity, mode] of [
    ['DryRun', 'DryRun'],
    ['AwaitingApproval', 'Approve'],
  ]) {
    it(`requests no migration in the mode ${mode}`, async () => {
      const { run, status } = byOperator({ mode });
      expect(await run(1)).to.deep.equal([]);
      expect(status().activity).to.equal(activity);
    });
  }

  it('requests no more than maxMigrations of an approved plan', async () => {
    const { world, run, status } = byOperator({ mode: 'Approve', maxMigrations: 1 });
    await run(1);
    world.apply('lab', { annotations: { [APPROVE]: status().plan?.id ?? '' } });
    expect(await run(1)).to.deep.equal([FIRST]);
  });

  it('requests no migration after `kubectl cslb stop`', async () => {
    const { world, run, status } = byOperator();
    world.apply('lab', { annotations: { [STOPPED]: 'now' } });
    expect(await run(1)).to.deep.equal([]);
    expect(status().activity).to.equal('Suspended');
  });

  it('leaves a guest that may have been harmed by an earlier migration', async () => {
    const { proxmox, remember, run } = byOperator();
    const guest = { ...watchedGuest(proxmox), vmid: 101, harmTime: proxmoxTime(proxmox, -60) };
    remember({}, { possiblyHarmedGuests: [{ ...guest, state: 'Stopped' }] });
    expect(await run(1)).to.deep.equal(WITHOUT_101);
  });

  it('does not evaluate a policy that is being deleted, once its last migration has ended', async () => {
    const { world, proxmox, run, status } = byOperator({ maxMigrations: 1, interval: '10s' });
    proxmox.course(101, { milliseconds: 1_000 });
    await run(0.5);
    const { lastEvaluationTime } = status();
    world.markDeleted();
    expect(await run(40)).to.deep.equal([FIRST]);
    expect(status().lastEvaluationTime).to.equal(lastEvaluationTime);
    expect(conditionOf(world, 'Ready')).to.equal('True Migrating');
  });

  it('brings a guest home that a deleted maintenance has displaced', async () => {
    const { remember, run } = byOperator({ ...ONLY_FIRST, tolerance: '100%' });
    remember({ displaced: [{ vmid: 101, home: 'pve4', ties: ['BackupJob'], maintenanceUid: 'deleted' }] });
    expect(await run(1)).to.deep.equal([FIRST]);
  });

  it('proposes no more migrations for approval than the status can list', async () => {
    const { proxmox, run, status } = byOperator({
      ...{
        mode: 'Approve',
        strategy: 'Optimize',
        tolerance: '100%',
        maxMigrations: MAX_STORED_MIGRATIONS + 1,
      },
      placement: { drainNodes: ['pve3'] },
    });
    for (let at = 0; at < MAX_STORED_MIGRATIONS; at += 1)
      proxmox.addGuest(1_000 + at, 'pve3', { status: 'stopped' });
    await run(1);
    expect(status().plan?.migrationCount).to.equal(MAX_STORED_MIGRATIONS);
  });

  it('requests no migration without quorum', async () => {
    const { world, proxmox, run } = byOperator();
    proxmox.quorate = false;
    expect(await run(1)).to.deep.equal([]);
    expect(conditionOf(world, 'Ready')).to.equal('False NotQuorate');
  });

  for (const [situation, status, spec] of [
    [
      'has a migration in flight',
      (proxmox: FakeProxmoxCluster) => ({ migrations: [inFlight(proxmox)] }),
      undefined,
    ],
    ['is older and may start migrations', () => ({}), {}],
  ] as const) {
    it(`requests no migration while another policy ${situation}`, async () => {
      const balancer = byOperator();
      showOtherPolicy(balancer.world, status(balancer.proxmox), spec);
      expect(await balancer.run(1)).to.deep.equal([]);
      expect(balancer.status().activity).to.equal('ClusterHeld');
    });
  }

  for (const [field, restriction] of Object.entries(RESTRICTIONS)) {
    if (typeof restriction === 'string') continue;
    it(`respects the ${field} in the record of another policy`, async () => {
      const { world, proxmox, run } = byOperator(restriction.spec);
      showOtherPolicy(world, restriction.status(proxmox));
      expect(await run(1)).to.deep.equal(restriction.requests);
    });
  }

  it('plans with the memory that a migration of another policy will take @extended', async () => {
    const { world, proxmox, run, status } = byOperator({ ...ONLY_FIRST, mode: 'DryRun' });
    showOtherPolicy(world, {
      migrations: [inFlight(proxmox, { vmid: 999, target: 'pve4', memory: '90Gi' })],
    });
    await run(1);
    expect(status().plan?.migrations ?? []).to.deep.equal([]);
  });

  it('uses a failing target and a node that has harmed guests again after retry-nodes', async () => {
    const { world, proxmox, remember, run } = byOperator();
    remember(failingTarget(proxmox, 'pve3'), incidents(proxmox, 'pve4'));
    world.apply('lab', { annotations: { [RETRY_NODES]: 'now' } });
    expect(await run(1)).to.deep.equal(BOTH);
  });

  it('sends no guest to a node that a NodeMaintenance keeps empty', async () => {
    const { world, run } = byOperator({ suspend: true });
    world.maintain({ action: 'Drain', nodes: ['pve4'] });
    await run(15);
    world.apply('lab', { spec: { suspend: false } });
    expect(await run(1)).to.deep.equal(WITHOUT_PVE4);
  });

  it('requests no migration while a NodeMaintenance works on a node', async () => {
    const { world, run, status } = byOperator({ suspend: true });
    world.maintain({ action: 'Drain', nodes: ['pve6'] });
    await run(1);
    world.apply('lab', { spec: { suspend: false } });
    expect(await run(1)).to.deep.equal([]);
    expect(status().activity).to.equal('NodeMaintenance');
  });
});

describe('before it executes a plan, cslb balance also', () => {
  it("leaves a guest that root has just migrated, although root is the command's own user", async () => {
    const { proxmox, run } = byCommand();
    Object.assign(proxmox, { user: 'root@pam' });
    migratedByRoot(proxmox, 600);
    expect(await run(1)).to.deep.equal(WITHOUT_101);
  });

  for (const [moment, secondsAgo] of [
    ['before', 0],
    ['after', 600],
  ] as const) {
    it(`requests nothing if it finds, ${moment} it has planned, that a guest may have been harmed`, async () => {
      const { proxmox, remember, run } = byCommand();
      const watchedGuests = [{ ...watchedGuest(proxmox), balancing: true, hasRun: true, proven: true }];
      remember({ history: [ended(proxmox, secondsAgo)] }, { watchedGuests });
      changeGuest(proxmox, 601, { status: 'stopped' });
      expect(await run(60)).to.deep.equal([]);
    });
  }
});
