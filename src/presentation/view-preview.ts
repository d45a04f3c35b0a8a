import type {
  NodeMaintenanceSpec,
  PreviewedGuest,
  PreviewStatus,
} from '../api/generated/node-maintenance.ts';
import { returnsAllGuests } from '../api/maintenance-actions.ts';
import { adviceFor, isWhollyRead, needsPerson } from '../api/remedies.ts';
import { describeContainerDowntime } from '../balancing/constraints/copy-time.ts';
import { vmidAndName } from '../balancing/model/guest-name.ts';
import { ignoreTiesTerm } from '../balancing/model/setting-terms.ts';
import { describeToolRisks } from '../balancing/model/tool-ties.ts';
import { formatBytes } from '../lib/bytes.ts';
import { describeAlike } from '../lib/text/listing.ts';
import { asSentence } from '../lib/text/sentence.ts';

/** A maintenance's preview in words, for the terminal and the web UI. */
export interface PreviewView {
  readonly turns: readonly TurnView[];
  readonly remedies: readonly RemedyView[];
}

export interface TurnView {
  readonly node: string;
  /** What happens to which guests, the mildest first. */
  readonly outcomes: readonly OutcomeView[];
  /** Why guests are shut down or move from another node, one sentence for each cause. */
  readonly causes: readonly string[];
  /** How full the memory of each target gets, such as `pve2 to 85.0%`. */
  readonly targets: readonly string[];
  readonly notes: readonly string[];
  /** Whether it is known that no guest has to leave the node. */
  readonly isEmpty: boolean;
}

export interface OutcomeView {
  /** A verb for the guests, such as `migrate live`. */
  readonly label: string;
  readonly harm: 'None' | 'Downtime' | 'Blocked';
  /** Each guest's VMID and name. */
  readonly guests: readonly string[];
}

export interface RemedyView {
  readonly advice: string;
  /** Whether the maintenance's own message gives this advice too. */
  readonly isAdviceQuoted?: boolean;
  readonly needsPerson: boolean;
  readonly blockers: readonly string[];
}

const OUTCOMES: Readonly<Record<PreviewedGuest['outcome'], Omit<OutcomeView, 'guests'>>> = {
  Live: { label: 'migrate live', harm: 'None' },
  Offline: { label: 'move stopped', harm: 'None' },
  Restart: { label: 'restart', harm: 'Downtime' },
  Shutdown: { label: 'shut down', harm: 'Downtime' },
  Blocked: { label: 'cannot leave', harm: 'Blocked' },
};

const VIA: Readonly<Record<NonNullable<PreviewedGuest['via']>, string>> = {
  Copy: ' (copies disks)',
  Replica: '',
  HA: ' (by HA)',
};

/** @param quotedRemedy The remedy whose advice the maintenance's own message gives too. */
export function viewPreview(
  {
    nodes,
    guests,
    blockers,
    advice,
    notes,
    targets = [],
    ignoredTies = [],
    blockingTies = [],
  }: Omit<PreviewStatus, 'observedGeneration' | 'time'>,
  spec: Pick<NodeMaintenanceSpec, 'action' | 'afterwards'>,
  quotedRemedy?: string,
): PreviewView {
  const isRead = isWhollyRead(blockers);
  const turns = nodes.map(({ name, omitted }) => ({
    node: name,
    isEmpty: isRead && !omitted && !guests.some(({ node }) => node === name),
    outcomes: Object.entries(OUTCOMES)
      .map(([outcome, words]) => ({
        ...words,
        guests: guests
          .filter((guest) => guest.node === name && guest.outcome === outcome)
          .map((guest) => vmidAndName(guest) + describeWay(guest, returnsAllGuests(spec))),
      }))
      .filter((outcome) => outcome.guests.length > 0),
    causes: causesOf(guests.filter(({ node }) => node === name)),
    targets: targets
      .filter(({ node }) => node === name)
      .map((target) => `${target.name} to ${target.memory}`),
    notes: [
      ...(omitted ? [`Guests that are not listed here: ${omitted}.`] : []),
      ...notes.filter(({ node }) => node === name).map(({ message }) => message),
    ],
  }));
  const adviceOf = (remedy: string) => {
    if (remedy === 'IgnoreTies')
      return [
        ...describeToolRisks(blockingTies),
        `To accept that risk, set \`${ignoreTiesTerm({ ignoredTies }, ...blockingTies)}\` in the maintenance.`,
      ].join(' ');
    return advice?.remedy === remedy ? advice.message : adviceFor(remedy);
  };
  const remedies = [...Map.groupBy(blockers, ({ remedy }) => remedy)].map(([remedy, some]) => ({
    advice: adviceOf(remedy),
    ...(remedy === quotedRemedy && { isAdviceQuoted: true }),
    needsPerson: needsPerson({ remedy }),
    blockers: some.map(({ message }) => message),
  }));
  return { turns, remedies };
}

/** Says how a guest moves, as a suffix for its name. */
function describeWay({ via, outcome, copiedBytes, copySeconds }: PreviewedGuest, returns: boolean): string {
  if (copiedBytes === undefined) return via ? VIA[via] : '';
  // A first replication leaves a replica behind, so the way home copies little.
  const isTwice = returns && via === 'Copy';
  const amount = `${formatBytes(copiedBytes)}${copySeconds === undefined ? ' or more' : ''}${isTwice ? ' twice' : ''}`;
  if (outcome !== 'Restart') return ` (copies ${amount})`;
  if (copySeconds === undefined) return ` (copies ${amount}, down for an unknown time)`;
  const downtime = describeContainerDowntime(copySeconds, isTwice ? 2 : 1);
  return ` (copies ${amount}, down for ${downtime}${isTwice ? ' in all' : ''})`;
}

function causesOf(guests: readonly PreviewedGuest[]): readonly string[] {
  return [...Map.groupBy(guests, ({ reason }) => reason)].flatMap(([reason, some]) =>
    reason === undefined ? [] : asSentence(describeAlike(some.map(vmidAndName), reason, some.length)),
  );
}
