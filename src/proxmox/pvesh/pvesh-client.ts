import type { Clock } from '../../lib/clock.ts';
import { OperatorError } from '../../lib/errors.ts';
import { type ClientOptions, createClient, type ProxmoxClient } from '../client/client.ts';
import { endpointFailure, responseFailure } from '../client/connection-failure.ts';
import { envelopeOf, isSuccess } from '../client/http-response.ts';
import { createRedaction } from '../client/redaction.ts';
import type { Exchange, Transport } from '../client/transport.ts';
import { type ClusterMember, clusterStatus, corosyncOf } from '../responses/cluster.ts';
import { apiPath, nodeOfPath, type Query } from '../responses/reader.ts';
import { matches, validateResponse } from '../responses/schema.ts';
import { startScript, UNKNOWN_EXIT_CODE } from './detached-start.ts';
import { runScript, type ScriptOutcome, type ScriptTarget } from './node-script.ts';
import { commandLine, lastLine, type NodeShell } from './node-shell.ts';
import { type PveshRequest, toHttpResponse } from './pvesh-response.ts';
import { createReadBatches } from './read-batches.ts';

const WRITE_COMMANDS = { POST: 'create', PUT: 'set', DELETE: 'delete' } as const;

/**
 * Creates a client that runs `pvesh` as root on a node, and so needs no API credentials. Each endpoint names
 * a host that `shell` can reach.
 */
export function createPveshClient(options: ClientOptions & { readonly shell: NodeShell }): ProxmoxClient {
  return createClient({
    ...options,
    redaction: createRedaction(),
    transport: createPveshTransport(options.shell, options.clock),
    authenticate: () => ({
      headers: async () => ({ read: {}, write: {} }),
      refused: () => false,
      accepted: () => undefined,
      user: 'root@pam',
    }),
  });
}

/** The timeout of the script that starts a task. It is only reached if the shell stops responding. */
const START_TIMEOUT_MS = 60_000;
const CLUSTER_STATUS = '/cluster/status';
/** `pvesh` prints only a response's data, so this finds the `changes` that the API sends with a node's interfaces. */
const NETWORK_DIFF = ['diff', '-b', '-u', '/etc/network/interfaces', '/etc/network/interfaces.new'];

/** Sends requests through `pvesh` on a node. */
function createPveshTransport(shell: NodeShell, clock: Clock): Transport {
  const nodesByEndpoint = new Map<string, readonly ClusterMember[]>();
  const read = createReadBatches(shell, clock);

  /**
   * Runs a request for `/nodes/{node}/...` directly on that node. If the node's address is not known yet, it
   * runs on the endpoint and `pvesh` forwards it, which is slower.
   */
  function targetOf({ endpoint, path }: PveshRequest): ScriptTarget {
    const wanted = nodeOfPath(path);
    const node = nodesByEndpoint.get(endpoint)?.find(({ name, isLocal }) => name === wanted && !isLocal);
    return { endpoint, node };
  }

  /** `diff` has to run on the node itself, so that node must be known. */
  function listsInterfacesOfMember({ endpoint, path }: PveshRequest): boolean {
    return (
      nodesByEndpoint.get(endpoint)?.some(({ name }) => path === apiPath('nodes', name, 'network')) ?? false
    );
  }

  async function get(request: PveshRequest, signal: AbortSignal): Promise<Exchange> {
    const { endpoint, path, query } = request;
    const [outcome, difference] = await Promise.all([
      read({ ...targetOf(request), args: pveshArgs('get', path, query) }, signal),
      listsInterfacesOfMember(request)
        ? read({ ...targetOf(request), args: NETWORK_DIFF }, signal)
        : undefined,
    ]);
    const exchange = difference
      ? exchangeWithChanges(request, outcome, difference)
      : exchangeOf(request, outcome);
    if (path === CLUSTER_STATUS && exchange.kind === 'Answered' && isSuccess(exchange.response)) {
      const status = envelopeOf(exchange.response)?.data;
      if (matches(clusterStatus, status)) nodesByEndpoint.set(endpoint, corosyncOf(status).nodes);
    }
    return exchange;
  }

  return {
    batchesReads: true,
    async send(request, signal) {
      signal.throwIfAborted();
      if (request.method === 'GET') return await get(request, signal);
      const { endpoint, method, path, form, query } = request;
      if (!nodesByEndpoint.has(endpoint)) {
        const status = await get({ endpoint, method: 'GET', path: CLUSTER_STATUS, headers: {} }, signal);
        if (status.kind === 'Failed') return { ...status, neverConnected: true };
        if (!isSuccess(status.response)) return status;
        validateResponse(clusterStatus, envelopeOf(status.response)?.data, CLUSTER_STATUS);
      }
      const args = pveshArgs(WRITE_COMMANDS[method], path, form ?? query);
      const script = startScript(commandLine('pvesh', ...args));
      const timeout = { clock, milliseconds: START_TIMEOUT_MS };
      const outcome = await runScript(shell, targetOf(request), script, timeout, signal);
      if (outcome.kind === 'Ended' && outcome.result.exitCode === UNKNOWN_EXIT_CODE) {
        const why = lastLine(outcome.result.stderr) || 'its task has not started yet';
        const message = `${endpoint} did not report the outcome of ${method} ${path}: ${why}.`;
        return responseFailure(new OperatorError('UnexpectedAnswer', message));
      }
      return exchangeOf(request, outcome);
    },
    close: shell.close,
  };
}

/** Builds the arguments for `pvesh`, which expects paths without URL encoding. */
function pveshArgs(command: 'get' | 'create' | 'set' | 'delete', path: string, parameters: Query = {}) {
  const options = Object.entries(parameters).map(([name, value]) => `--${name}=${value}`);
  const plainPath = path.split('/').map(decodeURIComponent).join('/');
  return [command, plainPath, ...options, '--output-format=json'];
}

/** `diff` exits with 1 if the files differ. The edited file exists only while there are changes. */
function exchangeWithChanges(
  request: PveshRequest,
  listed: ScriptOutcome,
  difference: ScriptOutcome,
): Exchange {
  if (listed.kind !== 'Ended') return exchangeOf(request, listed);
  if (difference.kind !== 'Ended') return exchangeOf(request, difference);
  const { exitCode, stdout, stderr } = difference.result;
  if (exitCode === 1) return { kind: 'Answered', response: toHttpResponse(request, listed.result, stdout) };
  return exchangeOf(request, exitCode === 0 || stderr.includes('No such file') ? listed : difference);
}

function exchangeOf(request: PveshRequest, outcome: ScriptOutcome): Exchange {
  if (outcome.kind === 'Ended')
    return { kind: 'Answered', response: toHttpResponse(request, outcome.result) };
  if (outcome.kind === 'NotRun') return endpointFailure(outcome.error, true);
  const { endpoint, method, path } = request;
  const why = lastLine(outcome.why) || 'the connection was closed';
  const message = `${endpoint} did not finish ${method} ${path}: ${why}.`;
  return endpointFailure(new OperatorError('Unreachable', message), false);
}
