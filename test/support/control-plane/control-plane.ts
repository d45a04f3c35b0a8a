import { randomBytes } from 'node:crypto';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ensureControlPlane } from '../../../scripts/tools/control-plane.mjs';
import type { KubernetesObject } from '../../../src/kubernetes/client/kubernetes-object.ts';
import { freePort } from '../processes/free-port.ts';
import { createReaper, type Reaper } from '../processes/reaper.ts';
import { type CommandResult, runCommand } from '../processes/run-command.ts';
import { type ServerProcess, startServerProcess } from '../processes/server-process.ts';
import { waitUntilReady } from '../processes/wait-until-ready.ts';
import { type AdminApi, createAdminApi } from './admin-api.ts';
import { type AuditedRequest, readAuditLog, writeAuditPolicy } from './audit-log.ts';
import {
  apiServerArguments,
  etcdArguments,
  SERVICE_ADDRESS,
  tokenAuthFile,
} from './control-plane-arguments.ts';
import { kubeconfigText } from './kubeconfig.ts';
import { writeServiceAccountKeys } from './service-account-keys.ts';

/** Who a kubeconfig speaks for: a user named in `startControlPlane`, or a ServiceAccount that exists. */
export type Subject = { readonly user: string } | { readonly serviceAccount: ServiceAccountName };

export interface ServiceAccountName {
  readonly namespace: string;
  readonly name: string;
}

/** etcd and kube-apiserver on loopback: no controllers, so nothing collects garbage or finishes deleting a namespace. */
export interface ControlPlane {
  /** Path of a kubeconfig in group `system:masters`. */
  readonly adminKubeconfig: string;
  readonly serverUrl: string;
  /** Path of the PEM file by which the API server is known. */
  readonly certificateAuthority: string;
  /** What a ServiceAccount asked the API server so far, and what it was answered. */
  requestsOf(account: ServiceAccountName): readonly AuditedRequest[];
  readonly api: AdminApi;
  /** Runs kubectl as the administrator, `input` on its standard input. Resolves whatever its exit code. */
  kubectl(args: readonly string[], input?: string): Promise<CommandResult>;
  /** Puts an object into etcd as it is, its uid and managed fields too, as if an earlier API server had stored it. */
  store(plural: string, object: KubernetesObject): Promise<void>;
  /** Path of a new kubeconfig that speaks for `subject` and nobody else; a ServiceAccount's token lasts a day. */
  kubeconfigFor(subject: Subject): Promise<string>;
  /** With SIGKILL: clients see connections reset, then refused. etcd and so every object stays. */
  killApiServer(): Promise<void>;
  /** Starts a killed kube-apiserver on its old port, with its old certificate; resolves when it is ready. */
  restartApiServer(): Promise<void>;
  /** Kills etcd with SIGKILL and starts it again with its data. kube-apiserver stays and answers errors meanwhile. */
  restartEtcd(): Promise<void>;
  /** Kills both and removes their files. Happens by itself when this process ends, however it ends. */
  stop(): Promise<void>;
}

export interface ControlPlaneOptions {
  /** Users without any right, for `kubeconfigFor`. */
  readonly users?: readonly string[];
  /** Aborted while it starts, it is given up; afterwards there is `stop`. */
  readonly signal?: AbortSignal;
  /** Listens at the Service's own address, so pods need no kube-proxy. Only in a private network namespace. */
  readonly servesPods?: boolean;
}

/** With more memory than by default, Go needs a fifth less CPU time until they are ready. */
const ENVIRONMENT = { ...process.env, GOGC: '400' };

const DAY_SECONDS = 86_400;

/**
 * Builds the control plane first where it is neither in the cache nor in `KUBEBUILDER_ASSETS`; then takes about 3 s.
 *
 * Everything is killed with SIGKILL: after SIGTERM a kube-apiserver goes on serving open watches, and without its
 * etcd it does not exit at all.
 */
export async function startControlPlane(options: ControlPlaneOptions = {}): Promise<ControlPlane> {
  const binaries = await ensureControlPlane(process.env);
  const directory = await mkdtemp(join(tmpdir(), 'pve-cslb-control-plane-'));
  const reaper = createReaper(directory);
  try {
    return await startIn(directory, binaries, options, reaper);
  } catch (error) {
    await reaper.reap();
    throw error;
  }
}

