import { rebootsNodes } from '../../api/maintenance-actions.ts';
import type { Reason } from '../../api/reasons.ts';
import type { Remedy } from '../../api/remedies.ts';
import { bondsOf, lackingPermissions } from '../../balancing/constraints/guest-block.ts';
import {
  type Mobility,
  mobilityOf,
  mobilityWith,
  permissionsToMove,
} from '../../balancing/constraints/mobility.ts';
import { blockOfTies } from '../../balancing/constraints/node-ties.ts';
import { describeGuestBlock, isAboutCapacity } from '../../balancing/model/block.ts';
import { examined, type Guest, requiredMemoryBytes } from '../../balancing/model/cluster.ts';
import { isBoundByLists, STAY_TAG } from '../../balancing/model/exclusions.ts';
import type { NodeTie, TieKind } from '../../balancing/model/guest-examination.ts';
import { type MovePermission, PERMISSIONS } from '../../balancing/model/permissions.ts';
import type { SkippedGuest } from '../../balancing/model/plan.ts';
import { describeStorageFault, preventsStart } from '../../balancing/model/storage-fault.ts';
import { formatBytes } from '../../lib/bytes.ts';
import { unique } from '../../lib/collections.ts';
import { present } from '../../lib/text/listing.ts';
import { asPhrase } from '../../lib/text/sentence.ts';
import { adviseOnBlock } from '../../policy/impasse/block-remedies.ts';
import { lostTarget } from '../moves/failed-targets.ts';
import { explainFailingMove, haStopCommand, namesNodeAlone } from '../state/maintenance-mode.ts';
import { type ConsentScope, consentToMakeRoom, horizonOf, mayShutDown } from './shutdown-consent.ts';
import { ignoring, tiesToBreak } from './tie-consent.ts';

/** What becomes of a guest that the drain's plan does not move. */
export type Fate =
  /** With `ShutDown`, the guest may go down with its node. `stay` then applies if something else forbids that. */
  | { readonly kind: 'ShutDown' | 'Stays'; readonly stay: Stay }
  /** HA moves the guest while the node shuts down, unless `predictHaEvacuation` refuses that. */
  | { readonly kind: 'LeftToHa' };

/** Why a guest keeps its node from being drained. */
export interface Stay {
  readonly reason: Reason;
  readonly phrase: string;
  /** What lets the guest go, all of it together. */
  readonly remedies: readonly Remedy[];
  /** The permissions with which the guest would migrate. They are its way out if something forbids its shutdown. */
  readonly permissions?: readonly MovePermission[] | undefined;
  /** The whole list for `migration.ignoreTies` with which the guest would migrate. */
  readonly ignoreTies?: readonly TieKind[] | undefined;
  /** The kinds in that list that hold the guest now. */
  readonly ties?: readonly TieKind[] | undefined;
}

export interface FateScope extends ConsentScope {
  /** The nodes that the maintenance's own reboots have made worse. */
  readonly degradedNodes: readonly string[];
  readonly drainCommand: string;
}

/** @param skipped Why the plan does not move the guest. */
export function fateOf(
  guest: Guest,
  skipped: Pick<SkippedGuest, 'block' | 'reason'>,
  scope: FateScope,
): Fate {
  const mobility = mobilityOf(guest, scope.index, horizonOf(scope.spec));
  const modeStay = stayInMaintenanceMode(guest, mobility, scope);
  if (modeStay) return { kind: 'Stays', stay: modeStay };
  const lacksRoom = isAboutCapacity(skipped.block);
  const lacksTarget = lacksRoom || mobility.nature === 'Lasting' || mobility.nature === 'Capacity';
  const lostNode = lacksTarget ? lostTarget(guest, scope.index, scope.degradedNodes) : undefined;
  if (lostNode !== undefined) {
    const phrase = `${lostNode} cannot take it since its reboot, and neither can another node: repair ${lostNode}`;
    return { kind: 'Stays', stay: { reason: 'NodeDegraded', phrase, remedies: ['ActOnGuests'] } };
  }
  const outage = mobility.nature === 'Passing' ? undefined : whyNotStartable(guest);
  if (outage) return { kind: 'Stays', stay: stayFor(['ActOnGuests'], outage) };
  const boundFate = (stay: Stay): Fate =>
    guest.status === 'running' && mayShutDown(guest, scope.spec, scope.haOnReboot)
      ? shutdownIfRead(guest, stay)
      : { kind: 'Stays', stay };
  const waits: Fate = { kind: 'Stays', stay: stayFor(['Wait'], skipped.reason) };
  const withoutRoom = (): Fate => {
    const stay = lackOfRoom(guest, mobility, skipped);
    const consent = consentToMakeRoom(guest, scope);
    const remedies = consent === 'NeedsSetting' ? shutdownRemedies(guest, scope) : stay.remedies;
    return { kind: consent === 'Given' ? 'ShutDown' : 'Stays', stay: { ...stay, remedies } };
  };
  switch (mobility.nature) {
    case 'Free':
      return lacksRoom ? withoutRoom() : waits;
    case 'Passing':
      return lacksRoom
        ? { kind: 'Stays', stay: { ...lackOfRoom(guest, mobility, skipped), remedies: ['Wait'] } }
        : waits;
    case 'Capacity':
      return withoutRoom();
    case 'Excluded':
      return { kind: 'Stays', stay: stayFor(['ActOnGuests'], describeExclusion(guest, mobility, scope)) };
    case 'Lasting': {
      const ties = tiesToBreak(guest, scope);
      return boundFate(ties.length > 0 ? tiedStay(guest, ties, scope) : lastingStay(guest, mobility, scope));
    }
    case 'LeftToHa': {
      if (!rebootsNodes(scope.spec.action)) return boundFate(haStay(mobility, 'UseHaMaintenance'));
      if (scope.haOnReboot !== 'Migrate') return boundFate(haStay(mobility, 'LetHaMigrate'));
      return { kind: 'LeftToHa' };
    }
  }
}

