import { expect } from 'chai';
import { untilEvent, type Wait } from '../../../../src/api/wait.ts';
import { finalStep } from '../../../../src/maintenance/state/before-reboot.ts';

describe('a drained node whose Kubernetes nodes have been cordoned for longer than timeouts.drain', () => {
  const node = { name: 'pve1', state: 'Drained', since: '2026-01-04T01:00:00Z' } as const;
  const why: Wait = { reason: 'NodeBusy', cause: 'A task runs.', until: untilEvent('It ends.') };
  const facts = {
    action: 'Reboot',
    lock: undefined,
    undone: undefined,
    isKubernetesDrainLate: true,
  } as const;

  it('is released if it waits for a backup job, and fails for any other task', () => {
    const steps = [true, false].map((hasBackupDelay) =>
      finalStep(node, { kind: 'Wait', why }, { ...facts, hasBackupDelay }),
    );
    expect(steps.map(({ kind }) => kind)).to.deep.equal(['ReturnToService', 'Fail']);
  });
});
