import { expect } from 'chai';
import type { Cluster } from '../../../../src/balancing/model/cluster.ts';
import { withNoGuestsReason } from '../../../../src/balancing/model/unavailable-targets.ts';
import { basisOf } from '../../../../src/balancing/review/preflight-settings.ts';
import { delayAfter } from '../../../../src/policy/evaluation/review-plan.ts';
import { withUnavailableNames } from '../../../../src/policy/evaluation/waiting-plan.ts';
import { ballast, steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';
import {
  APPROVED,
  EVEN,
  FULL,
  KEPT,
  MINUTE_MS,
  OTHERS,
  OVERLOADED,
  shortFor,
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

describe('the review of whether a waiting plan holds up a relief', () => {
  for (const [plan, circumstances, minutes] of [
    ['an unapproved plan', {}, 0],
    ['an approved plan', { ...APPROVED, isWindowClosed: false }, 5],
    ['a kept plan whose window is closed', { ...KEPT, isWindowClosed: true }, 5],
    ['a kept plan whose window is open', { ...KEPT, isWindowClosed: false }, 0],
  ] as const) {
    it(`replaces ${plan} after ${minutes} minutes if another node runs out of memory`, () => {
      const after = steadyNodes([...vmsOn(1, 8, 10), ...vmsOn(2, 8, 12), ...vmsOn(3, 8, 1)]);
      expect(verdict(UNEVEN, after, circumstances)).to.equal(
        `Change ${minutes}: pve2 is out of memory, and is relieved first`,
      );
    });
  }

  for (const [change, after, minutes] of [
    ['is stopped', withGuest(UNEVEN, 100, { status: 'stopped' }), 5],
    ['is replaced', withGuest(UNEVEN, 100, { name: 'another' }), 0],
  ] as const) {
    it(`replaces an approved plan after ${minutes} minutes in an open window if its only guest ${change}`, () => {
      const circumstances = { ...APPROVED, isWindowClosed: false, spec: { maxMigrations: 1 } };
      expect(verdict(UNEVEN, after, circumstances)).to.match(new RegExp(`^Change ${minutes}: qemu/100`));
    });
  }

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

  for (const [plan, circumstances, expected] of [
    ['replaces an unapproved', { own: {} }, 'Change 0: pve1 is short of CPU, and another plan relieves it'],
    ['keeps an approved', APPROVED, 'waits on'],
  ] as const) {
    it(`${plan} relief whose guest has become idle while its node stays short`, () => {
      const guests = OVERLOADED.guests.map((guest) =>
        guest.vmid === migrations[0]?.vmid ? { ...guest, cpuUsedShare: 0.01 } : guest,
      );
      const idle = { ...circumstances, own: { ...circumstances.own, ...first }, ...shortFor('pve1', 60) };
      expect(verdict(OVERLOADED, { ...OVERLOADED, nodes, guests }, idle)).to.equal(expected);
    });
  }

  for (const [plan, circumstances, expected] of [
    ['keeps an unapproved', { own: {} }, 'waits on'],
    ['replaces a kept', KEPT, 'Change 0: pve1 is short of CPU, and another plan relieves it'],
  ] as const) {
    it(`${plan} relief if another plan frees less than a further tenth of the node's CPUs`, () => {
      const guests = OVERLOADED.guests.map((guest) =>
        guest.vmid === migrations[0]?.vmid ? { ...guest, cpuUsedShare: guest.cpuUsedShare - 0.09 } : guest,
      );
      const own = { ...circumstances.own, ...first };
      const calmer = { ...circumstances, own, spec: { maxMigrations: 1 }, ...shortFor('pve1', 60) };
      expect(verdict(OVERLOADED, { ...OVERLOADED, nodes, guests }, calmer)).to.equal(expected);
    });
  }

  it('replaces an unapproved relief by a plan with a second migration that frees an eighth of the CPUs', () => {
    const offer = { own: first, spec: { maxMigrations: 2 }, ...shortFor('pve1', 60) };
    expect(verdict(OVERLOADED, { ...OVERLOADED, nodes }, offer)).to.equal(
      'Change 0: pve1 is short of CPU, and another plan relieves it',
    );
  });

  for (const { offeredCpus, busiestCpus, isReplaced } of [
    { offeredCpus: 2, busiestCpus: 5, isReplaced: false },
    { offeredCpus: 2, busiestCpus: 5.5, isReplaced: true },
    { offeredCpus: 0.9, busiestCpus: 4, isReplaced: true },
  ]) {
    it(`${isReplaced ? 'replaces' : 'keeps'} an unapproved relief that frees ${offeredCpus} of 32 CPUs if another guest would free ${busiestCpus}`, () => {
      const calmer = withGuest({ ...OVERLOADED, nodes }, 100, { cpuUsedShare: offeredCpus / 32 });
      const changed = withGuest(calmer, 107, { cpuUsedShare: busiestCpus / 32 });
      const offer = { own: first, spec: { maxMigrations: 1 }, ...shortFor('pve1', 60) };
      expect(verdict(OVERLOADED, changed, offer)).to.equal(
        isReplaced ? 'Change 0: pve1 is short of CPU, and another plan relieves it' : 'waits on',
      );
    });
  }

  it('keeps a relief that cures its node, although the latest plan is longer', () => {
    expect(verdict(OVERLOADED, OVERLOADED, { own: first, ...shortFor('pve1', 60) })).to.equal('waits on');
    const kept = { ...KEPT, own: { ...KEPT.own, ...first }, ...shortFor('pve1', 60) };
    expect(verdict(OVERLOADED, OVERLOADED, kept)).to.equal('waits on');
  });
});

describe('the review of a waiting plan that was made while a node accepted no guests', () => {
  const spec = { maxMigrations: 1 };
  const closing = (node: string, cluster: Cluster) =>
    withNoGuestsReason(cluster, 'FailingTarget', ({ name }) =>
      name === node ? 'receives no guests' : undefined,
    );
  const withPve4 = ({ guests }: Cluster, ...own: Cluster['guests']) => steadyNodes([...guests, ...own]);
  const EMPTY_PVE4 = withPve4(UNEVEN, ballast(400, 1));

  function verdictAfter(before: Cluster, after: Cluster, circumstances: object = {}): string {
    const live = livePlan(before, spec);
    const basis = withUnavailableNames(basisOf(live), live);
    return verdict(before, after, { spec, basis, ...circumstances });
  }

  it('replaces the plan at once if the latest plan sends a guest to that node', () => {
    expect(verdictAfter(closing('pve4', EMPTY_PVE4), EMPTY_PVE4)).to.equal(
      'Change 0: pve4 is available again',
    );
  });

  it('replaces the plan at once if the latest plan takes a guest from that node', () => {
    const after = withPve4(UNEVEN, ...vmsOn(4, 8, 11));
    const nodes = after.nodes.map((node) =>
      node.name === 'pve4'
        ? ({ name: 'pve4', availability: 'Offline', detail: '', uptimeSeconds: 0 } as const)
        : node,
    );
    expect(verdictAfter({ ...UNEVEN, nodes }, after)).to.equal('Change 0: pve4 is available again');
  });

  it('keeps an approved plan', () => {
    expect(verdictAfter(closing('pve4', EMPTY_PVE4), EMPTY_PVE4, APPROVED)).to.equal('waits on');
  });

  it('keeps the plan if the latest plan is the same', () => {
    expect(verdictAfter(closing('pve1', UNEVEN), UNEVEN)).to.equal('waits on');
  });

  it('keeps the plan while the node accepts no guests, although another plan takes a guest from it', () => {
    const after = closing('pve4', withPve4(UNEVEN, ...vmsOn(4, 8, 11)));
    expect(verdictAfter(closing('pve4', EMPTY_PVE4), after)).to.equal('waits on');
  });

  it('keeps the plan if another plan has no use for the node', () => {
    const cluster = withPve4(UNEVEN, ballast(400, 40));
    const live = livePlan(cluster, { maxMigrations: 2 });
    expect(live.plan.migrations).to.have.lengthOf(2);
    expect(verdictAfter(closing('pve4', cluster), cluster, { livePlan: live })).to.equal('waits on');
  });

  it('keeps a relief during a dip of the load, although a plan that is no relief uses the node', () => {
    const before = closing(
      'pve4',
      withPve4(steadyNodes([...vmsOn(1, 8, 10, 4), ...OTHERS]), ballast(400, 1)),
    );
    expect(verdictAfter(before, EMPTY_PVE4, { now: PLAN_TIME + MINUTE_MS })).to.equal('waits on');
  });
});

describe('the review of whether a waiting plan still helps', () => {
  it('gives a plan five minutes once the cluster is balanced', () => {
    expect(verdict(UNEVEN, EVEN)).to.equal('Change 5: the present load does not need it');
  });

  for (const strategy of ['Cslb', 'Optimize']) {
    const spec = { strategy, maxMigrations: 1 };

    it(`gives a plan of ${strategy} five minutes once it would take a guest from the emptiest node @extended`, () => {
      const { target } = storedPlan(livePlan(UNEVEN, spec)).migrations[0] ?? {};
      const [second, third] = target === 'pve2' ? [4, 10] : [10, 4];
      const after = steadyNodes([...vmsOn(1, 8, 2), ...vmsOn(2, 8, second), ...vmsOn(3, 8, third)]);
      expect(verdict(UNEVEN, after, { spec })).to.equal(
        'Change 5: it would no longer make the load more even',
      );
    });

    it(`keeps a plan of ${strategy} that helps, although the latest plan has another target @extended`, () => {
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
    expect(verdict(before, after, { spec, livePlan: undrained })).to.match(/^Change 5/);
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
    expect(verdict(OVERLOADED, EVEN, { livePlan: { ...live, plan: { ...live.plan, fullNodes } } })).to.equal(
      'waits on',
    );
  });

  it('does not keep a plan that repairs nothing because a rule is broken', () => {
    const live = livePlan(EVEN);
    const plan = { ...live.plan, unmet: { before: 1, after: 1 } };
    expect(verdict(UNEVEN, EVEN, { livePlan: { ...live, plan } })).to.match(/^Change 5/);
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

describe('the review of a waiting plan after migrations', () => {
  const OUTDATED = 'Change 0: guests have migrated since it was made';
  const movedAt = (minutes: number, isForeign: boolean) => ({
    recentMoves: [{ endTime: PLAN_TIME + minutes * MINUTE_MS, isForeign }],
  });
  const spec = { mode: 'Approve', strategy: 'Optimize' };
  const withThirdAt = (gibibytes: number) =>
    steadyNodes([...vmsOn(1, 8, 10), ...vmsOn(2, 8, 1), ...vmsOn(3, 8, gibibytes)]);
  const [similar, changed] = [withThirdAt(1.5), withThirdAt(4.5)];
  const approvedNow = { isCommitted: true, isNewlyApproved: true };
  const inMaintenance = { ...approvedNow, isMaintaining: true };
  const running = { recentMoves: [{ endTime: undefined, isForeign: false }] };
  const LATE = 'Change 0: guests began to migrate after it was made, and before it was approved';

  for (const [situation, after, circumstances, result] of [
    ['a maintenance has moved guests, and the latest plan differs', similar, movedAt(1, false), OUTDATED],
    ['a user has moved guests, and it now misses the tolerance', changed, movedAt(1, true), OUTDATED],
    ['a user has moved a guest, and it still reaches the tolerance', similar, movedAt(1, true), 'waits on'],
    ['the latest plan is the same', UNEVEN, movedAt(1, false), 'waits on'],
    ['the guests had moved before it was made', changed, movedAt(-1, false), 'waits on'],
    ['it is kept for a window', changed, { ...KEPT, ...movedAt(1, false) }, 'waits on'],
    ['a guest is still on its way', similar, running, 'waits on'],
    ['it was approved before guests moved', similar, { isCommitted: true, ...movedAt(1, false) }, 'waits on'],
    ['it is approved after guests have moved', similar, { ...approvedNow, ...movedAt(1, false) }, OUTDATED],
    [
      'it is approved afterwards, but is the same',
      UNEVEN,
      { ...approvedNow, ...movedAt(1, false) },
      'waits on',
    ],
    ["it is approved before a maintenance's first migration", UNEVEN, inMaintenance, 'waits on'],
    ['it is approved just after a maintenance', UNEVEN, { ...approvedNow, ...movedAt(59, false) }, LATE],
    ["it is approved just after a user's move", UNEVEN, { ...approvedNow, ...movedAt(59, true) }, 'waits on'],
    ["it is approved during another user's drain", UNEVEN, { ...inMaintenance, ...movedAt(59, true) }, LATE],
    ['it is approved while a maintenance migrates', UNEVEN, { ...inMaintenance, ...running }, LATE],
  ] as const) {
    const tier = 'isNewlyApproved' in circumstances ? '' : ' @extended';
    it(`${result === OUTDATED ? 'replaces' : 'keeps'} the plan if ${situation}${tier}`, () => {
      expect(verdict(UNEVEN, after, { spec, ...circumstances })).to.equal(result);
    });
  }
});
