import { expect } from 'chai';
import type { ClusterNode, Guest } from '../../../../src/balancing/model/cluster.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { sumBy } from '../../../../src/lib/collections.ts';
import { balanceSettings } from '../../../../src/policy/settings.ts';
import {
  absentNode,
  cluster,
  gib,
  guest,
  type NodeTraits,
  node,
} from '../../../support/balancing/cluster-model.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';

/** A VMID's first digit is the guest's node. Only guest 101 is not excluded. */
const vm = (vmid: number, sizeGib: number, usedGib: number, cpus = 0, traits: Partial<Guest> = {}) =>
  guest(vmid, `pve${String(vmid)[0]}`, {
    ...{ memoryMaxBytes: gib(sizeGib), memoryBytes: gib(usedGib), cpuCount: 16, cpuUsedShare: cpus / 16 },
    ...traits,
  });
const stopped = (sizeGib: number, traits = {}) => vm(202, sizeGib, 0, 0, { status: 'stopped', ...traits });
const container = (vmid: number, limitGib: number, traits = {}) =>
  vm(vmid, limitGib, 1, 0, { type: 'lxc', uptimeSeconds: 900_000, ...traits });

/** Whether guest 101 moves to pve2. Each node has 100 GiB and 32 CPUs. */
function moves(
  guests: readonly Guest[],
  spec: object,
  hostGib = 10,
  traits: NodeTraits = {},
  others: readonly ClusterNode[] = [],
): boolean {
  const nodes = ['pve1', 'pve2'].map((name, at) => {
    const here = guests.filter((each) => each.node === name);
    const load = sumBy(here, ({ cpuCount, cpuUsedShare }) => cpuCount * cpuUsedShare);
    const memoryUsedGib = (at === 0 ? 10 : hostGib) + sumBy(here, ({ memoryBytes }) => memoryBytes) / gib(1);
    return node(name, { load, cpuUsedShare: load / 32, memoryUsedGib, ...traits });
  });
  const commitments = { hostBytes: new Map([['pve2', gib(hostGib)]]), dormantVmids: new Set<number>() };
  const settings = balanceSettings(policySpec({ exclusions: { vmids: [100, 102, 201, 202] }, ...spec }));
  return (
    makePlan({ ...cluster({ nodes: [...nodes, ...others], guests }), commitments }, settings).migrations
      .length > 0
  );
}

const UNEVEN = [vm(100, 65, 65), vm(101, 10, 10)];
const OUT_OF_MEMORY = [vm(100, 75, 75), vm(101, 10, 10)];
const OUT_OF_CPU = [vm(100, 30, 30, 12), vm(102, 30, 30, 12), vm(101, 10, 10, 8)];
const GROWING = vm(201, 85, 10);
const THIN = vm(102, 150, 1);
const RESERVED = [vm(201, 10, 10), stopped(85)];

