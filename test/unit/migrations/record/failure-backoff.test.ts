import { expect } from 'chai';
import type { HistoryEntry } from '../../../../src/api/generated/balance-policy.ts';
import { failureBackoff } from '../../../../src/migrations/record/failure-backoff.ts';
import type { OutcomeName } from '../../../../src/migrations/record/migration-record.ts';

const NOW = Date.UTC(2026, 6, 1);

/** Builds a history from outcomes, newest first. */
function history(...outcomes: OutcomeName[]): { readonly history: readonly HistoryEntry[] } {
  return {
    history: outcomes.map((outcome, index) => ({
      id: String(index),
      vmid: 100,
      type: 'qemu',
      name: 'web',
      source: 'pve1',
      target: `pve${2 + (index % 2)}`,
      outcome,
      endTime: '2026-07-01T00:00:00Z',
    })),
  };
}

function pauseMinutes(...outcomes: OutcomeName[]): number | undefined {
  const pause = failureBackoff(history(...outcomes), NOW);
  return pause && (pause.until - NOW) / 60_000;
}

describe('the backoff of a policy whose migrations fail', () => {
  it('starts at the third failure in a row and doubles with each further one, up to six hours', () => {
    expect(pauseMinutes('Failed', 'Failed')).to.equal(undefined);
    expect(pauseMinutes('Failed', 'Refused', 'Unknown')).to.equal(10);
    expect(pauseMinutes('Failed', 'Failed', 'Failed', 'Failed')).to.equal(20);
    expect(pauseMinutes(...Array<OutcomeName>(20).fill('Failed'))).to.equal(360);
  });

  it('does not start if all failures have the same target, because that target is avoided instead', () => {
    const failed = history('Failed', 'Failed', 'Failed', 'Failed').history;
    const ofOneTarget = { history: failed.map((entry) => ({ ...entry, target: 'pve2' })) };
    expect(failureBackoff(ofOneTarget, NOW)).to.equal(undefined);
  });

  it('ends with a success, and ignores the outcomes Superseded and NotStarted', () => {
    expect(pauseMinutes('Succeeded', 'Failed', 'Failed', 'Failed')).to.equal(undefined);
    expect(pauseMinutes('Failed', 'Superseded', 'Failed', 'NotStarted')).to.equal(undefined);
    expect(pauseMinutes('NotStarted', 'Failed', 'Failed', 'Failed')).to.equal(10);
  });

  it('is over once a retry has cleared the failing targets', () => {
    const failed = history('Failed', 'Failed', 'Failed');
    const failingTargets = [{ node: 'pve2', since: new Date(NOW).toISOString(), failures: 1 }];
    expect(failureBackoff({ ...failed, failingTargets }, NOW)).to.include({ failures: 3 });
    expect(failureBackoff({ ...failed, failingTargets: [] }, NOW)).to.equal(undefined);
  });

  it('is over once its time has passed, or if the history is empty', () => {
    const failed = history('Failed', 'Failed', 'Failed');
    expect(failureBackoff(failed, NOW + 599_999)).to.include({ failures: 3 });
    expect(failureBackoff(failed, NOW + 600_000)).to.equal(undefined);
    expect(failureBackoff({}, NOW)).to.equal(undefined);
  });
});
