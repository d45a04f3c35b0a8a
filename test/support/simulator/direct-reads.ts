import type { ClusterIdentity } from '../../../simulator/access/certificates.ts';
import { type Simulator, type SimulatorOptions, startSimulator } from '../../../simulator/simulator.ts';
import { orAborted } from '../../../src/lib/abort.ts';
import { DAY_MS } from '../../../src/lib/duration.ts';
import type { HttpResponse } from '../../../src/proxmox/client/http-response.ts';
import {
  createHttpsTransport,
  type Exchange,
  type ExchangeRequest,
} from '../../../src/proxmox/client/transport.ts';

/** The running simulators that answer reads without a socket, by the URL of each of their nodes. */
const simulators = new Map<string, Simulator>();

/** The certificates of simulators that have stopped, by all that they name. New ones cost more than many a test. */
const spareIdentities = new Map<string, ClusterIdentity>();

/** Starts a simulator from which commands and operators in this process read without HTTPS. */
export async function startDirectSimulator(options: SimulatorOptions): Promise<Simulator> {
  const { scenario, host, clock } = options;
  const key = JSON.stringify([
    scenario.cluster?.name,
    scenario.nodes.map(({ name, ip }) => [name, ip]),
    host,
    // The time decides only from which day on a certificate is valid.
    clock && Math.floor(clock.now() / DAY_MS),
  ]);
  const identity = spareIdentities.get(key);
  spareIdentities.delete(key);
  const simulator = await startSimulator({ ...(identity && { identity }), ...options });
  const urls = Object.values(simulator.urls);
  for (const url of urls) simulators.set(url, simulator);
  return {
    ...simulator,
    stop() {
      if (!options.identity && simulators.get(simulator.url) === simulator)
        spareIdentities.set(key, simulator.identity);
      for (const url of urls) simulators.delete(url);
      return simulator.stop();
    },
  };
}

/** An endpoint's last response over HTTPS, the simulator that gave it, and its node certificates at that time. */
interface TrustedEndpoint {
  readonly simulator: Simulator;
  readonly response: HttpResponse;
  readonly certificates: ClusterIdentity['nodes'];
}

/**
 * Creates a transport that hands GET requests to a simulator of `startDirectSimulator`. The first request to each
 * endpoint still uses HTTPS, so that trust is checked. So do writes, and all requests through a proxy. While an endpoint's
 * node is off, a repeated GET request fails as it did over HTTPS.
 */
export const createDirectTransport: typeof createHttpsTransport = (options, clean) => {
  const https = createHttpsTransport(options, clean);
  if (options.proxy !== undefined) return https;
  const trusted = new Map<string, TrustedEndpoint>();
  /** By URL, how a GET request has failed on a new connection to a node that was off. */
  const outages = new Map<string, Exchange>();

  async function readDirectly(
    request: ExchangeRequest,
    signal: AbortSignal,
  ): Promise<HttpResponse | undefined> {
    const { endpoint, method, path, headers, query = {} } = request;
    const known = trusted.get(endpoint);
    const node = known?.simulator.directReaders.get(endpoint);
    if (!known || !node || method !== 'GET') return undefined;
    if (known.certificates !== known.simulator.currentIdentity().nodes) return undefined;
    signal.throwIfAborted();
    const parameters = new URLSearchParams(
      Object.entries(query).map(([name, value]): [string, string] => [name, String(value)]),
    );
    const reply = await orAborted(node.read({ path, headers, query: parameters }), signal);
    if (!reply) return undefined;
    const { status, reason, contentType, body = '' } = reply;
    const date = (Math.floor(known.simulator.clock.now() / 1_000) + node.clockOffsetSeconds) * 1_000;
    return { ...known.response, method, path, status, reason: clean(reason), contentType, date, body };
  }

  return {
    close: https.close,
    async send(request, signal, fresh) {
      const response = await readDirectly(request, signal);
      if (response) return { kind: 'Answered', response };
      signal.throwIfAborted();
      const url = `${request.endpoint}${request.path}`;
      const meetsOutage = request.method === 'GET' && isOff(request.endpoint);
      const outage = meetsOutage ? outages.get(url) : undefined;
      if (outage) return outage;
      const exchange = await https.send(request, signal, fresh);
      if (meetsOutage && exchange.kind === 'Failed' && !exchange.connectionWasReused)
        outages.set(url, exchange);
      const simulator = simulators.get(request.endpoint);
      if (simulator && exchange.kind === 'Answered')
        trusted.set(request.endpoint, {
          simulator,
          response: exchange.response,
          certificates: simulator.currentIdentity().nodes,
        });
      else trusted.delete(request.endpoint);
      return exchange;
    },
  };
};

function isOff(endpoint: string): boolean {
  const simulator = simulators.get(endpoint);
  return (
    simulator?.cluster.nodes().some(({ name, online }) => !online && simulator.urls[name] === endpoint) ??
    false
  );
}
