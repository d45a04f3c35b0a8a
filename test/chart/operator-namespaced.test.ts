// @extended: It is slow.

import { expect } from 'chai';
import { type ChartLab, openChartLab, portValues } from '../support/chart/chart-lab.ts';
import { chartFolder } from '../support/chart/helm.ts';
import { policiesValues } from '../support/chart/policies-values.ts';
import { isAllowed } from '../support/control-plane/access-review.ts';
import { skewedCluster } from '../support/lab/balance-scenario.ts';
import type { LabCluster } from '../support/lab/lab-cluster.ts';
import { stateOf } from '../support/lab/lab-objects.ts';
import type { DeployedOperator } from '../support/pods/deployed-operator.ts';
import { runHelmTest } from '../support/pods/test-pod.ts';

const OPERATOR = 'pve-cslb-operator';
const SYSTEM = 'team-a-operator';
const ACCOUNT = { namespace: SYSTEM, name: OPERATOR };

describe('the operator, installed for one namespace of two,', () => {
  let lab: ChartLab;
  let ours: LabCluster;
  let theirs: LabCluster;
  let operator: DeployedOperator;

  before(async () => {
    lab = await openChartLab();
    for (const namespace of ['team-a', 'team-b']) await lab.kubectl(['create', 'namespace', namespace]);
    await lab.helm(
      ['install', OPERATOR, chartFolder('pve-cslb-operator'), '--namespace', SYSTEM, '--create-namespace'],
      {
        ...(await portValues()),
        watchNamespaces: ['team-a'],
        rbac: { secretNames: ['lab-pve'], configMapNames: ['lab-ca'] },
      },
    );
    operator = await lab.startOperator(SYSTEM, OPERATOR);
    ours = await lab.simulate(skewedCluster('ours'));
    theirs = await lab.simulate(skewedCluster('theirs'));
    const chart = chartFolder('pve-cslb-policies');
    await lab.helm(['install', 'theirs', chart, '--namespace=team-b'], policiesValues('lab', theirs));
    await lab.helm(['install', 'ours', chart, '--namespace=team-a'], policiesValues('lab', ours));
    await lab
      .objects('team-a')
      .policyWhen('lab', 'is balanced', (policy) => stateOf(policy, 'Balanced') === 'True Balanced');
  });

  after(() => lab.close());

  it('balances what is in its namespace', () => {
    expect(ours.migrations().map(({ vmid, exitStatus }) => ({ vmid, exitStatus }))).to.deep.equal([
      { vmid: 101, exitStatus: 'OK' },
    ]);
  });

  it('does not know of the other one', async () => {
    expect(theirs.simulator.requests()).to.deep.equal([]);
    // This is the CRD's default status, so the object was never reconciled.
    expect((await lab.objects('team-b').policy('lab')).status).to.deep.equal({ observedGeneration: -1 });
    const elsewhere = lab.controlPlane
      .requestsOf(ACCOUNT)
      .filter(({ namespace, resource }) => namespace !== 'team-a' && resource !== 'leases')
      .filter(({ namespace, resource }) => namespace !== SYSTEM || resource !== 'configmaps');
    const resources = new Set(
      elsewhere.map(({ resource }) => resource).filter((name) => !name.startsWith('/')),
    );
    expect([...resources]).to.deep.equal(['selfsubjectaccessreviews']);
  });

  it('logs once that control-plane VMs are not protected', () => {
    const lines = operator.process.logs().filter(({ msg }) => msg.includes('control-plane VMs'));
    expect(lines.map(({ level }) => level)).to.deep.equal(['warn']);
  });

  it('is denied no request', () => {
    const requests = lab.controlPlane.requestsOf(ACCOUNT);
    expect(requests.filter(({ code }) => code === 200).length).to.be.greaterThan(10);
    expect(requests.filter(({ code }) => code === 401 || code === 403)).to.deep.equal([]);
  });

  it('passes its own test', async () => {
    const { controlPlane, directory } = lab;
    const pods = [operator.pod];
    const [result] = await runHelmTest({
      controlPlane,
      namespace: SYSTEM,
      release: OPERATOR,
      pods,
      directory,
    });
    expect(result).to.include({ code: 0, stderr: '' });
    expect(result?.stdout).to.match(/^ok: namespaces\/team-a\/pveclusters can be listed$/m);
  });

  it('has Roles and no ClusterRole', async () => {
    const bindings = JSON.parse(
      await lab.kubectl(['get', 'clusterrolebindings,rolebindings', '--all-namespaces', '--output=json']),
    );
    const bound = bindings.items
      .filter(({ subjects = [] }: { subjects?: readonly { name: string }[] }) =>
        subjects.some(({ name }) => name === OPERATOR),
      )
      .map(
        ({
          kind,
          metadata,
          roleRef,
        }: {
          kind: string;
          metadata: { namespace?: string };
          roleRef: { kind: string };
        }) => `${kind} in ${metadata.namespace}: ${roleRef.kind}`,
      );
    // Its own namespace has one Role for leader election, and one for the cleanup after maintenances.
    const own = `RoleBinding in ${SYSTEM}: Role`;
    expect(bound).to.have.members(['RoleBinding in team-a: Role', own, own]);
  });

  it('may read the configured Secret and ConfigMap, and nothing in the other namespace', async () => {
    const rights: readonly (readonly [namespace: string, right: string, isAllowed: boolean])[] = [
      ['team-a', 'get secrets lab-pve', true],
      ['team-a', 'get configmaps lab-ca', true],
      ['team-a', 'list balancepolicies.pve-cslb.io', true],
      ['team-a', 'get secrets another', false],
      ['team-a', 'list secrets', false],
      ['team-a', 'get configmaps another', false],
      ['team-b', 'list balancepolicies.pve-cslb.io', false],
      ['', 'list balancepolicies.pve-cslb.io', false],
      ['team-b', 'get secrets lab-pve', false],
      [SYSTEM, 'get secrets', false],
      [SYSTEM, 'get configmaps another', false],
      [SYSTEM, 'patch configmaps another', false],
      [SYSTEM, 'list balancepolicies.pve-cslb.io', false],
    ];
    const answers = await Promise.all(
      rights.map(async ([namespace, right]) => [
        namespace,
        right,
        await isAllowed(lab.controlPlane, ACCOUNT, right, namespace),
      ]),
    );
    expect(answers).to.deep.equal(rights);
  });
});
