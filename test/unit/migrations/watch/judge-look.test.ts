import { expect } from 'chai';
import type { GuestFinding } from '../../../../src/migrations/watch/guest-finding.ts';
import type { GuestHarm } from '../../../../src/migrations/watch/harm-messages.ts';
import { afterLook, mayRestart, suspicionAfter } from '../../../../src/migrations/watch/judge-look.ts';
import {
  type ListedGuest,
  type WatchRecord,
  watchRecordOf,
} from '../../../../src/migrations/watch/watch-record.ts';
import {
  balanced,
  harmed,
  incident,
  msAt,
  timeAt,
  watched,
} from '../../../support/policies/watch-entries.ts';

const WELL = { kind: 'Well', hasHeartbeat: false, wasRestarted: false } as const;
const suspect = (harm: GuestHarm, more: object = {}): GuestFinding => ({
  ...{ kind: 'Suspect', harm, confirmMs: 20_000, isHaManaged: false },
  ...more,
});
const STOPPED = suspect({ state: 'Stopped' });
const MOVED = { kind: 'Moved', node: 'pve3', leftTime: msAt(40) } as const;
const FAILED_ON_TARGET = { state: 'Restarted', detail: 'no bridge' };
const DAY = 86_400;

/** Returns a look at this second, at a guest that has looked harmed for `suspectFor` seconds. */
function lookAt(seconds: number, finding: GuestFinding, suspectFor = 20) {
  const suspectSince = msAt(seconds - suspectFor);
  return {
    finding,
    heartbeatTime: undefined,
    proxmoxTime: msAt(seconds),
    suspectSince,
    isMaintaining: false,
  };
}

type List = 'watchedGuests' | 'harmedGuests' | 'possiblyHarmedGuests';

function recordAfter(
  list: List,
  guest: ListedGuest,
  look: ReturnType<typeof lookAt>,
  more: WatchRecord = {},
) {
  return watchRecordOf(afterLook({ ...more, [list]: [guest] }, guest, look));
}

