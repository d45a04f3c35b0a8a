import { globSync, readFileSync } from 'node:fs';
import { expect } from 'chai';
import { EXTENDED_TAG, filesOfTier, type Tier } from '../../../../scripts/test/tiers.ts';
import { runSampleSuite } from '../../../support/source/sample-suite.ts';

const SAMPLE = `
describe('mixed', () => {
  it('quick', () => console.log('ran quick'));
  it('slow ${EXTENDED_TAG}', () => console.log('ran slow'));
});
describe('build ${EXTENDED_TAG}', () => {
  before(() => console.log('ran hook'));
  it('built', () => console.log('ran built'));
});`;

const runSample = (tier: Tier | undefined, ...mochaOptions: readonly string[]) =>
  runSampleSuite(SAMPLE, { tier, mochaOptions });

describe('the test tiers', () => {
  const all = globSync('test/**/*.test.ts');
  const core = filesOfTier(all, 'core');
  const importing = (module: string) =>
    all.filter((file) => new RegExp(`from '.*/support/${module}`).test(readFileSync(file, 'utf8')));

  it('run each test and its hooks in exactly one tier', async () => {
    expect(await runSample('core')).to.deep.equal(['quick']);
    expect(await runSample('extended')).to.deep.equal(['slow', 'hook', 'built']);
    expect(filesOfTier(all, 'extended')).to.have.members(all);
  });

  it('leave --grep usable, with or without a tier', async () => {
    expect(await runSample('extended', '--grep', 'mixed')).to.deep.equal(['slow']);
    expect(await runSample(undefined, '--grep', 'mixed')).to.deep.equal(['quick', 'slow']);
  });

  it('have the tag of a file on its first line, where it counts', () => {
    expect(core.filter((file) => /^\/\/ @extended/m.test(readFileSync(file, 'utf8')))).to.deep.equal([]);
  });

  it('keep the compatibility guard in `npm test`', () => {
    expect(importing('released/')).to.not.have.length(0);
    expect(core).to.include.members(importing('released/'));
  });

  it("keep the build of Argo CD's diff engine out of `npm test`", () => {
    expect(importing('third-party/argo-cd-diff')).to.not.have.length(0);
    expect(importing('third-party/argo-cd-diff').filter((file) => core.includes(file))).to.deep.equal([]);
  });
});
