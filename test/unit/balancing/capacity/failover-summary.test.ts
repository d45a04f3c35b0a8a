import { expect } from 'chai';
import { describeProblem } from '../../../../src/balancing/capacity/failover-summary.ts';

describe('the description of a failover problem', () => {
  const loss = { name: 'pve1', nodes: ['pve1'] };
  const problem = { answer: 'Unknown', message: '1 guest may have no place to restart' } as const;

  it('advises more memory if the search has found no answer', () => {
    expect(describeProblem(loss, { ...problem, cause: 'Search' })).to.match(
      /could not try every placement\. To be safe, free or add memory on the other nodes\.$/,
    );
  });

  it('does not advise more memory if data is missing', () => {
    expect(describeProblem(loss, { ...problem, cause: 'Data' })).to.equal(
      'If pve1 is lost, 1 guest may have no place to restart.',
    );
  });
});
