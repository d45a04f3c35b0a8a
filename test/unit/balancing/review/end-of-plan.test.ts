import { expect } from 'chai';
import type { ClusterNode, Guest } from '../../../../src/balancing/model/cluster.ts';
import type { PlanBasis, RelievedNode } from '../../../../src/balancing/model/plan-basis.ts';
import { isInterdependent, obstaclesAtEnd } from '../../../../src/balancing/review/end-of-plan.ts';
import { indexCluster } from '../../../../src/balancing/rules/cluster-index.ts';
import { balanceSettings } from '../../../../src/policy/settings.ts';
import { absentNode, gib } from '../../../support/balancing/cluster-model.ts';
import { steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';
import { planned } from '../../../support/migrations/migration-owner.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';

interface Situation {
  readonly guests: readonly Guest[];
  readonly moves?: readonly string[];
  readonly relieves?: readonly RelievedNode[];
  readonly repairedGuests?: number;
  readonly isLastResort?: boolean;
  readonly strategy?: string;
  readonly absent?: readonly ClusterNode[];
}

/** Returns the reasons of the obstacles. By default, guest 101 of 10 GiB and 6 busy CPUs moves to pve2. */
function reasonsIn(situation: Situation): string {
  const { guests, moves = ['101 pve1 pve2'], relieves = [], repairedGuests = 0, absent = [] } = situation;
  const commitments = { hostBytes: new Map(), dormantVmids: new Set<number>() };
  const { nodes, ...cluster } = steadyNodes([vm(101, 10, 6), vm(300, 1), ...guests], { commitments });
  const settings = balanceSettings(policySpec({ strategy: situation.strategy ?? 'Optimize' }));
  const index = indexCluster({ ...cluster, nodes: [...nodes, ...absent] }, settings);
  const basis: PlanBasis = {
    relieves,
    repairedGuests,
    isSharedRelief: false,
    isUrgent: false,
    controlPlanesMayLeave: [],
  };
  const migrations = moves.map((move) => planned(move));
  const found = obstaclesAtEnd(migrations, basis, index, situation.isLastResort ?? true);
  return found.map(({ kind, reason }) => `${kind}: ${reason}`).join('; ');
}

const sized = (vmid: number, usedGib: number, sizeGib: number, traits = {}) =>
  vm(vmid, usedGib, 0, { memoryMaxBytes: gib(sizeGib), uptimeSeconds: 900_000, ...traits });
const relief = (resource: 'cpu' | 'memory', isAboveLimit = true, node = 'pve1') => [
  { node, resource, isAboveLimit },
];
const GROWING = [sized(200, 10, 89)];
const RESERVED = [vm(200, 10), sized(201, 0, 85, { status: 'stopped' })];
const OVERCOMMITTED = [sized(200, 10, 95, { uptimeSeconds: 60 })];
const BUSY = [vm(200, 10, 28)];
const [NONE, ROOM, STOPPED, CONFIGURED, CPU] = [
  /^$/,
  /^Lasting: pve2 has committed its free memory to the host/,
  /^Lasting: pve2 has committed its free memory to \S+ \(201\)/,
  /^Lasting: it would overcommit the memory of pve2 beyond the limit$/,
  /^Busy: pve2 would need more than/,
];

describe('the placement at the end of a plan', () => {
  const cases: readonly (readonly [string, RegExp, Situation])[] = [
    ['balancing onto an idle node', NONE, { guests: [vm(200, 10)] }],
    ["balancing into a host's room", ROOM, { guests: GROWING }],
    [
      'balancing into room that another guest leaves',
      NONE,
      { guests: GROWING, moves: ['200 pve2 pve3', '101 pve1 pve2'] },
    ],
    ["a relief of CPU into a host's room", NONE, { guests: GROWING, relieves: relief('cpu') }],
    ["an early relief of CPU into a host's room", NONE, { guests: GROWING, relieves: relief('cpu', false) }],
    [
      "an early relief of memory into a host's room",
      ROOM,
      { guests: GROWING, relieves: relief('memory', false) },
    ],
    [
      "a migration beside another node's relief",
      ROOM,
      { guests: GROWING, relieves: relief('memory', true, 'pve3') },
    ],
    [
      "a migration that makes room for another node's relief",
      NONE,
      {
        guests: GROWING,
        moves: ['101 pve1 pve2', '300 pve3 pve1'],
        relieves: relief('memory', true, 'pve3'),
      },
    ],
    ["a relief of CPU into a stopped guest's room", STOPPED, { guests: RESERVED, relieves: relief('cpu') }],
    [
      "a relief of memory into a stopped guest's room",
      NONE,
      { guests: RESERVED, relieves: relief('memory') },
    ],
    [
      "Cslb's relief of memory into that room",
      NONE,
      { guests: RESERVED, relieves: relief('memory'), strategy: 'Cslb' },
    ],
    [
      'a relief of memory into that room, although a better plan is known',
      STOPPED,
      { guests: RESERVED, relieves: relief('memory'), isLastResort: false },
    ],
    ["a repair into a stopped guest's room", NONE, { guests: RESERVED, repairedGuests: 1 }],
    ['a repair that overcommits its target', NONE, { guests: OVERCOMMITTED, repairedGuests: 1 }],
    [
      'an urgent relief that overcommits its target',
      NONE,
      { guests: OVERCOMMITTED, relieves: relief('cpu') },
    ],
    [
      'an early relief that overcommits its target',
      CONFIGURED,
      { guests: OVERCOMMITTED, relieves: relief('cpu', false) },
    ],
    [
      "balancing into a host's room beside a relief to another node",
      ROOM,
      {
        guests: [...GROWING, vm(400, 1), vm(401, 1)],
        moves: ['101 pve1 pve2', '400 pve4 pve3'],
        relieves: relief('memory', true, 'pve4'),
      },
    ],
    [
      "balancing into a busy host's room, naming only that room",
      /^Lasting: [^;]*$/,
      { guests: [vm(200, 10, 28, { memoryMaxBytes: gib(89) })] },
    ],
    [
      "balancing into a host's room, although a better plan is known",
      ROOM,
      { guests: GROWING, isLastResort: false },
    ],
    [
      "Cslb's urgent relief of CPU that overcommits its target",
      CONFIGURED,
      { guests: OVERCOMMITTED, relieves: relief('cpu'), strategy: 'Cslb' },
    ],
    [
      'balancing onto a busy node of that cluster, naming both obstacles',
      /^Unexplained: .*; Busy: /,
      {
        guests: [vm(200, 10, 28, { memoryMaxBytes: gib(89) }), sized(301, 1, 250)],
        absent: [absentNode('pve9', 'Unknown')],
      },
    ],
    ['balancing onto a busy node', CPU, { guests: BUSY }],
    ["Cslb's balancing onto a busy node", CPU, { guests: BUSY, strategy: 'Cslb' }],
    ['a relief of memory onto a busy node', CPU, { guests: BUSY, relieves: relief('memory') }],
    [
      "Cslb's relief of memory onto a busy node",
      NONE,
      { guests: BUSY, relieves: relief('memory'), strategy: 'Cslb' },
    ],
    ['a repair onto a busy node', NONE, { guests: BUSY, repairedGuests: 1 }],
    [
      "balancing into a host's room while a node of a full cluster is unreadable",
      /^Unexplained: .*while pve9 cannot be read$/,
      { guests: [...GROWING, sized(301, 1, 250)], absent: [absentNode('pve9', 'Unknown')] },
    ],
    [
      'a plan that keeps only the strict budgets',
      NONE,
      { guests: [sized(200, 10, 95, { uptimeSeconds: 60 }), sized(301, 1, 250)] },
    ],
    [
      "Cslb's plan that would keep only the strict budgets",
      CONFIGURED,
      { guests: [sized(200, 10, 95, { uptimeSeconds: 60 }), sized(301, 1, 250)], strategy: 'Cslb' },
    ],
  ];
  for (const [subject, reasons, situation] of cases) {
    it(`${reasons === NONE ? 'allows' : 'refuses'} ${subject}`, () => {
      expect(reasonsIn(situation)).to.match(reasons);
    });
  }
});

describe('the migrations of a plan', () => {
  for (const [situation, moves, expected] of [
    ['one makes room for the next', ['201 pve2 pve3', '101 pve1 pve2'], [true, true]],
    ['a guest leaves a node after another has arrived', ['101 pve1 pve2', '201 pve2 pve3'], [false, true]],
    ['they only share a target', ['101 pve1 pve3', '201 pve2 pve3'], [false, false]],
  ] as const) {
    it(`are interdependent as ${expected.join(' and ')} if ${situation}`, () => {
      const plan = moves.map((move) => planned(move));
      expect(plan.map((step) => isInterdependent(step, plan))).to.deep.equal(expected);
    });
  }
});
