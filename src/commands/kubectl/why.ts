import { findCondition } from '../../api/condition-updates.ts';
import type { BalancePolicyStatus } from '../../api/generated/balance-policy.ts';
import { isAboutTarget, isLasting } from '../../balancing/model/block.ts';
import { invalidInput } from '../../lib/errors.ts';
import { abbreviateList, listAlternatives, present } from '../../lib/text/listing.ts';
import { type ClusterFacts, factsOfPolicy, type VisibleObjects } from '../../presentation/cluster-facts.ts';
import {
  type ExplainedGuests,
  type GuestExplanation,
  type ReportedGuests,
  reportedGuests,
} from '../../presentation/guest-reasons.ts';
import { tellGuestStory } from '../../presentation/guest-story.ts';
import type { StrategyAdviceView } from '../../presentation/strategy-advice.ts';
import { viewCluster } from '../../presentation/view-cluster.ts';
import { PVE_CLUSTERS, type StoredCluster } from '../../resources/kinds.ts';
import { printable } from '../terminal/table.ts';
import { findVmid, hasGuestReports, readGuestReports } from './shared/find-guest.ts';
import { inContext } from './shared/kubernetes-options.ts';
import { listIfPermitted } from './shared/objects.ts';
import { describeDisagreements, withOtherPolicies } from './shared/other-policies.ts';
import {
  type CommandOutput,
  outputPerPolicy,
  policyCommand,
  type ViewInput,
} from './shared/policy-command.ts';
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
    const { guest = '', io, style } = request;
    const { policies: selected, maintenances } = await readPoliciesAndMaintenances(request);
    const explained = new Map(
      await Promise.all(
        selected.map(async (policy) => [policy, await readGuestReports(request, policy)] as const),
      ),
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
    if (isComplete && isUnknown([...facts.values()].flat()))
      throw invalidInput(`there is no guest ${vmid}, or the operator has not seen it yet.`);
    const all = await withOtherPolicies(request, explained);
    return outputPerPolicy(selected, style, (policy) => {
      const found = [
        ...(facts.get(policy) ?? []).map((fact) =>
          fact.kind === 'Backoff' && fact.change
            ? { ...fact, change: inContext(request, fact.change) }
            : fact,
        ),
        ...describeDisagreements(vmid, policy, all).map(
          (message): PrintedFact => ({ kind: 'ExclusionNotShared', message }),
        ),
      ];
      return printedFacts(vmid, found, request);
    });
  },
});

/** Explains a guest from objects that have one policy and all of its reports. */
export function showGuest(vmid: number, objects: VisibleObjects, view: ViewInput): CommandOutput {
  return outputPerPolicy(objects.policies, view.style, (policy) => {
    const cluster = factsOfPolicy(policy, objects);
    const found = factsAbout(vmid, cluster, view.io.clock.now(), reportedGuests(cluster.reports));
    if (isUnknown(found)) throw invalidInput(`there is no guest ${vmid}.`);
    return printedFacts(vmid, found, view);
  });
}

/** Whether nothing is known about the guest itself. Harm and backoffs concern every guest. */
function isUnknown(facts: readonly PrintedFact[]): boolean {
  return facts.every(({ kind }) => ['NotNamed', 'Harmed', 'Backoff'].includes(kind));
}

function printedFacts(vmid: number, facts: readonly PrintedFact[], { wrap }: ViewInput) {
  const lines = facts.flatMap(({ message, change }) => [
    ...wrap(message),
    ...(change ? [`  ${printable(change)}`] : []),
  ]);
  return { lines, report: { vmid, facts } };
}

/** One statement about a guest, taken from a policy's status or reports. */
interface PrintedFact {
  readonly kind: string;
  readonly message: string;
  /** A command or a part of a manifest, which is printed on one line so that it can be copied. */
  readonly change?: string;
}

/** The maximum number of node names to print for each reason that rules out target nodes. The web UI lists all names. */
const MAX_NODES = 5;
const MAX_OBSTACLES = 5;

/** Returns the facts about a guest, most important first. */
function factsAbout(
  vmid: number,
  cluster: ClusterFacts,
  now: number,
  reported: ReportedGuests,
): readonly PrintedFact[] {
  const guest = reported.guests.find((each) => each.vmid === vmid) ?? { vmid };
  const story = tellGuestStory(guest, { ...viewCluster(cluster, now), ...reported }, now, MAX_NODES);
  const { harm, facts, explanation, lastSeen, past, strategyAdvice, backoff, isKnown } = story;
  const rules = explanation?.rules.length ? ` Rules that apply to it: ${explanation.rules.join(', ')}.` : '';
  return [
    ...(harm === undefined ? [] : [{ kind: 'Harmed', message: harm }]),
    ...(isKnown
      ? []
      : [{ kind: 'NotNamed', message: describeUnnamed(vmid, cluster.policy?.status ?? {}, reported) }]),
    ...facts.map((fact) => (fact === facts.at(-1) ? { ...fact, message: fact.message + rules } : fact)),
    ...(explanation ? targetFacts(explanation) : []),
    ...(lastSeen === undefined ? [] : [{ kind: 'LastSeen', message: lastSeen }]),
    ...past,
    ...(strategyAdvice ? [strategyFact(strategyAdvice)] : []),
    ...(backoff ? [{ kind: 'Backoff', message: backoff.message, change: backoff.command }] : []),
  ];
}

/** Says where a guest could go. That is left out if the guest's own, lasting reason already rules out every node. */
function targetFacts(explanation: GuestExplanation): readonly PrintedFact[] {
  const { reason, possible, possibleLead, uncertainty, obstacles } = explanation;
  const isStuck = possible.length === 0 && uncertainty === undefined;
  if (isStuck && obstacles.length === 1 && isLasting(reason) && !isAboutTarget(reason)) return [];
  const where = isStuck
    ? 'No other node can take it.'
    : `${possibleLead} ${listAlternatives(possible)}, if enough memory is free.`;
  const named = obstacles.slice(0, MAX_OBSTACLES).map((each) => each.why);
  const rest = obstacles.slice(MAX_OBSTACLES).flatMap(({ nodes }) => nodes);
  const others = rest.length > 0 && `Also ruled out: ${abbreviateList(rest)}.`;
  return [{ kind: 'Target', message: present([uncertainty ?? where, ...named, others]).join(' ') }];
}

function strategyFact({ message, instruction, change }: StrategyAdviceView): PrintedFact {
  return { kind: 'Strategy', message: `${message} ${instruction}`, change };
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
  const isCut = plan?.blocked?.some(({ count, examples = [] }) => count > examples.length);
  return present([
    `The current plan does not migrate guest ${vmid}.`,
    findCondition(conditions, 'Balanced')?.message,
    isCut &&
      `The status lists only some of the blocked guests. To check this guest, run the standalone \`cslb why ${vmid}\`, without kubectl.`,
  ]).join(' ');
}
