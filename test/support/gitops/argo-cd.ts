import { readFileSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import type { ChartLab } from '../chart/chart-lab.ts';
import { helmPath } from '../chart/helm.ts';
import { schemalessCrd } from '../crds/schemaless-crd.ts';
import { freePort } from '../processes/free-port.ts';
import { startServerProcess } from '../processes/server-process.ts';
import { waitFor } from '../processes/wait-for.ts';

/** Argo CD's controller, repo server and API server with their Redis, as plain processes. */
export interface ArgoCd {
  /** Makes Argo CD look for new commits now, as a webhook does. */
  refresh(application: string): Promise<void>;
  /** Runs a resource action on an object of the Application `proxmox`, as the web UI does. */
  act(
    action: string,
    object: { kind: string; namespace: string; name: string },
    parameters?: Readonly<Record<string, string>>,
  ): Promise<void>;
}

const NAMESPACE = 'argocd';

async function install({ kubectl }: ChartLab, settingsFile: string): Promise<void> {
  const inArgo = (...args: readonly string[]) => kubectl([`--namespace=${NAMESPACE}`, ...args]);
  const create = (object: object) => kubectl(['create', '--filename=-'], JSON.stringify(object));
  await kubectl(['create', 'namespace', NAMESPACE]);
  // The binary does not contain Argo CD's CRDs, and it needs no schema.
  for (const kind of ['Application', 'ApplicationSet', 'AppProject'])
    await create(schemalessCrd('argoproj.io', 'v1alpha1', kind));
  await kubectl(['wait', '--for=condition=Established', 'crd', '--all']);
  await inArgo('create', `--filename=${settingsFile}`);
  await inArgo('create', 'configmap', 'argocd-rbac-cm');
  await inArgo('create', 'secret', 'generic', 'argocd-secret', '--from-literal=server.secretkey=test');
  await inArgo('label', 'configmap,secret', '--all', 'app.kubernetes.io/part-of=argocd');
  await create({
    apiVersion: 'argoproj.io/v1alpha1',
    kind: 'AppProject',
    metadata: { name: 'default', namespace: NAMESPACE },
    spec: {
      sourceRepos: ['*'],
      destinations: [{ server: '*', namespace: '*' }],
      clusterResourceWhitelist: [{ group: '*', kind: '*' }],
    },
  });
}

/**
 * Starts Argo CD with `settingsFile` as its argocd-cm. It ends with the lab. `hasServerSideDiff` is the setting of the
 * whole installation.
 */
export async function startArgoCd(
  lab: ChartLab,
  settingsFile: string,
  { hasServerSideDiff = false } = {},
): Promise<ArgoCd> {
  const { directory, reaper, controlPlane } = lab;
  await install(lab, settingsFile);
  const kubeconfig = join(directory, 'argocd-kubeconfig');
  writeFileSync(kubeconfig, readFileSync(controlPlane.adminKubeconfig));
  await lab.kubectl([
    `--kubeconfig=${kubeconfig}`,
    'config',
    'set-context',
    '--current',
    '--namespace=argocd',
  ]);
  const environment = {
    PATH: [dirname(await helmPath()), process.env.PATH].join(delimiter),
    HOME: directory,
    TMPDIR: directory,
    KUBECONFIG: kubeconfig,
    // With this, the destination https://kubernetes.default.svc means the kubeconfig's server.
    ARGOCD_FAKE_IN_CLUSTER: 'true',
    ARGOCD_GPG_ENABLED: 'false',
    ARGOCD_ASK_PASS_SOCK: join(directory, 'ask-pass.sock'),
    ARGOCD_PLUGINSOCKFILEPATH: directory,
  };
  const start = (name: string, binary: string, args: readonly string[]) =>
    startServerProcess({
      ...{ name, binary, args, directory, reaper },
      environment: { ...environment, ARGOCD_BINARY_NAME: name },
    });
  const [redisPort, repoPort, apiPort] = [await freePort(), await freePort(), await freePort()];
  const redis = `--redis=127.0.0.1:${redisPort}`;
  const backends = [redis, `--repo-server=127.0.0.1:${repoPort}`, '--repo-server-plaintext'];
  const listen = ['--address=127.0.0.1', '--metrics-address=127.0.0.1', '--metrics-port=0'];
  const processes = [
    start('redis', 'redis-server', ['--bind', '127.0.0.1', '--port', String(redisPort), '--save', '']),
    start('argocd-repo-server', 'argocd', [...listen, `--port=${repoPort}`, '--disable-tls', redis]),
    start('argocd-application-controller', 'argocd', [
      ...backends,
      '--persist-resource-health',
      `--server-side-diff-enabled=${hasServerSideDiff}`,
    ]),
    start('argocd-server', 'argocd', [
      ...listen,
      `--port=${apiPort}`,
      '--insecure',
      '--disable-auth',
      ...backends,
    ]),
  ];
  const api = `http://127.0.0.1:${apiPort}`;
  const ended = () => processes.find((each) => !each.isRunning());
  await waitFor('Argo CD has started', async () => !!ended() || (await fetch(`${api}/healthz`)).ok, Boolean);
  if (ended()) throw new Error(`${ended()?.name} has ended:\n${ended()?.logTail()}`);

  return {
    async refresh(application) {
      const request = 'argocd.argoproj.io/refresh=normal';
      await lab.kubectl([
        'annotate',
        '--overwrite',
        `--namespace=${NAMESPACE}`,
        'application',
        application,
        request,
      ]);
    },
    async act(action, { kind, namespace, name }, parameters = {}) {
      const resourceActionParameters = Object.entries(parameters).map(([key, value]) => ({
        name: key,
        value,
      }));
      const object = { group: 'pve-cslb.io', version: 'v1alpha1', kind, namespace, resourceName: name };
      const response = await fetch(`${api}/api/v1/applications/proxmox/resource/actions/v2`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ ...object, name: 'proxmox', action, resourceActionParameters }),
      });
      if (!response.ok) throw new Error(`The action ${action} failed: ${await response.text()}`);
    },
  };
}
