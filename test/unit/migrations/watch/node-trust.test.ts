import { expect } from 'chai';
import {
  trustIn,
  withHarmfulNodes,
  withIncident,
  withPassedWatch,
  withProof,
  withRetriedNodes,
} from '../../../../src/migrations/watch/node-trust.ts';
import type { WatchRecord } from '../../../../src/migrations/watch/watch-record.ts';
import {
  harmed,
  incident,
  inventoryAt,
  msAt,
  timeAt,
  watched,
} from '../../../support/policies/watch-entries.ts';

const LONG_AGO = 1_000_000;
const proof = (changes: object = {}) => ({
  name: 'pve2',
  type: 'qemu' as const,
  time: timeAt(-600),
  ...changes,
});

describe('trustIn pve2 for a VM', () => {
  const CASES: readonly (readonly [string, WatchRecord, number, string])[] = [
    ['without a proof', {}, LONG_AGO, 'Unproven'],
    ['with a proof of ten minutes ago', { provenNodes: [proof()] }, LONG_AGO, 'Proven'],
    ['with an older proof', { provenNodes: [proof({ time: timeAt(-601) })] }, LONG_AGO, 'Unproven'],
    [
      'with a proof from the far future',
      { provenNodes: [proof({ time: timeAt(601) })] },
      LONG_AGO,
      'Unproven',
    ],
    ["with a container's proof", { provenNodes: [proof({ type: 'lxc' })] }, LONG_AGO, 'Unproven'],
    [
      'with the proof of an earlier release',
      { provenNodes: [proof({ type: undefined })] },
      LONG_AGO,
      'Unproven',
    ],
    ["with another node's proof", { provenNodes: [proof({ name: 'pve3' })] }, LONG_AGO, 'Unproven'],
    ['with a proof from before its boot', { provenNodes: [proof()] }, 599, 'Unproven'],
    [
      'with an incident, despite a proof',
      { incidents: [incident()], provenNodes: [proof()] },
      LONG_AGO,
      'Suspect',
    ],
    ["with a container's incident", { incidents: [incident({ type: 'lxc' })] }, LONG_AGO, 'Unproven'],
    ["with another node's incident", { incidents: [incident({ node: 'pve3' })] }, LONG_AGO, 'Unproven'],
    ['with an incident from before its boot', { incidents: [incident()] }, 999, 'Unproven'],
    ['with an incident, while its uptime is unknown', { incidents: [incident()] }, 0, 'Suspect'],
    [
      'with an incident of over a day ago',
      { incidents: [incident({ time: timeAt(-86_401) })] },
      LONG_AGO,
      'Unproven',
    ],
  ];
  for (const [title, record, uptimeSeconds, trust] of CASES)
    it(`is ${trust} ${title}`, () =>
      expect(trustIn(record, { name: 'pve2', uptimeSeconds }, 'qemu', msAt(0))).to.equal(trust));
});

describe('a guest that says nothing about its node', () => {
  for (const [title, changes] of [
    ['was started after a reboot', { migration: undefined }],
    ['has stayed on its source', { node: 'pve1' }],
    ['was started again by a user', { disturbed: true }],
  ] as const)
    it(`gives no proof and ends no incident if it ${title}`, () => {
      const record = { incidents: [incident(), incident({ node: 'pve1' })] };
      expect(withProof(record, watched(changes), msAt(90))).to.equal(record);
      expect(withPassedWatch(record, watched(changes))).to.equal(record);
    });
});

describe('withProof', () => {
  it('replaces the proof for that node and type, and drops expired proofs', () => {
    const kept = [proof({ type: 'lxc' }), proof({ name: 'pve3' })];
    const provenNodes = [proof(), ...kept, proof({ name: 'pve4', time: timeAt(-601) })];
    expect(withProof({ provenNodes }, watched(), msAt(0)).provenNodes).to.deep.equal([
      ...kept,
      proof({ time: timeAt(0) }),
    ]);
  });
});

describe('withPassedWatch', () => {
  it('renews no proof if only another node has an incident', () => {
    const record = { incidents: [incident({ node: 'pve3' })] };
    expect(withPassedWatch(record, watched())).to.deep.equal(record);
  });

  it("ends only the incidents of the guest's node from before its arrival", () => {
    const kept = [incident({ node: 'pve3' }), incident({ time: timeAt(0) })];
    expect(withPassedWatch({ incidents: [incident(), ...kept] }, watched()).incidents).to.deep.equal(kept);
  });

  it("keeps a container's incident after a VM has passed, and notes that the VM has", () =>
    expect(withPassedWatch({ incidents: [incident({ type: 'lxc' })] }, watched()).incidents).to.deep.equal([
      incident({ type: 'lxc', otherTypePassed: true }),
    ]));
});

