import { expect } from 'chai';
import type { NodeMaintenanceSpec } from '../../../src/api/generated/node-maintenance.ts';
import { STOPPED } from '../../../src/api/resource.ts';
import { examined } from '../../support/balancing/cluster-model.ts';
import {
  byOperator,
  requestsWithin,
  showOtherMaintenance,
  showOtherPolicy,
  storeWatch,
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
  operatorTime,
  possibleHarm,
  proxmoxTime,
} from '../../support/guards/earlier-work.ts';
import { type FieldPath, merged } from '../../support/guards/field-paths.ts';
import {
  atFirstRequest,
  changeGuest,
  FIRST,
  showGuest,
  showNode,
  using,
} from '../../support/guards/small-cluster.ts';
import {
  A,
  B,
  DRAIN,
  type Drain,
  POLICY,
  pin,
  remember,
  requestsOfDrain,
  startDrain,
} from '../../support/guards/small-drain.ts';
import type { PolicyWorld } from '../../support/policies/policy-world.ts';
import type { FakeProxmoxCluster } from '../../support/proxmox-cluster/fake-proxmox-cluster.ts';

const SERIAL = { migration: { concurrency: { total: 1 } } };

function reasonsOf(world: PolicyWorld): readonly string[] {
  return (world.maintenance().status?.conditions ?? []).map(({ reason }) => reason);
}

/** A number stands for so many requests, if it is up to the planner which guest goes first. */
type Requests = readonly string[] | number;

interface Effect extends Pick<Drain, 'given' | 'seconds'> {
  readonly migration: object;
  readonly before: Requests;
  readonly after: Requests;
}

/** The compiler asks for each field of a maintenance's `migration`. */
const EFFECTS: Readonly<Record<FieldPath<NonNullable<NodeMaintenanceSpec['migration']>>, Effect>> = {
  'concurrency.total': { migration: { concurrency: { total: 1 } }, before: [A, B], after: 1 },
  'concurrency.perNode': { migration: { concurrency: { perNode: 1 } }, before: [A, B], after: 1 },
  bandwidthLimit: {
    migration: { bandwidthLimit: '50Mi' },
    before: [A, B],
    after: [`${A} bwlimit=50Mi`, `${B} bwlimit=50Mi`],
  },
  containers: {
    given: (proxmox) => changeGuest(proxmox, 301, { type: 'lxc' }),
    migration: { containers: 'Restart' },
    before: [],
    after: [`${A} container`, B],
  },
  localDisks: {
    given: (proxmox) => proxmox.withLocalDisks.add(301),
    migration: { localDisks: true },
    before: [],
    after: [`${A} with-local-disks`, B],
  },
  replicatedDisks: {
    given(proxmox) {
      proxmox.withLocalDisks.add(301);
      showGuest(proxmox, 301, { replicationTargets: ['pve4'] });
    },
    migration: { replicatedDisks: true },
    before: [],
    after: [`${A} with-local-disks`, B],
  },
  ignoreTies: {
    given(proxmox) {
      const tie = {
        kind: 'LocalNetwork',
        harm: 'Outage',
        detail: 'it would be cut off',
        nodes: ['pve4'],
      } as const;
      proxmox.examineGuest = async ({ vmid }) => examined(vmid === 301 ? { ties: [tie] } : {});
    },
    migration: { ignoreTies: ['LocalNetwork'] },
    before: [],
    after: [A, B],
  },
  timeout: {
    given(proxmox) {
      // The third guest could start when the second has arrived. By then, the first is overdue.
      proxmox.addGuest(303, 'pve3');
      for (const vmid of [301, 302, 303]) proxmox.course(vmid, { milliseconds: 65_000 });
      atFirstRequest(proxmox, () =>
        proxmox.course(proxmox.requests[0]?.vmid ?? 0, { milliseconds: 600_000 }),
      );
    },
    seconds: 80,
    migration: { timeout: '1m' },
    before: 3,
    after: 2,
  },
};

function expectRequests(requests: readonly string[], expected: Requests): void {
  expect(typeof expected === 'number' ? requests.length : requests).to.deep.equal(expected);
}

