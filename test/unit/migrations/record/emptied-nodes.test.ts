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

/** Returns a function that evaluates at a minute, keeps the record, and says whether pve3 is closed. */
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
    return found.closures.some((closure) => closure.node === 'pve3');
  };
}

describe('a node from which somebody else takes a guest', () => {
  it('is closed during the migration, and opens if the migration fails', () => {
    const isClosed = evaluations();
    expect([isClosed(90, [moving(0)]), isClosed(91, [])]).to.deep.equal([true, false]);
  });

  it('stays closed for an hour after the last guest, although Proxmox no longer lists the tasks', () => {
    const isClosed = evaluations();
    isClosed(11, [moved(0), moved(10)]);
    expect([isClosed(69, []), isClosed(70, [])]).to.deep.equal([true, false]);
  });

  it('stays closed after a time in which it could not be read', () => {
    const isClosed = evaluations();
    isClosed(10, [moved(0)], { pve3: { ...absentNode('pve3', 'Unknown'), uptimeSeconds: 60 } });
    expect(isClosed(11, [])).to.equal(true);
  });

  it('stays closed after an evaluation whose endpoint did not list the node', () => {
    const isClosed = evaluations();
    isClosed(1, [moved(0)]);
    isClosed(10, [], { pve3: node('pve2'), guests: 0 });
    expect(isClosed(11, [])).to.equal(true);
  });

  for (const guests of [0, 1]) {
    it(`closes each time that it has been refilled and is emptied again, with ${guests} left behind`, () => {
      const isClosed = evaluations();
      const closed = [0, 95, 190, 285].map((minute) => [
        isClosed(minute + 1, [moved(minute)], { guests }),
        isClosed(minute + 80, [moved(minute)], { guests: 5 }),
      ]);
      expect(closed).to.deep.equal(closed.map(() => [true, false]));
    });
  }

  it('closes again if only the task list shows the pause between two emptyings', () => {
    const isClosed = evaluations();
    isClosed(1, [moved(0)], { guests: 0 });
    expect(isClosed(301, [moved(0), moved(300)], { guests: 0 })).to.equal(true);
  });

  it('opens with its next boot', () => {
    const isClosed = evaluations();
    const closed = [21, 19].map((minutes) => isClosed(20, [moved(0)], { pve3: upFor(minutes) }));
    expect(closed).to.deep.equal([true, false]);
  });

  it('stays open after a retry, until the next guest leaves', () => {
    const isClosed = evaluations();
    expect(isClosed(1, [moved(0)], { isRetried: true })).to.equal(false);
    expect([isClosed(2, [moved(0)]), isClosed(4, [moved(0), moved(3)])]).to.deep.equal([false, true]);
  });

  for (const [outcome, arrival, expected] of [
    ['opens if somebody moves a guest there', moved(6, 'joe@pve', 'pve1', 'pve3'), false],
    ['stays closed if a guest has arrived earlier', moved(4, 'joe@pve', 'pve1', 'pve3'), true],
    ['stays closed if a migration of ours arrives', moved(6, OUR_USER, 'pve1', 'pve3'), true],
  ] as const) {
    it(outcome, () => {
      const isClosed = evaluations();
      expect([isClosed(7, [moved(5), arrival]), isClosed(8, [moved(5)])]).to.deep.equal([expected, expected]);
    });
  }
});

describe('a node from which a tool takes guests all day', () => {
  function afterFiveHours() {
    const isClosed = evaluations();
    const minutes = Array.from({ length: 11 }, (_, index) => index * 30);
    return {
      isClosed,
      open: minutes.filter(
        (minute) => !isClosed(minute, [moved(minute), moving(minute)], { guests: minute === 0 ? 2 : 3 }),
      ),
    };
  }

  it('opens within four hours, and stays open', () => {
    expect(afterFiveHours().open).to.deep.equal([210, 240, 270, 300]);
  });

  it("closes for another user's migration", () => {
    expect(afterFiveHours().isClosed(301, [moved(301, 'joe@pve')])).to.equal(true);
  });

  it('closes if it has fewer guests than ever, as during a slow evacuation', () => {
    expect(afterFiveHours().isClosed(301, [moved(301)], { guests: 1 })).to.equal(true);
  });

  it('closes again after the tool has paused for two hours', () => {
    const { isClosed } = afterFiveHours();
    expect([isClosed(420, [moved(300)]), isClosed(421, [moved(421)])]).to.deep.equal([false, true]);
  });

  it('opens although the task list also shows an earlier series', () => {
    const isClosed = evaluations();
    const moves = [moved(-300)];
    const closed = [0, 90, 180].map((minute) => {
      moves.push(moved(minute));
      return isClosed(minute, moves);
    });
    expect(closed).to.deep.equal([true, true, false]);
  });

  it('is open for the second of two daily runs', () => {
    const isClosed = evaluations();
    expect([isClosed(1, [moved(0)]), isClosed(1_441, [moved(1_440)])]).to.deep.equal([true, false]);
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
    ['stays open if our user has asked for it', moved(10, OUR_USER), {}, false],
    ["stays open if another owner's history lists it", moved(10), { others }, false],
    ['closes if that history lists only an earlier migration', moved(15), { others }, true],
    ['stays open if we have recorded it as root', moved(10, 'root@pam'), asRoot, false],
    ['closes if we work as root, but have not recorded it', moved(15, 'root@pam'), asRoot, true],
    [
      'stays open if our record as root is full of later migrations',
      moved(5, 'root@pam'),
      afterLargeDrain,
      false,
    ],
    [
      'closes if our record as root is full of earlier migrations',
      moved(15, 'root@pam'),
      afterLargeDrain,
      true,
    ],
  ] as const) {
    it(outcome, () => expect(evaluations()(20, [move], { own })).to.equal(expected));
  }
});
