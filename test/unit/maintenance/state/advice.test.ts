import { expect } from 'chai';
import { describeWait } from '../../../../src/api/wait.ts';
import type { MaintenanceProgram } from '../../../../src/maintenance/state/advice.ts';
import { summarizeStatus } from '../../../../src/maintenance/status/maintenance-conditions.ts';
import { examined, gib } from '../../../support/balancing/cluster-model.ts';
import { NO_CEPH } from '../../../support/balancing/cluster-services.ts';
import { loaded, vm } from '../../../support/balancing/loaded-cluster.ts';
import { decidedDrain } from '../../../support/maintenance/decided-drain.ts';
import { demoMaintenance } from '../../../support/policies/demo-policy.ts';

describe("a maintenance's advice", () => {
  const nodes = ['pve1', 'pve2', 'pve3'];
  const full = loaded(
    nodes,
    nodes.map((node, at) => vm(101 + at, node, 80, 0, { memoryMaxBytes: gib(80), examination: examined() })),
  );

  it('names guestsThatMayShutDown in a manifest, and --shut-down-to-fit for cslb, if the other nodes lack room', async () => {
    const adviceOf = async (program: MaintenanceProgram) =>
      (await decidedDrain(full, { survey: { program } })).guests[0]?.why?.message;
    expect(await adviceOf('kubectl cslb')).to.include('`guestsThatMayShutDown: [101]` allows it');
    expect(await adviceOf('cslb'))
      .to.include('--shut-down-to-fit allows it')
      .and.not.to.include('guestsThatMayShutDown');
  });

  for (const [program, isQDeviceUnknown, namesField] of [
    ['kubectl cslb', true, true],
    ['kubectl cslb', false, false],
    ['cslb', true, false],
  ] as const) {
    const unread = isQDeviceUnknown ? 'the QDevice' : 'the votes';
    it(`${namesField ? 'names' : 'omits'} spec.qdevice for ${program} if ${unread} cannot be read`, async () => {
      const quorum = { kind: 'Unreadable', detail: 'it timed out' } as const;
      const impact = { quorum, ceph: NO_CEPH, haOnReboot: 'Freeze', tasks: [], oldTasks: [] } as const;
      const survey = { program, impact: { ...impact, isQDeviceUnknown } };
      const [first] = (await decidedDrain(full, { survey })).obstacles;
      expect(first?.reason).to.equal('QuorumAtRisk');
      expect(first && describeWait(first).includes('set spec.qdevice to None')).to.equal(namesField);
    });
  }
});

describe("a maintenance's Ready condition", () => {
  for (const [state, message] of [
    ['Waiting', 'pve1 is next.'],
    ['Drained', 'No guest has to leave pve1 any more.'],
  ] as const)
    it(`says "${message}" while the node in progress is ${state}`, () => {
      const terms = { program: 'kubectl cslb', retryCommand: 'retry', drainCommand: () => 'drain' } as const;
      const status = { node: 'pve1', nodes: [{ name: 'pve1', state, since: '2026-01-01T00:00:00Z' }] };
      const { conditions } = summarizeStatus(
        { spec: demoMaintenance({}).spec, terms },
        status,
        undefined,
        undefined,
      );
      expect(conditions[0]).to.include({ type: 'Ready', message });
    });
});
