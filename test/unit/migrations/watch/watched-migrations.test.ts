import { expect } from 'chai';
import type { HistoryEntry, MigrationEntry } from '../../../../src/api/generated/balance-policy.ts';
import {
  correctedOutcome,
  isMigratingAgain,
  watchedAfter,
  withHarmInHistory,
} from '../../../../src/migrations/watch/watched-migrations.ts';
import { balanced, harmed, msAt, timeAt, watched } from '../../../support/policies/watch-entries.ts';

const migration = (changes: object = {}) =>
  ({
    id: 'm1',
    vmid: 101,
    type: 'qemu',
    name: 'web',
    source: 'pve1',
    target: 'pve2',
    startTime: timeAt(-30),
    ...changes,
  }) as MigrationEntry;
const COMPANION = { vmid: 102, type: 'qemu', name: 'db' };

describe('watchedAfter', () => {
  const LXC = { type: 'lxc' };
  const ON_SOURCE = { node: 'pve1' };
  for (const [title, changes, end, expected] of [
    ['watches a VM on its target', {}, { outcome: 'Succeeded' }, [watched()]],
    ['watches no stopped guest', { memory: '0' }, { outcome: 'Succeeded' }, []],
    [
      'lists a stopped container after a failure, and allows no start',
      { ...LXC, memory: '0' },
      { outcome: 'Failed' },
      [watched({ ...LXC, ...ON_SOURCE, wasStopped: true })],
    ],
    ['watches no guest after a refusal', {}, { outcome: 'Refused' }, []],
    ['watches no guest after a lost request', {}, { outcome: 'NotStarted' }, []],
    ['watches a VM on its source after a failure', {}, { outcome: 'Failed' }, [watched(ON_SOURCE)]],
    [
      'allows the start of a container that failed to leave',
      LXC,
      { outcome: 'Failed' },
      [watched({ ...LXC, ...ON_SOURCE, restart: 'Allowed' })],
    ],
    [
      'allows the retreat of a container that has failed on the target',
      LXC,
      { outcome: 'Failed', arrived: [101] },
      [watched({ ...LXC, restart: 'Allowed' })],
    ],
    [
      'allows no start after an unknown outcome',
      LXC,
      { outcome: 'Unknown' },
      [watched({ ...LXC, ...ON_SOURCE })],
    ],
    [
      'expects no heartbeat from a companion',
      { heartbeat: true, companions: [COMPANION] },
      { outcome: 'Succeeded' },
      [watched({ heartbeat: true }), watched(COMPANION)],
    ],
  ] as const)
    it(title, () =>
      expect(watchedAfter(migration(changes), { ...end, endTime: msAt(0) }, 'Maintenance')).to.deep.equal(
        expected,
      ),
    );

  it('watches a container whose task has met a lost quorum, but none whose request was refused for that', () => {
    const end = { outcome: 'NotStarted', metPassingQuorumLoss: true, endTime: msAt(0) } as const;
    const [guest] = watchedAfter(migration({ ...LXC, upid: 'UPID' }), end, 'Maintenance');
    expect(guest).to.include({ node: 'pve1', restart: 'Allowed' });
    expect(watchedAfter(migration({ ...LXC, upid: undefined }), end, 'Maintenance')).to.deep.equal([]);
    expect(
      watchedAfter(migration({ upid: 'UPID' }), { outcome: 'Refused', endTime: msAt(0) }, 'Maintenance'),
    ).to.deep.equal([]);
  });

  for (const [title, changes, outcome, expected] of [
    ['VM from its arrival', {}, 'Succeeded', { since: timeAt(-25) }],
    ['container from the end of its migration', LXC, 'Succeeded', LXC],
    ['VM that came back from the end of its migration', {}, 'Failed', { ...ON_SOURCE, hasRun: undefined }],
  ] as const)
    it(`watches a policy's HA ${title}`, () =>
      expect(
        watchedAfter(
          migration(changes),
          { outcome, endTime: msAt(0) },
          'Balancing',
          new Map([[101, msAt(-25)]]),
        ),
      ).to.deep.equal([balanced(expected)]));
});

describe('isMigratingAgain', () => {
  for (const [title, changes, expected] of [
    ['the migration that the guest is watched for', {}, false],
    ['a later migration of the guest', { id: 'm2' }, true],
    ["another guest's migration", { id: 'm2', vmid: 102 }, false],
  ] as const)
    it(`is ${expected} during ${title}`, () =>
      expect(isMigratingAgain(watched(), [migration(changes)])).to.equal(expected));
});

describe('withHarmInHistory', () => {
  const entry = (changes: object = {}) => ({ id: 'm1', outcome: 'Succeeded', ...changes }) as HistoryEntry;

  it("turns only the harmed guest's success into a failure, also in the totals", () => {
    const status = {
      history: [entry(), entry({ id: 'm2' }), entry({ id: 'm3' })],
      totals: { succeeded: 3, failed: 0 },
    };
    const { history, totals } = withHarmInHistory(status, [harmed()]);
    expect(history.map(({ outcome }) => outcome)).to.deep.equal(['Failed', 'Succeeded', 'Succeeded']);
    expect(totals).to.deep.equal({ succeeded: 2, failed: 1 });
  });

  it('does not count a failure twice', () => {
    const status = { history: [entry({ outcome: 'Failed' })] };
    expect(withHarmInHistory(status, [harmed()])).to.equal(status);
  });

  it('adds no totals to a status without any', () =>
    expect(withHarmInHistory({ history: [entry()] }, [harmed()])).to.have.keys('history'));

  it('names the harmed guest only if several guests have moved', () => {
    expect(correctedOutcome(entry({ companions: [COMPANION] }), [harmed()])?.message).to.match(
      /^Guest 101: /,
    );
    expect(correctedOutcome(entry(), [harmed()])?.message).not.to.match(/^Guest 101: /);
  });
});
