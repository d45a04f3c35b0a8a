import { unsizedObstacles } from '../../balancing/constraints/volumes.ts';
import { onlineNodes } from '../../balancing/model/cluster.ts';
import { describeUnsizedDisks } from '../../balancing/model/leftover-disks.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { unique } from '../../lib/collections.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import type { LeavingGuest } from '../state/stuck-guests.ts';

/** Says how to go on if a guest lacks room because of a disk of unknown size. This module does no I/O. */
export function withGuessAdvice(leaving: LeavingGuest, { cluster, settings }: LivePlan): LeavingGuest {
  const { vmid, why } = leaving;
  if (why?.reason !== 'NoRoom') return leaving;
  const index = indexCluster(cluster, settings);
  const guest = index.guest(vmid);
  if (!guest) return leaving;
  const otherNodes = onlineNodes(cluster)
    .map(({ name }) => name)
    .filter((name) => name !== guest.node);
  const targets = otherNodes.filter((name) => unsizedObstacles([guest], name, index).length > 0);
  if (targets.length === 0) return leaving;
  const keys = unique(targets.flatMap((name) => unsizedObstacles([guest], name, index)));
  const advice = describeUnsizedDisks(keys, `the storage of ${abbreviateList(targets)}`);
  if (targets.length < otherNodes.length)
    return { ...leaving, why: { ...why, message: `${advice}; besides, ${why.message}` } };
  const remedies = unique(why.remedies.map((remedy) => (remedy === 'FreeCapacity' ? 'ActOnGuests' : remedy)));
  return { ...leaving, why: { ...why, message: advice, remedies } };
}