describe('afterLook at a watched guest', () => {
  const proof = (seconds: number) => [{ name: 'pve2', type: 'qemu', time: timeAt(seconds) }];
  const stays = (changes: object = {}) => ({ watchedGuests: [watched(changes)] });
  const CASES: readonly (readonly [string, object, ReturnType<typeof lookAt>, object])[] = [
    ['keeps a guest that is well after 89 s unproven', {}, lookAt(89, WELL), stays()],
    [
      'proves the guest and its node after 90 s',
      {},
      lookAt(90, WELL),
      { ...stays({ proven: true }), provenNodes: proof(90) },
    ],
    [
      'does not prove the node again for a proven guest',
      { proven: true },
      lookAt(599, WELL),
      stays({ proven: true }),
    ],
    ['ends the watch after 600 s', { proven: true }, lookAt(600, WELL), {}],
    [
      'proves no node by a guest that a user has restarted',
      {},
      lookAt(90, { ...WELL, wasRestarted: true }),
      stays({ proven: true, disturbed: true }),
    ],
    ['notes the first heartbeat', {}, lookAt(5, { ...WELL, hasHeartbeat: true }), stays({ heartbeat: true })],
    ['keeps expecting a heartbeat', { heartbeat: true }, lookAt(5, WELL), stays({ heartbeat: true })],
    [
      'expects no heartbeat while a restarted VM boots',
      { heartbeat: true },
      lookAt(5, { ...WELL, wasRestarted: true }),
      stays({ disturbed: true }),
    ],
    [
      "notes that a policy's guest has run",
      { balancing: true },
      lookAt(5, WELL),
      stays({ balancing: true, hasRun: true }),
    ],
    ['drops a released guest', {}, lookAt(5, { kind: 'Released' }), {}],
    ['keeps a busy guest for an hour', {}, lookAt(3_600, { kind: 'Busy' }), stays()],
    ['drops a busy guest after an hour', {}, lookAt(3_601, { kind: 'Busy' }), {}],
    ['keeps an unreadable guest unproven', {}, lookAt(700, { kind: 'Unreadable' }), stays()],
    ['keeps a guest that has looked stopped for 19 s', {}, lookAt(60, STOPPED, 19), stays()],
    [
      'lists a guest that has looked stopped for 20 s',
      {},
      lookAt(60, STOPPED),
      { harmedGuests: [harmed()], incidents: [incident({ vmid: 101, time: timeAt(60) })] },
    ],
    ['drops a stopped guest that nobody has looked at for over three hours', {}, lookAt(10_801, STOPPED), {}],
    [
      'begins anew if the clock was set back',
      {},
      lookAt(-120, STOPPED),
      stays({ since: timeAt(-120), startTime: timeAt(-120) }),
    ],
    [
      'follows a guest that has left its target',
      {},
      lookAt(50, MOVED),
      stays({ node: 'pve3', startTime: timeAt(40), disturbed: true }),
    ],
    [
      'follows a guest that has left its source for a third node',
      { node: 'pve1' },
      lookAt(50, MOVED),
      stays({ node: 'pve3', startTime: timeAt(40) }),
    ],
    [
      'remembers that a guest was disturbed when it moves again',
      { node: 'pve1', disturbed: true },
      lookAt(50, MOVED),
      stays({ node: 'pve3', startTime: timeAt(40), disturbed: true }),
    ],
    [
      'begins the watch when a guest reaches its target late',
      { node: 'pve1' },
      lookAt(50, { ...MOVED, node: 'pve2' }),
      stays({ since: timeAt(50) }),
    ],
    [
      'takes no proven guest for a late arrival',
      { node: 'pve1', proven: true },
      lookAt(150, { ...MOVED, node: 'pve2' }),
      stays({ proven: true, startTime: timeAt(40) }),
    ],
    [
      'takes no guest from a third node for a late arrival',
      { node: 'pve3' },
      lookAt(50, { ...MOVED, node: 'pve2' }),
      stays({ startTime: timeAt(40) }),
    ],
  ];
  for (const [title, changes, look, expected] of CASES)
    it(title, () => expect(recordAfter('watchedGuests', watched(changes), look)).to.deep.equal(expected));

  it('keeps the order of the list if nothing is new', () => {
    const record = { watchedGuests: [watched(), watched({ vmid: 102 })] };
    expect(afterLook(record, watched(), lookAt(5, WELL))).to.deep.equal(record);
  });

  it('ignores a look at an entry that has been replaced since', () => {
    const record = { watchedGuests: [watched({ migration: 'm2' })] };
    expect(afterLook(record, watched(), lookAt(60, STOPPED))).to.equal(record);
  });

  it("ends its node's earlier incident at the end of the watch, and not before", () => {
    const [guest, earlier] = [watched({ proven: true }), { incidents: [incident()] }];
    expect(recordAfter('watchedGuests', guest, lookAt(599, WELL), earlier)).to.deep.include(earlier);
    expect(recordAfter('watchedGuests', guest, lookAt(600, WELL), earlier)).to.deep.equal({
      provenNodes: proof(600),
    });
  });

  it('lists a guest on the node on which HA has recovered it, and blames the node that went down', () => {
    const finding = suspect({ state: 'Restarted' }, { node: 'pve3', nodeWentDown: true });
    expect(recordAfter('watchedGuests', balanced(), lookAt(60, finding))).to.deep.equal({
      harmedGuests: [harmed({ node: 'pve3', state: 'Restarted', nodeWentDown: true })],
      incidents: [incident({ vmid: 101, time: timeAt(60), nodeWentDown: true })],
    });
  });
});

