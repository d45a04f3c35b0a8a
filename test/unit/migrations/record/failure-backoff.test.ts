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
      vmid: 100 + index,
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
  it('starts at the third failure in a row and doubles with each further one, up to twelve hours', () => {
    expect(pauseMinutes('Failed', 'Failed')).to.equal(undefined);
    expect(pauseMinutes('Failed', 'Refused', 'Unknown')).to.equal(10);
    expect(pauseMinutes('Failed', 'Failed', 'Failed', 'Failed')).to.equal(20);
    expect(pauseMinutes(...Array<OutcomeName>(20).fill('Failed'))).to.equal(720);
  });

  it('does not start if all failures have the same target, because that target is avoided instead', () => {
    const failed = history('Failed', 'Failed', 'Failed', 'Failed').history;
    const ofOneTarget = { history: failed.map((entry) => ({ ...entry, target: 'pve2' })) };
    expect(failureBackoff(ofOneTarget, NOW)).to.equal(undefined);
  });

  it('lasts if only the oldest of four failures has another target', () => {
    const failed = history('Failed', 'Failed', 'Failed', 'Failed').history;
    const mixed = failed.map((entry, at) => ({ ...entry, target: at < 3 ? 'pve2' : 'pve3' }));
    expect(failureBackoff({ history: mixed }, NOW)).to.include({ failures: 4 });
  });

  it('does not start if all failures have the same guest, because that guest has its own backoff', () => {
    const failed = history('Failed', 'Failed', 'Failed', 'Failed').history;
    const ofOneGuest = { history: failed.map((entry) => ({ ...entry, vmid: 100 })) };
    expect(failureBackoff(ofOneGuest, NOW)).to.equal(undefined);
  });

  it('ends with a success, and ignores the outcomes Superseded and NotStarted', () => {
    expect(pauseMinutes('Succeeded', 'Failed', 'Failed', 'Failed')).to.equal(undefined);
    expect(pauseMinutes('Failed', 'Superseded', 'Failed', 'NotStarted')).to.equal(undefined);
    expect(pauseMinutes('NotStarted', 'Failed', 'Failed', 'Failed')).to.equal(10);
  });

  /** Builds a history from entries such as `pve1 Failed 2`, newest first. The number is the age in hours. */
  function failuresIn(...entries: readonly string[]): number | undefined {
    const parts = entries.map((entry) => entry.split(' '));
    const ended = history(...parts.map(([, outcome]) => outcome as OutcomeName)).history.map((entry, at) => {
      const [source = '', , hours = 0] = parts[at] ?? [];
      const endTime = new Date(NOW - Number(hours) * 3_600_000).toISOString();
      return { ...entry, source, endTime };
    });
    return failureBackoff({ history: ended }, NOW)?.failures;
  }
  const THREE = ['pve1 Failed', 'pve1 Failed', 'pve1 Failed'];

  it('outlasts a success from another source, and counts the failures on both sides of it', () => {
    expect(failuresIn('pve4 Succeeded', ...THREE)).to.equal(3);
    expect(failuresIn('pve1 Failed', 'pve4 Succeeded', ...THREE)).to.equal(4);
  });

  it('does not count failures whose own source has worked since', () => {
    expect(failuresIn('pve4 Failed', 'pve1 Succeeded', ...THREE)).to.equal(undefined);
  });

  it('does not start at the first failure of a source that has worked since the failures of another', () => {
    expect(failuresIn('pve4 Failed', 'pve4 Succeeded', ...THREE)).to.equal(undefined);
  });

  it('counts the failures of earlier nights, but not those of last week', () => {
    const lastWeek = THREE.map((entry) => `${entry} 168`);
    expect(failuresIn('pve1 Failed', 'pve1 Failed 25', 'pve1 Failed 50', ...lastWeek)).to.equal(3);
    expect(failuresIn('pve1 Failed', ...lastWeek)).to.equal(undefined);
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
