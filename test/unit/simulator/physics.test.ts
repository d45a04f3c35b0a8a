import { expect } from 'chai';
import fc from 'fast-check';
import { startBackup } from '../../../simulator/guests/backup.ts';
import { startPowerCycle } from '../../../simulator/nodes/power.ts';
import { demandAt } from '../../../simulator/scenario/demand.ts';
import type { NodeDocument } from '../../../simulator/scenario/document.ts';
import type { Cluster } from '../../../simulator/world/cluster.ts';
import { createTimeline } from '../../../simulator/world/engine/timeline.ts';
import { nodeLoad, updateLoadAverage } from '../../../simulator/world/load.ts';
import { createNetwork } from '../../../simulator/world/network.ts';
import { createWorld, labScenario } from '../../support/simulator/scenarios.ts';

const GIB = 1024 ** 3;

function wait(cluster: Cluster, seconds: number): void {
  cluster.timeline.advanceTo(cluster.now() + seconds * 1000);
}

describe('the simulated load @extended', () => {
  it('is what guests and the node itself ask for', () => {
    const cluster = createWorld();
    const load = nodeLoad(cluster, cluster.node('pve1'));
    expect(load.demandedCores).to.equal(0.5 + 2 + 4 + 0.5);
    expect(load.cpu).to.equal(7 / 16);
    // 2 GiB of its own, two VMs with what QEMU needs, one container.
    const qemu = 2 * 64 * 1024 ** 2 + 0.01 * 24 * GIB;
    expect(load.memoryUsedBytes).to.equal(Math.round((2 + 6 + 12 + 1) * GIB + qemu));
    expect(load.ksmSharedBytes).to.equal(0);
  });

  it('is shared when guests want more than the node has, which the load average shows', () => {
    const cluster = createWorld({
      guests: Array.from({ length: 5 }, (_, index) => ({
        vmid: 100 + index,
        type: 'qemu' as const,
        node: 'pve1',
        cpus: 8,
        memory: '4Gi',
        demand: { cpu: 7.9 },
      })),
    });
    const node = cluster.node('pve1');
    const load = nodeLoad(cluster, node);
    expect(load.cpu).to.equal(1);
    expect(load.demandedCores).to.equal(40);
    expect(node.loadAverage[0]).to.equal(40);
    wait(cluster, 10);
    expect(cluster.guests.get(100)?.statistics?.cpu).to.be.closeTo((16 - 0.5) / 5 / 8, 1e-9);
  });

  it('counts the cache of ZFS as used, until guests need the memory', () => {
    const [first, ...others] = labScenario().nodes;
    if (!first) throw new Error('the lab has nodes');
    const cluster = createWorld({
      nodes: [{ ...first, memory: '64Gi', base: { memory: '2Gi' }, zfsCache: '30Gi' }, ...others],
      guests: [
        {
          vmid: 100,
          type: 'lxc',
          node: 'pve1',
          cpus: 4,
          memory: '60Gi',
          demand: {
            memory: {
              steps: [
                { at: '0s', value: '10Gi' },
                { at: '10m', value: '50Gi' },
              ],
            },
          },
        },
      ],
    });
    const load = () => nodeLoad(cluster, cluster.node('pve1'));
    expect(load()).to.include({ zfsCacheBytes: 30 * GIB, memoryUsedBytes: 42 * GIB });
    wait(cluster, 601);
    expect(load()).to.include({ zfsCacheBytes: 12 * GIB, memoryUsedBytes: 64 * GIB });
  });

  describe('with a ZFS cache of at most 30 GiB', () => {
    function cachingNode(settings: Partial<NodeDocument>) {
      const cluster = createWorld({
        nodes: [{ name: 'pve1', cpus: 16, memory: '64Gi', zfsCache: '30Gi', ...settings }],
        guests: [
          { vmid: 100, type: 'lxc', node: 'pve1', cpus: 4, memory: '60Gi', demand: { memory: '1Gi' } },
        ],
      });
      const node = cluster.node('pve1');
      return { cluster, node, cacheGib: () => nodeLoad(cluster, node).zfsCacheBytes / GIB };
    }

    it('fills the cache slowly while a guest runs, and by 4 GiB a minute during a backup', () => {
      const { cluster, node, cacheGib } = cachingNode({ zfsCacheAtStart: '1Gi' });
      wait(cluster, 600);
      expect(cacheGib()).to.be.closeTo(1.6, 0.1);
      const guests = [...cluster.guestsOn('pve1')];
      startBackup(cluster, { node, guests, mode: 'snapshot', durationMs: 900_000 }, '');
      wait(cluster, 60);
      expect(cacheGib()).to.be.closeTo(5.7, 0.1);
      wait(cluster, 600);
      expect(cacheGib()).to.equal(30);
    });

    it('leaves the cache small when the memory that it gave up is free again', () => {
      const { cluster, node, cacheGib } = cachingNode({});
      Object.assign(node, { base: { cpu: 0, memoryBytes: 53 * GIB } });
      wait(cluster, 60);
      Object.assign(node, { base: { cpu: 0, memoryBytes: 2 * GIB } });
      wait(cluster, 60);
      expect(cacheGib()).to.be.closeTo(10, 0.2);
    });

    it('starts with a small cache after a boot', () => {
      const { cluster, node, cacheGib } = cachingNode({});
      startPowerCycle(cluster, node, 'reboot');
      wait(cluster, 600);
      expect(node.boots).to.equal(1);
      expect(cacheGib()).to.be.within(0.25, 1);
    });
  });

  it('counts the page cache as neither used nor free, and gives it a tenth of the unused memory by default', () => {
    const loadWith = (settings: Partial<NodeDocument>) => {
      const node = { name: 'pve1', cpus: 16, memory: '102Gi', base: { memory: '2Gi' }, ...settings };
      const cluster = createWorld({ nodes: [node], guests: [] });
      return nodeLoad(cluster, cluster.node('pve1'));
    };
    const unchanged = { memoryUsedBytes: 2 * GIB, memoryLeftBytes: 100 * GIB };
    expect(loadWith({})).to.include({ ...unchanged, memoryFreeBytes: 90 * GIB });
    expect(loadWith({ pageCacheShare: 0.98 })).to.include({ ...unchanged, memoryFreeBytes: 2 * GIB });
  });

  it('multiplies the load averages by `loadPerBusyCpu`, and leaves the CPU usage as it is', () => {
    const cluster = createWorld({
      nodes: [{ name: 'pve1', cpus: 16, memory: '64Gi', base: { cpu: 4 }, loadPerBusyCpu: 2 }],
      guests: [],
    });
    const node = cluster.node('pve1');
    expect(node.loadAverage).to.deep.equal([8, 8, 8]);
    wait(cluster, 600);
    expect(node.loadAverage).to.deep.equal([8, 8, 8]);
    expect(node.history.at(-1)).to.include({ loadAverage: 8, cpu: 0.25, cpuPressure: 0 });
  });

  describe('with `cpuNoise`', () => {
    /** Returns the CPU demand of a guest with a mean of two CPUs, every five seconds for two hours. */
    function demandsOf({ seed = 1, vmid = 100, cpuNoise = 0.3 }) {
      const cluster = createWorld({
        seed,
        nodes: [{ name: 'pve1', cpus: 16, memory: '64Gi', base: { cpu: 0 } }],
        guests: [{ vmid, type: 'qemu', node: 'pve1', cpus: 16, memory: '4Gi', demand: { cpu: 2 }, cpuNoise }],
      });
      return Array.from({ length: 1_440 }, () => {
        const { demandedCores } = nodeLoad(cluster, cluster.node('pve1'));
        wait(cluster, 5);
        return demandedCores;
      });
    }

    it("wavers by that fraction around the guest's demand, in steps of ten seconds", () => {
      const demands = demandsOf({});
      const meanOf = (values: number[]) => values.reduce((sum, value) => sum + value) / values.length;
      expect(meanOf(demands)).to.be.closeTo(2, 0.08);
      expect(Math.sqrt(meanOf(demands.map((demand) => (demand / 2 - 1) ** 2)))).to.be.closeTo(0.3, 0.04);
      expect(demands[1]).to.equal(demands[0]);
      expect(new Set(demands).size).to.equal(720);
      expect(new Set(demandsOf({ cpuNoise: 0 }))).to.deep.equal(new Set([2]));
    });

    it('is the same for the same seed, and differs between seeds and between guests', () => {
      const demands = demandsOf({});
      expect(demandsOf({})).to.deep.equal(demands);
      for (const other of [{ seed: 2 }, { vmid: 101 }])
        expect(demandsOf(other).filter((demand, at) => demand === demands[at])).to.deep.equal([]);
    });
  });

  it("reports less of a VM's memory on Proxmox VE 8 if its address space is larger, but not on 9", () => {
    const hostViewGib = (version: '8.4' | '9.1', extraAddressSpace: string) => {
      const size = { cpus: 2, memory: '4Gi', demand: { memory: '4Gi' } };
      const cluster = createWorld({
        cluster: { version },
        guests: [{ vmid: 100, type: 'qemu', node: 'pve1', ...size, extraAddressSpace }],
      });
      return ((cluster.guests.get(100)?.statistics?.hostMemoryBytes ?? 0) / GIB).toFixed(1);
    };
    expect([hostViewGib('8.4', '0'), hostViewGib('8.4', '2Gi')]).to.deep.equal(['3.4', '2.4']);
    expect([hostViewGib('9.1', '0'), hostViewGib('9.1', '2Gi')]).to.deep.equal(['4.1', '4.1']);
  });

  it('lets guests wait for memory on a node that has more in use than it can manage', () => {
    const [first, ...others] = labScenario().nodes;
    if (!first) throw new Error('the lab has nodes');
    const pressureAbove = (thrashesAbove: string) => {
      const node = { ...first, base: { memory: '2Gi' }, thrashesAbove };
      const guest = {
        vmid: 100,
        type: 'lxc',
        node: 'pve1',
        cpus: 4,
        memory: '16Gi',
        demand: { memory: '8Gi' },
      } as const;
      const cluster = createWorld({ nodes: [node, ...others], guests: [guest] });
      return nodeLoad(cluster, cluster.node('pve1')).memoryPressure;
    };
    expect(pressureAbove('9Gi')).to.be.closeTo(0.1, 1e-9);
    expect(pressureAbove('11Gi')).to.equal(0);
  });

  it('KSM merges VM memory on a node that is nearly full, and takes it out of what is used', () => {
    const [first, ...others] = labScenario().nodes;
    if (!first) throw new Error('the lab has nodes');
    const cluster = createWorld({
      nodes: [{ ...first, ksmShare: 0.1 }, ...others],
      guests: [
        { vmid: 100, type: 'qemu', node: 'pve1', cpus: 4, memory: '56Gi', demand: { memory: '54Gi' } },
      ],
    });
    const load = nodeLoad(cluster, cluster.node('pve1'));
    expect(load.ksmSharedBytes).to.be.greaterThan(5 * GIB);
    expect(load.memoryUsedBytes + load.ksmSharedBytes).to.equal(load.memoryNeedBytes);
  });

  describe('the reported memory of a VM of 48 GiB that uses 40 GiB, of which KSM merges half', () => {
    function reported(version: '8.4' | '9.1', config: Readonly<Record<string, number>>) {
      const cluster = createWorld({
        cluster: { version },
        nodes: [{ name: 'pve1', cpus: 16, memory: '48Gi', ksmShare: 0.5 }],
        guests: [
          {
            vmid: 100,
            type: 'qemu',
            node: 'pve1',
            cpus: 4,
            memory: '48Gi',
            demand: { memory: '40Gi' },
            config,
          },
        ],
      });
      const { memoryBytes = 0, hostMemoryBytes = 0 } = cluster.guests.get(100)?.statistics ?? {};
      return { mem: Math.round(memoryBytes / GIB), host: Math.round(hostMemoryBytes / GIB) };
    }

    it("leaves the merged pages out of the host's view on Proxmox VE 9, but not on 8", () => {
      expect(reported('9.1', {})).to.deep.equal({ mem: 40, host: 20 });
      expect(reported('8.4', {})).to.deep.equal({ mem: 40, host: 39 });
    });

    it("is the host's view in `mem` too if the VM has no balloon device", () => {
      expect(reported('9.1', { balloon: 0 })).to.deep.equal({ mem: 20, host: 20 });
      expect(reported('8.4', { balloon: 0 })).to.deep.equal({ mem: 39, host: 39 });
    });

    it('is whole if the VM does not allow KSM', () => {
      expect(reported('9.1', { 'allow-ksm': 0 })).to.deep.equal({ mem: 40, host: 41 });
    });
  });

  it('load averages start settled and approach a new load over 1, 5 and 15 minutes', () => {
    const cluster = createWorld({
      guests: [
        {
          vmid: 100,
          type: 'qemu',
          node: 'pve1',
          cpus: 8,
          memory: '4Gi',
          demand: {
            cpu: {
              steps: [
                { at: '0s', value: 1 },
                { at: '60s', value: 8 },
              ],
            },
          },
        },
      ],
    });
    const node = cluster.node('pve1');
    wait(cluster, 59);
    updateLoadAverage(cluster, node);
    expect(node.loadAverage).to.deep.equal([1.5, 1.5, 1.5]);
    wait(cluster, 1 + 60);
    updateLoadAverage(cluster, node);
    const [one, five, fifteen] = node.loadAverage;
    expect(one).to.be.closeTo(8.5 - 7 * Math.exp(-1), 1);
    expect(five).to.be.closeTo(8.5 - 7 * Math.exp(-0.2), 0.5);
    expect(fifteen).to.be.closeTo(8.5 - 7 * Math.exp(-1 / 15), 0.3);
    wait(cluster, 3 * 3600);
    updateLoadAverage(cluster, node);
    for (const value of node.loadAverage) expect(value).to.be.closeTo(8.5, 0.01);
  });

  it('statistics are of the last round, at most 10 s old', () => {
    const cluster = createWorld();
    for (let second = 0; second < 40; second += 1) {
      wait(cluster, 1);
      for (const node of cluster.nodes.values()) {
        const age = cluster.now() - (node.statistics?.time ?? 0);
        expect(age).to.be.within(0, 10_000);
      }
    }
  });

  it('records when a node needs more memory than it has', () => {
    const guest = { type: 'qemu', node: 'pve1', cpus: 4, memory: '40Gi' } as const;
    const cluster = createWorld({
      guests: [
        { ...guest, vmid: 100, demand: { memory: '30Gi' } },
        {
          ...guest,
          vmid: 101,
          demand: {
            memory: {
              ramp: [
                { at: '20s', value: '20Gi' },
                { at: '40s', value: '40Gi' },
              ],
            },
          },
        },
      ],
    });
    wait(cluster, 20);
    expect(cluster.violations).to.deep.equal([]);
    wait(cluster, 30);
    expect(cluster.violations).to.deep.equal(['node pve1 needs more memory than it has']);
  });
});

