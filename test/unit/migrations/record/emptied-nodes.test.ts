import { expect } from 'chai';
import type { HistoryEntry } from '../../../../src/api/generated/balance-policy.ts';
import type { ClusterNode } from '../../../../src/balancing/model/cluster.ts';
import { formatTime } from '../../../../src/lib/timestamp.ts';
import { NO_OTHER_MIGRATIONS } from '../../../../src/migrations/migration-context.ts';
import { type Emptying, findEmptying } from '../../../../src/migrations/record/emptied-nodes.ts';
import type { OwnWork } from '../../../../src/migrations/record/foreign-moves.ts';
import type { ListedMigration } from '../../../../src/proxmox/inventory/listed-migrations.ts';
import { absentNode, cluster, guest, node } from '../../../support/balancing/cluster-model.ts';

const timeAt = (minute: number) => Date.UTC(2026, 0, 5) + minute * 60_000;
const OUR_USER = 'cslb@pve!operator';
const upFor = (minutes: number) => ({ ...node('pve3'), uptimeSeconds: minutes * 60 });

function moved(minute: number, user = 'jane@pve', source = 'pve3', target = 'pve1'): ListedMigration {
  const endTime = timeAt(minute);
  return {
    state: 'Succeeded',
    cause: 'User',
    vmid: 300,
    user,
    source,
    target,
    startTime: endTime - 5_000,
    endTime,
  };
}

function moving(minute: number, user = 'jane@pve'): ListedMigration {
  return { state: 'Running', cause: 'User', vmid: 301, user, source: 'pve3', startTime: timeAt(minute) };
}

interface Circumstances {
  readonly guests?: number;
  readonly pve3?: ClusterNode;
  readonly isRetried?: boolean;
  readonly own?: Partial<OwnWork>;
}

/** Returns a function that evaluates at a minute, keeps the record, and says whether pve3 accepts no guests. */
function evaluations() {
  let entries: Emptying['entries'] = [];
  return (
    minute: number,
    listedMigrations: readonly ListedMigration[],
    circumstances: Circumstances = {},
  ) => {
    const { guests = 2, pve3 = upFor(100_000), isRetried = false, own } = circumstances;
    const now = timeAt(minute);
    const staying = Array.from({ length: guests }, (_, index) => guest(301 + index, 'pve3'));
    const known = cluster({ nodes: [node('pve1'), pve3], guests: staying });
    const found = findEmptying(
      { cluster: known, listedMigrations, taskReadFailures: new Map(), nodeBulkTasks: [], proxmoxTime: now },
      { user: OUR_USER, status: { emptiedNodes: entries }, others: NO_OTHER_MIGRATIONS, now, ...own },
      { isRetried },
    );
    entries = found.entries;
    return found.unavailableTargets.some((target) => target.node === 'pve3');
  };
}

describe('a node from which somebody else takes a guest', () => {
  it('accepts no guests during the migration, but does again if the migration fails', () => {
    const acceptsNoGuests = evaluations();
    expect([acceptsNoGuests(90, [moving(0)]), acceptsNoGuests(91, [])]).to.deep.equal([true, false]);
  });

  it('still accepts no guests for an hour after the last guest, although Proxmox no longer lists the tasks', () => {
    const acceptsNoGuests = evaluations();
    acceptsNoGuests(11, [moved(0), moved(10)]);
    expect([acceptsNoGuests(69, []), acceptsNoGuests(70, [])]).to.deep.equal([true, false]);
  });

  it('still accepts no guests after a time in which it could not be read', () => {
    const acceptsNoGuests = evaluations();
    acceptsNoGuests(10, [moved(0)], { pve3: { ...absentNode('pve3', 'Unknown'), uptimeSeconds: 60 } });
    expect(acceptsNoGuests(11, [])).to.equal(true);
  });

  it('still accepts no guests after an evaluation whose endpoint did not list the node', () => {
    const acceptsNoGuests = evaluations();
    acceptsNoGuests(1, [moved(0)]);
    acceptsNoGuests(10, [], { pve3: node('pve2'), guests: 0 });
    expect(acceptsNoGuests(11, [])).to.equal(true);
  });

  for (const guests of [0, 1]) {
    it(`accepts no guests each time that it has been refilled and is emptied again, with ${guests} left behind`, () => {
      const acceptsNoGuests = evaluations();
      const verdicts = [0, 95, 190, 285].map((minute) => [
        acceptsNoGuests(minute + 1, [moved(minute)], { guests }),
        acceptsNoGuests(minute + 80, [moved(minute)], { guests: 5 }),
      ]);
      expect(verdicts).to.deep.equal(verdicts.map(() => [true, false]));
    });
  }

  it('accepts no guests again if only the task list shows the pause between two emptyings', () => {
    const acceptsNoGuests = evaluations();
    acceptsNoGuests(1, [moved(0)], { guests: 0 });
    expect(acceptsNoGuests(301, [moved(0), moved(300)], { guests: 0 })).to.equal(true);
  });

  it('accepts guests again after its next boot', () => {
    const acceptsNoGuests = evaluations();
    const verdicts = [21, 19].map((minutes) => acceptsNoGuests(20, [moved(0)], { pve3: upFor(minutes) }));
    expect(verdicts).to.deep.equal([true, false]);
  });

  it('still accepts guests after a retry, until the next guest leaves', () => {
    const acceptsNoGuests = evaluations();
    expect(acceptsNoGuests(1, [moved(0)], { isRetried: true })).to.equal(false);
    expect([acceptsNoGuests(2, [moved(0)]), acceptsNoGuests(4, [moved(0), moved(3)])]).to.deep.equal([
      false,
      true,
    ]);
  });

  for (const [outcome, arrival, expected] of [
    ['accepts guests again if somebody moves a guest there', moved(6, 'joe@pve', 'pve1', 'pve3'), false],
    ['still accepts no guests if a guest has arrived earlier', moved(4, 'joe@pve', 'pve1', 'pve3'), true],
    ['still accepts no guests if a migration of ours arrives', moved(6, OUR_USER, 'pve1', 'pve3'), true],
  ] as const) {
    it(outcome, () => {
      const acceptsNoGuests = evaluations();
      expect([acceptsNoGuests(7, [moved(5), arrival]), acceptsNoGuests(8, [moved(5)])]).to.deep.equal([
        expected,
        expected,
      ]);
    });
  }
});

