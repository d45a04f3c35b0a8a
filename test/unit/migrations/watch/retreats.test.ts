import { expect } from 'chai';
import {
  afterLook,
  type JudgedLook,
  mayBeStranded,
  retreatStep,
} from '../../../../src/migrations/watch/judge-look.ts';
import {
  unrepairedStarts,
  withHarmfulNodes,
  withIncident,
  withRepairedStart,
  withRetriedNodes,
} from '../../../../src/migrations/watch/node-trust.ts';
import {
  type ListedGuest,
  vmidsToAccept,
  type WatchRecord,
  withAcceptance,
  withoutStranding,
} from '../../../../src/migrations/watch/watch-record.ts';
import { suspectedNode } from '../../../../src/migrations/watch/watch-state.ts';
import {
  harmed,
  incident,
  inventoryAt,
  msAt,
  timeAt,
  watched,
} from '../../../support/policies/watch-entries.ts';

const HOURS_3 = 10_800;
const FAILED_START = { state: 'Stopped', detail: 'no bridge' };
const STOPPED = { state: 'Stopped' };

/** Returns a look at this second, at a container that has looked like this for `suspectFor` seconds. */
function lookAt(seconds: number, harm: object, { suspectFor = 20, ...more }: Record<string, unknown> = {}) {
  return {
    finding: { kind: 'Suspect', harm, confirmMs: 20_000, isHaManaged: false, ...more },
    proxmoxTime: msAt(seconds),
    suspectSince: msAt(seconds - Number(suspectFor)),
  } as JudgedLook;
}

const ARRIVED = watched({ type: 'lxc', restart: 'Allowed' });
const inStage = (retreat: string, changes: object = {}) => harmed({ type: 'lxc', retreat, ...changes });
const backIn = (retreat: string) => inStage(retreat, { node: 'pve1', startTime: timeAt(100) });
const DOWN = lookAt(60, FAILED_START);
const LATE = lookAt(HOURS_3 + 1, FAILED_START);
const REFUSED = { refusal: 'too old' };

describe('the next step of a retreat', () => {
  const CASES: readonly (readonly [string, ListedGuest, JudgedLook, string | undefined])[] = [
    ['a container that has failed to start on its target', ARRIVED, DOWN, 'Check'],
    ['a failure that is not confirmed yet', ARRIVED, lookAt(60, FAILED_START, { suspectFor: 19 }), undefined],
    ['a container that has started, and has then stopped', ARRIVED, lookAt(60, STOPPED), undefined],
    ['a container whose migration has succeeded', watched({ type: 'lxc' }), DOWN, undefined],
    ['a container that has run on its target', { ...ARRIVED, proven: true }, DOWN, undefined],
    ['a container on its source', { ...ARRIVED, node: 'pve1' }, DOWN, undefined],
    ["one of HA's containers", ARRIVED, lookAt(60, FAILED_START, { isHaManaged: true }), undefined],
    [
      'a container whose node went down',
      ARRIVED,
      lookAt(60, FAILED_START, { nodeWentDown: true }),
      undefined,
    ],
    ['a locked container', ARRIVED, lookAt(60, { ...FAILED_START, locked: true }), undefined],
    ['a container that runs again', ARRIVED, lookAt(60, { ...FAILED_START, state: 'Restarted' }), undefined],
    [
      'a retreat that has been blocked for three hours',
      inStage('Blocked'),
      lookAt(HOURS_3, FAILED_START),
      'Check',
    ],
    [
      'a retreat that has been blocked for longer',
      inStage('Blocked'),
      lookAt(HOURS_3 + 1, FAILED_START),
      undefined,
    ],
    ['a refusal that is over three hours old', inStage('Ended', REFUSED), LATE, 'Check'],
    [
      'an old refusal whose container has left',
      inStage('Ended', { ...REFUSED, node: 'pve3' }),
      LATE,
      undefined,
    ],
    [
      'an old refusal that is accepted',
      inStage('Ended', { ...REFUSED, acceptedTime: timeAt(60) }),
      LATE,
      undefined,
    ],
    ['a retreat whose container has left its target', inStage('Due', { node: 'pve3' }), DOWN, undefined],
    ['a retreat that has ended', inStage('Ended'), DOWN, undefined],
    ['a container whose harm is accepted', inStage('Due', { acceptedTime: timeAt(60) }), DOWN, undefined],
    ['a container that is back', backIn('Arrived'), lookAt(100, STOPPED, { suspectFor: 0 }), 'Start'],
    [
      'a container that is back, where a start has failed too',
      backIn('Arrived'),
      lookAt(120, FAILED_START),
      undefined,
    ],
    ['a container whose start has been requested', backIn('Starting'), lookAt(120, STOPPED), undefined],
  ];
  for (const [title, guest, look, step] of CASES)
    it(`is ${step ?? 'none'} for ${title}`, () => expect(retreatStep(guest, look)).to.equal(step));
});

