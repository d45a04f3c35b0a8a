import { expect } from 'chai';
import type { BalancePolicyStatus } from '../../../../src/api/generated/balance-policy.ts';
import { liveDepartures, withDepartures } from '../../../../src/migrations/record/departures.ts';

const NOW = Date.UTC(2026, 0, 2);
const HOUR = 3_600_000;

function left(vmid: number, source: string, millisecondsAgo = 0) {
  return { vmid, source, millisecondsAgo };
}

describe('the entries that say which guest has left which node', () => {
  it('are kept for a day', () => {
    const status = withDepartures<BalancePolicyStatus>(
      {},
      [left(100, 'pve1', HOUR), left(101, 'pve1', 24 * HOUR)],
      NOW,
    );

    expect(status.departures).to.deep.equal([{ vmid: 100, node: 'pve1', time: '2026-01-01T23:00:00Z' }]);
    expect(liveDepartures(status, NOW + 22 * HOUR)).to.have.lengthOf(1);
    expect(liveDepartures(status, NOW + 23 * HOUR)).to.deep.equal([]);
  });

  it('stay unchanged if the same migration is seen again, and are updated by a later migration', () => {
    const first = withDepartures<BalancePolicyStatus>({}, [left(100, 'pve1', HOUR)], NOW);
    expect(withDepartures(first, [left(100, 'pve1', HOUR + 301_000)], NOW + 300_000)).to.equal(first);

    const again = withDepartures(first, [left(100, 'pve1'), left(100, 'pve2')], NOW);
    expect(again.departures?.map(({ node, time }) => `${node} ${time}`)).to.deep.equal([
      'pve1 2026-01-02T00:00:00Z',
      'pve2 2026-01-02T00:00:00Z',
    ]);
  });

  it('are limited to 64, and the oldest is dropped first', () => {
    const status = Array.from({ length: 65 }, (_, index) => index).reduce<BalancePolicyStatus>(
      (before, index) => withDepartures(before, [left(100 + index, 'pve1')], NOW),
      {},
    );

    expect(status.departures).to.have.lengthOf(64);
    expect(status.departures?.at(-1)?.vmid).to.equal(101);
  });
});
