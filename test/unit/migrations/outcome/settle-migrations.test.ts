import { expect } from 'chai';
import { entryScratch } from '../../../../src/migrations/migration-scratch.ts';
import { changeGuest } from '../../../support/guards/small-cluster.ts';
import { createOwner, type Owner, planned } from '../../../support/migrations/migration-owner.ts';

const MOVE = planned('101 pve1 pve2');
const GROUP = planned('101 pve1 pve2 102');
const TIB = 2 ** 40;
const ENDLESS = { milliseconds: 3_000_000 };

/** Adds these fields to each reading of a task. */
function showTasks({ proxmox }: Owner, traits: object): void {
  const { readTask } = proxmox;
  proxmox.readTask = async (upid, signal) => ({ ...(await readTask(upid, signal)), ...traits });
}

describe('a poll of a migration', () => {
  it('stores the progress of a running task, if its log shows any', async () => {
    const [known, unknown] = [createOwner(), createOwner()];
    showTasks(unknown, { memoryPercent: undefined });
    for (const { request, poll } of [known, unknown]) {
      await request(MOVE);
      await poll(11);
    }
    expect(known.stored.status.migrations?.[0]).to.include({ progress: '50%' });
    expect(unknown.stored.status.migrations?.[0]).to.not.have.property('progress');
  });

  it("keeps the progress if a disk's job grows, and shows 100% only once the memory is copied", async () => {
    const owner = createOwner();
    owner.proxmox.course(101, ENDLESS);
    await owner.request(MOVE);
    const job = (sent: number, total: number) => ({
      memoryPercent: undefined,
      diskJobs: [{ id: 'mirror-scsi0', sentBytes: sent * TIB, totalBytes: total * TIB }],
    });
    const shown: (string | undefined)[] = [];
    for (const reading of [
      job(6.5, 10),
      job(7, 20),
      job(20, 20),
      { memoryPercent: 99 },
      { memoryPercent: 100 },
    ]) {
      showTasks(owner, reading);
      await owner.poll(1);
      shown.push(owner.stored.status.migrations?.[0]?.progress);
    }
    expect(shown).to.deep.equal(['60%', '60%', '90%', '90%', '100%']);
  });

  it('stores the progress of a single guest that HA moves', async () => {
    const owner = createOwner();
    changeGuest(owner.proxmox, 101, { haManaged: true });
    owner.proxmox.course(101, ENDLESS);
    showTasks(owner, { memoryPercent: 42 });
    await owner.request(MOVE);
    await owner.poll(60, 30);
    expect(owner.stored.status.migrations?.[0]).to.include({ state: 'Queued', progress: '40%' });
  });

  it('stores no progress for guests that HA moves together', async () => {
    const { proxmox, stored, request, poll } = createOwner();
    proxmox.together = [101, 102];
    for (const vmid of proxmox.together) {
      changeGuest(proxmox, vmid, { haManaged: true });
      proxmox.course(vmid, ENDLESS);
    }
    await request(GROUP);
    await poll(60, 30);
    expect(stored.status.migrations?.[0]).to.include({ state: 'Queued' }).and.not.have.property('progress');
  });

  for (const haManaged of [false, true]) {
    it(`records the downtime of a guest that HA ${haManaged ? 'manages' : 'does not manage'}`, async () => {
      const owner = createOwner();
      changeGuest(owner.proxmox, 101, { haManaged });
      showTasks(owner, { downtime: { milliseconds: 80 } });
      await owner.request(MOVE);
      expect(await owner.poll(40, 30)).to.deep.equal(['101 Succeeded']);
      expect(owner.stored.status.history?.[0]).to.include({ downtime: '80ms' });
    });
  }

  for (const [place, moves, watchedOn] of [
    ['is down on the target', true, 'pve2'],
    ['is still on the source', false, 'pve1'],
  ] as const) {
    it(`has a guest watched on ${watchedOn} after a failure, if it ${place}`, async () => {
      const { proxmox, stored, request, poll } = createOwner();
      proxmox.course(101, { exitStatus: 'migration problems', moves });
      await request(MOVE);
      changeGuest(proxmox, 101, { status: moves ? 'stopped' : 'running' });
      expect(await poll(21, 300)).to.deep.equal(['101 Failed']);
      expect((stored.watch.watchedGuests ?? []).map(({ node }) => node)).to.deep.equal([watchedOn]);
    });
  }

  it("records a failed task's exit status", async () => {
    const { proxmox, stored, request, poll } = createOwner();
    proxmox.course(101, { exitStatus: 'migration aborted' });
    await request(MOVE);
    await poll(21);
    expect(stored.status.history?.[0]).to.include({ outcome: 'Failed', message: 'migration aborted.' });
  });

  it('forgets a migration that a user has removed from the status', async () => {
    const { context, request, poll } = createOwner();
    const entry = await request(MOVE);
    entryScratch(context.scratch, 'removed');
    await poll(1);
    expect([...context.scratch.entries.keys()]).to.deep.equal([entry?.id]);
  });

  it("does not take a user's task for that of a lost request, even if it has the same target", async () => {
    const { proxmox, request, poll } = createOwner();
    proxmox.nextStart(101, { kind: 'LostBefore' });
    await request(MOVE);
    proxmox.startForeign(101, 'pve2');
    expect(await poll(1)).to.deep.equal(['101 Superseded']);
  });
});

