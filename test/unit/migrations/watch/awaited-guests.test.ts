import { expect } from 'chai';
import type { MigrationEntry } from '../../../../src/api/generated/balance-policy.ts';
import { describeWait } from '../../../../src/api/wait.ts';
import type { PlannedMigration } from '../../../../src/balancing/model/plan.ts';
import {
  balancingPausedUntil,
  describeFirstGuest,
  firstGuestBefore,
  guestsBeforeReboot,
  readDoubt,
  readWhyAwaited,
} from '../../../../src/migrations/watch/awaited-guests.ts';
import type { WatchRecord } from '../../../../src/migrations/watch/watch-record.ts';
import { absentNode, cluster } from '../../../support/balancing/cluster-model.ts';
import { lookContext, UNREACHABLE } from '../../../support/policies/look-context.ts';
import {
  harmed,
  incident,
  inventoryAt,
  msAt,
  timeAt,
  watched,
} from '../../../support/policies/watch-entries.ts';

const LONG_AGO = 1_000_000;
const proof = (type: 'qemu' | 'lxc') => ({ name: 'pve2', type, time: timeAt(0) });
const flying = (changes: object = {}) =>
  ({
    id: 'm2',
    vmid: 102,
    type: 'qemu',
    name: 'db',
    target: 'pve2',
    memory: '1Gi',
    ...changes,
  }) as MigrationEntry;

describe('firstGuestBefore a migration of VM 103 to pve2', () => {
  const waitsFor = (vmid: number, isOnTrial = false) => ({ vmid, isOnTrial });
  const SUSPECT = { incidents: [incident()] };
  const CASES: readonly (readonly [
    string,
    WatchRecord,
    readonly MigrationEntry[],
    object | undefined,
    object?,
  ])[] = [
    ['is none if it is the first guest', {}, [], undefined],
    ['is the guest on its way there', {}, [flying()], waitsFor(102)],
    ['is no stopped guest on its way there', {}, [flying({ memory: '0' })], undefined],
    ['is no guest on its way elsewhere', {}, [flying({ target: 'pve3' })], undefined],
    [
      'is a guest that has left pve2 at once',
      { watchedGuests: [watched({ node: 'pve3', disturbed: true })] },
      [],
      waitsFor(101),
    ],
    ['is the unproven guest there', { watchedGuests: [watched()] }, [], waitsFor(101)],
    ['is an unproven container there', { watchedGuests: [watched({ type: 'lxc' })] }, [], waitsFor(101)],
    [
      'is no container on a node that is proven for containers',
      { watchedGuests: [watched({ type: 'lxc' })], provenNodes: [proof('lxc')] },
      [],
      undefined,
    ],
    ['is no guest that has run for 90 s', { watchedGuests: [watched({ proven: true })] }, [], undefined],
    [
      'is no guest that was started after a reboot',
      { watchedGuests: [watched({ migration: undefined })] },
      [],
      undefined,
    ],
    [
      'is no guest that has stayed on its source',
      { watchedGuests: [watched({ node: 'pve1' })] },
      [],
      undefined,
    ],
    [
      'is no guest that failed to leave pve2',
      { watchedGuests: [watched({ target: 'pve3' })] },
      [],
      undefined,
    ],
    ['is none on a proven node', { provenNodes: [proof('qemu')] }, [flying({ type: 'lxc' })], undefined],
    [
      "is needed for a companion's type too",
      { provenNodes: [proof('qemu')] },
      [flying({ type: 'lxc' })],
      waitsFor(102),
      { companions: [{ vmid: 104, type: 'lxc', memoryBytes: 1 }] },
    ],
    ['is none for a stopped guest', {}, [flying()], undefined, { memoryBytes: 0 }],
    ['is none for an unknown node', {}, [flying({ target: 'pve9' })], undefined, { target: 'pve9' }],
    [
      'is the guest on its way to a suspect node, for its whole watch',
      SUSPECT,
      [flying()],
      waitsFor(102, true),
    ],
    [
      'is a proven guest on a suspect node, for its whole watch',
      { ...SUSPECT, watchedGuests: [watched({ proven: true })] },
      [],
      waitsFor(101, true),
    ],
    [
      'is a restarted guest on a suspect node only for 90 s',
      { ...SUSPECT, watchedGuests: [watched({ disturbed: true })] },
      [],
      waitsFor(101),
    ],
    [
      'is no proven container on a node that is suspect for containers',
      { incidents: [incident({ type: 'lxc' })], watchedGuests: [watched({ type: 'lxc', proven: true })] },
      [],
      undefined,
    ],
  ];
  for (const [title, record, inFlight, expected, changes] of CASES)
    it(title, () => {
      const migration = {
        vmid: 103,
        type: 'qemu',
        target: 'pve2',
        memoryBytes: 1,
        companions: [],
        ...changes,
      };
      const inventory = inventoryAt(100, { pve1: LONG_AGO, pve2: LONG_AGO });
      expect(
        firstGuestBefore(migration as unknown as PlannedMigration, record, inFlight, inventory),
      ).to.deep.equal(expected);
    });
});

