import { expect } from 'chai';
import type { Guest } from '../../../../src/balancing/model/cluster.ts';
import { OperatorError } from '../../../../src/lib/errors.ts';
import { createDormancyCache } from '../../../../src/proxmox/loads/dormant-guests.ts';
import { bind, type Query, UnrecordedError } from '../../../../src/proxmox/responses/reader.ts';
import { absentNode, cluster, gib, guest, node } from '../../../support/balancing/cluster-model.ts';

const NOW = 1_800_000_000;
const HOUR = 3_600;
const DAY = 24 * HOUR;
const STEPS = { 8: { hour: 60, day: 1_800, week: 3 * HOUR }, 9: { hour: 60, day: 60, week: 1_800 } };
const SPANS = { hour: HOUR, day: DAY, week: 7 * DAY };

interface Past {
  readonly version?: 8 | 9;
  readonly ageSeconds?: number;
  /** The GiB that the newest row of each timeframe shows. */
  readonly usedGib?: Partial<Record<keyof typeof SPANS, number>>;
  /** Each task's type, its age in seconds, and its status. */
  readonly tasks?: readonly (readonly [string, number, string?])[];
  readonly failure?: (path: string) => OperatorError | undefined;
}

/** Returns a cache whose guests all have this past, and the timeframes that it has asked for. */
function cacheWith({ version = 9, ageSeconds = 30 * DAY, usedGib = {}, tasks = [], failure }: Past = {}) {
  const asked: string[] = [];
  function rowsOf(timeframe: keyof typeof SPANS) {
    const [step, used] = [STEPS[version][timeframe], usedGib[timeframe]];
    const ages = Array.from({ length: SPANS[timeframe] / step }, (_, at) => at * step).reverse();
    return ages.map((age) => ({
      time: NOW - age,
      ...(age < ageSeconds && { maxmem: gib(16) }),
      ...(age === 0 && used && { mem: gib(used) }),
    }));
  }
  const listed = tasks.map(([type, age, status = 'OK']) => {
    const upid = `UPID:pve1:00000001:00000001:00000001:${type}:100:root@pam:`;
    return { upid, node: 'pve1', type, id: '100', starttime: NOW - age, endtime: NOW - age + 5, status };
  });
  async function get(path: string, { timeframe = 'tasks' }: Query = {}) {
    asked.push(String(timeframe));
    const error = failure?.(path);
    if (error) throw error;
    return {
      data: timeframe === 'tasks' ? listed : rowsOf(timeframe as keyof typeof SPANS),
      proxmoxTime: NOW * 1_000,
    };
  }
  const cache = createDormancyCache();
  const nodes = [node('pve1'), absentNode('pve2', 'Offline')];
  async function read(guests: readonly Guest[], laterSeconds = 0, vmids?: readonly number[]) {
    const reader = bind({ get }, new AbortController().signal);
    const facts = await cache.read(cluster({ nodes, guests }), (NOW + laterSeconds) * 1_000, reader, vmids);
    const { containerBytes, dormantVmids, unreadVmids, newVmids, deferredVmids } = facts;
    const sets = Object.entries({
      Dormant: dormantVmids,
      Unread: unreadVmids,
      New: newVmids,
      Deferred: deferredVmids,
    });
    return guests.map(({ vmid }) => {
      return containerBytes?.has(vmid)
        ? `${(containerBytes.get(vmid) ?? 0) / gib(1)} GiB`
        : (sets.find(([, set]) => set?.has(vmid))?.[0] ?? 'Configured');
    });
  }
  return { read, asked, forget: cache.forget };
}

const RUNNING = guest(100, 'pve1', { type: 'lxc', memoryBytes: gib(1), memoryMaxBytes: gib(16) });
const STOPPED = { ...RUNNING, status: 'stopped' };
const STOPPED_VM: Guest = { ...STOPPED, type: 'qemu' };
const failing = (code: 'ServerError' | 'NodeUnreachable', pattern = /./) => ({
  failure: (path: string) => (pattern.test(path) ? new OperatorError(code, 'It fails.') : undefined),
});
const UNRECORDED = { failure: () => new UnrecordedError('InvalidInput', 'It is missing.') };
const run = (seconds: number, status = 'OK'): Past => ({
  tasks: [
    ['vzstart', 3 * DAY],
    ['vzshutdown', 3 * DAY - seconds, status],
  ],
});

