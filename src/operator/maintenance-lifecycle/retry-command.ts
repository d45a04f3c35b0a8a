import { PASS_GATE, RETRY_NODES } from '../../api/resource.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';

/** Returns the command with which a user has a maintenance try its failed and defective nodes again. */
export function retryCommand({ namespace, name }: StoredMaintenance['metadata']): string {
  return `kubectl annotate --overwrite -n ${namespace} nmaint ${name} ${RETRY_NODES}="$(date)"`;
}

/** Returns the command that passes a gate. It names a field manager, because Flux removes what kubectl's own sets. */
export function passCommand({ namespace, name }: StoredMaintenance['metadata'], id: string): string {
  return `kubectl annotate --overwrite --field-manager cslb -n ${namespace} nmaint ${name} ${PASS_GATE}=${id}`;
}
