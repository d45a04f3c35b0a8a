import { expect } from 'chai';
import fc from 'fast-check';
import { residentEstimator } from '../../../../src/proxmox/inventory/resident-memory.ts';

const GIB = 2 ** 30;

describe("the estimate of the VMs' memory on a Proxmox VE 8 node", () => {
  const processes = fc.array(
    fc
      .record({
        gibs: fc.integer({ min: 1, max: 64 }),
        percent: fc.integer({ min: 1, max: 100 }),
        extraMib: fc.integer({ min: 666, max: 6144 }),
      })
      .map(({ gibs, percent, extraMib }) => {
        const [maxBytes, heldBytes] = [gibs * GIB, (gibs * GIB * percent) / 100];
        return { maxBytes, heldBytes, listedBytes: (heldBytes / (maxBytes + extraMib * 2 ** 20)) * maxBytes };
      }),
    { minLength: 1 },
  );

  it('is never below what they hold, and exceeds it by no more than the rest of the node uses', () => {
    fc.assert(
      fc.property(processes, fc.integer({ min: 1, max: 30 }), (vms, otherGibs) => {
        const held = vms.reduce((sum, { heldBytes }) => sum + heldBytes, 0);
        const estimate = residentEstimator(vms, held + otherGibs * GIB);
        const estimated = vms.reduce((sum, vm) => sum + estimate(vm), 0);
        expect(estimated).to.be.within(held - vms.length, held + (otherGibs - 1) * GIB + vms.length);
      }),
    );
  });

  it("is a full VM at most, also if the node's usage is unknown", () => {
    const vm = { listedBytes: 3.4 * GIB, maxBytes: 4 * GIB };
    expect(residentEstimator([vm], undefined)(vm) / GIB).to.be.within(4, 4.2);
  });
});
