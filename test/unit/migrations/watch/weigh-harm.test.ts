import { expect } from 'chai';
import { CLUSTER_LIMITS } from '../../../../src/api/generated/status-limits.ts';
import type { WatchRecord } from '../../../../src/migrations/watch/watch-record.ts';
import { type FoundHarm, withHarm } from '../../../../src/migrations/watch/weigh-harm.ts';
import { balanced, harmed, incident, msAt, timeAt } from '../../../support/policies/watch-entries.ts';

/** Returns the record after VM 101, which a policy has migrated, was found stopped a minute after its arrival. */
function found(changes: object = {}, finding: Partial<FoundHarm> = {}, record: WatchRecord = {}) {
  const guest = balanced(changes);
  const usual = { node: guest.node, nodeWentDown: false, time: msAt(60), isMaintaining: false };
  return withHarm({ ...record, watchedGuests: [guest] }, guest, {
    harm: { state: 'Stopped' },
    ...usual,
    ...finding,
  });
}

const vmidsOf = (list: readonly { readonly vmid: number }[] = []) => list.map(({ vmid }) => vmid);
const verdictOf = ({ harmedGuests, possiblyHarmedGuests }: WatchRecord) => ({
  harmed: vmidsOf(harmedGuests),
  possibly: vmidsOf(possiblyHarmedGuests),
});
const POSSIBLY_HARMED = { harmed: [], possibly: [101] };
const HARMED = { harmed: [101], possibly: [] };

describe("withHarm for a policy's first unwell guest", () => {
  for (const [state, verdict] of [
    ['Stopped', POSSIBLY_HARMED],
    ['Restarted', POSSIBLY_HARMED],
    ['Frozen', POSSIBLY_HARMED],
    ['Paused', HARMED],
    ['IoError', HARMED],
    ['Halted', HARMED],
    ['Locked', HARMED],
    ['HaError', HARMED],
  ] as const)
    it(`takes the state ${state} for ${verdict === POSSIBLY_HARMED ? 'possibly harmed' : 'harmed'}`, () =>
      expect(verdictOf(found({}, { harm: { state } }))).to.deep.equal(verdict));

  for (const [title, changes, finding] of [
    ['is stopped and locked', {}, { harm: { state: 'Stopped', locked: true } }],
    ['did not start', {}, { harm: { state: 'Stopped', detail: 'no bridge' } }],
    ['never ran after its migration', { hasRun: undefined }, {}],
    ['its failed migration has shut down', { restart: 'Allowed' }, {}],
    ['went down with its node', {}, { nodeWentDown: true }],
    ['stops while a maintenance works on a node', {}, { isMaintaining: true }],
    ['a maintenance or an earlier release has migrated', { balancing: undefined }, {}],
  ] as const)
    it(`takes a guest that ${title} for harmed`, () =>
      expect(verdictOf(found(changes, finding))).to.deep.equal(HARMED));
});

describe('withHarm after earlier incidents', () => {
  const elsewhere = (seconds: number) => [
    incident({ node: 'pve3', time: timeAt(seconds) }),
    incident({ node: 'pve4', vmid: 99, time: timeAt(0) }),
  ];
  for (const [title, incidents, verdict] of [
    ['takes a second guest on the node for harmed', [incident()], HARMED],
    ['takes a second guest after a day for harmed', [incident({ time: timeAt(60 - 86_400) })], HARMED],
    [
      'takes a second guest after more than a day for possibly harmed',
      [incident({ time: timeAt(59 - 86_400) })],
      POSSIBLY_HARMED,
    ],
    ['takes a VM after a container for harmed', [incident({ type: 'lxc' })], HARMED],
    [
      'takes a VM after a container for possibly harmed if another VM has passed between them',
      [incident({ type: 'lxc', otherTypePassed: true })],
      POSSIBLY_HARMED,
    ],
    [
      'takes a second VM for harmed although a container has passed between them',
      [incident({ otherTypePassed: true })],
      HARMED,
    ],
    ['takes the same guest again for possibly harmed', [incident({ vmid: 101 })], POSSIBLY_HARMED],
    [
      'takes a second guest on another node for possibly harmed',
      [incident({ node: 'pve3', time: timeAt(0) })],
      POSSIBLY_HARMED,
    ],
    ['takes a third guest on any node within ten minutes for harmed', elsewhere(-540), HARMED],
    [
      'takes a third guest on another node after ten minutes for possibly harmed',
      elsewhere(-541),
      POSSIBLY_HARMED,
    ],
  ] as const)
    it(title, () => expect(verdictOf(found({}, {}, { incidents }))).to.deep.equal(verdict));

  it('lists the first guest as harmed too, and leaves the possibly harmed guests of other nodes alone', () => {
    const possiblyHarmedGuests = [harmed({ vmid: 100 }), harmed({ vmid: 50, node: 'pve3', target: 'pve3' })];
    const record = found({}, {}, { incidents: [incident()], possiblyHarmedGuests });
    expect(verdictOf(record)).to.deep.equal({ harmed: [100, 101], possibly: [50] });
    expect(record.harmedGuests?.[1]).to.deep.equal(harmed({ follows: 100 }));
  });

  it('names no earlier guest for harm that is evidence by itself', () => {
    const record = found({}, { harm: { state: 'Paused' } }, { incidents: [incident()] });
    expect(record.harmedGuests).to.deep.equal([harmed({ state: 'Paused' })]);
  });
});

