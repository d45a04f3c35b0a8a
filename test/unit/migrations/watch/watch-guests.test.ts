import { expect } from 'chai';
import { OperatorError } from '../../../../src/lib/errors.ts';
import type { Sighting } from '../../../../src/migrations/guest-watch.ts';
import {
  type LookScope,
  type WatchContext,
  watchGuests,
} from '../../../../src/migrations/watch/watch-guests.ts';
import type { ListedGuest, WatchRecord } from '../../../../src/migrations/watch/watch-record.ts';
import { unreadNode } from '../../../../src/proxmox/inventory/node-availability.ts';
import { guest, node } from '../../../support/balancing/cluster-model.ts';
import { type Answers, lookContext, readingAt, UNREACHABLE } from '../../../support/policies/look-context.ts';
import {
  balanced,
  harmed,
  incident,
  msAt,
  timeAt,
  watched,
} from '../../../support/policies/watch-entries.ts';
import { createVirtualClock } from '../../../support/virtual-time/virtual-clock.ts';

interface Situation {
  readonly answers?: Answers;
  /** The last look at guest 101. */
  readonly last?: Partial<Sighting>;
  readonly proxmox?: object;
  readonly scope?: LookScope;
  readonly context?: Partial<WatchContext>;
}

/** Runs one round of the watch. `events` has its requests, announcements and warnings. */
async function round(before: WatchRecord, { answers = {}, last, proxmox, context, scope }: Situation = {}) {
  let lists = before;
  const events: string[] = [];
  const note =
    (event: string) =>
    ({ vmid }: ListedGuest) =>
      events.push(`${event} ${vmid}`);
  const sightings = new Map(last && [[101, { startTime: timeAt(-30), nextLookAt: 0, ...last }]]);
  const { signal, proxmox: reads } = lookContext(answers);
  async function startGuests() {
    events.push(`start when ${lists.watchedGuests?.[0]?.restart}`);
    return { kind: 'Accepted' };
  }
  const nextMs = await watchGuests(
    {
      ...{ signal, graceSignal: signal, sightings, clock: createVirtualClock() },
      proxmox: { ...reads, mayStartGuest: async () => true, startGuests, ...proxmox },
      leadership: { isCertain: () => true },
      logger: { debug: () => undefined, warn: note('warning') },
      announce: Object.fromEntries(
        ['harmed', 'possiblyHarmed', 'recovered', 'restarted'].map((event) => [event, note(event)]),
      ),
      lists: () => lists,
      async store(change: (record: WatchRecord) => WatchRecord) {
        lists = change(lists);
      },
      isMigrating: () => false,
      isMaintaining: () => false,
      isFromBalancing: () => false,
      mayStartContainers: true,
      ...context,
    } as unknown as WatchContext,
    scope,
  );
  return { nextMs, lists, events, sightings };
}

const stoppedAt = (seconds: number) => ({ answers: { seconds, reading: { status: 'stopped' } } });
const unreadableAt = (seconds: number) => ({ answers: { seconds, reading: UNREACHABLE } });
const CONFIRMED = { ...stoppedAt(60), last: { suspectSince: msAt(40) } };
const WATCHED = { watchedGuests: [watched()] };
const HARMED = { harmedGuests: [harmed()] };
const onSource = (state: string) => ({
  harmedGuests: [harmed({ type: 'lxc', node: 'pve1', detail: 'no bridge', retreat: 'Ended', state })],
});

describe('watchGuests during a repair', () => {
  it('remembers since when a user has stopped a halted VM', async () => {
    const answers = { reading: { status: 'stopped' }, causes: { pve2: 'Intended' } } as const;
    const { sightings } = await round({ harmedGuests: [harmed({ state: 'Halted' })] }, { answers, last: {} });
    expect(sightings.get(101)?.stoppedSince).to.equal(msAt(60));
  });
});

