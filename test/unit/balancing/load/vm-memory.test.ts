import { expect } from 'chai';
import fc from 'fast-check';
import {
  estimateVmMemory,
  type NodeMemoryReport,
  type VmMemory,
} from '../../../../src/balancing/load/vm-memory.ts';
import { sumBy } from '../../../../src/lib/collections.ts';

const GIB = 2 ** 30;

function estimate(node: NodeMemoryReport): readonly VmMemory[] {
  return [...estimateVmMemory(node).values()];
}

function neededOf({ memoryHostBytes }: VmMemory): number {
  return memoryHostBytes;
}

function freedOf({ memoryHostBytes, memoryRetainedBytes = 0 }: VmMemory): number {
  return memoryHostBytes - memoryRetainedBytes;
}

const vms = fc
  .array(
    fc.record({
      gibs: fc.integer({ min: 1, max: 64 }),
      percent: fc.integer({ min: 1, max: 100 }),
      extraMib: fc.integer({ min: 666, max: 6144 }),
      mergedPercent: fc.integer({ min: 0, max: 90 }),
      hasDriver: fc.boolean(),
    }),
    { minLength: 1 },
  )
  .map((drawn) =>
    drawn.map(({ gibs, percent, mergedPercent, ...traits }, vmid) => {
      const heldBytes = Math.round((gibs * GIB * percent) / 100);
      const mergedBytes = Math.round((heldBytes * mergedPercent) / 100);
      return { ...traits, vmid, cpuCount: 1, maxBytes: gibs * GIB, heldBytes, mergedBytes };
    }),
  );

describe("the estimate of the VMs' memory on a Proxmox VE 8 node", () => {
  it('needs at least what they hold, and exceeds it by no more than the rest of the node uses', () => {
    fc.assert(
      fc.property(vms, fc.integer({ min: 1, max: 30 }), (all, otherGibs) => {
        const [held, mergedBytes] = [sumBy(all, (vm) => vm.heldBytes), sumBy(all, (vm) => vm.mergedBytes)];
        const reported = all.map((vm) => {
          const hostBytes = (vm.heldBytes / (vm.maxBytes + vm.extraMib * 2 ** 20)) * vm.maxBytes;
          return { ...vm, hostBytes, insideBytes: hostBytes };
        });
        const remainingBytes = held - mergedBytes + otherGibs * GIB;
        const memories = estimate({ measure: 'Process', vms: reported, remainingBytes, mergedBytes });
        expect(sumBy(memories, neededOf)).to.be.within(
          held - all.length,
          held + (otherGibs - 1) * GIB + all.length,
        );
        expect(sumBy(memories, freedOf)).to.be.at.most(held - mergedBytes + all.length);
      }),
    );
  });

  it("is a full VM at most, also if the node's usage is unknown", () => {
    const vm = { vmid: 100, hostBytes: 3.4 * GIB, insideBytes: GIB, maxBytes: 4 * GIB, cpuCount: 1 };
    const memories = estimate({ measure: 'Process', vms: [vm], remainingBytes: undefined, mergedBytes: 0 });
    expect(sumBy(memories, neededOf) / GIB).to.be.within(4, 4.2);
  });
});

describe("the estimate of the VMs' memory on a Proxmox VE 9 node", () => {
  const vm = (vmid: number, hostGib: number, insideGib: number, maxGib: number) => ({
    vmid,
    hostBytes: hostGib * GIB,
    insideBytes: insideGib * GIB,
    maxBytes: maxGib * GIB,
    cpuCount: 2,
  });
  /** Returns the GiB that each VM needs, on a node that uses `otherGib` besides the VMs' cgroups. */
  function neededGib(reported: NodeMemoryReport['vms'], mergedGib: number, otherGib = 1) {
    const remainingBytes = sumBy(reported, ({ hostBytes }) => hostBytes) + otherGib * GIB;
    const node = { measure: 'Cgroup', vms: reported, remainingBytes, mergedBytes: mergedGib * GIB } as const;
    return estimate(node).map((memory) => Math.round(neededOf(memory) / GIB));
  }

  it('needs what they hold in sum, and has no ceiling below what a VM holds, however KSM merges them', () => {
    fc.assert(
      fc.property(vms, (all) => {
        const [held, mergedBytes] = [
          sumBy(all, (each) => each.heldBytes),
          sumBy(all, (each) => each.mergedBytes),
        ];
        const reported = all.map((each) => {
          const hostBytes = each.heldBytes - each.mergedBytes;
          return { ...each, hostBytes, insideBytes: each.hasDriver ? each.heldBytes : hostBytes };
        });
        const remainingBytes = held - mergedBytes + GIB;
        const memories = estimate({ measure: 'Cgroup', vms: reported, remainingBytes, mergedBytes });
        expect(sumBy(memories, neededOf)).to.be.closeTo(held, all.length);
        expect(memories.map(freedOf)).to.deep.equal(reported.map(({ hostBytes }) => hostBytes));
        memories.forEach(({ memoryHostBytes, memoryCeilingBytes = memoryHostBytes }, position) => {
          expect(memoryCeilingBytes).to.be.at.least(all[position]?.heldBytes ?? 0);
        });
      }),
    );
  });

  it('gives the merged pages to the VM whose balloon driver shows them', () => {
    expect(neededGib([vm(100, 13, 39, 48), vm(101, 20, 20, 48)], 26)).to.deep.equal([39, 20]);
  });

  it('gives the merged pages to the other VMs once a VM is full', () => {
    expect(neededGib([vm(100, 8, 8, 8), vm(101, 8, 8, 32)], 10)).to.deep.equal([8, 18]);
  });

  it('gives next to none of the merged pages to a VM whose hugepages its cgroup omits', () => {
    expect(neededGib([vm(100, 0.2, 60, 96), vm(101, 20, 20, 48)], 10)).to.deep.equal([0, 30]);
  });

  it('adds the memory that no cgroup explains, up to what KSM saves', () => {
    expect(neededGib([vm(100, 10, 10, 48)], 5, 4)).to.deep.equal([18]);
    expect(neededGib([vm(100, 10, 10, 48)], 5, 30)).to.deep.equal([20]);
    expect(neededGib([vm(100, 10, 10, 48)], 0, 30)).to.deep.equal([10]);
  });
});