/** Says why HA's maintenance mode keeps a guest on its node, if it does. */
function stayInMaintenanceMode(guest: Guest, mobility: Mobility, scope: FateScope): Stay | undefined {
  const { index, spec, drainCommand } = scope;
  const node = index.node(guest.node);
  if (!node?.byRequest) return undefined;
  const { name, isHaMoving } = node;
  if (guest.ha?.isMoveFailing) {
    const { cause, advice } = explainFailingMove(guest);
    return stayFor(['ActOnGuests'], asPhrase(`${cause} ${advice}`));
  }
  const waitsForHa = stayFor(['Wait'], `HA first moves its own guests off ${name}, for its maintenance mode`);
  if (guest.ha && isHaMoving) return waitsForHa;
  if (!namesNodeAlone(spec, name)) {
    const phrase = `only a maintenance of ${name} alone empties it in HA's maintenance mode, such as \`${drainCommand}\``;
    return stayFor(['ActOnGuests'], phrase);
  }
  if (node.availability !== 'Online') return isHaMoving ? waitsForHa : stayFor(['Wait'], node.detail);
  if (!guest.ha || mobility.nature === 'Free' || mobility.nature === 'Passing') return undefined;
  // In this mode, HA lets no shutdown finish while it has a started guest on the node, whatever the shutdown policy is.
  if (guest.status !== 'stopped') {
    const phrase = `HA has no other node for it, as ${mobility.reason}; change that, or stop the guest: ${haStopCommand(guest)}`;
    return stayFor(['ActOnGuests'], phrase);
  }
  return mobility.nature === 'LeftToHa' ? stayFor(['ActOnGuests'], mobility.reason) : undefined;
}

/** A guest that runs on a disabled or deleted storage cannot move, and would stay down after a shutdown. */
function whyNotStartable(guest: Guest): string | undefined {
  const fault = examined(guest)?.storageFaults?.find(preventsStart);
  return fault && `it can neither move nor start, because ${describeStorageFault(fault, guest.type)}`;
}

/** Only the examination shows whether a guest could start again, so a guest whose examination has failed waits. */
function shutdownIfRead({ examination }: Guest, stay: Stay): Fate {
  if (examination?.kind !== 'Unread') return { kind: 'ShutDown', stay };
  const phrase = describeGuestBlock({ kind: 'NotExamined', detail: examination.detail });
  return { kind: 'Stays', stay: stayFor(['Wait'], phrase) };
}

/** The setting and the tag help a guest that is excluded itself, but none whose node or targets are. */
function describeExclusion(guest: Guest, { block, reason }: Mobility, { index }: FateScope): string {
  if (block !== 'Excluded') return reason;
  const setting = isBoundByLists(guest, index.settings, index.cluster)
    ? 'with exclusions.duringMaintenance: Migrate in each policy that excludes it, or '
    : '';
  return `${reason}; ${setting}with the tag ${STAY_TAG} instead, only a maintenance may move it or shut it down`;
}

function stayFor(remedies: readonly Remedy[], phrase: string): Stay {
  return { reason: 'GuestsLeft', phrase, remedies };
}

/** Says what the best target lacks for the guest. Undefined unless every target that suits the guest lacks room. */
export function describeLackOfRoom(guest: Guest, { nature, block, reason }: Mobility): string | undefined {
  if (nature !== 'Capacity') return undefined;
  return block === 'NoRoom' ? `${reason} of ${formatBytes(requiredMemoryBytes(guest))}` : reason;
}

