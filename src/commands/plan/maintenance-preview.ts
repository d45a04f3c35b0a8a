import type { BalancePolicy } from '../../api/generated/balance-policy.ts';
import type { NodeMaintenance } from '../../api/generated/node-maintenance.ts';
import { rebootsNodes } from '../../api/maintenance-actions.ts';
import { isSuspended } from '../../api/suspension.ts';
import type { PlannedMigration } from '../../balancing/model/plan.ts';
import { fieldsOf } from '../../lib/fields.ts';
import { matchesAnyGlob } from '../../lib/text/glob.ts';
import { decideDrain } from '../../maintenance/drain/decide-drain.ts';
import {
  drainSettings,
  inheritedSpec,
  withOwnSettings,
  withoutDrainedTargets,
} from '../../maintenance/drain/inherited-settings.ts';
import { whyNoNode } from '../../maintenance/state/candidates.ts';
import { planMigrations } from '../../migrations/plan/plan-migrations.ts';
import { NO_HISTORY } from '../../migrations/plan/planning-input.ts';
import { withoutHeldNodes } from '../../physical-cluster/held-nodes.ts';
import type { InputMaintenance } from '../files/plan-input.ts';
import type { LoadedCluster } from './cluster-source.ts';
import { planningFor } from './loaded-planning.ts';

/** What `cslb plan` can say about a NodeMaintenance in its input. */
export type MaintenancePreview = DrainPreview | LeftOutMaintenance;

export interface DrainPreview {
  readonly kind: 'Drain';
  readonly name: string;
  readonly node: string;
  readonly hasWindows: boolean;
  readonly migrations: readonly PlannedMigration[];
  /** The guests that cannot leave the node, and so keep the drain from finishing. */
  readonly staying: readonly { readonly vmid: number; readonly name: string; readonly reason: string }[];
}

export interface LeftOutMaintenance {
  readonly kind: 'LeftOut';
  readonly name: string;
  readonly reason: 'Invalid' | 'OtherCluster' | 'NodeNotFound' | 'Suspended' | 'Reboot';
  /** Whole sentences. */
  readonly message: string;
}

interface MaintenanceScope {
  readonly cluster: LoadedCluster;
  /** The policy whose `clusterRef` and namespace stand for `cluster`. */
  readonly subject: BalancePolicy;
  /** The policy from which a drain inherits its settings. */
  readonly policy: BalancePolicy | undefined;
}

/** Plans the drain of a NodeMaintenance that has no status yet, or says why there is none to show. */
export async function previewMaintenance(
  { name, object }: InputMaintenance,
  { cluster, subject, policy }: MaintenanceScope,
  signal: AbortSignal,
): Promise<MaintenancePreview> {
  const leftOut = (reason: LeftOutMaintenance['reason'], message: string) =>
    ({ kind: 'LeftOut', name, reason, message }) as const;
  if (object === undefined) return leftOut('Invalid', 'It is invalid: run `cslb validate`.');
  if (!sharesCluster(object, subject))
    return leftOut('OtherCluster', 'It refers to another PveCluster than the policy does.');
  const { nodes, action, windows } = object.spec;
  const { inventory } = cluster;
  const names = inventory.cluster.nodes.map((each) => each.name);
  const missing = whyNoNode(nodes, names);
  const node = names.find((each) => matchesAnyGlob(nodes, each));
  if (missing !== undefined || node === undefined) return leftOut('NodeNotFound', missing?.message ?? '');
  if (isSuspended(object)) {
    const held = rebootsNodes(action) ? '' : ` If it has already begun, the policy does not use ${node}.`;
    return leftOut('Suspended', `It is suspended, and starts nothing.${held}`);
  }
  if (rebootsNodes(action)) {
    const message = `It may drain and reboot ${nodes.join(', ')}, which this plan does not show.`;
    return leftOut('Reboot', message);
  }
  // A manifest has no age yet, which matters only among several policies.
  const metadata = { name: '', namespace: '', uid: '', resourceVersion: '' };
  const spec = inheritedSpec(policy === undefined ? [] : [{ ...policy, metadata }]);
  const targets = names.filter((each) => each !== node);
  const settings = drainSettings(
    withoutDrainedTargets(withOwnSettings(spec, object.spec), targets),
    node,
    action,
  );
  const {
    drain: { plan },
    leaving,
  } = await decideDrain(
    { node, spec: object.spec, settings, impact: { haOnReboot: 'Freeze', tasks: [] } },
    {
      plan: (each) =>
        planMigrations(planningFor(cluster, signal), {
          inventory,
          settings: each,
          history: NO_HISTORY,
          isRequested: false,
        }),
      examine: cluster.examine,
    },
  );
  const staying = leaving.flatMap((guest) =>
    guest.why ? [{ vmid: guest.vmid, name: guest.name, reason: guest.why.message }] : [],
  );
  return { kind: 'Drain', name, node, hasWindows: windows.length > 0, migrations: plan.migrations, staying };
}

/** A manifest without a namespace may end up in any, so only two different namespaces tell objects apart. */
function sharesCluster(maintenance: NodeMaintenance, policy: BalancePolicy): boolean {
  const namespaces = [maintenance, policy].flatMap(
    (object) => fieldsOf(fieldsOf(object).metadata).namespace || [],
  );
  return maintenance.spec.clusterRef.name === policy.spec.clusterRef.name && new Set(namespaces).size <= 1;
}

export function drainsIn(maintenances: readonly MaintenancePreview[]): readonly DrainPreview[] {
  return maintenances.filter((each) => each.kind === 'Drain');
}

/** Returns the cluster as a policy sees it while the maintenances hold their nodes. */
export function withoutDrainedNodes(
  loaded: LoadedCluster,
  maintenances: readonly MaintenancePreview[],
): LoadedCluster {
  const held = drainsIn(maintenances).map(({ node, name }) => ({ name: node, by: name }));
  const cluster = withoutHeldNodes(loaded.inventory.cluster, held);
  return { ...loaded, inventory: { ...loaded.inventory, cluster } };
}
