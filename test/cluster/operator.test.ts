import { expect } from 'chai';
import { systemUuid } from '../../simulator/endpoints/guests/guest-config.ts';
import { type Simulator, startSimulator } from '../../simulator/simulator.ts';
import { chartFolder } from '../support/chart/helm.ts';
import { OPERATOR_IMAGE, PAUSE_IMAGE, TAGS } from '../support/cluster/images.ts';
import { type KubeletCluster, startKubeletCluster } from '../support/cluster/kubelet-cluster.ts';
import { SERVICE_ADDRESS } from '../support/control-plane/control-plane-arguments.ts';
import { OPERATOR_TOKEN, skewedCluster } from '../support/lab/balance-scenario.ts';
import {
  authority,
  balancePolicy,
  credentials,
  nodeMaintenance,
  pveCluster,
} from '../support/lab/lab-objects.ts';
import { rebootCluster } from '../support/maintenance/reboot-cluster.ts';
import { waitFor } from '../support/processes/wait-for.ts';
import { createLeapingClock } from '../support/virtual-time/leaping-clock.ts';

const NAMESPACE = 'pve-cslb-system';
const RELEASE = ['pve-cslb-operator', chartFolder('pve-cslb-operator'), `--namespace=${NAMESPACE}`, '--wait'];
const MINUTE = 60_000;
/** The guests worker-1 and worker-2, each alone on its host and bound to it by a PCI device. */
const WORKERS = [
  { vmid: 301, node: 'pve3' },
  { vmid: 401, node: 'pve4' },
].map((place) => ({
  ...place,
  type: 'qemu' as const,
  cpus: 4,
  memory: '8Gi',
  demand: { cpu: 0.5, memory: '7Gi' },
  config: { hostpci0: '0000:01:00.0', onboot: 0 },
}));

const named = (name: string) => ({ name, namespace: NAMESPACE });

function deployment(name: string, podSpec: object = {}) {
  const labels = { 'app.kubernetes.io/name': name };
  const spec = { containers: [{ name, image: PAUSE_IMAGE }], ...podSpec };
  const template = { metadata: { labels }, spec };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: named(name),
    spec: { selector: { matchLabels: labels }, template },
  };
}

