import { OperatorError } from '../../lib/errors.ts';
import { fieldsOf, listOf } from '../../lib/fields.ts';
import { endpointFailure } from './connection-failure.ts';
import { envelopeOf, isSuccess } from './http-response.ts';
import type { Exchange, ExchangeRequest } from './transport.ts';

/**
 * Recognises a cluster member whose `pve-cluster` runs without corosync, as it may during an upgrade. It describes
 * itself as a standalone host, and so denies that the other nodes exist (docs/development/proxmox-api.md §4.2).
 */

const STATUS_PATH = '/cluster/status';

type Send = (request: ExchangeRequest, signal: AbortSignal) => Promise<Exchange>;

/** Returns a function like `send`, for which an endpoint fails as long as it is such a member. */
export function rejectingDetachedMembers(send: Send): Send {
  const detached = new Set<string>();
  let hasSeenCluster = false;

  function get({ endpoint, headers, account }: ExchangeRequest, path: string, signal: AbortSignal) {
    return send({ endpoint, headers, account, method: 'GET', path }, signal);
  }

  /** Returns the answer to a request for the cluster's status, or a failure if a detached member has sent it. */
  async function judge(status: Exchange, request: ExchangeRequest, signal: AbortSignal): Promise<Exchange> {
    const { endpoint } = request;
    const entries = entriesOf(status);
    if (!entries) return status;
    const isStandalone = entries.length === 1 && fieldsOf(entries[0]).type === 'node';
    hasSeenCluster ||= entries.some((entry) => fieldsOf(entry).type === 'cluster');
    if (isStandalone && (await hasOtherMembers(request, signal))) {
      detached.add(endpoint);
      const message = `${endpoint} answers as a standalone host, although it is a member of a cluster. If that lasts, run \`systemctl status corosync pve-cluster\` there.`;
      return endpointFailure(new OperatorError('Unreachable', message), true);
    }
    detached.delete(endpoint);
    return status;
  }

  /** A member keeps its corosync.conf, which a real standalone host does not have. */
  async function hasOtherMembers(request: ExchangeRequest, signal: AbortSignal): Promise<boolean> {
    const members = entriesOf(await get(request, '/cluster/config/nodes', signal));
    return members ? members.length > 1 : hasSeenCluster;
  }

  return async (request, signal) => {
    if (request.path === STATUS_PATH) return await judge(await send(request, signal), request, signal);
    if (!detached.has(request.endpoint)) return await send(request, signal);
    // No other answer shows whether the member has rejoined its cluster.
    const status = await judge(await get(request, STATUS_PATH, signal), request, signal);
    return status.kind === 'Failed' ? { ...status, neverConnected: true } : await send(request, signal);
  };
}

function entriesOf(exchange: Exchange): readonly unknown[] | undefined {
  if (exchange.kind !== 'Answered' || !isSuccess(exchange.response)) return undefined;
  const envelope = envelopeOf(exchange.response);
  return envelope && listOf(envelope.data);
}
