import { expect } from 'chai';
import type { Cluster } from '../../../../src/balancing/model/cluster.ts';
import { checkRetreat } from '../../../../src/migrations/watch/check-retreat.ts';
import type { LookContext } from '../../../../src/migrations/watch/guest-finding.ts';
import type { ListedGuest } from '../../../../src/migrations/watch/watch-record.ts';
import {
  absentNode,
  cluster,
  examined,
  gib,
  guest,
  node,
  volume,
} from '../../../support/balancing/cluster-model.ts';
import { UNREACHABLE } from '../../../support/policies/look-context.ts';
import { harmed, msAt, watched } from '../../../support/policies/watch-entries.ts';

/** Container 101 has a limit of 24Gi, and left pve1 90 seconds ago. */
const CONTAINER = guest(101, 'pve2', { type: 'lxc', status: 'stopped', memoryMaxBytes: gib(24) });
const memory = { memoryBytes: gib(8), memoryHostBytes: gib(8), memoryMaxBytes: gib(8) };
const BYSTANDERS = [
  guest(100, 'pve3', { uptimeSeconds: 1 }),
  guest(103, 'pve1', { status: 'stopped', uptimeSeconds: 0 }),
];
const guestsAfter = (uptimeSeconds: number) => [
  ...BYSTANDERS,
  CONTAINER,
  guest(102, 'pve1', { ...memory, uptimeSeconds }),
];
const source = (usedGib: number, stats: object = {}) => [
  node('pve0', { memoryTotalBytes: gib(64), memoryUsedBytes: gib(64) }),
  node('pve1', { memoryTotalBytes: gib(64), memoryUsedBytes: gib(usedGib), ...stats }),
];
const IN_MAINTENANCE = [{ ...absentNode('pve1', 'Maintenance'), byRequest: true }];
const ZFS = { name: 'zfs', nodes: ['pve1'], shared: false, isZfs: true };
const poolWith = (freeGib: number) => [
  { ...ZFS, name: 'other' },
  {
    ...ZFS,
    fills: [
      { node: 'pve0', totalBytes: 0, usedBytes: 0 },
      { node: 'pve1', totalBytes: gib(100), usedBytes: gib(100 - freeGib) },
    ],
  },
];
const ON_ZFS = examined({ volumes: [volume({ storage: 'zfs', bytes: gib(10) })] });
const refusedBy = (name: string) =>
  examined({ refusals: [{ node: name, reasons: ['too old', 'too small'] }] });

function answer(value: unknown) {
  if (value instanceof Error) throw value;
  return value;
}

function check({
  examination = examined(),
  mayStart = true,
  quorate = true,
  bulkShutdown,
  entry = watched({ type: 'lxc' }),
  ...traits
}: Lab) {
  const model = cluster({ nodes: source(16), guests: guestsAfter(89), ...(traits as Partial<Cluster>) });
  const context = {
    proxmox: { mayStartGuest: async () => answer(mayStart), examineGuest: async () => examination },
    readInventory: async () => ({
      cluster: model,
      quorate: answer(quorate),
      bulkShutdown,
      proxmoxTime: msAt(60),
    }),
  };
  return checkRetreat(context as unknown as LookContext, entry as ListedGuest);
}
type Lab = Readonly<Record<string, unknown>>;

describe('the check of a retreat', () => {
  const CASES: readonly (readonly [string, Lab, string])[] = [
    ['the limit just fits beside a new guest', { nodes: source(40) }, 'Due'],
    ['the limit does not fit beside a new guest', { nodes: source(41) }, 'Blocked'],
    ['the source is full, but has no new guest', { nodes: source(63), guests: guestsAfter(90) }, 'Due'],
    ['a ZFS cache fills the source', { nodes: source(48, { zfsCacheBytes: gib(32) }) }, 'Due'],
    [
      'a ZFS cache probably fills a source with Proxmox VE 8',
      { nodes: source(48, { pveVersion: '8.4.1' }), storages: [ZFS] },
      'Due',
    ],
    ["a guest has arrived on a source in HA's maintenance mode", { nodes: IN_MAINTENANCE }, 'Blocked'],
    [
      "no guest has arrived on a source in HA's maintenance mode",
      { nodes: IN_MAINTENANCE, guests: guestsAfter(90) },
      'Due',
    ],
    [
      'the source is offline',
      { nodes: [node('pve0'), absentNode('pve1', 'Offline')], guests: [CONTAINER] },
      'Blocked',
    ],
    ['the cluster has no quorum', { quorate: false }, 'Blocked'],
    ['the container is not listed', { guests: BYSTANDERS }, 'Blocked'],
    ['the container cannot be examined', { examination: { kind: 'Unreadable' } }, 'Blocked'],
    ['the disks just fit', { examination: ON_ZFS, storages: poolWith(10) }, 'Due'],
    ['the disks do not fit', { examination: ON_ZFS, storages: poolWith(9) }, 'Blocked'],
    ['the source does not report the pool', { examination: ON_ZFS, storages: [ZFS] }, 'Blocked'],
    ['the privileges cannot be read', { mayStart: UNREACHABLE }, 'Blocked'],
    ['the cluster cannot be read', { quorate: UNREACHABLE }, 'Blocked'],
    ['Proxmox refuses only a third node', { examination: refusedBy('pve3') }, 'Due'],
  ];
  for (const [situation, lab, retreat] of CASES)
    it(`is ${retreat} if ${situation}`, async () =>
      expect(await check(lab)).to.deep.equal({ retreat, refusal: undefined }));

  for (const [lab, retreat] of [
    [{}, 'Blocked'],
    [{ mayStart: false }, 'Forbidden'],
    [{ bulkShutdown: {} }, 'Ended'],
  ] as const)
    it(`has Proxmox's refusal of the source in the stage ${retreat}`, async () =>
      expect(await check({ ...lab, examination: refusedBy('pve1') })).to.deep.equal({
        retreat,
        refusal: 'too old, and too small',
      }));

  it('keeps a stored refusal only while the container cannot be examined', async () => {
    const entry = harmed({ type: 'lxc', refusal: 'too old' });
    expect((await check({ entry, examination: { kind: 'Unreadable' } })).refusal).to.equal('too old');
    expect((await check({ entry })).refusal).to.equal(undefined);
  });
});
