import { expect } from 'chai';
import { averageLoads, type LoadSample } from '../../../../src/balancing/load/load-history.ts';
import { createLoadStore, type LoadStore, observeLoads } from '../../../../src/proxmox/loads/load-store.ts';
import type { ResourceEntry } from '../../../../src/proxmox/responses/cluster-resources.ts';
import { createMemoryBudget, groupAccounts } from '../../../../src/proxmox/responses/memory-budget.ts';
import { gib } from '../../../support/balancing/cluster-model.ts';
import { fakeReader, fixtureError } from '../../../support/proxmox-api/fake-reader.ts';

const signal = new AbortController().signal;
const MINUTE = 60_000;
const START = Date.UTC(2026, 0, 1);

function node(name: string, cpu: number, usedGib: number): ResourceEntry {
  return { type: 'node', node: name, status: 'online', uptime: 1_800, cpu, maxcpu: 10, mem: gib(usedGib) };
}

function guest(vmid: number, on: string, cpu: number, usedGib: number): ResourceEntry {
  const sizes = { mem: gib(usedGib), maxmem: gib(64), cpu, maxcpu: 10 };
  return { type: 'qemu', vmid, node: on, status: 'running', uptime: 10_000, ...sizes };
}

const RESOURCES = [
  node('pve1', 0.5, 40),
  node('pve2', 0, 8),
  guest(101, 'pve1', 0.3, 10),
  guest(102, 'pve1', 0.1, 20),
];

/** Returns one row per minute for the hour up to the start. */
function history(cpu: number, memused: number, arcsize?: number) {
  return Array.from({ length: 60 }, (_, index) => ({
    time: START / 1_000 - (59 - index) * 60,
    cpu,
    memused,
    ...(arcsize === undefined ? {} : { arcsize }),
  }));
}

function answers(more: Readonly<Record<string, unknown>> = {}) {
  return {
    '/nodes/pve1/rrddata': history(0.25, gib(60), gib(16)),
    '/nodes/pve2/rrddata': history(0.1, gib(8)),
    '/cluster/tasks': [],
    ...more,
  };
}

function loadOf(
  samples: readonly LoadSample[],
  party: number | string,
): readonly [number, number] | undefined {
  const load = averageLoads(samples).get(party);
  return load && [Math.round(load.busyCpus * 100) / 100, Math.round(load.memoryBytes / gib(1))];
}

/** A task of guest 102 that took half an hour, as a migration with local disks does. */
function task(type: string, endTime: number, status = 'OK') {
  const endtime = endTime / 1_000;
  return { upid: 'UPID', node: 'pve2', type, id: '102', starttime: endtime - 1_800, endtime, status };
}