async function startIn(
  directory: string,
  binaries: string,
  { users = [], signal, servesPods = false }: ControlPlaneOptions,
  reaper: Reaper,
): Promise<ControlPlane> {
  const tokens = new Map(['admin', ...users].map((name) => [name, randomBytes(24).toString('hex')]));
  const adminToken = tokenOf('admin');
  const files = {
    tokens: join(directory, 'tokens.csv'),
    certificates: join(directory, 'certificates'),
    audit: await writeAuditPolicy(directory),
    ...(await writeServiceAccountKeys(directory)),
  };
  await writeFile(files.tokens, tokenAuthFile(tokens), { mode: 0o600 });

  const etcdPort = await freePort();
  const peerPort = await freePort();
  const startEtcd = () =>
    startServerProcess({
      name: 'etcd',
      binary: join(binaries, 'etcd'),
      args: etcdArguments({ clientPort: etcdPort, peerPort, dataDirectory: join(directory, 'etcd') }),
      environment: ENVIRONMENT,
      directory,
      reaper,
    });
  let etcd = startEtcd();

  const port = servesPods ? 443 : await freePort();
  const serverUrl = `https://${servesPods ? SERVICE_ADDRESS : '127.0.0.1'}:${port}`;
  const certificateAuthority = join(files.certificates, 'apiserver.crt');
  let apiServer = await startApiServer();
  let kubeconfigs = 0;
  const adminKubeconfig = await writeKubeconfig(adminToken);
  const api = createAdminApi({ url: serverUrl, certificateAuthority, token: adminToken });

  async function startApiServer(): Promise<ServerProcess> {
    const started = startServerProcess({
      name: 'kube-apiserver',
      binary: join(binaries, 'kube-apiserver'),
      args: apiServerArguments({ port, etcdPort, files, servesPods }),
      environment: ENVIRONMENT,
      directory,
      reaper,
    });
    await untilReady(started);
    return started;
  }

  function untilReady(server: ServerProcess): Promise<void> {
    return waitUntilReady({
      url: `${serverUrl}/readyz`,
      token: adminToken,
      processes: [etcd, server],
      signal,
    });
  }

  function tokenOf(user: string): string {
    const token = tokens.get(user);
    if (token !== undefined) return token;
    throw new Error(
      `No user ${user} in this control plane: name it in startControlPlane({ users: ['${user}'] }).`,
    );
  }

  async function writeKubeconfig(token: string): Promise<string> {
    kubeconfigs += 1;
    const path = join(directory, `kubeconfig-${kubeconfigs}.yaml`);
    await writeFile(path, await kubeconfigText({ serverUrl, certificateAuthority, token }), { mode: 0o600 });
    return path;
  }

  function kubectl(args: readonly string[], input?: string): Promise<CommandResult> {
    const common = ['--kubeconfig', adminKubeconfig, '--cache-dir', join(directory, 'kubectl-cache')];
    // A person's own kuberc must not change what a test's kubectl does.
    const environment = { ...process.env, KUBERC: 'off' };
    return runCommand(join(binaries, 'kubectl'), [...common, ...args], environment, input);
  }

  return {
    adminKubeconfig,
    serverUrl,
    certificateAuthority,
    api,
    requestsOf: ({ namespace, name }) =>
      readAuditLog(files.audit.log, `system:serviceaccount:${namespace}:${name}`),
    kubectl,
    async store(plural, object) {
      const { namespace, name } = object.metadata;
      const [group] = object.apiVersion.split('/');
      const encoded = (text: string) => Buffer.from(text).toString('base64');
      const key = encoded(`/registry/${group}/${plural}/${namespace}/${name}`);
      const body = JSON.stringify({ key, value: encoded(JSON.stringify(object)) });
      const answer = await fetch(`http://127.0.0.1:${etcdPort}/v3/kv/put`, { method: 'POST', body });
      if (!answer.ok) throw new Error(`etcd does not take ${namespace}/${name}: ${await answer.text()}`);
    },
    async kubeconfigFor(subject) {
      if ('user' in subject) return writeKubeconfig(tokenOf(subject.user));
      const { namespace, name } = subject.serviceAccount;
      return writeKubeconfig(await api.tokenFor(namespace, name, { expirationSeconds: DAY_SECONDS }));
    },
    async killApiServer() {
      await apiServer.kill();
    },
    async restartApiServer() {
      await apiServer.kill();
      apiServer = await startApiServer();
    },
    async restartEtcd() {
      await etcd.kill();
      etcd = startEtcd();
      await untilReady(apiServer);
    },
    async stop() {
      api.close();
      await Promise.all([apiServer.kill(), etcd.kill()]);
      await reaper.reap();
    },
  };
}
