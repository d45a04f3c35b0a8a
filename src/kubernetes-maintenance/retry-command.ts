import { RETRY_NODES } from '../api/resource.ts';
import type { StoredMaintenance } from '../resources/kinds.ts';

/** Returns the command with which a user has a maintenance try its failed and defective nodes again. */
export function retryCommand({ namespace, name }: StoredMaintenance['metadata']): string {
  return `kubectl annotate --overwrite -n ${namespace} nmaint ${name} ${RETRY_NODES}="$(date)"`;
}
