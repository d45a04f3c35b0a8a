import type { ReplicaDoubt } from '../../balancing/model/guest-examination.ts';
import { isOperatorError } from '../../lib/errors.ts';
import { asPhrase } from '../../lib/text/sentence.ts';
import { shorten } from '../../lib/text/shortened-text.ts';
import type { GuestOnNode } from '../responses/guest-responses.ts';
import { integer, list, object, text, VMID } from '../responses/schema.ts';
import { type CachedReader, type CachedResponse, parsedOnce } from './response-cache.ts';

/** GET /nodes/{node}/replication: the jobs of the node's guests (docs/development/proxmox-api.md §4.17). */
export const replicationStates = list(
  object(
    { guest: VMID, target: text() },
    {
      fail_count: integer(0),
      /** In seconds since the epoch, or 0 if the job has never succeeded. */
      last_sync: integer(0, 2 ** 33),
      error: text({ maxLength: 100_000 }),
    },
  ),
);

const MAX_ERROR_LENGTH = 250;

const jobsByGuest = parsedOnce(replicationStates, (jobs) => Map.groupBy(jobs, ({ guest }) => guest));

/**
 * Returns the guest's replication jobs that are not known to work. One response serves all guests of a node. The
 * state only adds notes, so an error makes it unknown, and never fails the examination.
 *
 * @param targets The nodes to which the guest is replicated.
 */
export async function findReplicaDoubts(
  { vmid, node }: GuestOnNode,
  targets: readonly string[],
  cached: CachedReader,
): Promise<readonly ReplicaDoubt[]> {
  // For up to a minute after HA's recovery, a job still points at the guest's new node.
  const others = targets.filter((target) => target !== node).sort();
  if (others.length === 0) return [];
  const response = await cached.ofNode(node, '/replication').catch((error: unknown): CachedResponse => {
    if (!isOperatorError(error)) throw error;
    return { kind: 'Failed' };
  });
  const jobs = jobsByGuest(response)?.get(vmid);
  return others.flatMap((target): readonly ReplicaDoubt[] => {
    const job = jobs?.find((each) => each.target === target);
    if (job?.fail_count === undefined) return [{ kind: 'Unread', target }];
    const syncTime = job.last_sync ? job.last_sync * 1_000 : undefined;
    if (job.fail_count === 0) return syncTime === undefined ? [{ kind: 'NeverSynced', target }] : [];
    const error = shorten(asPhrase((job.error ?? '').trim()), MAX_ERROR_LENGTH);
    return [{ kind: 'Failing', target, error, syncTime }];
  });
}
