import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import type { BalancePolicySpec } from '../../../src/api/generated/balance-policy.ts';
import { matchesAny } from './globs.ts';
import type { Moment } from './moment.ts';

type SpecRule = BalancePolicySpec['placement']['rules'][number];

/** A policy rule with its selectors resolved against the scenario. */
export interface OracleRule extends Pick<SpecRule, 'name' | 'type'> {
  readonly enforcement: 'Required' | 'Preferred';
  readonly vmids: readonly number[];
  /** The allowed nodes of a `Pin`, or the nodes that a `Spread` balances across. */
  readonly nodes: readonly string[];
  readonly maxSkew: number;
}

export function oracleRules(
  { placement, exclusions }: Pick<BalancePolicySpec, 'placement' | 'exclusions'>,
  { guests = [], nodes }: ScenarioDocument,
): readonly OracleRule[] {
  const isShared = (node: string) => !matchesAny([...placement.drainNodes, ...exclusions.nodes], node);
  return placement.rules.map(
    ({ name, type, enforcement = 'Required', guests: meant = {}, nodes: listed = [], maxSkew = 1 }) => ({
      name,
      type,
      enforcement,
      vmids: guests.filter((guest) => !guest.template && isMeant(meant, guest)).map(({ vmid }) => vmid),
      nodes: nodes
        .map((node) => node.name)
        .filter((node) => (type === 'Spread' ? isShared(node) : matchesAny(listed, node))),
      maxSkew,
    }),
  );
}

function isMeant(
  { vmids = [], tags = [], pools = [] }: NonNullable<SpecRule['guests']>,
  { vmid, tags: own = [], pool }: GuestDocument,
) {
  return (
    vmids.includes(vmid) ||
    own.some((tag) => matchesAny(tags, tag)) ||
    (pool !== undefined && matchesAny(pools, pool))
  );
}

/** Counts the guests that violate the rule. */
export function countRuleViolations(
  { type, vmids, nodes, maxSkew }: OracleRule,
  nodeOf: (vmid: number) => string,
): number {
  const places = vmids.map(nodeOf);
  switch (type) {
    case 'Pin':
      return places.filter((place) => !nodes.includes(place)).length;
    case 'AntiAffinity':
      return places.length - new Set(places).size;
    case 'Spread': {
      const counts = nodes.map((node) => countOf(places, node));
      return Math.max(0, Math.max(...counts) - Math.min(...counts) - maxSkew);
    }
    case 'Affinity':
      return places.length - Math.max(0, ...[...new Set(places)].map((place) => countOf(places, place)));
  }
}

function countOf(places: readonly (string | undefined)[], wanted: string): number {
  return places.filter((place) => place === wanted).length;
}

interface PlacementFacts {
  readonly move: { readonly vmid: number; readonly source: string; readonly target: string };
  /** All guests that the migration moves. */
  readonly group: readonly { readonly vmid: number }[];
  readonly moment: Moment;
  readonly rules: readonly OracleRule[];
  readonly spec: Pick<BalancePolicySpec, 'placement'>;
}

/** The policy's placement constraints on a move, in the form of `RULES` in move-oracle.ts. */
export const blockedByPlacement = {
  drained: ({ move, spec }: PlacementFacts) =>
    matchesAny(spec.placement.drainNodes, move.target) ? `${move.target} is drained` : undefined,
  pin: (facts: PlacementFacts) =>
    requiredOf(facts, 'Pin').find(({ nodes }) => !nodes.includes(facts.move.target))?.name,
  keptApart: (facts: PlacementFacts) => {
    const { move, moment } = facts;
    const others = othersOf(facts, 'AntiAffinity');
    const there = others.find(
      (vmid) => moment.guests.get(vmid)?.node === move.target || isUnderWay(vmid, moment),
    );
    return there === undefined ? undefined : `${there} is there or under way`;
  },
  spread: (facts: PlacementFacts) => {
    const { move, moment } = facts;
    const inFlight = othersOf(facts, 'Spread').find((vmid) => isUnderWay(vmid, moment));
    if (inFlight !== undefined) return `${inFlight} is under way`;
    return requiredOf(facts, 'Spread').find(({ vmids, nodes, maxSkew }) => {
      const places = vmids.map((vmid) => (vmid === move.vmid ? move.target : moment.guests.get(vmid)?.node));
      const more = countOf(places, move.target) - countOf(places, move.source);
      return nodes.includes(move.source) && more > maxSkew;
    })?.name;
  },
  keptTogether: (facts: PlacementFacts) => {
    const { move, moment } = facts;
    const nodeOf = (vmid: number) => moment.guests.get(vmid)?.node ?? '';
    const then = (vmid: number) => (vmid === move.vmid ? move.target : nodeOf(vmid));
    return requiredOf(facts, 'Affinity').find(
      (rule) => countRuleViolations(rule, then) > countRuleViolations(rule, nodeOf),
    )?.name;
  },
};

/**
 * Whether a guest is in flight. Two guests of an AntiAffinity or Spread rule must never migrate concurrently.
 */
function isUnderWay(vmid: number, { running, asked }: Moment): boolean {
  return [...running, ...asked].some((passage) => passage.vmid === vmid);
}

function requiredOf({ move, rules }: PlacementFacts, type: OracleRule['type']) {
  return rules.filter(
    (rule) => rule.type === type && rule.enforcement === 'Required' && rule.vmids.includes(move.vmid),
  );
}

function othersOf(facts: PlacementFacts, type: OracleRule['type']): readonly number[] {
  const moving = facts.group.map(({ vmid }) => vmid);
  return requiredOf(facts, type)
    .flatMap(({ vmids }) => vmids)
    .filter((vmid) => !moving.includes(vmid));
}
