import type { NodeMaintenanceSpec } from '../../../api/generated/node-maintenance.ts';
import { API_VERSION } from '../../../api/resource.ts';
import { NEVER_ABORTED } from '../../../lib/abort.ts';
import { NODE_MAINTENANCES } from '../../../resources/kinds.ts';
import type { KubernetesSession } from '../shared/kubernetes-options.ts';

/** What the steps of `kubectl cslb drain` and `reboot` share. */
export interface MaintenanceSession extends KubernetesSession {
  /** Aborted by Ctrl-C. */
  readonly stop: AbortSignal;
}

/** A spec without the fields that have defaults. */
export type NewSpec = Partial<NodeMaintenanceSpec> &
  Pick<NodeMaintenanceSpec, 'clusterRef' | 'nodes' | 'action'>;

interface NewMetadata {
  readonly name: string;
  readonly annotations?: Readonly<Record<string, string>>;
}

export function manifestOf({ namespace }: MaintenanceSession, metadata: NewMetadata, spec: NewSpec) {
  return {
    apiVersion: API_VERSION,
    kind: NODE_MAINTENANCES.kind,
    metadata: { ...metadata, namespace },
    spec,
  };
}

/** Ctrl-C does not abort the request, so that the command knows whether the object exists. */
export async function createMaintenance(
  session: MaintenanceSession,
  metadata: NewMetadata,
  spec: NewSpec,
): Promise<void> {
  await session.client.create(NODE_MAINTENANCES, manifestOf(session, metadata, spec), NEVER_ABORTED);
}
