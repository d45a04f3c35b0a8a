import { expect } from 'chai';
import type { Guest } from '../../../../src/balancing/model/cluster.ts';
import { OperatorError } from '../../../../src/lib/errors.ts';
import { createLoadStore } from '../../../../src/proxmox/loads/load-store.ts';
import { cluster, guest } from '../../../support/balancing/cluster-model.ts';

const MINUTE_MS = 60_000;
const START = Date.UTC(2026, 0, 5);
const { signal } = new AbortController();

/** `rowsOf` gives the response for a guest. Times are minutes after the start. */
function watch(count: number, rowsOf: (vmid: number) => unknown, ofOddGuests: Partial<Guest> = {}) {
  const guests = Array.from({ length: count }, (_, index) =>
    guest(100 + index, 'pve1', { cpuCount: 4 + index, ...(index % 2 === 1 && ofOddGuests) }),
  );
  const requests: number[] = [];
  let now = START;
  const memory = createLoadStore({
    async get(path) {
      if (path === '/cluster/tasks') return { data: [], proxmoxTime: now };
      const vmid = Number(path.split('/')[4]);
      requests.push(vmid);
      return { data: rowsOf(vmid), proxmoxTime: now };
    },
  });
  async function historyAt(minute: number, busyCpus = 1, isProbed = true) {
    now = START + minute * MINUTE_MS;
    const loading = guests.map((each) => ({ ...each, load: { busyCpus, memoryBytes: 0 } }));
    if (isProbed) await memory.observe({ nodes: new Map(), guests: loading }, now, signal);
    const { series, unread } = await memory.readCpuHistory(cluster({ guests }), now, signal);
    return { first: [...(series.get(100) ?? [])], unread: [...unread] };
  }
  return { historyAt, requests };
}

const row = (minute: number, cpu?: number) => ({
  time: START / 1_000 + minute * 60,
  ...(cpu && { cpu, maxcpu: 4 }),
});
const repeated = (count: number, value: number) => Array.from({ length: count }, () => value);

describe('the CPU history of guests', () => {
  it('places coarse and fine rows by their time, and keeps gaps unknown', async () => {
    const { historyAt } = watch(1, () => [row(-45), row(-15, 0.5), row(-7), row(-6, 1), row(-5, 0.5)]);

    expect((await historyAt(0)).first.slice(0, 10)).to.deep.equal([
      1,
      3,
      Number.NaN,
      ...repeated(6, 2),
      Number.NaN,
    ]);
  });

  it('is read once, the largest guests first, with a bounded number of requests', async () => {
    const { historyAt, requests } = watch(300, () => []);

    expect((await historyAt(0)).unread).to.have.lengthOf(192);
    expect(requests).to.have.lengthOf(64);
    for (const minute of [5, 10, 15, 20]) await historyAt(minute);
    expect(requests).to.deep.equal(Array.from({ length: 256 }, (_, index) => 399 - index));
  });

  const fail = () => {
    throw new OperatorError('Unreachable', 'The endpoint does not respond.');
  };
  for (const [title, respond] of [
    ['fails', fail],
    ['is malformed', () => [{ time: 'noon' }]],
  ] as const) {
    it(`is unreadable if the response ${title}, until the operator has watched for 40 minutes`, async () => {
      const { historyAt } = watch(2, (vmid) => (vmid === 101 ? respond() : []));

      expect((await historyAt(0)).unread).to.have.members([100, 101]);
      expect((await historyAt(35)).unread).to.deep.equal([101]);
      expect((await historyAt(40)).unread).to.deep.equal([]);
    });
  }

  it("takes the inventory's load if no probe is recent", async () => {
    const { historyAt } = watch(1, () => []);
    await historyAt(0, 4);

    expect((await historyAt(10, 0, false)).first.slice(0, 3)).to.deep.equal([2, Number.NaN, 4]);
  });

  it('is read from the other nodes while one node fails', async () => {
    const { historyAt, requests } = watch(6, (vmid) => (vmid % 2 === 1 ? fail() : []), { node: 'pve2' });

    expect((await historyAt(0)).unread).to.have.members([101, 103, 105]);
    expect(requests).to.deep.equal([105, 104, 102, 100]);
  });

  it('is neither requested nor awaited from an offline node', async () => {
    const { historyAt, requests } = watch(4, () => [], { node: 'pve2', status: 'unknown' });

    expect((await historyAt(0)).unread).to.deep.equal([]);
    expect(requests).to.deep.equal([102, 100]);
  });

  it('is read for all guests even if evaluations are an hour apart', async () => {
    const { historyAt } = watch(100, () => [row(-60), row(-30, 0.5)]);

    await historyAt(0);
    expect((await historyAt(60)).first).to.include(2);
  });

  it('forgets what is older than a day, and what lies in the future after the clock was set back', async () => {
    const { historyAt } = watch(1, () => []);
    const known = async (minute: number, cpus: number) =>
      (await historyAt(minute, cpus)).first.filter((value) => !Number.isNaN(value));

    await known(0, 1);
    expect(await known(60, 2)).to.deep.equal([2, 1]);
    expect(await known(30, 3)).to.deep.equal([3, 1]);
    expect(await known(1_445, 4)).to.deep.equal([4, 3]);
  });
});
