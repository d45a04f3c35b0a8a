import { expect } from 'chai';
import type { MigrationEntry } from '../../../../src/api/generated/balance-policy.ts';
import {
  fitsConcurrencyLimits,
  type MigratingGuest,
  migratingGuests,
  untrackedMigrations,
  withIncomingMemory,
} from '../../../../src/migrations/record/in-flight.ts';
import type { RunningMigration } from '../../../../src/proxmox/inventory/running-migration.ts';
import { cluster, gib, guest, node } from '../../../support/balancing/cluster-model.ts';

const USER = 'balancer@pve!operator';

function entry(vmid: number, traits: Partial<MigrationEntry> = {}): MigrationEntry {
  return {
    id: `id-${vmid}`,
    vmid,
    type: 'qemu',
    name: `vm-${vmid}`,
    source: 'pve1',
    target: 'pve2',
    state: 'Running',
    identity: 'lab',
    intentTime: '2026-01-01T00:00:00Z',
    ...traits,
  };
}

function companion(vmid: number) {
  return { vmid, type: 'qemu', name: `vm-${vmid}` } as const;
}

function running(vmid: number, traits: Partial<RunningMigration> = {}): RunningMigration {
  const target: string | undefined = 'pve2';
  return {
    upid: `UPID:${vmid}`,
    vmid,
    node: 'pve1',
    type: 'qemu',
    user: USER,
    startTime: 0,
    target,
    ...traits,
  };
}

describe('the concurrency check', () => {
  const next = { source: 'pve1', target: 'pve2' };
  const cases: readonly (readonly [string, readonly MigratingGuest[], number, number, boolean])[] = [
    ['nothing is in flight', [], 1, 1, true],
    ['the total limit is reached', [{ source: 'pve3', target: 'pve4' }], 1, 9, false],
    ['only other nodes are busy', [{ source: 'pve3', target: 'pve4' }], 2, 1, true],
    ['its source is the source of another migration', [{ source: 'pve1', target: 'pve4' }], 9, 1, false],
    ['its source is the target of another migration', [{ source: 'pve4', target: 'pve1' }], 9, 1, false],
    ['its target is the source of another migration', [{ source: 'pve2', target: 'pve4' }], 9, 1, false],
    ['its target is the target of another migration', [{ source: 'pve4', target: 'pve2' }], 9, 1, false],
    ['its target is busy but perNode is 2', [{ source: 'pve4', target: 'pve2' }], 9, 2, true],
    ['a migration with an unknown target is in flight', [{ source: 'pve4', target: undefined }], 9, 1, false],
    [
      'a migration with an unknown target is in flight but perNode is 2',
      [{ source: 'pve4', target: undefined }],
      9,
      2,
      true,
    ],
  ];
  for (const [name, inFlight, total, perNode, expected] of cases) {
    it(`${expected ? 'admits' : 'delays'} a migration if ${name}`, () => {
      expect(fitsConcurrencyLimits(next, inFlight, { total, perNode })).to.equal(expected);
    });
  }
});

describe('the concurrency check with companions', () => {
  const pair = { source: 'pve1', target: 'pve2', companions: [{}] };
  const other = { source: 'pve3', target: 'pve4' };
  const cases: readonly (readonly [string, readonly MigratingGuest[], number, number, boolean])[] = [
    ['the limits allow both guests', [], 2, 2, true],
    ['the limits allow both guests beside another migration', [other], 3, 2, true],
    ['the total limit has room for only one guest', [other], 2, 2, false],
    ['the source has room for only one guest', [{ source: 'pve1', target: 'pve4' }], 9, 2, false],
    ['the target has room for only one guest', [{ source: 'pve4', target: 'pve2' }], 9, 2, false],
    ['both limits are 1 but nothing is in flight', [], 1, 1, true],
    ['perNode is 1 but nothing is in flight', [], 2, 1, true],
    ['perNode is 1 and a migration runs on other nodes', [other], 9, 1, false],
  ];
  for (const [name, inFlight, total, perNode, expected] of cases) {
    it(`${expected ? 'admits' : 'delays'} two guests that move together if ${name}`, () => {
      expect(fitsConcurrencyLimits(pair, inFlight, { total, perNode })).to.equal(expected);
    });
  }
});