describe('the stage of a retreat after a look', () => {
  const found = (seconds: number, finding: object) =>
    ({ ...lookAt(seconds, STOPPED), finding }) as JudgedLook;
  const UNREADABLE = { kind: 'Unreadable' };
  const CASES: readonly (readonly [string, ListedGuest, JudgedLook, string])[] = [
    [
      'the check has found an obstacle',
      inStage('Due'),
      { ...DOWN, retreatCheck: { retreat: 'Blocked' } },
      'Blocked',
    ],
    ['the container cannot be read for an hour', inStage('Blocked'), found(3_600, UNREADABLE), 'Blocked'],
    [
      'the first look of a run comes after three hours',
      inStage('Blocked'),
      lookAt(HOURS_3 + 1, FAILED_START, { suspectFor: 0 }),
      'Ended',
    ],
    [
      'a refusal is lifted only after three hours',
      inStage('Blocked', REFUSED),
      { ...LATE, retreatCheck: { retreat: 'Due' } },
      'Ended',
    ],
    ['a user has moved the container', inStage('Due'), found(90, { kind: 'Moved', node: 'pve3' }), 'Ended'],
    [
      'a user has moved a container that we may not start',
      inStage('Forbidden'),
      found(90, { kind: 'Moved', node: 'pve3' }),
      'Forbidden',
    ],
    [
      'the start has just been requested',
      backIn('Starting'),
      lookAt(105, STOPPED, { suspectFor: 5 }),
      'Starting',
    ],
    ['the container stays stopped after its start', backIn('Starting'), lookAt(120, STOPPED), 'Ended'],
    ['its source has been silent for ten minutes', backIn('Arrived'), found(700, UNREADABLE), 'Arrived'],
    ['its source has been silent for longer', backIn('Arrived'), found(701, UNREADABLE), 'Ended'],
  ];
  for (const [title, guest, look, stage] of CASES)
    it(`is ${stage} if ${title}`, () => {
      const { harmedGuests } = afterLook({ harmedGuests: [guest as ReturnType<typeof harmed>] }, guest, look);
      expect(harmedGuests?.[0]?.retreat).to.equal(stage);
    });
});

