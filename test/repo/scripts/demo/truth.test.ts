import { expect } from 'chai';
import { historyMismatches } from '../../../../scripts/demo/truth.ts';
import { createClusterView } from '../../../../simulator/cluster-view.ts';
import { startMigration } from '../../../../simulator/ha/start-migration.ts';
import type { Cluster } from '../../../../simulator/world/cluster.ts';
import { setStatus } from '../../../../simulator/world/guest-changes.ts';
import type { HistoryEntry } from '../../../../src/api/generated/balance-policy.ts';
import { endedEntry } from '../../../support/policies/demo-policy.ts';
import { createWorld } from '../../../support/simulator/scenarios.ts';

const OPTIONS = { withLocalDisks: false, bandwidthLimit: 0, restart: true, shutdownTimeoutMs: 60_000 };

/** A cluster whose guests all run, and the record of one migration that really took place there. */
function migrated(): { readonly cluster: Cluster; readonly entry: HistoryEntry } {
  const cluster = createWorld();
  for (const guest of cluster.guests.values()) guest.status = 'running';
  const guest = cluster.guests.get(100);
  if (!guest) throw new Error('the scenario has no guest 100');
  const task = startMigration(
    { cluster, guest, target: cluster.node('pve3'), options: OPTIONS },
    'balancer@pve!operator',
  );
  cluster.timeline.advanceTo(cluster.now() + 600_000);
  return { cluster, entry: endedEntry(100, { source: 'pve1', target: 'pve3', upid: task.upid }) };
}

function contradictionsOf(cluster: Cluster, history: readonly HistoryEntry[]): string[] {
  return historyMismatches(
    createClusterView(cluster, () => {}),
    history,
  );
}

describe("the demo's final check of the cluster", () => {
  it('finds nothing if the history is true', () => {
    const { cluster, entry } = migrated();
    expect(contradictionsOf(cluster, [entry])).to.deep.equal([]);
  });

  it('finds a migration that the history does not have', () => {
    const { cluster, entry } = migrated();
    expect(contradictionsOf(cluster, [])).to.deep.equal([
      `The policy's history does not know the migration ${entry.upid}`,
    ]);
  });

  it('finds a guest that is not where its last migration took it', () => {
    const { cluster, entry } = migrated();
    const history = [{ ...entry, target: 'pve2' }, entry];
    expect(contradictionsOf(cluster, history)).to.deep.equal(['Guest 100 is on pve3, not on pve2']);
  });

  it('finds a guest that does not run, and what must never happen', () => {
    const { cluster, entry } = migrated();
    const guest = cluster.guests.get(101);
    if (guest) setStatus(cluster, guest, 'stopped');
    cluster.recordViolation('node pve1 needs more memory than it has');
    expect(contradictionsOf(cluster, [entry])).to.deep.equal([
      'node pve1 needs more memory than it has',
      'Guest 101 is stopped',
    ]);
  });
});
