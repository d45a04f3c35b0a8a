import { formatPercent } from '../../../lib/percent.ts';
import { abbreviateList } from '../../../lib/text/listing.ts';
import { capitalize } from '../../../lib/text/sentence.ts';
import { memoryDemandBytes } from '../../load/load.ts';
import { describePressure, RESOURCE_NAMES } from '../../load/load-messages.ts';
import type { Guest } from '../../model/cluster.ts';
import type { BoundRule } from '../../model/placement.ts';
import type { PlannedMigration } from '../../model/plan.ts';
import { type Migration, reachedBy } from '../order/migration-order.ts';
import { type Problem, resourceIndex, slotOf } from '../problem/problem.ts';
import { at } from '../problem/typed-arrays.ts';
import {
  type Assignment,
  brokenSeparation,
  currentAssignment,
  isMisplaced,
  moveUnit,
} from '../state/assignment.ts';
import { countBroken, rulesOf } from '../state/counted-rules.ts';
import { fullResources } from '../state/full-nodes.ts';
import { spreadOf, utilizationOf } from '../state/spread.ts';

/** Returns the plan's migrations, each with its purpose and a reason that adds its effect at that step. */
export function describeMigrations(
  problem: Problem,
  migrations: readonly Migration[],
  rules: readonly BoundRule[],
): readonly PlannedMigration[] {
  const start = currentAssignment(problem);
  const before = currentAssignment(problem);
  const after = currentAssignment(problem);
  const end = reachedBy(problem, migrations);
  return migrations.flatMap((migration, position) => {
    const { unit, source, target } = migration;
    const [moved, from, to] = [problem.units[unit], problem.nodes[source], problem.nodes[target]];
    if (moved === undefined || from === undefined || to === undefined) return [];
    moveUnit(after, unit, target);
    const homecoming = describeReturn(moved.guest, to.name, rules);
    const isDrain =
      !homecoming &&
      !migration.detour &&
      isMisplaced(before, unit) &&
      problem.forbiddenBy[unit] === undefined;
    const ownAim =
      homecoming ??
      describeRepair(before, end, migration) ??
      describeRelief(before, migration) ??
      migration.purpose?.phrase ??
      describePreference(before, end, migration) ??
      (narrowsGap(before, after, migration) ? 'evens out the load' : undefined);
    const aim = ownAim ?? describePreparation(problem, migration, migrations.slice(position + 1));
    const isPreparation = ownAim === undefined || migration.detour || migration.purpose?.makesRoom;
    // A rule that is broken only between two migrations is not named.
    const brokenAtEnd = worsenedPreferences(start, end, unit);
    const broken = worsenedPreferences(before, after, unit).filter((title) => brokenAtEnd.includes(title));
    const purpose =
      broken.length === 0 ? aim : `${aim}, although this breaks the preferred ${abbreviateList(broken)}`;
    const reason = `${purpose}: ${describeEffect(before, after, migration)}`;
    const evidence = describeMainEffect(before, after, migration);
    moveUnit(before, unit, target);
    const { memoryBytes, ...guest } = describeGuest(moved.guest);
    return {
      ...guest,
      source: from.name,
      target: to.name,
      memoryBytes,
      companions: moved.companions.map(describeGuest),
      // A phrase about a drain starts with the node's name, whose case must not change.
      purpose: `${isDrain ? purpose : capitalize(purpose)}.`,
      ...(isPreparation && { isPreparation: true }),
      evidence,
      reason,
    };
  });
}

function describeReturn({ vmid }: Guest, target: string, rules: readonly BoundRule[]): string | undefined {
  const returns = rules.some(
    ({ isReturn, vmids, nodes }) => isReturn && vmids.includes(vmid) && nodes.includes(target),
  );
  return returns ? 'returns to its home node' : undefined;
}

function describeGuest(guest: Guest) {
  const { vmid, type, name } = guest;
  return { vmid, type, name, memoryBytes: memoryDemandBytes(guest) };
}

/**
 * Describes the purpose of a migration that goes to a temporary node, fixes a violation of a required rule,
 * or drains a node. Returns undefined for any other migration.
 */
function describeRepair(
  before: Assignment,
  end: Assignment,
  { unit, source, target, detour }: Migration,
): string | undefined {
  const { problem } = before;
  const from = problem.nodes[source]?.name;
  if (detour) return `makes room on ${from} for another guest, and will move once more later`;
  if (isMisplaced(before, unit)) {
    const rule = problem.forbiddenBy[unit];
    return rule === undefined ? `${from} is being drained` : `${rule} requires the guest to leave ${from}`;
  }
  const separation = brokenSeparation(before, unit);
  if (separation?.behavior.relation === 'Apart') {
    const { title, domains, domainOf } = separation;
    return `${title} ${separation.behavior.describeExcess(domains[at(domainOf, source)] ?? '')}`;
  }
  const ended = rulesOf(end.rules.affinities, unit);
  const affinity = rulesOf(before.rules.affinities, unit).find((counted, position) => {
    const then = ended[position] ?? counted;
    // Name an Affinity rule as the purpose only if the plan gathers the rule's guests on this target.
    return countBroken(then) < countBroken(counted) && Math.max(...then.counts) === at(then.counts, target);
  });
  if (affinity === undefined) return undefined;
  return `${affinity.rule.title} keeps it together with guests on ${problem.nodes[target]?.name}`;
}

