import { rebootsNodes } from '../../api/maintenance-actions.ts';
import { lastingBlock } from '../../balancing/constraints/guest-block.ts';
import { type Cluster, examined, type Guest } from '../../balancing/model/cluster.ts';
import { isOpen } from '../../balancing/model/exclusions.ts';
import type { BalanceSettings } from '../../balancing/model/plan.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { present } from '../../lib/text/listing.ts';
import { type AwayGuest, describeAwayGuests, returnCommand } from '../../maintenance/homes/away-guests.ts';
import { colocatedVms, describeColocatedVms } from '../../maintenance/homes/colocated-vms.ts';
import {
  absentGuests,
  guestsDueToReturn,
  type Homes,
  homesOf,
  tiedGuests,
  toHomes,
} from '../../maintenance/homes/guest-homes.ts';
import type { PolicySpec } from '../../maintenance/moves/inherited-settings.ts';
import type { Maintenance } from '../../maintenance/state/maintenance.ts';
import { describeBrokenTies, stillDisplaced } from '../../migrations/record/displaced.ts';
import { balanceSettings } from '../../policy/settings.ts';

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

/** So many guests fit into the 1024 bytes of an Event. */
const GUESTS_PER_MESSAGE = 3;

/** What was read when a maintenance ended. */
export interface FinalReading {
  readonly cluster: Cluster;
  readonly ignoredTies: BalanceSettings['ignoredTies'];
  /** The guests that balancing will never bring back after a drain. */
  readonly stranded: Homes;
}

/**
 * Returns messages about the guests that have a broken tie, had yet to return, or will never return by themselves.
 *
 * @param read Undefined if the cluster could not be read.
 */
export function leftGuestMessages(
  maintenance: Pick<Maintenance, 'spec' | 'status'>,
  read: FinalReading | undefined,
): readonly string[] {
  const { spec, status = {} } = maintenance;
  const displaced = tiedGuests(homesOf(status));
  const tied = read ? stillDisplaced(displaced, read.cluster, read.ignoredTies) : displaced;
  const colocated: Homes = read ? colocatedVms(homesOf(status), read.cluster) : new Map();
  const due = toHomes([...tied, ...guestsDueToReturn(maintenance).values()]);
  // Without a reading, any guest of a drain may be stranded.
  const stranded = read?.stranded ?? (rebootsNodes(spec.action) ? [] : homesOf(status));
  const away = [...new Map([...due, ...stranded]).values()].flatMap(({ vmid, home }): AwayGuest[] => {
    const guest = read?.cluster.guests.find((each) => each.vmid === vmid);
    const entry = tied.find((each) => each.vmid === vmid);
    if (guest?.node === home || (colocated.has(vmid) && !entry)) return [];
    const risk = entry && describeBrokenTies(entry);
    if (!guest) return [{ vmid, home, risk, reason: `${read ? 'it' : 'the cluster'} could not be read` }];
    const reason = due.has(vmid) ? undefined : describeOutlook(guest);
    return [{ ...guest, home, risk, reason, command: returnCommand(guest, home) }];
  });
  const groups = Map.groupBy(away, (_, position) => Math.floor(position / GUESTS_PER_MESSAGE));
  return present([
    read && describeColocatedVms(colocated, read.cluster),
    ...(read
      ? [...groups.values()].map((group) => describeAwayGuests(group).join(' '))
      : describeAwayGuests(away)),
  ]);
}

function describeOutlook(guest: Guest): string {
  return guest.examination && !examined(guest)
    ? 'its disks could not be read, so balancing may not bring it back'
    : 'balancing will not bring it back';
}
