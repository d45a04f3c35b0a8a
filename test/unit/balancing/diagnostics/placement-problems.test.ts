import { expect } from 'chai';
import type { Cluster } from '../../../../src/balancing/model/cluster.ts';
import type { HaRule } from '../../../../src/balancing/model/high-availability.ts';
import type { Placement } from '../../../../src/balancing/model/placement.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { haService, settings } from '../../../support/balancing/cluster-model.ts';
import { loaded, vm } from '../../../support/balancing/loaded-cluster.ts';
import { optimize, rule } from '../../../support/balancing/placement-settings.ts';
import { whyExhausted } from '../../../support/balancing/plan-result.ts';

const ha = haService();
const GUESTS = [
  vm(101, 'pve1', 1, 0, { ha }),
  vm(102, 'pve2', 1, 0, { ha }),
  vm(103, 'pve3', 1, 0, { ha }),
  vm(104, 'pve4', 1, 0),
];

function problemsOf(placement: Partial<Placement>, rules: readonly HaRule[] = []): string[] {
  const model: Cluster = loaded(['pve1', 'pve2', 'pve3', 'pve4'], GUESTS, {
    ha: { hold: undefined, nativeRebalancing: false, rules, services: [] },
  });
  const exclusions = { nodes: ['pve4'], vmids: [], types: [], tags: [], pools: [] };
  const wanted = settings({
    exclusions,
    placement: { rules: [], drainNodes: [], memoryReserveFraction: 0, ...placement },
  });
  return makePlan(model, wanted).problems.map(({ subject, kind, reason }) => `${kind}: ${subject} ${reason}`);
}

const resourceAffinity = (affinity: 'Positive' | 'Negative'): HaRule => ({
  kind: 'ResourceAffinity',
  name: 'ha',
  vmids: [101, 102],
  affinity,
});

const nodeAffinity: HaRule = {
  kind: 'NodeAffinity',
  name: 'home',
  vmids: [101, 102],
  nodes: [{ name: 'pve1', priority: 0 }],
  strict: true,
  affinity: 'Positive',
};

const ROOMS = [
  { name: 'room-a', nodes: ['pve1', 'pve2'] },
  { name: 'room-b', nodes: ['pve3'] },
];

