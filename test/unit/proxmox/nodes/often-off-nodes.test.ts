import { expect } from 'chai';
import { OperatorError } from '../../../../src/lib/errors.ts';
import { createOftenOffReader } from '../../../../src/proxmox/nodes/often-off-nodes.ts';
import { bind, UnrecordedError } from '../../../../src/proxmox/responses/reader.ts';
import { cluster, guest, node } from '../../../support/balancing/cluster-model.ts';

const NOW = 1_800_000_000;
const HOUR = 3_600;

/** When a node was off, each time from and until so many hours ago. The last boot comes first. */
type Outages = readonly (readonly [number, number])[];
const nightly = (days: number, hours = 10, lastBoot = 1): Outages =>
  Array.from({ length: days }, (_, day) => [24 * day + lastBoot + hours, 24 * day + lastBoot]);

interface Site {
  readonly outages: Readonly<Record<string, Outages>>;
  readonly withoutGuests?: string;
  readonly excluded?: string;
  readonly user?: string;
  /** Whether the nodes went down without a shutdown. */
  readonly isReset?: boolean;
  /** How many hours ago root has stopped all guests. */
  readonly bulkStops?: readonly number[];
  readonly failures?: Readonly<Record<string, 'ServerError' | 'InvalidInput' | 'Unrecorded'>>;
}

/** Returns a reader for the nodes pve1 and pve2, and the nodes whose tasks it has asked for. */
function readerFor(site: Site) {
  const {
    outages,
    withoutGuests,
    excluded,
    user = 'root@pam',
    isReset,
    bulkStops = [],
    failures = {},
  } = site;
  const asked: string[] = [];
  async function get(path: string) {
    const name = path.split('/')[2] ?? '';
    asked.push(name);
    if (failures[name] === 'Unrecorded') throw new UnrecordedError('InvalidInput', 'It is missing.');
    if (failures[name]) throw new OperatorError(failures[name], 'It fails.');
    const task = (type: string, hoursAgo: number) => {
      const upid = `UPID:${name}:00000001:00000001:00000001:${type}::${user}:`;
      return { upid, node: name, type, id: '', starttime: NOW - hoursAgo * HOUR };
    };
    const data = (outages[name] ?? []).flatMap(([from, until], at) => [
      ...(at === 0 ? [] : [task('startall', until)]),
      task('aptupdate', from - 0.01),
      ...(isReset ? [] : [task('stopall', from)]),
    ]);
    return { data: [...data, ...bulkStops.map((hours) => task('stopall', hours))], proxmoxTime: NOW * 1_000 };
  }
  const readOftenOffNodes = createOftenOffReader();
  async function read(laterHours = 0) {
    const names = ['pve1', 'pve2'];
    const nodes = names.map((name) => ({
      ...node(name),
      uptimeSeconds: HOUR * (outages[name]?.[0]?.[1] ?? 500),
    }));
    const guests = names.filter((name) => name !== withoutGuests).map((name, at) => guest(100 + at, name));
    const proxmoxTime = 1_000 * (NOW + laterHours * HOUR);
    const question = {
      cluster: cluster({ nodes, guests }),
      proxmoxTime,
      takesPart: (name: string) => name !== excluded,
    };
    const found = await readOftenOffNodes(question, bind({ get }, new AbortController().signal));
    return found.map((each) => `${each.node} ${each.kind === 'OftenOff' ? each.days : each.kind}`);
  }
  return { read, asked };
}

describe('the nodes that are often powered off', () => {
  const outages = { pve2: nightly(3) };
  const cases: readonly (readonly [string, readonly string[], Site])[] = [
    ['a node that was off for three nights', ['pve2 3'], { outages }],
    [
      'a node that is often off, and has also rebooted today',
      ['pve2 3'],
      { outages: { pve2: [[0.6, 0.5], ...nightly(3)] } },
    ],
    [
      'a node that is often off, beside a node that reboots every night',
      ['pve2 3'],
      { outages: { ...outages, pve1: nightly(3, 0.2, 5) } },
    ],
    [
      'a node that is often off, beside a node whose tasks are unreadable',
      ['pve1 Unread', 'pve2 3'],
      { outages: { ...outages, pve1: nightly(3) }, failures: { pve1: 'ServerError' } },
    ],
    ['a node that was off for two nights', [], { outages: { pve2: nightly(2) } }],
    [
      'a node that was off three times during one repair',
      [],
      {
        outages: {
          pve2: [
            [4, 1],
            [8, 5],
            [12, 9],
          ],
        },
      },
    ],
    ['a node that was off once for three days', [], { outages: { pve2: [[73, 1]] } }],
    ['a node that is off for an hour every night', [], { outages: { pve2: nightly(5, 1) } }],
    ['a node that was often off, and has run for a day', [], { outages: { pve2: nightly(3, 10, 25) } }],
    [
      'a node that was often off, and has rebooted today',
      [],
      { outages: { pve2: [[1.1, 1], ...nightly(3, 10, 50)] } },
    ],
    ['nodes that all sleep, two hours apart', [], { outages: { ...outages, pve1: nightly(3, 10, 3) } }],
    ['a node that is often off, beside a node without guests', [], { outages, withoutGuests: 'pve1' }],
    ['a node that is often off, beside an excluded node', [], { outages, excluded: 'pve1' }],
    ['a node whose guests another user has stopped in bulk', [], { outages, user: 'jane@pve' }],
    ['a node that has only been reset', [], { outages: { pve2: nightly(4) }, isReset: true }],
    [
      'a node whose guests root stops in bulk, and that has never been off for long',
      [],
      { outages: { pve2: [[1.1, 1]] }, bulkStops: [10, 34, 58, 82] },
    ],
    ['a snapshot without tasks', [], { outages, failures: { pve2: 'Unrecorded' } }],
    ['a host that SSH cannot resolve', ['pve2 Unread'], { outages, failures: { pve2: 'InvalidInput' } }],
  ];
  for (const [situation, expected, site] of cases) {
    it(`are ${expected.join(' and ') || 'none'} for ${situation}`, async () => {
      expect(await readerFor(site).read()).to.deep.equal(expected);
    });
  }

  it('cost one request for each boot, and none for a node that has run all along', async () => {
    const { read, asked } = readerFor({ outages });
    await read();
    await read(0.5);
    expect(asked).to.deep.equal(['pve2']);
    await read(24);
    expect(asked).to.deep.equal(['pve2', 'pve2']);
  });

  it('cost no request for other nodes if a node has only rebooted', async () => {
    const { read, asked } = readerFor({
      outages: {
        pve1: [[30.1, 30]],
        pve2: [
          [1.1, 1],
          [50, 40],
        ],
      },
    });
    await read();
    expect(asked).to.deep.equal(['pve2']);
  });
});
