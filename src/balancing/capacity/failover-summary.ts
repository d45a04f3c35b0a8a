import { formatBytes } from '../../lib/bytes.ts';
import { descending, maxBy, sumBy } from '../../lib/collections.ts';
import { abbreviateList, countOf, present } from '../../lib/text/listing.ts';
import type { Guest } from '../model/cluster.ts';
import type { FailoverProblem } from '../model/failover-verdict.ts';
import { type Failover, stopsCluster } from './failover.ts';
import { type FailoverModel, runningOn } from './model/failover-model.ts';
import { isDomain, isPair, type Loss } from './model/loss.ts';
import type { LossVerdict, PriorMigration, WaitingGuest } from './model/verdict.ts';

const DOWN_REASONS: Readonly<Record<WaitingGuest['why'], string>> = {
  LocalDisk: 'with local disks',
  LocalImage: 'with a local image or directory',
  Passthrough: 'with devices of their node',
  KeptApart: 'kept apart by a rule',
  LostStorage: 'on the lost storage',
};

/** Summarizes the failover check: what happens, to how many guests, and what to do. */
export function summarizeFailover({ verdicts, worst, unchecked, offlineGuests }: Failover): string {
  if (worst) return summarizeLoss(worst);
  if (unchecked > 0) {
    const checked = `Only ${verdicts.length} of ${verdicts.length + unchecked} possible losses could be checked in time`;
    return [
      verdicts.length === 0
        ? `${checked}.`
        : `${checked}, and the cluster survives these. ${describeWorstCost(verdicts)}`,
      '`cslb check` allows two minutes for all losses, or checks one with `--without`.',
    ].join(' ');
  }
  const [prepared, ...others] = verdicts.filter(({ migrations }) => migrations.length > 0);
  const otherNames = others.map(({ loss }) => loss.name);
  return present([
    `The cluster survives the loss of ${describeLosses(verdicts.map(({ loss }) => loss))}.`,
    describeWorstCost(verdicts),
    verdicts.some(({ restarts }) => restarts.some(({ by }) => by === 'Admin')) &&
      'Only HA guests restart by themselves.',
    offlineGuests > 0 && `This leaves out ${countOf(offlineGuests, 'guest')} on offline nodes.`,
    prepared &&
      `If ${describeLoss(prepared.loss)}, first migrate ${abbreviateList(prepared.migrations.map(describeMigration), 3)}.`,
    otherNames.length > 0 && `Migrations also come first for ${abbreviateList(otherNames, 3)}.`,
  ]).join(' ');
}

/**
 * Describes one loss (a scenario in which some nodes fail): its most severe problem, the outcome for the
 * affected guests, and the remedy.
 */
export function summarizeLoss(verdict: LossVerdict): string {
  const { loss, problems, guests, migrations } = verdict;
  const [problem] = problems;
  if (problem) return describeProblem(loss, problem, guests > 0 && describeOutcome(verdict));
  return present([
    describeOutcome(verdict),
    migrations.length > 0 && `First migrate ${abbreviateList(migrations.map(describeMigration), 3)}.`,
  ]).join(' ');
}

function describeOutcome(verdict: LossVerdict): string {
  const { answer, problems, guests, restarts, unplaced, waiting } = verdict;
  if (stopsCluster(verdict)) {
    const which = problems[0]?.cause === 'Quorum' ? 'guest' : 'guest that uses Ceph';
    return `No ${which} can be counted on to restart, or to keep running.`;
  }
  const known = restarts.length + unplaced.length + waiting.length;
  const parts = problems.flatMap(({ affectedPart }) => affectedPart ?? []);
  const caveat = parts.length > 0 ? 'If none does' : answer === 'Unknown' && 'In total, as far as is known';
  return present([
    parts.length > 0 && `Guests on any node hang if they use ${abbreviateList(parts, 3, ' or ')}.`,
    (known > 0 || guests === 0) && `${caveat ? `${caveat}: ` : ''}${countOutcomes(verdict)}.`,
    guests > known && `The outcome for ${countOf(guests - known, 'unreadable guest')} is unknown.`,
  ]).join(' ');
}

/** Describes a problem and its remedy, with an optional sentence between them. */
export function describeProblem(loss: Loss, problem: FailoverProblem, between?: string | false): string {
  const { answer, cause, remedy } = problem;
  const doubt =
    cause === 'Search' &&
    'The check could not try every placement. To be safe, free or add memory on the other nodes.';
  const advice = remedy && `To ${answer === 'No' ? 'fix it' : 'be sure'}, ${remedy}.`;
  return present([describeEffect(loss, problem), between, advice ?? doubt]).join(' ');
}

export function describeEffect(loss: Loss, { message }: FailoverProblem): string {
  return `If ${describeLoss(loss)}, ${message}.`;
}

