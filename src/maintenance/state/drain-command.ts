import { present } from '../../lib/text/listing.ts';
import { shellQuote } from '../../lib/text/shell-quote.ts';

/** Returns the command that drains a node of a PveCluster. A manifest may leave its namespace to kubectl. */
export function kubectlDrainCommand(node: string, cluster: string, namespace: string | undefined): string {
  return present([
    `kubectl cslb drain ${shellQuote(node)} --cluster ${shellQuote(cluster)}`,
    namespace !== undefined && `-n ${shellQuote(namespace)}`,
  ]).join(' ');
}
