import { expect } from 'chai';
import { editDistance, similarName } from '../../../../src/lib/text/similar-name.ts';

describe('a name that was probably meant', () => {
  for (const [wanted, name] of [
    ['PVE1', 'pve1'],
    ['pve01', 'pve1'],
    ['pve-1', 'pve1'],
    ['pve1.example', 'pve1'],
    ['pvr1', 'pve1'],
    ['pev1', 'pve1'],
    ['pvve1', 'pve1'],
    ['SW-HCA-1', 'SW-HCA-01'],
    ['databse', 'database'],
  ] as const) {
    it(`is ${name} for ${wanted}`, () => {
      expect(similarName(wanted, ['other', name])).to.equal(name);
    });
  }

  for (const [wanted, name] of [
    ['pve4', 'pve3'],
    ['pve1', 'pve11'],
    ['pve1', 'pbs1'],
    ['db', 'dc'],
    ['firefly', 'pve1'],
    ['', 'pve1'],
  ] as const) {
    it(`is not ${name} for ${wanted || 'nothing'}`, () => {
      expect(similarName(wanted, [name])).to.equal(undefined);
    });
  }

  it('is each name within one edit, and no other, among all short words of two letters', () => {
    const wordsOf = (length: number) =>
      Array.from({ length: 2 ** length }, (_, at) =>
        at.toString(2).padStart(length, '0').replaceAll('0', 'a').replaceAll('1', 'b'),
      );
    const words = [4, 5, 6].flatMap(wordsOf);
    for (const wanted of words)
      expect(words.filter((name) => similarName(wanted, [name]))).to.deep.equal(
        words.filter((name) => editDistance(wanted, name) <= 1),
      );
  });
});
