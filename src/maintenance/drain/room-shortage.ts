import { rebootsNodes } from '../../api/maintenance-actions.ts';
import type { Remedy } from '../../api/remedies.ts';
import { awaitedTarget, mobilityOf } from '../../balancing/constraints/mobility.ts';
import { privateNetworksOf } from '../../balancing/constraints/node-ties.ts';
import {
  excessBytes,
  findRuleConflicts,
  fitsAfterFreeing,
  guestsIn,
  measureRoom,
  type Room,
  type Scarcity,
  type Shortfall,
  shortfallsOf,
  targetsIn,
} from '../../balancing/drain/drain-room.ts';
import { chooseStayingUnits, type Price } from '../../balancing/drain/least-downtime.ts';
import { hiddenMemoriesOf } from '../../balancing/load/hidden-memory.ts';
import { accountMemory } from '../../balancing/load/memory-account.ts';
import { type Cluster, examined, type Guest } from '../../balancing/model/cluster.ts';
import type { TieKind } from '../../balancing/model/guest-examination.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { describeHidingPlaces } from '../../balancing/model/hidden-memory.ts';
import { ignoreTiesTerm } from '../../balancing/model/setting-terms.ts';
import { type ClusterIndex, indexCluster } from '../../balancing/rules/cluster-index.ts';
import { formatBytes } from '../../lib/bytes.ts';
import { ascending, sumBy, unique } from '../../lib/collections.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import { advise } from '../state/advice.ts';
import type { StayReason } from '../state/stuck-guests.ts';
import { describeLackOfRoom } from './guest-fate.ts';
import { type DrainQuestion, guestsOn } from './leaving-guests.ts';
import { type Consent, consentToMakeRoom, horizonOf, mayShutDown } from './shutdown-consent.ts';
import { fewestTies, ignoring } from './tie-consent.ts';

/** Works out which guests stay if the other nodes cannot take all guests of a node, and explains it. No I/O. */

export interface RoomQuestion extends DrainQuestion {
  /** The guests that the stored preview shuts down with the node. They go down before any other that would do. */
  readonly announced?: readonly number[];
  /**
   * Whether the cluster is a prediction for the time after other nodes' turns. No amount is named then, because those
   * turns would use some of the room that a user frees now.
   */
  readonly followsOtherTurns?: boolean;
}

/** The most amounts that a message lists. A part of the list would not suffice, so a longer list is left out. */
const MAX_AMOUNTS = 3;

export interface RoomShortage {
  /** The fewest guests without which the others fit, sorted by VMID. Empty if all fit. */
  readonly staying: readonly Guest[];
  /** The targets on which the others fit, by VMID. */
  readonly targets: ReadonlyMap<number, string>;
  /** Whether the maintenance may shut down all of `staying`. */
  readonly isAllowed: boolean;
  /**
   * Ever larger sets of guests that the maintenance may shut down, the largest guests first. Each frees enough in
   * sum, which helps if the planner also rearranges the targets' own guests.
   */
  readonly alternatives: readonly (readonly Guest[])[];
  /** What the other nodes lack, as a phrase. */
  readonly lack: string;
  readonly lacksDiskSpace: boolean;
  readonly lacksMemory: boolean;
  /** Why a node that may bring more room takes no guests at the moment. */
  readonly awaited: string | undefined;
  consentFor(guest: Guest): Consent;
  /** Says why the guest fits on no node even if no other guest moves, if that is so. */
  whyTooLarge(guest: Guest): string | undefined;
  /** Returns the list for `migration.ignoreTies` that opens enough other nodes for all guests, if there is one. */
  tiesForRoom(): readonly TieKind[] | undefined;
}

/**
 * @param cluster The cluster before the drain, with the node's guests examined.
 * @param spared The guests that Kubernetes does not let go down.
 */
