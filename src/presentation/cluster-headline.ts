import { findCondition } from '../api/condition-updates.ts';
import { isRebooting } from '../api/node-states.ts';
import { hasEmergencyStop, isDraft, isSuspended } from '../api/suspension.ts';
import type { StrategyFault } from '../balancing/model/strategy-advice.ts';
import { countOf, present } from '../lib/text/listing.ts';
import type { StoredMaintenance } from '../resources/kinds.ts';
import type { ClusterFacts } from './cluster-facts.ts';
import { type ClusterView, type Indicator, type ProblemView, SEVERITY_INDICATORS } from './cluster-view.ts';
import { describeOpenMaintenances, describeTurn } from './maintenance-headline.ts';
import { type MovabilitySummary, movabilityText, summarizeMovability } from './movability-summary.ts';
import { maintenanceProblems } from './problems/condition-problems.ts';
import { findProblems } from './problems/find-problems.ts';
import { withLeaseCaveat } from './problems/staleness.ts';
import {
  approvalState,
  describePause,
  exclusionWarnings,
  keptReliefNodes,
  maintenanceMessage,
  noteWithCommand,
  type PolicyFacts,
  predatesMaintenance,
  readyMessage,
  readyWarnings,
  type SuspensionNote,
} from './readiness.ts';
import { isBlockedAhead, isMaintaining, turnIndicator } from './view-maintenance.ts';

type Headline = Pick<ClusterView, 'indicator' | 'headline' | 'why'>;

/**
 * If a cluster has one of these problems, the policy's activity is not shown. The activity would be outdated,
 * or would only repeat the problem.
 */
const HIDES_ACTIVITY: readonly ProblemView['kind'][] = [
  'GuestHarmed',
  'Stale',
  'NoOperator',
  'ClusterNotReady',
  'PolicyNotReady',
];

export function hidesActivity(problems: readonly ProblemView[]): boolean {
  return problems.some(({ kind }) => HIDES_ACTIVITY.includes(kind));
}

/** Whether a command offers to approve the plan. Like the web UI, it does not while a problem hides the policy's activity. */
export function asksForApproval(policy: PolicyFacts, problems: readonly ProblemView[]): boolean {
  return approvalState(policy) === 'Awaited' && !hidesActivity(problems);
}

/** What differs between the views of a cluster. */
interface Wording {
  /** Whether to name the settings that would let more guests move. */
  readonly namesSettings: boolean;
  /** Chooses how much of the policy's Ready message explains the activity. */
  readonly messageOf: typeof readyMessage;
  readonly noteOf: SuspensionNote;
}

/** Summarizes a cluster. The headline is its worst problem, or its current activity if it has no problems. */
export function summarizeCluster(
  facts: ClusterFacts,
  now: number,
  { namesSettings = true, messageOf = readyMessage, noteOf = noteWithCommand }: Partial<Wording> = {},
): Headline & Pick<ClusterView, 'problems' | 'movability'> & { readonly warnings: readonly string[] } {
  const problems = findProblems(facts, now);
  const described = describeActivity(facts, { messageOf, noteOf });
  const open = leadingMaintenance(facts) ? undefined : describeOpenMaintenances(facts);
  // Without its subject, the policy's wait would read as that of the maintenance before it.
  const subject = open && facts.policy && described.why !== '' ? 'Balancing: ' : '';
  const activity = { ...described, why: withLeaseCaveat(subject + described.why, facts) };
  const [worst] = problems;
  const { movability, plan } = facts.policy?.status ?? {};
  // A maintenance has settings of its own, so it may move the guests that the policy cannot.
  const summary = isMaintaining(facts)
    ? undefined
    : summarizeMovability(movability, namesSettings, plan?.blocked);
  const isHidden = hidesActivity(problems);
  const warnings = [
    ...facts.maintenances
      .filter(isBlockedAhead)
      .map(
        (each) =>
          `Maintenance ${each.metadata.name} needs you before its next window. ${maintenanceMessage(each)}`,
      ),
    ...exclusionWarnings(facts.policy),
    ...(isHidden ? [] : readyWarnings(facts.policy)),
  ];
  const stop = describeStop(facts);
  if (!worst) {
    const own = { ...activity, ...withMovability(activity, summary, facts) };
    const summed = { ...own, ...(open && besideMaintenances(own, open, facts)), problems, warnings };
    if (stop === undefined) return summed;
    const remainder = leadingMaintenance(facts) ? own.headline : open?.headline;
    return { ...summed, headline: present([stop, remainder]).join(' ') };
  }
  return {
    indicator: SEVERITY_INDICATORS[worst.severity],
    headline: `${stop ?? `${facts.name}:`} ${worst.title}.`,
    why: isHidden ? '' : present([worst.severity === 'Warning' && open?.headline, activity.why]).join(' '),
    movability: summary && !isHidden ? movabilityText(summary) : undefined,
    problems,
    warnings,
  };
}

