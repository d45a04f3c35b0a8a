import { X509Certificate } from 'node:crypto';
import { createAccounts } from '../../../../simulator/access/accounts.ts';
import { createClusterCertificates } from '../../../../simulator/access/cluster-certificates.ts';
import { createPermissions } from '../../../../simulator/access/permissions.ts';
import { createTickets } from '../../../../simulator/access/tickets.ts';
import { createUserConfig } from '../../../../simulator/access/user-config.ts';
import { createControl } from '../../../../simulator/control.ts';
import { ApiError } from '../../../../simulator/endpoints/common/api-error.ts';
import { authenticate } from '../../../../simulator/http/authentication.ts';
import { type DispatchContext, dispatch } from '../../../../simulator/http/dispatch.ts';
import { createFaults } from '../../../../simulator/http/faults.ts';
import { failure, success } from '../../../../simulator/http/response.ts';
import type { ScenarioDocument } from '../../../../simulator/scenario/document.ts';
import { createScenario } from '../../../../simulator/scenario/read-document.ts';
import { startCluster } from '../../../../simulator/start-cluster.ts';
import { clockOf } from '../../../../simulator/world/node.ts';
import type { Clock } from '../../../../src/lib/clock.ts';
import { createRandom } from '../../../../src/lib/random.ts';
import { classifyConnectionError } from '../../../../src/proxmox/client/connection-failure.ts';
import { PVE_CLUSTER_SETTINGS } from '../../../../src/proxmox/client/settings.ts';
import type { ExchangeRequest, Transport } from '../../../../src/proxmox/client/transport.ts';

export type SocketlessCluster = Awaited<ReturnType<typeof startSocketlessCluster>>;

const ENDPOINT_COUNT = 3;
/** How long a connection to a node that is off takes to fail. */
const UNREACHABLE_MS = 3_000;

/** Starts a simulated cluster whose transport calls the API's handlers directly, so that days pass in seconds. */
export async function startSocketlessCluster(document: ScenarioDocument, clock: Clock) {
  const scenario = createScenario(document);
  const cluster = startCluster(scenario, clock.now());
  const settle = () => cluster.timeline.advanceTo(clock.now());
  const userConfig = createUserConfig(scenario.users);
  const accounts = createAccounts(userConfig, clock.now());
  const tickets = createTickets();
  const random = createRandom(scenario.seed);
  const nodes = [...cluster.nodes.values()];
  const certificates = await createClusterCertificates(cluster, '127.0.0.1');
  const parseCertificates = () =>
    new Map(
      nodes
        .slice(0, ENDPOINT_COUNT)
        .map(({ name }) => [name, new X509Certificate(certificates.servedBy(name).certificate)]),
    );
  let servedCertificates = parseCertificates();
  const shared = {
    ...{ cluster, accounts, tickets, userConfig, random },
    permissions: createPermissions(userConfig, (vmid) => cluster.guests.get(vmid)?.pool),
    certificates,
  };
  // The URLs are only keys. No socket is opened.
  const endpoints = new Map(
    nodes
      .slice(0, ENDPOINT_COUNT)
      .map((localNode, position) => [`https://127.0.0.1:${8006 + position}`, { ...shared, localNode }]),
  );
  /** The nodes whose pveproxy refuses connections. */
  const stoppedProxies = new Set<string>();
  let requestCount = 0;

  function execute(context: DispatchContext, { method, path, query, form, headers }: ExchangeRequest) {
    try {
      const [, forwardedTo = ''] = /^\/nodes\/([^/]+)\//.exec(path) ?? [];
      if (stoppedProxies.has(forwardedTo)) throw new ApiError(595, 'Connection refused', { body: 'None' });
      const { profile } = context.localNode;
      const caller = authenticate(context, { request: { method, headers }, path, profile, now: clock.now() });
      const values = Object.entries({ ...query, ...form }).map(([name, value]) => [name, String(value)]);
      const parameters = Object.fromEntries(values);
      const { result, delayMs } = dispatch(context, { method, path, parameters, caller });
      return { reply: success(result, 'json'), delayMs };
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      return { reply: failure(error, 'json'), delayMs: error.delayMs };
    }
  }

  const transport: Transport = {
    batchesReads: true,
    close: async () => undefined,
    async send(request, signal) {
      signal.throwIfAborted();
      settle();
      requestCount += 1;
      const { endpoint, method, path } = request;
      const context = endpoints.get(endpoint);
      if (!context) throw new Error(`${endpoint} is no endpoint of the simulated cluster`);
      const { name, online } = context.localNode;
      if (!online) await clock.sleep(UNREACHABLE_MS, signal);
      if (!online || stoppedProxies.has(name)) {
        const error = { code: online ? 'ECONNREFUSED' : 'EHOSTUNREACH', syscall: 'connect' };
        return classifyConnectionError(error, request, { names: PVE_CLUSTER_SETTINGS, hasCa: true });
      }
      const { reply, delayMs } = execute(context, request);
      if (delayMs > 0) await clock.sleep(delayMs, signal);
      const { status, reason, contentType, body = '' } = reply;
      const date = Math.floor(clockOf(context.localNode, clock.now()) / 1_000) * 1_000;
      const certificate = servedCertificates.get(name);
      const head = { server: 'pve-api-daemon/3.0', date };
      const response = { endpoint, method, path, status, reason, contentType, body, certificate, ...head };
      return { kind: 'Answered', response };
    },
  };
  const faults = createFaults(random);
  return {
    ...{ scenario, cluster, settle, transport, stoppedProxies },
    permissions: shared.permissions,
    control: createControl({
      ...{ cluster, accounts, tickets, faults, certificates, settle },
      setListening: () => undefined,
      async restartProxies() {
        servedCertificates = parseCertificates();
      },
    }),
    urls: [...endpoints.keys()],
    caCertificate: certificates.current().authority.certificate,
    currentIdentity: certificates.current,
    requestCount: () => requestCount,
  };
}