function lackOfRoom(guest: Guest, mobility: Mobility, skipped: Pick<SkippedGuest, 'reason'>): Stay {
  return {
    reason: 'NoRoom',
    phrase: describeLackOfRoom(guest, mobility) ?? skipped.reason,
    remedies: ['FreeCapacity'],
  };
}

function haStay({ reason }: Mobility, remedy: Remedy): Stay {
  return { reason: 'HaTakesBack', phrase: reason, remedies: [remedy] };
}

/**
 * Finds all that a bound guest needs, so that no remedy uncovers another blocker. A reboot prefers a shutdown
 * to a copy of local disks, which can take hours for each node.
 */
function lastingStay(guest: Guest, { reason }: Mobility, scope: FateScope): Stay {
  const { index, spec } = scope;
  const { needed, mobility } = permissionsToMove(guest, index, horizonOf(scope.spec));
  if (needed === undefined || needed.length === 0)
    return rebootsNodes(spec.action)
      ? stayFor(shutdownRemedies(guest, scope), mobility.reason)
      : stayUntilChanged(guest, mobility, scope);
  const shutdown = needed.includes('CopyLocalDisks') ? cheapShutdown(guest, scope) : undefined;
  const diskReason = () => mobilityWith(['RestartContainers'], guest, index, horizonOf(scope.spec)).reason;
  // The permission to copy does not help a guest whose disks fit on no other node.
  if (shutdown && mobility.block === 'StorageFull') return stayFor(shutdown, mobility.reason);
  if (shutdown) return { ...stayFor(shutdown, diskReason()), permissions: needed };
  // A guest is listed under each of its remedies, so its phrase has to explain both.
  const phrase = needed.length > 1 ? `${reason}, and ${diskReason()}` : reason;
  return { ...stayFor(needed, phrase), permissions: needed };
}

/** Names every step for a guest that no permission alone frees: the changes that a user has to make, and the permissions. */
function stayUntilChanged(guest: Guest, mobility: Mobility, { index }: FateScope): Stay {
  const examination = examined(guest);
  const bonds = [...(examination ? bondsOf(examination, guest, index) : [])];
  const blocks = [...bonds.map((bond) => ({ block: bond.kind, reason: describeGuestBlock(bond) })), mobility];
  const permissions = lackingPermissions(guest, index);
  const needs = permissions.map((each) => `it needs ${PERMISSIONS[each].field}`);
  const causes = unique([...blocks.map(({ reason }) => reason), ...needs]).join(', and ');
  const advice = unique(blocks.flatMap(({ block }) => (block ? adviseOnBlock(block, guest) : [])));
  return stayFor(['ActOnGuests', ...permissions], asPhrase([`${causes}.`, ...advice].join(' ')));
}

/**
 * Finds all that a guest needs which cannot leave without breaking these ties. A reboot prefers a clean shutdown to
 * their risk.
 */
function tiedStay(guest: Guest, ties: readonly NodeTie[], scope: FateScope): Stay {
  const kinds = ties.map(({ kind }) => kind);
  const settings = ignoring(scope.index.settings, kinds);
  const untiedScope = { ...scope, index: { ...scope.index, settings } };
  const mobility = mobilityOf(guest, untiedScope.index, horizonOf(scope.spec));
  const otherStay = mobility.nature === 'Lasting' ? lastingStay(guest, mobility, untiedScope) : undefined;
  const risk = describeGuestBlock(blockOfTies(ties, settings));
  const remedies = cheapShutdown(guest, scope) ?? ['IgnoreTies' as const, ...(otherStay?.remedies ?? [])];
  const stay = stayFor(remedies, present([risk, otherStay?.phrase]).join(', and '));
  return { ...stay, ignoreTies: settings.ignoredTies, ties: kinds };
}

function shutdownRemedies({ ha }: Guest, { spec, haOnReboot }: FateScope): readonly Remedy[] {
  if (ha === undefined) return ['ShutDownGuests'];
  if (haOnReboot === 'Freeze') return ['ShutDownHaGuests'];
  return spec.haGuestsThatCannotMove === 'Shutdown' ? ['LetHaFreeze'] : ['LetHaFreeze', 'ShutDownHaGuests'];
}

/** Returns the remedies that shut the guest down, if they need no change in Proxmox. */
function cheapShutdown(guest: Guest, scope: FateScope): readonly Remedy[] | undefined {
  const remedies = shutdownRemedies(guest, scope);
  return rebootsNodes(scope.spec.action) && !remedies.includes('LetHaFreeze') ? remedies : undefined;
}