describe('a node that has failed to start a container', () => {
  const ELSEWHERE = harmed({ state: 'Restarted', detail: 'no bridge', node: 'pve1' });
  const RECORD = { incidents: [incident({ vmid: 101, type: 'lxc', failedStart: true })] };
  const reasonOf = (record: WatchRecord) =>
    withHarmfulNodes(inventoryAt(60, { pve2: 86_400 }), record).cluster.nodes[0]?.noGuestsReason;

  it('is the suspect, whether the container is on its way back or runs elsewhere', () => {
    const guests = [backIn('Arrived'), ELSEWHERE, harmed({ node: 'pve1' })];
    expect(guests.map(suspectedNode)).to.deep.equal(['pve2', 'pve2', undefined]);
  });

  it('accepts no guests until that container runs there', () => {
    expect(reasonOf(RECORD)).to.contain('because container 101 did not start there');
    expect(reasonOf(withRepairedStart(RECORD, { vmid: 101, node: 'pve1' }))).to.equal(reasonOf(RECORD));
    expect(reasonOf(withRepairedStart(RECORD, { vmid: 102, node: 'pve2' }))).to.equal(reasonOf(RECORD));
    expect(reasonOf(withRepairedStart(RECORD, { vmid: 101, node: 'pve2' }))).to.equal(undefined);
  });

  it('is the only node that accepts no guests, until it has booted again', () => {
    const { nodes } = withHarmfulNodes(inventoryAt(60, { pve2: 600, pve3: 86_400 }), RECORD).cluster;
    expect(nodes.map(({ noGuestsReason }) => noGuestsReason)).to.deep.equal([undefined, undefined]);
  });

  it('accepts guests a day after the harm or the last move, although the guest stays listed', () => {
    const reasonAt = (seconds: number, changes: object = {}) =>
      withHarmfulNodes(inventoryAt(seconds, { pve2: 900_000 }), {
        harmedGuests: [{ ...ELSEWHERE, ...changes }],
      }).cluster.nodes[0]?.noGuestsReason;
    expect(reasonAt(86_460)).to.contain('did not start there');
    expect(reasonAt(86_461)).to.equal(undefined);
    expect(reasonAt(86_461, { state: 'Stopped', node: 'pve2' })).to.contain('was harmed there');
    expect(reasonAt(87_300, { startTime: timeAt(900) })).to.contain('did not start there');
  });

  it('is treated like a node on which a VM did not start after a reboot', () =>
    expect(reasonOf({ harmedGuests: [ELSEWHERE] })).to.contain('because VM 101 did not start there'));

  for (const [type, state, advice] of [
    ['lxc', 'Stopped', 'start that guest'],
    ['lxc', 'Restarted', 'start or stop that guest'],
    ['qemu', 'Stopped', 'start or stop that guest'],
  ] as const)
    it(`advises to ${advice} for the type ${type} in the state ${state}`, () =>
      expect(reasonOf({ harmedGuests: [harmed({ type, state })] })).to.contain(
        `once the cause is fixed, ${advice},`,
      ));

  it('is cleared by a retry, which keeps only the guests listed that still need a repair', () => {
    const record = withRetriedNodes({
      ...RECORD,
      harmedGuests: [ELSEWHERE, harmed({ vmid: 102, node: 'pve1' })],
    });
    expect(record.harmedGuests?.map(({ vmid }) => vmid)).to.deep.equal([102]);
    expect(reasonOf(record)).to.equal(undefined);
  });
});