export function describeMigration({ guest, target }: PriorMigration): string {
  return `${guest.vmid} to ${target}`;
}

/** Formats a loss as `pve1 is lost` or `pve1 and pve2 are lost`. */
export function describeLoss(loss: Loss): string {
  return `${loss.name} ${isPair(loss) ? 'are' : 'is'} lost`;
}

function describeLosses(losses: readonly Loss[]): string {
  const [only] = losses;
  if (only && losses.length === 1) return only.name;
  const ofNodes = losses.filter((loss) => !isDomain(loss));
  return present([
    ofNodes.length > 0 && (ofNodes.some(({ nodes }) => nodes.length > 1) ? 'any two nodes' : 'any one node'),
    ofNodes.length < losses.length && 'any one domain',
  ]).join(' or ');
}

/** Says what the costliest of the losses that the cluster survives would cost. Guests that stay down count most. */
function describeWorstCost(verdicts: readonly LossVerdict[]): string {
  const [worst] = verdicts
    .toSorted(descending(({ guests }) => guests))
    .sort(descending(({ restarts }) => restarts.filter(({ by }) => by === 'Admin').length))
    .sort(descending(({ waiting }) => waiting.length));
  if (!worst?.guests) return 'No guest is affected.';
  return `${verdicts.length > 1 ? `At worst (${worst.loss.name}), ` : ''}${countOutcomes(worst)}.`;
}

/** Counts the guests of one loss by outcome. */
function countOutcomes({ answer, problems, restarts, waiting, unplaced }: LossVerdict): string {
  const { HA = [], Admin = [] } = Object.groupBy(restarts, ({ by }) => by);
  const reasons = [...waiting.map(({ why }) => DOWN_REASONS[why]), ...unplaced.map(() => 'without a place')];
  const down = reasons.length;
  const why = [...Map.groupBy(reasons, (reason) => reason)]
    .map(([reason, guests]) => `${guests.length} ${reason}`)
    .join(', ');
  const isUncertain = answer === 'Unknown' && unplaced.length > 0;
  // If guests without a place are the only problem, the sentence before has named them.
  const isExplained = waiting.length === 0 && problems.length < 2;
  const fates = present([
    HA.length > 0 && `HA would restart ${countOf(HA.length, 'guest')}`,
    Admin.length > 0 && `${countOf(Admin.length, 'guest')} would fit elsewhere but must be started by hand`,
    down > 0 &&
      `${countOf(down, 'guest')} ${isUncertain ? 'might' : 'would'} stay down${isExplained ? '' : ` (${why})`}`,
  ]);
  return fates.join(', and ') || 'No guest is affected';
}

/**
 * Describes the worst CPU shortage after a loss, if there is one. A shortage slows guests down but does not
 * stop them, so it does not fail the check.
 */
export function describeCpuShortage({ online }: FailoverModel, { verdicts }: Failover): string | undefined {
  const shortages = verdicts
    .filter(({ restarts }) => restarts.length > 0)
    .map(({ loss, restarts }) => {
      const left = online.filter(({ name }) => !loss.nodes.includes(name));
      const cpus = sumBy(left, ({ stats }) => stats.cpuThreads);
      const own = sumBy(left, ({ stats }) => stats.cpuThreads * stats.cpuUsedShare);
      const busy = restarts.reduce((sum, { guest }) => sum + guest.cpuCount * guest.cpuUsedShare, own);
      return { loss, cpus, busy: Math.round(busy) };
    })
    .filter(({ busy, cpus }) => busy > cpus);
  const worst = maxBy(shortages, ({ busy, cpus }) => busy / cpus);
  return (
    worst &&
    `If ${describeLoss(worst.loss)}, guests slow down: ${worst.busy} CPUs are busy, and ${worst.cpus} are left.`
  );
}

/** Names the guests that are counted at their configured memory because they have just started. */
export function describeBooting(guests: readonly Guest[]): string | undefined {
  if (guests.length === 0) return undefined;
  return `Guests that have just started count with their configured memory: ${abbreviateList(guests.map(({ vmid }) => String(vmid)))}.`;
}

/** Returns a note if the guests' configured memory exceeds the memory that remains after a loss. */
export function describeOvercommitment(known: FailoverModel, { verdicts }: Failover): string | undefined {
  const { online } = known;
  const names = online.map(({ name }) => name);
  const configured = sumBy(runningOn(known, names), (guest) => guest.memoryMaxBytes);
  const remainingBytesAfter = ({ loss }: LossVerdict) =>
    sumBy(online, ({ name, stats }) => (loss.nodes.includes(name) ? 0 : stats.memoryTotalBytes));
  const left = Math.min(...verdicts.map(remainingBytesAfter));
  if (configured <= left) return undefined;
  return `This holds for the memory in use now: the guests are configured with ${formatBytes(configured)}, and ${formatBytes(left)} would be left.`;
}
