import { annotateCommand } from '../../api/annotate-command.ts';
import { PASS_GATE } from '../../api/resource.ts';
import { isManagedByTool } from '../../resources/deployment-tools.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';

/** Returns a sentence that says how to end a drain and bring its guests back, without the plugin. */
export function howToReturn(maintenance: StoredMaintenance): string {
  if (isManagedByTool(maintenance)) return 'To bring the guests back, set spec.action to Return in Git.';
  const { name, namespace } = maintenance.metadata;
  return `To bring the guests back: kubectl patch nmaint ${name} --namespace ${namespace} --type merge --patch '{"spec":{"action":"Return"}}'`;
}

/** Returns the command that passes a gate. */
export function passCommand({ namespace, name }: StoredMaintenance['metadata'], id: string): string {
  return annotateCommand({ resource: 'nmaint', namespace, names: [name] }, { set: PASS_GATE, value: id });
}