describe('watchGuests after a failed migration', () => {
  it('remembers a doubt about the target only while that node does not respond', async () => {
    const record = { watchedGuests: [watched({ node: 'pve1' })] };
    const rounds = [await round(record, { answers: { bootedAt: 'Unreachable' } }), await round(record)];
    expect(rounds.map(({ sightings }) => sightings.get(101)?.doubtsTarget)).to.deep.equal([true, false]);
  });
});

describe('the entry of a container that did not start on pve2, and runs on pve1', () => {
  const upFor = (name: string, uptimeSeconds: number) => ({ ...node(name), uptimeSeconds });
  const UNCHANGED = [upFor('pve1', 10), upFor('pve2', 10_000)];
  const REBOOTED = [upFor('pve1', 10_000), upFor('pve2', 10)];
  const laterFailure = incident({ failedStart: true, time: timeAt(299) });
  for (const [situation, nodes, isFromBalancing, more, isKept] of [
    ['pve2 has not rebooted', UNCHANGED, true, {}, true],
    ['pve2 has rebooted', REBOOTED, true, {}, false],
    [
      'pve2 has rebooted, and another guest has failed there',
      REBOOTED,
      true,
      { incidents: [laterFailure] },
      false,
    ],
    [
      'pve2 has rebooted, and the container has also failed on pve3',
      REBOOTED,
      true,
      { incidents: [{ ...laterFailure, node: 'pve3', vmid: 101 }] },
      false,
    ],
    ['pve2 has rebooted, but a maintenance had moved the container', REBOOTED, false, {}, true],
    ['pve2 has rebooted, but the container is still down', REBOOTED, true, onSource('Stopped'), true],
  ] as const)
    it(`is ${isKept ? 'kept' : 'dropped'} if ${situation}`, async () => {
      const reading = 'harmedGuests' in more ? { status: 'stopped' } : {};
      const { lists } = await round(
        { ...onSource('Restarted'), ...more },
        {
          answers: { seconds: 300, nodes, reading, guests: [guest(101, 'pve1', { type: 'lxc' })] },
          context: { isFromBalancing: () => isFromBalancing },
        },
      );
      expect(lists.harmedGuests ?? []).to.have.lengthOf(isKept ? 1 : 0);
    });

  for (const [situation, answers] of [
    ['the inventory lacks pve2', { nodes: REBOOTED.slice(0, 1) }],
    ['a node without quorum says that pve2 has rebooted', { nodes: REBOOTED, quorate: false }],
    [
      'only stale statistics say that pve2 has rebooted',
      { nodes: [upFor('pve1', 10_000), unreadNode('pve2', 10, 'its statistics are stale by 290 s')] },
    ],
  ] as const)
    it(`is kept for a day if ${situation}`, async () => {
      async function entriesAt(seconds: number) {
        const { lists } = await round(onSource('Restarted'), {
          answers: { ...answers, seconds, guests: [guest(101, 'pve1', { type: 'lxc' })] },
          context: { isFromBalancing: () => true },
        });
        return lists.harmedGuests?.length ?? 0;
      }
      expect([await entriesAt(300), await entriesAt(90_000)]).to.deep.equal([1, 0]);
    });
});

