import type { MaintainedNode } from '../../api/generated/node-maintenance.ts';
import { MAINTENANCE_LIMITS } from '../../api/generated/status-limits.ts';
import type { Guest } from '../../balancing/model/cluster.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import type { ShutdownImpact } from '../../proxmox/nodes/shutdown-impact.ts';
import { clusterKeyOf } from '../../resources/cluster-key.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';
import type { LeavingGuest, PreRebootFacts } from '../state/next-step.ts';
import type { DrainDecision } from './decide-drain.ts';
import { mayShutDown } from './guest-fate.ts';
import { type KubernetesShutdown, readKubernetesShutdown } from './kubernetes-shutdown.ts';

/** Decides which guests a reboot shuts down, once Kubernetes has had its say about those that cannot move. */

interface GuestPartition extends Pick<PreRebootFacts, 'guests' | 'shutDown'> {
  /** The plan without the guests that are shut down. */
  readonly drain: LivePlan;
}

/** Splits the guests into those that are shut down with the host and those that must migrate away first. */
export async function partitionGuests(
  context: MaintenanceContext,
  host: MaintainedNode,
  decision: DrainDecision,
  { haOnReboot }: Pick<ShutdownImpact, 'haOnReboot'>,
): Promise<GuestPartition & { readonly kubernetes: KubernetesShutdown }> {
  const { object } = context.record;
  const { cluster } = decision.drain;
  const bound = decision.bound.map(({ guest }) => guest);
  // Just after an operator restart, some guests' UUIDs may not have been read yet. Until they have, treat
  // every guest as a possible Kubernetes node.
  const isSearching = context.kubernetesNodes.get(clusterKeyOf(object))?.isComplete === false;
  const unbound = cluster.guests
    .filter(({ node, status }) => node === host.name && status === 'running')
    .filter((guest) => mayShutDown(guest, { spec: object.spec, haOnReboot }))
    .filter(
      (guest) => (guest.kubernetesNode || isSearching) && !bound.some(({ vmid }) => vmid === guest.vmid),
    );
  const kubernetes = await readKubernetesShutdown(context, { host, cluster, bound, unbound });
  return { ...withShutdown(decision, kubernetes), kubernetes };
}

/** Applies Kubernetes' verdict. A bound guest that may not go down keeps its node waiting. */
export function withShutdown(
  { leaving, bound, drain }: DrainDecision,
  { vmids, kept }: Pick<KubernetesShutdown, 'vmids' | 'kept'>,
): GuestPartition {
  const shutDown = vmids.toSorted((one, other) => one - other).slice(0, MAINTENANCE_LIMITS['reboot.guests']);
  const leaves = ({ vmid }: Pick<Guest, 'vmid'>) => !shutDown.includes(vmid);
  const spared = bound.map(({ guest: { vmid, name }, why }): LeavingGuest => {
    const cause =
      kept.get(vmid) ?? `a reboot shuts down at most ${MAINTENANCE_LIMITS['reboot.guests']} guests`;
    const message = `${cause}, and ${why.message}`;
    return { vmid, name, why: { ...why, message, stalled: true, remedies: ['ActOnGuests'] } };
  });
  return {
    shutDown,
    drain: { ...drain, plan: { ...drain.plan, migrations: drain.plan.migrations.filter(leaves) } },
    guests: [...leaving, ...spared].filter(leaves).sort((one, other) => one.vmid - other.vmid),
  };
}