describe('a migration whose task cannot be read', () => {
  async function running(): Promise<Owner> {
    const owner = createOwner();
    owner.proxmox.course(201, ENDLESS);
    await owner.request(planned('201 pve2 pve3'));
    return owner;
  }

  function loseSource({ proxmox }: Owner): void {
    proxmox.unreachable.add('pve2');
    proxmox.offline.add('pve2');
  }

  it('is given up five minutes after its source has gone offline, however long an earlier outage took', async () => {
    const owner = await running();
    owner.proxmox.fail('readTask', 'NodeUnreachable', 2);
    await owner.poll(0, 200, 1);
    loseSource(owner);
    expect(await owner.poll(1, 299)).to.deep.equal([]);
    expect(await owner.poll(1)).to.deep.equal(['201 Unknown']);
  });

  it('is not given up without quorum, and is checked again once a minute', async () => {
    const owner = await running();
    loseSource(owner);
    owner.proxmox.quorate = false;
    expect(await owner.poll(0, 300, 59, 1)).to.deep.equal([]);
    expect(owner.proxmox.calls.filter((call) => call === 'readInventory')).to.have.lengthOf(2);
  });

  it('is not given up while its guest is on the source', async () => {
    const { proxmox, poll } = await running();
    proxmox.fail('readTask', 'NodeUnreachable', 2);
    expect(await poll(0, 300)).to.deep.equal([]);
  });

  it('reports rejected credentials while it looks for the guest', async () => {
    const { proxmox, poll } = await running();
    proxmox.fail('readTask', 'NodeUnreachable', 2);
    proxmox.fail('readGuest', 'Unauthorized');
    expect(await poll(0, 300).catch((error) => error)).to.include({ code: 'Unauthorized' });
  });
});

describe('the migration of a group', () => {
  it("has no outcome yet if its task has failed, because HA may still move the group's guests", async () => {
    const { proxmox, request, poll } = createOwner();
    proxmox.course(101, { exitStatus: 'migration aborted', milliseconds: 1_000 });
    await request(GROUP);
    expect(await poll(2)).to.deep.equal([]);
  });

  for (const [situation, node, outcomes] of [
    ['is NotStarted if its request was lost and no guest has moved', 'pve1', ['101 NotStarted']],
    ['has no outcome yet if its request was lost and only the first guest has arrived', 'pve2', []],
  ] as const) {
    it(situation, async () => {
      const { proxmox, request, poll } = createOwner();
      proxmox.nextStart(101, { kind: 'LostBefore' });
      await request(GROUP);
      changeGuest(proxmox, 101, { node });
      expect(await poll(0, 121)).to.deep.equal(outcomes);
    });
  }
});

describe('a migration by HA that leaves no task', () => {
  /** Returns a function that puts a guest on a node in an HA state, and then polls. */
  async function handedToHa(migration: typeof MOVE) {
    const { proxmox, request, poll } = createOwner();
    changeGuest(proxmox, 101, { haManaged: true });
    changeGuest(proxmox, 102, { haManaged: true });
    proxmox.haCourse(101, 'Drops');
    await request(migration);
    return (vmid: number, node: string, haState: string, ...delays: readonly number[]) => {
      changeGuest(proxmox, vmid, { node, haState });
      return poll(...delays);
    };
  }

  it('fails as soon as its only guest has returned from the target', async () => {
    const put = await handedToHa(MOVE);
    await put(101, 'pve2', 'started', 2);
    await put(101, 'pve1', 'migrate', 2);
    expect(await put(101, 'pve1', 'started', 2)).to.deep.equal(['101 Failed']);
  });

  it("counts a companion's time on the target from its last arrival", async () => {
    const put = await handedToHa(GROUP);
    await put(101, 'pve2', 'started');
    await put(102, 'pve2', 'started', 2);
    await put(102, 'pve1', 'migrate', 10);
    expect(await put(102, 'pve2', 'started', 10, 24)).to.deep.equal([]);
    expect(await put(102, 'pve2', 'started', 1)).to.deep.equal(['101 Succeeded']);
  });

  it('gives HA three minutes to reunite a group, from when HA has become idle', async () => {
    const put = await handedToHa(GROUP);
    await put(101, 'pve2', 'started');
    await put(102, 'pve1', 'migrate', 2, 200);
    expect(await put(102, 'pve1', 'started', 2, 179)).to.deep.equal([]);
    expect(await put(102, 'pve1', 'started', 1)).to.deep.equal(['101 Failed']);
  });
});
