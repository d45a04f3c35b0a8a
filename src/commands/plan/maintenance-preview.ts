import type { BalancePolicy } from '../../api/generated/balance-policy.ts';
import type { NodeMaintenance, NodeMaintenanceSpec } from '../../api/generated/node-maintenance.ts';
import { endsDrain, rebootsNodes } from '../../api/maintenance-actions.ts';
import { isSuspended } from '../../api/suspension.ts';
import { describeWait } from '../../api/wait.ts';
import type { PlannedMigration } from '../../balancing/model/plan.ts';
import { fieldsOf } from '../../lib/fields.ts';
import { matchesAnyGlob } from '../../lib/text/glob.ts';
import { mayStartGuests } from '../../maintenance/drain/shutdown-consent.ts';
import { type PreviewSummary, summarizePreview } from '../../maintenance/preview/summarize-preview.ts';
import { whyNoNode, whyTooMany } from '../../maintenance/select/candidates.ts';
import { withoutHeldNodes } from '../../maintenance/state/held-nodes.ts';
import { isAllowedOffline } from '../../maintenance/state/offline-nodes.ts';
import { missingPowerPrivileges } from '../../proxmox/access/missing-privileges.ts';
import type { LoadedCluster } from '../connection/loaded-cluster.ts';
import type { InputMaintenance } from '../files/plan-input.ts';

/** What `cslb plan` can say about a NodeMaintenance in its input. */
export type MaintenancePreview = DrainPreview | RebootPreview | LeftOutMaintenance;

interface ShownMaintenance {
  readonly name: string;
  readonly spec: NodeMaintenanceSpec;
  readonly summary: PreviewSummary;
}

export interface DrainPreview extends ShownMaintenance {
  readonly kind: 'Drain';
  readonly node: string;
  readonly migrations: readonly PlannedMigration[];
  /** The guests that cannot leave the node, and so keep the drain from finishing. */
  readonly staying: readonly { readonly vmid: number; readonly name: string; readonly reason: string }[];
}

interface RebootPreview extends ShownMaintenance {
  readonly kind: 'Reboot';
  /** What the command's credentials lack for it. They need not be those of the operator. */
  readonly missingPrivileges: readonly string[];
}

interface LeftOutMaintenance {
  readonly kind: 'LeftOut';
  readonly name: string;
  readonly reason:
    | 'Invalid'
    | 'OtherCluster'
    | 'ClusterNotFound'
    | 'NodeNotFound'
    | 'TooManyNodes'
    | 'Suspended'
    | 'Return';
  /** Whole sentences. */
  readonly message: string;
}

interface MaintenanceScope {
  readonly cluster: LoadedCluster;
  /** The policy whose `clusterRef` and namespace stand for `cluster`. Without one, any maintenance's do. */
  readonly subject: BalancePolicy | undefined;
  /** The policy from which a maintenance inherits its settings. */
  readonly policy: BalancePolicy | undefined;
}

export async function previewMaintenances(
  manifests: readonly InputMaintenance[],
  scope: MaintenanceScope,
): Promise<readonly MaintenancePreview[]> {
  const previews: MaintenancePreview[] = [];
  for (const manifest of manifests) previews.push(await previewManifest(manifest, scope));
  return previews;
}

/** Previews a NodeMaintenance as if all its nodes were due, or says why there is nothing to show. */
async function previewManifest(
  { name, object, hasCluster }: InputMaintenance,
  scope: MaintenanceScope,
): Promise<MaintenancePreview> {
  const { cluster, subject } = scope;
  const leftOut = (reason: LeftOutMaintenance['reason'], message: string) =>
    ({ kind: 'LeftOut', name, reason, message }) as const;
  if (object === undefined) return leftOut('Invalid', 'It is invalid: run `cslb validate`.');
  const { spec } = object;
  if (subject && !hasCluster && spec.clusterRef.name !== subject.spec.clusterRef.name) {
    return leftOut(
      'ClusterNotFound',
      `It refers to PveCluster '${spec.clusterRef.name}', and the policy to '${subject.spec.clusterRef.name}': correct its clusterRef, or add that PveCluster to the input.`,
    );
  }
  if (subject && !sharesCluster(object, subject))
    return leftOut('OtherCluster', 'It refers to another PveCluster than the policy does.');
  const names = cluster.inventory.cluster.nodes.map((each) => each.name);
  const missing = whyNoNode(spec.nodes, names, 'manifest');
  const selected = names.filter((each) => matchesAnyGlob(spec.nodes, each));
  const [node] = selected;
  if (missing !== undefined || node === undefined)
    return leftOut('NodeNotFound', missing ? describeWait(missing) : '');
  const tooMany = whyTooMany(selected, 'manifest');
  if (tooMany !== undefined) return leftOut('TooManyNodes', describeWait(tooMany));
  if (endsDrain(spec.action))
    return leftOut(
      'Return',
      `It ends the drain of ${node}, and moves back the guests that its status records.`,
    );
  if (isSuspended(object)) {
    const held = rebootsNodes(spec.action)
      ? ''
      : ` If it has already begun, the policy does not use ${node}.`;
    return leftOut('Suspended', `It is suspended, and starts nothing.${held}`);
  }
  const due = selected.filter((each) => !isAllowedOffline(spec, each, cluster.inventory));
  // Most plans have no maintenance, and save the memory of this code.
  const { turnsOf } = await import('./maintenance-turns.ts');
  const turns = await turnsOf({ spec, namespace: namespaceOf(object) }, due, scope);
  const shown = { name, spec, summary: summarizePreview(turns) };
  if (rebootsNodes(spec.action)) {
    const { permissions } = await cluster.rebootFacts();
    const missingPrivileges = permissions ? missingPowerPrivileges(permissions, mayStartGuests(spec)) : [];
    return { ...shown, kind: 'Reboot', missingPrivileges };
  }
  const staying = turns
    .flatMap(({ stuck }) => stuck)
    .map((guest) => ({ vmid: guest.vmid, name: guest.name, reason: guest.why?.message ?? '' }));
  return {
    ...shown,
    kind: 'Drain',
    node,
    migrations: turns.flatMap(({ migrations }) => migrations),
    staying,
  };
}

/** A manifest without a namespace may end up in any, so only two different namespaces tell objects apart. */
function sharesCluster(maintenance: NodeMaintenance, policy: BalancePolicy): boolean {
  const namespaces = [maintenance, policy].flatMap((object) => namespaceOf(object) ?? []);
  return maintenance.spec.clusterRef.name === policy.spec.clusterRef.name && new Set(namespaces).size <= 1;
}

function namespaceOf(manifest: NodeMaintenance | BalancePolicy): string | undefined {
  const { namespace } = fieldsOf(fieldsOf(manifest).metadata);
  return namespace ? String(namespace) : undefined;
}

export function drainsIn(maintenances: readonly MaintenancePreview[]): readonly DrainPreview[] {
  return maintenances.filter((each) => each.kind === 'Drain');
}

/** Returns the cluster as a policy sees it while the maintenances hold their nodes. */
export function withoutDrainedNodes(
  loaded: LoadedCluster,
  maintenances: readonly MaintenancePreview[],
): LoadedCluster {
  const held = drainsIn(maintenances).map(({ node, name }) => ({
    name: node,
    holder: `NodeMaintenance '${name}'`,
  }));
  const cluster = withoutHeldNodes(loaded.inventory.cluster, held);
  return { ...loaded, inventory: { ...loaded.inventory, cluster } };
}
