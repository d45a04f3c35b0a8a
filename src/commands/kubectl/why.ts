import { retryCommand } from '../../api/annotate-command.ts';
import { meaningOf } from '../../api/block-reasons.ts';
import { findCondition } from '../../api/condition-updates.ts';
import type { BalancePolicyStatus, HistoryEntry, PlanStatus } from '../../api/generated/balance-policy.ts';
import { objectKey } from '../../kubernetes/client/kubernetes-object.ts';
import { descending } from '../../lib/collections.ts';
import { invalidInput } from '../../lib/errors.ts';
import { abbreviateList, listAlternatives, present } from '../../lib/text/listing.ts';
import { asSentence } from '../../lib/text/sentence.ts';
import { describeProgress } from '../../migrations/record/downtime.ts';
import { avoidedUntil } from '../../migrations/record/failing-targets.ts';
import { acceptHarmCommand, describeHarm } from '../../migrations/record/harm-messages.ts';
import { belongsToPlan } from '../../migrations/record/migration-record.ts';
import { openHarm } from '../../migrations/record/watch-record.ts';
import { type ClusterFacts, factsOfPolicy } from '../../presentation/cluster-facts.ts';
import { movesGuest } from '../../presentation/guest-migrations.ts';
import {
  concernsGuest,
  type ExplainedGuest,
  type ExplainedGuests,
  explainGuest,
  type ReportedGuests,
} from '../../presentation/guest-reasons.ts';
import { findIdentityChange, isReportedSince } from '../../presentation/guest-since-migration.ts';
import { shutDownVmids } from '../../presentation/maintenance-progress.ts';
import { relativeTime } from '../../presentation/relative-time.ts';
import { type JobEntry, storedJob } from '../../presentation/stored-job.ts';
import { type StrategyAdviceView, viewStrategyAdvice } from '../../presentation/strategy-advice.ts';
import { clusterHistory, lastEvaluationOf, statusesOf } from '../../presentation/view-migrations.ts';
import { clusterKeyOf, PVE_CLUSTERS, type StoredCluster, type StoredPolicy } from '../../resources/kinds.ts';
import { printable } from '../terminal/table.ts';
import { findVmid, guestsOf, hasGuestReports } from './shared/find-guest.ts';
import { inContext } from './shared/kubernetes-options.ts';
import { listIfPermitted } from './shared/objects.ts';
import { describeDisagreements, withOtherPolicies } from './shared/other-policies.ts';
import { outputPerPolicy, policyCommand } from './shared/policy-command.ts';
import { readPoliciesAndMaintenances } from './shared/selection.ts';

export const why = policyCommand({
  name: 'why',
  words: ['GUEST', '[POLICY]'],
  about: [
    'Explains why a guest is migrated, or why it stays, and where else it could go. GUEST is its VMID ' +
      'or its name.',
  ],
  examples: ['why 104', 'why web-1 lab --namespace proxmox'],
  async execute(request) {
    const { guest = '', io, style, wrap } = request;
    const { policies: selected, maintenances } = await readPoliciesAndMaintenances(request);
    const explained = new Map(
      await Promise.all(selected.map(async (policy) => [policy, await guestsOf(request, policy)] as const)),
    );
    const clusters =
      (await listIfPermitted<StoredCluster>(request.client, PVE_CLUSTERS, request.scope)) ?? [];
    const reports = [...explained.values()];
    const isComplete = reports.every(hasGuestReports);
    const vmid = findVmid(
      guest,
      reports.flatMap(({ guests }) => guests),
      isComplete,
    );
    const now = io.clock.now();
    const facts = new Map(
      [...explained].map(([policy, found]) => [
        policy,
        factsAbout(vmid, factsOfPolicy(policy, { policies: selected, maintenances, clusters }), now, found),
      ]),
    );
    if (isComplete && [...facts.values()].flat().every(({ kind }) => kind === 'NotNamed')) {
      throw invalidInput(`there is no guest ${vmid}, or the operator has not seen it yet.`);
    }
    const all = await withOtherPolicies(request, explained);
    return outputPerPolicy(selected, style, (policy) => {
      const cluster = clusters.find((each) => objectKey(each) === clusterKeyOf(policy));
      const found = [
        ...harmFacts(vmid, cluster),
        ...(facts.get(policy) ?? []),
        ...backoffFacts(vmid, policy, now, inContext(request, retryCommand('bpol', policy.metadata))),
        ...describeDisagreements(vmid, policy, all).map(
          (message): GuestFact => ({ kind: 'ExclusionNotShared', message }),
        ),
      ];
      return {
        lines: found.flatMap(({ message, change }) => [
          ...wrap(message),
          ...(change ? [`  ${printable(change)}`] : []),
        ]),
        report: { vmid, facts: found },
      };
    });
  },
});

