// @extended: It is slow.
import { expect } from 'chai';
import fc from 'fast-check';
import { createAdditiveCluster } from '../../../../../bench/planner/oracle/additive-cluster.ts';
import { turnOff } from '../../../../../simulator/nodes/power.ts';
import type { GuestDocument } from '../../../../../simulator/scenario/guest-document.ts';
import { buildFailoverModel } from '../../../../../src/balancing/capacity/model/failover-model.ts';
import { evaluateNodeLoss } from '../../../../../src/balancing/capacity/node-loss.ts';
import { placeAfterLoss } from '../../../../../src/balancing/capacity/recovery/place-after-loss.ts';
import { makePlan } from '../../../../../src/balancing/planner.ts';
import { cluster, gib, guest, haService, node } from '../../../../support/balancing/cluster-model.ts';
import { fullyRead } from '../../../../support/balancing/cluster-services.ts';
import { optimize, rule } from '../../../../support/balancing/placement-settings.ts';
import { createWorld } from '../../../../support/simulator/scenarios.ts';
import { wait } from '../../../../support/simulator/world.ts';

const NODES: readonly string[] = ['pve1', 'pve2', 'pve3'];
const LOST = 0;

interface Sized {
  /** The guest's memory in GiB. */
  readonly size: number;
  /** A position in `NODES`. */
  readonly home: number;
  /** Whether it is excluded from migrations, or not managed by HA. */
  readonly isFixed: boolean;
}

const sized: fc.Arbitrary<Sized> = fc.record({
  size: fc.integer({ min: 1, max: 12 }),
  home: fc.nat({ max: NODES.length - 1 }),
  isFixed: fc.boolean(),
});

interface Small {
  /** GiB that are free on each node. */
  readonly free: readonly number[];
  readonly guests: readonly Sized[];
  /** The nodes to which the first guest is pinned. */
  readonly pinned: readonly number[];
  /** Whether the last two guests are kept apart. */
  readonly isApart: boolean;
}

const small: fc.Arbitrary<Small> = fc.record({
  free: fc.tuple(...NODES.map(() => fc.integer({ min: 0, max: 12 }))),
  guests: fc.array(sized, { minLength: 2, maxLength: 7, size: 'max' }),
  pinned: fc.subarray([0, 1, 2], { minLength: 2 }),
  isApart: fc.boolean(),
});

function usedOf(guests: readonly Sized[], home: number): number {
  return guests.reduce((sum, each) => sum + (each.home === home ? each.size : 0), 0);
}

function modelOf(memory: readonly number[], guests: readonly Sized[], isHa = (_: Sized) => false, base = 0) {
  return cluster({
    nodes: NODES.map((name, home) =>
      node(name, { memoryTotalBytes: gib(memory[home] ?? 0), memoryUsedGib: base + usedOf(guests, home) }),
    ),
    guests: guests.map((each, position) =>
      guest(100 + position, NODES[each.home] ?? '', {
        memoryBytes: gib(each.size),
        memoryMaxBytes: gib(each.size),
        ha: isHa(each) ? haService() : undefined,
      }),
    ),
  });
}

/** Tries every order in which guests can start and migrate, one by one. */
function hasWay(memory: readonly number[], { guests, pinned, isApart }: Small): boolean {
  const pair = isApart ? [guests.length - 2, guests.length - 1] : [];
  const seen = new Set<string>();
  const open = [guests.map(({ home }) => home)];
  for (const places of open) {
    if (places.every((place) => place !== LOST)) return true;
    for (const [moved, { size, home, isFixed }] of guests.entries()) {
      if (isFixed && home !== LOST) continue;
      for (const target of [1, 2]) {
        const used = guests.reduce((sum, each, other) => sum + (places[other] === target ? each.size : 0), 0);
        const partner = pair.includes(moved) ? pair.find((each) => each !== moved) : undefined;
        const isAllowed =
          places[moved] !== target &&
          used + size <= (memory[target] ?? 0) &&
          (moved !== 0 || pinned.includes(target)) &&
          (partner === undefined || places[partner] !== target);
        const next = places.with(moved, target);
        if (!isAllowed || seen.has(next.join())) continue;
        seen.add(next.join());
        open.push(next);
      }
    }
  }
  return false;
}

