import { expect } from 'chai';
import type { Cluster, Guest } from '../../../../src/balancing/model/cluster.ts';
import type { HaRule, HaService, NodeAffinity } from '../../../../src/balancing/model/high-availability.ts';
import { indexCluster } from '../../../../src/balancing/rules/cluster-index.ts';
import { followerBlock, haTargetBlock } from '../../../../src/balancing/rules/ha-placement.ts';
import {
  absentNode,
  cluster,
  guest,
  haService,
  NO_HA,
  node,
  settings,
} from '../../../support/balancing/cluster-model.ts';

/**
 * The nodes HA lets guest 101 go to. Guests 102 and 103 are on pve2 and pve3; pve4 is not known, pve5
 * offline.
 */
function allowedTargets(
  rules: readonly HaRule[],
  service: Partial<HaService> | 'NotManaged' = {},
  traits: Partial<Cluster> = {},
): readonly string[] {
  const ha: Guest['ha'] = service === 'NotManaged' ? undefined : haService(service);
  const model = cluster({
    nodes: [
      ...['pve1', 'pve2', 'pve3'].map((name) => node(name)),
      absentNode('pve4', 'Unknown'),
      absentNode('pve5', 'Offline'),
      absentNode('pve6', 'Maintenance'),
    ],
    guests: [
      guest(101, 'pve1', { ha }),
      guest(102, 'pve2', { ha: haService() }),
      guest(103, 'pve3', { ha: haService() }),
    ],
    ...traits,
    ha: { ...NO_HA, ...traits.ha, rules },
  });
  const index = indexCluster(model, settings());
  const [moving] = model.guests;
  if (!moving) throw new Error('the cluster lacks the guest');
  return ['pve1', 'pve2', 'pve3'].filter((name) => haTargetBlock(moving, name, index) === undefined);
}

function nodeRule(nodes: Record<string, number>, traits: Partial<NodeAffinity> = {}): NodeAffinity {
  return {
    kind: 'NodeAffinity',
    name: 'nodes',
    vmids: [101],
    nodes: Object.entries(nodes).map(([name, priority]) => ({ name, priority })),
    strict: false,
    affinity: 'Positive',
    ...traits,
  };
}

function apart(...vmids: readonly number[]): HaRule {
  return { kind: 'ResourceAffinity', name: 'apart', vmids, affinity: 'Negative' };
}

const ALL = ['pve1', 'pve2', 'pve3'];
const strict = { strict: true };
const negative = { affinity: 'Negative' } as const;
const noFailback = { failback: false };

