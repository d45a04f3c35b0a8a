import { expect } from 'chai';
import { CLUSTER_LIMITS } from '../../../../src/api/generated/status-limits.ts';
import {
  combinedRecord,
  guestsStillDown,
  isGuestListed,
  openHarm,
  unacceptedGuests,
  unprovenGuests,
  watchRecordOf,
  withAcceptance,
  withWatched,
  withWatchRecord,
} from '../../../../src/migrations/watch/watch-record.ts';
import { harmed, incident, msAt, timeAt, watched } from '../../../support/policies/watch-entries.ts';

const vmidsOf = (list: readonly { readonly vmid: number }[] = []) => list.map(({ vmid }) => vmid);
const RECORD = {
  harmedGuests: [harmed({ vmid: 1 }), harmed({ vmid: 2, acceptedTime: timeAt(70) })],
  possiblyHarmedGuests: [harmed({ vmid: 3 }), harmed({ vmid: 4, state: 'Restarted' })],
  watchedGuests: [watched({ vmid: 5 }), watched({ vmid: 6, proven: true })],
};

describe('the selections from a watch record', () => {
  for (const [select, vmids] of [
    [openHarm, [1]],
    [guestsStillDown, [3]],
    [unacceptedGuests, [1, 3, 4]],
    [unprovenGuests, [5]],
  ] as const)
    it(`${select.name} has the guests ${vmids.join(', ')}`, () =>
      expect(vmidsOf(select(RECORD))).to.deep.equal(vmids));

  it('isListed finds a guest in each list', () =>
    expect([2, 4, 6, 7].map((vmid) => isGuestListed(RECORD, vmid))).to.deep.equal([true, true, true, false]));
});

describe('withWatchRecord', () => {
  it("replaces all lists of a status, leaves out empty ones, and keeps the status's other fields", () => {
    const record = { incidents: [incident()], harmedGuests: [] };
    expect(withWatchRecord({ ...RECORD, identity: 'x' }, record)).to.deep.equal({
      identity: 'x',
      incidents: [incident()],
    });
  });
});

describe('combinedRecord', () => {
  it('joins each list of several records', () => {
    const records = [{ incidents: [incident()] }, { ...RECORD, incidents: [incident({ vmid: 99 })] }];
    expect(watchRecordOf(combinedRecord(records))).to.deep.equal({
      ...RECORD,
      incidents: [incident(), incident({ vmid: 99 })],
    });
  });
});

describe('withWatched', () => {
  it('replaces any entry of the guest, except open harm', () => {
    const record = withWatched(
      RECORD,
      [1, 2, 3, 5].map((vmid) => watched({ vmid })),
    );
    expect(
      [record.harmedGuests, record.possiblyHarmedGuests, record.watchedGuests].map((list) => vmidsOf(list)),
    ).to.deep.equal([[1], [4], [6, 2, 3, 5]]);
  });

  it('drops the oldest entry of a full list', () => {
    const full = Array.from({ length: CLUSTER_LIMITS.watchedGuests }, (_, at) =>
      watched({ vmid: 1_000 + at }),
    );
    expect(vmidsOf(withWatched({ watchedGuests: full }, [watched()]).watchedGuests)).to.deep.equal([
      ...vmidsOf(full.slice(1)),
      101,
    ]);
  });
});

describe('withAcceptance at second 100', () => {
  const accepted = (changes: object, until: number) =>
    withAcceptance({ harmedGuests: [harmed(changes)] }, msAt(until), msAt(100), false).harmedGuests;
  for (const [title, changes, until, expected] of [
    ['accepts harm from that very time', {}, 60, [harmed({ acceptedTime: timeAt(100) })]],
    ['leaves later harm open', {}, 59, [harmed()]],
    ['allows for a clock that is two minutes ahead', {}, 220, [harmed({ acceptedTime: timeAt(100) })]],
    ['accepts nothing for a time further in the future', {}, 221, [harmed()]],
    [
      'keeps the time of an earlier acceptance',
      { acceptedTime: timeAt(70) },
      60,
      [harmed({ acceptedTime: timeAt(70) })],
    ],
    ['drops a guest on its source, which counts against no node', { node: 'pve1' }, 60, []],
    ['drops a locked guest, which counts against no node', { state: 'Locked' }, 60, []],
  ] as const)
    it(title, () => expect(accepted(changes, until)).to.deep.equal(expected));

  it('drops the possibly harmed guests that were listed until that time', () => {
    const possiblyHarmedGuests = [harmed(), harmed({ vmid: 102, harmTime: timeAt(61) })];
    expect(
      vmidsOf(withAcceptance({ possiblyHarmedGuests }, msAt(60), msAt(100), false).possiblyHarmedGuests),
    ).to.deep.equal([102]);
  });
});
