import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect } from 'chai';
import type { Cluster } from '../../../../src/balancing/model/cluster.ts';
import type { GuestExamination } from '../../../../src/balancing/model/guest-examination.ts';
import { createExaminationCache } from '../../../../src/proxmox/guests/examination-cache.ts';
import { createMemoryBudget, type OpenAccount } from '../../../../src/proxmox/responses/memory-budget.ts';
import { cluster, examined, guest, NO_HA, node } from '../../../support/balancing/cluster-model.ts';
import { countAccounts } from '../../../support/proxmox-api/counted-accounts.ts';

const MINUTE = 60_000;
const NODES = [node('pve1'), node('pve2')];
const VM = guest(100, 'pve1');
const UNREAD = { kind: 'Unread', detail: 'it hangs' } as const;

function apartFrom(partnerNode: string): Cluster['ha'] {
  const rule = { kind: 'ResourceAffinity', name: 'apart', vmids: [100, 101], affinity: 'Negative' } as const;
  return { ...NO_HA, rules: [rule], services: [{ vmid: 101, node: partnerNode }] };
}

function lab(openAccount?: OpenAccount) {
  const proxmox = { reads: 0, examine: async (): Promise<GuestExamination> => examined() };
  const errors: unknown[] = [];
  const cache = createExaminationCache(
    () => {
      proxmox.reads += 1;
      return proxmox.examine();
    },
    openAccount,
    (error) => errors.push(error),
  );
  const update = (minute: number, changes: Partial<Cluster> = {}) =>
    cache.update(cluster({ nodes: NODES, guests: [VM], ha: apartFrom('pve2'), ...changes }), minute * MINUTE);
  /** Returns the number of reads so far and of cached guests. */
  async function evaluate(minute: number, changes?: Partial<Cluster>) {
    update(minute, changes);
    await cache.refresh();
    return [proxmox.reads, cache.examinations().size];
  }
  return { proxmox, cache, errors, update, evaluate };
}

describe('the cache of examinations', () => {
  it('reads 100 guests at first, and then one a second', async () => {
    const { proxmox, cache, evaluate } = lab();
    const guests = Array.from({ length: 200 }, (_, at) => guest(100 + at, 'pve1'));
    await evaluate(0, { guests });
    expect(await evaluate(0, { guests })).to.deep.equal([100, 100]);
    cache.resume(MINUTE);
    await nextTurn();
    expect(proxmox.reads).to.equal(160);
    expect(await evaluate(2, { guests })).to.deep.equal([200, 200]);
  });

  it('reads a guest again after an hour, and after the clock was set back', async () => {
    const { evaluate } = lab();
    await evaluate(0);
    expect(await evaluate(59)).to.deep.equal([1, 1]);
    expect(await evaluate(60)).to.deep.equal([2, 1]);
    expect(await evaluate(10)).to.deep.equal([3, 1]);
  });

  for (const [title, changes] of [
    ['it has moved', { guests: [guest(100, 'pve2')] }],
    ['it has restarted', { guests: [{ ...VM, uptimeSeconds: 1 }] }],
    ['it is gone', { guests: [] }],
    ['a node has joined', { nodes: [...NODES, node('pve3')] }],
    ['its partner in an HA rule has moved', { ha: apartFrom('pve1') }],
  ] as const) {
    it(`forgets a guest if ${title}`, async () => {
      const { openAccount, open } = countAccounts();
      const { cache, update, evaluate } = lab(openAccount);
      await evaluate(0);
      update(1, changes);
      expect([cache.examinations().size, open()]).to.deep.equal([0, 0]);
    });
  }

  it('discards a read that a migration has overtaken', async () => {
    const { cache, update, evaluate } = lab();
    const reading = evaluate(0);
    update(0, { guests: [guest(100, 'pve2')] });
    await reading;
    expect(cache.examinations().size).to.equal(0);
  });

  it('survives one failed read but not two, and backs off', async () => {
    const { proxmox, evaluate } = lab();
    await evaluate(0);
    proxmox.examine = async () => UNREAD;
    expect(await evaluate(60)).to.deep.equal([2, 1]);
    expect(await evaluate(61)).to.deep.equal([3, 0]);
    expect(await evaluate(62)).to.deep.equal([3, 0]);
  });

  it('never serves a caller that needs the guest now, and believes its result', async () => {
    const { cache, evaluate } = lab();
    await evaluate(0);
    expect(await cache.readThrough(VM, async () => UNREAD)).to.equal(UNREAD);
    expect(cache.examinations().size).to.equal(0);
  });

  it('hands over the error of a background read, and does not reject', async () => {
    const { proxmox, errors, evaluate } = lab();
    const bug = new TypeError('a bug');
    proxmox.examine = () => Promise.reject(bug);
    await evaluate(0);
    expect(errors).to.deep.equal([bug]);
  });

  it('ends a batch if the cluster fails', async () => {
    const { proxmox, evaluate } = lab();
    proxmox.examine = () => Promise.reject(new Error('unreachable'));
    expect(await evaluate(0, { guests: [VM, guest(101, 'pve2')] })).to.deep.equal([1, 0]);
  });

  it('keeps nothing beyond the memory of its tenant', async () => {
    const { evaluate } = lab((bytes) => createMemoryBudget(10).open('tenant', bytes));
    expect(await evaluate(0)).to.deep.equal([1, 0]);
  });
});