/** Describes the purpose of a migration off a full node. */
function describeRelief(before: Assignment, { source, purpose }: Migration): string | undefined {
  const [full] = fullResources(before, source);
  if (full === undefined || purpose?.makesRoom) return undefined;
  const { name, resource, pressure } = full;
  const { problem } = before;
  if (at(problem.expected, slotOf(problem, source, resourceIndex(problem, resource))) > 0)
    return `makes room on ${name} for the guests that HA moves`;
  return `relieves ${name}, which ${pressure === undefined ? `uses too much ${RESOURCE_NAMES[resource]}` : describePressure(resource, pressure.share)}`;
}

function describePreference(
  before: Assignment,
  end: Assignment,
  { unit, target }: Migration,
): string | undefined {
  const ended = rulesOf(end.rules.preferred, unit);
  const kept = rulesOf(before.rules.preferred, unit).find((counted, position) => {
    // A Pin may gain from the moves of its other guests, while this guest goes to a node that it does not allow.
    const missesPin = counted.rule.behavior.relation === 'Nodes' && at(counted.rule.domainOf, target) !== -1;
    return !missesPin && countBroken(ended[position] ?? counted) < countBroken(counted);
  });
  return kept && `${kept.rule.title} prefers it elsewhere`;
}

/** Returns the titles of the unit's preferred rules that more guests break in the later assignment. */
function worsenedPreferences(earlier: Assignment, later: Assignment, unit: number): readonly string[] {
  const then = rulesOf(later.rules.preferred, unit);
  return rulesOf(earlier.rules.preferred, unit)
    .filter((counted, position) => countBroken(then[position] ?? counted) > countBroken(counted))
    .map(({ rule }) => rule.title);
}

/** Whether the migration brings the utilisations of source and target closer together for any resource. */
function narrowsGap(before: Assignment, after: Assignment, { source, target }: Migration): boolean {
  const distances = (assignment: Assignment) => {
    const there = utilizationOf(assignment, target);
    return utilizationOf(assignment, source).map((fraction, resource) =>
      Math.abs(fraction - (there[resource] ?? 0)),
    );
  };
  const then = distances(after);
  return distances(before).some((distance, resource) => (then[resource] ?? 0) < distance);
}

/** Describes the purpose of a migration that only helps together with later ones. */
function describePreparation({ nodes }: Problem, { source }: Migration, later: readonly Migration[]): string {
  return later.some(({ target }) => target === source)
    ? `makes room on ${nodes[source]?.name} for another guest`
    : 'helps together with later migrations';
}

/**
 * Describes how the migration changes one resource of its source: the one that it relieves, or else the one in which
 * the source exceeds the target the most. Returns null if the figure stays the same.
 */
function describeMainEffect(
  before: Assignment,
  after: Assignment,
  { source, target, purpose }: Migration,
): string | null {
  const { resources, nodes } = before.problem;
  const [here, there] = [utilizationOf(before, source), utilizationOf(before, target)];
  const gaps = here.map((fraction, resource) => fraction - (there[resource] ?? 0));
  const [full] = fullResources(before, source);
  const position = resourceIndex(before.problem, full?.resource ?? purpose?.resource);
  const main = position < 0 ? gaps.indexOf(Math.max(...gaps)) : position;
  const [from, to] = [here[main] ?? 0, utilizationOf(after, source)[main] ?? 0].map((each) =>
    formatPercent(each),
  );
  if (from === to) return null;
  return `Expected ${RESOURCE_NAMES[resources[main]?.name ?? 'memory']} use of ${nodes[source]?.name}: ${from} → ${to}.`;
}

function describeEffect(before: Assignment, after: Assignment, { source, target }: Migration): string {
  const { resources, nodes } = before.problem;
  const utilizationChange = (node: number, resource: number) =>
    changeText(utilizationOf(before, node)[resource] ?? 0, utilizationOf(after, node)[resource] ?? 0);
  return resources
    .map(({ name }, resource) => {
      const spread = changeText(spreadOf(before, resource), spreadOf(after, resource));
      const ofSource = `${nodes[source]?.name} ${utilizationChange(source, resource)}`;
      const ofTarget = `${nodes[target]?.name} ${utilizationChange(target, resource)}`;
      return `${RESOURCE_NAMES[name]} ${ofSource}, ${ofTarget}, spread ${spread}`;
    })
    .join('; ');
}

/** Formats a change, such as `23.4% to 20.1%`. */
function changeText(before: number, after: number): string {
  const [from, to] = [formatPercent(before), formatPercent(after)];
  return from === to ? from : `${from} to ${to}`;
}
