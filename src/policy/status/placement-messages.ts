import type { PlacementProblem, Plan, Violation } from '../../balancing/model/plan.ts';
import { lacksData } from '../../balancing/model/plan-result.ts';
import { SPEC_TERMS } from '../../balancing/model/setting-terms.ts';
import { countOf, present } from '../../lib/text/listing.ts';
import { shorten } from '../../lib/text/shortened-text.ts';

/** Messages about a policy's placement rules and drained nodes. */

const MAX_LISTED_PROBLEMS = 3;
// The listed reasons share this many characters, so that all fit into one condition message.
const MAX_REASONS_LENGTH = 720;

/**
 * Describes the rules and drains that cannot be satisfied. Returns undefined if there are none, or if the
 * planner lacked the data to make a decision.
 */
export function ruleConflictIn({ problems, result }: Plan): string | undefined {
  const conflicts = lacksData(result) ? [] : problems.filter(({ kind }) => kind === 'Conflict');
  return conflicts.length === 0 ? undefined : `In spec.placement, ${listViolations(conflicts)}.`;
}

/**
 * Returns warnings about:
 * - guest tags that the policy ignores
 * - nodes that a drain would overload
 * - a ZFS cache that counts as load
 * - exclusions and rules that match nothing
 * - `relieveAbove` thresholds on metrics that the nodes do not report
 */
function describeSpecWarnings({ problems }: Pick<Plan, 'problems'>, terms = SPEC_TERMS): readonly string[] {
  return WARNINGS.flatMap((wantedKind) => {
    const matches = problems.filter(({ kind }) => kind === wantedKind);
    const field = wantedKind === 'Unmatched' ? terms.exclusions : `spec.${fieldOf(wantedKind)}`;
    if (matches.length === 0 || wantedKind === 'UnstatedCache') return matches.map(({ reason }) => reason);
    if (wantedKind !== 'Unmatched') return `In ${field}, ${listViolations(matches)}.`;
    const lists = matches.map(({ subject, reason }) => ({ subject: `\`${subject}\``, reason }));
    return `In ${field}, ${listViolations(lists, lists.length)}.`;
  });
}

/** Returns the warning about exclusions that match nothing, which views show on a line of its own. */
export function describeUnmatched({ problems }: Plan, terms = SPEC_TERMS): string | undefined {
  return describeSpecWarnings({ problems: problems.filter(({ kind }) => kind === 'Unmatched') }, terms)[0];
}

/** Returns the warnings of `describeSpecWarnings`, except that of `describeUnmatched`. */
export function describeOtherWarnings(plan: Plan, terms = SPEC_TERMS): readonly string[] {
  return describeSpecWarnings(
    { problems: problemsBesideImpasse(plan).filter(({ kind }) => kind !== 'Unmatched') },
    terms,
  );
}

/** Returns the warnings of `describeOtherWarnings` with one problem each. The problems beyond three of a kind share one. */
export function listOtherWarnings(plan: Plan, terms = SPEC_TERMS): readonly string[] {
  const problems = problemsBesideImpasse(plan);
  return WARNINGS.filter((wantedKind) => wantedKind !== 'Unmatched').flatMap((wantedKind) => {
    const matches = problems.filter(({ kind }) => kind === wantedKind);
    const groups = [
      ...matches.slice(0, MAX_LISTED_PROBLEMS).map((each) => [each]),
      matches.slice(MAX_LISTED_PROBLEMS),
    ];
    return groups.flatMap((group) => describeSpecWarnings({ problems: group }, terms));
  });
}

/** Returns the problems, except the one that the plan's impasse already explains. */
export function problemsBesideImpasse({ problems, impasse }: Plan): Plan['problems'] {
  return problems.filter(({ kind }) => !(kind === 'UnstatedCache' && impasse?.isCacheDoubt));
}

/** The kinds of problems that are warnings, in the order in which they are shown. */
const WARNINGS = [
  'Unhonoured',
  'Overfill',
  'Overload',
  'UnstatedCache',
  'Unmatched',
  'NoGuests',
  'Unreported',
] as const;

const FIELDS = {
  Conflict: 'placement',
  NoGuests: 'placement',
  Overfill: 'placement',
  Overload: 'placement',
  Unhonoured: 'placement',
  Unmatched: 'exclusions',
  Unreported: 'relieveAbove',
  UnstatedCache: 'load',
} as const satisfies Record<PlacementProblem['kind'], string>;

/** The part of the spec that a problem is about. */
export function fieldOf(kind: PlacementProblem['kind']): string {
  return FIELDS[kind];
}

/** Describes the required rules and drains that are not satisfied yet. Returns undefined if there are none. */
export function describeUnmet(plan: Pick<Plan, 'unmet' | 'undrained' | 'violations'>): string | undefined {
  const { unmet, undrained = 0 } = plan;
  if (unmet.before === 0) return describeViolations(plan);
  const causes = present([undrained > 0 && 'a drain', undrained < unmet.before && 'a required rule']);
  const outlook = unmet.after === 0 ? 'takes care of that' : `leaves ${unmet.after} in the wrong place`;
  return `${countOf(unmet.before, 'guest')} must move because of ${causes.join(' or ')}, and the plan ${outlook}.`;
}

/** Describes the rules and drains that the Cslb strategy leaves unmet. Returns undefined if there are none. */
export function describeViolations({ violations = [] }: Pick<Plan, 'violations'>): string | undefined {
  return violations.length === 0
    ? undefined
    : `In spec.placement, ${listViolations(violations)}. The strategy Cslb moves guests only to even out the load, so switch to Optimize.`;
}

function listViolations(problems: readonly Violation[], maxListed = MAX_LISTED_PROBLEMS): string {
  const maxLength = Math.floor(MAX_REASONS_LENGTH / Math.max(maxListed, MAX_LISTED_PROBLEMS));
  const phrases = problems
    .slice(0, maxListed)
    .map(({ subject, reason }) => `${subject} ${shorten(reason, maxLength)}`);
  const moreCount = problems.length - maxListed;
  return `${phrases.join('; ')}${moreCount > 0 ? `; and ${moreCount} more` : ''}`;
}