describe("a guest's need for room", () => {
  const cases: readonly (readonly [string, string, Guest, Past])[] = [
    ['9 GiB', 'a running container with that peak', RUNNING, { usedGib: { week: 9 } }],
    [
      '9 GiB',
      "a running container whose peak version 8 has only in the day's rows",
      RUNNING,
      { version: 8, usedGib: { week: 1, day: 9 } },
    ],
    ['9 GiB', 'a running container that is a day old', RUNNING, { ageSeconds: DAY, usedGib: { week: 9 } }],
    [
      'New',
      'a running container that is 20 hours old',
      RUNNING,
      { ageSeconds: 20 * HOUR, usedGib: { week: 9 } },
    ],
    ['New', 'a running container without any row', RUNNING, { ageSeconds: 0 }],
    ['New', 'a running container whose rows show no use yet', RUNNING, {}],
    ['Unread', 'a running container whose rows cannot be read', RUNNING, failing('ServerError')],
    ['Configured', 'a running container that a snapshot has no rows of', RUNNING, UNRECORDED],
    ['9 GiB', 'a stopped container with that peak', STOPPED, { usedGib: { week: 9 } }],
    [
      '9 GiB',
      'a stopped container that has just run on version 8',
      STOPPED,
      { version: 8, usedGib: { hour: 9 } },
    ],
    ['Configured', 'a stopped container that is new', STOPPED, { ageSeconds: HOUR, usedGib: { day: 9 } }],
    ['Configured', 'a container that was created stopped a day ago', STOPPED, { ageSeconds: DAY }],
    ['Dormant', 'a container that has not run', STOPPED, {}],
    [
      'Dormant',
      'a container without use whose tasks cannot be read',
      STOPPED,
      failing('ServerError', /tasks/),
    ],
    ['Dormant', 'a container that has only run for two minutes', STOPPED, run(120)],
    ['Configured', 'a container that has run for an hour, which no row shows', STOPPED, run(HOUR)],
    ['Configured', 'a container whose early shutdown failed', STOPPED, run(120, 'timeout')],
    ['Configured', 'a container that no task has stopped since its start', STOPPED, run(-120)],
    ['Dormant', 'a container whose run is over a week old', STOPPED, { tasks: [['vzstart', 8 * DAY]] }],
    ['Configured', 'a VM that a task has started', STOPPED_VM, { tasks: [['qmstart', DAY]] }],
    ['Configured', 'a VM that has run today', STOPPED_VM, { usedGib: { day: 9 } }],
    ['Configured', 'a VM that has just run on version 8', STOPPED_VM, { version: 8, usedGib: { hour: 9 } }],
    ['Configured', 'a VM that has run today on version 8', STOPPED_VM, { version: 8, usedGib: { day: 9 } }],
    ['Configured', 'a VM that has run within the week', STOPPED_VM, { usedGib: { week: 9 } }],
    ['Dormant', 'a container whose only task is a backup', STOPPED, { tasks: [['vzdump', DAY]] }],
    ['Configured', 'a VM that was created stopped a day ago', STOPPED_VM, { ageSeconds: DAY }],
    ['Dormant', 'a VM that has not run', STOPPED_VM, {}],
    ['Dormant', 'a VM without use whose tasks cannot be read', STOPPED_VM, failing('ServerError', /tasks/)],
  ];
  for (const [expected, subject, one, past] of cases) {
    it(`is ${expected} for ${subject}`, async () => {
      expect(await cacheWith(past).read([one])).to.deep.equal([expected]);
    });
  }
});

describe('the cache of that need', () => {
  const PEAK = { usedGib: { week: 9 } };
  const several = (one: Guest) => [100, 101, 102, 103].map((vmid) => ({ ...one, vmid }));

  for (const [subject, one, timeframes] of [
    ['a running container', RUNNING, ['week']],
    ['a stopped container', STOPPED, ['tasks', 'week', 'day']],
    ['a stopped VM', STOPPED_VM, ['tasks', 'day', 'week']],
    ['a running VM', guest(100, 'pve1'), []],
    ['a template', { ...STOPPED, template: true }, []],
    ['a guest of an offline node', { ...STOPPED, node: 'pve2' }, []],
  ] as const) {
    it(`makes ${timeframes.length} requests for ${subject}, and none for hours afterwards`, async () => {
      const { read, asked } = cacheWith(PEAK);
      await read([one]);
      await read([one], 5 * HOUR);
      expect(asked).to.deep.equal(timeframes);
    });
  }

  it('reads only the guests that are asked for', async () => {
    expect(await cacheWith(PEAK).read(several(RUNNING), 0, [101])).to.deep.equal([
      'Deferred',
      '9 GiB',
      'Deferred',
      'Deferred',
    ]);
  });

  it('forgets a container after six hours, or once it has stopped', async () => {
    for (const [later, seconds] of [
      [RUNNING, 7 * HOUR],
      [STOPPED, 60],
    ] as const) {
      const { read } = cacheWith(PEAK);
      await read([RUNNING]);
      expect(await read([later], seconds, [])).to.deep.equal(['Deferred']);
    }
  });

  it('forgets a stopped guest that is seen running, but no container that was read while it ran', async () => {
    const { read, forget } = cacheWith(PEAK);
    const guests = [STOPPED, { ...RUNNING, vmid: 101 }];
    await read(guests);
    forget([100, 101]);
    expect(await read(guests, 60, [])).to.deep.equal(['Deferred', '9 GiB']);
  });

  it('remembers a higher use that a later evaluation sees', async () => {
    const { read } = cacheWith(PEAK);
    await read([RUNNING]);
    await read([{ ...RUNNING, memoryBytes: gib(12) }], 300);
    expect(await read([RUNNING], 600)).to.deep.equal(['12 GiB']);
  });

  it('keeps the room of the guests that were not asked because their node does not respond', async () => {
    const { read, asked } = cacheWith(failing('NodeUnreachable'));
    expect(await read(several(STOPPED_VM))).to.deep.equal(['Unread', 'Unread', 'Unread', 'Unread']);
    expect(asked).to.deep.equal(['tasks', 'day', 'day', 'day']);
  });

  it('goes on reading if only some guests of a batch get no response', async () => {
    const { read } = cacheWith(failing('NodeUnreachable', /100/));
    expect(await read(several(STOPPED_VM))).to.deep.equal(['Unread', 'Dormant', 'Dormant', 'Dormant']);
  });
});