const CASES: readonly (readonly [
  string,
  readonly string[],
  readonly HaRule[],
  (Partial<HaService> | 'NotManaged')?,
  Partial<Cluster>?,
])[] = [
  ['no rule', ALL, []],
  ['a rule for others', ALL, [nodeRule({ pve1: 0 }, { vmids: [102], strict: true })]],
  ['a strict node rule', ['pve1', 'pve2'], [nodeRule({ pve1: 0, pve2: 0 }, strict)]],
  [
    'a strict node rule without failback',
    ['pve1', 'pve2'],
    [nodeRule({ pve1: 0, pve2: 0 }, strict)],
    noFailback,
  ],
  ['a loose node rule, which failback enforces', ['pve1', 'pve2'], [nodeRule({ pve1: 0, pve2: 0 })]],
  ['a loose node rule without failback', ALL, [nodeRule({ pve1: 0, pve2: 0 })], noFailback],
  ['only the best class, with failback', ['pve2'], [nodeRule({ pve1: 1, pve2: 2, pve3: 1 }, strict)]],
  ['any class, without failback', ['pve1', 'pve2'], [nodeRule({ pve1: 1, pve2: 2 }, strict)], noFailback],
  ['the best class that has a node online', ['pve3'], [nodeRule({ pve3: 1, pve5: 2, pve6: 3, gone: 4 })]],
  ['none, while a better node may be online', [], [nodeRule({ pve3: 1, pve4: 2 })]],
  ['all, when no listed node is online', ALL, [nodeRule({ pve5: 1 })]],
  ['all, when no strictly listed node is online', ALL, [nodeRule({ pve5: 1 }, strict)]],
  [
    'any, while it is kept off the only node that it is to be on',
    ['pve1', 'pve3'],
    [nodeRule({ pve2: 0 }, strict), apart(101, 102)],
  ],
  [
    'the best class alone, while one node of it is free',
    ['pve3'],
    [nodeRule({ pve2: 2, pve3: 2, pve1: 1 }), apart(101, 102)],
  ],
  [
    'a negative strict rule',
    ['pve1', 'pve2'],
    [nodeRule({ pve3: 0 }, { ...strict, ...negative })],
    noFailback,
  ],
  ['a negative loose rule', ['pve1', 'pve2'], [nodeRule({ pve3: 0 }, negative)]],
  ['a negative loose rule without failback', ALL, [nodeRule({ pve3: 0 }, negative)], noFailback],
  ['every rule at once', ['pve2'], [nodeRule({ pve1: 0, pve2: 0 }, strict), nodeRule({ pve1: 0 }, negative)]],
  ['not where a guest is that it is kept apart from', ['pve1', 'pve3'], [apart(101, 102)]],
  ['not where any of several are', ['pve1'], [apart(103, 102, 101)]],
  ['where guests are that others are kept apart from', ALL, [apart(102, 103)]],
  [
    'not where such a guest is on its way to',
    ['pve3'],
    [apart(101, 102)],
    {},
    { incoming: [{ node: 'pve1', vmid: 102, bytes: 1 }] },
  ],
  [
    'not where an unreadable one is',
    ['pve2', 'pve3'],
    [apart(101, 104)],
    {},
    { unreadable: [{ vmid: 104, node: 'pve1', detail: '' }] },
  ],
  [
    'not where HA has one that cannot be seen',
    ['pve1', 'pve2'],
    [apart(101, 104)],
    {},
    { ha: { ...NO_HA, services: [{ vmid: 104, node: 'pve3' }] } },
  ],
  [
    'only where the others of its group are',
    ['pve2'],
    [{ kind: 'ResourceAffinity', name: 'together', vmids: [101, 102], affinity: 'Positive' }],
  ],
  [
    'only where the node affinity of its group allows',
    ['pve2'],
    [
      { kind: 'ResourceAffinity', name: 'together', vmids: [101, 102], affinity: 'Positive' },
      nodeRule({ pve2: 0 }, { vmids: [102] }),
    ],
  ],
  [
    'not where a guest is that its group is kept apart from',
    [],
    [
      { kind: 'ResourceAffinity', name: 'together', vmids: [101, 102], affinity: 'Positive' },
      apart(102, 104),
    ],
    {},
    { unreadable: [{ vmid: 104, node: 'pve2', detail: '' }] },
  ],
  [
    'rules do not bind guests that HA does not manage',
    ALL,
    [nodeRule({ pve1: 0 }, strict), apart(101, 102)],
    'NotManaged',
  ],
];

describe('HA lets a guest go to', () => {
  for (const [what, expected, rules, service, traits] of CASES) {
    it(what, () => expect(allowedTargets(rules, service, traits)).to.deep.equal(expected));
  }

  it('and names the first rule in the way, whatever their order', () => {
    const rules = [apart(101, 102), nodeRule({ pve1: 0 }, { ...strict, name: 'a-rule' })];
    for (const order of [rules, rules.toReversed()]) {
      const model = cluster({
        nodes: [node('pve1'), node('pve2')],
        guests: [guest(101, 'pve1', { ha: haService() }), guest(102, 'pve2')],
        ha: { ...NO_HA, rules: order },
      });
      const [moving] = model.guests;
      const block = moving && haTargetBlock(moving, 'pve2', indexCluster(model, settings()));
      expect(block).to.deep.equal({ kind: 'HaNodeAffinity', rule: 'a-rule' });
    }
  });
});

describe('HA moves others to the node that a guest leaves', () => {
  /** Guest 101 is on pve1, 102 on pve2, and HA keeps them apart. */
  function followers(rules: readonly HaRule[], service: Partial<HaService> = {}): readonly number[] {
    const leaving = guest(101, 'pve1', { ha: haService() });
    const model = cluster({
      nodes: [node('pve1'), node('pve2'), node('pve3')],
      guests: [leaving, guest(102, 'pve2', { ha: haService(service) })],
      ha: { ...NO_HA, rules: [apart(101, 102), ...rules] },
    });
    const block = followerBlock([leaving], indexCluster(model, settings()));
    return block?.kind === 'OthersFollow' ? block.others : [];
  }
  const wanted = nodeRule({ pve1: 0 }, { vmids: [102] });

  it('if one is wanted there and was kept off', () => expect(followers([wanted])).to.deep.equal([102]));
  it('not if none is wanted there', () => expect(followers([])).to.deep.equal([]));
  it('not without failback', () => expect(followers([wanted], noFailback)).to.deep.equal([]));
  it('without failback if a strict rule forbids its node', () =>
    expect(followers([{ ...wanted, ...strict }], noFailback)).to.deep.equal([102]));
  it('not if it does not run', () => expect(followers([wanted], { state: 'stopped' })).to.deep.equal([]));
});
