import { expect } from 'chai';
import { unrecordedPeriodMs } from '../../../../src/policy/evaluation/schedule.ts';
import type { Policy } from '../../../../src/policy/policy.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';

const NOW = Date.parse('2026-01-05T12:00:00Z');
const hoursWith = (status: Policy['status']) =>
  unrecordedPeriodMs({ spec: policySpec({ interval: '1h' }), status } as Policy, NOW) / 3_600_000;

describe('the period in which a policy may have missed migrations', () => {
  it('begins an interval before its last evaluation', () => {
    expect(hoursWith({ lastEvaluationTime: '2026-01-05T09:00:00Z' })).to.be.within(4, 4.25);
  });

  it('covers more than a day before its first evaluation', () => {
    expect(hoursWith({})).to.be.above(24);
  });
});