describe('the problems of a placement', () => {
  it('are empty if everything can be satisfied', () => {
    const rules = [rule('AntiAffinity', [101, 102, 103]), rule('Pin', [101], { nodes: ['pve1'] })];
    expect(problemsOf({ rules, drainNodes: [] })).to.deep.equal([]);
    // A Spread rule has no conflict with a pinned member, or with an HA group that fits within its skew.
    const spread = [rule('Spread', [101, 102, 103], { maxSkew: 2 }), rule('Pin', [101], { nodes: ['pve1'] })];
    expect(problemsOf({ rules: spread, domains: ROOMS }, [resourceAffinity('Positive')])).to.deep.equal([]);
    expect(problemsOf({})).to.deep.equal([]);
  });

  const cases: readonly [string, Partial<Placement>, readonly HaRule[], string][] = [
    [
      'a rule that names no guest',
      { rules: [rule('AntiAffinity', [], { name: 'db', tags: ['db'] })] },
      [],
      "NoGuests: rule 'db' matches no guest of the cluster now: db",
    ],
    [
      'a pin to nodes that do not exist',
      { rules: [rule('Pin', [101], { name: 'old', nodes: ['pve9'] })] },
      [],
      "Conflict: rule 'old' has nodes that are not in the cluster: pve9",
    ],
    [
      'a pin with one wrong name',
      { rules: [rule('Pin', [101], { name: 'p', nodes: ['pve1', 'PVE2', 'old-*'] })] },
      [],
      "Conflict: rule 'p' has nodes that are not in the cluster: PVE2 (did you mean pve2?)",
    ],
    [
      'guests that are to be together and apart',
      {
        rules: [
          rule('Affinity', [101, 102], { name: 'a' }),
          rule('AntiAffinity', [101, 102, 103], { name: 'b' }),
        ],
      },
      [],
      "Conflict: rule 'b' keeps guests 101 and 102 apart, but rule 'a' keeps them together",
    ],
    [
      'guests that are to be together by two rules, and apart',
      {
        rules: [
          rule('Affinity', [101, 102], { name: 'a' }),
          rule('Affinity', [102, 103], { name: 'b' }),
          rule('AntiAffinity', [101, 103], { name: 'c' }),
        ],
      },
      [],
      "Conflict: rule 'c' keeps guests 101 and 103 apart, but rule 'a' keeps them together",
    ],
    [
      'more guests to keep apart than nodes',
      { rules: [rule('AntiAffinity', [101, 102, 103], { name: 'db' })], drainNodes: ['pve3'] },
      [],
      "Conflict: rule 'db' keeps 3 guests apart, but only 2 nodes may have them",
    ],
    [
      'more guests to keep apart than domains',
      { domains: ROOMS, rules: [rule('AntiAffinity', [101, 102, 103], { name: 'db', acrossDomains: true })] },
      [],
      "Conflict: rule 'db' keeps 3 guests apart, but only 2 domains may have them",
    ],
    [
      'a Spread of guests that HA keeps together',
      { rules: [rule('Spread', [101, 102, 103], { name: 'x' })] },
      [resourceAffinity('Positive')],
      "Conflict: rule 'x' spreads guests evenly, but HA rule 'ha' wants some of them together: 101, 102",
    ],
    [
      'a Spread of guests that HA allows on one node only',
      { rules: [rule('Spread', [101, 102], { name: 'x' })] },
      [nodeAffinity],
      "Conflict: rule 'x' spreads guests evenly, but HA rule 'home' allows some of them only on pve1: 101, 102",
    ],
    [
      'a Spread of guests of which most are pinned',
      {
        rules: [
          rule('Spread', [101, 102, 103], { name: 'x' }),
          rule('Pin', [101, 102], { name: 'p', nodes: ['pve2'] }),
        ],
      },
      [],
      "Conflict: rule 'x' spreads guests evenly, but rule 'p' allows some of them only on pve2: 101, 102",
    ],
    [
      'a domain with a node that does not exist',
      { domains: [{ name: 'room-a', nodes: ['pve1', 'pve9', 'old-*'] }] },
      [],
      "Conflict: domain 'room-a' has nodes that the cluster does not have: pve9",
    ],
    [
      'a domain whose pattern matches no node',
      { domains: [{ name: 'room-a', nodes: ['PVE*'] }] },
      [],
      "Conflict: domain 'room-a' has nodes that the cluster does not have: PVE* (did you mean pve1?)",
    ],
    [
      'a node that patterns put into two domains',
      { domains: [...ROOMS, { name: 'room-c', nodes: ['pve*'] }] },
      [],
      'Conflict: domains have nodes in common: pve1 (room-a, room-c), pve2 (room-a, room-c), pve3 (room-b, room-c)',
    ],
    [
      'a node that is in no domain',
      { domains: ROOMS.slice(1), rules: [rule('Spread', [101, 102], { acrossDomains: true })] },
      [],
      'NoGuests: domains do not include pve1, pve2, so rules with `across: Domains` cannot move guests there; add each node to a domain',
    ],
    [
      'guests together that are pinned to different nodes',
      {
        rules: [
          rule('Affinity', [101, 102], { name: 'a' }),
          rule('Pin', [101], { name: 'p1', nodes: ['pve1'] }),
          rule('Pin', [102], { name: 'p2', nodes: ['pve2'] }),
        ],
      },
      [],
      "Conflict: rule 'a' keeps guests together for which other rules leave no common node",
    ],
    [
      'a pin to a node that is being drained',
      { rules: [rule('Pin', [101], { name: 'p', nodes: ['pve1'] })], drainNodes: ['pve1'] },
      [],
      "Conflict: rule 'p' pins guest 101 to pve1, where drainNodes, exclusions, HA or other rules do not allow it",
    ],
    [
      'apart what HA keeps together',
      { rules: [rule('AntiAffinity', [101, 102], { name: 'x' })] },
      [resourceAffinity('Positive')],
      "Conflict: rule 'x' keeps guests 101 and 102 apart, but HA rule 'ha' keeps them together",
    ],
    [
      'together what HA keeps apart',
      { rules: [rule('Affinity', [101, 102], { name: 'x' })] },
      [resourceAffinity('Negative')],
      "Conflict: rule 'x' keeps guests together that HA rule 'ha' keeps apart",
    ],
    [
      'every node to be drained',
      { drainNodes: ['pve*'] },
      [],
      'Conflict: drainNodes matches every node, so none is left for the guests',
    ],
    [
      'nodes to be drained that do not exist',
      { drainNodes: ['pve1', 'PVE3', 'pve33', 'old-*'] },
      [],
      'Conflict: drainNodes has nodes that are not in the cluster: PVE3 (did you mean pve3?), pve33',
    ],
    [
      'a pattern of nodes to be drained that matches nothing',
      { drainNodes: ['pve1', 'PVE3', 'old-*'] },
      [],
      'NoGuests: drainNodes has patterns that match no node now: old-*',
    ],
    [
      'a node to be drained that is excluded',
      { drainNodes: ['pve4'] },
      [],
      'Conflict: drainNodes has nodes that are also in exclusions.nodes, so no guest may leave them: pve4',
    ],
  ];
  for (const [what, placement, rules, problem] of cases) {
    it(`are named: ${what}`, () => {
      expect(problemsOf(placement, rules)).to.include(problem);
    });
  }

  it('are that `perTag` matches more tags than it makes rules for @extended', () => {
    const guests = Array.from({ length: 65 }, (_, at) => vm(101 + at, 'pve1', 1, 0, { tags: [`app-${at}`] }));
    const apps = rule('Spread', [], { name: 'apps', perTag: 'app-*' });
    const problems = (count: number) =>
      makePlan(loaded(['pve1', 'pve2'], guests.slice(0, count)), optimize({ placement: { rules: [apps] } }))
        .problems;
    expect(problems(64)).to.deep.equal([]);
    expect(problems(65)).to.deep.equal([
      {
        subject: "rule 'apps'",
        kind: 'Conflict',
        reason: 'matches 65 tags, and applies to the first 64 only',
      },
    ]);
    expect(problems(0)).to.deep.include({
      subject: "rule 'apps'",
      kind: 'NoGuests',
      reason: 'matches no guest of the cluster now: app-*',
    });
  });

  it('are reported the same in whatever order Proxmox lists the rules of HA', () => {
    const placement = { rules: [rule('Affinity', [101, 102], { name: 'x' })] };
    const rules = ['a', 'b'].map((name) => ({ ...resourceAffinity('Negative'), name }));
    expect(problemsOf(placement, rules)).to.deep.equal([
      "Conflict: rule 'x' keeps guests together that HA rule 'a' keeps apart",
    ]);
    expect(problemsOf(placement, rules.toReversed())).to.deep.equal(problemsOf(placement, rules));
  });

  it('are reported the same in whatever order Proxmox lists its nodes', () => {
    const model = loaded(['pve1', 'pve2', 'pve3', 'pve4'], [vm(101, 'pve1', 1), vm(102, 'pve2', 1)]);
    const wanted = optimize({
      exclusions: { nodes: ['pve1', 'pve2'] },
      placement: { drainNodes: ['pve1', 'pve2'] },
    });
    const plan = makePlan(model, wanted);
    expect(whyExhausted(plan)).to.equal(
      'drainNodes has nodes that are also in exclusions.nodes, so no guest may leave them: pve1, pve2',
    );
    expect(makePlan({ ...model, nodes: model.nodes.toReversed() }, wanted)).to.deep.equal(plan);
  });

  it('exclude preferred rules, unless these match nothing', () => {
    const preferred = { enforcement: 'Preferred' } as const;
    const rules = [
      rule('Affinity', [101, 102], { ...preferred, name: 'a' }),
      rule('AntiAffinity', [101, 102], preferred),
    ];
    expect(problemsOf({ rules })).to.deep.equal([]);
  });
});