describe('afterLook at a possibly harmed guest', () => {
  const stays = (changes: object = {}) => ({ possiblyHarmedGuests: [harmed(changes)] });
  const FAILED_START = suspect({ state: 'Stopped', detail: 'no bridge' });
  const RESTARTED = suspect({ state: 'Restarted' });
  const CASES: readonly (readonly [string, object, ReturnType<typeof lookAt>, object])[] = [
    ['drops a guest that runs again', {}, lookAt(70, WELL), {}],
    ['keeps a stopped guest for a week', {}, lookAt(60 + 7 * DAY, STOPPED), stays()],
    ['drops a stopped guest after a week', {}, lookAt(61 + 7 * DAY, STOPPED), {}],
    ['notes that HA has started the guest', {}, lookAt(90, RESTARTED), stays({ state: 'Restarted' })],
    [
      'keeps a restarted guest for ten minutes',
      { state: 'Restarted' },
      lookAt(660, RESTARTED),
      stays({ state: 'Restarted' }),
    ],
    ['drops a restarted guest after ten minutes', { state: 'Restarted' }, lookAt(661, RESTARTED), {}],
    ['keeps an unreadable guest', {}, lookAt(90, { kind: 'Unreadable' }), stays()],
    ['follows a guest that was moved', {}, lookAt(90, MOVED), stays({ node: 'pve3', startTime: timeAt(90) })],
    ['waits until a failed start is confirmed', {}, lookAt(90, FAILED_START, 19), stays()],
    [
      'lists the guest as harmed if its start fails within ten minutes',
      {},
      lookAt(660, FAILED_START),
      { harmedGuests: [harmed({ detail: 'no bridge', harmTime: timeAt(660) })] },
    ],
    ['only notes a start that fails later', {}, lookAt(661, FAILED_START), stays({ detail: 'no bridge' })],
  ];
  for (const [title, changes, look, expected] of CASES)
    it(title, () =>
      expect(recordAfter('possiblyHarmedGuests', harmed(changes), look)).to.deep.equal(expected),
    );
});

describe('afterLook at a harmed guest', () => {
  const stays = (changes: object = {}) => ({ harmedGuests: [harmed(changes)] });
  const anew = (changes: object) => ({
    watchedGuests: [watched({ startTime: timeAt(90), since: timeAt(90), ...changes })],
  });
  const ACCEPTED = { acceptedTime: timeAt(100) };
  const REBOOTED = { migration: undefined, source: undefined };
  const CASES: readonly (readonly [string, object, ReturnType<typeof lookAt>, object])[] = [
    [
      'watches a guest that runs again anew, as a disturbed one',
      { heartbeat: true },
      lookAt(90, WELL),
      anew({ disturbed: true }),
    ],
    [
      'watches a guest that runs again on its source without blaming the target',
      { node: 'pve1' },
      lookAt(90, WELL),
      anew({ node: 'pve1' }),
    ],
    [
      'watches a guest that runs again after a reboot anew',
      REBOOTED,
      lookAt(90, WELL),
      anew({ ...REBOOTED, disturbed: true }),
    ],
    ['drops a released guest', {}, lookAt(90, { kind: 'Released' }), {}],
    ['keeps an unreadable guest without limit', {}, lookAt(30 * DAY, { kind: 'Unreadable' }), stays()],
    [
      'stores what is wrong now',
      { locked: true, detail: 'old' },
      lookAt(90, suspect({ state: 'Paused' })),
      stays({ state: 'Paused' }),
    ],
    [
      'keeps the error of a failed start while the guest is stopped',
      { detail: 'no bridge' },
      lookAt(90, STOPPED),
      stays({ detail: 'no bridge' }),
    ],
    [
      "keeps the error of a failed start in HA's error state",
      { detail: 'no bridge' },
      lookAt(90, suspect({ state: 'HaError' })),
      stays({ state: 'HaError', detail: 'no bridge' }),
    ],
    ['follows a guest that was moved', {}, lookAt(90, MOVED), stays({ node: 'pve3', startTime: timeAt(90) })],
    [
      'keeps the tasks that show its recovery from a dead node',
      { nodeWentDown: true },
      lookAt(90, MOVED),
      stays({ nodeWentDown: true, node: 'pve3', startTime: timeAt(0) }),
    ],
    [
      'keeps the start time of a guest that runs elsewhere, and moves on to a third node',
      { ...FAILED_ON_TARGET, node: 'pve1' },
      lookAt(90, MOVED),
      stays({ ...FAILED_ON_TARGET, node: 'pve3' }),
    ],
    [
      'renews the start time of a guest that leaves the target where it did not start',
      FAILED_ON_TARGET,
      lookAt(90, MOVED),
      stays({ ...FAILED_ON_TARGET, node: 'pve3', startTime: timeAt(90) }),
    ],
    [
      'renews the start time of a stopped guest that moves between other nodes',
      { node: 'pve1' },
      lookAt(90, MOVED),
      stays({ node: 'pve3', startTime: timeAt(90) }),
    ],
    ['drops an accepted guest that was moved', ACCEPTED, lookAt(110, MOVED), {}],
    ['keeps an accepted guest for a day', ACCEPTED, lookAt(100 + DAY, STOPPED), stays(ACCEPTED)],
    ['drops an accepted guest after a day', ACCEPTED, lookAt(101 + DAY, STOPPED), {}],
  ];
  for (const [title, changes, look, expected] of CASES)
    it(title, () => expect(recordAfter('harmedGuests', harmed(changes), look)).to.deep.equal(expected));

  it('does not drop the guest after a week because another guest is possibly harmed', () => {
    const possiblyHarmedList = { possiblyHarmedGuests: [harmed({ vmid: 102 })] };
    expect(recordAfter('harmedGuests', harmed(), lookAt(8 * DAY, STOPPED), possiblyHarmedList)).to.deep.equal(
      {
        ...stays(),
        ...possiblyHarmedList,
      },
    );
  });
});