describe('the load store', () => {
  it('starts with the history of the nodes, each guest having its current part of what is no ZFS cache', async () => {
    const given = answers({ '/nodes/pve1/rrddata': history(0.25, gib(58), gib(4)) });
    const loads = createLoadStore(fakeReader(given));
    await loads.observe(observeLoads(RESOURCES), START + 1_000, signal);
    const past = loads.samples().slice(0, -1);

    // The nodes have been up for 30 minutes only.
    expect(past).to.have.length(30);
    expect(loadOf(past, 101)).to.deep.equal([1.5, 15]);
    expect(loadOf(past, 102)).to.deep.equal([0.5, 30]);
    expect(loadOf(past, 'pve1')).to.deep.equal([0.5, 9]);
    expect(loadOf(past, 'pve2')).to.deep.equal([1, 8]);
    expect(loadOf(loads.samples().slice(-1), 101)).to.deep.equal([3, 10]);
  });

  for (const [title, tasks, firstMinute] of [
    ['a VM migrated', [task('qmigrate', START - 10 * MINUTE)], -8],
    ['containers migrated', [3, 9].map((minutes) => task('vzmigrate', START - minutes * MINUTE)), -1],
    ['a migration failed', [task('qmigrate', START - 10 * MINUTE, 'migration aborted')], -30],
    ['a backup ran', [task('vzdump', START - 10 * MINUTE)], -30],
    ['a migration ended before the clock was set back', [task('qmigrate', START + 30 * MINUTE)], -30],
    ['the tasks cannot be read', fixtureError('596_node_hangs'), 0],
  ] as const) {
    it(`starts its history at minute ${firstMinute} if ${title}`, async () => {
      const loads = createLoadStore(fakeReader(answers({ '/cluster/tasks': tasks })));
      await loads.observe(observeLoads(RESOURCES), START, signal);

      expect(loads.samples()[0]?.time).to.equal(START + firstMinute * MINUTE);
    });
  }

  it('takes its first sample only once the statistics show a migration that has just ended', async () => {
    const loads = createLoadStore(
      fakeReader(answers({ '/cluster/tasks': [task('qmigrate', START - 5_000)] })),
    );
    await loads.observe(observeLoads(RESOURCES), START, signal);
    await loads.observe(observeLoads(RESOURCES), START + MINUTE, signal);

    expect(loads.samples().map(({ time }) => time)).to.deep.equal([START + MINUTE]);
  });

  it('reads only the node histories for a command', async () => {
    const reader = fakeReader(answers());
    const loads = createLoadStore(reader, undefined, false);
    await loads.observe(observeLoads(RESOURCES), START, signal);

    expect(reader.calls.map(({ path }) => path)).to.deep.equal([
      '/nodes/pve1/rrddata',
      '/nodes/pve2/rrddata',
    ]);
    expect(loads.nodeHistories.get('pve1')?.zfsCacheBytes).to.equal(gib(16));
  });

  it('knows what ZFS caches if a node reports', async () => {
    const loads = createLoadStore(fakeReader(answers()));
    await loads.observe(observeLoads(RESOURCES), START, signal);

    expect([...loads.nodeHistories].map(([name, { zfsCacheBytes }]) => [name, zfsCacheBytes])).to.deep.equal([
      ['pve1', gib(16)],
      ['pve2', undefined],
    ]);
  });

  it("knows each node's pressure, and distinguishes unsupported from unknown", async () => {
    const waiting = history(0.1, gib(8)).map((minute) => ({
      ...minute,
      pressurecpusome: 2.5,
      pressurememorysome: 12,
    }));
    const unknown = history(0.1, gib(8)).map(({ time }) => ({ time }));
    const given = answers({ '/nodes/pve1/rrddata': waiting, '/nodes/pve3/rrddata': unknown });
    const loads = createLoadStore(fakeReader(given));
    await loads.observe(observeLoads([...RESOURCES, node('pve3', 0, 8)]), START, signal);

    expect(loads.nodeHistories.get('pve1')?.pressures).to.have.length(60);
    expect(loads.nodeHistories.get('pve1')?.pressures?.at(-1)).to.deep.equal({
      time: START,
      cpu: 0.025,
      memory: 0.12,
    });
    expect(loads.nodeHistories.get('pve2')?.pressures).to.deep.equal([]);
    expect(loads.nodeHistories.get('pve3')).not.to.have.property('pressures');
  });

  it("does not take a guest that may be migrating to a node for that host's own memory", async () => {
    const given = answers({ '/nodes/pve2/rrddata': history(0.1, gib(40), gib(32)) });
    const loads = createLoadStore(fakeReader(given));
    const observe = (minutes: number, moving: ResourceEntry) =>
      loads.observe(observeLoads([node('pve2', 0, 40), moving]), START + minutes * MINUTE, signal);
    await observe(0, guest(101, 'pve1', 0, 10));
    given['/nodes/pve2/rrddata'] = history(0.1, gib(40), gib(22));
    await observe(10, { ...guest(101, 'pve1', 0, 10), lock: 'migrate' });
    for (const minutes of [11, 12]) await observe(minutes, guest(101, 'pve2', 0, 10));

    expect(loadOf(loads.samples().slice(-1), 'pve2')).to.deep.equal([0, 8]);
  });

  it("reads a node's history again as soon as it is back online", async () => {
    const reader = fakeReader(answers());
    const loads = createLoadStore(reader);
    for (const [minutes, resources] of [RESOURCES, RESOURCES.slice(1), RESOURCES].entries())
      await loads.observe(observeLoads(resources), START + minutes * MINUTE, signal);

    const paths = reader.calls.map(({ path }) => path).filter((path) => path.endsWith('rrddata'));
    expect(paths).to.deep.equal(['/nodes/pve1/rrddata', '/nodes/pve2/rrddata', '/nodes/pve1/rrddata']);
  });

  it('starts over if no history can be read', async () => {
    const loads = createLoadStore(fakeReader({}));
    await loads.observe(observeLoads(RESOURCES), START, signal);

    expect(loads.samples().map(({ time }) => time)).to.deep.equal([START]);
  });

  describe('once it has started', () => {
    let loads: LoadStore;
    const observe = async (minutes: number, resources: readonly ResourceEntry[] = RESOURCES) => {
      await loads.observe(observeLoads(resources), START + minutes * MINUTE, signal);
    };
    beforeEach(async () => {
      loads = createLoadStore(fakeReader({}));
      await observe(0);
    });

    it('keeps an hour, and no more of probes that follow each other closely', async () => {
      for (let step = 1; step <= 140; step += 1) await observe(step / 2 - (step % 2) / 4);

      expect(loads.samples()).to.have.length(60);
      const [first, last] = [loads.samples()[0], loads.samples().at(-1)];
      expect((last?.time ?? 0) - (first?.time ?? 0)).to.be.within(58 * MINUTE, 62 * MINUTE);
    });

    it('leaves out a guest that has just moved, and what both nodes use themselves', async () => {
      const moved = RESOURCES.map((entry) => (entry.vmid === 102 ? { ...entry, node: 'pve2' } : entry));
      await observe(1, moved);
      expect(loads.samples().at(-1)?.keys).to.deep.equal([101]);
      await observe(2, moved);
      expect(loads.samples().at(-1)?.keys).to.have.members([101, 102, 'pve1', 'pve2']);
    });

    it('continues when the clock of the cluster is set back', async () => {
      await observe(10);
      await observe(5);

      expect(loads.samples().map(({ time }) => (time - START) / MINUTE)).to.deep.equal([0, 5]);
    });
  });

  it('keeps fewer samples if there is no memory for more, and gives all of it back', async () => {
    const memory = createMemoryBudget(800);
    const accounts = groupAccounts((bytes) => memory.open('lab', bytes));
    const loads = createLoadStore(fakeReader(answers()), accounts.open);
    await loads.observe(observeLoads(RESOURCES), START, signal);

    expect(loads.samples()).to.have.length(6);
    expect(loads.samples().at(-1)?.time).to.equal(START);
    accounts.close();
    expect(() => memory.open('lab', 800).charge(400)).not.to.throw();
  });
});