export function assessRoom(
  question: RoomQuestion,
  cluster: Cluster,
  spared: readonly number[],
): RoomShortage {
  const { spec, settings, survey, announced = [] } = question;
  const { haOnReboot } = survey.impact;
  const index = indexCluster(accountMemory(cluster, settings), settings);
  const guests = guestsOn(question, cluster).filter((guest) => needsRoom(guest, question, index));
  const room = measureRoom(index.cluster, settings, guests);
  const consents = new Map(
    guests.map((guest) => [
      guest.vmid,
      spared.includes(guest.vmid) ? 'Impossible' : consentToMakeRoom(guest, { spec, haOnReboot, index }),
    ]),
  );
  const consentFor = ({ vmid }: Guest) => consents.get(vmid) ?? 'Impossible';
  const isInConflict = findRuleConflicts(room);
  const prices = new Map(
    room.units.map((unit) => {
      // A guest that a rule keeps off every node is one that cannot move.
      const consentOf = (guest: Guest) =>
        isInConflict(unit) && mayShutDown(guest, spec, haOnReboot) ? 'Given' : consentFor(guest);
      return [unit, priceOf(guestsIn(room, [unit]), consentOf, announced)];
    }),
  );
  const choice = chooseStayingUnits(room, (unit) => prices.get(unit) ?? []);
  const staying = guestsIn(room, choice.staying).toSorted(ascending(({ vmid }) => vmid));
  const isGiven = (guest: Guest) => consentFor(guest) === 'Given';
  const shortfalls = shortfallsOf(room, choice.packing);
  const amountCount = sumBy(shortfalls, ({ amounts }) => amounts.size);
  const namesAmounts =
    !question.followsOtherTurns &&
    amountCount > 0 &&
    amountCount <= MAX_AMOUNTS &&
    fitsAfterFreeing(shortfalls, index.cluster, settings, guests);
  const scarcities = shortfalls.map((each) =>
    namesAmounts ? describeShortfall(each) : describeScarcity(each.scarcity),
  );
  const lacks = (kind: Scarcity['kind']) => shortfalls.some(({ scarcity }) => scarcity.kind === kind);
  const hiddenMemories = lacks('FreeMemory') ? hiddenMemoriesOf(guests, index) : [];
  const condition = present([
    hiddenMemories.length > 0 && ` with the pages in ${describeHidingPlaces(hiddenMemories)}`,
    lacks('MemoryBelowThreshold') && ' without getting too full (see relieveAbove)',
  ]).join('');
  return {
    staying,
    targets: targetsIn(room, choice.packing),
    isAllowed: staying.every(isGiven),
    alternatives: alternativesIn(room, isGiven),
    lack: describeLack(scarcities, condition, staying, question),
    lacksDiskSpace: lacks('Storage'),
    lacksMemory: shortfalls.some(({ scarcity }) => scarcity.kind !== 'Storage'),
    awaited: firstAwaited(guests, question, index),
    consentFor,
    whyTooLarge: (guest) => describeLackOfRoom(guest, mobilityOf(guest, index, horizonOf(spec))),
    tiesForRoom() {
      const fitsWith = (kinds: readonly TieKind[]) =>
        assessRoom({ ...question, settings: ignoring(settings, kinds) }, cluster, spared).staying.length ===
        0;
      const kinds = fewestTies(guests, index, fitsWith).map(({ kind }) => kind);
      return kinds.length === 0 ? undefined : ignoring(settings, kinds).ignoredTies;
    },
  };
}

/** Whether the guest will migrate if there is room. A guest that is only busy keeps its claim. */
function needsRoom(guest: Guest, { spec }: DrainQuestion, index: ClusterIndex): boolean {
  const { nature } = mobilityOf(guest, index, horizonOf(spec));
  if (nature !== 'Passing') return nature === 'Free' || nature === 'Capacity';
  return examined(guest) !== undefined && mobilityOf(guest, index, { kind: 'InGeneral' }).nature === 'Free';
}

/**
 * Consent counts most, and then what the preview has announced, and then the number of guests. Among as many guests,
 * containers go down first, because their migration would restart them anyway.
 */
function priceOf(
  guests: readonly Guest[],
  consentOf: (guest: Guest) => Consent,
  announced: readonly number[],
): Price {
  const criteria: readonly ((guest: Guest) => boolean)[] = [
    (guest) => consentOf(guest) === 'Impossible',
    (guest) => consentOf(guest) === 'NeedsName',
    (guest) => consentOf(guest) === 'NeedsSetting',
    ({ vmid }) => !announced.includes(vmid),
    () => true,
    ({ type }) => type === 'qemu',
    ({ ha, kubernetesNode }) => ha !== undefined || kubernetesNode !== undefined,
  ];
  return criteria.map((applies) => sumBy(guests, (guest) => Number(applies(guest))));
}

