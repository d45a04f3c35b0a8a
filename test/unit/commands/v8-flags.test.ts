import { expect } from 'chai';
import { tuneV8ForOperator } from '../../../src/commands/v8-flags.ts';

describe("V8's Maglev compiler", () => {
  it('is off for a few clusters, and is switched on once for many', () => {
    const flags: string[] = [];
    const scaleTo = tuneV8ForOperator((flag) => flags.push(flag));
    const maglev = () => flags.filter((flag) => flag.endsWith('maglev'));
    scaleTo(15);
    expect(maglev()).to.deep.equal(['--no-maglev']);
    for (const clusters of [16, 200, 1]) scaleTo(clusters);
    expect(maglev()).to.deep.equal(['--no-maglev', '--maglev']);
  });
});
