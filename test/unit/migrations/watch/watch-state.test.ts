import { expect } from 'chai';
import { afterLook, type JudgedLook } from '../../../../src/migrations/watch/judge-look.ts';
import { unrepairedStarts } from '../../../../src/migrations/watch/node-trust.ts';
import { openHarm } from '../../../../src/migrations/watch/watch-record.ts';
import {
  causeOf,
  harmStateOf,
  isAfterRetreat,
  mayRetreat,
  tasksCountFrom,
} from '../../../../src/migrations/watch/watch-state.ts';
import { harmed, incident, msAt, timeAt, watched } from '../../../support/policies/watch-entries.ts';

const ELSEWHERE = { state: 'Restarted', detail: 'no bridge', node: 'pve1' };
const DAY = 86_400;

describe('the cause of a watch', () => {
  for (const [situation, changes, cause] of [
    ['a guest that a reboot has started', { migration: undefined, source: undefined }, 'Reboot'],
    ['a guest on its target', {}, 'Arrival'],
    ['a guest that has stayed on its source', { node: 'pve1' }, 'FailedMigration'],
    ['a guest that a user has restarted', { disturbed: true }, 'Disturbance'],
    ['a guest that a user has moved back', { node: 'pve1', disturbed: true }, 'Disturbance'],
    ['a guest on a third node', { node: 'pve3' }, 'Disturbance'],
    ['a harmed guest that runs on its source again', { node: 'pve1', startTime: timeAt(0) }, 'Disturbance'],
  ] as const)
    it(`is ${cause} for ${situation}`, () => expect(causeOf(watched(changes))).to.equal(cause));

  it('allows a retreat only for a container that a failed migration has left on its target', () => {
    const changes = [{}, { node: 'pve1' }, { proven: true }, { restart: 'Requested' }];
    const guests = changes.map((change) => watched({ type: 'lxc', restart: 'Allowed', ...change }));
    expect(guests.map(mayRetreat)).to.deep.equal([true, false, false, false]);
  });
});

describe("the time from which a guest's tasks count", () => {
  for (const [situation, changes, seconds] of [
    ['allows for the clock of its source after an arrival', {}, -150],
    ['is the start of a migration that has failed', { node: 'pve1' }, -30],
    ['is the stored time after a reboot', { migration: undefined }, -30],
    [
      'allows for the clock of a rebooted node that it has left',
      { migration: undefined, node: 'pve3' },
      -150,
    ],
  ] as const)
    it(situation, () => expect(tasksCountFrom(watched(changes))).to.equal(msAt(seconds)));
});

describe('the state of a harmed guest', () => {
  it('awaits a start only once the container is back on its source', () => {
    const guests = ['Due', 'Arrived', 'Starting', 'Ended'].map((retreat) => harmed({ retreat }));
    expect(guests.map(isAfterRetreat)).to.deep.equal([false, true, true, false]);
  });

  for (const [situation, changes, state, stopsWork] of [
    ['is stopped', {}, 'Harmed', true],
    ['has crashed, and runs elsewhere', { ...ELSEWHERE, detail: undefined }, 'Harmed', true],
    ['did not start, and is down elsewhere', { ...ELSEWHERE, state: 'Stopped' }, 'Harmed', true],
    ['did not start, and was brought back to its target', { ...ELSEWHERE, node: 'pve2' }, 'Harmed', true],
    ['runs elsewhere, but is locked', { ...ELSEWHERE, locked: true }, 'Harmed', true],
    ['runs elsewhere, because its target has crashed', { ...ELSEWHERE, nodeWentDown: true }, 'Harmed', true],
    ['may go back', { retreat: 'Due' }, 'Retreating', true],
    ['waits for its source', { retreat: 'Blocked' }, 'Retreating', true],
    ['waits for a privilege', { retreat: 'Forbidden' }, 'Retreating', true],
    ['is back, and is being started', { retreat: 'Starting', node: 'pve1' }, 'Harmed', true],
    ['has lost its target', { ...ELSEWHERE, lostTarget: true }, 'LostTarget', true],
    ['did not start, and runs elsewhere', ELSEWHERE, 'RunsElsewhere', false],
    ['is accepted', { lostTarget: true, acceptedTime: timeAt(90) }, 'Accepted', false],
  ] as const)
    it(`is ${state} if the guest ${situation}`, () => {
      const guest = harmed(changes);
      expect(harmStateOf(guest)).to.equal(state);
      expect(openHarm({ harmedGuests: [guest] })).to.have.lengthOf(Number(stopsWork));
    });
});

describe('the entry of a guest that runs elsewhere', () => {
  function statesAfter(seconds: number, state: string, changes: object = {}) {
    const guest = harmed({ ...ELSEWHERE, ...changes });
    const finding = { kind: 'Suspect', harm: { state, detail: guest.detail }, confirmMs: 0 };
    const look = { finding, proxmoxTime: msAt(seconds) } as JudgedLook;
    return afterLook({ harmedGuests: [guest] }, guest, look).harmedGuests?.map(harmStateOf);
  }

  it('stops all work again only if the guest goes down within ten minutes', () => {
    expect(statesAfter(600, 'Stopped')).to.deep.equal(['Harmed']);
    expect(statesAfter(601, 'Stopped')).to.deep.equal(['RunsElsewhere']);
  });

  it('begins whenever the owner starts a guest that was down on another node', () => {
    expect(statesAfter(3_600, 'Restarted', { state: 'Stopped' })).to.deep.equal(['RunsElsewhere']);
  });

  it('stays for days, unless its harm is accepted', () => {
    expect(statesAfter(3 * DAY, 'Restarted')).to.deep.equal(['RunsElsewhere']);
    expect(statesAfter(3 * DAY, 'Restarted', { acceptedTime: timeAt(90) })).to.deep.equal([]);
  });

  it('stays if its owner restarts the guest', () => {
    const guest = harmed(ELSEWHERE);
    const look = { finding: { kind: 'Well', wasRestarted: true }, proxmoxTime: msAt(900) } as JudgedLook;
    expect(afterLook({ harmedGuests: [guest] }, guest, look).harmedGuests).to.deep.equal([guest]);
  });

  it('counts as a failed start of its target, as an incident does for a day', () => {
    const record = {
      harmedGuests: [harmed(ELSEWHERE), harmed({ vmid: 102, target: 'pve4' })],
      incidents: [incident({ node: 'pve3', failedStart: true }), incident({ node: 'pve5' })],
    };
    const nodesAt = (seconds: number) =>
      unrepairedStarts(record, msAt(seconds), () => undefined).map(({ node }) => node);
    expect([nodesAt(60), nodesAt(DAY)]).to.deep.equal([['pve3', 'pve2'], ['pve2']]);
  });
});
