import type { KubernetesObject } from '../../../src/kubernetes/client/kubernetes-object.ts';
import { createFakeApiClient, type FakeApiClient } from '../kubernetes/fake-api-client.ts';

/** The ConfigMap in which a world's operator stores the checkpoints of maintenances. */
export const CHECKPOINTS = { namespace: 'system', name: 'checkpoints' };

/** Returns an API server with the empty ConfigMap that the chart installs. */
export function createOwnNamespace(): FakeApiClient {
  const api = createFakeApiClient();
  setCheckpoints(api, {});
  return api;
}

export function checkpointData(api: FakeApiClient): Readonly<Record<string, string>> {
  type ConfigMap = KubernetesObject & { readonly data: Record<string, string> };
  return api.read<ConfigMap>('ConfigMap', 'system/checkpoints')?.data ?? {};
}

export function setCheckpoints(api: FakeApiClient, data: Readonly<Record<string, string>>): void {
  api.put({ apiVersion: 'v1', kind: 'ConfigMap', metadata: CHECKPOINTS, data });
}

/** Returns what the operator reports about deleted maintenances, or undefined if it reports nothing. */
export function reportedProblem(api: FakeApiClient): string | undefined {
  const reports = Object.entries(checkpointData(api)).filter(([key]) => key.endsWith('.txt'));
  return reports.map(([, text]) => text).join('\n') || undefined;
}

/** Applies the patch of the `kubectl patch` command at the end of the report. */
export async function dismissProblem(api: FakeApiClient): Promise<void> {
  const command = /`kubectl patch -n system configmap checkpoints --type merge -p '(.*)'`\.$/;
  const patch = JSON.parse(command.exec(reportedProblem(api) ?? '')?.[1] ?? '');
  const kind = { apiVersion: 'v1', plural: 'configmaps', kind: 'ConfigMap' };
  await api.patch(kind, CHECKPOINTS, patch, new AbortController().signal);
}
