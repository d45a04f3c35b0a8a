import { expect } from 'chai';
import { GATED_NODES } from '../../../src/api/resource.ts';
import { gateOutcome, hasPassExpired, withGateRetried } from '../../../src/maintenance/gates/gate-outcome.ts';
import { gatedMaintenance } from '../../support/maintenance/gated-maintenance.ts';
import { msAt, timeAt } from '../../support/policies/watch-entries.ts';

describe('gateOutcome', () => {
  for (const [title, situation, seconds, state] of [
    ['for two hours', {}, 7_200, 'Waiting'],
    ['after two hours', {}, 7_201, 'TimedOut'],
    ['after spec.timeouts.gate', { spec: { timeouts: { gate: '1m' } } }, 61, 'TimedOut'],
    ['with the answers to an earlier gate', { pass: 'g0', fail: 'g0' }, 1, 'Waiting'],
    ['with a pass that is read after the timeout', { pass: 'g1' }, 7_201, 'Passed'],
    ['with a failure that is read after the timeout', { fail: 'g1' }, 7_201, 'Failed'],
    ['with both answers', { pass: 'g1', fail: 'g1' }, 1, 'Failed'],
  ] as const)
    it(`is ${state} ${title}`, () => {
      const { maintenance, gate } = gatedMaintenance(situation);
      expect(gateOutcome(maintenance, gate, msAt(seconds))).to.equal(state);
    });
});

describe('withGateRetried', () => {
  for (const [title, gate, state] of [
    ['returns a node that failed at BeforeReboot to Drained', { state: 'Failed' }, 'Drained'],
    [
      'returns a node that timed out at AfterReboot to Returning',
      { name: 'AfterReboot', state: 'TimedOut' },
      'Returning',
    ],
    ['is undefined for a node that failed after its gate', { state: 'Passed' }, undefined],
  ] as const)
    it(title, () => {
      const { status } = gatedMaintenance({ gate, node: { state: 'Failed' } }).maintenance;
      expect(withGateRetried(status, msAt(60))).to.deep.equal(
        state && { nodes: [{ name: 'pve1', state, since: timeAt(60) }] },
      );
    });
});

describe('hasPassExpired', () => {
  const OF_COMMAND = { [GATED_NODES]: 'pve1' };
  for (const [title, state, annotations, seconds, expected] of [
    ["for a command's pass within twelve hours", 'Passed', OF_COMMAND, 43_200, false],
    ["for a command's older pass", 'Passed', OF_COMMAND, 43_201, true],
    ["for a manifest's pass", 'Passed', {}, 43_201, false],
    ['for a gate that still waits', 'Waiting', OF_COMMAND, 43_201, false],
  ] as const)
    it(`is ${expected} ${title}`, () => {
      const { maintenance } = gatedMaintenance({ gate: { state } });
      expect(
        hasPassExpired({ ...maintenance, metadata: { uid: 'u1', annotations } }, msAt(seconds)),
      ).to.equal(expected);
    });
});
