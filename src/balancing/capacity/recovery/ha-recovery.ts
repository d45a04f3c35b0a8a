import type { Guest } from '../../model/cluster.ts';
import type { HaSchedulerName } from '../../model/high-availability.ts';
import type { ClusterIndex } from '../../rules/cluster-index.ts';
import type { FailoverModel } from '../model/failover-model.ts';
import { createHaChoice, inHaOrder } from '../model/ha-choice.ts';
import type { HaCounting } from '../model/ha-scheduler.ts';
import type { RestartObstacle } from '../model/verdict.ts';
import { asRestarted, localDependency } from './restart.ts';
import { boundObstacle, type StartObstacle, startObstacle } from './start-obstacle.ts';

/** What Proxmox HA does with a guest of a lost node. */
export type HaRecovery =
  /** HA moves the guest to the node, where it starts unless there is an obstacle. */
  | { readonly kind: 'Moved'; readonly node: string; readonly obstacle: RestartObstacle | undefined }
  /** The guest stays down, because HA anti-affinity rules forbid every remaining node. */
  | { readonly kind: 'KeptApart' }
  /** HA finds no eligible node for the guest. */
  | { readonly kind: 'Stranded'; readonly obstacle: RestartObstacle };

/** The HA states in which HA does not recover a guest from a failed node. */
const UNRECOVERED_STATES: readonly (string | undefined)[] = ['error', 'freeze', 'disabled', 'ignored'];

/**
 * Predicts how HA recovers the guests of lost nodes. HA assigns a node to each guest in the order of their
 * service IDs, and then relocates the guests that fail to start (docs/development/proxmox-api.md §10.2).
 * Guests that HA ignores are not in the result.
 */
export function recoverByHa(
  model: FailoverModel,
  lost: readonly string[],
  scheduler: HaSchedulerName,
  counting: HaCounting,
): ReadonlyMap<Guest, HaRecovery> {
  const { index } = model;
  const found = new Map<Guest, HaRecovery>();
  const services = servicesOn(model, lost);
  if (services.length === 0) return found;
  const { online, placeOf, assign } = createHaChoice(
    index,
    scheduler,
    model.haNodes(scheduler, counting),
    lost,
  );
  const attempts = services.map((guest): { guest: Guest; tried: readonly string[] } => ({
    guest,
    tried: [],
  }));
  // `attempts` is a queue: the loop appends an entry for each guest that HA relocates after a failed start.
  for (const { guest, tried } of attempts) {
    const isRelocation = tried.length > 0;
    const node = assign(guest, tried);
    if (node === undefined) {
      if (!isRelocation)
        found.set(guest, explainNoNode(guest, online, index.apartFrom(guest.vmid).map(placeOf), index));
      continue;
    }
    const obstacle = obstacleOn(guest, node, index);
    found.set(guest, { kind: 'Moved', node, obstacle });
    const canRelocate = obstacle?.allowsRelocation && !(isRelocation && obstacle.blocksMigration);
    if (canRelocate && tried.length < (guest.ha?.maxRelocate ?? 1))
      attempts.push({ guest, tried: [...tried, node] });
  }
  return found;
}

/** Returns the guests that HA recovers, in its order. */
function servicesOn({ guests, disarmed }: FailoverModel, lost: readonly string[]): readonly Guest[] {
  const recovered = lost
    .flatMap((node) => guests.get(node) ?? [])
    .filter(
      ({ vmid, ha, template }) =>
        ha && !template && !UNRECOVERED_STATES.includes(ha.state) && !disarmed.has(vmid),
    );
  return inHaOrder(recovered);
}

function obstacleOn(guest: Guest, name: string, index: ClusterIndex): StartObstacle | undefined {
  if (guest.status === 'stopped') return undefined;
  const bound = localDependency(guest, index);
  if (bound) return boundObstacle(guest, bound);
  const node = index.node(name);
  return node?.availability === 'Online' ? startObstacle(asRestarted(guest, index), node, index) : undefined;
}

/**
 * Explains why HA finds no node for the guest.
 *
 * @param taken The nodes that HA anti-affinity rules forbid for the guest.
 */
function explainNoNode(
  { vmid }: Guest,
  online: ReadonlySet<string>,
  taken: readonly (string | undefined)[],
  index: ClusterIndex,
): HaRecovery {
  const spare = [...online].find((node) => !taken.includes(node));
  if (spare === undefined && online.size > 0) return { kind: 'KeptApart' };
  const rule = index.rulesOf(vmid).find(({ kind }) => kind === 'NodeAffinity');
  if (rule === undefined || spare === undefined)
    return { kind: 'Stranded', obstacle: { why: 'no node is left', remedy: 'add a node' } };
  const affinity = `node affinity '${rule.name}'`;
  const remedy =
    rule.affinity === 'Positive'
      ? `add ${spare} to the ${affinity}, with its highest priority`
      : `remove ${spare} from the ${affinity}`;
  return { kind: 'Stranded', obstacle: { why: `its ${affinity} leaves HA no node`, remedy } };
}