describe('balancingPausedUntil', () => {
  const TWO = [watched(), watched({ vmid: 102, since: timeAt(50) })];
  for (const [title, record, until] of [
    ['is undefined without harm', { watchedGuests: TWO }, undefined],
    ['is undefined if no other guest is watched', { incidents: [incident()] }, undefined],
    [
      "is the end of the last guest's watch after an incident",
      { incidents: [incident({ time: timeAt(-29) })], watchedGuests: TWO },
      650,
    ],
    [
      'counts a possibly harmed guest that blames no node',
      { possiblyHarmedGuests: [harmed({ vmid: 100 })], watchedGuests: TWO },
      650,
    ],
    [
      'ignores guests that were migrated after the incident',
      { incidents: [incident({ time: timeAt(-30) })], watchedGuests: TWO },
      undefined,
    ],
  ] as const)
    it(title, () => expect(balancingPausedUntil(record)).to.equal(until && msAt(until)));
});

describe('guestsBeforeReboot of pve1', () => {
  for (const [title, guest, uptimes, vmids] of [
    [
      'has an unproven guest on the node that booted last',
      {},
      { pve1: 1_090, pve2: 1_000, pve3: 5_000 },
      [101],
    ],
    ['has no proven guest', { proven: true }, { pve1: 5_000, pve2: 1_000 }, []],
    ['has no guest on a node that booted earlier', {}, { pve1: 5_000, pve2: 2_000, pve3: 1_000 }, []],
    ['has no guest if the nodes booted together', {}, { pve1: 1_089, pve2: 1_000 }, []],
    ['has no guest if pve1 booted last', { node: 'pve1' }, { pve2: 5_000, pve1: 1_000 }, []],
    ['has no guest if pve1 is unknown', {}, { pve2: 1_000 }, []],
  ] as const)
    it(title, () => {
      const guests = guestsBeforeReboot('pve1', { watchedGuests: [watched(guest)] }, inventoryAt(0, uptimes));
      expect(guests.map(({ vmid }) => vmid)).to.deep.equal(vmids);
    });

  it('has no guest if no node is online', () => {
    const inventory = {
      ...inventoryAt(0, {}),
      cluster: cluster({ nodes: [absentNode('pve1', 'Maintenance')] }),
    };
    expect(guestsBeforeReboot('pve1', { watchedGuests: [watched()] }, inventory)).to.deep.equal([]);
  });
});

interface Doubt {
  readonly sighting?: object | undefined;
  readonly reading?: object;
  readonly node?: string;
  readonly handedOverAt?: number;
  readonly bootedAt?: number;
  readonly wasStopped?: boolean;
  readonly inFlight?: readonly MigrationEntry[];
}

/** Returns a context in which VM 101 is watched, and its node answers with `reading`. */
function contextOf({ sighting, wasStopped, node = 'pve2', inFlight = [], ...answers }: Doubt) {
  return {
    guestWatch: {
      lists: () => ({ watchedGuests: [watched({ node, wasStopped })] }),
      sightingOf: () => sighting,
    },
    proxmox: lookContext(answers).proxmox,
    record: { status: {} },
    others: () => ({ entries: inFlight }),
  } as unknown as Parameters<typeof readDoubt>[0];
}

describe('readDoubt about the target of a migration', () => {
  const DOUBT = 'pve2 may have gone down during the migration of guest 101, and is being checked';

  it('names a target that has reset before the first look', async () =>
    expect(await readDoubt(contextOf({ node: 'pve1', bootedAt: 30 }))).to.equal(DOUBT));

  it('names a target that the last look has suspected', async () =>
    expect(await readDoubt(contextOf({ sighting: { doubtsTarget: true } }))).to.equal(DOUBT));

  for (const [name, availability, doubt] of [
    ['pve2', 'Offline', DOUBT],
    ['pve2', 'Maintenance', undefined],
    ['pve3', 'Offline', undefined],
  ] as const)
    it(`${doubt ? 'doubts' : 'does not doubt'} a running migration to pve2 while ${name} is ${availability}`, async () => {
      const inventory = {
        ...inventoryAt(0, {}),
        cluster: cluster({ nodes: [absentNode(name, availability)] }),
      };
      const inFlight = [flying({ vmid: 101, target: 'pve2' })];
      const context = contextOf({ inFlight });
      context.guestWatch.lists = () => ({});
      expect(await readDoubt(context, inventory)).to.equal(doubt);
    });
});

