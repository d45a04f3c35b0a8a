import { expect } from 'chai';
import { formatBytes, parseBytes, roundUpBytes } from '../../../src/lib/bytes.ts';

describe('roundUpBytes', () => {
  for (const [given, stepBytes, printed] of [
    ['1.21Gi', 1, '1.3Gi'],
    ['2Gi', 1, '2Gi'],
    ['1.01Ti', 1, '1.1Ti'],
    ['700Mi', 2 ** 30 / 10, '716.8Mi'],
  ] as const) {
    it(`rounds ${given} to exactly ${printed}`, () => {
      const bytes = roundUpBytes(parseBytes(given) ?? 0, stepBytes);

      expect([formatBytes(bytes), bytes]).to.deep.equal([printed, parseBytes(printed)]);
    });
  }
});

describe('parseBytes', () => {
  for (const [quantity, bytes] of [
    ['1.5Gi', 1_610_612_736],
    ['16G', 16_000_000_000],
    ['16384Mi', 17_179_869_184],
    ['2k', 2000],
    ['12E6', 12_000_000],
    ['1181116006400m', 1_181_116_006],
    ['16GB', undefined],
    ['Gi', undefined],
  ] as const) {
    it(`reads ${quantity} as ${bytes}`, () => {
      expect(parseBytes(quantity)).to.equal(bytes);
    });
  }
});
