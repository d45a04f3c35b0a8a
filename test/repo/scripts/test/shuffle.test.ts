// @extended: It is slow.
import { expect } from 'chai';
import { runSampleSuite } from '../../../support/source/sample-suite.ts';

const SAMPLE = `
const declare = (names) => [...names].forEach((name) => it(name, () => console.log('ran ' + name)));
describe('independent', () => declare('abcdef'));
describe('story', () => {
  before(() => {});
  declare('123456');
});`;

describe('a run with a shuffle seed', () => {
  it('has the order of that seed, except inside a describe with a before hook', async () => {
    const order = await runSampleSuite(SAMPLE, { shuffleSeed: '1' });
    expect(order).to.have.members([...'abcdef123456']);
    expect(order.join('')).to.include('123456').and.not.include('abcdef');
    expect(await runSampleSuite(SAMPLE, { shuffleSeed: '1' })).to.deep.equal(order);
  });
});
