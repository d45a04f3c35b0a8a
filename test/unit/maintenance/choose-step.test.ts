import { expect } from 'chai';
import { nextMaintenanceStep, type Observations } from '../../../src/maintenance/choose-step.ts';
import { gatedMaintenance } from '../../support/maintenance/gated-maintenance.ts';
import { inventoryAt } from '../../support/policies/watch-entries.ts';

describe('nextMaintenanceStep with spec.gates', () => {
  const AFTER = { gate: { name: 'AfterReboot' }, node: { state: 'Returning' } } as const;
  const PASSED = { gate: { state: 'Passed' } } as const;
  const PASSED_BOTH = { ...AFTER, gate: { name: 'AfterReboot', state: 'Passed' } } as const;
  const DROPPED = { spec: { nodes: ['pve2'] } };
  const GUESTS = { status: { turn: { node: 'pve1', guests: [{ vmid: 101 }] } } };
  for (const [title, situation, kind, turn] of [
    ['at BeforeReboot', {}, 'FollowGate'],
    ['at BeforeReboot if the node has left spec.nodes', DROPPED, 'ContinueNode'],
    ['after BeforeReboot', PASSED, 'ContinueNode'],
    ['after the reboot', { ...AFTER, ...PASSED }, 'ReachGate'],
    [
      'if tied guests return to a node that has not rebooted',
      { ...AFTER, ...PASSED, status: { turn: { node: 'pve1' } } },
      'ReturnGuests',
    ],
    ['at AfterReboot, even if the node has left spec.nodes', { ...AFTER, ...DROPPED }, 'FollowGate'],
    ['after both gates', PASSED_BOTH, 'ReturnGuests'],
    ['if the node shuts down as it passes BeforeReboot', { pass: 'g1' }, 'FollowGate', 'ShuttingDown'],
    ['if the node shuts down after BeforeReboot', PASSED, 'AwaitBoot', 'ShuttingDown'],
    ['if the node shuts down while it waits at AfterReboot', AFTER, 'FollowGate', 'ShuttingDown'],
    [
      'if the node shuts down as it passes AfterReboot',
      { ...AFTER, pass: 'g1' },
      'AwaitBoot',
      'ShuttingDown',
    ],
    ['if a drained node with guests is unreadable', { ...PASSED, ...GUESTS }, 'ContinueNode', 'Unreadable'],
    [
      'if a rebooted node with guests is unreadable',
      { ...PASSED_BOTH, ...GUESTS },
      'AwaitBoot',
      'Unreadable',
    ],
    ['if a rebooted node without guests is unreadable', PASSED_BOTH, 'ReturnGuests', 'Unreadable'],
  ] as const)
    it(`is ${kind} ${title}`, () => {
      const { maintenance, node } = gatedMaintenance(situation);
      const observations: Observations = {
        notReady: undefined,
        migrations: 'None',
        inventory: inventoryAt(0, { pve1: 1_000 }),
        release: { failure: undefined },
        ...(turn && {
          turn: { kind: turn, node, why: { reason: 'Maintaining', cause: 'Down.', advice: 'Look.' } },
        }),
      };
      expect(nextMaintenanceStep(maintenance, observations).kind).to.equal(kind);
    });
});