describe('the settings of the migrations of a maintenance', () => {
  for (const [field, { migration, before, after, ...drain }] of Object.entries(EFFECTS)) {
    it(`migration.${field} changes the requests if the maintenance sets it @extended`, async () => {
      expectRequests(await requestsOfDrain(drain), before);
      expectRequests(await requestsOfDrain({ ...drain, spec: { migration } }), after);
    });

    it(`migration.${field} is inherited from the policy`, async () => {
      expectRequests(await requestsOfDrain({ ...drain, policy: { migration } }), after);
    });
  }
});

const newerPolicy = (spec: object): Drain => ({
  given: (_, world) => world.apply('lab', { spec: { mode: 'DryRun', ...spec } }),
});
const containerCopy = (bandwidthLimit: string): Drain => ({
  given(proxmox) {
    changeGuest(proxmox, 301, { type: 'lxc' });
    proxmox.withLocalDisks.add(301);
  },
  spec: {
    ...{ action: 'Reboot', onlyIf: 'Always', guestsThatCannotMove: 'Shutdown', maxContainerCopyTime: '10m' },
    migration: { containers: 'Restart', localDisks: true, bandwidthLimit },
  },
});
const stopFirstGuest = (proxmox: FakeProxmoxCluster) => changeGuest(proxmox, 301, { status: 'stopped' });

const CASES: Readonly<Record<string, readonly [Drain, readonly string[]]>> = {
  'is suspended': [{ spec: { suspend: true } }, []],
  'is stopped': [{ given: (_, world) => world.maintain(DRAIN, 'kernel', { [STOPPED]: 'now' }) }, []],
  'is outside its window': [{ spec: { windows: [{ schedule: '0 12 * * *', duration: '6h' }] } }, []],
  'finds no quorum': [{ given: (proxmox) => Object.assign(proxmox, { quorate: false }) }, []],
  'finds a harmed guest': [{ given: (proxmox, world) => storeWatch(world, harmedGuest(proxmox)) }, []],
  'finds a guest that may have been harmed, which pauses only balancing': [
    { given: (proxmox, world) => storeWatch(world, possibleHarm(proxmox)) },
    [A, B],
  ],
  'has had three failures in a row': [
    { given: (proxmox, world) => remember(world, { history: failures(proxmox) }) },
    [],
  ],
  'cannot store another cooldown': [
    { given: (proxmox, world) => remember(world, { cooldowns: fullCooldowns(proxmox) }) },
    [],
  ],
  'finds a migration of its user that no status lists': [
    {
      given(proxmox, world) {
        remember(world, { lastEvaluationTime: operatorTime(proxmox, -600) });
        proxmox.startForeign(101, 'pve2', { user: proxmox.user });
      },
    },
    [],
  ],
  'finds a migration of a policy in flight': [
    {
      given: (proxmox, world) =>
        showOtherPolicy(world, { migrations: [inFlight(proxmox, { target: 'pve1' })] }, POLICY),
    },
    [],
  ],
  'has statistics that do not show the last migration yet': [
    { given: (proxmox, world) => showOtherPolicy(world, { history: [ended(proxmox, 5)] }, POLICY) },
    [],
  ],
  "finds that a policy's migration of a guest has just failed": [
    { given: (proxmox, world) => showOtherPolicy(world, { cooldowns: [cooldown(proxmox, 301, 1)] }, POLICY) },
    [A, B],
  ],
  'finds a guest in its cooldown after balancing': [
    { given: (proxmox, world) => showOtherPolicy(world, { cooldowns: [cooldown(proxmox, 301)] }, POLICY) },
    [A, B],
  ],
  'finds a failing target': [
    { given: (proxmox, world) => showOtherPolicy(world, failingTarget(proxmox, 'pve4'), POLICY) },
    [],
  ],
  'finds a target that has harmed two guests': [
    { given: (proxmox, world) => storeWatch(world, incidents(proxmox, 'pve4')) },
    [],
  ],
  'finds a node that a command keeps empty': [{ given: (proxmox) => holdByCommand(proxmox, 'pve6') }, []],
  'finds a node that another maintenance keeps empty': [
    {
      given: (proxmox, world) =>
        showOtherMaintenance(world, {
          nodes: [{ name: 'pve6', state: 'Drained', since: operatorTime(proxmox, -600) }],
        }),
    },
    [],
  ],
  'would overfill a target': [{ given: (proxmox) => showNode(proxmox, 'pve4', using(90)) }, []],
  'inherits that it may overfill a target': [
    {
      given: (proxmox) => showNode(proxmox, 'pve4', using(90)),
      policy: { placement: { overfill: 'Allow' } },
    },
    [A, B],
  ],
  'inherits an excluded guest': [{ policy: { exclusions: { vmids: [301] } } }, []],
  'inherits an excluded target': [{ policy: { exclusions: { nodes: ['pve4'] } } }, []],
  'inherits a drained target': [{ policy: { placement: { drainNodes: ['pve4'] } } }, []],
  'inherits an excluded guest from a newer policy': [newerPolicy({ exclusions: { vmids: [301] } }), []],
  'inherits a rule from a newer policy': [newerPolicy({ placement: { rules: [pin(301, 'pve6')] } }), []],
  'inherits a drained target from a newer policy': [newerPolicy({ placement: { drainNodes: ['pve4'] } }), []],
  'inherits the domains of a rule from a newer policy': [
    newerPolicy({
      placement: {
        domains: [
          { name: 'east', nodes: ['pve3', 'pve4'] },
          { name: 'west', nodes: ['pve6'] },
        ],
        rules: [{ name: 'apart', type: 'AntiAffinity', guests: { vmids: [301, 601] }, across: 'Domains' }],
      },
    }),
    [A, B],
  ],
  'has a newer policy, whose concurrency does not apply': [newerPolicy(SERIAL), [A, B]],
  'inherits the tags of ProxLB from a newer policy': [
    {
      given(proxmox, world) {
        showGuest(proxmox, 301, { tags: ['plb_ignore_db'] });
        world.apply('lab', { spec: { mode: 'DryRun', placement: { proxlbTags: true } } });
      },
    },
    [],
  ],
  'can copy a container within maxContainerCopyTime': [
    containerCopy('1Gi'),
    [`${A} container with-local-disks bwlimit=1Gi`, `${B} bwlimit=1Gi`],
  ],
  'cannot copy a container in that time at its bandwidthLimit': [containerCopy('1Mi'), [`${B} bwlimit=1Mi`]],
  'finds a stopped guest': [{ given: stopFirstGuest }, [`${A} stopped`, B]],
  'finds a stopped guest before a reboot': [
    { given: stopFirstGuest, spec: { action: 'Reboot', onlyIf: 'Always' } },
    [B],
  ],
  'inherits a reserve': [{ policy: { placement: { reserve: { memory: '90%' } } } }, []],
  'inherits the limits of balancing, which do not apply': [
    {
      policy: {
        suspend: true,
        maxMigrations: 1,
        maxMigrationsPerDay: 1,
        stabilization: { window: '1h', guestCooldown: '2h' },
      },
    },
    [A, B],
  ],
};

