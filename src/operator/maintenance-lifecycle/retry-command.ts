import { annotateCommand } from '../../api/annotate-command.ts';
import { PASS_GATE, RETRY_NODES } from '../../api/resource.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';

/** Returns the command with which a user has a maintenance try its failed and defective nodes again. */
export function retryCommand({ namespace, name }: StoredMaintenance['metadata']): string {
  return annotateCommand(
    { resource: 'nmaint', namespace, names: [name] },
    { set: RETRY_NODES, value: '"$(date)"' },
  );
}

/** Returns the command that passes a gate. */
export function passCommand({ namespace, name }: StoredMaintenance['metadata'], id: string): string {
  return annotateCommand({ resource: 'nmaint', namespace, names: [name] }, { set: PASS_GATE, value: id });
}
