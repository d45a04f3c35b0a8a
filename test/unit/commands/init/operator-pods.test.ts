import { expect } from 'chai';
import {
  type Deployment,
  operatorState,
  type PodObject,
} from '../../../../src/commands/init/kubernetes/operator-pods.ts';

const metadata = { namespace: 'pve-cslb-system', name: 'operator', uid: '1', resourceVersion: '1' };
const OWNER = { apiVersion: 'apps/v1', kind: 'Owner', name: 'operator' };

function stateOf(status: PodObject['status'], deployment: object = {}) {
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata, ...(status && { status }) };
  const owner: Deployment = { apiVersion: 'apps/v1', kind: 'Deployment', metadata, ...deployment };
  return operatorState(owner, { replicaSets: [], pods: [pod] });
}

function waiting(reason: string): PodObject['status'] {
  const container = { name: 'operator', image: 'cslb', imageID: '', ready: false, restartCount: 0 };
  return { containerStatuses: [{ ...container, state: { waiting: { reason } } }] };
}

describe("the operator's state, as init reads it", () => {
  it('is ready with one ready pod, even while its successor fails', () => {
    expect(stateOf(waiting('ErrImagePull'), { status: { readyReplicas: 1 } }).kind).to.equal('Ready');
  });

  it('is starting while the pod has no status or creates its container', () => {
    for (const status of [undefined, waiting('ContainerCreating')])
      expect(stateOf(status)).to.deep.equal({ kind: 'Starting', description: '0 of 1 replica ready' });
  });

  it('is starting while the controller has not seen the corrected Deployment', () => {
    const corrected = { metadata: { ...metadata, generation: 2 }, status: { observedGeneration: 1 } };
    expect(stateOf(waiting('ErrImagePull'), corrected).kind).to.equal('Starting');
  });

  for (const [situation, reasons, description] of [
    ['has no successor yet', { 9: 'ErrImagePull' }, '0 of 1 replica ready'],
    ['has a successor that starts', { 9: 'ErrImagePull', 10: 'ContainerCreating' }, '0 of 1 replica ready'],
    [
      'has a successor that fails',
      { 9: 'ErrImagePull', 10: 'CrashLoopBackOff' },
      '0 of 1 replica ready; CrashLoopBackOff',
    ],
  ] as const) {
    it(`omits the error of a replaced pod that ${situation}`, () => {
      const owned = (uid: string, owner: string, more: object = {}) => ({
        ...{ apiVersion: 'v1', kind: 'Owned' },
        metadata: { ...metadata, uid, ownerReferences: [{ ...OWNER, uid: owner }], ...more },
      });
      const replicaSets = ['9', '10'].map((revision) =>
        owned(revision, metadata.uid, { annotations: { 'deployment.kubernetes.io/revision': revision } }),
      );
      const pods = Object.entries(reasons).map(([revision, reason]) => ({
        ...owned(`pod-${revision}`, revision),
        status: waiting(reason) ?? {},
      }));
      const deployment = { apiVersion: 'apps/v1', kind: 'Deployment', metadata };
      expect(operatorState(deployment, { replicaSets, pods })).to.include({ description });
    });
  }

  it('is failing, with the cause, for a crash loop, no fitting node, a rejected pod or no replicas', () => {
    const unschedulable = {
      type: 'PodScheduled',
      status: 'False',
      reason: 'Unschedulable',
      message: 'no memory',
    };
    const rejected = {
      type: 'ReplicaFailure',
      status: 'True',
      reason: 'FailedCreate',
      message: 'over quota',
    };
    expect([
      stateOf(waiting('CrashLoopBackOff')),
      stateOf({ conditions: [unschedulable] }),
      stateOf(undefined, { status: { conditions: [rejected] } }),
      stateOf(undefined, { spec: { replicas: 0 } }),
    ]).to.deep.equal(
      [
        '0 of 1 replica ready; CrashLoopBackOff',
        '0 of 1 replica ready; Unschedulable: no memory',
        '0 of 1 replica ready; FailedCreate: over quota',
        'it is scaled to 0 replicas',
      ].map((description) => ({ kind: 'Failing', description })),
    );
  });
});