describe('a maintenance that drains a node', () => {
  for (const [situation, [drain, requests]] of Object.entries(CASES)) {
    const isSlow = /harmed two guests|may overfill|a rule from|a reserve/.test(situation);
    it(`requests ${requests.length} of 2 migrations if it ${situation}${isSlow ? ' @extended' : ''}`, async () => {
      let events: PolicyWorld['events'] = [];
      const given: Drain['given'] = (proxmox, world) => {
        events = world.events;
        drain.given?.(proxmox, world);
      };
      expect(await requestsOfDrain({ ...drain, given })).to.deep.equal(requests);
      // A maintenance that has to wait starts no plan, which it would only drop again.
      expect(events.map(({ reason }) => reason)).to.not.include('MigrationsDropped');
    });
  }

  for (const [failed, other] of [
    ['pve4', 'pve6'],
    ['pve6', 'pve4'],
  ] as const) {
    const policy = {
      placement: { rules: [{ ...pin(301, failed), nodes: ['pve4', 'pve6'] }, pin(302, 'pve5')] },
    };
    const requests = [`301 pve3 ${other}`, B];

    it(`does not send a guest to ${failed} again, where its migration has failed once`, async () => {
      const given: Drain['given'] = (proxmox, world) => {
        const entry = ended(proxmox, 900, { vmid: 301, target: failed, outcome: 'Failed' });
        remember(world, {
          history: [entry],
          failingTargets: [{ node: failed, since: entry.endTime, failures: 1 }],
        });
      };
      expect(await requestsOfDrain({ given, policy })).to.deep.equal(requests);
    });
  }

  it('requests neither a migration nor the lock without quorum, and says why', async () => {
    const world = await startDrain({ given: (proxmox) => Object.assign(proxmox, { quorate: false }) });
    expect(await requestsWithin(world, 1)).to.deep.equal([]);
    expect(world.proxmox.calls).to.not.include('takeRebootLock');
    expect(reasonsOf(world)).to.include('NotQuorate');
  });

  it('starts no further plan while a migration of its user runs that no status lists', async () => {
    const world = await startDrain({ spec: SERIAL });
    const { proxmox, events } = world;
    for (const vmid of [301, 302]) proxmox.course(vmid, { milliseconds: 1_000 });
    atFirstRequest(proxmox, () =>
      proxmox.startForeign(101, 'pve2', { user: proxmox.user, milliseconds: 600_000 }),
    );
    expect(await requestsWithin(world, 90)).to.have.lengthOf(1);
    expect(events.filter(({ reason }) => reason === 'MigrationsDropped')).to.have.lengthOf(1);
    expect(reasonsOf(world)).to.include('ForeignMigrations');
  });

  for (const hasDefect of [false, true]) {
    it(`sends ${hasDefect ? 'no guest to a rebooted node with an accepted defect' : 'a guest to a rebooted node'}`, async () => {
      const spec = {
        action: 'Reboot',
        onlyIf: 'Always',
        nodes: ['pve4', 'pve3'],
        nodesThatMayBeDegraded: ['pve4'],
      };
      const world = await startDrain({ spec });
      const status = () => world.maintenance().status ?? {};
      const isDone = () => status().nodes?.some(({ state }) => state === 'Done') === true;
      expect(await world.run(900_000, isDone)).to.equal(true);
      const defect = { kind: 'Reset', time: proxmoxTime(world.proxmox, 0) } as const;
      const nodes = (status().nodes ?? []).map((node) => (node.name === 'pve4' ? { ...node, defect } : node));
      if (hasDefect) remember(world, { ...status(), nodes });
      expect((await requestsWithin(world, 120)).includes(A)).to.equal(!hasDefect);
    });
  }

  it('tracks a migration of its user that no status lists before its first plan, and requests none', async () => {
    const world = await startDrain({});
    const since = operatorTime(world.proxmox, -5);
    remember(world, { node: 'pve3', nodes: [{ name: 'pve3', state: 'Draining', since, drainTime: since }] });
    world.proxmox.startForeign(101, 'pve2', { user: world.proxmox.user });
    expect(await requestsWithin(world, 1)).to.deep.equal([]);
    expect(world.maintenance().status?.migrations?.map(({ vmid }) => vmid)).to.deep.equal([101]);
  });

  it("waits for the statistics after a policy's migration, even if that policy keeps no history", async () => {
    const { world, proxmox, run } = byOperator({ historyLimit: 0, maxMigrations: 1 });
    proxmox.course(101, { milliseconds: 1_000 });
    await run(3);
    world.maintain(DRAIN);
    expect(await run(15)).to.deep.equal([FIRST]);
    expect(await run(60)).to.have.lengthOf(2);
  });

  const WINDOW = { windows: [{ schedule: '0 0 * * *', duration: '6h' }] };
  const changes: readonly (readonly [string, (world: PolicyWorld) => void, number])[] = [
    ['nothing changes', () => undefined, 2],
    ['it is suspended', (world) => world.maintain({ ...DRAIN, ...SERIAL, ...WINDOW, suspend: true }), 1],
    ['it is deleted', (world) => world.removeMaintenance(), 1],
    [
      'its leadership becomes uncertain',
      (world) => Object.assign(world, { leadership: { isCertain: () => false } }),
      1,
    ],
    ['its window closes', (world) => world.leapWall(6 * 3_600_000), 1],
    [
      'the policy excludes the guests',
      (world) => showOtherPolicy(world, {}, merged(POLICY, { exclusions: { vmids: [301, 302] } })),
      1,
    ],
    ['a guest is listed as harmed', (world) => storeWatch(world, harmedGuest(world.proxmox)), 1],
  ];
  for (const [situation, change, count] of changes) {
    it(`requests ${count} of 2 migrations if ${situation} during the first`, async () => {
      const given: Drain['given'] = (proxmox, world) => {
        for (const vmid of [301, 302]) proxmox.course(vmid, { milliseconds: 1_000 });
        atFirstRequest(proxmox, () => change(world));
      };
      expectRequests(await requestsOfDrain({ given, spec: { ...SERIAL, ...WINDOW }, seconds: 8 }), count);
    });
  }
});
