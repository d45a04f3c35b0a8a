import { expect } from 'chai';
import { readGuestState } from '../../../../src/migrations/outcome/guest-state.ts';
import { lookContext, readingAt } from '../../../support/policies/look-context.ts';
import { msAt, watched } from '../../../support/policies/watch-entries.ts';

describe('readGuestState', () => {
  const down = (state: string, more: object = {}) => ({
    kind: 'Down',
    harm: { state, locked: false, ...more },
  });
  const ha = (haState: string) => ({ haManaged: true, haState });
  const INTENDED = { kind: 'Intended' };
  for (const [title, changes, expected, cause = 'Unexplained'] of [
    ['runs', { status: 'running' }, { kind: 'Running' }],
    ['has become a template', { template: true }, INTENDED],
    ['sleeps', { status: 'suspended' }, INTENDED],
    ['hibernates', { lock: 'suspended' }, INTENDED],
    ['a backup has stopped', { lock: 'backup' }, { kind: 'Busy' }],
    ['is being resumed', { status: 'inmigrate' }, { kind: 'Changing' }],
    ['is being started', {}, { kind: 'Changing' }, 'Pending'],
    ['has stopped without a task', {}, down('Stopped')],
    ['has an I/O error', { status: 'io-error' }, down('IoError')],
    ['has panicked', { status: 'guest-panicked' }, down('Halted')],
    ['did not start', {}, down('Stopped', { detail: 'no bridge' }), 'StartFailed'],
    ['a user has stopped', {}, INTENDED, 'Intended'],
    ['HA should run', ha('started'), down('Stopped')],
    ['HA was asked to stop', ha('request_stop'), INTENDED],
    ['HA relocates', ha('relocate'), { kind: 'Busy' }],
    ['HA has stopped and given up', ha('error'), down('HaError'), 'Intended'],
    ['has stopped after a slow shutdown', {}, INTENDED, 'ShutdownTimedOut'],
    ['is paused after a slow shutdown', { status: 'paused' }, down('Paused'), 'ShutdownTimedOut'],
    [
      'is locked after a slow shutdown',
      { lock: 'migrate' },
      down('Stopped', { locked: true }),
      'ShutdownTimedOut',
    ],
  ] as const)
    it(`is ${expected.kind} for a guest that ${title}`, async () => {
      const reading = readingAt(60, { status: 'stopped', ...changes });
      expect(
        await readGuestState(lookContext({ causes: { pve2: cause } }), watched(), reading, msAt(0)),
      ).to.deep.equal(expected);
    });
});

describe('readGuestState for a guest that is still on its node after a successful migration', () => {
  for (const [title, node, changes, kind] of [
    ['is stopped on its target', 'pve2', {}, 'Intended'],
    ['is stopped and locked on its source', 'pve1', { lock: 'migrate' }, 'Intended'],
    ['has retreated to its source', 'pve1', {}, 'Down'],
    ['HA has brought back', 'pve2', { haManaged: true, haState: 'started' }, 'Down'],
    ['is paused', 'pve2', { status: 'paused' }, 'Down'],
  ] as const)
    it(`is ${kind} if it is a guest that ${title}`, async () => {
      const reading = readingAt(60, { status: 'stopped', ...changes });
      const state = await readGuestState(
        lookContext({ hasMigrated: true }),
        watched({ node }),
        reading,
        msAt(0),
      );
      expect(state.kind).to.equal(kind);
    });
});
