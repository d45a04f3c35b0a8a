import { expect } from 'chai';
import { failedGate, isGateAhead, isPassing, waitingGate } from '../../../src/api/gates.ts';
import { gatedMaintenance } from '../../support/maintenance/gated-maintenance.ts';

describe('waitingGate', () => {
  for (const [title, situation, name] of [
    ['is BeforeReboot for a drained node', {}, 'BeforeReboot'],
    [
      'is AfterReboot for a returning node',
      { gate: { name: 'AfterReboot' }, node: { state: 'Returning' } },
      'AfterReboot',
    ],
    ['is none without status.gate', { status: { gate: undefined } }, undefined],
    ['is none after the gate is passed', { gate: { state: 'Passed' } }, undefined],
    ['is none after the gate has left spec.gates', { spec: { gates: ['AfterReboot'] } }, undefined],
    ['is none while the node is draining again', { node: { state: 'Draining' } }, undefined],
    ['is none if only another node is drained', { node: { name: 'pve2' } }, undefined],
  ] as const)
    it(title, () => expect(waitingGate(gatedMaintenance(situation).maintenance)?.name).to.equal(name));
});

describe('isPassing', () => {
  for (const [title, situation, expected] of [
    ['without an answer', {}, false],
    ['with a pass for this gate', { pass: 'g1' }, true],
    ['with a pass for an earlier gate', { pass: 'g0' }, false],
    ['with both answers for this gate', { pass: 'g1', fail: 'g1' }, false],
    ['with a pass, after an earlier gate has failed', { pass: 'g1', fail: 'g0' }, true],
  ] as const)
    it(`is ${expected} ${title}`, () => {
      const { maintenance, gate } = gatedMaintenance(situation);
      expect(isPassing(maintenance, gate)).to.equal(expected);
    });
});

describe('failedGate', () => {
  for (const [title, state, node, id] of [
    ['is the gate at which the node has failed', 'Failed', { state: 'Failed' }, 'g1'],
    ['is the gate at which the node has timed out', 'TimedOut', { state: 'Failed' }, 'g1'],
    ['is none if the node has failed after passing', 'Passed', { state: 'Failed' }, undefined],
    ['is none after a retry', 'Failed', {}, undefined],
    ['is none if only another node has failed', 'Failed', { name: 'pve2', state: 'Failed' }, undefined],
  ] as const)
    it(title, () =>
      expect(failedGate(gatedMaintenance({ gate: { state }, node }).maintenance.status)?.id).to.equal(id),
    );
});

describe('isGateAhead for BeforeReboot of pve1', () => {
  for (const [title, situation, expected] of [
    ['before any gate', { status: { gate: undefined } }, true],
    ['while pve1 waits there', {}, true],
    ['after pve1 has passed', { gate: { state: 'Passed' } }, false],
    ['after pve2 has passed', { gate: { state: 'Passed', node: 'pve2' } }, true],
    ['after pve1 has passed AfterReboot', { gate: { state: 'Passed', name: 'AfterReboot' } }, true],
    ['if spec.gates has only AfterReboot', { spec: { gates: ['AfterReboot'] } }, false],
    ['without spec.gates', { spec: { gates: undefined } }, false],
  ] as const)
    it(`is ${expected} ${title}`, () =>
      expect(isGateAhead(gatedMaintenance(situation).maintenance, 'BeforeReboot', 'pve1')).to.equal(
        expected,
      ));
});
