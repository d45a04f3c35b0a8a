import { expect } from 'chai';
import type { HistoryWriter } from '../../../../src/migrations/guest-watch.ts';
import { recordEnd, recordProgress } from '../../../../src/migrations/outcome/record-outcome.ts';
import { entryId, type OutcomeName } from '../../../../src/migrations/record/migration-record.ts';
import { RETREAT_PLAN_ID } from '../../../../src/migrations/watch/retreats.ts';
import { failingTarget } from '../../../support/guards/earlier-work.ts';
import { createOwner, type Owner, planned } from '../../../support/migrations/migration-owner.ts';
import { harmed } from '../../../support/policies/watch-entries.ts';

/** Requests a migration, and returns its entry and a function that records its end. */
async function begin({ context, proxmox, request }: Owner, memoryGib = 4) {
  const entry = (await request(planned('101 pve1 pve2', memoryGib))) ?? expect.fail('There is no entry.');
  const end = (outcome: OutcomeName) =>
    recordEnd(context, entry, { outcome, message: '', endTime: proxmox.now() });
  return { entry, end };
}

describe('the end of a migration to a node with two failures', () => {
  for (const [outcome, guest, failures, departures, watchWrites] of [
    ['Succeeded', 'running', undefined, 1, 1],
    ['Succeeded', 'stopped', 2, 1, 0],
    ['Failed', 'running', 3, 0, 1],
    ['Failed', 'stopped', 3, 0, 1],
  ] as const) {
    it(`leaves ${failures ?? 'no'} failures and ${departures} departures if it has ${outcome} with a ${guest} guest`, async () => {
      const owner = createOwner();
      const { stored, context } = owner;
      stored.status = failingTarget(owner.proxmox, 'pve2');
      let writes = 0;
      context.guestWatch.store = async () => {
        writes += 1;
      };
      await (await begin(owner, guest === 'running' ? 4 : 0)).end(outcome);
      expect(stored.status.failingTargets?.[0]?.failures).to.equal(failures);
      expect(stored.status.departures ?? []).to.have.lengthOf(departures);
      expect(writes).to.equal(watchWrites);
    });
  }
});

describe('the end of a migration', () => {
  it('counts as one failure if its write is repeated', async () => {
    const owner = createOwner();
    const { end } = await begin(owner);
    await end('Failed');
    await end('Failed');
    expect(owner.stored.status.failingTargets?.[0]).to.include({ failures: 1 });
  });

  it("enters the cluster's history, in one write with the watch of its guest", async () => {
    const owner = createOwner();
    const writes: unknown[] = [];
    const history: HistoryWriter = {
      listRun: async () => undefined,
      async addEnded({ vmid, outcome }, watched) {
        writes.push({ vmid, outcome, watched: watched.map((guest) => guest.vmid) });
      },
    };
    Object.assign(owner.context.guestWatch, { history });
    await (await begin(owner)).end('Succeeded');
    expect(writes).to.deep.equal([{ vmid: 101, outcome: 'Succeeded', watched: [101] }]);
  });

  for (const hasTask of [true, false]) {
    it(
      hasTask
        ? 'is remembered, because Proxmox lists its task a while longer'
        : 'leaves no task to remember if it had none',
      async () => {
        const owner = createOwner();
        if (!hasTask) owner.proxmox.nextStart(101, { kind: 'LostBefore' });
        const { entry, end } = await begin(owner);
        await end('Failed');
        expect([...owner.context.scratch.ended]).to.deep.equal(hasTask ? [entry.upid] : []);
      },
    );
  }

  for (const [planId, outcome, successes] of [
    ['plan', 'Succeeded', [true]],
    ['plan', 'Failed', [false]],
    ['later', 'Succeeded', []],
  ] as const) {
    it(`that has ${outcome} is ${planId === 'plan' ? 'noted by its own run' : 'ignored by a later run'}`, async () => {
      const owner = createOwner();
      owner.plan([], { planId });
      await (await begin(owner)).end(outcome);
      expect(owner.context.scratch.run?.ended.map(({ succeeded }) => succeeded)).to.deep.equal(successes);
    });
  }
});

describe('the progress of a migration', () => {
  it('is removed once the migration does not converge', async () => {
    const owner = createOwner();
    const { context, proxmox, stored } = owner;
    const { entry } = await begin(owner);
    await recordProgress(context, entry, proxmox.now(), { progress: '90%' });
    expect(stored.status.migrations?.[0]).to.include({ progress: '90%' });
    await recordProgress(context, entry, proxmox.now(), { progress: '90%', notConverging: true });
    expect(stored.status.migrations?.[0])
      .to.include({ notConverging: true })
      .and.not.have.property('progress');
  });
});

describe("the end of a retreat's migration", () => {
  for (const [outcome, stage, node] of [
    ['Succeeded', 'Arrived', 'pve2'],
    ['Failed', 'Ended', 'pve1'],
    ['NotStarted', 'Due', 'pve1'],
  ] as const)
    it(`leaves the container on ${node} in the stage ${stage} if the outcome is ${outcome}`, async () => {
      const { context, stored, proxmox, request } = createOwner();
      stored.watch = {
        harmedGuests: [harmed({ type: 'lxc', retreat: 'Due', node: 'pve1', source: 'pve2', target: 'pve1' })],
      };
      const entry = (await request(planned('101 pve1 pve2', 0))) ?? expect.fail('There is no entry.');
      const id = entryId(RETREAT_PLAN_ID, 101, 'a');
      await recordEnd(context, { ...entry, id }, { outcome, message: '', endTime: proxmox.now() });
      expect(stored.watch.harmedGuests?.[0]).to.include({ retreat: stage, node });
    });
});