describe('the next look of watchGuests', () => {
  const PROVEN = { watchedGuests: [watched({ proven: true })] };
  for (const [title, record, situation, seconds] of [
    ['an unproven guest', WATCHED, {}, 5],
    ['a proven guest', PROVEN, {}, 30],
    ['a proven guest that looks harmed', PROVEN, stoppedAt(100), 5],
    ['a guest that has just become unreadable', WATCHED, unreadableAt(600), 5],
    ['a guest that is still unreadable after 50 minutes', WATCHED, unreadableAt(3_000), 60],
    ['a guest that looks harmed after 50 minutes', WATCHED, stoppedAt(3_000), 5],
    ['new harm', HARMED, stoppedAt(239), 15],
    ['harm of three minutes ago', HARMED, stoppedAt(240), 45],
    [
      'old harm on a node that does not respond',
      HARMED,
      { answers: { seconds: 240, reading: UNREACHABLE } },
      300,
    ],
    ['accepted harm', { harmedGuests: [harmed({ acceptedTime: timeAt(70) })] }, stoppedAt(80), 300],
  ] as const)
    it(`is in ${seconds} s for ${title}`, async () =>
      expect((await round(record, situation)).nextMs).to.equal(seconds * 1_000));

  it('is in 300 s for a guest that has long been possibly harmed, even while another guest stalls the cluster', async () => {
    const { sightings } = await round(
      { ...HARMED, possiblyHarmedGuests: [harmed({ vmid: 102 })] },
      stoppedAt(240),
    );
    expect(sightings.get(102)?.nextLookAt).to.equal(300_000);
  });

  it('is at a multiple of 300 s only for a rare look', async () => {
    const context = { clock: { ...createVirtualClock(), monotonic: () => 1_000 } };
    const possiblyHarmedList = { possiblyHarmedGuests: [harmed()] };
    expect((await round(possiblyHarmedList, { ...stoppedAt(240), context })).nextMs).to.equal(299_000);
    expect((await round(WATCHED, { context })).nextMs).to.equal(5_000);
  });

  it('is undefined if no guest is listed', async () => expect((await round({})).nextMs).to.equal(undefined));
});

describe('watchGuests', () => {
  const CONTAINER = { watchedGuests: [watched({ type: 'lxc', node: 'pve1', restart: 'Allowed' })] };
  const CASES: readonly (readonly [string, WatchRecord, Situation, readonly string[]])[] = [
    ['announces only new harm', { ...WATCHED, harmedGuests: [harmed({ vmid: 100 })] }, {}, ['harmed 101']],
    [
      'announces only a guest that is newly possibly harmed',
      { watchedGuests: [balanced()], possiblyHarmedGuests: [harmed({ vmid: 100 })] },
      {},
      ['possiblyHarmed 101'],
    ],
    ['announces a container once it runs elsewhere', onSource('Stopped'), { answers: {} }, ['harmed 101']],
    ['does not announce that container again', onSource('Restarted'), { answers: {} }, []],
    ['announces a recovery', HARMED, { answers: {} }, ['recovered 101']],
    ['skips a guest that is migrating again', WATCHED, { context: { isMigrating: () => true } }, []],
    ['skips a guest that is not due', WATCHED, { last: { ...CONFIRMED.last, nextLookAt: 1 } }, []],
    [
      'does not judge a guest that it may not read',
      WATCHED,
      { answers: { reading: new OperatorError('Forbidden', 'no') } },
      [],
    ],
    [
      'stores its intent, and starts a container that was left behind',
      CONTAINER,
      {},
      ['start when Requested', 'restarted 101'],
    ],
    [
      'starts no container in a dry run',
      CONTAINER,
      { context: { mayStartContainers: false } },
      ['harmed 101'],
    ],
    [
      'starts no container without the privilege',
      CONTAINER,
      { proxmox: { mayStartGuest: async () => false } },
      ['harmed 101'],
    ],
    [
      'warns of a refused start',
      CONTAINER,
      { proxmox: { startGuests: async () => ({ kind: 'Refused' }) } },
      ['warning 101'],
    ],
  ];
  for (const [title, record, situation, events] of CASES)
    it(title, async () =>
      expect((await round(record, { ...CONFIRMED, ...situation })).events).to.deep.equal(events),
    );

  it('suspects a container anew from its start', async () =>
    expect((await round(CONTAINER, CONFIRMED)).sightings.get(101)?.suspectSince).to.equal(msAt(60)));

  it('ends the suspicion of a guest that runs', async () =>
    expect((await round(WATCHED, { last: CONFIRMED.last })).sightings.get(101)?.suspectSince).to.equal(
      undefined,
    ));

  it('forgets the sighting of a guest that is no longer listed', async () =>
    expect([
      ...(await round({ watchedGuests: [watched({ vmid: 102 })] }, CONFIRMED)).sightings.keys(),
    ]).to.deep.equal([102]));

  it('looks at a guest that has moved on its new node in the same round', async () => {
    const readGuest = async ({ node }: ListedGuest) =>
      readingAt(60, node === 'pve3' ? { status: 'stopped' } : { kind: 'Absent' });
    const { sightings } = await round(
      { watchedGuests: [watched({ node: 'pve1', target: 'pve3' })] },
      {
        answers: { guests: [guest(101, 'pve3')] },
        proxmox: { readGuest },
      },
    );
    expect(sightings.get(101)?.suspectSince).to.equal(msAt(60));
  });

  it('rethrows an error that concerns the whole cluster', async () =>
    expect(await round(WATCHED, { answers: { reading: new Error('no endpoint') } }).catch(String)).to.include(
      'no endpoint',
    ));
});

