import { getOrCreate, partition, unique } from '../../../lib/collections.ts';
import type { BoundRule, DomainOfNode } from '../../model/placement.ts';
import type { ClusterIndex } from '../../rules/cluster-index.ts';
import type { RuleBehavior } from '../../rules/rule-behavior.ts';
import { comparesDomains, dependsOnOtherGuests, isExclusive, RULE_TYPES } from '../../rules/rule-types.ts';
import { at } from './typed-arrays.ts';
import { type Unit, unitGuests } from './unit.ts';

/**
 * The placement rules that the search respects, grouped by how it handles them. Required Pin rules are not
 * included, because `AllowedTargets` enforces them.
 */
export interface Rules {
  /**
   * The rules that keep guests apart: the policy's required AntiAffinity and Spread rules, and HA's negative
   * resource affinity rules.
   */
  readonly separations: RuleGroup;
  /**
   * The required Affinity rules that have movable guests. All of these rules are currently violated, because
   * the guests of a satisfied Affinity rule are not movable.
   */
  readonly affinities: RuleGroup;
  readonly preferred: RuleGroup;
}

export interface RuleGroup {
  readonly rules: readonly Rule[];
  /** For each unit, the indexes of the rules that apply to it. */
  readonly ofUnit: readonly (readonly number[])[];
}

/**
 * A rule that is evaluated by counting its guests in each domain. A domain is either a single node or one of
 * the policy's failure domains.
 */
export interface Rule {
  readonly behavior: RuleBehavior;
  /** The display name, such as `rule 'db'` or `HA rule 'db'`. */
  readonly title: string;
  /**
   * Whether the search should fix violations of the rule. For an HA rule, this is true only if all its guests
   * are movable.
   */
  readonly restore: boolean;
  /** For a Spread rule, the maximum difference between the guest counts of any two domains. */
  readonly maxSkew: number;
  /** The phrase that names each domain in messages, such as `on pve1` or `in room-a`. */
  readonly domains: readonly string[];
  /** The domain index of each node, or -1 if the node's guests are not counted. */
  readonly domainOf: Int16Array;
  /** The units that contain at least one of the rule's guests. */
  readonly units: readonly number[];
  /** Maps a unit to the number of the rule's guests in it. Units with just one such guest have no entry. */
  readonly memberCounts: ReadonlyMap<number, number>;
  /** The number of immovable guests that are in each domain or migrating into it. */
  readonly fixed: Int16Array;
}

export function findRules(units: readonly Unit[], nodeNames: readonly string[], index: ClusterIndex): Rules {
  const ruleOf = ruleFinder(units, nodeNames, index);
  const byNode = new Map(nodeNames.map((name) => [name, name]));
  const policyRules = index.placementRules
    .filter((rule) => dependsOnOtherGuests(rule) || rule.enforcement === 'Preferred')
    .map((rule) => ({
      enforcement: rule.enforcement,
      ...ruleOf(
        { ...rule, domainOf: RULE_TYPES[rule.type].searchDomains(rule, byNode) },
        `rule '${rule.name}'`,
      ),
    }));
  const haRules = index.ha.rules
    .filter((rule) => rule.kind === 'ResourceAffinity' && rule.affinity === 'Negative')
    .map(({ name, vmids }) => {
      const rule = ruleOf({ type: 'AntiAffinity', vmids, domainOf: byNode, maxSkew: 0 }, `HA rule '${name}'`);
      const allMayMove = rule.fixed.every((count) => count === 0);
      return { ...rule, restore: allMayMove && vmids.every((vmid) => mayBeManaged(vmid, index)) };
    });
  const [required, preferred] = partition(policyRules, ({ enforcement }) => enforcement === 'Required');
  const separations = [...required.filter(({ behavior }) => behavior.relation === 'Apart'), ...haRules];
  const affinities = required.filter(
    (rule) => rule.behavior.relation === 'Together' && rule.units.length > 0,
  );
  return {
    separations: byUnit(separations, units.length),
    affinities: byUnit(affinities, units.length),
    preferred: byUnit(preferred, units.length),
  };
}

