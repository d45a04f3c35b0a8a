// @extended: It is slow.

import { expect } from 'chai';
import {
  BALANCE_POLICIES,
  NODE_MAINTENANCES,
  PVE_CLUSTERS,
  SECRETS,
  type StoredCluster,
  type StoredMaintenance,
  type StoredPolicy,
} from '../../src/resources/kinds.ts';
import { openPluginShell } from '../support/commands/kubectl-plugin.ts';
import { AUDITOR_TOKEN, skewedCluster } from '../support/lab/balance-scenario.ts';
import { type Lab, openLab } from '../support/lab/lab.ts';
import type { LabCluster } from '../support/lab/lab-cluster.ts';
import {
  balancePolicy,
  credentials,
  isObserved,
  nodeMaintenance,
  type PolicySpec,
  stateOf,
} from '../support/lab/lab-objects.ts';
import { rebootCluster } from '../support/maintenance/reboot-cluster.ts';
import { searchUnless } from '../support/properties/searches.ts';
import { type ArgoCdHealth, argoCdVerdict } from '../support/third-party/argo-cd-health.ts';
import { documentedExpressions, fluxVerdict } from '../support/third-party/flux-health.ts';
import { createGitOpsManager, FLUX } from '../support/third-party/gitops-manager.ts';
import { type KStatus, kstatus } from '../support/third-party/kstatus.ts';

/** An object's health in kstatus, Argo CD, and Flux with the documented expressions. */
type Judgements = readonly [KStatus, ArgoCdHealth, KStatus];

const IN_ORDER: Judgements = ['Current', 'Healthy', 'Current'];
const RETRIED: Judgements = ['InProgress', 'Degraded', 'Failed'];
const STALLED: Judgements = ['Failed', 'Degraded', 'Failed'];
const UNSEEN: Judgements = ['InProgress', 'Progressing', 'InProgress'];

const EXPRESSIONS = {
  PveCluster: documentedExpressions('PveCluster'),
  BalancePolicy: documentedExpressions('BalancePolicy'),
  NodeMaintenance: documentedExpressions('NodeMaintenance'),
};

async function judge(object: StoredPolicy | StoredCluster | StoredMaintenance): Promise<Judgements> {
  const { status } = await argoCdVerdict(object);
  return [kstatus(object), status, fluxVerdict(object, EXPRESSIONS[object.kind])];
}