describe('the count of migrating guests', () => {
  it('includes a companion only once, even if the companion has a task of its own', () => {
    const group = entry(100, { companions: [companion(101), companion(102)] });
    const root = { user: 'root@pam' };
    const tasks = [running(100, root), running(101, root), running(103, root)];
    expect(migratingGuests([group], tasks)).to.have.lengthOf(4);
    // A migration of the same guest from another node counts separately.
    expect(migratingGuests([group], [running(101, { node: 'pve3' })])).to.have.lengthOf(4);
  });

  it('includes a migration once, whether it has a status entry, a task or both', () => {
    const entries = [entry(100, { upid: 'UPID:100' }), entry(101), entry(102, { state: 'Pending' })];
    const tasks = [running(100), running(101), running(200, { node: 'pve3', target: undefined })];
    expect(migratingGuests(entries, tasks).map(({ source, target }) => [source, target])).to.deep.equal([
      ['pve1', 'pve2'],
      ['pve1', 'pve2'],
      ['pve1', 'pve2'],
      ['pve3', undefined],
    ]);
  });
});

describe('the search for migrations that the status has lost', () => {
  const none = new Set<string>();

  it("skips the tasks of companions, although the operator's user started those tasks", () => {
    const group = entry(100, { companions: [companion(101)] });
    expect(untrackedMigrations([group], [running(100), running(101)], USER, none)).to.deep.equal([]);
    expect(untrackedMigrations([group], [running(102)], USER, none)).to.have.lengthOf(1);
  });

  it("finds the tasks of the operator's user that no status entry names", () => {
    expect(untrackedMigrations([], [running(100)], USER, none)).to.have.lengthOf(1);
    expect(untrackedMigrations([entry(100, { upid: 'UPID:100' })], [running(100)], USER, none)).to.deep.equal(
      [],
    );
    expect(untrackedMigrations([], [running(100, { user: 'root@pam' })], USER, none)).to.deep.equal([]);
  });

  it('skips finished tasks, and the tasks of a guest whose migration is recorded but has no task ID yet', () => {
    expect(untrackedMigrations([entry(100, { state: 'Pending' })], [running(100)], USER, none)).to.deep.equal(
      [],
    );
    expect(untrackedMigrations([], [running(100)], USER, new Set(['UPID:100']))).to.deep.equal([]);
  });
});

describe('the memory reserved for incoming guests', () => {
  it('includes each companion until the companion has arrived', () => {
    const model = cluster({
      nodes: [node('pve1'), node('pve2')],
      guests: [
        guest(100, 'pve2', { memoryBytes: gib(4) }),
        guest(101, 'pve1', { memoryBytes: gib(3) }),
        guest(102, 'pve1', { memoryBytes: gib(2) }),
      ],
      incoming: [{ node: 'pve2', vmid: 102, bytes: gib(2) }],
    });
    const group = entry(100, { companions: [companion(101), companion(102)] });
    expect(withIncomingMemory(model, [group]).incoming).to.deep.equal([
      { node: 'pve2', vmid: 102, bytes: gib(2) },
      { node: 'pve2', vmid: 101, bytes: gib(3) },
    ]);
  });

  const base = cluster({
    nodes: [node('pve1'), node('pve2')],
    guests: [guest(100, 'pve1', { memoryBytes: gib(4) })],
  });

  it('includes a migration in the status whose task the cluster does not show', () => {
    expect(withIncomingMemory(base, [entry(100)]).incoming).to.deep.equal([
      { node: 'pve2', vmid: 100, bytes: gib(4) },
    ]);
  });

  it('is taken from the status for a guest that is unreadable at the moment', () => {
    const detail = 'Proxmox reports no statistics for it';
    const unread = { ...base, guests: [], unreadable: [{ vmid: 100, node: 'pve1', detail }] };
    expect(withIncomingMemory(unread, [entry(100, { memory: '4Gi' })]).incoming).to.deep.equal([
      { node: 'pve2', vmid: 100, bytes: gib(4) },
    ]);
    // An incoming guest matters for placement rules even if it needs no memory.
    for (const traits of [{ memory: '0' }, {}]) {
      expect(withIncomingMemory(unread, [entry(100, traits)]).incoming).to.deep.equal([
        { node: 'pve2', vmid: 100, bytes: 0 },
      ]);
    }
  });

  it('does not include a guest twice, or a guest that has arrived', () => {
    const shown = { ...base, incoming: [{ node: 'pve2', vmid: 100, bytes: gib(4) }] };
    expect(withIncomingMemory(shown, [entry(100)])).to.equal(shown);
    const arrived = { ...base, guests: [guest(100, 'pve2')] };
    expect(withIncomingMemory(arrived, [entry(100)])).to.equal(arrived);
  });
});
