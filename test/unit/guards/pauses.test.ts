import { expect } from 'chai';
import type { BalancePolicyStatus } from '../../../src/api/generated/balance-policy.ts';
import { RETRY_NODES, STOPPED } from '../../../src/api/resource.ts';
import type { OtherMigrations } from '../../../src/migrations/migration-context.ts';
import type { Activity } from '../../../src/policy/status/activity.ts';
import { BALANCERS, type Balancer, byOperator, showOtherPolicy } from '../../support/guards/balancers.ts';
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
  operatorTime,
  possibleHarm,
  proxmoxTime,
} from '../../support/guards/earlier-work.ts';
import { BOTH, FIRST, ONLY_FIRST, WITHOUT_101, WITHOUT_PVE4 } from '../../support/guards/small-cluster.ts';
import { conditionOf } from '../../support/policies/policy-assertions.ts';
import type { FakeProxmoxCluster } from '../../support/proxmox-cluster/fake-proxmox-cluster.ts';

interface Pause {
  readonly spec?: object;
  readonly given?: (balancer: Balancer) => void;
}

/** The compiler asks for each reason for which a policy waits. A text says why a reason has no row here. */
const PAUSES: Readonly<Record<Activity['kind'], Pause | string>> = {
  Acting: 'It is no pause.',
  AwaitingEvaluation: 'It is the wait for `interval`, which is among the fields of a policy.',
  AwaitingApproval: 'The command asks on its terminal, so only the operator is tested, below.',
  ClusterHeld: 'The command knows no other policy, so only the operator is tested, below.',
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
    given: ({ proxmox, remember }) => remember({ dailyMigrations: [{ time: operatorTime(proxmox, -3_600), count: 3 }] }),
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
    status: (proxmox) => ({ history: [101, 102].map((vmid, at) => ended(proxmox, 3_600 - at, { vmid, target: 'pve1' })) }),
    requests: [FIRST],
  },
};

for (const [name, create] of BALANCERS) {
  describe(`before it executes a plan, ${name}`, () => {
    for (const [activity, pause] of Object.entries(PAUSES)) {
      if (typeof pause === 'string') continue;
      it(`requests no migration while its activity is ${activity}`, async () => {
        const balancer = create(pause.spec);
        pause.given?.(balancer);
        expect(await balancer.run(1)).to.deep.equal([]);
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
      ['requests nothing while a guest is harmed', ({ proxmox, remember }) => remember({}, harmedGuest(proxmox)), []],
      [
        'sends no guest to a node that has harmed two',
        ({ proxmox, remember }) => remember({}, incidents(proxmox, 'pve4')),
        WITHOUT_PVE4,
      ],
      ['sends no guest to a node that a command keeps empty', ({ proxmox }) => holdByCommand(proxmox, 'pve4'), WITHOUT_PVE4],
      [
        'leaves a guest that a user has moved back twice',
        ({ proxmox, remember }) =>
          remember({ movedBack: [{ vmid: 101, user: 'root@pam', count: 2, time: proxmoxTime(proxmox, -7_200) }] }),
        WITHOUT_101,
      ],
      [
        'leaves a guest that a user has just migrated',
        ({ proxmox }) => Object.assign(proxmox.startForeign(101, 'pve1', { milliseconds: 1_000 }), { startTime: proxmox.now() - 7_200_000, endTime: proxmox.now() - 3_000_000 }),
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
      Object.assign(proxmox.guests.get(301) ?? {}, { node: 'pve3' });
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

  it('requests no migration after `kubectl cslb stop`', async () => {
    const { world, run, status } = byOperator();
    world.apply('lab', { annotations: { [STOPPED]: 'now' } });
    expect(await run(1)).to.deep.equal([]);
    expect(status().activity).to.equal('Suspended');
  });

  it('requests no migration without quorum', async () => {
    const { world, proxmox, run } = byOperator();
    proxmox.quorate = false;
    expect(await run(1)).to.deep.equal([]);
    expect(conditionOf(world, 'Ready')).to.equal('False NotQuorate');
  });

  for (const [situation, status, spec] of [
    ['has a migration in flight', (proxmox: FakeProxmoxCluster) => ({ migrations: [inFlight(proxmox)] }), undefined],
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

  it('plans with the memory that a migration of another policy will take', async () => {
    const { world, proxmox, run, status } = byOperator({ ...ONLY_FIRST, mode: 'DryRun' });
    showOtherPolicy(world, { migrations: [inFlight(proxmox, { vmid: 999, target: 'pve4', memory: '90Gi' })] });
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
