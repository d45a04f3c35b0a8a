import { expect } from 'chai';
import { apiError } from '../../../../support/kubernetes/fake-api-client.ts';
import {
  expectConsistentRecord,
  isBalanced,
  outcomes,
} from '../../../../support/policies/policy-assertions.ts';
import type { PolicyWorld } from '../../../../support/policies/policy-world.ts';
import { createSerialPolicyWorld } from '../../../../support/policies/serial-policy-world.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

/** Lets something happen once, between the read of the policy and the write of its next outcome. */
function beforeOutcome({ proxmox }: PolicyWorld, happens: () => void): void {
  const { onCall } = proxmox;
  proxmox.onCall = (call) => {
    onCall(call);
    if (call !== 'readTask' || proxmox.tasks.some(proxmox.isRunning)) return;
    proxmox.onCall = onCall;
    happens();
  };
}

describe('a policy with a faulty API server', () => {
  it('sends no migrate request if storing the intent hits a conflict, and balances afterwards @extended', async () => {
    const world = createSerialPolicyWorld();
    // The first two writes store the initial status and the evaluation.
    world.api.failNth('applyStatus', 3, apiError(409));
    await world.run(500);
    expect(world.proxmox.requests).to.deep.equal([]);
    expect(await world.run(HOUR_MS, () => isBalanced(world))).to.equal(true);
    expectConsistentRecord(world);
  });

  for (const after of [false, true]) {
    it(`sends the migrate request only once if the write of its intent gets no response and ${after ? 'was' : 'was not'} stored`, async () => {
      const world = createSerialPolicyWorld();
      world.api.failNth('applyStatus', 3, apiError(undefined), { after });
      await world.run(500);
      expect(world.proxmox.requests).to.deep.equal([]);
      // The operator knows that it sent nothing, so it need not wait for a task.
      expect(await world.run(MINUTE_MS, () => world.proxmox.requests.length > 0)).to.equal(true);
      expect(await world.run(HOUR_MS, () => isBalanced(world))).to.equal(true);
      expect(world.proxmox.requests.filter(({ vmid }) => vmid === 100)).to.have.lengthOf(1);
      expect(outcomes(world)).to.deep.equal([
        ...(after ? ['100 NotStarted'] : []),
        '100 Succeeded',
        '200 Succeeded',
      ]);
      expectConsistentRecord(world);
    });
  }

  for (const error of [apiError(409), apiError(undefined), apiError(503), apiError(403)]) {
    for (const after of error.status === undefined ? [false, true] : [false]) {
      it(`records each migration although status writes fail with ${error.status ?? 'no response'} after the request${after ? ' and are stored anyway' : ''} @extended`, async () => {
        const world = createSerialPolicyWorld();
        const { onStart } = world.proxmox;
        world.proxmox.onStart = (request) => {
          onStart(request);
          world.api.fail('applyStatus', error, { times: after ? 1 : 3, after });
        };
        expect(await world.run(HOUR_MS, () => isBalanced(world))).to.equal(true);
        expect(outcomes(world)).to.deep.equal(['100 Succeeded', '200 Succeeded']);
        expectConsistentRecord(world);
      });
    }
  }

  it('counts an outcome once if its write is stored but gets no response, even without a history', async () => {
    const world = createSerialPolicyWorld({ historyLimit: 0 });
    await world.run(5_000);
    beforeOutcome(world, () => world.api.fail('applyStatus', apiError(undefined), { after: true }));
    expect(await world.run(HOUR_MS, () => isBalanced(world))).to.equal(true);
    expect(world.policy().status?.totals).to.deep.equal({ succeeded: 2, failed: 0 });
  });

  it("keeps another writer's changes when it stores an outcome", async () => {
    const world = createSerialPolicyWorld();
    await world.run(5_000);
    beforeOutcome(world, () =>
      world.editStatus('lab', (status) => ({ ...status, totals: { succeeded: 7, failed: 7 } })),
    );
    await world.run(20_000);
    expect(outcomes(world)).to.deep.equal(['100 Succeeded']);
    expect(world.policy().status?.totals).to.deep.equal({ succeeded: 8, failed: 7 });
  });

  it('records every migration after an outage of the API server', async () => {
    const world = createSerialPolicyWorld();
    await world.run(5_000);
    world.api.fail('get', apiError(undefined), { times: 30 });
    expect(await world.run(HOUR_MS, () => isBalanced(world))).to.equal(true);
    expectConsistentRecord(world);
  });
});