/** One statement about a guest, taken from a policy's status or reports. */
interface GuestFact {
  readonly kind: string;
  readonly message: string;
  /** A command or a part of a manifest, which is printed on one line so that it can be copied. */
  readonly change?: string;
}

/** Returns the harm that keeps every guest from migrating. If this guest is among the harmed, it is named first. */
function harmFacts(vmid: number, cluster: StoredCluster | undefined): readonly GuestFact[] {
  const guests = openHarm(cluster?.status ?? {}).toSorted(descending((guest) => Number(guest.vmid === vmid)));
  if (!cluster || guests.length === 0) return [];
  return [{ kind: 'Harmed', message: describeHarm(guests, acceptHarmCommand(cluster.metadata, guests)) }];
}

/** Returns the way out if the guest, a target or the whole policy waits after failed migrations. */
function backoffFacts(
  vmid: number,
  { status = {} }: StoredPolicy,
  now: number,
  retry: string,
): readonly GuestFact[] {
  const { activity, cooldowns = [], failingTargets = [] } = status;
  const isWaiting =
    activity === 'MigrationsFailing' ||
    cooldowns.some((each) => each.vmid === vmid && each.failures > 0 && Date.parse(each.until) > now) ||
    failingTargets.some(({ node }) => avoidedUntil(failingTargets, node, now) !== undefined);
  const message = 'Once the cause of the failed migrations is fixed, end their backoff with:';
  return isWaiting ? [{ kind: 'Backoff', message, change: retry }] : [];
}

/**
 * Returns the facts about a guest, most important first. GuestReports cover every guest, while the status
 * names only some.
 */
function factsAbout(
  vmid: number,
  cluster: ClusterFacts,
  now: number,
  explained: ReportedGuests,
): readonly GuestFact[] {
  const { guests, nodes } = explained;
  const { policy, maintenances } = cluster;
  const { status = {} } = policy ?? {};
  const advice = viewStrategyAdvice(policy);
  const { plan, cooldowns = [] } = status;
  const migrations = statusesOf(cluster).flatMap((each) => each.migrations ?? []);
  const last = clusterHistory(cluster).find((entry) => movesGuest(vmid, entry));
  const isDone = last !== undefined && plan !== undefined && belongsToPlan(last, plan.id);
  const moving = [
    ...migrations
      .filter((entry) => movesGuest(vmid, entry))
      .map((entry) => ({
        kind: 'Migrating',
        message: `Guest ${vmid} is migrating from ${entry.source} to ${entry.target} (${present([entry.state, describeProgress(entry)]).join(', ')}).`,
      })),
    ...storedJob(plan)
      .migrations.filter((entry) => !isDone && movesGuest(vmid, entry))
      .map((entry) => ({ kind: 'Planned', message: describePlanned(vmid, entry) })),
  ];
  const cooldownFacts = cooldowns
    .filter((entry) => entry.vmid === vmid && Date.parse(entry.until) > now)
    .map(({ until, failures }) => ({
      kind: 'Resting',
      message: `Guest ${vmid} is left alone until ${until}, because ${
        failures > 0 ? `its last migrations failed (${failures})` : 'it was migrated lately'
      }.`,
    }));
  // Ignore the GuestReport if the guest is migrating or planned to migrate. Also ignore it if the current
  // plan has already migrated the guest, because the report is then stale.
  const reported = guests.find((each) => each.vmid === vmid);
  const evaluation = lastEvaluationOf(cluster, explained);
  // The same goes for a report from before a maintenance moved the guest.
  const isMoved =
    last?.maintenance !== undefined &&
    last.outcome === 'Succeeded' &&
    reported?.node !== last.target &&
    !isReportedSince(vmid, last, evaluation);
  const guest = moving.length === 0 && !isDone && !isMoved && reported;
  const staying = guest
    ? // During a cooldown, drop the report's reason, because `cooldownFacts` has more detail.
      reportedFacts(guest, nodes, advice).slice(cooldownFacts.length === 0 ? 0 : 1)
    : blockedFacts(vmid, plan);
  const down = maintenances
    .filter((maintenance) => shutDownVmids(maintenance).includes(vmid))
    .map(({ metadata, status }) => ({
      kind: 'ShutDown',
      message: `Guest ${vmid} is shut down for the reboot of ${status?.reboot?.node} by the maintenance ${metadata.name}.`,
    }));
  const found = [...down, ...moving, ...cooldownFacts, ...staying];
  const isAdvised = reported !== undefined && concernsGuest(advice, reported);
  const isNamed = found.length > 0 || isDone || isMoved;
  const change = last && findIdentityChange(vmid, last, evaluation);
  const subject =
    change || (found.length === 0 && isNamed) ? `The last migration of guest ${vmid}` : 'Its last migration';
  return [
    ...(isNamed ? found : [{ kind: 'NotNamed', message: describeUnnamed(vmid, status, explained) }]),
    ...(last
      ? [
          {
            kind: 'Migrated',
            message: `${subject} by ${last.maintenance === undefined ? 'this policy' : `the maintenance ${last.maintenance}`}, ${describePast(last, now)}`,
          },
        ]
      : []),
    ...(change ? [{ kind: 'GuestChanged', message: change.warning }] : []),
    ...(isAdvised ? [strategyFact(advice)] : []),
  ];
}