describe('suspicionAfter', () => {
  for (const [title, finding, before, expected] of [
    ['begins with the first look that shows harm', STOPPED, undefined, 60],
    ['keeps its beginning', STOPPED, 50, 50],
    ['begins anew if the clock was set back', STOPPED, 70, 60],
    ['outlasts a failed read', { kind: 'Unreadable' }, 50, 50],
    ['does not begin with a failed read', { kind: 'Unreadable' }, undefined, undefined],
    ['ends when the guest is busy', { kind: 'Busy' }, 50, undefined],
  ] as const)
    it(title, () =>
      expect(suspicionAfter(lookAt(60, finding), before && msAt(before))).to.equal(
        expected && msAt(expected),
      ),
    );
});

describe('mayRestart', () => {
  const LEFT_BEHIND = { type: 'lxc', node: 'pve1', restart: 'Allowed' };
  for (const [title, changes, look, expected] of [
    ['allows the start of a container that has stopped on its source', {}, lookAt(60, STOPPED), true],
    ['waits until the stop is confirmed', {}, lookAt(60, STOPPED, 19), false],
    ['allows no second start', { restart: 'Requested' }, lookAt(60, STOPPED), false],
    ['allows no start on the target', { node: 'pve2' }, lookAt(60, STOPPED), false],
    ['allows no start after an hour', {}, lookAt(3_600, STOPPED), false],
    [
      'leaves an HA container to HA',
      {},
      lookAt(60, { ...STOPPED, isHaManaged: true } as GuestFinding),
      false,
    ],
    [
      'allows no start of a locked container',
      {},
      lookAt(60, suspect({ state: 'Stopped', locked: true })),
      false,
    ],
    [
      'allows no start after one has failed',
      {},
      lookAt(60, suspect({ state: 'Stopped', detail: 'x' })),
      false,
    ],
    ['allows no start of a container that runs', {}, lookAt(60, suspect({ state: 'Restarted' })), false],
  ] as const)
    it(title, () => expect(mayRestart(watched({ ...LEFT_BEHIND, ...changes }), look)).to.equal(expected));
});