/**
 * Returns the rules with their broken separations accepted as they are. Affinity rules keep their weight,
 * because they decide where a guest that has to move goes.
 */
export function withoutRepairs({ separations, ...others }: Rules): Rules {
  const rules = separations.rules.map((rule) => ({ ...rule, restore: false }));
  return { ...others, separations: { ...separations, rules } };
}

/**
 * Whether HA may be managing the guest, in which case HA rules apply. A guest that could not be read is
 * assumed to be managed by HA.
 */
function mayBeManaged(vmid: number, index: ClusterIndex): boolean {
  const guest = index.guest(vmid);
  return guest === undefined || guest.ha !== undefined;
}

type RuleInput = Pick<BoundRule, 'type' | 'vmids' | 'domainOf' | 'maxSkew'>;

function ruleFinder(
  units: readonly Unit[],
  nodeNames: readonly string[],
  index: ClusterIndex,
): (rule: RuleInput, title: string) => Rule {
  const unitOf = new Map(
    units.flatMap((unit, position) => unitGuests(unit).map(({ vmid }) => [vmid, position] as const)),
  );
  // Cache the domain indexes for each `domainOf` map, because there may be hundreds of rules and nodes.
  const known = new Map<DomainOfNode, ReturnType<typeof numberDomains>>();
  return ({ type, vmids, domainOf, maxSkew }, title) => {
    // Include nodes outside the search, such as offline ones, only if the rule compares guest counts between
    // domains.
    const counted = comparesDomains({ type }) ? [...domainOf.keys()] : nodeNames;
    const number = () => numberDomains(domainOf, nodeNames, counted);
    const { positions, ...domains } = getOrCreate(known, domainOf, number);
    const fixed = new Int16Array(domains.domains.length);
    const members = new Map<number, number>();
    for (const vmid of new Set(vmids)) {
      const unit = unitOf.get(vmid);
      if (unit !== undefined) {
        members.set(unit, (members.get(unit) ?? 0) + 1);
        continue;
      }
      for (const domain of new Set([...index.placesOf(vmid)].map((node) => positions.get(node)))) {
        if (domain !== undefined) fixed[domain] = at(fixed, domain) + 1;
      }
    }
    // If the rule allows only one guest per domain, count each unit as one guest. The rule cannot separate
    // guests that HA keeps together.
    const memberCounts = isExclusive({ type }) ? [] : [...members].filter(([, count]) => count > 1);
    const found = { units: [...members.keys()], memberCounts: new Map(memberCounts), fixed };
    return { behavior: RULE_TYPES[type], title, restore: true, maxSkew, ...domains, ...found };
  };
}

/** Assigns an index to each domain that contains one of the `counted` nodes. */
function numberDomains(domainOf: DomainOfNode, nodeNames: readonly string[], counted: readonly string[]) {
  const names = unique(counted.flatMap((node) => domainOf.get(node) ?? []));
  const numbers = new Map(names.map((name, number) => [name, number]));
  const positions = new Map(
    [...domainOf].flatMap(([node, domain]) => {
      const number = numbers.get(domain);
      return number === undefined ? [] : [[node, number] as const];
    }),
  );
  return {
    positions,
    domains: names.map((name) => (domainOf.get(name) === name ? `on ${name}` : `in ${name}`)),
    domainOf: Int16Array.from(nodeNames, (name) => positions.get(name) ?? -1),
  };
}

const NO_RULES: readonly number[] = [];

function byUnit(rules: readonly Rule[], unitCount: number): RuleGroup {
  const found = new Map<number, number[]>();
  for (const [rule, { units }] of rules.entries()) {
    for (const unit of units) getOrCreate(found, unit, () => []).push(rule);
  }
  return { rules, ofUnit: Array.from({ length: unitCount }, (_, unit) => found.get(unit) ?? NO_RULES) };
}
