import { expect } from 'chai';
import { GIB } from '../../../../src/lib/bytes.ts';
import {
  type HostUse,
  measureMemoryUse,
  presentCacheBytes,
  withHostReading,
  withRecordedUse,
} from '../../../../src/proxmox/loads/host-use.ts';

/** What a probe sees of pve1. All amounts are in GiB. */
interface Sighting {
  readonly minute: number;
  readonly guests: number;
  /** The memory of a guest that is migrating to pve1. */
  readonly incoming?: number;
  /** The status of a further guest on pve1, which has no uptime and no memory yet. */
  readonly newGuest?: 'running' | 'stopped';
  /** The used memory now, and in the history's newest row. Both are 60 by default. */
  readonly used?: number;
  readonly usedInRow?: number;
  /** The size of the cache in the history's newest row, if the probe reads the history. */
  readonly read?: number;
}

/** Returns the estimated cache of pve1 at the last sighting, in GiB. */
function cacheAfter(sightings: readonly Sighting[]): number {
  let host: HostUse | undefined;
  let [zfsCacheBytes, presentBytes] = [0, 0];
  for (const sighting of sightings) {
    const { minute, guests, read, used = 60, usedInRow = 60 } = sighting;
    const { incoming = 0, newGuest } = sighting;
    const listed = [
      { vmid: 100, node: 'pve1', gib: guests, uptimeSeconds: 3_600 },
      ...(newGuest ? [{ vmid: 101, node: 'pve1', gib: 0, uptimeSeconds: 0, status: newGuest }] : []),
      { vmid: 200, node: 'pve2', gib: 20, uptimeSeconds: 3_600 },
    ];
    const use = measureMemoryUse(listed, ({ gib }) => gib * GIB)('pve1', used * GIB, incoming * GIB);
    const row = read === undefined ? undefined : { memused: usedInRow * GIB, arcsize: read * GIB };
    zfsCacheBytes = row?.arcsize ?? zfsCacheBytes;
    host = withRecordedUse(host, use, minute * 60_000);
    if (row) host = withHostReading(host, row, use);
    presentBytes = presentCacheBytes({ zfsCacheBytes, host }, use) ?? Number.NaN;
  }
  return presentBytes / GIB;
}

describe('the ZFS cache of a node whose host used 10 GiB at the first reading', () => {
  const first = { minute: 0, guests: 30, read: 20 };
  const CASES: readonly (readonly [string, number, ...Sighting[]])[] = [
    ['the host has grown', 14, { minute: 10, guests: 30, read: 14 }],
    ['the host has shrunk', 26, { minute: 10, guests: 30, read: 26 }],
    [
      'a guest arrives after the host has grown',
      6,
      { minute: 10, guests: 30, read: 14 },
      { minute: 11, guests: 38 },
    ],
    ['the reading lacks a guest that has just arrived', 12, { minute: 10, guests: 38, read: 20 }],
    [
      'the reading includes a guest that has just left',
      28,
      { minute: 9, guests: 22 },
      { minute: 10, guests: 22, read: 20 },
    ],
    [
      'two readings in a row include a guest that has just left',
      36,
      { minute: 10, guests: 22, read: 20 },
      { minute: 20, guests: 14, read: 28 },
    ],
    [
      'the host has grown since a guest left minutes ago',
      22,
      { minute: 5, guests: 22 },
      { minute: 10, guests: 22, read: 22 },
    ],
    [
      'the reading includes a guest that was migrating to the node',
      12,
      { minute: 10, guests: 30, incoming: 8, read: 12 },
      { minute: 11, guests: 38 },
    ],
    [
      'the host has grown by more than a guest that is migrating to the node, and that guest has arrived',
      2,
      { minute: 10, guests: 30, incoming: 8, read: 2 },
      { minute: 11, guests: 38 },
    ],
    [
      'the reading is from while its guests were starting',
      20,
      { minute: 10, guests: 30, newGuest: 'running', usedInRow: 25, read: 3 },
    ],
    [
      'the host has shrunk beside a stopped guest',
      26,
      { minute: 10, guests: 30, newGuest: 'stopped', read: 26 },
    ],
    ['the cache has shrunk since the newest row', 15, { minute: 10, guests: 30, used: 55, read: 20 }],
    [
      'a migration to the node copies disks at one reading, and memory at the next',
      12,
      { minute: 10, guests: 30, incoming: 8, read: 20 },
      { minute: 20, guests: 30, incoming: 8, read: 12 },
      { minute: 21, guests: 38 },
    ],
    [
      'different guests were migrating to the node at two readings in a row',
      4,
      { minute: 10, guests: 30, incoming: 8, read: 12 },
      { minute: 20, guests: 38, incoming: 8, read: 4 },
      { minute: 21, guests: 46 },
    ],
  ];
  for (const [title, gib, ...later] of CASES)
    it(`has its true size if ${title}`, () => expect(cacheAfter([first, ...later])).to.equal(gib));
});

describe('the ZFS cache of a node whose guests report more memory than a reading leaves them', () => {
  const reading = { minute: 10, guests: 45, read: 20 };

  it('is at most what the guests leave, after the first reading', () =>
    expect(cacheAfter([reading])).to.equal(15));

  it('is at most what the guests leave, after a later reading', () =>
    expect(cacheAfter([{ minute: 0, guests: 45, read: 10 }, reading])).to.equal(15));
});

describe("the record of a host's memory", () => {
  it('does not grow while the Proxmox clock stands still', () => {
    const use = measureMemoryUse([], () => 0)('pve1', 4 * GIB, 0);
    const host = withRecordedUse(undefined, use, 0);
    expect(withRecordedUse(host, use, 0)).to.deep.equal(host);
  });
});

describe('the ZFS cache of a node whose host uses 10 GiB, for a process that starts while a guest arrives', () => {
  const arriving = { minute: 0, guests: 30, incoming: 8, used: 58, usedInRow: 56, read: 12 };

  it('keeps its size once the guest has arrived', () => {
    expect(cacheAfter([arriving, { minute: 1, guests: 38 }])).to.equal(12);
  });

  it('keeps its size at a reading whose row lacks a part of that guest', () => {
    expect(cacheAfter([arriving, { minute: 1, guests: 38, usedInRow: 56, read: 12 }])).to.equal(12);
  });
});
