import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import * as thresholds from '../../src/balancing/model/thresholds.ts';

describe('the list of thresholds', () => {
  it('is written in ascending order', () => {
    const text = readFileSync(new URL('../../src/balancing/model/thresholds.ts', import.meta.url), 'utf8');
    const written = Array.from(text.matchAll(/^export const \w+ = (.+);$/gm), ([, value]) => Number(value));
    expect(written).to.deep.equal(Object.values(thresholds).toSorted((left, right) => left - right));
  });
});
