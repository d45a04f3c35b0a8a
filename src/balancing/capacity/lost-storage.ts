import { abbreviateList, countOf } from '../../lib/text/listing.ts';
import { examined, type Guest } from '../model/cluster.ts';
import type { FailoverProblem } from '../model/failover-verdict.ts';
import { vmidAndName } from '../model/guest-name.ts';
import { type FailoverModel, runningOn } from './model/failover-model.ts';
import type { LossPlacement } from './model/verdict.ts';
import { neededVolumes } from './recovery/restart.ts';

/**
 * Accounts for the storages that the lost nodes serve. Their guests hang on every node, and restart on none.
 * Returns the problems, and the placement in which these guests stay down.
 */
export function withLostStorage(
  model: FailoverModel,
  placement: LossPlacement,
): { readonly placement: LossPlacement; readonly problems: readonly FailoverProblem[] } {
  const { nodes, failoverFacts } = model.cluster;
  const served = (failoverFacts?.servedStorages ?? []).filter(({ node }) =>
    placement.loss.nodes.includes(node),
  );
  if (served.length === 0) return { placement, problems: [] };
  const running = runningOn(
    model,
    nodes.map(({ name }) => name),
  );
  const problems = served.flatMap(({ node, storages }) => {
    if (storages.kind === 'Read')
      return storages.value.flatMap((name) => storageProblem(name, running) ?? []);
    const message = `it is unknown whether ${node} serves a storage (${storages.detail})`;
    return [{ answer: 'Unknown', cause: 'Data', message } as const];
  });
  const names = served.flatMap(({ storages }) => (storages.kind === 'Read' ? storages.value : []));
  const isHit = ({ guest }: { readonly guest: Guest }) => names.some((name) => uses(guest, name));
  const hit = [...placement.restarts, ...placement.unplaced].filter(isHit);
  const unplaced = placement.unplaced.filter((each) => !isHit(each));
  const waiting = [...placement.waiting, ...hit.map(({ guest }) => ({ guest, why: 'LostStorage' as const }))];
  return {
    problems,
    placement: {
      ...placement,
      restarts: placement.restarts.filter((each) => !isHit(each)),
      unplaced,
      ...(hit.length > 0 && unplaced.length === 0 && { answer: 'Yes' }),
      migrations: placement.migrations.filter((each) => !isHit(each)),
      waiting: waiting.sort((one, other) => one.guest.vmid - other.guest.vmid),
    },
  };
}

function uses(guest: Guest, name: string): boolean {
  return neededVolumes(examined(guest)?.volumes ?? []).some(({ storage }) => storage === name);
}

function storageProblem(name: string, running: readonly Guest[]): FailoverProblem | undefined {
  const users = running.filter((guest) => uses(guest, name)).sort((one, other) => one.vmid - other.vmid);
  if (users.length > 0) {
    return {
      answer: 'No',
      cause: 'Storage',
      message: `storage ${name} is lost with its server, which stops ${countOf(users.length, 'guest')} in the cluster: ${abbreviateList(users.map(vmidAndName))}`,
      remedy: `serve ${name} from outside the cluster, or move these guests to replicated storage`,
    };
  }
  const unread = running.filter((guest) => !examined(guest));
  if (unread.length === 0) return undefined;
  const message = `storage ${name} is lost with its server, and may be used by ${countOf(unread.length, 'guest')} whose configuration has not been read`;
  return { answer: 'Unknown', cause: 'Data', message };
}