describe('readDoubt', () => {
  const STOPPED = { status: 'stopped' };
  const CASES: readonly (readonly [string, Doubt, boolean, object?])[] = [
    ['has no doubt about a running guest', {}, false],
    ['doubts a guest that the last look has suspected', { sighting: { suspectSince: 1 } }, true],
    ['leaves a guest whose node does not respond to the watch', { reading: UNREACHABLE }, false],
    ['has no doubt about a guest that has reached its target', { handedOverAt: 0 }, false],
    ['has no doubt about a guest that never left its source', { node: 'pve1' }, false],
    ['doubts a guest that is back on its source', { node: 'pve1', handedOverAt: 0 }, true],
    [
      'leaves a guest that is back and has been looked at to the watch',
      { node: 'pve1', handedOverAt: 0, sighting: {} },
      false,
    ],
    ['has no doubt about a guest that was stopped before', { reading: STOPPED, wasStopped: true }, false],
    ['leaves the boot of a target that the guest has reached to the watch', { bootedAt: 30 }, false],
    ['doubts a stopped guest', { reading: STOPPED }, true],
    ['doubts a guest that is being resumed', { reading: { status: 'inmigrate' } }, true],
    ['doubts a locked guest', { reading: { lock: 'migrate' } }, true],
    [
      'has no doubt about a guest that a backup has stopped',
      { reading: { ...STOPPED, lock: 'backup' } },
      false,
    ],
    ['doubts an absent guest that has not been looked at', { reading: { kind: 'Absent' } }, true],
    [
      'leaves an absent guest that has been looked at to the watch',
      { reading: { kind: 'Absent' }, sighting: {} },
      false,
    ],
    [
      'has no doubt about a guest that is migrating again',
      { reading: STOPPED, inFlight: [flying({ vmid: 101 })] },
      false,
    ],
    [
      'believes an inventory in which a guest that has been looked at runs',
      { reading: STOPPED, sighting: {} },
      false,
      { status: 'running' },
    ],
    [
      'does not believe the inventory before the first look',
      { reading: STOPPED },
      true,
      { status: 'running' },
    ],
    [
      'asks the node if the inventory shows a lock',
      { reading: STOPPED, sighting: {} },
      true,
      { status: 'running', lock: 'migrate' },
    ],
    [
      'asks the node if the inventory shows the guest stopped',
      { reading: STOPPED, sighting: {} },
      true,
      STOPPED,
    ],
  ];
  for (const [title, doubt, isInDoubt, listed] of CASES)
    it(title, async () => {
      const inventory =
        listed &&
        ({ cluster: { guests: [{ vmid: 101, ...listed }] } } as unknown as Parameters<typeof readDoubt>[1]);
      expect(await readDoubt(contextOf(doubt), inventory)).to.equal(
        isInDoubt
          ? `guest 101 on ${doubt.node ?? 'pve2'} may have been harmed, and is being checked`
          : undefined,
      );
    });

  it('rethrows an error that concerns the whole cluster', async () =>
    expect(await readDoubt(contextOf({ reading: new Error('no endpoint') })).catch(String)).to.include(
      'no endpoint',
    ));
});

describe('readWhyAwaited', () => {
  for (const [title, guests, doubt, message] of [
    [
      'names the unproven guests',
      [watched({ heartbeat: true })],
      {},
      'Waiting until guests have run for 90 s: 101 on pve2.',
    ],
    [
      'says that a VM has to report after its boot',
      [watched({ migration: undefined, heartbeat: true })],
      {},
      'Waiting until guests have run for 90 s, and their balloon drivers report: 101 on pve2.',
    ],
    [
      'expects no report from a booted VM without a balloon driver',
      [watched({ migration: undefined })],
      {},
      'Waiting until guests have run for 90 s: 101 on pve2.',
    ],
    [
      'names a guest in doubt',
      [],
      { reading: { status: 'stopped' } },
      'Waiting, because guest 101 on pve2 may have been harmed, and is being checked. The work goes on once that guest is found well.',
    ],
    ['is undefined if there is nothing to wait for', [], {}, undefined],
  ] as const)
    it(title, async () => {
      const wait = await readWhyAwaited(contextOf(doubt), guests);
      expect(wait && describeWait(wait)).to.equal(message);
    });
});

describe('describeFirstGuest', () => {
  for (const [trust, isOnTrial, time] of [
    ['an unproven', false, '90 s'],
    ['a suspect', true, '10 minutes'],
  ] as const)
    it(`names ${time} for ${trust} node`, () =>
      expect(describeFirstGuest({ vmid: 101, isOnTrial }, 'pve2')).to.include(`has run on pve2 for ${time}`));
});
