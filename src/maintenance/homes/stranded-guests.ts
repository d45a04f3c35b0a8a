import { lastingBlock } from '../../balancing/constraints/guest-block.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { isOpen } from '../../balancing/model/exclusions.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { balanceSettings } from '../../policy/settings.ts';
import type { PolicySpec } from '../moves/inherited-settings.ts';
import { absentGuests, type Homes, toHomes } from './guest-homes.ts';

/**
 * Returns the absent guests that no policy may ever move home, each with its home. Examples are a stopped guest, one with
 * the tag `pve-cslb-stay`, and a container that only the maintenance may restart. Only an examined guest shows its disks.
 */
export function strandedGuests(homes: Homes, cluster: Cluster, policies: readonly PolicySpec[]): Homes {
  const balancers = policies
    .filter(({ mode }) => mode !== 'DryRun')
    .map((spec) => indexCluster(cluster, balanceSettings(spec)));
  const stranded = absentGuests(homes, cluster).filter(
    ({ vmid, home, isStopped }) =>
      isStopped ||
      !balancers.some((index) => {
        const guest = index.guest(vmid);
        return guest && isOpen(home, index.settings) && lastingBlock(guest, index) === undefined;
      }),
  );
  return toHomes(stranded);
}
