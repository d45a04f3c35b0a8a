import { annotateCommand, retryCommand } from '../../api/annotate-command.ts';
import { PASS_GATE } from '../../api/resource.ts';
import { kubectlDrainCommand } from '../../maintenance/state/drain-command.ts';
import type { MaintenanceTerms } from '../../maintenance/state/maintenance.ts';
import { isManagedByTool } from '../../resources/deployment-tools.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';
import { howToResume } from '../../resources/suspension-status.ts';

/** Returns the kubectl commands that the messages of a NodeMaintenance recommend. */
export function objectTerms(record: { readonly object: StoredMaintenance }): MaintenanceTerms {
  const { metadata, spec } = record.object;
  return {
    program: 'kubectl cslb',
    retryCommand: retryCommand('nmaint', metadata),
    drainCommand: (node) => kubectlDrainCommand(node, spec.clusterRef.name, metadata.namespace),
    howToResume: () => howToResume(record.object),
    howToReturn: () => howToReturn(record.object),
    passCommand: (id) => passCommand(metadata, id),
  };
}

/** Returns a sentence that says how to end a drain and bring its guests back, without the plugin. */
function howToReturn(maintenance: StoredMaintenance): string {
  if (isManagedByTool(maintenance)) return 'To bring the guests back, set spec.action to Return in Git.';
  const { name, namespace } = maintenance.metadata;
  return `To bring the guests back: kubectl patch nmaint ${name} --namespace ${namespace} --type merge --patch '{"spec":{"action":"Return"}}'`;
}

/** Returns the command that passes a gate. */
function passCommand({ namespace, name }: StoredMaintenance['metadata'], id: string): string {
  return annotateCommand({ resource: 'nmaint', namespace, names: [name] }, { set: PASS_GATE, value: id });
}
