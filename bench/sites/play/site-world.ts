import type { Cluster } from '../../../simulator/world/cluster.ts';
import { emptyZfsCache } from '../../../simulator/world/zfs-cache.ts';
import type { Transport } from '../../../src/proxmox/client/transport.ts';
import { MINUTE_MS, SECOND_MS } from '../../../test/support/soak/sites/calendar.ts';
import { startSocketlessCluster } from '../../../test/support/soak/sites/socketless-cluster.ts';
import { createVirtualClock } from '../../../test/support/virtual-time/virtual-clock.ts';
import { drawCluster } from '../draw/draw-cluster.ts';
import { HISTORY_MS } from '../draw/draw-load.ts';
import { diceFor } from '../draw/lots.ts';
import type { DrawnSite } from '../draw/site.ts';
import { runBackupJob } from './backup-job.ts';
import { BOOT_LEAD_MS, failMigrations, rebootGuests } from './mishaps.ts';
import { createStory } from './story.ts';

export type SiteWorld = Awaited<ReturnType<typeof openSiteWorld>>;

const SHORTEST_POLL_MS = 6 * SECOND_MS;
const LONGEST_POLL_MS = MINUTE_MS;

/** Starts a site's cluster and its backup job on a virtual clock, and runs them until the product is to start. */
export async function openSiteWorld(site: DrawnSite) {
  const clock = createVirtualClock(site.startTime - HISTORY_MS);
  // Responses take no time, because nothing would advance the clock while a command awaits one.
  const proxmox = await startSocketlessCluster(drawCluster(site), { ...clock, sleep: async () => undefined });
  const { cluster } = proxmox;
  const backupJob = runBackupJob(cluster, site);

  async function pass(milliseconds: number): Promise<void> {
    await clock.advance(milliseconds);
    proxmox.settle();
  }

  await pass(HISTORY_MS - BOOT_LEAD_MS);
  // The hour of history would otherwise fill the caches before the product starts.
  for (const node of cluster.nodes.values()) emptyZfsCache(node);
  rebootGuests(proxmox, site.quirks);
  await pass(BOOT_LEAD_MS);
  failMigrations(proxmox, site.quirks);
  return {
    site,
    clock,
    cluster,
    proxmox: { ...proxmox, transport: behindProxy(proxmox.transport, site) },
    backupJob,
    story: createStory(cluster),
    pass,
    /** The product's jitter. It depends only on the time, so that one more call does not change all later values. */
    random: () => diceFor(site.seed, `jitter at ${clock.now()}`).between(0, 1),
    /** Lengthens a poll's interval. Polling a long copy every two seconds would take most of the CPU time. */
    stretch: (milliseconds: number) =>
      milliseconds < SECOND_MS ? milliseconds : Math.max(milliseconds, pollMs(cluster)),
  };
}

/** Returns an interval that grows with the time since a task has last started or ended. */
function pollMs(cluster: Cluster): number {
  const changeTime = Math.max(...cluster.tasks.all().map(({ startedAt, endedAt }) => endedAt ?? startedAt));
  return Math.min(LONGEST_POLL_MS, Math.max(SHORTEST_POLL_MS, Math.round((cluster.now() - changeTime) / 3)));
}

function behindProxy(transport: Transport, { refusedPath }: DrawnSite): Transport {
  if (refusedPath === undefined) return transport;
  return {
    ...transport,
    async send(request, signal, fresh) {
      const exchange = await transport.send(request, signal, fresh);
      if (exchange.kind !== 'Answered' || !request.path.endsWith(refusedPath)) return exchange;
      return {
        ...exchange,
        response: { ...exchange.response, status: 403, reason: 'Forbidden', body: '{"data":null}' },
      };
    },
  };
}