describe('watchGuests with a container that retreats', () => {
  const BACK = { harmedGuests: [harmed({ type: 'lxc', node: 'pve1', retreat: 'Arrived' })] };
  const refusal = { startGuests: async () => ({ kind: 'Refused', message: 'no route' }) };

  it('lists a container that has failed to start with the result of the check', async () => {
    const record = { watchedGuests: [watched({ type: 'lxc', restart: 'Allowed' })] };
    const proxmox = {
      mayStartGuest: async () => false,
      examineGuest: async () => ({ kind: 'Examined', refusals: [] }),
      readDownCause: async () => ({ kind: 'StartFailed', errorText: 'no bridge' }),
    };
    const { lists } = await round(record, { ...CONFIRMED, proxmox });
    expect(lists.harmedGuests?.[0]?.retreat).to.equal('Forbidden');
  });

  for (const [mayStart, stage] of [
    [false, 'Forbidden'],
    [true, 'Ended'],
  ] as const)
    it(`stores an ended retreat as ${stage} if the token ${mayStart ? 'may' : 'may not'} start the container, and keeps its refusal`, async () => {
      const record = { harmedGuests: [harmed({ type: 'lxc', retreat: 'Ended', refusal: 'too old' })] };
      const { lists } = await round(record, {
        answers: CONFIRMED.answers,
        proxmox: { mayStartGuest: async () => mayStart },
      });
      expect(lists.harmedGuests?.[0]).to.include({ retreat: stage, refusal: 'too old' });
    });

  it("reads the token's privileges for an ended retreat only at the first look", async () => {
    const record = { harmedGuests: [harmed({ type: 'lxc', retreat: 'Ended' })] };
    const { lists } = await round(record, { ...CONFIRMED, proxmox: { mayStartGuest: async () => false } });
    expect(lists.harmedGuests?.[0]?.retreat).to.equal('Ended');
  });

  for (const [title, seconds, proxmox, stage] of [
    ['Proxmox has taken the start', 300, {}, 'Starting'],
    ['Proxmox has refused the start', 300, refusal, 'Arrived'],
    ['Proxmox has refused the start for over ten minutes', 601, refusal, 'Starting'],
  ] as const)
    it(`looks again soon, in the stage ${stage}, if ${title}`, async () => {
      const { lists, nextMs } = await round(BACK, { ...stoppedAt(seconds), proxmox });
      expect([lists.harmedGuests?.[0]?.retreat, nextMs]).to.deep.equal([stage, 15_000]);
    });
});

describe('watchGuests for all guests', () => {
  for (const [title, isMigrating, events] of [
    ['looks at a harmed guest that is not due', false, ['recovered 101']],
    ['leaves out a guest that migrates', true, []],
  ] as const)
    it(title, async () => {
      const situation = { last: { nextLookAt: 60_000 }, context: { isMigrating: () => isMigrating } };
      expect((await round(HARMED, { ...situation, scope: 'All' })).events).to.deep.equal(events);
    });
});
