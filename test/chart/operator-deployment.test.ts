import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { parse } from 'yaml';
import { addressesOf } from '../../scripts/generate/addresses.ts';
import { readFlags } from '../../src/commands/operator/flags.ts';
import { chartFolder } from '../support/chart/helm.ts';
import { renderOperator } from '../support/chart/workload.ts';

const FOLDER = chartFolder('pve-cslb-operator');
const PACKAGE = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8'));
const EXTENDED = [join(FOLDER, 'ci', 'extended-values.yaml')];

/** The flags as the operator itself reads them. */
async function flags(values: object) {
  const { container } = await renderOperator({ values });
  const [command, ...args] = container.args ?? [];
  expect(command).to.equal('operator');
  return readFlags(args, { POD_NAMESPACE: 'pve-cslb-system' });
}

describe('the arguments in the operator chart', () => {
  it('are accepted by the operator, and match its defaults', async () => {
    expect(await flags({})).to.deep.equal({
      ...readFlags([], { POD_NAMESPACE: 'pve-cslb-system' }),
      namespaces: [],
    });
  });

  it('follow the values @extended', async () => {
    const read = await flags({
      watchNamespaces: ['a', 'b'],
      logLevel: 'debug',
      leaderElection: { leaseName: 'mine', leaseDuration: '1m', renewDeadline: '40s', retryPeriod: '5s' },
      health: { port: 9081 },
      metrics: { port: 9080 },
    });
    expect(read).to.deep.equal({
      namespaces: ['a', 'b'],
      logLevel: 'debug',
      leaderElection: {
        lease: { namespace: 'pve-cslb-system', name: 'mine' },
        timing: { leaseDurationMs: 60_000, renewDeadlineMs: 40_000, retryPeriodMs: 5_000 },
      },
      healthAddress: { host: undefined, port: 9081 },
      metricsAddress: { host: undefined, port: 9080 },
    });
  });

  it('turn off leader election and metrics @extended', async () => {
    const read = await flags({ leaderElection: { enabled: false }, metrics: { enabled: false } });
    expect(read.leaderElection).to.equal(undefined);
    expect(read.metricsAddress).to.equal(undefined);
  });

  it('give releases of different names different Leases @extended', async () => {
    const leases = await Promise.all(
      ['one', 'two'].map(async (release) => {
        const { container } = await renderOperator({ release });
        return readFlags(container.args?.slice(1) ?? [], { POD_NAMESPACE: 'x' }).leaderElection?.lease.name;
      }),
    );
    expect(new Set(leases).size).to.equal(2);
  });
});

