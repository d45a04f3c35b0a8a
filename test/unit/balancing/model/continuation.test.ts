import { expect } from 'chai';
import { continuesAfter } from '../../../../src/balancing/model/continuation.ts';
import { isUrgentPlan } from '../../../../src/balancing/model/urgency.ts';

const ACTS = { acts: true, isInCooldown: false };
const WAITS = { acts: false, isInCooldown: false };

describe('a run that evens out the load', () => {
  const part = { result: { kind: 'Imbalanced' }, evensOut: 'InPart' } as const;
  const whole = { result: { kind: 'Imbalanced' }, evensOut: 'Wholly' } as const;
  const none = { result: { kind: 'Imbalanced' }, evensOut: 'No' } as const;

  it('continues after the first plan that goes a part of the way, once that is executed', () => {
    expect(continuesAfter(part, false, ACTS)).to.equal(true);
    expect(continuesAfter(part, false, WAITS)).to.equal(false);
    expect(continuesAfter(none, false, ACTS)).to.equal(false);
  });

  it('continues while there are plans for it, even if they have to wait', () => {
    expect(continuesAfter(part, true, WAITS)).to.equal(true);
    expect(continuesAfter(whole, true, WAITS)).to.equal(true);
    expect(continuesAfter({ ...part, result: { kind: 'Balanced' } }, true, ACTS)).to.equal(true);
  });

  it('ends with a plan that goes the whole way', () => {
    expect(continuesAfter(whole, true, ACTS)).to.equal(false);
    expect(continuesAfter(whole, false, ACTS)).to.equal(false);
  });

  it('ends when nothing is left to do, but not because of cooldowns or missing data', () => {
    expect(continuesAfter({ ...none, result: { kind: 'Balanced' } }, true, WAITS)).to.equal(false);
    expect(continuesAfter(none, true, { acts: false, isInCooldown: true })).to.equal(true);
    expect(
      continuesAfter({ ...none, result: { kind: 'Undecided', reason: 'No stats' } }, true, WAITS),
    ).to.equal(true);
  });
});

describe('a plan', () => {
  const full = { name: 'pve1', resource: 'memory', usedShare: 0.95, relieveAbove: 0.92 } as const;

  it('is necessary if it does more than to even out the load', () => {
    expect(
      isUrgentPlan({ strategy: 'Optimize', migrations: [], fullNodes: [], unmet: { before: 1, after: 1 } }),
    ).to.equal(false);
    expect(
      isUrgentPlan({ strategy: 'Optimize', migrations: [], fullNodes: [], unmet: { before: 1, after: 0 } }),
    ).to.equal(true);
    expect(
      isUrgentPlan({
        strategy: 'Optimize',
        migrations: [],
        fullNodes: [full],
        unmet: { before: 0, after: 0 },
      }),
    ).to.equal(true);
  });
});
