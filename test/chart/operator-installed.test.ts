// @extended: It is slow.

import { expect } from 'chai';
import { type ChartLab, openChartLab, portValues } from '../support/chart/chart-lab.ts';
import { chartFolder } from '../support/chart/helm.ts';
import { policiesValues } from '../support/chart/policies-values.ts';
import { parseSamples } from '../support/commands/scrape.ts';
import { isAllowed } from '../support/control-plane/access-review.ts';
import { LIGHTEST_FIRST, skewedCluster } from '../support/lab/balance-scenario.ts';
import type { LabCluster } from '../support/lab/lab-cluster.ts';
import { stateOf } from '../support/lab/lab-objects.ts';
import type { DeployedOperator } from '../support/pods/deployed-operator.ts';
import { runHelmTest } from '../support/pods/test-pod.ts';

const SYSTEM = 'pve-cslb-system';
const OPERATOR = 'pve-cslb-operator';
const ACCOUNT = { namespace: SYSTEM, name: OPERATOR };
/** A namespace that enforces the strictest Pod Security Standard. */
const NAMESPACE = {
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name: SYSTEM, labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } },
};

/** Permissions that the operator must not have, covering each kind of risk. */
const FORBIDDEN: readonly string[] = [
  'list secrets',
  'watch secrets',
  'create secrets',
  'delete secrets',
  'list configmaps',
  'update configmaps',
  'create pods',
  'create pods/exec',
  'get nodes',
  'create serviceaccounts/token',
  'create balancepolicies.pve-cslb.io',
  'approve balancepolicies.pve-cslb.io',
  'update balancepolicies.pve-cslb.io',
  'patch balancepolicies.pve-cslb.io',
  'delete balancepolicies.pve-cslb.io',
  'update balancepolicies.pve-cslb.io/status',
  'patch pveclusters.pve-cslb.io',
  'delete pveclusters.pve-cslb.io',
  'create nodemaintenances.pve-cslb.io',
  'deletecollection nodemaintenances.pve-cslb.io',
  'get guestreports.pve-cslb.io',
  'watch guestreports.pve-cslb.io',
  'delete events.events.k8s.io',
  'create events',
  'list leases.coordination.k8s.io',
  'delete leases.coordination.k8s.io',
  'get leases.coordination.k8s.io another',
  'patch customresourcedefinitions.apiextensions.k8s.io',
  'escalate clusterroles.rbac.authorization.k8s.io',
  'impersonate serviceaccounts',
];

