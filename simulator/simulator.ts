import { isIP } from 'node:net';
import { type Clock, systemClock } from '../src/lib/clock.ts';
import { type Logger, silentLogger } from '../src/lib/logger.ts';
import { createRandom } from '../src/lib/random.ts';
import { createAccounts } from './access/accounts.ts';
import type { ClusterIdentity } from './access/certificates.ts';
import { type ClusterCertificates, createClusterCertificates } from './access/cluster-certificates.ts';
import { createPermissions } from './access/permissions.ts';
import { createTickets } from './access/tickets.ts';
import { createUserConfig, type UserConfig } from './access/user-config.ts';
import { type ClusterView, createClusterView } from './cluster-view.ts';
import { type Control, createControl } from './control.ts';
import { applyEvent } from './events.ts';
import { createFaults } from './http/faults.ts';
import { createRequestLog, type RequestRecord } from './http/request-log.ts';
import { type ApiServer, createApiServer } from './http/server.ts';
import { createListeners } from './listeners.ts';
import { scaledClock } from './scaled-clock.ts';
import type { ScenarioDocument } from './scenario/document.ts';
import { createScenario } from './scenario/read-document.ts';
import { startCluster } from './start-cluster.ts';
import type { Cluster } from './world/cluster.ts';

export interface SimulatorOptions {
  readonly scenario: ScenarioDocument;
  /**
   * The base clock. Defaults to the system clock. Simulated time starts at the base clock's current time, and
   * runs `scenario.speed` times faster than the base clock.
   */
  readonly clock?: Clock;
  /** The address to listen on. Defaults to 127.0.0.1. */
  readonly host?: string;
  /** The addresses of the nodes that do not listen on `host`, by name. A node's certificate has its `ip`. */
  readonly nodeHosts?: Readonly<Record<string, string>>;
  /**
   * The first node's port. With `listen: perNode`, the other nodes of an address get the following ports.
   * By default, any free ports are used.
   */
  readonly port?: number;
  /**
   * The certificates of an earlier simulator instance to reuse. By default, new certificates are generated.
   */
  readonly identity?: ClusterIdentity;
  /** How long a 401 is delayed, in simulated time. Defaults to 3000, as in PVE. */
  readonly unauthorizedDelayMs?: number;
  readonly logger?: Logger;
}

/** A simulated Proxmox VE cluster that serves the same HTTP API as a real cluster. */
export interface Simulator {
  /** The URL of the first node. */
  readonly url: string;
  readonly host: string;
  readonly port: number;
  /** The URLs by node name. Only the first node has one, unless the scenario has `listen: perNode`. */
  readonly urls: Readonly<Record<string, string>>;
  /** PEM of the cluster's root CA at the start. */
  readonly caCertificate: string;
  /** The certificates at the start. */
  readonly identity: ClusterIdentity;
  /** Returns the present certificates, which differ from `identity` after a renewal or rotation of the CA. */
  currentIdentity(): ClusterIdentity;
  /** The simulated time. */
  readonly clock: Clock;
  readonly cluster: ClusterView;
  readonly control: Control;
  readonly userConfig: UserConfig;
  /** By URL, a way to read from each node that spares a client in this process the cost of HTTPS. */
  readonly directReaders: ReadonlyMap<
    string,
    Pick<ApiServer, 'read'> & { readonly clockOffsetSeconds: number }
  >;
  /** Returns the most recent requests, oldest first. */
  requests(): readonly RequestRecord[];
  /**
   * Opens or closes the API port of `node`, or of all nodes if `node` is omitted. The simulation continues
   * while ports are closed.
   */
  setReachable(reachable: boolean, node?: string): Promise<void>;
  /** Resolves when all pending port changes from `control` or events have been applied. */
  settled(): Promise<void>;
  stop(): Promise<void>;
}

/** Starts a simulated cluster. Throws `InvalidInput` when the scenario is not valid. */
export async function startSimulator(options: SimulatorOptions): Promise<Simulator> {
  const scenario = createScenario(options.scenario);
  const base = options.clock ?? systemClock;
  const clock = scenario.speed === 1 ? base : scaledClock(base, scenario.speed);
  const cluster = startCluster(scenario, clock.now());
  const settle = () => cluster.timeline.advanceTo(clock.now());
  const userConfig = createUserConfig(scenario.users);
  const accounts = createAccounts(userConfig, clock.now());
  const tickets = createTickets();
  const faults = createFaults(createRandom(scenario.seed));
  const requests = createRequestLog();
  const host = options.host ?? '127.0.0.1';
  const certificates = await createClusterCertificates(cluster, host, options.identity);
  const identity = certificates.current();

  const nodes = [...cluster.nodes.values()];
  const context = { accounts, tickets, ...contextOf(cluster, certificates, userConfig) };
  const listening = scenario.listen === 'perNode' ? nodes : nodes.slice(0, 1);
  const hostOf = (node: string) => options.nodeHosts?.[node] ?? host;
  const servers = listening.map((node) => ({
    node,
    host: hostOf(node.name),
    server: createApiServer({
      context: { ...context, localNode: node },
      certificate: () => certificates.servedBy(node.name),
      clock,
      faults,
      requests,
      logger: options.logger ?? silentLogger,
      settle,
      unauthorizedDelayMs: options.unauthorizedDelayMs ?? 3000,
    }),
  }));
  const listeners = createListeners(servers);
  const control = createControl({
    cluster,
    accounts,
    tickets,
    faults,
    settle,
    certificates,
    setListening: (node, open) => listeners.set(node, open),
    restartProxies: () => listeners.restart(),
  });
  for (const event of scenario.events) {
    cluster.timeline.after(event.atMs, () => applyEvent(control, event));
  }
  const ports = await listeners.open(options.port ?? 0);
  if (scenario.listen === 'perNode') cluster.onPower((node) => listeners.powered(node.name, node.online));
  const urls = Object.fromEntries([...ports].map(([node, port]) => [node, urlOf(hostOf(node), port)]));
  const first = nodes[0]?.name ?? '';
  const port = ports.get(first) ?? 0;

  return {
    url: urlOf(hostOf(first), port),
    host: hostOf(first),
    port,
    urls,
    caCertificate: identity.authority.certificate,
    identity,
    currentIdentity: certificates.current,
    clock,
    cluster: createClusterView(cluster, settle),
    control,
    userConfig,
    directReaders: new Map(
      servers.map(({ node, server }) => [
        urls[node.name] ?? '',
        { read: server.read, clockOffsetSeconds: node.clockOffsetSeconds },
      ]),
    ),
    requests: () => requests.all(),
    setReachable(reachable, node) {
      for (const name of node === undefined ? ports.keys() : [node]) listeners.set(name, reachable);
      return listeners.settled();
    },
    settled: () => listeners.settled(),
    stop: () => listeners.close(),
  };
}

function contextOf(cluster: Cluster, certificates: ClusterCertificates, userConfig: UserConfig) {
  const { seed } = cluster.scenario;
  return {
    cluster,
    userConfig,
    permissions: createPermissions(userConfig, (vmid) => cluster.guests.get(vmid)?.pool),
    random: createRandom(seed),
    certificates,
  };
}

function urlOf(host: string, port: number): string {
  return `https://${isIP(host) === 6 ? `[${host}]` : host}:${port}`;
}
