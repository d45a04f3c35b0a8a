import { expect } from 'chai';
import type { Cluster } from '../../../../src/balancing/model/cluster.ts';
import { ballast, steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';
import {
  APPROVED,
  EVEN,
  FULL,
  KEPT,
  OTHERS,
  OVERLOADED,
  UNEVEN,
  verdict,
} from '../../../support/policies/plan-verdicts.ts';
import {
  livePlan,
  PLAN_TIME,
  storedPlan,
  vmsOn,
  withGuest,
} from '../../../support/policies/waiting-plans.ts';

function withUnread(cluster: Cluster, ...names: readonly string[]): Cluster {
  const unread = { availability: 'Unknown', detail: 'no response', uptimeSeconds: 9e5 } as const;
  const nodes = cluster.nodes.map((node) =>
    names.includes(node.name) ? { name: node.name, ...unread } : node,
  );
  return { ...cluster, nodes };
}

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

  it('replaces a plan whose guest has just been started, unless its window is closed', () => {
    const started = withGuest(UNEVEN, 100, { startCooldownUntil: '2026-01-01T01:00:00Z' });
    expect(verdict(UNEVEN, started, { isCommitted: true, spec: ONE })).to.match(
      /^Change 0: .*started recently/,
    );
    expect(verdict(UNEVEN, started, { ...APPROVED, spec: ONE })).to.equal('waits on');
  });

  for (const [result, now, grace] of [
    ['lets a kept relief wait for the cooldown of a started guest if its load has ended', EVEN, 'Infinity'],
    ['replaces a kept relief whose guest has just been started if another guest can move', OVERLOADED, '0'],
  ] as const) {
    it(result, () => {
      const started = withGuest(now, 100, { startCooldownUntil: '2026-01-01T01:00:00Z' });
      expect(verdict(OVERLOADED, started, { ...KEPT, isWindowClosed: false, spec: ONE })).to.match(
        new RegExp(`^Change ${grace}: .*started recently`),
      );
    });
  }

  it('replaces an approved relief at once if its guest has just been started and its load has ended', () => {
    const started = withGuest(EVEN, 100, { startCooldownUntil: '2026-01-01T01:00:00Z' });
    expect(verdict(OVERLOADED, started, { isCommitted: true, spec: ONE })).to.match(
      /^Change 0: .*started recently/,
    );
  });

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
    expect(verdict(UNEVEN, UNEVEN, { spec: ONE, livePlan: stricter })).to.equal('waits on');
    const longer = { ...stricter, plan: livePlan(UNEVEN).plan };
    expect(verdict(UNEVEN, UNEVEN, { spec: ONE, livePlan: longer })).to.match(/^Change 0/);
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
        expect(verdict(before, after, { spec, livePlan: live })).to.match(expected);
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
      ['gives up after five minutes late in its window', { ...APPROVED, isWindowClosed: false }, /^Change 5/],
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
      expect(verdict(OVERLOADED, OVERLOADED, { ...EARLY, livePlan: stricter })).to.equal('waits on');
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
      expect(verdict(sized(10, 10), after, { spec: ONE, livePlan: without })).to.equal('waits on');
    });

    it('replaces it if a shorter plan exceeds the limit by less', () => {
      expect(verdict(sized(10, 10), sized(99, 99))).to.match(/^Change 0/);
    });
  });
});

describe('the review of a plan after other guests have migrated', () => {
  const REPLACED = 'Change 0: guests have migrated since it was made';
  const movedAt = (seconds: number, isForeign = false) => ({
    recentMoves: [{ endTime: PLAN_TIME + seconds * 1_000, isForeign }],
  });
  /** Guests have left pve3, so the stored plan still helps, but the latest plan has other targets. */
  const before = steadyNodes([...vmsOn(1, 8, 10), ...vmsOn(2, 8, 1), ...vmsOn(3, 8, 7)]);
  const after = steadyNodes([...vmsOn(1, 8, 10), ...vmsOn(2, 8, 6), ...vmsOn(3, 8, 2)]);

  for (const [situation, circumstances, result] of [
    ['replaces a plan on offer after a migration of the operator', movedAt(60), REPLACED],
    ['replaces a plan whose statistics did not show a migration yet', movedAt(-10), REPLACED],
    ["replaces a plan that misses the tolerance after another user's migration", movedAt(60, true), REPLACED],
    ['keeps a plan that was made well after the migration', movedAt(-60), 'waits on'],
    ['keeps an approved plan', { ...movedAt(60), ...APPROVED }, 'waits on'],
    [
      "keeps a plan that still reaches the tolerance after another user's migration",
      { ...movedAt(60, true), spec: { tolerance: '45%' } },
      'waits on',
    ],
  ] as const) {
    it(situation, () => expect(verdict(before, after, circumstances)).to.equal(result));
  }

  it('keeps a plan that the planner makes again', () => {
    expect(verdict(before, before, movedAt(60))).to.equal('waits on');
  });
});