describe('a node from which a tool takes guests all day', () => {
  function afterFiveHours() {
    const acceptsNoGuests = evaluations();
    const minutes = Array.from({ length: 11 }, (_, index) => index * 30);
    return {
      acceptsNoGuests,
      open: minutes.filter(
        (minute) =>
          !acceptsNoGuests(minute, [moved(minute), moving(minute)], { guests: minute === 0 ? 2 : 3 }),
      ),
    };
  }

  it('accepts guests again within four hours, and goes on doing so', () => {
    expect(afterFiveHours().open).to.deep.equal([210, 240, 270, 300]);
  });

  it("accepts no guests after another user's migration", () => {
    expect(afterFiveHours().acceptsNoGuests(301, [moved(301, 'joe@pve')])).to.equal(true);
  });

  it('accepts no guests if it has fewer guests than ever, as during a slow evacuation', () => {
    expect(afterFiveHours().acceptsNoGuests(301, [moved(301)], { guests: 1 })).to.equal(true);
  });

  it('accepts no guests again after the tool has paused for two hours', () => {
    const { acceptsNoGuests } = afterFiveHours();
    expect([acceptsNoGuests(420, [moved(300)]), acceptsNoGuests(421, [moved(421)])]).to.deep.equal([
      false,
      true,
    ]);
  });

  it('accepts guests again although the task list also shows an earlier series', () => {
    const acceptsNoGuests = evaluations();
    const moves = [moved(-300)];
    const verdicts = [0, 90, 180].map((minute) => {
      moves.push(moved(minute));
      return acceptsNoGuests(minute, moves);
    });
    expect(verdicts).to.deep.equal([true, true, false]);
  });

  it('accepts guests for the second of two daily runs', () => {
    const acceptsNoGuests = evaluations();
    expect([acceptsNoGuests(1, [moved(0)]), acceptsNoGuests(1_441, [moved(1_440)])]).to.deep.equal([
      true,
      false,
    ]);
  });
});

describe('the source of a migration', () => {
  const time = formatTime(timeAt(10));
  const entry = { vmid: 300, source: 'pve3', outcome: 'Succeeded', endTime: time } as HistoryEntry;
  const others = { entries: [], history: [entry] };
  const asRoot = { user: 'root@pam', status: { departures: [{ vmid: 300, node: 'pve3', time }] } };
  const departures = Array.from({ length: 64 }, (_, index) => ({ vmid: 400 + index, node: 'pve3', time }));
  const afterLargeDrain = { user: 'root@pam', status: { departures } };

  for (const [outcome, move, own, expected] of [
    ['still accepts guests if our user has asked for it', moved(10, OUR_USER), {}, false],
    ["still accepts guests if another owner's history lists it", moved(10), { others }, false],
    ['accepts no guests if that history lists only an earlier migration', moved(15), { others }, true],
    ['still accepts guests if we have recorded it as root', moved(10, 'root@pam'), asRoot, false],
    ['accepts no guests if we work as root, but have not recorded it', moved(15, 'root@pam'), asRoot, true],
    [
      'still accepts guests if our record as root is full of later migrations',
      moved(5, 'root@pam'),
      afterLargeDrain,
      false,
    ],
    [
      'accepts no guests if our record as root is full of earlier migrations',
      moved(15, 'root@pam'),
      afterLargeDrain,
      true,
    ],
  ] as const) {
    it(outcome, () => expect(evaluations()(20, [move], { own })).to.equal(expected));
  }
});