describe("withHarm and the guest's target", () => {
  const provenNodes = ['pve2', 'pve3'].map((name) => ({ name, type: 'qemu' as const, time: timeAt(0) }));
  for (const [title, changes, state, proven, blamed] of [
    ['blames the target for a guest that has stopped there', {}, 'Stopped', ['pve3'], ['pve2']],
    [
      'blames the target for a guest that was started elsewhere',
      { node: 'pve3', disturbed: true },
      'Restarted',
      ['pve3'],
      ['pve2'],
    ],
    [
      'does not blame the target for a guest that never arrived',
      { node: 'pve1' },
      'Stopped',
      ['pve2', 'pve3'],
      [],
    ],
    ['does not blame the target for a lock', {}, 'Locked', ['pve2', 'pve3'], []],
    [
      'only takes the proof from a node whose guest stops after a reboot',
      { migration: undefined },
      'Stopped',
      ['pve3'],
      [],
    ],
  ] as const)
    it(title, () => {
      const record = found(changes, { harm: { state } }, { provenNodes });
      expect(record.provenNodes?.map(({ name }) => name)).to.deep.equal(proven);
      expect((record.incidents ?? []).map(({ node }) => node)).to.deep.equal(blamed);
    });
});

describe('withHarm and full lists', () => {
  const many = (count: number, changes: object = {}) =>
    Array.from({ length: count }, (_, at) => harmed({ vmid: 1_000 + at, ...changes }));
  const PAUSED = { harm: { state: 'Paused' } } as const;
  const ACCEPTED = { acceptedTime: timeAt(0) };

  it('keeps the guest watched if no more harmed guests fit', () => {
    const record = found({}, PAUSED, { harmedGuests: many(CLUSTER_LIMITS.harmedGuests) });
    expect(vmidsOf(record.watchedGuests)).to.deep.equal([101]);
    expect(record.harmedGuests).to.have.lengthOf(CLUSTER_LIMITS.harmedGuests);
  });

  it('drops accepted guests only to make room', () => {
    const sizeAfter = (count: number) =>
      found({}, PAUSED, { harmedGuests: many(count, ACCEPTED) }).harmedGuests?.length;
    expect(sizeAfter(CLUSTER_LIMITS.harmedGuests - 1)).to.equal(CLUSTER_LIMITS.harmedGuests);
    expect(sizeAfter(CLUSTER_LIMITS.harmedGuests)).to.equal(1);
  });

  it('drops the oldest possibly harmed guest to make room', () => {
    const full = many(CLUSTER_LIMITS.possiblyHarmedGuests);
    expect(vmidsOf(found({}, {}, { possiblyHarmedGuests: full }).possiblyHarmedGuests)).to.deep.equal([
      ...vmidsOf(full.slice(1)),
      101,
    ]);
  });
});

describe('withHarm for a guest on its source', () => {
  for (const [title, node, seconds] of [
    ["ignores the migration's tasks if HA has recovered the guest there", 'pve2', 0],
    ["keeps the migration's tasks if the guest never left", 'pve1', -30],
  ] as const)
    it(title, () =>
      expect(found({ node }, { node: 'pve1', isMaintaining: true }).harmedGuests?.[0]?.startTime).to.equal(
        timeAt(seconds),
      ),
    );
});

describe('withHarm for a guest that does not start', () => {
  for (const [situation, changes, detail, failedStart] of [
    ['a container on its target', { type: 'lxc' }, 'no bridge', true],
    ['a container that has only stopped', { type: 'lxc' }, undefined, undefined],
    [
      'a container that has left its target',
      { type: 'lxc', node: 'pve3', disturbed: true },
      'no bridge',
      undefined,
    ],
    ['a VM on its target', {}, 'no bridge', undefined],
  ] as const)
    it(`notes ${failedStart ? 'a' : 'no'} failed start of the target for ${situation}`, () => {
      const { incidents } = found(changes, { harm: { state: 'Stopped', detail } });
      expect(incidents?.map((each) => each.failedStart)).to.deep.equal([failedStart]);
    });
});
