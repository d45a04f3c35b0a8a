import { expect } from 'chai';
import type { Sighting } from '../../../../src/migrations/guest-watch.ts';
import { lookAtGuest } from '../../../../src/migrations/watch/look-at-guest.ts';
import { guest } from '../../../support/balancing/cluster-model.ts';
import { type Answers, lookContext } from '../../../support/policies/look-context.ts';
import { harmed, msAt } from '../../../support/policies/watch-entries.ts';

const HA = { haManaged: true, haState: 'started' };
const STOPPED_BY_USER: Answers = { reading: { status: 'stopped' }, causes: { pve2: 'Intended' } };
const AWAITS_HA: Answers = { reading: { status: 'stopped', ...HA }, causes: { pve2: 'StartFailed' } };
const STOPPED: Answers = { reading: { status: 'stopped' } };
const LOCKED: Answers = { reading: { status: 'stopped', lock: 'migrate' } };
const IN_ERROR: Answers = { reading: { status: 'stopped', ...HA, haState: 'error' } };
const migrating = (vmid: number) => ({ guests: [guest(vmid, 'pve2', { activeTask: 'qmigrate' })] });
const RESTARTED: Answers = { reading: HA, restart: 'Crash' };

describe('lookAtGuest during the repair of a harmed guest', () => {
  const ROWS: readonly (readonly [
    string,
    Parameters<typeof harmed>[0],
    Answers,
    string,
    Partial<Sighting>?,
  ])[] = [
    ['a halted VM that a user has just stopped', { state: 'Halted' }, STOPPED_BY_USER, 'Busy', {}],
    ['a frozen VM that a user has just stopped', { state: 'Frozen' }, STOPPED_BY_USER, 'Busy', {}],
    ['a paused VM that a user has just stopped', { state: 'Paused' }, STOPPED_BY_USER, 'Released', {}],
    [
      'a halted VM a minute after its stop',
      { state: 'Halted' },
      STOPPED_BY_USER,
      'Released',
      { stoppedSince: msAt(0) },
    ],
    [
      "a halted VM that is stopped at a process's first look",
      { state: 'Halted' },
      STOPPED_BY_USER,
      'Released',
    ],
    ['an HA guest whose error a user has cleared', { state: 'HaError' }, AWAITS_HA, 'Busy'],
    ['an HA guest that a user has unlocked', { locked: true }, AWAITS_HA, 'Busy'],
    [
      'an HA guest that is still locked',
      { locked: true },
      { reading: { status: 'stopped', lock: 'migrate', ...HA } },
      'Suspect',
    ],
    [
      'an HA guest that is paused after its unlock',
      { locked: true },
      { reading: { status: 'paused', ...HA } },
      'Suspect',
    ],
    ['an HA guest that nothing had blocked', {}, AWAITS_HA, 'Suspect'],
    ['a guest that HA has started after its unlock', { locked: true }, RESTARTED, 'Well'],
    ["a guest that is still in HA's error state", { state: 'HaError' }, IN_ERROR, 'Suspect'],
    ['a stopped guest without HA after its unlock', { locked: true }, STOPPED, 'Suspect'],
    ['a guest that a migration has just locked', {}, { ...LOCKED, ...migrating(101) }, 'Busy'],
    [
      "a guest with a new lock during another guest's migration",
      {},
      { ...LOCKED, ...migrating(102) },
      'Suspect',
    ],
    [
      'a guest with an old lock, whatever the inventory shows,',
      { locked: true },
      { ...LOCKED, ...migrating(101) },
      'Suspect',
    ],
    [
      'a guest without a lock, whatever the inventory shows,',
      {},
      { ...STOPPED, ...migrating(101) },
      'Suspect',
    ],
    ['a guest that HA has started by itself', {}, RESTARTED, 'Suspect'],
  ];
  for (const [title, entry, answers, kind, sighting] of ROWS)
    it(`finds ${title} ${kind}`, async () => {
      const look = await lookAtGuest(lookContext(answers), harmed(entry), sighting as Sighting | undefined);
      expect(look.finding.kind).to.equal(kind);
    });
});