describe('the charts, installed with their defaults on a real API server,', () => {
  let lab: ChartLab;
  let pve: LabCluster;
  let operator: DeployedOperator;

  before(async () => {
    lab = await openChartLab();
    await lab.kubectl(['create', '--filename=-'], JSON.stringify(NAMESPACE));
    const place = ['--namespace', SYSTEM];
    // The approval check must not block the operator itself.
    const values = { ...(await portValues()), rbac: { requireApproveVerb: true } };
    await lab.helm(['install', OPERATOR, chartFolder('pve-cslb-operator'), ...place], values);
    operator = await lab.startOperator(SYSTEM, OPERATOR);
    pve = await lab.simulate(skewedCluster('lab', { hotNodes: 2 }));
    await lab.helm(
      ['install', 'lab', chartFolder('pve-cslb-policies'), '--namespace=proxmox', '--create-namespace'],
      policiesValues('lab', pve, { ...LIGHTEST_FIRST, migration: { containers: 'Restart' } }),
    );
    await lab
      .objects('proxmox')
      .policyWhen('lab', 'is balanced', (policy) => stateOf(policy, 'Balanced') === 'True Balanced');
  });

  after(() => lab.close());

  it('balance the cluster: the Deployment runs as it says, in a namespace that is restricted', async () => {
    const moves = pve.migrations().map(({ vmid, source, target, exitStatus }) => ({
      vmid,
      source,
      target,
      exitStatus,
    }));
    expect(moves).to.have.deep.members([
      { vmid: 101, source: 'pve1', target: 'pve3', exitStatus: 'OK' },
      { vmid: 201, source: 'pve2', target: 'pve4', exitStatus: 'OK' },
    ]);
    expect(pve.simulator.cluster.violations()).to.deep.equal([]);
    expect(pve.otherWrites()).to.deep.equal([]);
    const unrestricted = ['run', 'pause', '--image=pause', '--namespace', SYSTEM, '--dry-run=server'];
    const refused = await lab.controlPlane.kubectl(unrestricted);
    expect(refused.stderr).to.include('violates PodSecurity "restricted:latest"');
  });

  it('permit every request that the operator makes', async () => {
    const requests = lab.controlPlane.requestsOf(ACCOUNT);
    const asked = (verb: string, resource: string) =>
      requests.some((request) => request.verb === verb && request.resource === resource);
    expect(asked('watch', 'balancepolicies')).to.equal(true);
    expect(asked('patch', 'balancepolicies/status')).to.equal(true);
    expect(asked('get', 'secrets')).to.equal(true);
    expect(asked('create', 'events')).to.equal(true);
    expect(asked('update', 'leases')).to.equal(true);
    expect(requests.filter(({ code }) => code === 401 || code === 403)).to.deep.equal([]);
    const errors = operator.process.logs().filter(({ level }) => level === 'error' || level === 'fatal');
    expect(errors).to.deep.equal([]);
  });

  it('let the kubelet and Prometheus see that it works', async () => {
    expect(await operator.probe('livenessProbe')).to.equal(200);
    expect(await operator.probe('readinessProbe')).to.equal(200);
    const samples = parseSamples(await (await operator.get('metrics', '/metrics')).text());
    const forbidden = [...samples.keys()].filter(
      (name) => name.startsWith('rest_client_requests_total') && name.includes('code="403"'),
    );
    expect(forbidden).to.deep.equal([]);
    const succeeded = 'namespace="proxmox",outcome="Succeeded",policy="lab"';
    expect(samples.get(`pve_cslb_migrations_total{${succeeded}}`)).to.equal(2);
  });

  it('give the ServiceAccount these permissions in every namespace', async () => {
    expect(await rightsIn('proxmox')).to.have.members([
      'balancepolicies.pve-cslb.io [] [] [get list watch]',
      'nodemaintenances.pve-cslb.io [] [] [get list watch delete patch]',
      'pveclusters.pve-cslb.io [] [] [get list watch]',
      'balancepolicies.pve-cslb.io/status [] [] [patch]',
      'nodemaintenances.pve-cslb.io/status [] [] [patch]',
      'pveclusters.pve-cslb.io/status [] [] [patch]',
      'guestreports.pve-cslb.io [] [] [create delete list update]',
      'events.events.k8s.io [] [] [create patch]',
      'secrets [] [] [get]',
      'configmaps [] [] [get]',
      // The operator lists Nodes so that a maintenance never shuts one down.
      'nodes [] [] [list]',
    ]);
  });

  it('give it a Lease and its checkpoints in its own namespace besides', async () => {
    const elsewhere = await rightsIn('proxmox');
    const added = (await rightsIn(SYSTEM)).filter((right) => !elsewhere.includes(right));
    expect(added).to.have.members([
      'leases.coordination.k8s.io [] [] [create]',
      `leases.coordination.k8s.io [] [${OPERATOR}] [get update]`,
      `configmaps [] [${OPERATOR}-checkpoints] [get patch]`,
      `namespaces [] [${SYSTEM}] [get]`,
    ]);
  });

  it('allow it nothing else', async () => {
    const may = (right: string, namespace: string) => isAllowed(lab.controlPlane, ACCOUNT, right, namespace);
    const answers = await Promise.all(FORBIDDEN.map(async (right) => [right, await may(right, SYSTEM)]));
    expect(answers).to.deep.equal(FORBIDDEN.map((right) => [right, false]));
    expect(await may('create leases.coordination.k8s.io', 'proxmox')).to.equal(false);
    expect(await may('patch balancepolicies.pve-cslb.io/status lab', SYSTEM)).to.equal(true);
  });

  it('pass their own test', async () => {
    const { controlPlane, directory } = lab;
    const pods = [operator.pod];
    const results = await runHelmTest({
      controlPlane,
      namespace: SYSTEM,
      release: OPERATOR,
      pods,
      directory,
    });
    expect(results).to.have.lengthOf(1);
    expect(results[0]?.stderr).to.equal('');
    expect(results[0]?.code).to.equal(0);
    expect(results[0]?.stdout).to.match(/^ok: pveclusters can be listed$/m);
    expect(results[0]?.stdout).to.match(/^ok: operator \S+ answers at http:/m);
  });

  async function rightsIn(namespace: string): Promise<readonly string[]> {
    const args = ['auth', 'can-i', '--list', '--no-headers', '--namespace', namespace];
    const { stdout } = await lab.kubectlAs(ACCOUNT, args);
    return stdout
      .split('\n')
      .filter((line) => /^\S/.test(line) && !line.startsWith('self'))
      .map((line) => line.replaceAll(/ {2,}/g, ' ').trim());
  }
});
