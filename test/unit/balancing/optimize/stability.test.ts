import { expect } from 'chai';
import type { Guest } from '../../../../src/balancing/model/cluster.ts';
import type { Plan } from '../../../../src/balancing/model/plan.ts';
import { planOptimize } from '../../../../src/balancing/optimize/optimize.ts';
import { havingLeft } from '../../../support/balancing/cluster-model.ts';
import { loaded, vm } from '../../../support/balancing/loaded-cluster.ts';
import { type OptimizeTraits, optimize, rule } from '../../../support/balancing/placement-settings.ts';

const TWO = ['pve1', 'pve2'];
const CALM = { tolerance: 0.2, targetSpread: 0.1 };

function movesOf({ migrations }: Plan): string[] {
  return migrations.map(({ vmid, source, target }) => `${vmid} ${source} ${target}`);
}

function plan(guests: readonly Guest[], traits: OptimizeTraits = {}, names: readonly string[] = TWO): Plan {
  return planOptimize(loaded(names, guests), optimize({ ...CALM, ...traits }));
}

/** Returns `count` guests of 2 GiB on pve1. */
function onFirst(count: number): readonly Guest[] {
  return Array.from({ length: count }, (_, index) => vm(101 + index, 'pve1', 2));
}

describe('Optimize, between the tolerance and its goal', () => {
  it('starts only above the tolerance, and then goes down to the goal', () => {
    expect(plan(onFirst(10))).to.deep.include({
      result: { kind: 'Balanced' },
      evensOut: 'No',
      migrations: [],
    });

    const begun = plan(onFirst(11));
    expect(begun).to.deep.include({ result: { kind: 'Imbalanced' }, evensOut: 'Wholly' });
    expect(begun.predicted.value).to.be.closeTo(0.1, 1e-9);
  });

  it('continues below the tolerance once it has started, as long as that gains enough', () => {
    const continued = plan(onFirst(10), { continues: true, maxMigrations: 1 });
    expect(continued).to.deep.include({ result: { kind: 'Balanced' }, evensOut: 'InPart' });
    expect(continued.migrations).to.have.length(1);

    // Three migrations gain 10 points together, and minimumGain applies to their total.
    const judged = plan(onFirst(10), { continues: true, maxMigrations: 1, minimumGain: 0.1 });
    expect(judged.migrations).to.have.length(1);
    const slight = plan(onFirst(10), { continues: true, minimumGain: 0.13 });
    expect(slight).to.deep.include({ result: { kind: 'Balanced' }, evensOut: 'No', migrations: [] });
    expect(plan(onFirst(5), { continues: true }).migrations).to.deep.equal([]);
  });

  it('does not migrate for the last points if the goal cannot be reached', () => {
    const three = ['pve1', 'pve2', 'pve3'];
    const sizes = { tolerance: 0.3, targetSpread: 0.15 };
    // With four guests on three nodes, one node has two of them: 21.5 points at best.
    const large = [vm(101, 'pve1', 22), vm(102, 'pve1', 23), vm(103, 'pve2', 21.5), vm(104, 'pve3', 22)];
    const continued = plan(large, { ...sizes, continues: true }, three);
    expect(continued).to.deep.include({ result: { kind: 'Balanced' }, migrations: [] });

    const gathered = large.map((guest) => ({ ...guest, node: guest.vmid === 103 ? 'pve1' : guest.node }));
    expect(plan(gathered, sizes, three).migrations).to.have.length(1);
  });

  it('does not even out more than it must if it drains a node', () => {
    const guests = [...onFirst(7), vm(201, 'pve2', 1), vm(301, 'pve3', 1)];
    const drained = plan(guests, { placement: { drainNodes: ['pve3'] } }, ['pve1', 'pve2', 'pve3']);

    expect(movesOf(drained)).to.deep.equal(['301 pve3 pve2']);
    expect(drained.evensOut).to.equal('No');
  });
});

describe('Optimize, with a guest that has left a node recently', () => {
  const back = vm(101, 'pve1', 30, 0, havingLeft('pve2'));
  const fixed = vm(102, 'pve1', 25, 0, { lock: 'backup' });

  it('does not bring it back to even out the load', () => {
    const stays = plan([back, fixed]);
    expect(stays).to.deep.nested.include({ 'result.kind': 'Exhausted', migrations: [] });
    expect(stays.skipped.map(({ block, reason }) => `${block}: ${reason}`)).to.include(
      'LeftLately: it came from pve2 less than a day ago, and may not move back before 2026-01-06T12:00:00Z',
    );
    expect(movesOf(plan([{ ...back, ...havingLeft() }, fixed]))).to.deep.equal(['101 pve1 pve2']);
    const three = plan([back, fixed], {}, ['pve1', 'pve2', 'pve3']);
    expect(movesOf(three)).to.deep.equal(['101 pve1 pve3']);
  });

  it('brings it back for a rule, a drain or a full node', () => {
    const pin = { ...rule('Pin', [101]), nodes: ['pve2'] };
    expect(movesOf(plan([back, fixed], { placement: { rules: [pin] } }))).to.deep.equal(['101 pve1 pve2']);
    expect(movesOf(plan([back], { placement: { drainNodes: ['pve1'] } }))).to.deep.equal(['101 pve1 pve2']);
    const relieveAbove = { memory: 0.5, cpu: 1 };
    expect(movesOf(plan([back, fixed], { relieveAbove }))).to.deep.equal(['101 pve1 pve2']);
  });
});
