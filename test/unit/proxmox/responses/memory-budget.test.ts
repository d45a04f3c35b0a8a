import { expect } from 'chai';
import { isOperatorError } from '../../../../src/lib/errors.ts';
import { createJsonMeter } from '../../../../src/proxmox/client/json-meter.ts';
import {
  createMemoryBudget,
  MAX_CLUSTER_BYTES,
  type MemoryAccount,
} from '../../../../src/proxmox/responses/memory-budget.ts';

/** The code of the error, or `taken`. */
function take(account: MemoryAccount, bytes: number): string {
  try {
    account.charge(bytes);
    return 'taken';
  } catch (error) {
    return isOperatorError(error) ? error.code : String(error);
  }
}

describe('the memory for responses', () => {
  it('gives one tenant no more than is left for the others, however many clusters it has', () => {
    const memory = createMemoryBudget(1_000);
    const hostile = Array.from({ length: 10 }, () => memory.open('hostile', 400));
    expect(hostile.map((account) => take(account, 250))).to.deep.equal([
      'taken',
      'taken',
      ...Array(8).fill('MemoryShort'),
    ]);
    expect(take(memory.open('other', 400), 250)).to.equal('taken');
  });

  it("reclaims a closed account's memory, and grants none to its remaining readers", () => {
    const memory = createMemoryBudget(1_000);
    const first = memory.open('a', 500);
    expect(take(first, 500)).to.equal('taken');
    expect(take(memory.open('b', 500), 500)).to.equal('MemoryShort');
    first.close();
    first.close();
    expect(take(first, 1)).to.equal('MemoryShort');
    expect(take(memory.open('b', 500), 500)).to.equal('taken');
  });

  it('distinguishes an oversized response from a temporary shortage', () => {
    const memory = createMemoryBudget(1_000);
    expect(take(memory.open('a', 400), 401)).to.equal('UnexpectedAnswer');
    expect(take(memory.open('a', 4_000), 501)).to.equal('UnexpectedAnswer');
  });
});

describe('the estimate of what a JSON text takes', () => {
  const read = (...parts: readonly string[]) => {
    const meter = createJsonMeter();
    return parts.reduce((sum, part) => sum + meter.read(Buffer.from(part)), 0);
  };

  it('counts what is in strings as text and lists, wherever the text is cut', () => {
    const text = String.raw`["[{,\"[{,\\",{"a]":"b"}]`;
    const whole = read(text);
    expect(whole).to.equal(text.length + 64 + 2 * 40 + 32 + 200 + 200);
    for (let cut = 0; cut <= text.length; cut += 1) {
      expect(read(text.slice(0, cut), text.slice(cut)), `cut at ${cut}`).to.equal(whole);
    }
  });

  it('is enough for a table of many keys, for lists in strings, and for wide characters', () => {
    const table = JSON.stringify(
      Object.fromEntries(Array.from({ length: 10_000 }, (_, key) => [`k${key}`, 0])),
    );
    expect(read(table) / 10_000).to.be.greaterThan(80);
    expect(read('"a1;a2"') - read('"a1"')).to.be.at.least(40);
    expect(read(`"${'a'.repeat(1_000)}`, '日"')).to.be.greaterThan(2_000);
  });

  it('is high if the parser would take long, because it has to learn new sequences of keys', () => {
    const objects = (keysOf: (object: number) => readonly string[]) =>
      Array.from({ length: 100 }, (_, object) =>
        JSON.stringify(Object.fromEntries(keysOf(object).map((key) => [key, 0]))),
      ).join();
    const keys = Array.from({ length: 60 }, (_, key) => `k${key + 100}`);
    const known = read(objects(() => keys));
    const turned = read(objects((object) => [...keys.slice(object % 60), ...keys.slice(0, object % 60)]));
    const different = read(objects((object) => keys.map((key) => `${key}-${object + 100}`)));
    expect(turned - known).to.be.greaterThan(59 * 30 * 200);
    expect(different - known).to.be.greaterThan(99 * 60 * 200);
  });

  it('is as high for keys that were chosen to look alike', () => {
    // Thue–Morse strings collide under a polynomial hash, whatever its multiplier.
    let pair: readonly [string, string] = ['0', '1'];
    for (let round = 0; round < 7; round += 1) pair = [pair[0] + pair[1], pair[1] + pair[0]];
    const keyOf = (object: number) =>
      Array.from({ length: 7 }, (_, bit) => pair[(object >> bit) & 1 ? 1 : 0]).join('');
    const objects = Array.from({ length: 100 }, (_, object) => `{"${keyOf(object)}":0}`);
    const alike = objects.map(() => objects[0]);
    expect(read(objects.join()) - read(alike.join())).to.equal(99 * 200);
  });

  it('leaves room for 10,000 guests whose keys come in any order, as Perl writes them @extended', () => {
    const keys = Array.from({ length: 22 }, (_, key) => `key${key}`);
    // Perl's order depends on 64 random numbers and on a few neighbours that change places.
    const turn = (guest: number) => {
      const at = guest % 22;
      const order = [...keys.slice(at), ...keys.slice(0, at)];
      return guest % 3 === 0 ? order.toReversed() : order;
    };
    const guests = Array.from({ length: 10_000 }, (_, guest) =>
      JSON.stringify(Object.fromEntries(turn(guest).map((key) => [key, 1_000_000 + guest]))),
    );
    expect(read(guests.join())).to.be.lessThan(MAX_CLUSTER_BYTES / 2);
  });
});