/** Says that an emergency stop holds every policy and maintenance, once the operator has confirmed that for each. */
export function describeStop(facts: ClusterFacts): string | undefined {
  const { name, policy, otherPolicies = [], maintenances, unreadableKinds = [] } = facts;
  const owners = [
    ...(policy ? [policy] : []),
    ...otherPolicies,
    ...maintenances.filter((each) => !isDraft(each)),
  ];
  const isHeld = owners.every((each) => hasEmergencyStop(each) && each.status?.suspension?.cause === 'Stop');
  if (owners.length === 0 || !isHeld || unreadableKinds.includes('NodeMaintenance')) return undefined;
  const isInFlight =
    owners.some(({ status }) => status?.migrations?.length) ||
    maintenances.some(({ status }) => status?.nodes?.some(isRebooting));
  return `All work in ${name} is stopped${isInFlight ? ', except for what is in flight' : ''}.`;
}

/** Opens the headline with the maintenances. The policy's part follows, unless it has nothing to report. */
function besideMaintenances(
  own: Headline,
  open: Omit<Headline, 'why'>,
  { policy }: ClusterFacts,
): Omit<Headline, 'why'> {
  if (own.indicator === 'Good' || !policy) return open;
  const indicator = open.indicator === 'Warning' && own.indicator !== 'Asking' ? 'Warning' : own.indicator;
  return { indicator, headline: `${open.headline} ${own.headline}` };
}

/** The headline says how few guests can move only if that is why the policy finds no migration. */
function withMovability(
  { indicator, headline }: Headline,
  summary: MovabilitySummary | undefined,
  { policy }: ClusterFacts,
): Pick<ClusterView, 'headline' | 'movability'> {
  const { evaluation, movability } = policy?.status ?? {};
  const isCause =
    evaluation?.result === 'Exhausted' &&
    (movability?.movable === 0 || evaluation.helpfulPermissions?.length);
  if (!summary?.isFew || !isCause || indicator === 'Working' || indicator === 'Unknown')
    return { headline, movability: summary && movabilityText(summary) };
  return { headline: `${headline} ${summary.count}`, movability: summary.others };
}

/** Returns the maintenance whose work is the cluster's current activity, if any. */
export function leadingMaintenance({ policy, maintenances }: ClusterFacts): StoredMaintenance | undefined {
  if (policy?.status?.migrations?.length) return undefined;
  return maintenances.find(({ status }) => status?.node !== undefined);
}