/**
 * The maximum number of node names to print for each reason that rules out target nodes. The web UI lists all
 * names.
 */
const MAX_NODES = 5;

/** Returns two facts from the guest's report: why it stays, and where it could go. */
function reportedFacts(
  guest: ExplainedGuest,
  nodes: ExplainedGuests['nodes'],
  advice: StrategyAdviceView | undefined,
): readonly GuestFact[] {
  const { why, rules, possible, possibleLead, uncertainty, obstacles } = explainGuest(
    guest,
    nodes,
    advice,
    MAX_NODES,
  );
  const rulesNote = rules.length === 0 ? '' : ` Rules that apply to it: ${rules.join(', ')}.`;
  const where =
    possible.length === 0
      ? 'It could go to no other node.'
      : `${possibleLead} ${listAlternatives(possible)}, if enough memory is free.`;
  const others =
    obstacles.length === 0 ? '' : ` Other nodes: ${abbreviateList(obstacles.map((each) => each.why))}.`;
  const isFree = guest.reason === 'NotNeeded' || guest.reason === 'Stopped';
  return [
    {
      kind: guest.reason === 'Planned' ? 'Planned' : isFree ? 'Stays' : 'Blocked',
      message: `${why}${rulesNote}`,
    },
    { kind: 'Target', message: `${uncertainty ?? where}${others}` },
  ];
}

function strategyFact({ message, instruction, change }: StrategyAdviceView): GuestFact {
  return { kind: 'Strategy', message: `${message} ${instruction}`, change };
}

function blockedFacts(vmid: number, plan: PlanStatus | undefined): readonly GuestFact[] {
  return (plan?.blocked ?? [])
    .filter(({ examples = [] }) => examples.some((guest) => guest.vmid === vmid))
    .map(({ reason }) => ({
      kind: 'Blocked',
      message: `Guest ${vmid} may not migrate at present (${reason}): ${meaningOf(reason)}`,
    }));
}

function describePlanned(vmid: number, entry: JobEntry): string {
  const subject = entry.isForecast ? 'A later round is forecast to migrate' : 'The plan migrates';
  const along = entry.vmid === vmid ? '' : `, because Proxmox HA moves it along with guest ${entry.vmid}`;
  return `${subject} guest ${vmid} from ${entry.source} to ${entry.target}${along}: ${entry.reason}`;
}

/**
 * Describes a guest that appears in neither the GuestReports nor the policy status. Without GuestReports, the
 * guest may still exist and be blocked, because `status.plan.blocked` lists only a few example guests.
 */
function describeUnnamed(
  vmid: number,
  { plan, conditions }: BalancePolicyStatus,
  explained: ExplainedGuests,
): string {
  if (hasGuestReports(explained)) {
    return `This cluster has no guest ${vmid}, or the operator has not seen it yet.`;
  }
  const more = (plan?.blocked ?? [])
    .filter(({ count, examples = [] }) => count > examples.length)
    .map(({ reason, count }) => `${reason} (${count})`);
  return present([
    `The current plan does not migrate guest ${vmid}.`,
    findCondition(conditions, 'Balanced')?.message,
    more.length > 0 &&
      `It may be among the guests that are counted but not listed: ${more.join(', ')}. \`cslb plan\` names them all.`,
  ]).join(' ');
}

function describePast(
  { source, target, endTime, outcome, message, reason }: HistoryEntry,
  now: number,
): string {
  const error = outcome === 'Succeeded' || message === undefined ? '' : `: ${message}`;
  const ended = relativeTime(endTime, now, 'ends', 'ended');
  const result = `from ${source} to ${target}, ${ended} (${outcome})${error}`;
  return reason === undefined ? result : `${asSentence(result)} Reason: ${reason}`;
}
