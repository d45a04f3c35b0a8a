// @extended: It tests a tool, and not the product.
import { expect } from 'chai';
import { BACKUP_TIME } from '../../../../bench/sites/draw/site.ts';
import { runBackupJob } from '../../../../bench/sites/play/backup-job.ts';
import { createScenario } from '../../../../simulator/scenario/read-document.ts';
import { startCluster } from '../../../../simulator/start-cluster.ts';
import type { Cluster } from '../../../../simulator/world/cluster.ts';
import { ordinaryCluster, vm } from '../../../support/maintenance/ordinary-clusters.ts';
import { MINUTE_MS } from '../../../support/soak/sites/calendar.ts';

function missedAfter(change: (cluster: Cluster) => void): readonly number[] {
  const scenario = createScenario(
    ordinaryCluster([vm(100, 'pve1', 4), vm(101, 'pve1', 4), vm(200, 'pve2', 4)]),
  );
  const cluster = startCluster(scenario, BACKUP_TIME - MINUTE_MS);
  const job = runBackupJob(cluster, { seed: 1, backups: 'nightly' });
  change(cluster);
  cluster.timeline.advanceTo(BACKUP_TIME + 15 * MINUTE_MS);
  return job.missed().map(({ vmid }) => vmid);
}

describe("a drawn site's backup job", () => {
  it('misses only the guest that is migrating', () => {
    const missed = missedAfter((cluster) => {
      for (const guest of cluster.guestsOn('pve2')) guest.lock = 'migrate';
    });
    expect(missed).to.deep.equal([200]);
  });

  it('misses all guests of a node that is down', () => {
    const missed = missedAfter((cluster) => {
      cluster.node('pve1').online = false;
    });
    expect(missed).to.deep.equal([100, 101]);
  });
});
