import { expect } from 'chai';
import { describeWait, untilEvent, untilTime, type Wait } from '../../../src/api/wait.ts';
import { asStalled } from '../../../src/maintenance/state/stall.ts';

describe('a wait', () => {
  const busy = { reason: 'HaBusy', cause: 'HA is busy.' } as const;
  const until = untilEvent('That passes.');

  it('is printed with its cause first, and its figures last', () => {
    const end = untilTime(Date.parse('2026-01-01T03:00:00Z'), (time) => `It ends at ${time}.`);
    expect(describeWait({ details: '3 are left.', advice: 'Retry.', until: end, ...busy })).to.equal(
      'HA is busy. It ends at 2026-01-01T03:00:00Z. Retry. 3 are left.',
    );
  });

  for (const reason of ['NodeBusy', 'Migrating'] as const)
    it(`names the cost of stopping a task when ${reason} stalls`, () => {
      expect(asStalled({ ...busy, reason, until }).advice).to.include('a container down');
    });

  it('compiles only with a way out, and gains advice when it stalls', () => {
    // @ts-expect-error A wait needs an end or advice.
    busy satisfies Wait;
    // @ts-expect-error A stall needs advice.
    ({ ...busy, until, stalled: true }) satisfies Wait;
    expect(describeWait(asStalled({ ...busy, until }))).to.include('`ha-manager status`');
  });
});
