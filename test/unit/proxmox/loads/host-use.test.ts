import { expect } from 'chai';
import { GIB } from '../../../../src/lib/bytes.ts';
import {
  type HostUse,
  measureMemoryUse,
  presentCache,
  withHostReading,
} from '../../../../src/proxmox/loads/host-use.ts';

/** What a probe sees of pve1. All amounts are in GiB. */
interface Sighting {
  readonly minute: number;
  readonly guests: number;
  /** The node that lists a further guest of 8 GiB, which is migrating. */
  readonly migratingFrom?: string;
  /** The size of the cache in the history's newest row, if the probe reads the history. */
  readonly read?: number;
}

/** Returns the estimated cache of a node whose cache fills whatever the host and the guests leave of 60 GiB. */
function cacheAfter(sightings: readonly Sighting[]): number {
  const usedBytes = 60 * GIB;
  let host: HostUse | undefined;
  let [zfsCacheBytes, presentBytes] = [0, 0];
  for (const { minute, guests, migratingFrom, read } of sightings) {
    const listed = [
      { node: 'pve1', gib: guests, uptimeSeconds: 3_600 },
      { node: 'pve2', gib: 20, uptimeSeconds: 3_600, lock: 'backup' },
      ...(migratingFrom ? [{ node: migratingFrom, gib: 8, uptimeSeconds: 3_600, lock: 'migrate' }] : []),
    ];
    const use = measureMemoryUse(listed, ({ gib }) => gib * GIB)('pve1', usedBytes);
    const row = read === undefined ? undefined : { memused: usedBytes, arcsize: read * GIB };
    zfsCacheBytes = row?.arcsize ?? zfsCacheBytes;
    host = withHostReading(host, row, use, minute * 60_000);
    presentBytes = presentCache({ zfsCacheBytes, host }, use).zfsCacheBytes ?? Number.NaN;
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
      { minute: 10, guests: 30, migratingFrom: 'pve2', read: 12 },
      { minute: 11, guests: 38 },
    ],
    [
      'the host has grown while a guest migrates off the node',
      14,
      { minute: 10, guests: 22, migratingFrom: 'pve1', read: 14 },
    ],
  ];
  for (const [title, gib, ...later] of CASES)
    it(`has its true size if ${title}`, () => expect(cacheAfter([first, ...later])).to.equal(gib));
});