describe('a node that has stranded a container, because the token may not start it', () => {
  const WEEK = 604_800;
  const FAILURE = incident({ vmid: 101, type: 'lxc', failedStart: true, time: timeAt(60) });
  const STRANDED = { ...FAILURE, stranded: true };
  const RECORD = { incidents: [STRANDED] };
  const reasonAt = (seconds: number, record: WatchRecord, uptime = 2 * WEEK) =>
    withHarmfulNodes(inventoryAt(seconds, { pve2: uptime }), record).cluster.nodes[0]?.noGuestsReason;

  const OTHERS = [
    { ...FAILURE, vmid: 102 },
    { ...FAILURE, node: 'pve3' },
  ];
  const RETRIED = incident({ vmid: 101, type: 'lxc' });
  for (const [result, situation, before, retreat, after] of [
    ['is marked', 'the privilege is missing', FAILURE, 'Forbidden', STRANDED],
    ['is not marked', 'the way back is only blocked', FAILURE, 'Blocked', FAILURE],
    ['stays marked', 'the privileges cannot be read', STRANDED, 'Blocked', STRANDED],
    ['loses its mark', 'the privilege has been granted', STRANDED, 'Due', FAILURE],
    ['is not marked again', 'a user has retried it', RETRIED, 'Forbidden', RETRIED],
  ] as const)
    it(`${result} if ${situation}`, () => {
      const guest = inStage('Forbidden');
      const record = { harmedGuests: [guest], incidents: [...OTHERS, before] };
      const { incidents } = afterLook(record, guest, { ...DOWN, retreatCheck: { retreat } });
      expect(incidents).to.deep.equal([...OTHERS, after]);
    });

  it('accepts no guests a week later, even after an incident on another node', () => {
    const later = incident({ node: 'pve3', time: timeAt(WEEK) });
    const record = withIncident({ incidents: [STRANDED, incident()] }, later);
    expect(record.incidents).to.deep.equal([STRANDED, later]);
    expect(reasonAt(WEEK, record)).to.contain(
      'receives no guests, because container 101 did not start there',
    );
    expect(reasonAt(WEEK, { incidents: [FAILURE] })).to.equal(undefined);
  });

  it('is not said to open within a day, unlike a node whose container was brought back', () => {
    expect(reasonAt(3_600, RECORD)).to.contain('receives no guests, because');
    expect(reasonAt(3_600, { incidents: [FAILURE] })).to.contain(
      'receives no guests for up to a day, because',
    );
  });

  it('counts once for an acceptance while its container is listed too, and a later guest does not count', () => {
    const later = harmed({ vmid: 103, harmTime: timeAt(61) });
    const record = { ...RECORD, harmedGuests: [inStage('Forbidden'), harmed({ vmid: 102 }), later] };
    expect(vmidsToAccept(record, msAt(60))).to.deep.equal([101, 102]);
  });

  it('is told to use --retry-nodes, unlike a node that this option does not open', () => {
    expect(reasonAt(3_600, { incidents: [FAILURE] })).to.match(
      /fixed, reboot the node \(which stops its guests\)$/,
    );
    for (const seconds of [3_600, WEEK])
      expect(reasonAt(seconds, RECORD)).to.match(
        /fixed, run `cslb balance` once with --retry-nodes, or reboot the node/,
      );
  });

  const DOWN_GUEST = inStage('Forbidden', FAILED_START);
  const MOVED_GUEST = inStage('Forbidden', { ...FAILED_START, state: 'Restarted', node: 'pve1' });

  it('accepts guests at once after an acceptance if the container has left it', () => {
    const record = withAcceptance({ ...RECORD, harmedGuests: [MOVED_GUEST] }, msAt(60), msAt(90), false);
    expect([reasonAt(90, record), record.harmedGuests]).to.deep.equal([undefined, []]);
  });

  it('stays closed for the usual day after an acceptance for a stalled maintenance, although the container has left it', () => {
    const record = withAcceptance({ ...RECORD, harmedGuests: [MOVED_GUEST] }, msAt(60), msAt(90), true);
    expect(record.incidents).to.deep.equal([{ ...FAILURE, acceptedTime: timeAt(90) }]);
    expect(record.harmedGuests).to.deep.equal([{ ...MOVED_GUEST, acceptedTime: timeAt(90) }]);
    expect(reasonAt(90, record)).to.contain('receives no guests for up to a day');
    expect(reasonAt(WEEK, { incidents: record.incidents ?? [] })).to.equal(undefined);
  });

  it('stays closed for the usual day after an acceptance while the container is still down there', () => {
    const record = withAcceptance({ ...RECORD, harmedGuests: [DOWN_GUEST] }, msAt(60), msAt(90), false);
    expect(record.incidents).to.deep.equal([{ ...FAILURE, acceptedTime: timeAt(90) }]);
    expect(reasonAt(90, record)).to.contain('receives no guests for up to a day');
    expect(reasonAt(WEEK, record)).to.equal(undefined);
  });

  it('stays closed for a day after a late acceptance, also after other harm, unless it has booted since the failure', () => {
    const acceptedRecord = withAcceptance(RECORD, msAt(60), msAt(WEEK), true);
    const record = withIncident(acceptedRecord, incident({ node: 'pve3', time: timeAt(WEEK + 60) }));
    expect(reasonAt(WEEK + 23 * 3_600, record)).to.contain('receives no guests for up to a day');
    expect(reasonAt(WEEK + 25 * 3_600, record)).to.equal(undefined);
    expect(reasonAt(WEEK + 60, record, 3_600)).to.equal(undefined);
  });

  it('loses its incident at an acceptance although other guests are down there, or its container is down elsewhere', () => {
    const otherFailure = { ...FAILURE, vmid: 102, node: 'pve3' };
    const record = {
      incidents: [otherFailure, STRANDED],
      harmedGuests: [
        { ...DOWN_GUEST, node: 'pve1' },
        harmed({ vmid: 102, node: 'pve3' }),
        harmed({ vmid: 103 }),
      ],
    };
    expect(withAcceptance(record, msAt(60), msAt(90), false).incidents).to.deep.equal([otherFailure]);
  });

  it('leaves only a container that is still down listed after a retry, and keeps the entries of other guests', () => {
    const otherGuest = inStage('Due', { vmid: 102 });
    const listedAfterRetry = (guest: typeof otherGuest) =>
      withoutStranding({ ...RECORD, harmedGuests: [guest, otherGuest] }).harmedGuests;
    expect(listedAfterRetry(DOWN_GUEST)).to.deep.equal([
      harmed({ type: 'lxc', ...FAILED_START }),
      otherGuest,
    ]);
    expect(listedAfterRetry(MOVED_GUEST)).to.deep.equal([otherGuest]);
  });

  const LEFT = { kind: 'Moved', node: 'pve1', leftTime: msAt(60) };
  const lookWith = (finding: object) => ({ ...DOWN, finding }) as JudgedLook;
  const TAKEN_BACK = lookWith({ ...LEFT, failedArrival: { ...FAILED_START, state: 'Restarted' } });

  for (const [situation, guest, look, isFirstLook, isChecked] of [
    ['a user has moved the container before its harm was listed', ARRIVED, TAKEN_BACK, false, true],
    ['a user has moved a container that has started', ARRIVED, lookWith(LEFT), true, false],
    [
      'a user has moved a container whose migration has succeeded',
      watched({ type: 'lxc' }),
      TAKEN_BACK,
      true,
      false,
    ],
    ['a process first looks at an ended retreat', inStage('Ended'), DOWN, true, true],
    ['a process looks at an ended retreat again', inStage('Ended'), DOWN, false, false],
    ['the retreat goes on', backIn('Arrived'), DOWN, true, false],
    ['the harm is accepted', inStage('Ended', { acceptedTime: timeAt(60) }), DOWN, true, false],
  ] as const)
    it(`is ${isChecked ? '' : 'not '}looked for if ${situation}`, () => {
      expect(mayBeStranded(guest, look, isFirstLook)).to.equal(isChecked);
    });

  it('is marked if a user has moved the container before its harm was listed, unless the token may start it', () => {
    const record = { watchedGuests: [ARRIVED] };
    const look: JudgedLook = { ...TAKEN_BACK, retreatCheck: { retreat: 'Forbidden' } };
    expect(afterLook(record, ARRIVED, look).incidents).to.deep.equal([STRANDED]);
    expect(afterLook(record, ARRIVED, TAKEN_BACK).incidents).to.equal(undefined);
  });

  it('accepts guests after a boot, a retry, an acceptance, or a start of that container there', () => {
    expect(reasonAt(WEEK, RECORD, 600)).to.equal(undefined);
    for (const record of [
      withRetriedNodes(RECORD),
      withAcceptance(RECORD, msAt(60), msAt(WEEK), false),
      withRepairedStart(RECORD, { vmid: 101, node: 'pve2' }),
    ])
      expect([reasonAt(WEEK, record), vmidsToAccept(record, msAt(WEEK))]).to.deep.equal([undefined, []]);
  });

  it('is not opened by the acceptance of earlier harm', () => {
    expect([59, 60].map((seconds) => vmidsToAccept(RECORD, msAt(seconds)))).to.deep.equal([[], [101]]);
    const record = { ...RECORD, harmedGuests: [MOVED_GUEST] };
    expect(withAcceptance(record, msAt(59), msAt(WEEK), false)).to.deep.include(record);
  });

  it('raises no alert after a day while its last boot is unknown, because it may have been repaired', () => {
    const startsAt = (seconds: number) => unrepairedStarts(RECORD, msAt(seconds), () => undefined);
    expect([startsAt(3_600), startsAt(WEEK)]).to.deep.equal([[STRANDED], []]);
  });
});
