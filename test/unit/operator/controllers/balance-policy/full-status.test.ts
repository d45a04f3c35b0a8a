import { expect } from 'chai';
import type { BalancePolicyStatus } from '../../../../../src/api/generated/balance-policy.ts';
import { MAX_STATUS_BYTES } from '../../../../../src/resources/status-record.ts';
import { CRD_FILES } from '../../../../support/crds/crd-files.ts';
import { maximalValue, withinSums } from '../../../../support/crds/fullest.ts';
import { history, inFlight } from '../../../../support/policies/policy-assertions.ts';
import { createSerialPolicyWorld } from '../../../../support/policies/serial-policy-world.ts';

const HOUR_MS = 3_600_000;

/** Every field and every list as large as the CRD allows. */
function fullStatus(): BalancePolicyStatus {
  const schema = CRD_FILES.find(({ kind }) => kind === 'BalancePolicy')?.schema.properties?.status;
  if (schema === undefined) throw new Error('BalancePolicy has no status in its CRD');
  return withinSums(schema, maximalValue(schema)) as BalancePolicyStatus;
}

describe('a policy whose status is full', () => {
  it('has the end of its migration recorded, in place of the oldest entries of its history @extended', async () => {
    const world = createSerialPolicyWorld({ historyLimit: 200 });
    // Each poll of a full status is costly.
    world.proxmox.course(100, { milliseconds: 3_000 });
    await world.run(HOUR_MS, () => inFlight(world).some(({ upid }) => upid !== undefined));
    const [entry] = inFlight(world);
    const full = fullStatus();
    world.editStatus('lab', ({ migrations, observedGeneration }) => ({
      ...full,
      // Equal departures would be merged, which frees space.
      departures: full.departures?.map((each, at) => ({ ...each, vmid: each.vmid - at })),
      migrations: [...(migrations ?? []), ...(full.migrations ?? [])]
        .slice(0, full.migrations?.length)
        .map((each) => ({ ...each, identity: entry?.identity })),
      observedGeneration,
      totals: { succeeded: 1, failed: 0 },
    }));
    expect(JSON.stringify(world.policy().status)).to.have.lengthOf.above(MAX_STATUS_BYTES);

    await world.run(HOUR_MS, () => history(world)[0]?.id === entry?.id);

    expect(history(world)[0]).to.include({ id: entry?.id, outcome: 'Succeeded' });
    expect(history(world)).to.have.lengthOf.below(200);
    // Only as much history is dropped as necessary, so the status is still nearly full.
    const freeBytes = MAX_STATUS_BYTES - Buffer.byteLength(JSON.stringify(world.policy().status));
    expect(freeBytes).to.be.below(0.05 * MAX_STATUS_BYTES);
    expect(JSON.stringify(world.policy().status)).to.have.lengthOf.at.most(MAX_STATUS_BYTES);
    expect(world.violations).to.deep.equal([]);
  });
});
