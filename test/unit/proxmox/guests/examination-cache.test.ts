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
  const updateAtMinute = (minute: number, changes: Partial<Cluster> = {}) =>
    cache.update(cluster({ nodes: NODES, guests: [VM], ha: apartFrom('pve2'), ...changes }), minute * MINUTE);
  async function evaluateAtMinute(minute: number, changes?: Partial<Cluster>) {
    updateAtMinute(minute, changes);
    await cache.refresh();
    return { totalReads: proxmox.reads, cachedGuests: cache.examinations().size };
  }
  return { proxmox, cache, errors, updateAtMinute, evaluateAtMinute };
}

describe('the cache of examinations', () => {
  it('reads 100 guests at first, and then one a second', async () => {
    const { proxmox, cache, evaluateAtMinute } = lab();
    const guests = Array.from({ length: 200 }, (_, at) => guest(100 + at, 'pve1'));
    await evaluateAtMinute(0, { guests });
    expect(await evaluateAtMinute(0, { guests })).to.deep.equal({ totalReads: 100, cachedGuests: 100 });
    cache.resume(MINUTE);
    await nextTurn();
    expect(proxmox.reads).to.equal(160);
    expect(await evaluateAtMinute(2, { guests })).to.deep.equal({ totalReads: 200, cachedGuests: 200 });
  });

  it('reads a guest again after an hour, and after the clock was set back', async () => {
    const { evaluateAtMinute } = lab();
    await evaluateAtMinute(0);
    expect(await evaluateAtMinute(59)).to.deep.equal({ totalReads: 1, cachedGuests: 1 });
    expect(await evaluateAtMinute(60)).to.deep.equal({ totalReads: 2, cachedGuests: 1 });
    expect(await evaluateAtMinute(10)).to.deep.equal({ totalReads: 3, cachedGuests: 1 });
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
      const { cache, updateAtMinute, evaluateAtMinute } = lab(openAccount);
      await evaluateAtMinute(0);
      updateAtMinute(1, changes);
      expect([cache.examinations().size, open()]).to.deep.equal([0, 0]);
    });
  }

  const REFUSAL = { node: 'pve2', reasons: ['it is too old'] };
  const OLD_QEMU = { kind: 'Machine', node: 'pve2', machine: '11.1', newest: '10.2' } as const;
  const withUpdated = (name: string) => ({
    nodes: NODES.map((each) =>
      each.name === name ? { ...each, stats: { ...each.stats, pveVersion: '9.3.1' } } : each,
    ),
  });
  for (const [title, findings, states, cachedGuests] of [
    ['forgets a refusal once its node is updated', { refusals: [REFUSAL] }, [withUpdated('pve2')], 0],
    ['forgets a refusal once its node is back', { refusals: [REFUSAL] }, [{ nodes: [node('pve1')] }, {}], 0],
    [
      'forgets that a QEMU is too old once its node is updated',
      { lacks: [OLD_QEMU] },
      [withUpdated('pve2')],
      0,
    ],
    ['keeps a refusal if another node is updated', { refusals: [REFUSAL] }, [withUpdated('pve1')], 1],
    [
      "keeps an HA rule's refusal if its node is updated",
      { refusals: [{ ...REFUSAL, isOnlyByHa: true }] },
      [withUpdated('pve2')],
      1,
    ],
    ['keeps a guest without a refusal if a node is updated', {}, [withUpdated('pve2')], 1],
  ] as const) {
    it(title, async () => {
      const { proxmox, cache, updateAtMinute, evaluateAtMinute } = lab();
      proxmox.examine = async () => examined(findings);
      await evaluateAtMinute(0);
      for (const state of states) updateAtMinute(1, state);
      expect(cache.examinations().size).to.equal(cachedGuests);
    });
  }

  it('discards a read that a migration has overtaken', async () => {
    const { cache, updateAtMinute, evaluateAtMinute } = lab();
    const reading = evaluateAtMinute(0);
    updateAtMinute(0, { guests: [guest(100, 'pve2')] });
    await reading;
    expect(cache.examinations().size).to.equal(0);
  });

  it('survives one failed read but not two, and backs off', async () => {
    const { proxmox, evaluateAtMinute } = lab();
    await evaluateAtMinute(0);
    proxmox.examine = async () => UNREAD;
    expect(await evaluateAtMinute(60)).to.deep.equal({ totalReads: 2, cachedGuests: 1 });
    expect(await evaluateAtMinute(61)).to.deep.equal({ totalReads: 3, cachedGuests: 0 });
    expect(await evaluateAtMinute(62)).to.deep.equal({ totalReads: 3, cachedGuests: 0 });
  });

  it('never serves a caller that needs the guest now, and believes its result', async () => {
    const { cache, evaluateAtMinute } = lab();
    await evaluateAtMinute(0);
    expect(await cache.readThrough(VM, async () => UNREAD)).to.equal(UNREAD);
    expect(cache.examinations().size).to.equal(0);
  });

  it('hands over the error of a background read, and does not reject', async () => {
    const { proxmox, errors, evaluateAtMinute } = lab();
    const bug = new TypeError('a bug');
    proxmox.examine = () => Promise.reject(bug);
    await evaluateAtMinute(0);
    expect(errors).to.deep.equal([bug]);
  });

  it('ends a batch if the cluster fails', async () => {
    const { proxmox, evaluateAtMinute } = lab();
    proxmox.examine = () => Promise.reject(new Error('unreachable'));
    expect(await evaluateAtMinute(0, { guests: [VM, guest(101, 'pve2')] })).to.deep.equal({
      totalReads: 1,
      cachedGuests: 0,
    });
  });

  it('keeps nothing beyond the memory of its tenant', async () => {
    const { evaluateAtMinute } = lab((bytes) => createMemoryBudget(10).open('tenant', bytes));
    expect(await evaluateAtMinute(0)).to.deep.equal({ totalReads: 1, cachedGuests: 0 });
  });
});
