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

/** A kubeconfig's identity: a user named in `startControlPlane`, or an existing ServiceAccount. */
export type Subject = { readonly user: string } | { readonly serviceAccount: ServiceAccountName };

export interface ServiceAccountName {
  readonly namespace: string;
  readonly name: string;
}

/**
 * etcd and kube-apiserver on loopback: no controllers, so nothing collects garbage or finishes deleting a
 * namespace.
 */
export interface ControlPlane {
  /** Path of a kubeconfig in group `system:masters`. */
  readonly adminKubeconfig: string;
  readonly serverUrl: string;
  /** The path of the PEM file that verifies the API server's certificate. */
  readonly certificateAuthority: string;
  /** Returns a ServiceAccount's requests so far, with their response codes. */
  requestsOf(account: ServiceAccountName): readonly AuditedRequest[];
  readonly api: AdminApi;
  /** Runs kubectl as the administrator, `input` on its standard input. Resolves whatever its exit code. */
  kubectl(args: readonly string[], input?: string): Promise<CommandResult>;
  /**
   * Writes an object directly to etcd, including its UID and managed fields, as if an earlier API server had
   * stored it.
   */
  store(plural: string, object: KubernetesObject): Promise<void>;
  /** Writes a kubeconfig for `subject` and returns its path. A ServiceAccount's token is valid for a day. */
  kubeconfigFor(subject: Subject): Promise<string>;
  /** Kills kube-apiserver with SIGKILL, so connections are reset and then refused. etcd keeps all objects. */
  killApiServer(): Promise<void>;
  /** Starts a killed kube-apiserver on its old port, with its old certificate; resolves when it is ready. */
  restartApiServer(): Promise<void>;
  /**
   * Kills etcd with SIGKILL and starts it again with its data. kube-apiserver keeps running and returns
   * errors meanwhile.
   */
  restartEtcd(): Promise<void>;
  /** Kills both servers and removes their files. This also happens whenever this process exits. */
  stop(): Promise<void>;
}

export interface ControlPlaneOptions {
  /** Users without any permissions, for `kubeconfigFor`. */
  readonly users?: readonly string[];
  /** Cancels the startup. After that, use `stop`. */
  readonly signal?: AbortSignal;
  /**
   * Listens at the Service's own address, so pods need no kube-proxy. Only in a private network namespace.
   */
  readonly servesPods?: boolean;
}

/** Less frequent garbage collection saves a fifth of the servers' startup CPU time. */
const ENVIRONMENT = { ...process.env, GOGC: '400' };

const DAY_SECONDS = 86_400;

/**
 * Starts a control plane in about 3 s. The binaries are downloaded or built first, unless they are cached or
 * in `KUBEBUILDER_ASSETS`.
 *
 * The servers are stopped with SIGKILL. After SIGTERM, kube-apiserver keeps serving open watches, and never
 * exits if etcd is gone.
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
    // The user's own kuberc must not change what a test's kubectl does.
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