function alternativesIn(room: Room, mayGoDown: (guest: Guest) => boolean): readonly (readonly Guest[])[] {
  const allowedUnits = room.units.filter((unit) => guestsIn(room, [unit]).every(mayGoDown));
  return allowedUnits.flatMap((_, last) => {
    const stayingUnits = allowedUnits.slice(0, last + 1);
    const leavingUnits = room.units.filter((unit) => !stayingUnits.includes(unit));
    return excessBytes(room, leavingUnits).some((bytes) => bytes > 0) ? [] : [guestsIn(room, stayingUnits)];
  });
}

function firstAwaited(
  guests: readonly Guest[],
  { spec }: DrainQuestion,
  index: ClusterIndex,
): string | undefined {
  for (const guest of guests) {
    const reason = awaitedTarget(guest, index, spec.nodesThatMayBeOff ?? []);
    if (reason !== undefined) return reason;
  }
  return undefined;
}

/** @param condition Completes "to take all guests". */
function describeLack(
  scarce: readonly string[],
  condition: string,
  staying: readonly Guest[],
  { settings }: DrainQuestion,
): string {
  const what = scarce.length === 0 ? 'room' : scarce.join(' and ');
  const networks = unique(staying.flatMap((guest) => privateNetworksOf(guest, settings.ignoredTies)));
  return present([
    `the other nodes lack ${what} to take all guests${condition}`,
    networks.length > 0 &&
      `the guests of the private network ${abbreviateList(networks)} need one node together (${ignoreTiesTerm(settings, 'LocalNetwork')} lets them part)`,
  ]).join(', and ');
}

function describeShortfall({ scarcity, amounts }: Shortfall): string {
  const list = [...amounts].map(([node, bytes]) => `${formatBytes(bytes)} on ${node}`).join(' and ');
  return `${describeScarcity(scarcity)} (${list})`;
}

function describeScarcity(scarcity: Scarcity): string {
  switch (scarcity.kind) {
    case 'MemoryBelowThreshold':
      return 'memory';
    case 'FreeMemory':
      return 'free memory';
    case 'Storage':
      return `space on storage ${scarcity.name}`;
  }
}

/**
 * Returns the one reason for all guests that stay for lack of room and may not go down. `proposed` are the guests
 * that `guestsThatMayShutDown` would have to add to end the shortage.
 */
export function shortageReason(
  { lack, lacksDiskSpace, lacksMemory, awaited, consentFor, whyTooLarge, tiesForRoom }: RoomShortage,
  stuck: readonly Guest[],
  { spec, survey }: DrainQuestion,
): { readonly why: StayReason; readonly proposed: readonly number[] } {
  if (awaited !== undefined)
    return {
      why: { reason: 'NoRoom', message: `${lack} while ${awaited}`, remedies: ['Wait'] },
      proposed: [],
    };
  const consents = stuck.map(consentFor);
  const isPossible = !consents.includes('Impossible');
  const proposed = isPossible && consents.includes('NeedsName') ? stuck.map(({ vmid }) => vmid) : [];
  const names = abbreviateList(stuck.map(vmidAndName));
  // A drain moves stopped guests too, so their disks would still need space.
  const needsDiskSpace = lacksDiskSpace && !rebootsNodes(spec.action);
  const helps = stuck.every(({ status }) => status !== 'stopped') && !needsDiskSpace;
  const [only] = stuck.length === 1 ? stuck : [];
  const message = present([
    only && whyTooLarge(only),
    lack,
    needsDiskSpace && 'free space on that storage, or move disks to another storage',
    helps && `shutting down ${names} would end that`,
    proposed.length > 0 &&
      advise(
        survey.program,
        'ShutDownToFit',
        [...(spec.guestsThatMayShutDown ?? []), ...proposed].join(', '),
      ),
  ]).join('; ');
  const settings = unique(
    stuck.map(({ ha }): Remedy => (ha === undefined ? 'ShutDownGuests' : 'ShutDownHaGuests')),
  );
  const waysToRoom: Remedy[] = needsDiskSpace ? ['ActOnGuests'] : [];
  if (lacksMemory || !needsDiskSpace) waysToRoom.push('FreeCapacity');
  const remedies = isPossible && proposed.length === 0 ? settings : waysToRoom;
  const ignoreTies = stuck.length > 0 ? tiesForRoom() : undefined;
  return {
    why: { reason: 'NoRoom', message, stalled: true, remedies, ...(ignoreTies && { ignoreTies }) },
    proposed,
  };
}
