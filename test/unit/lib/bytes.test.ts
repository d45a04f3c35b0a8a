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
