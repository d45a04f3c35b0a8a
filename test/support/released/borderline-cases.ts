import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';

/**
 * Inputs near a limit, where a new check turns a yes into a no without changing any option or field. Add
 * cases freely, but never change one: the releases' outcomes are recorded by title.
 */
export type BorderlineCase = { readonly cluster: Partial<ScenarioDocument> } & (
  | { readonly kind: 'Command'; readonly line: string; readonly policy?: object }
  | { readonly kind: 'Maintenance'; readonly spec: object }
);

/** Three nodes of 64 GiB that need a reboot, and six guests of this size that take turns on `places`. */
function clusterOf(guestGib: number, places = ['pve1', 'pve2', 'pve3']): Partial<ScenarioDocument> {
  const memory = `${guestGib}Gi`;
  return {
    nodes: ['pve1', 'pve2', 'pve3'].map((name) => ({
      name,
      cpus: 16,
      memory: '64Gi',
      base: { cpu: 0.3, memory: '3Gi' },
      newKernel: '6.99.4-1-pve',
    })),
    pools: [{ name: 'team-a' }, { name: 'team-b' }],
    guests: [],
    guestGroups: [
      {
        count: 6,
        firstVmid: 100,
        type: 'qemu',
        node: places,
        cpus: 2,
        memory,
        demand: { cpu: 0.5, memory },
        tags: ['tier-a'],
        pool: 'team-a',
      },
    ],
  };
}

const UNEVEN = clusterOf(8, ['pve1']);
const LEVELS = {
  'a quarter full': clusterOf(6),
  'two thirds full': clusterOf(19),
  'nearly full': clusterOf(27),
};

const UNMATCHED_EXCLUSIONS = {
  'an unused tag': { tags: ['tier-b'] },
  'an empty pool': { pools: ['team-b'] },
  'a node, a guest and a type that are gone': { nodes: ['retired'], vmids: [999], types: ['lxc'] },
  'a misspelled node': { nodes: ['PVE-2'] },
};

type Entry = readonly [title: string, BorderlineCase];

const exclusionCases = Object.entries(UNMATCHED_EXCLUSIONS).flatMap(([what, exclusions]) =>
  ['balance -q', 'plan', 'place --memory 1Gi --cpus 1'].map(
    (line): Entry => [
      `cslb ${line}, excluding ${what}`,
      { kind: 'Command', cluster: UNEVEN, line, policy: { exclusions } },
    ],
  ),
);

const capacityCases = Object.entries(LEVELS).flatMap(([level, cluster]) =>
  ['check', 'place --memory 16Gi --cpus 2', 'place --memory 45Gi --cpus 2'].map(
    (line): Entry => [`cslb ${line}, ${level}`, { kind: 'Command', cluster, line }],
  ),
);

function maintenanceCase(action: string, level: string, cluster: BorderlineCase['cluster']): Entry {
  return [
    `${action} of a node, ${level}`,
    { kind: 'Maintenance', cluster, spec: { action, nodes: ['pve1'] } },
  ];
}

export const BORDERLINE_CASES: ReadonlyMap<string, BorderlineCase> = new Map([
  ...exclusionCases,
  ...capacityCases,
  [
    'cslb place, using up the failover capacity',
    { kind: 'Command', cluster: clusterOf(17), line: 'place --memory 14Gi --cpus 2' },
  ],
  [
    'cslb place, using up the capacity for placement.failures',
    {
      kind: 'Command',
      cluster: clusterOf(17),
      line: 'place --memory 14Gi --cpus 2',
      policy: { placement: { failures: 1 } },
    },
  ],
  ...['noout', 'nodown', 'pause'].map(
    (flag): Entry => [
      `cslb check, with Ceph's flag ${flag}`,
      {
        kind: 'Command',
        cluster: { ...LEVELS['a quarter full'], ceph: {}, events: [{ at: '0s', cephFlags: [flag] }] },
        line: 'check',
      },
    ],
  ),
  [
    'cslb balance -q, during a Bulk Shutdown',
    {
      kind: 'Command',
      cluster: { ...UNEVEN, events: [{ at: '0s', bulkShutdown: { node: 'pve3', duration: '1h' } }] },
      line: 'balance -q',
      policy: {},
    },
  ],
  maintenanceCase('Reboot', 'just over half full', clusterOf(17)),
  maintenanceCase('Reboot', 'two thirds full', LEVELS['two thirds full']),
  maintenanceCase('Drain', 'two thirds full', LEVELS['two thirds full']),
]);
