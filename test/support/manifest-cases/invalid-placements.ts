import { policyManifest } from '../crds/manifests.ts';
import type { ManifestCase } from './manifest-case.ts';
import { APART, PIN, ROOMS, SPREAD, TOGETHER } from './sample-rules.ts';

/** BalancePolicies with an invalid placement. */
export const INVALID_PLACEMENTS: readonly ManifestCase[] = [
  ...['91%', '90.5%', '-1%', '5', '05%'].map((memory) => ({
    title: `a reserve of ${memory}`,
    manifest: policyManifest({ placement: { reserve: { memory } } }),
    refusedWith:
      "spec.placement.reserve.memory must be a percentage from '0%' to '90%', such as '10%' or '12.5%'",
  })),
  ...['9%', '1001%', '150', '12.5%', 'unlimited'].map((memory) => ({
    title: `an overcommitment of ${memory}`,
    manifest: policyManifest({ placement: { overcommit: { memory } } }),
    refusedWith:
      "spec.placement.overcommit.memory must be a percentage from '10%' to '1000%', such as '150%', or 'Unlimited'",
  })),
  ...['9%', '10001%', '4', 'Unlimited'].map((cpu) => ({
    title: `an overcommitment of CPUs of ${cpu}`,
    manifest: policyManifest({ placement: { overcommit: { cpu } } }),
    refusedWith: "spec.placement.overcommit.cpu must be a percentage from '10%' to '10000%', such as '400%'",
  })),
  ...['*', '**', '*?', '?*'].map((node) => ({
    title: `the drain of every node, as ${node}`,
    manifest: policyManifest({ placement: { drainNodes: ['pve1', node] } }),
    refusedWith:
      "spec.placement.drainNodes must not match every node; name the nodes to drain, such as 'pve3'",
  })),
  {
    title: 'two rules of one name',
    manifest: policyManifest({ placement: { rules: [PIN, { ...TOGETHER, name: 'here' }] } }),
    refusedWith: "spec.placement.rules must have a unique `name` for each rule, such as 'db' and 'web'",
    kubectlSays: 'spec.placement.rules[1]: Duplicate value',
  },
  {
    title: 'a rule without guests',
    manifest: policyManifest({ placement: { rules: [{ ...PIN, guests: undefined }] } }),
    refusedWith:
      'spec.placement.rules[0] must have either `guests` or `perTag`, but not both, such as guests: {tags: [db]}, or perTag: app-*',
  },
  {
    title: 'a rule with guests and perTag',
    manifest: policyManifest({ placement: { rules: [{ ...SPREAD, perTag: 'app-*' }] } }),
    refusedWith: 'spec.placement.rules[0] must have either `guests` or `perTag`',
  },
  ...[TOGETHER, PIN].map((rule) => ({
    title: `a rule of the type ${rule.type} across domains`,
    manifest: policyManifest({ placement: { domains: ROOMS, rules: [{ ...rule, across: 'Domains' }] } }),
    refusedWith: 'spec.placement.rules[0] must have type Spread or AntiAffinity to set `across`',
  })),
  {
    title: 'an AntiAffinity with a skew',
    manifest: policyManifest({ placement: { rules: [{ ...APART, maxSkew: 2 }] } }),
    refusedWith: 'spec.placement.rules[0] must have type Spread to set `maxSkew`',
  },
  {
    title: 'a Spread without any skew',
    manifest: policyManifest({ placement: { rules: [{ ...SPREAD, maxSkew: 0 }] } }),
    refusedWith: 'spec.placement.rules[0].maxSkew must be an integer from 1 to 100; it is 0',
    kubectlSays: 'spec.placement.rules[0].maxSkew: Invalid value: 0',
  },
  {
    title: 'room for three lost nodes',
    manifest: policyManifest({ placement: { failures: 3 } }),
    refusedWith: 'spec.placement.failures must be an integer from 1 to 2; it is 3',
    kubectlSays: 'spec.placement.failures: Invalid value: 3',
  },
  {
    title: 'a rule across domains where there are none',
    manifest: policyManifest({ placement: { rules: [{ ...SPREAD, across: 'Domains' }] } }),
    refusedWith: 'spec.placement must have `domains` if a rule is across Domains, such as',
  },
  {
    title: 'a node in two domains',
    manifest: policyManifest({ placement: { domains: [...ROOMS, { name: 'room-c', nodes: ['pve2'] }] } }),
    refusedWith: 'spec.placement.domains must have each node in one domain only, such as',
  },
  {
    title: 'two domains of one name',
    manifest: policyManifest({ placement: { domains: [...ROOMS, { name: 'room-a', nodes: ['pve9'] }] } }),
    refusedWith: "spec.placement.domains must have a unique `name` for each domain, such as 'room-a'",
  },
  {
    title: 'more nodes in domains than there is room for',
    manifest: policyManifest({
      placement: {
        domains: ['a', 'b', 'c'].map((name) => ({
          name,
          nodes: Array.from({ length: 22 }, (_, at) => `pve-${name}${at}`),
        })),
      },
    }),
    refusedWith:
      'spec.placement.domains must have at most 64 nodes or patterns together; use patterns, such as',
  },
  {
    title: 'a domain without nodes',
    manifest: policyManifest({ placement: { domains: [{ name: 'room-a', nodes: [] }] } }),
    refusedWith: 'spec.placement.domains[0].nodes must be a list of 1 to 32 items; it is an empty list',
    kubectlSays:
      'spec.placement.domains[0].nodes: Invalid value: 0: spec.placement.domains[0].nodes in body should have at least 1 items',
  },
  ...[{}, { vmids: [], tags: [], pools: [] }].map((guests) => ({
    title: `a rule that names no guests, as ${JSON.stringify(guests)}`,
    manifest: policyManifest({ placement: { rules: [{ ...PIN, guests }] } }),
    refusedWith:
      'spec.placement.rules[0].guests must name guests by `vmids`, `names`, `tags` or `pools`, such as {tags: [db]}',
  })),
  ...['Affinity', 'AntiAffinity'].flatMap((type) =>
    [[101], [101, 101]].map((vmids) => ({
      title: `a rule of the type ${type} about ${vmids}`,
      manifest: policyManifest({ placement: { rules: [{ name: 'alone', type, guests: { vmids } }] } }),
      refusedWith:
        'spec.placement.rules[0] must name at least two guests unless its type is Pin, such as guests: {vmids: [101, 102]}',
    })),
  ),
  {
    title: 'a Pin to no nodes',
    manifest: policyManifest({ placement: { rules: [{ ...PIN, nodes: [] }] } }),
    refusedWith: 'spec.placement.rules[0] must have `nodes` if its type is Pin, such as nodes: [pve1, pve2]',
  },
  {
    title: 'an Affinity with nodes',
    manifest: policyManifest({ placement: { rules: [{ ...TOGETHER, nodes: ['pve1'] }] } }),
    refusedWith:
      'spec.placement.rules[0] must have type Pin to set `nodes`, such as {type: Pin, nodes: [pve1, pve2]}',
  },
  {
    title: 'a rule with a name in capitals',
    manifest: policyManifest({ placement: { rules: [{ ...PIN, name: 'DB' }] } }),
    refusedWith:
      "spec.placement.rules[0].name must be a name of lower case letters, digits and '-', such as 'db-replicas'",
  },
  {
    title: 'a rule of an unknown type',
    manifest: policyManifest({ placement: { rules: [{ ...PIN, type: 'Together' }] } }),
    refusedWith:
      "spec.placement.rules[0].type must be 'Affinity', 'AntiAffinity', 'Spread' or 'Pin'; it is 'Together'",
    kubectlSays: 'supported values: "Affinity", "AntiAffinity", "Spread", "Pin"',
  },
  {
    title: 'guests that are to be together and apart',
    manifest: policyManifest({ placement: { rules: [APART, TOGETHER] } }),
    refusedWith:
      'spec.placement must not keep guests both together and apart, such as vmids 101 and 102 in an Affinity',
  },
  {
    title: 'guests that are pinned to the nodes that are drained',
    manifest: policyManifest({
      placement: { rules: [{ ...PIN, nodes: ['pve1', 'pve2'] }], drainNodes: ['pve3', 'pve2', 'pve1'] },
    }),
    refusedWith:
      'spec.placement must not have a Pin rule whose nodes are all in `drainNodes`; give that rule a node that is not drained',
  },
  {
    title: 'more rules than there is room for',
    manifest: policyManifest({
      placement: { rules: Array.from({ length: 17 }, (_, index) => ({ ...PIN, name: `rule-${index}` })) },
    }),
    refusedWith: 'spec.placement.rules must be a list of at most 16 items; it is a list of 17',
    kubectlSays: 'spec.placement.rules: Too many: 17: must have at most 16 items',
  },
];