describe('the chart and the image on a Kubernetes with kubelets', () => {
  const clock = createLeapingClock(1);
  let cluster: KubeletCluster;
  let proxmox: Simulator;

  const kubectl = (...args: readonly string[]) => cluster.kubectl(`--namespace=${NAMESPACE}`, ...args);
  const read = (object: string, path: string) => kubectl('get', object, `--output=jsonpath=${path}`);
  const readPods = (app: string, field: string) =>
    kubectl(
      'get',
      'pods',
      `--selector=app.kubernetes.io/name=${app}`,
      `--output=jsonpath={.items[*].${field}}`,
    );
  const until = (object: string, condition: string) =>
    kubectl('wait', object, `--for=${condition}`, '--timeout=5m');
  const posts = (ending: string) =>
    proxmox.requests().filter(({ method, path }) => method === 'POST' && path.endsWith(ending));
  const workerStatus = () => proxmox.cluster.guests().find(({ vmid }) => vmid === 301)?.status;

  before(async () => {
    cluster = await startKubeletCluster(WORKERS.map(({ vmid }) => systemUuid(vmid)));
    const { users = [] } = rebootCluster({}, ['VM.PowerMgmt', 'Pool.Allocate']);
    // At this bandwidth, a migration lasts until the test moves the clock.
    const skewed = skewedCluster('lab', { guests: WORKERS, migrationBandwidth: '2Mi' });
    const scenario = { ...skewed, users, judge: { mayStop: [301] } };
    proxmox = await startSimulator({ scenario, clock, host: SERVICE_ADDRESS, port: 8006 });
    for (const { name } of cluster.nodes) {
      await until(`node/${name}`, 'create');
      await until(`node/${name}`, 'condition=Ready');
    }
    // Every pod starts on worker-1, whose host reboots in the end.
    await kubectl('cordon', 'worker-2');
  });

  afterEach(async function () {
    if (this.currentTest?.state !== 'failed') return;
    process.stdout.write(await kubectl('get', 'nodes,pods,events', '--output=wide'));
    process.stdout.write(await read('pve,bpol,nmaint', '{.items[*].status}').catch(String));
  });

  after(async () => {
    await proxmox?.stop();
    await cluster?.stop();
  });

  it('installs, connects to Proxmox and labels the nodes', async () => {
    await install();
    await until('node/worker-1', 'jsonpath={.metadata.labels.topology\\.pve-cslb\\.io/host}=pve3');
    expect(await read('validatingadmissionpolicies', '{..expressionWarnings}')).to.equal('');
  });

  it('balances, and follows a migration through an upgrade', async () => {
    await cluster.api.create(balancePolicy(named('lab')));
    await until('bpol/lab', 'jsonpath={.status.migrations[0].vmid}');
    await waitFor('the migration runs', () => posts('/migrate').length, Boolean);
    const oldPod = await readPods('pve-cslb-operator', 'metadata.name');
    await cluster.helm(
      'upgrade',
      ...RELEASE,
      '--reset-then-reuse-values',
      `--set=image.tag=${TAGS.upgraded}`,
    );
    await until(`pod/${oldPod}`, 'delete');
    expect(await read('bpol/lab', '{.status.history[*].vmid}')).to.equal('');

    clock.leap(120 * MINUTE);
    await until('bpol/lab', 'jsonpath={.status.history[0].outcome}=Succeeded');
    await until('bpol/lab', 'condition=Balanced');
    expect(posts('/migrate')).to.have.length(1);
    await kubectl('delete', 'bpol/lab');
  });

  it('does not drain the only node that can run the operator', async () => {
    const tolerant = {
      tolerations: [{ operator: 'Exists' }],
      nodeSelector: { 'kubernetes.io/hostname': 'worker-1' },
    };
    for (const [name, spec] of Object.entries({ shop: {}, tolerant, pinned: { nodeName: 'worker-1' } })) {
      await cluster.api.create(deployment(name, spec));
      await until(`deployment/${name}`, 'condition=Available');
    }
    await kubectl('create', 'pdb', 'shop', '--selector=app.kubernetes.io/name=shop', '--min-available=1');
    // The operator tells a pinned pod from a scheduled one by this difference.
    const managed = (app: string) =>
      kubectl(
        'get',
        'pods',
        `--selector=app.kubernetes.io/name=${app}`,
        '--show-managed-fields',
        '--output=json',
      );
    expect(await managed('pinned')).to.include('f:nodeName');
    expect(await managed('shop')).to.not.include('f:nodeName');

    const spec = { nodes: ['pve3'], onlyIf: 'Always', guestsThatCannotMove: 'Shutdown' };
    await cluster.api.create(nodeMaintenance(named('kernel'), spec));
    await untilMessage('no other Kubernetes node can take its pod');
    expect(await read('node/worker-1', '{.spec.unschedulable}')).to.equal('');
  });

  it('moves its own pod, and waits for a PodDisruptionBudget', async () => {
    await kubectl('uncordon', 'worker-2');
    await until('node/worker-1', 'jsonpath={.spec.unschedulable}=true');
    await untilMessage('a PodDisruptionBudget keeps it');
    expect(await readPods('pve-cslb-operator', 'spec.nodeName')).to.include('worker-2');
    expect(await readPods('shop', 'spec.nodeName')).to.equal('worker-1');
    expect(posts('/status')).to.deep.equal([]);
  });

  it('reboots the host, starts the worker again and gives its node back', async () => {
    const [worker = expect.fail('no node')] = cluster.nodes;
    await kubectl('scale', 'deployment/shop', '--replicas=2');
    await waitFor('the worker is shut down', workerStatus, (status) => status !== 'running');
    await worker.powerOff();
    expect(await readPods('shop', 'spec.nodeName')).to.equal('worker-2 worker-2');
    const created = await kubectl('get', 'events', '--field-selector=reason=SuccessfulCreate');
    for (const app of ['tolerant', 'pinned'])
      expect(created.split(`Created pod: ${app}-`).length - 1, `pods of ${app}`).to.equal(2);
    await until('node/worker-1', 'condition=Ready=Unknown');

    clock.leap(9 * MINUTE);
    await waitFor('the worker is started', workerStatus, (status) => status === 'running');
    await untilMessage('worker-1 is not Ready yet');
    await worker.powerOn();
    await until('nmaint/kernel', 'condition=Complete');
    expect(
      await read('node/worker-1', '{.spec.unschedulable}{.metadata.annotations.pve-cslb\\.io/drained}'),
    ).to.equal('');
    await until('deployment/pinned', 'condition=Available');
    expect(posts('/status').map(({ path }) => path)).to.deep.equal(['/nodes/pve3/status']);
    expect(proxmox.cluster.violations()).to.deep.equal([]);
  });

  it('lets its namespace go during a reboot, which the next installation finishes', async () => {
    const [worker = expect.fail('no node')] = cluster.nodes;
    await kubectl('delete', 'nmaint/kernel', 'pdb/shop');
    await kubectl('delete', 'deployments', 'shop', 'tolerant', 'pinned', '--cascade=foreground');
    const spec = { nodes: ['pve3'], onlyIf: 'Always', guestsThatCannotMove: 'Shutdown' };
    await cluster.api.create(nodeMaintenance(named('again'), spec));
    await waitFor('the worker is shut down', workerStatus, (status) => status !== 'running');
    await worker.powerOff();
    expect(await read('nmaint/again', '{.metadata.finalizers}')).to.include('pve-cslb.io/reboot');
    await kubectl('delete', 'namespace', NAMESPACE, '--timeout=5m');

    clock.leap(9 * MINUTE);
    expect(workerStatus()).to.equal('stopped');
    const before = proxmox.requests().length;
    await install();
    await waitFor('the worker is started', workerStatus, (status) => status === 'running');
    await worker.powerOn();
    const isUnlocked = () =>
      proxmox
        .requests()
        .slice(before)
        .some(({ method }) => method === 'DELETE');
    await waitFor('the lock is released', isUnlocked, Boolean);
    const readCordon = () => read('node/worker-1', '{.spec.unschedulable}');
    await waitFor('the node is uncordoned', readCordon, (cordon) => cordon === '');
    expect(posts('/status')).to.have.length(2);
    expect(proxmox.cluster.violations()).to.deep.equal([]);
  });

  async function install(): Promise<void> {
    const image = { ...OPERATOR_IMAGE, tag: TAGS.installed, pullPolicy: 'Never' };
    // On a busy machine, the default CPU request would starve the pod.
    const values = 'rbac.labelNodes=true,rbac.evictPods=true,resources.requests.cpu=500m';
    await cluster.helm(
      'install',
      ...RELEASE,
      '--create-namespace',
      `--set-json=image=${JSON.stringify(image)}`,
      `--set=${values}`,
    );
    await cluster.api.create(credentials(named('lab-pve'), OPERATOR_TOKEN));
    await cluster.api.create(authority(named('lab-ca'), proxmox.caCertificate));
    await cluster.api.create(pveCluster(named('lab'), proxmox.url));
    await until('pve/lab', 'condition=Ready');
  }

  async function untilMessage(text: string): Promise<void> {
    const path = `/apis/pve-cslb.io/v1alpha1/namespaces/${NAMESPACE}/nodemaintenances/kernel`;
    const conditions = async () =>
      JSON.stringify(JSON.parse((await cluster.api.ask({ method: 'GET', path })).text).status?.conditions);
    await waitFor(`the maintenance reports '${text}'`, conditions, (found) => found.includes(text));
  }
});