describe('withIncident', () => {
  it('counts a guest once for each node, and drops expired incidents', () => {
    const kept = [incident({ node: 'pve3' }), incident({ vmid: 99 })];
    const incidents = [incident(), ...kept, incident({ vmid: 98, time: timeAt(-86_401) })];
    const added = incident({ time: timeAt(0) });
    expect(withIncident({ incidents }, added).incidents).to.deep.equal([...kept, added]);
  });
});

describe('withHarmfulNodes', () => {
  const TWO = { incidents: [incident(), incident({ vmid: 99 })] };
  const WENT_DOWN = { incidents: [incident({ nodeWentDown: true, time: timeAt(-3_600) })] };
  const ACCEPTED = { harmedGuests: [harmed({ harmTime: timeAt(-1_000), acceptedTime: timeAt(0) })] };
  const noGuestsReasons = (record: WatchRecord, uptime = LONG_AGO) =>
    withHarmfulNodes(inventoryAt(0, { pve1: LONG_AGO, pve2: uptime }), record).cluster.nodes.flatMap(
      ({ name, noGuestsReason }) => (noGuestsReason ? [`${name} ${noGuestsReason}`] : []),
    );

  for (const [title, record, uptime, cause] of [
    ['two incidents', TWO, LONG_AGO, /^pve2 .* in a row \(100, 99\)/],
    ['a panic, despite its own boot 30 minutes later', WENT_DOWN, 1_800, /^pve2 .* went down .*\(100\)/],
    ['an accepted guest', ACCEPTED, LONG_AGO, /^pve2 .* guest 101 was harmed there/],
  ] as const) {
    it(`keeps guests off a node with ${title}`, () => {
      expect(noGuestsReasons(record, uptime)).to.have.lengthOf(1);
      expect(noGuestsReasons(record, uptime)[0]).to.match(cause);
    });
    it(`opens a node with ${title.split(',')[0]} after a later boot, or after withRetriedNodes`, () => {
      expect(noGuestsReasons(record, 999)).to.deep.equal([]);
      expect(noGuestsReasons(withRetriedNodes(record))).to.deep.equal([]);
    });
  }

  for (const [otherTypePassed, count] of [
    [false, 1],
    [true, 0],
  ] as const)
    it(`${count ? 'keeps guests off' : 'lets guests onto'} a node that has harmed a container and then a VM, if ${count ? 'no' : 'a'} VM has passed between them`, () => {
      const incidents = [incident({ type: 'lxc', otherTypePassed }), incident({ vmid: 99 })];
      expect(noGuestsReasons({ incidents })).to.have.lengthOf(count);
    });

  const REBOOT = 'reboot the node (which stops its guests)';
  for (const [title, record, seconds, retryPhrase, remedy] of [
    ['names only a reboot if there is no retry command', TWO, 0, undefined, REBOOT],
    ['names the retry command before the reboot', TWO, 0, '`retry`', `run \`retry\`, or ${REBOOT}`],
    [
      'says from when a reboot counts after a panic',
      WENT_DOWN,
      -1_801,
      undefined,
      `before ${timeAt(-1_800)}`,
    ],
    ['names no time once any reboot counts after a panic', WENT_DOWN, -1_800, undefined, REBOOT],
  ] as const)
    it(title, () => {
      const { cluster } = withHarmfulNodes(inventoryAt(seconds, { pve2: LONG_AGO }), record, retryPhrase);
      expect(cluster.nodes[0]?.noGuestsReason?.slice(-remedy.length)).to.equal(remedy);
    });

  it('leaves a node with one incident open', () =>
    expect(noGuestsReasons({ incidents: [incident()] })).to.deep.equal([]));
});

describe('withRetriedNodes', () => {
  it("keeps the open harm, and each node's last incident", () => {
    const incidents = [incident(), incident({ vmid: 99, nodeWentDown: true })];
    expect(withRetriedNodes({ incidents, harmedGuests: [harmed()] })).to.deep.equal({
      harmedGuests: [harmed()],
      incidents: [incident({ vmid: 99 })],
    });
  });
});
