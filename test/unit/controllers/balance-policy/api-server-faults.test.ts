import { expect } from 'chai';
import { apiError } from '../../../support/kubernetes/fake-api-client.ts';
import { expectConsistentRecord, isBalanced, outcomes } from '../../../support/policies/policy-assertions.ts';
import type { PolicyWorld } from '../../../support/policies/policy-world.ts';
import { createSerialPolicyWorld } from '../../../support/policies/serial-policy-world.ts';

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

describe('the API server', () => {
  it('saying that the policy changed before an intent: nothing is posted, and it continues', async () => {
    const world = createSerialPolicyWorld();
    // The first two writes store the initial status and the evaluation.
    world.api.failNth('applyStatus', 3, apiError(409));
    await world.run(500);
    expect(world.proxmox.requests).to.deep.equal([]);
    expect(await world.run(HOUR_MS, () => isBalanced(world))).to.equal(true);
    expectConsistentRecord(world);
  });

  for (const after of [false, true]) {
    it(`not answering an intent that ${after ? 'was' : 'was not'} stored: it is read back before anything is posted`, async () => {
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
      it(`failing with ${error.status} at UPIDs and outcomes${after ? ', though they were stored' : ''}: they are stored again until they are`, async () => {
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

  it('not answering an outcome that was stored: it counts once, also without a history', async () => {
    const world = createSerialPolicyWorld({ historyLimit: 0 });
    await world.run(5_000);
    beforeOutcome(world, () => world.api.fail('applyStatus', apiError(undefined), { after: true }));
    expect(await world.run(HOUR_MS, () => isBalanced(world))).to.equal(true);
    expect(world.policy().status?.totals).to.deep.equal({ succeeded: 2, failed: 0 });
  });

  it('with another writer in between: an outcome erases nothing of what that one wrote', async () => {
    const world = createSerialPolicyWorld();
    await world.run(5_000);
    beforeOutcome(world, () =>
      world.editStatus('lab', (status) => ({ ...status, totals: { succeeded: 7, failed: 7 } })),
    );
    await world.run(20_000);
    expect(outcomes(world)).to.deep.equal(['100 Succeeded']);
    expect(world.policy().status?.totals).to.deep.equal({ succeeded: 8, failed: 7 });
  });

  it('being down: nothing is started, and everything is recorded when it is back', async () => {
    const world = createSerialPolicyWorld();
    await world.run(5_000);
    world.api.fail('get', apiError(undefined), { times: 30 });
    expect(await world.run(HOUR_MS, () => isBalanced(world))).to.equal(true);
    expectConsistentRecord(world);
  });
});
