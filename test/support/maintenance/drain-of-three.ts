import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { reportedGuests } from '../../../src/presentation/guest-reasons.ts';
import { viewClusters } from '../../../src/presentation/view-cluster.ts';
import type {
  StoredCluster,
  StoredMaintenance,
  StoredPolicy,
  StoredReport,
} from '../../../src/resources/kinds.ts';
import { maintainedSites } from './maintained-site.ts';
import { ON_ZFS, vm } from './ordinary-clusters.ts';

const OWN = [vm(200, 'pve2', 4), vm(201, 'pve2', 4), vm(202, 'pve2', 4, ON_ZFS)];
const OTHERS = [vm(100, 'pve1', 12), vm(300, 'pve3', 12)];
export const DRAIN = { action: 'Drain', nodes: ['pve2'], migration: { localDisks: true } };

/** Returns a function that starts a balanced cluster with a dry run. Its pve2 has three VMs, of which 202 has local disks. */
export function sitesToDrain() {
  const openSite = maintainedSites();
  return async (own: readonly GuestDocument[] = OWN, changes: Partial<ScenarioDocument> = {}) => {
    const site = await openSite([...OTHERS, ...own], { migrationBandwidth: '200Mi', ...changes });
    site.operate({ mode: 'DryRun' });
    await site.pass(2);
    return withViews(site);
  };
}

/** Adds what the web UI would show of a site. */
export function withViews(site: Awaited<ReturnType<ReturnType<typeof maintainedSites>>>) {
  const objects = () => ({
    policies: site.api.all<StoredPolicy>('BalancePolicy'),
    clusters: site.api.all<StoredCluster>('PveCluster'),
    maintenances: site.api.all<StoredMaintenance>('NodeMaintenance'),
    reports: site.api.all<StoredReport>('GuestReport'),
  });
  const view = () => viewClusters(objects(), site.clock.now())[0] ?? expect.fail('There is no cluster.');
  return {
    ...site,
    objects,
    view,
    stored: () => Object.values(objects()).flat(),
    guestSources: () => ({ ...view(), ...reportedGuests(objects().reports) }),
    /** Waits until this many migrations have started in all, and the status lists the last of them. */
    untilStarted: (count: number) =>
      site.until(
        () =>
          site.migrations.length >= count &&
          site.maintenance().migrations?.[0]?.vmid === site.migrations.at(-1)?.vmid,
      ),
    /** Waits for the completion of the present spec. */
    async finish(): Promise<void> {
      await site.pass(0.5);
      await site.complete();
    },
  };
}
