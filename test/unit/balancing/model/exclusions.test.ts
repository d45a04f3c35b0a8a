import { expect } from 'chai';
import type { Cluster, Guest } from '../../../../src/balancing/model/cluster.ts';
import type { Exclusions } from '../../../../src/balancing/model/plan.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { cluster, guest, node, settings } from '../../../support/balancing/cluster-model.ts';
import { loaded, vm } from '../../../support/balancing/loaded-cluster.ts';
import { optimize, rule } from '../../../support/balancing/placement-settings.ts';

/** Guests 101 and 102 are on the heavy pve1. */
function skewed(traits: Partial<Guest> = {}, more: Partial<Cluster> = {}): Cluster {
  return cluster({
    nodes: [node('pve1', { load: 12, memoryUsedGib: 80 }), node('pve2'), node('pve3'), node('pve4')],
    guests: [guest(101, 'pve1', traits), guest(102, 'pve1')],
    ...more,
  });
}

function excluded(model: Cluster, exclusions: Partial<Exclusions>): readonly number[] {
  const { skipped } = makePlan(model, settings({ exclusions }));
  return skipped.filter(({ block }) => block === 'Excluded').map(({ vmid }) => vmid);
}

function problems(model: Cluster, exclusions: Partial<Exclusions>): readonly string[] {
  return makePlan(model, settings({ exclusions })).problems.map(
    ({ kind, subject, reason }) => `${kind}: ${subject} ${reason}`,
  );
}

describe('exclusions and rules by tag', () => {
  const CASES = [
    { tag: 'prod', wanted: 'Prod' },
    { tag: 'Prod', wanted: 'prod' },
    { tag: 'prod-db', wanted: 'PROD-*' },
  ];
  for (const { tag, wanted } of CASES) {
    it(`mean '${tag}' by '${wanted}', unless tags are case-sensitive`, () => {
      const sensitive = { caseSensitiveTags: true };
      expect(excluded(skewed({ tags: [tag] }), { tags: [wanted] })).to.deep.equal([101]);
      expect(excluded(skewed({ tags: [tag] }, sensitive), { tags: [wanted] })).to.deep.equal([]);

      const rules = [rule('AntiAffinity', [], { tags: [wanted] })];
      const placement = { rules, drainNodes: [], memoryReserveFraction: 0 };
      const planOf = (model: Cluster) => makePlan(model, settings({ placement }));
      expect(planOf(skewed({ tags: [tag] })).problems).to.deep.equal([]);
      expect(planOf(skewed({ tags: [tag] }, sensitive)).problems).to.have.length(1);
    });
  }

  it('leave a guest alone whose ignore tag is in capitals', () => {
    expect(excluded(skewed({ tags: ['PVE-cslb-ignore'] }), {})).to.deep.equal([101]);
  });
});

describe('a guest with the tag pve-cslb-stay', () => {
  const staying = vm(101, 'pve1', 10, 0, { tags: ['pve-cslb-stay'] });
  const names = ['pve1', 'pve2', 'pve3'];

  it('stays however uneven the load is, and whatever rules say', () => {
    const rules = [rule('Pin', [101], { nodes: ['pve2'] })];
    const plan = makePlan(loaded(names, [staying, vm(102, 'pve1', 90)]), optimize({ placement: { rules } }));

    expect(plan.migrations.map(({ vmid }) => vmid)).to.not.include(101);
    expect(plan.skipped.find(({ vmid }) => vmid === 101)?.reason).to.equal(
      'excluded by its tag pve-cslb-stay, unless its node is drained',
    );
  });

  it('leaves a drained node', () => {
    const ignored = vm(102, 'pve1', 10, 0, { tags: ['pve-cslb-ignore'] });
    const plan = makePlan(
      loaded(names, [staying, ignored]),
      optimize({ placement: { drainNodes: ['pve1'] } }),
    );

    expect(plan.migrations.map(({ vmid }) => vmid)).to.deep.equal([101]);
  });
});

describe('an exclusion that matches nothing', () => {
  const model = skewed({ tags: ['web'], pool: 'Shop' });

  it('does not affect one that matches', () => {
    const exclusions = {
      nodes: ['pve2'],
      vmids: [101],
      types: ['qemu' as const],
      tags: ['WEB'],
      pools: ['S*'],
    };
    expect(problems(model, exclusions)).to.deep.equal([]);
  });

  const CASES: readonly (readonly [Partial<Exclusions>, string])[] = [
    [{ nodes: ['pve2', 'pve9', 'old*'] }, 'nodes has entries that match no node: pve9, old*'],
    [{ nodes: ['PVE1', 'pve02'] }, 'nodes has an entry that matches no node: pve02 (did you mean pve2?)'],
    [{ vmids: [101, 900] }, 'vmids has an entry that matches no guest: 900'],
    [{ types: ['lxc'] }, 'types has an entry that matches no guest: lxc'],
    [
      { names: ['db-.*'] },
      'names has an entry that matches no guest: db-.* (patterns use *, and are not regular expressions)',
    ],
    [{ tags: ['db'] }, 'tags has an entry that matches no guest: db'],
    [{ pools: ['shop'] }, 'pools has an entry that matches no guest: shop (did you mean Shop?)'],
  ];
  for (const [exclusions, problem] of CASES) {
    it(`is named: ${JSON.stringify(exclusions)}`, () => {
      expect(problems(model, exclusions)).to.deep.equal([`Unmatched: ${problem}`]);
    });
  }

  it('is not a guest that could not be read', () => {
    const unreadable = [{ vmid: 900, node: 'pve1', detail: 'its entry is malformed' }];
    expect(problems({ ...model, unreadable }, { vmids: [900] })).to.deep.equal([]);
  });
});
