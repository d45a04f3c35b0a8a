import { expect } from 'chai';
import type { Sighting } from '../../../../src/migrations/guest-watch.ts';
import { describeNewlyHarmed } from '../../../../src/migrations/watch/harm-messages.ts';
import { afterLook } from '../../../../src/migrations/watch/judge-look.ts';
import { lookAtGuest } from '../../../../src/migrations/watch/look-at-guest.ts';
import { readTargetLoss } from '../../../../src/migrations/watch/lost-target.ts';
import { withHarmfulNodes } from '../../../../src/migrations/watch/node-trust.ts';
import { absentNode, guest, node } from '../../../support/balancing/cluster-model.ts';
import { type Answers, lookContext } from '../../../support/policies/look-context.ts';
import {
  harmed,
  incident,
  inventoryAt,
  msAt,
  timeAt,
  watched,
} from '../../../support/policies/watch-entries.ts';

const RESET: Answers = { bootedAt: 30 };
const SILENT: Answers = { bootedAt: 'Unreachable' };
const OFFLINE: Answers = { ...SILENT, nodes: [node('pve1'), absentNode('pve2', 'Offline')] };
const STOPPED: Answers = { reading: { status: 'stopped' } };
const LOST = { nodeWentDown: true, lostTarget: true };
const listed = (changes: object = {}) => harmed({ node: 'pve1', state: 'Restarted', ...LOST, ...changes });

describe('readTargetLoss', () => {
  const RAN = { hasRun: true };
  const CLEARED = { doubtsTarget: false };
  for (const [situation, answers, entry, seconds, loss, last] of [
    ['has kept running', {}, {}, 60, undefined],
    ['an admin has rebooted', { ...RESET, hasShutdownTask: true }, {}, 60, undefined],
    ['booted long before the first look', { bootedAt: 300 }, {}, 900, 'Reset'],
    ['booted soon, and was unreadable until now', RESET, { proven: true }, 400, 'Reset'],
    ['booted long after the guest was proven', { bootedAt: 300 }, { proven: true }, 400, undefined],
    ['boots soon after a look has cleared it', { bootedAt: 100 }, { proven: true }, 120, 'Reset', CLEARED],
    [
      'booted soon, and was in doubt until now',
      RESET,
      { proven: true },
      400,
      'Reset',
      { doubtsTarget: true },
    ],
    ['boots before its guest has run', { bootedAt: 300 }, {}, 400, 'Reset', CLEARED],
    ['goes offline a minute after the failure', OFFLINE, RAN, 60, 'Offline'],
    ['is still offline', OFFLINE, RAN, 200, 'Offline', { doubtsTarget: true }],
    ['goes offline long after the failure', OFFLINE, RAN, 200, undefined],
    ['does not respond', SILENT, {}, 180, 'Silent'],
    ['has not responded for over three minutes', SILENT, {}, 181, undefined],
    ['has taken the quorum with it', { ...OFFLINE, quorate: false }, {}, 900, 'Silent'],
  ] as const)
    it(`finds ${loss ?? 'no loss'} for a target that ${situation}`, async () => {
      const stayed = watched({ node: 'pve1', ...entry });
      expect(
        await readTargetLoss(lookContext(answers), stayed, msAt(seconds), last as Sighting | undefined),
      ).to.equal(loss);
    });

  it('reads nothing more about a target that earlier looks have cleared', async () => {
    const unreadable = new Proxy(lookContext({}), {
      get: (_, key) => expect.fail(`It uses ${String(key)}.`),
    });
    const proven = watched({ node: 'pve1', proven: true });
    expect(await readTargetLoss(unreadable, proven, msAt(400), CLEARED as Sighting)).to.equal(undefined);
  });
});

describe('a look after a failed migration', () => {
  async function recordAfter(answers: Answers, entry = watched({ node: 'pve1' })) {
    const look = await lookAtGuest(lookContext(answers), entry, undefined);
    const record = { ['state' in entry ? 'harmedGuests' : 'watchedGuests']: [entry] };
    return afterLook(record, entry, { ...look, suspectSince: msAt(0), isMaintaining: false });
  }
  const movedTo = (name: string) => ({ ...RESET, reading: { kind: 'Absent' }, guests: [guest(101, name)] });

  for (const [title, answers, changes, expected] of [
    ['lists a running guest whose target has reset', RESET, {}, [listed()]],
    ['lists a guest that a user has since moved elsewhere', movedTo('pve3'), {}, [listed()]],
    ['first follows a guest that has reached its target', movedTo('pve2'), {}, []],
    [
      'keeps the state of a guest that is down too',
      { ...RESET, ...STOPPED },
      {},
      [listed({ state: 'Stopped' })],
    ],
    [
      'does not blame a silent target for a stopped guest',
      { ...SILENT, ...STOPPED },
      {},
      [harmed({ node: 'pve1' })],
    ],
    ['lists nothing while the target has been offline for a minute', OFFLINE, {}, []],
    ['lists nothing for a target that is only silent', { ...SILENT, seconds: 170 }, {}, []],
    ['ignores the target of a guest that has come back from it', RESET, { disturbed: true }, []],
    ['ignores the target of a guest that a user has repaired', RESET, { startTime: timeAt(0) }, []],
    ['does not list a guest that was stopped before', STOPPED, { wasStopped: true }, []],
  ] as const)
    it(title, async () => {
      const { harmedGuests = [] } = await recordAfter(answers, watched({ node: 'pve1', ...changes }));
      expect(harmedGuests).to.deep.equal(expected);
    });

  it('keeps guests off a target that has reset', async () => {
    const record = await recordAfter(RESET);
    expect(record.incidents).to.deep.equal([incident({ vmid: 101, time: timeAt(60), ...LOST })]);
    const [target] = withHarmfulNodes(inventoryAt(90, { pve2: 60 }), record).cluster.nodes;
    expect(target?.noGuestsReason).to.contain('it went down during a migration to it (guest 101)');
  });

  const BY_USER = { ...STOPPED, causes: { pve1: 'Intended' } } as const;
  for (const [title, answers, entry, expected] of [
    [
      'keeps the stall after a user starts the guest',
      { restart: 'User' },
      listed({ state: 'Stopped' }),
      [listed()],
    ],
    ['keeps the stall after a user stops the guest', BY_USER, listed(), [listed()]],
    ['notes that a listed guest has gone down too', STOPPED, listed(), [listed({ state: 'Stopped' })]],
    ['ends an accepted entry', BY_USER, listed({ acceptedTime: timeAt(60) }), []],
    ['ends other harm after a repair, whatever the target does', RESET, harmed({ node: 'pve1' }), []],
  ] as const)
    it(title, async () => expect((await recordAfter(answers, entry)).harmedGuests).to.deep.equal(expected));
});

describe('the message about a lost target', () => {
  for (const [changes, ending] of [
    [{}, "or set the datacenter's `bwlimit`."],
    [{ locked: true }, 'The guest is locked on pve1: run `qm unlock 101` there.'],
    [{ state: 'Stopped' }, 'The guest is stopped on pve1: run `qm start 101` there.'],
  ] as const)
    it(`names the node, and can end with "${ending}"`, () => {
      const message = describeNewlyHarmed(listed(changes));
      expect(message).to.contain('pve2 went down during the migration of guest 101 (web) from pve1.');
      expect(message.slice(-ending.length)).to.equal(ending);
    });
});