describe('whether guests have a place after the loss of a node', () => {
  it('is what an exhaustive search finds on small clusters', () => {
    const answers = { Yes: 0, No: 0, Unknown: 0 };
    fc.assert(
      fc.property(small, (given) => {
        const { free, guests, pinned, isApart } = given;
        const memory = free.map((spare, home) => spare + usedOf(guests, home));
        const last = 100 + guests.length - 1;
        const settings = optimize({
          exclusions: { vmids: guests.flatMap(({ isFixed }, position) => (isFixed ? [100 + position] : [])) },
          placement: {
            rules: [
              rule('Pin', [100], { nodes: pinned.map((home) => NODES[home] ?? '') }),
              ...(isApart ? [rule('AntiAffinity', [last - 1, last])] : []),
            ],
          },
        });
        const verdict = placeAfterLoss(buildFailoverModel(modelOf(memory, guests), settings), {
          name: 'pve1',
          nodes: ['pve1'],
        });
        expect(verdict.answer).to.equal(hasWay(memory, given) ? 'Yes' : 'No');
        answers[verdict.answer] += 1;
      }),
      { numRuns: 150 },
    );
    expect(Math.min(answers.Yes, answers.No)).to.be.above(20);
  });

  it('matches an HA recovery from a dead node: the guests fit if the verdict was yes', () => {
    const base = 2;
    const given = fc.record({
      memory: fc.constant(NODES.map(() => 32)),
      guests: fc.array(sized, { minLength: 4, maxLength: 9, size: 'max' }),
    });
    let fitting = 0;
    fc.assert(
      fc.property(given, ({ memory, guests }) => {
        fc.pre(NODES.every((_, home) => base + usedOf(guests, home) <= 32));
        const isHa = ({ home, isFixed }: Sized) => home === LOST || !isFixed;
        const known = modelOf(memory, guests, isHa, base);
        const verdict = placeAfterLoss(buildFailoverModel(known, optimize()), {
          name: 'pve1',
          nodes: ['pve1'],
        });
        if (verdict.answer !== 'Yes') return;
        fitting += 1;
        const world = createWorld({
          cluster: { name: 'lab', version: '9.1' },
          nodes: NODES.map((name) => ({ name, cpus: 16, memory: '32Gi', base: { cpu: 0.5, memory: '2Gi' } })),
          guests: guests.map(
            (each, position): GuestDocument => ({
              ...{ vmid: 100 + position, type: 'qemu', node: NODES[each.home] ?? '', cpus: 1 },
              ...{ memory: `${each.size}Gi`, ...(isHa(each) ? { ha: {} } : {}) },
            }),
          ),
        });
        turnOff(world, world.node('pve1'));
        wait(world, 240);
        const places = [...world.guests.values()].map((each) => {
          expect(each.status, `guest ${each.vmid}`).to.equal('running');
          return NODES.indexOf(each.node);
        });
        const moved = guests.map((each, position) => ({ ...each, home: places[position] ?? LOST }));
        expect(usedOf(moved, LOST)).to.equal(0);
        for (const home of [1, 2]) expect(base + usedOf(moved, home)).to.be.at.most(32);
      }),
      { numRuns: 25 },
    );
    expect(fitting).to.be.above(5);
  });

  it('is never given up to even out the load', () => {
    const settings = optimize({ tolerance: 0.05, placement: { failures: 1 } });
    let planned = 0;
    fc.assert(
      fc.property(small, ({ free, guests }) => {
        const memory = free.map((spare, home) => spare + 1 + usedOf(guests, home));
        const known = fullyRead(modelOf(memory, guests, ({ isFixed }) => !isFixed));
        const { nodeLoss, migrations } = makePlan(known, settings);
        if (nodeLoss?.survives !== 'Yes' || migrations.length === 0) return;
        planned += 1;
        const after = createAdditiveCluster(known);
        for (const { vmid, target } of migrations) after.move(vmid, target);
        expect(evaluateNodeLoss(after.cluster(), settings).nodeLoss.survives).to.equal('Yes');
      }),
      { numRuns: 150 },
    );
    expect(planned).to.be.above(5);
  });
});
