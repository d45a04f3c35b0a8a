import { expect } from 'chai';
import { followMigrations } from '../../../../src/migrations/follow-migrations.ts';
import { NO_OTHER_MIGRATIONS } from '../../../../src/migrations/migration-context.ts';
import { BUSY_CLUSTER_POLL_MS, continueRun } from '../../../../src/migrations/run/continue-run.ts';
import { describeNothingStarted, endRunIfStopped } from '../../../../src/migrations/run/run.ts';
import { incidents, inFlight, possibleHarm, watchedGuest } from '../../../support/guards/earlier-work.ts';
import { atFirstRequest, requestsOf } from '../../../support/guards/small-cluster.ts';
import { createOwner, type Owner, planned } from '../../../support/migrations/migration-owner.ts';

const [A, B] = ['101 pve1 pve2', '102 pve1 pve3'];
const readsOf = ({ proxmox }: Owner) => proxmox.calls.filter((call) => call === 'readInventory').length;

describe('a run that cannot start its next migration', () => {
  for (const [situation, started, next] of [
    ['its own migrations use up the limit', [A, B], '103 pve1 pve4'],
    ['the guest is still on its way to the source', [A], '101 pve2 pve3'],
  ] as const) {
    it(`does not read the cluster while ${situation}`, async () => {
      const owner = createOwner();
      for (const each of started) await owner.request(planned(each));
      owner.plan([planned(next)]);
      await continueRun(owner.context);
      expect(readsOf(owner)).to.equal(0);
    });
  }

  it("reads the cluster only every ten seconds while users' migrations use up the limit", async () => {
    const owner = createOwner();
    for (const vmid of [102, 103]) owner.proxmox.startForeign(vmid, 'pve4');
    owner.plan([planned(A)]);
    const reads = [];
    for (const milliseconds of [0, BUSY_CLUSTER_POLL_MS - 1, 1]) {
      await owner.clock.advance(milliseconds);
      await continueRun(owner.context);
      reads.push(readsOf(owner));
    }
    expect(reads).to.deep.equal([1, 1, 2]);
  });

  it('reads the cluster only every ten seconds while a proven guest is on trial on its target', async () => {
    const owner = createOwner({ purpose: 'Maintenance' });
    const { proxmox, stored, context, plan } = owner;
    const onTrial = { ...watchedGuest(proxmox), vmid: 201, node: 'pve2', target: 'pve2', proven: true };
    stored.watch = { ...incidents(proxmox, 'pve2', [901]), watchedGuests: [onTrial] };
    plan([planned(A)]);
    await continueRun(context);
    await continueRun(context);
    expect([requestsOf(proxmox), readsOf(owner)]).to.deep.equal([[], 1]);
  });

  it("goes on without delay once another owner's migration has ended", async () => {
    let others = NO_OTHER_MIGRATIONS;
    const { context, proxmox, plan } = createOwner({ others: () => others });
    others = { ...others, entries: [inFlight(proxmox)] };
    plan([planned(A), planned(B)]);
    await continueRun(context);
    expect(requestsOf(proxmox)).to.deep.equal([A]);
    others = NO_OTHER_MIGRATIONS;
    await continueRun(context);
    expect(requestsOf(proxmox)).to.deep.equal([A, B]);
  });

  for (const [situation, awaited, requests] of [
    ['keeps waiting while the awaited guest is on its way', 101, [A]],
    ['stops waiting early if only another guest is on its way', 103, [A, B]],
  ] as const) {
    it(situation, async () => {
      const { context, clock, proxmox, plan, request } = createOwner();
      await request(planned(A));
      plan([planned(B)], { waitsUntil: clock.monotonic() + 1, awaitedGuests: [awaited] });
      await continueRun(context);
      expect(requestsOf(proxmox)).to.deep.equal(requests);
    });
  }
});

describe('a run', () => {
  it('does not wait for a guest to leave a target that has room anyway', async () => {
    const { context, proxmox, plan } = createOwner();
    plan([planned('201 pve2 pve3'), planned(A)]);
    await continueRun(context);
    expect(requestsOf(proxmox)).to.deep.equal(['201 pve2 pve3', A]);
  });

  it('returns without another request once the process shuts down', async () => {
    const stop = new AbortController();
    const { context, proxmox, plan } = createOwner({ signal: stop.signal });
    atFirstRequest(proxmox, () => stop.abort());
    plan([planned(A), planned(B)]);
    await continueRun(context);
    expect(requestsOf(proxmox)).to.deep.equal([A]);
  });

  for (const [remainingMs, requests] of [
    [0, [A, B]],
    [-1, [A]],
  ] as const) {
    it(`has ${requests.length} requests if ${remainingMs} ms are left to begin an exchange with the second`, async () => {
      const { context, clock, proxmox, plan } = createOwner();
      const second = planned(B);
      plan([planned(A), second], { exchangeDeadlines: new Map([[second, clock.now() + remainingMs]]) });
      await continueRun(context);
      expect(requestsOf(proxmox)).to.deep.equal(requests);
    });
  }

  for (const [purpose, ends] of [
    ['Balancing', true],
    ['Maintenance', false],
  ] as const) {
    it(`for ${purpose} ${ends ? 'ends' : 'goes on'} if a guest may have been harmed`, () => {
      const { context, proxmox, stored, plan } = createOwner({ purpose });
      stored.watch = possibleHarm(proxmox);
      plan([planned(A)]);
      expect(endRunIfStopped(context)).to.equal(ends);
    });
  }

  it('is forgotten once nothing is left of it', async () => {
    const { context, plan } = createOwner();
    plan([]);
    await followMigrations(context);
    expect(context.scratch.run).to.equal(undefined);
  });

  it('that has started nothing says why, or where to look', () => {
    expect(describeNothingStarted({ dropReason: 'pve2 is offline' })).to.include('(pve2 is offline)');
    expect(describeNothingStarted({})).to.include('`status.history` say why');
  });
});
