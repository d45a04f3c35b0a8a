import { createApiClient } from '../../../kubernetes/client/api-client.ts';
import type { ApiClientOptions } from '../../../kubernetes/client/api-transport.ts';
import { printableJson } from '../../../lib/text/untrusted-text.ts';
import { createJsonMeter } from '../../../proxmox/client/json-meter.ts';
import { MAX_CLUSTER_BYTES, type OpenAccount } from '../../../proxmox/responses/memory-budget.ts';
import type { OpenedKubernetes } from './other-clusters.ts';

/**
 * Opens a client for a Kubernetes API server that a PveCluster's author has configured. Its responses have
 * the same size limits as Proxmox responses.
 */
export function openTenantClient(options: ApiClientOptions, openAccount: OpenAccount): OpenedKubernetes {
  async function readBody(body: AsyncIterable<Uint8Array>): Promise<string> {
    const account = openAccount(MAX_CLUSTER_BYTES);
    const meter = createJsonMeter();
    const chunks: Uint8Array[] = [];
    try {
      for await (const chunk of body) {
        account.charge(meter.read(chunk));
        chunks.push(chunk);
      }
      return printableJson(Buffer.concat(chunks).toString('utf8'));
    } finally {
      account.close();
    }
  }

  return { client: createApiClient({ ...options, readBody }), openAccount, close: options.kubeConfig.close };
}
