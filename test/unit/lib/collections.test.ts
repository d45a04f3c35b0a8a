import { expect } from 'chai';
import {
  ascending,
  descending,
  getOrCreate,
  indexBy,
  maxBy,
  minBy,
  partition,
  sum,
  sumBy,
  unique,
} from '../../../src/lib/collections.ts';

describe('the collection helpers', () => {
  const words = ['bb', 'a', 'cc', 'd'];
  const lengthOf = (word: string) => word.length;

  it('add up any iterable, and an empty one to zero', () => {
    expect([sum(Float64Array.of(1, 2)), sumBy(new Set(words), lengthOf), sum([])]).to.deep.equal([3, 6, 0]);
  });

  it('choose the first of equal items as the maximum or minimum, and nothing from an empty list', () => {
    expect([maxBy(words, lengthOf), minBy(words, lengthOf)]).to.deep.equal(['bb', 'a']);
    expect(maxBy(words, () => -Infinity)).to.equal('bb');
    expect(maxBy([], lengthOf)).to.equal(undefined);
  });

  it('keep the order of equal items when they sort, split or deduplicate', () => {
    expect(words.toSorted(ascending(lengthOf))).to.deep.equal(['a', 'd', 'bb', 'cc']);
    expect(words.toSorted(descending(lengthOf))).to.deep.equal(['bb', 'cc', 'a', 'd']);
    expect(partition(words, (word) => word.length === 1)).to.deep.equal([
      ['a', 'd'],
      ['bb', 'cc'],
    ]);
    expect(unique([2, 1, 2])).to.deep.equal([2, 1]);
  });

  it('create the value of a key only once, even if it is falsy', () => {
    const known = new Map<string, number>();
    expect([getOrCreate(known, 'a', () => 0), getOrCreate(known, 'a', () => 1)]).to.deep.equal([0, 0]);
  });

  it('index the last of several items with one key', () => {
    expect(Object.fromEntries(indexBy(words, lengthOf))).to.deep.equal({ 1: 'd', 2: 'cc' });
  });
});