describe('the pods of the operator chart @extended', () => {
  it('fit the Pod Security Standard restricted @core', async () => {
    const { pod, container } = await renderOperator();
    expect(pod.securityContext).to.deep.include({
      runAsNonRoot: true,
      seccompProfile: { type: 'RuntimeDefault' },
    });
    expect(pod.securityContext).to.have.property('runAsUser').that.is.a('number').greaterThan(0);
    expect(container.securityContext).to.deep.equal({
      allowPrivilegeEscalation: false,
      capabilities: { drop: ['ALL'] },
      privileged: false,
      readOnlyRootFilesystem: true,
    });
  });

  it('leave the user to OpenShift if the values do', async () => {
    const podSecurityContext = { runAsUser: null, runAsGroup: null, fsGroup: null };
    const { pod } = await renderOperator({ values: { podSecurityContext } });
    expect(pod.securityContext).to.deep.equal({
      runAsNonRoot: true,
      seccompProfile: { type: 'RuntimeDefault' },
    });
  });

  it('know their name, their namespace and their checkpoints', async () => {
    const { container } = await renderOperator();
    expect(container.env).to.deep.equal([
      { name: 'POD_NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
      { name: 'POD_NAMESPACE', valueFrom: { fieldRef: { fieldPath: 'metadata.namespace' } } },
      { name: 'CHECKPOINT_CONFIGMAP', value: 'pve-cslb-system/pve-cslb-operator-checkpoints' },
    ]);
  });

  it('are probed at the named port of their probes', async () => {
    const { container } = await renderOperator({ values: { health: { port: 9081 } } });
    expect(container.ports).to.deep.include({ name: 'health', containerPort: 9081, protocol: 'TCP' });
    expect(container.livenessProbe).to.deep.equal({
      httpGet: { path: '/healthz', port: 'health' },
      initialDelaySeconds: 0,
      periodSeconds: 20,
      timeoutSeconds: 5,
      failureThreshold: 3,
    });
    expect(container.readinessProbe).to.deep.equal({
      httpGet: { path: '/readyz', port: 'health' },
      initialDelaySeconds: 0,
      periodSeconds: 10,
      timeoutSeconds: 5,
      failureThreshold: 3,
    });
  });

  it('run the image of the version of the project', async () => {
    const chart = parse(readFileSync(join(FOLDER, 'Chart.yaml'), 'utf8'));
    const { container } = await renderOperator();
    expect(chart.version).to.equal(PACKAGE.version);
    expect(chart.appVersion).to.equal(PACKAGE.version);
    expect(container.image).to.equal(`${addressesOf(PACKAGE).image}:${PACKAGE.version}`);
  });

  it('run a tag with its digest, keep the digest out of all labels, and still prefer image.digest', async () => {
    const [pinned, other] = [`sha256:${'ab'.repeat(32)}`, `sha256:${'cd'.repeat(32)}`];
    const image = { registry: '', repository: 'a/b', tag: `0.1.0@${pinned}` };
    const { container, objects } = await renderOperator({ values: { image } });
    expect(container.image).to.equal(`a/b:0.1.0@${pinned}`);
    const withoutImages = JSON.stringify(objects, (key, value) => (key === 'image' ? undefined : value));
    expect(withoutImages).to.include('app.kubernetes.io/version').and.not.include('abababab');
    const overridden = await renderOperator({ values: { image: { ...image, digest: other } } });
    expect(overridden.container.image).to.equal(`a/b@${other}`);
  });

  it('run the configured image, preferring the digest and the global registry', async () => {
    const image = async (values: object) => (await renderOperator({ values })).container.image;
    const digest = `sha256:${'ab'.repeat(32)}`;
    expect(await image({ image: { registry: 'r.example', repository: 'a/b', tag: 'v2' } })).to.equal(
      'r.example/a/b:v2',
    );
    expect(await image({ image: { registry: '', repository: 'a/b', tag: 'v2' } })).to.equal('a/b:v2');
    expect(await image({ image: { repository: 'a/b', tag: 'v2', digest } })).to.equal(
      `${PACKAGE.publishing.registry}/a/b@${digest}`,
    );
    expect(await image({ global: { imageRegistry: 'mirror.example' } })).to.equal(
      `mirror.example/${addressesOf(PACKAGE).imageRepository}:${PACKAGE.version}`,
    );
  });

  it('are replaced one after the other without leader election, and side by side with it', async () => {
    const strategy = async (values: object) => (await renderOperator({ values })).spec.strategy;
    expect(await strategy({})).to.deep.equal({ type: 'RollingUpdate' });
    expect(await strategy({ leaderElection: { enabled: false } })).to.deep.equal({ type: 'Recreate' });
  });

  it("follow the configured spread constraints, which select the operator's pods by default", async () => {
    const constraint = {
      maxSkew: 1,
      topologyKey: 'kubernetes.io/hostname',
      whenUnsatisfiable: 'DoNotSchedule',
    };
    const own = { ...constraint, labelSelector: { matchLabels: { a: 'b' } } };
    const { pod, spec } = await renderOperator({ values: { topologySpreadConstraints: [constraint, own] } });
    expect(pod.topologySpreadConstraints).to.deep.equal([
      { ...constraint, labelSelector: spec.selector },
      own,
    ]);
  });

  it('take everything that the values add, with its templates rendered', async () => {
    const { pod, spec, container, objects, deployment } = await renderOperator({
      files: EXTENDED,
      release: 'lab',
    });
    expect(pod).to.deep.include({
      runtimeClassName: 'gvisor',
      schedulerName: 'second-scheduler',
      dnsPolicy: 'None',
      dnsConfig: { nameservers: ['192.0.2.53'], options: [{ name: 'ndots', value: '1' }] },
      hostAliases: [{ ip: '192.0.2.11', hostnames: ['pve1.example'] }],
      terminationGracePeriodSeconds: 60,
      volumes: [{ name: 'scratch', emptyDir: {} }],
    });
    expect(pod.initContainers).to.have.length(1);
    expect(pod.containers.map(({ image }) => image)).to.deep.equal([
      'local/pve-cslb-operator:dev',
      `proxy:${PACKAGE.version}`,
    ]);
    expect(container.args?.at(-1)).to.equal('--context=');
    expect(container.env).to.deep.include({
      name: 'HTTPS_PROXY',
      value: 'http://proxy.pve-cslb-system:3128',
    });
    expect(container.envFrom).to.deep.equal([{ secretRef: { name: 'lab-environment', optional: true } }]);
    expect(container.volumeMounts).to.deep.equal([{ name: 'scratch', mountPath: '/tmp' }]);
    expect(container.startupProbe).to.deep.equal({
      httpGet: { path: '/healthz', port: 'health' },
      initialDelaySeconds: 0,
      periodSeconds: 2,
      timeoutSeconds: 5,
      failureThreshold: 30,
    });
    expect(spec.revisionHistoryLimit).to.equal(0);
    expect(spec.template.metadata.annotations['checksum/extra']).to.match(/^[0-9a-f]{64}$/);
    expect(spec.template.metadata.labels).to.include({ 'sidecar.istio.io/inject': 'false' });
    expect(deployment.metadata.annotations).to.include({ 'reloader.stakater.com/auto': 'true' });
    const extra = objects.filter(({ kind }) => kind === 'ConfigMap').map(({ metadata }) => metadata.name);
    expect(extra).to.have.members(['lab-extra', 'pve-balancer-checkpoints', 'pve-balancer-text']);
  });

  it('accept tolerations, affinity, priority and image pull Secrets', async () => {
    const values = {
      tolerations: [{ operator: 'Exists' }],
      affinity: { podAntiAffinity: { x: '{{ .Release.Name }}' } },
      priorityClassName: 'system-cluster-critical',
      global: { imagePullSecrets: [{ name: 'one' }, { name: 'two' }] },
      imagePullSecrets: [{ name: 'two' }, { name: 'three' }],
    };
    const { pod } = await renderOperator({ values, release: 'lab' });
    expect(pod).to.deep.include({
      tolerations: [{ operator: 'Exists' }],
      affinity: { podAntiAffinity: { x: 'lab' } },
      priorityClassName: 'system-cluster-critical',
      imagePullSecrets: [{ name: 'one' }, { name: 'two' }, { name: 'three' }],
    });
  });
});