const CASES: readonly (readonly [string, boolean, readonly Guest[], object?])[] = [
  ['balances onto a node that has room', true, [...UNEVEN, vm(201, 78, 10)]],
  ["keeps the host's part", false, [...UNEVEN, GROWING]],
  ["keeps QEMU's part", false, [...UNEVEN, vm(201, 79.5, 10)]],
  ["keeps a stopped guest's part", false, [...UNEVEN, ...RESERVED]],
  [
    'commits memory under a lower overcommit limit',
    false,
    [...UNEVEN, ...RESERVED],
    { placement: { overcommit: { memory: '50%' } } },
  ],
  ['commits no memory for a template', true, [...UNEVEN, stopped(85, { template: true })]],
  [
    "keeps the host's part although another node is overcommitted",
    false,
    [...UNEVEN, vm(102, 28, 1), GROWING],
  ],
  [
    "keeps a stopped guest's part although another node is overcommitted",
    false,
    [...UNEVEN, vm(102, 40, 1), ...RESERVED],
  ],
  [
    "keeps a stopped guest's part beside real use in an overcommitted cluster",
    false,
    [...UNEVEN, THIN, ...RESERVED],
  ],
  [
    'ignores the configured sizes of running guests in an overcommitted cluster',
    true,
    [...UNEVEN, THIN, GROWING, stopped(50)],
  ],
  [
    'commits no memory above an overcommit limit of 100%',
    true,
    [...UNEVEN, THIN, ...RESERVED],
    { placement: { overcommit: { memory: '101%' } } },
  ],
  [
    "keeps the host's part whatever an idle container's limit on another node is",
    false,
    [...UNEVEN, container(102, 150), GROWING],
  ],
  [
    "balances onto a node whose idle container's limit is most of its memory",
    true,
    [...UNEVEN, container(201, 95)],
  ],
  [
    "balances onto a node whose idle container's limit exceeds its memory",
    true,
    [...UNEVEN, container(201, 110)],
  ],
  [
    'counts the limit of a container that has just started, in a snapshot without its history',
    false,
    [...UNEVEN, container(201, 85, { uptimeSeconds: 3_600 })],
  ],
  [
    "counts an idle container's limit towards an overcommit limit that the user has chosen",
    false,
    [...UNEVEN, container(201, 95)],
    { placement: { overcommit: { memory: '99%' } } },
  ],
  ["uses a stopped guest's part for a node that is out of memory", true, [...OUT_OF_MEMORY, ...RESERVED]],
  ["uses the host's part for a node that is out of CPU", true, [...OUT_OF_CPU, GROWING]],
  [
    "keeps the host's part from an idle guest of that node",
    false,
    [vm(100, 30, 30, 16), vm(102, 35, 35, 16), vm(101, 10, 10), GROWING],
  ],
  ["uses the host's part for that node beside a stopped guest", true, [...OUT_OF_CPU, GROWING, stopped(5)]],
  [
    "keeps a stopped guest's part despite a node that is out of CPU",
    false,
    [...OUT_OF_CPU, GROWING, stopped(6)],
  ],
  [
    'relieves no CPU if a stopped guest could then not start',
    false,
    [...OUT_OF_CPU, vm(201, 10, 10), stopped(75)],
  ],
];

for (const strategy of ['Cslb', 'Optimize']) {
  describe(`the committed memory under ${strategy}`, () => {
    for (const [title, expected, guests, spec] of CASES) {
      it(title, () => {
        expect(moves(guests, { strategy, ...spec })).to.equal(expected);
      });
    }

    it('counts at most a fifth of a node for a host that may hide a ZFS cache, until the size is stated', () => {
      const withCache = (load?: object) =>
        moves([...UNEVEN, vm(201, 65, 5)], { strategy, ...(load && { load }) }, 30, { pveVersion: '8.4.1' });
      expect([withCache(), withCache({ zfsCache: '1Mi' }), withCache({ zfsCache: '25Gi' })]).to.deep.equal([
        true,
        false,
        true,
      ]);
    });

    it('counts configured sizes while an unreadable node may hold them, unless that node is excluded', () => {
      const beside = (availability: 'Unknown' | 'Offline', nodes: readonly string[] = []) =>
        moves(
          [...UNEVEN, THIN, GROWING],
          { strategy, exclusions: { vmids: [100, 102, 201], nodes } },
          10,
          {},
          [absentNode('pve3', availability)],
        );
      expect([beside('Unknown'), beside('Offline'), beside('Unknown', ['pve3'])]).to.deep.equal([
        false,
        true,
        true,
      ]);
    });

    it('counts the pages that KSM has merged once beside a stopped guest', () => {
      const guests = [...UNEVEN, THIN, vm(201, 80, 80), stopped(15)];
      expect(moves(guests, { strategy }, -50, { ksmSharedBytes: gib(55) })).to.equal(true);
    });

    it('gives a saturated node a guest only if the source is out of memory', () => {
      const job = vm(201, 10, 10, 0, { cpuCount: 32, cpuUsedShare: 1 });
      expect([UNEVEN, OUT_OF_MEMORY].map((source) => moves([...source, job], { strategy }))).to.deep.equal([
        false,
        true,
      ]);
    });
  });
}

describe('the committed memory beside a drain or a rule', () => {
  const pin = (enforcement: string) => ({
    rules: [{ name: 'home', type: 'Pin', enforcement, guests: { vmids: [101] }, nodes: ['pve2'] }],
  });

  it('gives way to a drain and to a required rule, but not to a preferred rule', () => {
    const results = [{ drainNodes: ['pve1'] }, pin('Required'), pin('Preferred')].map((placement) =>
      moves([...UNEVEN, ...RESERVED], { strategy: 'Optimize', placement }),
    );
    expect(results).to.deep.equal([true, true, false]);
  });
});