function describeActivity(
  facts: ClusterFacts,
  { messageOf, noteOf }: Omit<Wording, 'namesSettings'>,
): Headline {
  const { name, policy } = facts;
  const maintenance = leadingMaintenance(facts);
  if (maintenance) {
    // A maintenance's problem has the message of its Ready condition.
    const isProblem = maintenanceProblems(maintenance).length > 0;
    return {
      indicator: turnIndicator(maintenance),
      headline: describeTurn(maintenance, facts),
      why: isProblem ? '' : maintenanceMessage(maintenance, noteOf),
    };
  }
  if (policy && !isSuspended(policy) && !policy.status?.migrations?.length && predatesMaintenance(facts))
    return {
      indicator: 'Unknown',
      headline: `${name} has not been evaluated since its maintenance.`,
      why: `The last evaluation was at ${policy.status?.lastEvaluationTime}.`,
    };
  if (policy) return describePolicy(name, policy, present([messageOf(policy), noteOf(policy)]).join(' '));
  return {
    indicator: 'Unknown',
    headline: `Nothing balances ${name}.`,
    why: 'There is no BalancePolicy for this PveCluster. Create one, starting with the mode DryRun.',
  };
}

const BALANCES = { True: 'is balanced', False: 'is not balanced', Unknown: 'is not known to be balanced' };

interface FaultHeadline {
  readonly indicator: Indicator;
  readonly text: string;
  readonly balanced: readonly string[];
}

/** The headline for each fault of the strategy, with the statuses of `Balanced` that it explains. */
const FAULTS: Readonly<Partial<Record<string, FaultHeadline>>> = {
  Stuck: {
    indicator: 'Paused',
    text: 'is not balanced, because its strategy Cslb is stuck',
    balanced: ['False'],
  },
  Lopsided: {
    indicator: 'Paused',
    text: 'has uneven memory, but its strategy Cslb counts it as balanced',
    balanced: ['True'],
  },
} satisfies Record<StrategyFault, FaultHeadline>;

function describePolicy(name: string, policy: PolicyFacts, why: string): Headline {
  const { metadata, status = {} } = policy;
  const state = (indicator: Indicator, text: string): Headline => ({
    indicator,
    headline: `${name} ${text}.`,
    why,
  });
  const working = isSuspended(policy)
    ? `is ${describePause(policy)}, and starts no further migration`
    : 'is being balanced';
  if (status.migrations?.length) return state('Working', `${working}. ${describeInFlight(policy)}`);
  if (status.lastEvaluationTime === undefined) return state('Unknown', 'has not been evaluated yet');
  const planned = countOf(status.plan?.migrationCount ?? 0, 'migration');
  if (approvalState(policy) === 'Awaited')
    return state('Asking', `has a plan for you to approve: ${planned}`);
  if (status.activity === 'Settling') return state('Working', working);
  const balanced = findCondition(status.conditions, 'Balanced')?.status ?? 'Unknown';
  const balance = BALANCES[balanced];
  if (isSuspended(policy)) return state('Paused', `${balance}, and its policy is ${describePause(policy)}`);
  if (status.observedGeneration !== undefined && status.observedGeneration !== metadata?.generation) {
    return state('Unknown', 'has not been evaluated since its policy changed');
  }
  if (approvalState(policy) === 'Approved') return state('Paused', `has an approved plan: ${planned}`);
  const relieved = keptReliefNodes(policy);
  if (relieved) return state('Paused', `has a waiting plan to relieve ${relieved}: ${planned}`);
  const fault = FAULTS[status.evaluation?.strategyFault?.kind ?? ''];
  if (fault?.balanced.includes(balanced)) return state(fault.indicator, fault.text);
  if (balanced !== 'False') return state(balanced === 'True' ? 'Good' : 'Unknown', balance);
  if (status.evaluation?.result === 'Exhausted')
    return state('Paused', `${balance}, and no migration is planned`);
  return state(status.activity === 'Migrating' ? 'Working' : 'Paused', balance);
}

/** Returns text such as `2 of the plan's 10 guests are on their way`. */
function describeInFlight({ status = {} }: PolicyFacts): string {
  const { migrations = [], plan } = status;
  const total = Math.max(migrations.length, plan?.migrationCount ?? 0);
  const guests = countOf(total, 'guest');
  const moving = total === migrations.length ? guests : `${migrations.length} of the plan's ${guests}`;
  return `${moving} ${migrations.length === 1 ? 'is on its' : 'are on their'} way`;
}
