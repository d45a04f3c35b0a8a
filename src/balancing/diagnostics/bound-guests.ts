import { permissionsToMove } from '../constraints/mobility.ts';
import { localDisks } from '../constraints/volumes.ts';
import { type Cluster, examined, type Guest } from '../model/cluster.ts';
import { TIE_KINDS } from '../model/guest-examination.ts';
import { describeLeftoverDisks } from '../model/leftover-disks.ts';
import { byVmid } from '../model/order.ts';
import {
  type MovePermission,
  PERMISSIONS,
  permissionsStoredAs,
  permissionTerm,
} from '../model/permissions.ts';
import type { BalanceSettings } from '../model/plan.ts';
import { termsOf } from '../model/setting-terms.ts';
import { type ClusterIndex, indexCluster } from '../rules/cluster-index.ts';
import { classifyGuests, type MovabilityOptions } from './movability.ts';

/** A running guest that cannot move until somebody changes a setting, the guest or the cluster. */
export interface BoundGuest {
  readonly vmid: number;
  readonly name: string;
  /** What binds the guest, as a phrase. It never names a setting that would not free the guest. */
  readonly reason: string;
  /** The permissions that together free the guest. Empty if permissions are not enough. */
  readonly needed: readonly MovePermission[];
  /** False if the guest was not examined in full, so that more may bind it. */
  readonly isCertain: boolean;
}

/** Names the guests that `assessMovability` counts as unable to move, sorted by VMID. */
export function findBoundGuests(
  cluster: Cluster,
  settings: BalanceSettings,
  options?: MovabilityOptions,
): readonly BoundGuest[] {
  const index = indexCluster(cluster, settings);
  return classifyGuests(index, options)
    .filter(({ reasons }) => reasons.some((each) => each !== 'Unexamined'))
    .map(({ guest, reasons }) => {
      const needed = permissionsStoredAs(reasons);
      const reason =
        needed.length === 0
          ? describeBond(guest, index)
          : needed.map((each) => describeNeed(each, guest, index)).join(', and ');
      return {
        vmid: guest.vmid,
        name: guest.name,
        reason,
        needed,
        isCertain: !reasons.includes('Unexamined'),
      };
    })
    .sort(byVmid);
}

/** Says why a guest needs a permission. */
function describeNeed(permission: MovePermission, guest: Guest, index: ClusterIndex): string {
  const { neededBecause } = PERMISSIONS[permission];
  const examination = examined(guest);
  if (permission === 'RestartContainers' || examination === undefined) return neededBecause;
  return describeLeftoverDisks(localDisks(examination, index)) ?? neededBecause;
}

/** Says what binds a guest that no permission frees. The permissions that a tied guest needs besides follow its tie. */
function describeBond(guest: Guest, index: ClusterIndex): string {
  const ask = (ignoredTies: BalanceSettings['ignoredTies'] = []) =>
    permissionsToMove(
      guest,
      { ...index, settings: { ...index.settings, ignoredTies } },
      { kind: 'InGeneral' },
    );
  const { settings } = index;
  const { mobility } = ask(settings.ignoredTies);
  if (mobility.block !== 'TiedToNode') return mobility.reason;
  const untied = ask(TIE_KINDS);
  if (untied.needed === undefined) return untied.mobility.reason;
  const further = untied.needed.map((each) => permissionTerm(each, termsOf(settings)));
  return further.length === 0
    ? mobility.reason
    : `${mobility.reason}; it also needs ${further.join(' and ')}`;
}
