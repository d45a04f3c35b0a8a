import { expect } from 'chai';
import {
  isBudgetLimit,
  type MovePurpose,
  TARGET_LIMITS,
  type TargetLimit,
} from '../../../../src/balancing/constraints/target-limits.ts';
import type { Cluster, Guest } from '../../../../src/balancing/model/cluster.ts';
import { gib } from '../../../support/balancing/cluster-model.ts';
import { ballast, planWith, steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';

type Situation = readonly [guests: readonly Guest[], placement?: object];

const MOVED = vm(101, 10, 6, { cpuCount: 6, cpuUsedShare: 1 });

/** What else pve1 runs, so that guest 101 has to leave for each purpose. */
const SOURCES: Record<MovePurpose, Situation> = {
  Balance: [[ballast(100, 75, 12)]],
  CpuRelief: [[ballast(100, 30, 13), ballast(102, 30, 13)]],
  MemoryRelief: [[ballast(100, 86)]],
  Repair: [[], { drainNodes: ['pve1'] }],
};

/** What pve2 runs, so that guest 101 would exceed each limit there. */
const TARGETS: Record<TargetLimit, Situation> = {
  Overcommit: [[ballast(200, 10)], { overcommit: { cpu: '100%' } }],
  Headroom: [[ballast(200, 84)]],
  Saturation: [[ballast(200, 10, 31)]],
  Cpu: [[ballast(200, 5, 14), ballast(201, 5, 14)]],
  CommittedToGrowth: [[{ ...ballast(200, 10), memoryMaxBytes: gib(89) }]],
  CommittedToStarts: [[ballast(200, 10), vm(201, 0, 0, { status: 'stopped', memoryMaxBytes: gib(85) })]],
};

function moves(
  strategy: string,
  [source, wish]: Situation,
  [target, limit]: Situation,
  incoming: Cluster['incoming'] = [],
): boolean {
  const commitments = { hostBytes: new Map(), dormantVmids: new Set<number>() };
  const cluster = steadyNodes([MOVED, ...source, ...target], { commitments, incoming });
  return planWith(cluster, { strategy, placement: { ...wish, ...limit } }).moves.length > 0;
}

for (const strategy of ['Cslb', 'Optimize']) {
  describe(`the limits of a target under ${strategy}`, () => {
    for (const [purpose, source] of Object.entries(SOURCES)) {
      if (strategy === 'Cslb' && purpose === 'Repair') continue;
      it(`allow a move for ${purpose} to an idle node`, () =>
        expect(moves(strategy, source, [[ballast(200, 10)]])).to.equal(true));

      for (const [limit, target] of Object.entries(TARGETS)) {
        const validity = TARGET_LIMITS[limit as TargetLimit][purpose as MovePurpose];
        // Only a repair takes a target above Optimize's `relieveAbove.cpu`, which guest 101 does on both busy targets.
        const keepsThreshold =
          strategy === 'Optimize' && purpose === 'MemoryRelief' && ['Cpu', 'Saturation'].includes(limit);
        const isAllowed = !keepsThreshold && (validity === 'Lifted' || validity === 'IfPossible');
        it(`${isAllowed ? 'allow' : 'refuse'} a move for ${purpose} that exceeds ${limit}`, () =>
          expect(moves(strategy, source, target)).to.equal(isAllowed));
      }
    }

    for (const [limit, [guests, placement = {}]] of Object.entries(TARGETS)) {
      if (!isBudgetLimit(limit as TargetLimit)) continue;
      it(`count the guests that are migrating to the target against ${limit}`, () => {
        const onPve3 = guests.map((guest) => ({ ...guest, node: 'pve3' }));
        const target: Situation = [[{ ...ballast(299, 1), cpuCount: 1 }, ...onPve3], placement];
        const incoming = guests.map(({ vmid, memoryBytes }) => ({ vmid, node: 'pve2', bytes: memoryBytes }));
        expect(moves(strategy, SOURCES.Balance, target)).to.equal(true);
        expect(moves(strategy, SOURCES.Balance, target, incoming)).to.equal(false);
      });
    }
  });
}
