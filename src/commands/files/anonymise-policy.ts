import type { BalancePolicy } from '../../api/generated/balance-policy.ts';
import { API_VERSION } from '../../api/resource.ts';
import { matchesAnyName, matchesAnyTag, type TagStyle } from '../../balancing/model/exclusions.ts';
import { compareNames } from '../../balancing/model/order.ts';
import { matchesAnyGlob } from '../../lib/text/glob.ts';
import { hasCaseSensitiveTags } from '../../proxmox/inventory/cluster-reads.ts';
import { anonymise, type Replacements } from '../../proxmox/snapshots/anonymise.ts';
import type { Snapshot } from '../../proxmox/snapshots/snapshot.ts';
import { checkPolicy } from './policy-file.ts';

/**
 * Anonymises a snapshot and its policy for a bug report. The result yields the same plan as the original,
 * apart from the names.
 */
export function anonymiseWithPolicy(recorded: Snapshot, policy: BalancePolicy | undefined): Snapshot {
  const { snapshot, names } = anonymise(recorded);
  const caseSensitiveTags = hasCaseSensitiveTags(recorded.responses['/cluster/options']);
  return { ...snapshot, policy: policy && anonymousPolicy(policy, names, { caseSensitiveTags }) };
}

/**
 * Rewrites a policy to use the names of an anonymised snapshot. Patterns are expanded to the names that they
 * match, and fields that planning does not need are dropped.
 * @throws {OperatorError} `InvalidInput` if the patterns match more names than a policy may list
 */
function anonymousPolicy({ spec }: BalancePolicy, names: Replacements, style: TagStyle): BalancePolicy {
  const matchers = {
    node: matchesAnyGlob,
    pool: matchesAnyGlob,
    guest: matchesAnyName,
    tag: (globs: readonly string[], tag: string) => matchesAnyTag(globs, tag, style),
  };
  const replaced = (kind: keyof typeof matchers, patterns: readonly string[]) => {
    const matched = patterns.flatMap((pattern, index) => {
      const isMatch = (name: string) => matchers[kind]([pattern], name);
      const found = names(kind).flatMap(([name, replacement]) => (isMatch(name) ? [replacement] : []));
      return found.length > 0 ? found : [`no-${kind}-${index + 1}`];
    });
    return [...new Set(matched)];
  };
  const { exclusions, placement, clusterRef: _cluster, windows: _windows, ...others } = spec;
  const ruleNames = placement.rules.map(({ name }) => name).sort(compareNames);
  const rules = placement.rules.flatMap(({ perTag, guests, ...rule }) => {
    const name = `rule-${String(ruleNames.indexOf(rule.name) + 1).padStart(3, '0')}`;
    const nodes = replaced('node', rule.nodes ?? []);
    // The anonymised tags no longer match the `perTag` pattern, so each tag gets its own rule.
    if (perTag !== undefined) {
      const tags = replaced('tag', [perTag]);
      return tags.map((tag) => ({ ...rule, name: `${name}-${tag}`, guests: { tags: [tag] }, nodes }));
    }
    const { vmids = [], tags = [], pools = [] } = guests ?? {};
    const matched = {
      vmids,
      tags: replaced('tag', tags),
      pools: replaced('pool', pools),
      ...(guests?.names && { names: replaced('guest', guests.names) }),
    };
    return [{ ...rule, name, guests: matched, nodes }];
  });
  const domains = placement.domains?.map(({ nodes }, index) => ({
    name: `domain-${index + 1}`,
    nodes: replaced('node', nodes),
  }));
  return checkPolicy('The policy without names', {
    apiVersion: API_VERSION,
    kind: 'BalancePolicy',
    metadata: { name: 'anonymous' },
    spec: {
      ...others,
      clusterRef: { name: 'anonymous' },
      windows: [],
      exclusions: {
        ...exclusions,
        ...(exclusions.names && { names: replaced('guest', exclusions.names) }),
        nodes: replaced('node', exclusions.nodes),
        tags: replaced('tag', exclusions.tags),
        pools: replaced('pool', exclusions.pools),
      },
      placement: {
        ...placement,
        rules,
        ...(domains && { domains }),
        drainNodes: replaced('node', placement.drainNodes),
      },
    },
  });
}