describe('a demand', () => {
  it('holds between steps and goes straight along a ramp', () => {
    const points = [
      { atMs: 10, value: 1 },
      { atMs: 20, value: 3 },
    ];
    const at = (shape: 'steps' | 'ramp') =>
      [0, 10, 15, 20, 99].map((time) => demandAt({ shape, points }, time));
    expect(at('steps')).to.deep.equal([1, 1, 1, 3, 3]);
    expect(at('ramp')).to.deep.equal([1, 1, 2, 3, 3]);
  });
});

describe('the migration network', () => {
  it('gives a lone transfer its link, and shares it while there are more', () => {
    const timeline = createTimeline(0);
    const network = createNetwork(timeline, 100);
    const first = network.start({ source: 'a', target: 'b', bytes: 1000, limit: 0 });
    timeline.advanceTo(5_000);
    expect(first.doneBytes()).to.equal(500);
    const second = network.start({ source: 'a', target: 'c', bytes: 250, limit: 0 });
    timeline.advanceTo(10_000);
    expect([first.doneBytes(), second.doneBytes()]).to.deep.equal([750, 250]);
    timeline.advanceTo(12_500);
    expect([first.completed, second.completed]).to.deep.equal([true, true]);
  });

  it('respects a limit', () => {
    const timeline = createTimeline(0);
    const transfer = createNetwork(timeline, 100).start({ source: 'a', target: 'b', bytes: 100, limit: 10 });
    timeline.advanceTo(9_999);
    expect(transfer.completed).to.equal(false);
    timeline.advanceTo(10_000);
    expect(transfer.completed).to.equal(true);
  });

  it('moves every byte, no link ever carrying more than it can @extended', () => {
    const request = fc.record({
      source: fc.constantFrom('a', 'b'),
      target: fc.constantFrom('c', 'd'),
      bytes: fc.integer({ min: 1, max: 5000 }),
      limit: fc.constantFrom(0, 30),
      at: fc.nat({ max: 20_000 }),
    });
    fc.assert(
      fc.property(fc.array(request, { maxLength: 8 }), (requests) => {
        const timeline = createTimeline(0);
        const network = createNetwork(timeline, 100);
        const transfers: ReturnType<typeof network.start>[] = [];
        for (const { at, ...transfer } of requests)
          timeline.at(at, () => transfers.push(network.start(transfer)));
        for (let time = 0; time <= 1_000_000; time += 10_000) {
          timeline.advanceTo(time);
          for (const link of ['a', 'b', 'c', 'd']) {
            const carried = transfers
              .filter(
                ({ completed, request: { source, target } }) =>
                  !completed && (source === link || target === link),
              )
              .reduce((sum, { rate }) => sum + rate, 0);
            expect(carried).to.be.at.most(100 + 1e-9);
          }
        }
        expect(transfers.every(({ completed }) => completed)).to.equal(true);
      }),
    );
  });
});
