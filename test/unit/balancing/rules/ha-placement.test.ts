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
  ['are all nodes without a rule', ALL, []],
  [
    'are all nodes if only another guest has a rule',
    ALL,
    [nodeRule({ pve1: 0 }, { vmids: [102], strict: true })],
  ],
  ['are the nodes of a strict rule', ['pve1', 'pve2'], [nodeRule({ pve1: 0, pve2: 0 }, strict)]],
  [
    'are the nodes of a strict rule, even without failback',
    ['pve1', 'pve2'],
    [nodeRule({ pve1: 0, pve2: 0 }, strict)],
    noFailback,
  ],
  [
    'are the nodes of a loose rule if the guest has failback',
    ['pve1', 'pve2'],
    [nodeRule({ pve1: 0, pve2: 0 })],
  ],
  ['are all nodes under a loose rule without failback', ALL, [nodeRule({ pve1: 0, pve2: 0 })], noFailback],
  [
    'are the nodes with the highest priority if the guest has failback',
    ['pve2'],
    [nodeRule({ pve1: 1, pve2: 2, pve3: 1 }, strict)],
  ],
  [
    'are the nodes of any priority without failback',
    ['pve1', 'pve2'],
    [nodeRule({ pve1: 1, pve2: 2 }, strict)],
    noFailback,
  ],
  [
    'are the nodes with the highest priority among those that are online',
    ['pve3'],
    [nodeRule({ pve3: 1, pve5: 2, pve6: 3, gone: 4 })],
  ],
  ['are none while a node with a higher priority may be online', [], [nodeRule({ pve3: 1, pve4: 2 })]],
  ['are all nodes if no node of a loose rule is online', ALL, [nodeRule({ pve5: 1 })]],
  ['are all nodes if no node of a strict rule is online', ALL, [nodeRule({ pve5: 1 }, strict)]],
  [
    'are all other nodes if an anti-affinity rule keeps the guest off the only node of its rule',
    ['pve1', 'pve3'],
    [nodeRule({ pve2: 0 }, strict), apart(101, 102)],
  ],
  [
    'keep the highest priority while anti-affinity leaves one node with that priority',
    ['pve3'],
    [nodeRule({ pve2: 2, pve3: 2, pve1: 1 }), apart(101, 102)],
  ],
  [
    'exclude the nodes of a strict negative rule',
    ['pve1', 'pve2'],
    [nodeRule({ pve3: 0 }, { ...strict, ...negative })],
    noFailback,
  ],
  [
    'exclude the nodes of a loose negative rule if the guest has failback',
    ['pve1', 'pve2'],
    [nodeRule({ pve3: 0 }, negative)],
  ],
  [
    'are all nodes under a loose negative rule without failback',
    ALL,
    [nodeRule({ pve3: 0 }, negative)],
    noFailback,
  ],
  [
    'satisfy all node rules together',
    ['pve2'],
    [nodeRule({ pve1: 0, pve2: 0 }, strict), nodeRule({ pve1: 0 }, negative)],
  ],
  ['exclude the node of an anti-affinity partner', ['pve1', 'pve3'], [apart(101, 102)]],
  ['exclude the nodes of all anti-affinity partners', ['pve1'], [apart(103, 102, 101)]],
  ['are all nodes if an anti-affinity rule lists only other guests', ALL, [apart(102, 103)]],
  [
    'exclude the node to which an anti-affinity partner is migrating',
    ['pve3'],
    [apart(101, 102)],
    {},
    { incoming: [{ node: 'pve1', vmid: 102, bytes: 1 }] },
  ],
  [
    'exclude the node of an unreadable anti-affinity partner',
    ['pve2', 'pve3'],
    [apart(101, 104)],
    {},
    { unreadable: [{ vmid: 104, node: 'pve1', detail: '' }] },
  ],
  [
    'exclude the node of an anti-affinity partner that only HA lists',
    ['pve1', 'pve2'],
    [apart(101, 104)],
    {},
    { ha: { ...NO_HA, services: [{ vmid: 104, node: 'pve3' }] } },
  ],
  [
    'are the node of its affinity group',
    ['pve2'],
    [{ kind: 'ResourceAffinity', name: 'together', vmids: [101, 102], affinity: 'Positive' }],
  ],
  [
    'obey the node rule of another guest in its affinity group',
    ['pve2'],
    [
      { kind: 'ResourceAffinity', name: 'together', vmids: [101, 102], affinity: 'Positive' },
      nodeRule({ pve2: 0 }, { vmids: [102] }),
    ],
  ],
  [
    'exclude the node of a guest that must stay apart from its affinity group',
    [],
    [
      { kind: 'ResourceAffinity', name: 'together', vmids: [101, 102], affinity: 'Positive' },
      apart(102, 104),
    ],
    {},
    { unreadable: [{ vmid: 104, node: 'pve2', detail: '' }] },
  ],
  [
    'are all nodes if HA does not manage the guest',
    ALL,
    [nodeRule({ pve1: 0 }, strict), apart(101, 102)],
    'NotManaged',
  ],
];

describe('the targets that HA allows a guest', () => {
  for (const [what, expected, rules, service, traits] of CASES) {
    it(what, () => expect(allowedTargets(rules, service, traits)).to.deep.equal(expected));
  }

  it('are refused with the name of the same rule, whatever the order of the rules', () => {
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

describe('the anti-affinity partner of a guest that leaves its node', () => {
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

  it('follows to that node if its own rule prefers that node', () =>
    expect(followers([wanted])).to.deep.equal([102]));
  it('stays if no rule prefers that node', () => expect(followers([])).to.deep.equal([]));
  it('stays if it has no failback', () => expect(followers([wanted], noFailback)).to.deep.equal([]));
  it('follows even without failback if a strict rule forbids its present node', () =>
    expect(followers([{ ...wanted, ...strict }], noFailback)).to.deep.equal([102]));
  it('stays if it is stopped', () => expect(followers([wanted], { state: 'stopped' })).to.deep.equal([]));
});