describe('a GitOps health check', () => {
  let lab: Lab;
  let calm: LabCluster;
  let moving: LabCluster;
  let unseenPolicy: StoredPolicy;
  let unseenCluster: StoredCluster;

  before(async () => {
    lab = await openLab('health');
    calm = await lab.addCluster('calm', skewedCluster('calm'));
    moving = await lab.addCluster('moving', skewedCluster('moving', { migrationBandwidth: '2Mi' }));
    await lab.addCluster('stuck', skewedCluster('stuck'));
    const degraded = await lab.addCluster('degraded', rebootCluster({ guests: [] }));
    degraded.simulator.control.setNodeOffline('pve5');
    await lab.addPolicy('dry', { cluster: 'calm', mode: 'DryRun' });
    unseenPolicy = await lab.policy('dry');
    unseenCluster = await lab.cluster('calm');
    lab.startOperator();
  });

  after(() => lab.close());

  const addPolicy = (name: string, spec: PolicySpec, metadata: object = {}) =>
    lab.create(BALANCE_POLICIES, balancePolicy({ ...lab.named(name), ...metadata }, spec));
  const policyThat = (name: string, ready: string) =>
    lab.policyWhen(name, `is ${ready}`, (policy) => stateOf(policy, 'Ready') === ready && isObserved(policy));
  const clusterThat = (name: string, ready: string) =>
    lab.clusterWhen(name, `is ${ready}`, (cluster) => stateOf(cluster, 'Ready') === ready);

  it('sees that no operator has reconciled them yet', async () => {
    expect(await judge(unseenPolicy)).to.deep.equal(UNSEEN);
    expect(await judge(unseenCluster)).to.deep.equal(UNSEEN);
  });

  it('sees that a cluster is healthy', async () => {
    expect(await judge(await clusterThat('calm', 'True Succeeded'))).to.deep.equal(IN_ORDER);
  });

  // A month that is far away.
  const window = { schedule: `0 0 1 ${((new Date().getUTCMonth() + 6) % 12) + 1} *`, duration: '1h' };
  const good: readonly (readonly [string, string, PolicySpec, Judgements?])[] = [
    ['a dry run', 'True DryRun', { mode: 'DryRun' }],
    ['within its tolerance', 'True Balanced', { tolerance: '100%' }],
    ['waiting for approval', 'True AwaitingApproval', { mode: 'Approve' }],
    ['outside its windows', 'True OutsideWindow', { windows: [window] }],
    ['waiting for the imbalance to last', 'True Stabilizing', { stabilization: { window: '1h' } }],
    ['suspended', 'True Suspended', { suspend: true }, ['Current', 'Suspended', 'Current']],
    [
      'without anything that it may move',
      'True StrategyExhausted',
      { cluster: 'stuck', exclusions: { types: ['qemu', 'lxc'] } },
    ],
  ];

  // test/repo/docs/health.test.ts judges all of these states without an operator.
  const statesInCi = ['True DryRun', 'True Suspended'];

  for (const [index, [what, ready, spec, judgements = IN_ORDER]] of good.entries()) {
    it(`sees that a policy is healthy when it is ${what}${searchUnless(statesInCi.includes(ready))}`, async () => {
      const name = `good-${index}`;
      await addPolicy(name, { cluster: 'calm', ...spec });
      expect(await judge(await policyThat(name, ready))).to.deep.equal(judgements);
    });
  }

  it('sees that a policy is healthy while it migrates, also after a change', async () => {
    await addPolicy('moving', { interval: '1h' });
    const migrating = await lab.policyWhen(
      'moving',
      'migrates',
      ({ status }) => status?.migrations?.[0]?.upid !== undefined,
    );
    expect(stateOf(migrating, 'Balanced')).to.equal('False Migrating');
    expect(await judge(migrating)).to.deep.equal(IN_ORDER);

    await addPolicy('second', { cluster: 'moving' });
    expect(await judge(await policyThat('second', 'True ClusterHeld'))).to.deep.equal(IN_ORDER);

    await lab.patch(BALANCE_POLICIES, 'moving', { spec: { maxMigrations: 1 } });
    const accepted = await lab.policyWhen('moving', 'has accepted the change', isObserved);
    expect(accepted.status?.migrations).to.have.lengthOf(1);
    expect(await judge(accepted)).to.deep.equal(IN_ORDER);
  });

  it('sees that a policy is healthy when the migration is over', async () => {
    moving.clock.leap(3_660_000);
    // Either of two equally old policies may hold the cluster, so the reason of `Ready` can vary.
    const balanced = await lab.policyWhen(
      'moving',
      'is balanced',
      (policy) => stateOf(policy, 'Balanced') === 'True Balanced' && isObserved(policy),
    );
    expect(balanced.status?.totals?.succeeded).to.equal(1);
    expect(await judge(balanced)).to.deep.equal(IN_ORDER);
  });

  const maintenances: readonly (readonly [string, string, object, Judgements])[] = [
    ['has nothing to do', 'True Complete', {}, IN_ORDER],
    [
      'is outside its windows',
      'True OutsideWindow',
      { onlyIf: 'Always', windows: [{ ...window, duration: '3h' }] },
      IN_ORDER,
    ],
    [
      'is suspended',
      'True Suspended',
      { onlyIf: 'Always', suspend: true },
      ['Current', 'Suspended', 'Current'],
    ],
    ['has no guests to return', 'True Complete', { action: 'Return', nodes: ['pve1'] }, IN_ORDER],
    ['lacks a privilege', 'False Forbidden', { onlyIf: 'Always' }, STALLED],
    [
      'waits',
      'False NodeUnavailable',
      { clusterRef: { name: 'degraded' } },
      ['InProgress', 'Progressing', 'Current'],
    ],
    ['needs a person', 'False NodeNotFound', { nodes: ['nowhere'] }, STALLED],
  ];

  for (const [index, [what, ready, spec, judgements]] of maintenances.entries()) {
    it(`sees that a maintenance ${what}`, async () => {
      const name = `maintenance-${index}`;
      const clusterRef = { name: 'calm' };
      await lab.create(NODE_MAINTENANCES, nodeMaintenance(lab.named(name), { clusterRef, ...spec }));
      const object = await lab.maintenanceWhen(
        name,
        `is ${ready}`,
        (maintenance) => stateOf(maintenance, 'Ready') === ready,
      );
      expect(await judge(object)).to.deep.equal(judgements);
    });
  }

  it('sees that a new policy is in progress without its cluster', async () => {
    await addPolicy('astray', { cluster: 'nowhere' });
    expect(await judge(await policyThat('astray', 'False ClusterNotFound'))).to.deep.equal(UNSEEN);
  });

  it("sees a stop outlast Flux's syncs, also one that removes the manifest's last annotation @search", async () => {
    const flux = createGitOpsManager(lab, FLUX);
    const manifest = balancePolicy(lab.named('synced'), { cluster: 'calm', mode: 'DryRun', suspend: false });
    await flux.apply({ ...manifest, metadata: { ...manifest.metadata, annotations: { note: 'first' } } });
    await policyThat('synced', 'True DryRun');
    const shell = await openPluginShell(lab.controlPlane.adminKubeconfig);
    await shell.run(`kubectl cslb suspend synced --namespace ${lab.namespace}`).finally(shell.close);
    await flux.apply(manifest);
    const stopped = await policyThat('synced', 'True Suspended');
    expect([stopped.spec.suspend, stopped.status?.suspension?.cause]).to.deep.equal([false, 'Stop']);
    expect(await judge(stopped)).to.deep.equal(['Current', 'Suspended', 'Current']);
  });

  it('sees that a user must act on a cluster', async () => {
    const { proxy } = calm;
    const tls = { caRef: { kind: 'ConfigMap', name: 'calm-ca' } };
    const spec = { endpoints: [proxy.url], tls, probeInterval: '10s' };
    await lab.create(SECRETS, credentials(lab.named('auditor'), AUDITOR_TOKEN));
    const add = async (name: string, changes: object) => {
      const { apiVersion, kind } = PVE_CLUSTERS;
      const object = { apiVersion, kind, metadata: lab.named(name), spec: { ...spec, ...changes } };
      await lab.create(PVE_CLUSTERS, object);
    };
    await add('lacking', { credentialsSecretRef: { name: 'auditor' } });
    await add('secretless', { credentialsSecretRef: { name: 'nothing' } });
    await add('duplicate', { credentialsSecretRef: { name: 'calm-pve' } });
    await add('untrusted', { credentialsSecretRef: { name: 'calm-pve' }, tls: {} });
    for (const [name, reason] of [
      ['lacking', 'Forbidden'],
      ['duplicate', 'DuplicateCluster'],
      ['untrusted', 'CertificateUntrusted'],
    ] as const) {
      expect(await judge(await clusterThat(name, `False ${reason}`)), name).to.deep.equal(STALLED);
    }
    expect(await judge(await clusterThat('secretless', 'False CredentialsNotFound'))).to.deep.equal(UNSEEN);
  });

  it('sees that objects are being deleted while a foreign finalizer keeps them', async () => {
    const finalizers = ['example.com/wait'];
    await addPolicy('going', { cluster: 'calm', mode: 'DryRun' }, { finalizers });
    await policyThat('going', 'True DryRun');
    await lab.patch(PVE_CLUSTERS, 'lacking', { metadata: { finalizers } });
    await lab.kubectl(['delete', 'bpol/going', 'pve/lacking', '--wait=false']);
    const going = await lab.policyWhen(
      'going',
      'is going',
      ({ metadata }) => metadata.deletionTimestamp !== undefined,
    );
    const cluster = await lab.clusterWhen(
      'lacking',
      'is going',
      ({ metadata }) => metadata.deletionTimestamp !== undefined,
    );
    for (const object of [going, cluster]) {
      expect(kstatus(object)).to.equal('Terminating');
      expect(await argoCdVerdict(object)).to.have.property('status', 'Progressing');
    }
    await lab.patch(BALANCE_POLICIES, 'going', { metadata: { finalizers: null } });
    await lab.patch(PVE_CLUSTERS, 'lacking', { metadata: { finalizers: null } });
  });

  it('sees that a cluster is unhealthy for a while, and its policies with it @search', async () => {
    calm.simulator.control.setQuorate(false);
    expect(await judge(await clusterThat('calm', 'False NotQuorate'))).to.deep.equal(RETRIED);
    expect(await judge(await policyThat('dry', 'False ClusterNotReady'))).to.deep.equal(RETRIED);
    calm.simulator.control.setQuorate(undefined);
    expect(await judge(await clusterThat('calm', 'True Succeeded'))).to.deep.equal(IN_ORDER);
    expect(await judge(await policyThat('dry', 'True DryRun'))).to.deep.equal(IN_ORDER);

    await calm.simulator.setReachable(false);
    expect(await judge(await clusterThat('calm', 'False Unreachable'))).to.deep.equal(RETRIED);
    expect(await judge(await policyThat('dry', 'False ClusterNotReady'))).to.deep.equal(RETRIED);
  });
});
