import { expect } from 'chai';
import type { PlanStatus } from '../../../../src/api/generated/balance-policy.ts';
import type { Cluster } from '../../../../src/balancing/model/cluster.ts';
import { delayAfter, type Review, reviewPlan } from '../../../../src/policy/evaluation/review-plan.ts';
import { presentBasis } from '../../../../src/policy/evaluation/waiting-plan.ts';
import { ballast, steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';
import {
  livePlan,
  PLAN_TIME,
  storedPlan,
  vmsOn,
  withGuest,
} from '../../../support/policies/waiting-plans.ts';

const MINUTE_MS = 60_000;
const OTHERS = [...vmsOn(2, 8, 1), ...vmsOn(3, 8, 1)];
const UNEVEN = steadyNodes([...vmsOn(1, 8, 10), ...OTHERS]);
const FULL = steadyNodes([...vmsOn(1, 10, 9.5), ...OTHERS]);
const OVERLOADED = steadyNodes([...vmsOn(1, 8, 1, 4), ...OTHERS]);
const EVEN = steadyNodes([...vmsOn(1, 8, 1), ...OTHERS]);
const APPROVED = { isCommitted: true, isWindowClosed: true, own: { approvedUntil: '2026-01-02T00:00:00Z' } };
const KEPT = { isCommitted: true, isWindowClosed: true, own: { keptUntil: '2026-01-02T00:00:00Z' } };
const shortFor = (node: string, minutes: number) => ({
  cpuShortages: new Map([[node, minutes * MINUTE_MS]]),
});

interface Circumstances extends Partial<Review> {
  readonly spec?: object;
  /** Changes to the stored plan. */
  readonly own?: Partial<PlanStatus>;
}

/** Reviews the plan for one cluster an hour later on another. Returns the cause, the minutes of grace and the reason. */
function verdict(before: Cluster, after: Cluster, { spec, own, ...more }: Circumstances = {}): string {
  const stored = { ...storedPlan(livePlan(before, spec)), ...own };
  const live = livePlan(after, spec);
  const { cpuShortages = new Map() } = more;
  const objection = reviewPlan({
    stored,
    basis: presentBasis(stored, live, cpuShortages),
    live,
    recentLoads: [],
    cpuShortages,
    isCommitted: false,
    isWindowClosed: false,
    isEarlyInWindow: false,
    now: PLAN_TIME + 60 * MINUTE_MS,
    ...more,
  });
  return objection ? `${objection.cause} ${objection.graceMs / MINUTE_MS}: ${objection.reason}` : 'waits on';
}

function withUnread(cluster: Cluster, ...names: readonly string[]): Cluster {
  const unread = { availability: 'Unknown', detail: 'no response', uptimeSeconds: 9e5 } as const;
  const nodes = cluster.nodes.map((node) =>
    names.includes(node.name) ? { name: node.name, ...unread } : node,
  );
  return { ...cluster, nodes };
}

describe('the review of whether a waiting plan holds up a relief', () => {
  it('replaces even an approved plan at once if another node runs out of memory', () => {
    const after = steadyNodes([...vmsOn(1, 8, 10), ...vmsOn(2, 8, 12), ...vmsOn(3, 8, 1)]);
    expect(verdict(UNEVEN, after, APPROVED)).to.equal(
      'Change 0: pve2 is out of memory, and is relieved first',
    );
  });

  it('keeps a plan that takes a guest from the full node', () => {
    expect(verdict(FULL, FULL)).to.equal('waits on');
  });

  const BUSY_PVE4 = [...vmsOn(4, 8, 1, 4)];
  const before = steadyNodes([...UNEVEN.guests, ...vmsOn(4, 8, 5)]);
  const after = steadyNodes([...UNEVEN.guests, ...BUSY_PVE4]);
  for (const [plan, circumstances, minutes, isReplaced] of [
    ['an unapproved plan', {}, 4, false],
    ['an unapproved plan', {}, 5, true],
    ['an approved plan', APPROVED, 50, false],
    ['an approved plan', APPROVED, 60, true],
  ] as const) {
    it(`${isReplaced ? 'replaces' : 'keeps'} ${plan} if another node has been short of CPU for ${minutes} minutes`, () => {
      expect(verdict(before, after, { ...circumstances, ...shortFor('pve4', minutes) })).to.equal(
        isReplaced ? 'Change 0: pve4 is short of CPU, and another plan relieves it' : 'waits on',
      );
    });
  }

  it("keeps a plan during one node's burst, although another node has been short for an hour", () => {
    expect(verdict(before, after, shortFor('pve9', 60))).to.equal('waits on');
  });

  it('keeps a plan if no other can relieve the node that is short of CPU', () => {
    const stuck = steadyNodes([...UNEVEN.guests, ballast(400, 20, 16), ballast(401, 20, 16)]);
    expect(verdict(before, stuck, shortFor('pve4', 60))).to.equal('waits on');
  });

  it("keeps the relief of the morning's node if another node is short in the afternoon", () => {
    const morning = steadyNodes([...OVERLOADED.guests, ballast(400, 8, 14), vm(401, 1), vm(402, 1)]);
    const afternoon = steadyNodes([...EVEN.guests, ballast(400, 8, 14), vm(401, 1, 9), vm(402, 1, 9)]);
    expect(verdict(morning, afternoon, { ...KEPT, ...shortFor('pve4', 60) })).to.equal('waits on');
  });

  const { migrations, migrationCount } = storedPlan(livePlan(OVERLOADED));
  const first = { migrations: migrations.slice(0, 1), migrationCount: 1 };
  const nodes = OVERLOADED.nodes.map((node) =>
    node.name === 'pve1' && node.availability === 'Online'
      ? { ...node, stats: { ...node.stats, loadAverage: [42, 42, 42] as const } }
      : node,
  );
  for (const [plan, circumstances, expected] of [
    ['replaces an unapproved', { own: {} }, 'Change 0: pve1 is short of CPU, and another plan relieves it'],
    ['replaces a kept', KEPT, 'Change 0: pve1 is short of CPU, and another plan relieves it'],
    ['keeps an approved', APPROVED, 'waits on'],
  ] as const) {
    it(`${plan} relief that would leave its node short by the load average`, () => {
      const partial = { ...circumstances, own: { ...circumstances.own, ...first }, ...shortFor('pve1', 60) };
      expect(migrationCount).to.be.above(1);
      expect(verdict(OVERLOADED, { ...OVERLOADED, nodes }, partial)).to.equal(expected);
    });
  }

  it('keeps a relief that cures its node, although the latest plan is longer', () => {
    expect(verdict(OVERLOADED, OVERLOADED, { own: first, ...shortFor('pve1', 60) })).to.equal('waits on');
  });
});

describe('the review of whether a waiting plan can run', () => {
  const renamed = withGuest(UNEVEN, 100, { name: 'wiki' });
  const ONE = { maxMigrations: 1 };

  it('has no objection while too few nodes can be read', () => {
    expect(verdict(UNEVEN, withUnread(renamed, 'pve2', 'pve3'))).to.equal('waits on');
  });

  it('replaces a plan without migrations', () => {
    const own = { migrations: [], migrationCount: 0 };
    expect(verdict(UNEVEN, UNEVEN, { own })).to.equal('Change 0: it has no migration');
  });

  for (const [plan, circumstances, minutes] of [
    ['an unapproved plan', { isWindowClosed: true }, 0],
    ['an approved plan in its window', { isCommitted: true }, 0],
    ['an approved plan before its window', APPROVED, 5],
  ] as const) {
    it(`gives ${plan} ${minutes} minutes if its guest was renamed`, () => {
      expect(verdict(UNEVEN, renamed, { ...circumstances, spec: ONE })).to.match(
        new RegExp(`^Change ${minutes}: .*is now another guest`),
      );
    });
  }

  it('lets only an approved plan skip an impossible migration', () => {
    expect(verdict(UNEVEN, renamed, APPROVED)).to.equal('waits on');
    expect(verdict(UNEVEN, renamed)).to.match(/^Change 0/);
    expect(verdict(UNEVEN, withGuest(UNEVEN, 100, { node: 'pve3' }))).to.match(/^Change 0/);
  });

  it('lets no approved plan skip a migration that makes room for another', () => {
    const [out = expect.fail('There is no plan.')] = storedPlan(livePlan(UNEVEN)).migrations;
    const back = { ...out, vmid: 200, name: vm(200, 1).name, source: 'pve2', target: 'pve1', memory: '1Gi' };
    const own = { migrations: [out, back], migrationCount: 2 };
    expect(verdict(UNEVEN, renamed, { isCommitted: true, own })).to.match(
      /^Change 0: .*is now another guest/,
    );
  });

  it('accepts what the planner has just planned again, although the replay would not', () => {
    const live = livePlan(UNEVEN, ONE);
    const stricter = {
      ...live,
      settings: { ...live.settings, placement: { ...live.settings.placement, memoryReserveFraction: 0.9 } },
    };
    expect(verdict(UNEVEN, UNEVEN, { spec: ONE, live: stricter })).to.equal('waits on');
    const longer = { ...stricter, plan: livePlan(UNEVEN).plan };
    expect(verdict(UNEVEN, UNEVEN, { spec: ONE, live: longer })).to.match(/^Change 0/);
  });

  describe('if the CPUs of its target have become busy', () => {
    const before = steadyNodes([...vmsOn(1, 8, 10, 2), ballast(200, 5), ballast(201, 5)]);
    const after = steadyNodes([...vmsOn(1, 8, 10, 2), ballast(200, 5, 15.5), ballast(201, 5, 15.5)]);

    it('gives the plan five minutes', () => {
      expect(verdict(before, after, { spec: ONE })).to.match(/^Change 5: pve2 would need more than/);
    });

    for (const [strategy, expected] of [
      ['Cslb', /^waits on/],
      ['Optimize', /^Change Infinity: pve2 would need more than/],
    ] as const) {
      it(`believes the ${strategy === 'Cslb' ? 'planner' : 'present load'} if ${strategy} plans the same again`, () => {
        const spec = { ...ONE, strategy };
        const live = { ...livePlan(before, spec), cluster: after, clusterWithCooldowns: after };
        expect(verdict(before, after, { spec, live })).to.match(expected);
      });
    }
  });

  const backedUp = (cluster: Cluster) => withGuest(cluster, 100, { lock: 'backup', activeTask: 'vzdump' });

  it('pauses the grace period while a task holds a guest, even if the plan seems needless', () => {
    expect(verdict(UNEVEN, backedUp(EVEN), { isCommitted: true })).to.match(
      /^Task Infinity: .*locked \(backup\)/,
    );
  });

  it('lets a task hold the relief of a full node for an hour, unless it is approved for a window', () => {
    expect(verdict(FULL, backedUp(FULL), { spec: ONE })).to.match(/^Task 60/);
    expect(verdict(FULL, backedUp(FULL), { ...APPROVED, spec: ONE })).to.match(/^Task Infinity/);
  });

  it('lets an approved plan wait for a task although a node that it does not relieve is out of memory', () => {
    const after = steadyNodes([...UNEVEN.guests, ballast(400, 96)]);
    expect(verdict(UNEVEN, backedUp(after), { isCommitted: true })).to.match(/^Task/);
  });

  it('lets an approved relief of memory go on without a guest that a task holds', () => {
    expect(verdict(FULL, backedUp(FULL), { isCommitted: true })).to.equal('waits on');
  });

  for (const [situation, after, minutes] of [
    ['another guest can move instead', UNEVEN, 60],
    ['the plan is needless', EVEN, 60],
    ['no other guest can move', steadyNodes([vm(100, 10), ballast(101, 70), ...OTHERS]), Infinity],
  ] as const) {
    it(`waits ${minutes} minutes for a lock without a task if ${situation}`, () => {
      expect(verdict(UNEVEN, withGuest(after, 100, { lock: 'backup' }), { spec: ONE })).to.match(
        new RegExp(`^Unexplained ${minutes}:`),
      );
    });
  }

  it('does not take an unreadable target for a lasting obstacle, and ignores an unreadable third node', () => {
    expect(verdict(UNEVEN, withUnread(UNEVEN, 'pve2'), { spec: ONE })).to.match(/^Unexplained 60:/);
    expect(verdict(UNEVEN, withUnread(renamed, 'pve3'), { spec: ONE })).to.match(/^Change 0:/);
  });

  describe('if one of its nodes is offline', () => {
    function withOffline(cluster: Cluster, name: string): Cluster {
      const offline = {
        name,
        availability: 'Offline',
        detail: 'the node is offline',
        uptimeSeconds: 0,
      } as const;
      return {
        ...cluster,
        nodes: cluster.nodes.map((node) => (node.name === name ? offline : node)),
        guests: cluster.guests.map((guest) =>
          guest.node === name ? { ...guest, name: '', isNameUnknown: true } : guest,
        ),
      };
    }

    it('names the node, and does not take a guest without a name for another one', () => {
      expect(verdict(UNEVEN, withOffline(UNEVEN, 'pve1'))).to.match(/^Change 0: qemu\/100 .*offline/i);
    });

    for (const [when, circumstances, expected] of [
      ['awaits the node before its window', APPROVED, /^Unexplained 60/],
      [
        'awaits the node early in its window',
        { ...APPROVED, isWindowClosed: false, isEarlyInWindow: true },
        /^Unexplained 60/,
      ],
      ['gives up late in its window', { ...APPROVED, isWindowClosed: false }, /^Change 0/],
      ['gives up without an approval', { isWindowClosed: true }, /^Change 0/],
    ] as const) {
      it(when, () => {
        expect(verdict(UNEVEN, withOffline(UNEVEN, 'pve2'), { ...circumstances, spec: ONE })).to.match(
          expected,
        );
      });
    }
  });

  describe('if one migration of a relief of CPU is impossible when its window opens', () => {
    const EARLY = { ...KEPT, isWindowClosed: false, isEarlyInWindow: true };
    const stopped = withGuest(EVEN, 100, { status: 'stopped' });

    it('waits for it early in the window, and skips it later', () => {
      expect(verdict(OVERLOADED, stopped, EARLY)).to.match(/^Change Infinity: qemu\/100/);
      expect(verdict(OVERLOADED, stopped, { ...EARLY, isEarlyInWindow: false })).to.equal('waits on');
    });

    it('does not wait if the planner has just planned the same again', () => {
      const live = livePlan(OVERLOADED);
      const placement = { ...live.settings.placement, memoryReserveFraction: 0.99 };
      const stricter = { ...live, settings: { ...live.settings, placement } };
      expect(verdict(OVERLOADED, OVERLOADED, { ...EARLY, live: stricter })).to.equal('waits on');
    });

    it('does not wait with another plan, or while a node is out of memory', () => {
      expect(verdict(UNEVEN, withGuest(UNEVEN, 100, { name: 'wiki' }), EARLY)).to.equal('waits on');
      expect(verdict(OVERLOADED, withGuest(FULL, 100, { status: 'stopped' }), EARLY)).to.equal('waits on');
    });

    it('waits for a guest that has left only if the plan depends on it', () => {
      const left = withGuest(OVERLOADED, 100, { node: 'pve3' });
      const [out = expect.fail('There is no plan.')] = storedPlan(livePlan(OVERLOADED)).migrations;
      const back = { ...out, vmid: 200, name: vm(200, 1).name, source: 'pve2', target: 'pve1' };
      const having = (...migrations: readonly (typeof out)[]) => ({
        ...EARLY,
        own: { ...KEPT.own, migrations, migrationCount: migrations.length },
      });
      expect(verdict(OVERLOADED, left, EARLY)).to.equal('waits on');
      for (const plan of [having(out), having(out, back)])
        expect(verdict(OVERLOADED, left, plan)).to.include('the guest is now on pve3');
    });
  });

  describe('if a relief of memory would exceed the overcommit limit of its target', () => {
    const thin = (node: number, gibs: number) => ({
      ...ballast(100 * node, 10),
      memoryMaxBytes: gibs * 2 ** 30,
    });
    const sized = (second: number, third: number) =>
      steadyNodes([...vmsOn(1, 10, 9.5), thin(2, second), thin(3, third)]);

    it('replaces it if another plan keeps the limit', () => {
      expect(verdict(sized(10, 10), sized(99, 10), { spec: ONE })).to.match(/^Change 0: .*pve2/);
    });

    it('keeps it if the latest plan exceeds the limit too', () => {
      const own = { migrations: storedPlan(livePlan(sized(99, 10), ONE)).migrations };
      expect(verdict(sized(10, 10), sized(99, 99), { spec: ONE, own })).to.equal('waits on');
    });

    it('keeps it if no other plan relieves the node', () => {
      const after = sized(99, 99);
      const live = livePlan(after, ONE);
      const without = { ...live, plan: { ...live.plan, migrations: [] } };
      expect(verdict(sized(10, 10), after, { spec: ONE, live: without })).to.equal('waits on');
    });

    it('replaces it if a shorter plan exceeds the limit by less', () => {
      expect(verdict(sized(10, 10), sized(99, 99))).to.match(/^Change 0/);
    });
  });
});

describe('the review of whether a waiting plan still helps', () => {
  it('gives a plan five minutes once the cluster is balanced', () => {
    expect(verdict(UNEVEN, EVEN)).to.equal('Change 5: the present load does not need it');
  });

  for (const strategy of ['Cslb', 'Optimize']) {
    const spec = { strategy, maxMigrations: 1 };

    it(`gives a plan of ${strategy} five minutes once it would take a guest from the emptiest node`, () => {
      const { target } = storedPlan(livePlan(UNEVEN, spec)).migrations[0] ?? {};
      const [second, third] = target === 'pve2' ? [4, 10] : [10, 4];
      const after = steadyNodes([...vmsOn(1, 8, 2), ...vmsOn(2, 8, second), ...vmsOn(3, 8, third)]);
      expect(verdict(UNEVEN, after, { spec })).to.equal(
        'Change 5: it would no longer make the load more even',
      );
    });

    it(`keeps a plan of ${strategy} that helps, although the latest plan has another target`, () => {
      const { target } = storedPlan(livePlan(UNEVEN, spec)).migrations[0] ?? {};
      const after = steadyNodes([...UNEVEN.guests, ballast(target === 'pve2' ? 250 : 350, 20)]);
      expect(verdict(UNEVEN, after, { spec })).to.equal('waits on');
    });
  }

  it('keeps a repair while a rule is broken, even if it makes the load less even', () => {
    const spec = { strategy: 'Optimize', maxMigrations: 1, placement: { drainNodes: ['pve3'] } };
    const before = steadyNodes([ballast(100, 10), ballast(200, 50), vm(300, 5)]);
    const after = steadyNodes([ballast(100, 60), ballast(200, 10), vm(300, 5)]);
    expect(verdict(before, after, { spec })).to.equal('waits on');
    const undrained = livePlan(after, { ...spec, placement: {} });
    expect(verdict(before, after, { spec, live: undrained })).to.match(/^Change 5/);
  });

  it('keeps the repair of a preferred rule in a balanced cluster', () => {
    const pin = {
      type: 'Pin',
      enforcement: 'Preferred',
      name: 'near',
      guests: { vmids: [100, 101] },
      nodes: ['pve2'],
    };
    const spec = { strategy: 'Optimize', tolerance: '100%', placement: { rules: [pin] } };
    const { migrations } = storedPlan(livePlan(EVEN, spec));
    const own = { migrations: migrations.slice(0, 1), migrationCount: 1 };
    expect(verdict(EVEN, EVEN, { spec, own })).to.equal('waits on');
  });

  const needless = 'Change 0: the present load does not need it';

  it('withdraws a relief once its node is quiet, but not in the ten minutes after it was planned', () => {
    expect(verdict(OVERLOADED, EVEN)).to.equal(needless);
    expect(verdict(OVERLOADED, EVEN, { now: PLAN_TIME + 9 * MINUTE_MS })).to.equal('waits on');
  });

  it('keeps a relief whose node is quiet, if the latest plan has the same migrations', () => {
    const before = steadyNodes([...vmsOn(1, 8, 10, 4), ...OTHERS]);
    expect(verdict(before, UNEVEN, { spec: { maxMigrations: 1 } })).to.equal('waits on');
  });

  it('keeps a relief while its node is under pressure, whatever its use', () => {
    const live = livePlan(EVEN);
    const pressure = { share: 0.3, limit: 0.2 };
    const fullNodes = [
      { name: 'pve1', resource: 'cpu', usedShare: 0.1, relieveAbove: 0.95, pressure },
    ] as const;
    expect(verdict(OVERLOADED, EVEN, { live: { ...live, plan: { ...live.plan, fullNodes } } })).to.equal(
      'waits on',
    );
  });

  it('does not keep a plan that repairs nothing because a rule is broken', () => {
    const live = livePlan(EVEN);
    const plan = { ...live.plan, unmet: { before: 1, after: 1 } };
    expect(verdict(UNEVEN, EVEN, { live: { ...live, plan } })).to.match(/^Change 5/);
  });

  it('keeps a relief while its node is just below its limit', () => {
    expect(verdict(OVERLOADED, steadyNodes([...vmsOn(1, 8, 1, 3.5), ...OTHERS]))).to.equal('waits on');
  });

  it('keeps a relief of CPU for its window, but no relief of memory', () => {
    for (const circumstances of [APPROVED, KEPT])
      expect(verdict(OVERLOADED, EVEN, circumstances)).to.equal('waits on');
    expect(verdict(FULL, EVEN, APPROVED)).to.equal(needless);
  });

  it('withdraws a relief of CPU for a window once a busy guest is on another node, but not while one is unreadable', () => {
    expect(verdict(OVERLOADED, withGuest(EVEN, 107, { node: 'pve3' }), KEPT)).to.equal(needless);
    const guests = EVEN.guests.filter(({ vmid }) => vmid !== 107);
    expect(verdict(OVERLOADED, { ...EVEN, guests }, KEPT)).to.equal(needless);
    const unreadable = [{ vmid: 107, node: 'pve1', detail: 'no statistics' }];
    expect(verdict(OVERLOADED, { ...EVEN, guests, unreadable }, KEPT)).to.equal('waits on');
  });

  it('withdraws a relief although another node or another resource is short', () => {
    const elsewhere = steadyNodes([...EVEN.guests, ballast(400, 1, 16), ballast(401, 1, 16)]);
    expect(verdict(OVERLOADED, elsewhere)).to.equal(needless);
    expect(verdict(OVERLOADED, FULL)).to.equal(needless);
  });
});

describe("a waiting plan's delay", () => {
  const plan = storedPlan(livePlan(UNEVEN));
  const objection = { cause: 'Change', reason: 'a dip', graceMs: 0 } as const;
  for (const [what, delay, since] of [
    [
      'goes on with the same cause',
      { cause: 'Change', since: '2025-12-31T23:58:00Z' },
      '2025-12-31T23:58:00Z',
    ],
    ['begins anew after a task', { cause: 'Task', since: '2025-12-31T23:58:00Z' }, '2026-01-01T00:00:00Z'],
    [
      'begins anew if the clock was set back',
      { cause: 'Change', since: '2026-01-02T00:00:00Z' },
      '2026-01-01T00:00:00Z',
    ],
  ] as const) {
    it(what, () => {
      expect(delayAfter(objection, { ...plan, delay }, PLAN_TIME)).to.deep.equal({ cause: 'Change', since });
    });
  }
});
