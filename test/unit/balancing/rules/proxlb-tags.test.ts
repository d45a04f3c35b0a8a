import { expect } from 'chai';
import { POLICY_DEFAULTS } from '../../../../src/api/generated/balance-policy-defaults.ts';
import type { Guest } from '../../../../src/balancing/model/cluster.ts';
import { targetsOf } from '../../../../src/balancing/model/plan.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { toHomes } from '../../../../src/maintenance/homes/guest-homes.ts';
import { returnSettings } from '../../../../src/maintenance/return/return-settings.ts';
import { cluster, gib, guest, node } from '../../../support/balancing/cluster-model.ts';
import { type OptimizeTraits, optimize, rule } from '../../../support/balancing/placement-settings.ts';

const NODES = ['a', 'b', 'Cc'];
const HONOURED = { placement: { proxlbTags: true } };
const RULES_ONLY = { ...HONOURED, tolerance: 1 };
const DRAINED = { tolerance: 1, placement: { proxlbTags: true, drainNodes: ['a'] } };

/** Plans for guests of 20 GiB, each written as `NODE TAG...`. */
function plan(lines: readonly string[], traits: OptimizeTraits, ofFirst: Partial<Guest> = {}) {
  const guests = lines.map((line, index) => {
    const [place = '', ...tags] = line.split(' ');
    return guest(index + 1, place, {
      tags,
      memoryBytes: gib(20),
      memoryMaxBytes: gib(20),
      cpuUsedShare: 0,
      ...(index === 0 && ofFirst),
    });
  });
  const nodes = NODES.map((name) =>
    node(name, { memoryUsedGib: 20 * guests.filter((each) => each.node === name).length }),
  );
  const made = makePlan(cluster({ nodes, guests }), optimize({ weights: { cpu: 0, memory: 1 }, ...traits }));
  const targets = targetsOf(made.migrations);
  return {
    places: guests.map((each) => targets.get(each.vmid) ?? each.node),
    problems: made.problems.map(({ reason }) => reason).join('; '),
  };
}

describe('the tags of ProxLB', () => {
  it('keep an anti-affinity group apart in a reboot, whose stopped member stays and does not count', () => {
    const guests = ['a', 'a', 'b', 'Cc'].map((place) => `${place} plb_anti_affinity_db`);
    const placement = { ...DRAINED.placement, leavesStoppedGuests: true };
    expect(
      plan(guests, { goals: ['Rules', 'Drain'], placement }, { status: 'stopped' }).places,
    ).to.deep.equal(['a', 'a', 'b', 'Cc']);
  });

  it('let an affinity group return to its node after a reboot', () => {
    const spec = { ...POLICY_DEFAULTS, placement: { ...POLICY_DEFAULTS.placement, proxlbTags: true } };
    const homes = toHomes([1, 2].map((vmid) => ({ vmid, home: 'a', ties: [] })));
    const { placement, goals } = returnSettings(
      spec,
      homes,
      homes,
      cluster({ nodes: [], guests: [guest(1, 'b'), guest(2, 'b')] }),
    );
    expect(plan(Array(2).fill('b plb_affinity_shop'), { placement, goals }).places).to.deep.equal(['a', 'a']);
  });

  for (const strategy of ['Cslb', 'Optimize'] as const) {
    for (const tag of ['plb_ignore', 'plb_ignore_vm', 'plb_pin_a', 'plb_affinity_shop', 'plb_include_shop']) {
      it(`keep guests with ${tag} in place under ${strategy}, or are reported`, () => {
        const guests = Array(3).fill(`a ${tag}`);
        expect(plan(guests, { strategy, ...HONOURED })).to.deep.equal({
          places: ['a', 'a', 'a'],
          problems: '',
        });
        const { places, problems } = plan(guests, { strategy });
        expect(places).not.to.deep.equal(['a', 'a', 'a']);
        expect(problems).to.include(`not honoured (set it to true): ${tag}`);
      });
    }
  }

  for (const tag of ['plb_anti_affinity_db', 'plb_antiaffinity_db', 'plb_exclude_db']) {
    it(`separate guests with ${tag}, and spread them if they outnumber the nodes`, () => {
      expect(plan(Array(3).fill(`a ${tag}`), RULES_ONLY).places).to.have.members(NODES);
      const { places, problems } = plan(Array(4).fill(`a ${tag}`), RULES_ONLY);
      expect([new Set(places).size, problems]).to.deep.equal([3, '']);
    });
  }

  it('make a group of each tag, without stopped guests', () => {
    expect(plan(['a plb_affinity_x', 'b plb_affinity_y'], RULES_ONLY).places).to.deep.equal(['a', 'b']);
    const pair = ['a plb_affinity_x', 'b plb_affinity_x'];
    expect(new Set(plan(pair, RULES_ONLY).places).size).to.equal(1);
    expect(plan(pair, RULES_ONLY, { status: 'stopped' }).places).to.deep.equal(['a', 'b']);
  });

  it('pin to any of several nodes, in any case, and skip unknown nodes', () => {
    const guests = [
      'b plb_pin_a plb_pin_b',
      'a plb_pin_a plb_pin_b',
      'a plb_pin_cc plb_pin_gone',
      'a plb_pin_gone',
    ];
    expect(plan(guests, RULES_ONLY)).to.deep.equal({
      places: ['b', 'a', 'Cc', 'a'],
      problems: 'skips pin tags that name no node of the cluster: plb_pin_gone',
    });
  });

  it('let an affinity group leave a drained node together, but no ignored or pinned guest', () => {
    const [one, other, ...rest] = plan(
      ['a plb_affinity_x', 'a plb_affinity_x', 'a plb_ignore', 'a plb_pin_a'],
      DRAINED,
    ).places;
    expect(one).to.equal(other).and.not.equal('a');
    expect(rest).to.deep.equal(['a', 'a']);
    expect(plan(['a plb_pin_a'], DRAINED, { status: 'stopped' }).places).to.deep.equal(['a']);
  });

  it('do not let Cslb split an affinity group on a drained node', () => {
    expect(
      plan(Array(3).fill('a plb_affinity_x'), { ...DRAINED, strategy: 'Cslb', tolerance: 0.1 }).places,
    ).to.deep.equal(['a', 'a', 'a']);
  });

  it('are not reported if the policy covers them or has switched them off', () => {
    const guests = ['a plb_ignore', 'a plb_pin_a', 'b plb_pin_b', 'a plb_exclude_x', 'b plb_exclude_x'];
    const rules = [rule('Pin', [2, 3], { nodes: ['a'] }), rule('AntiAffinity', [4, 5])];
    expect(plan(guests, { exclusions: { vmids: [1] }, placement: { rules } }).problems).to.match(
      /: plb_pin_b$/,
    );
    expect(plan(guests, { placement: { proxlbTags: false } }).problems).to.equal('');
  });
});
