import { expect } from 'chai';
import type { Cluster, Guest } from '../../../../src/balancing/model/cluster.ts';
import type { Placement } from '../../../../src/balancing/model/placement.ts';
import { chooseNode } from '../../../../src/balancing/new-guest/choose-node.ts';
import { modelNewGuest } from '../../../../src/balancing/new-guest/new-guest.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { absentNode, gib } from '../../../support/balancing/cluster-model.ts';
import { loaded, vm } from '../../../support/balancing/loaded-cluster.ts';
import { optimize, rule } from '../../../support/balancing/placement-settings.ts';

const NODES = ['pve1', 'pve2', 'pve3'];
const ROOMS = [
  { name: 'room-a', nodes: ['pve1', 'pve2'] },
  { name: 'room-b', nodes: ['pve3', 'pve4'] },
];

/** Guests of 1 GiB with the tag `web`, with `counts` giving the number per node. */
function replicas(counts: readonly number[], traits: Partial<Guest> = {}): readonly Guest[] {
  const names = counts.flatMap((count, at) => Array.from({ length: count }, () => `pve${at + 1}`));
  return names.map((name, at) => vm(101 + at, name, 1, 0, { tags: ['web'], ...traits }));
}

const spread = (traits: Parameters<typeof rule>[2] = {}) =>
  rule('Spread', [], { name: 'web', tags: ['web'], ...traits });

/** How many guests each node has after the plan of Optimize. */
function planned(model: Cluster, placement: Partial<Placement>) {
  const plan = makePlan(model, optimize({ placement }));
  const targets = new Map(plan.migrations.map(({ vmid, target }) => [vmid, target]));
  const places = model.guests.map(({ vmid, node }) => targets.get(vmid) ?? node);
  const counts = model.nodes.map(({ name }) => places.filter((place) => place === name).length);
  return { plan, counts };
}

describe('a Spread', () => {
  it('distributes more guests than there are nodes, with no more migrations than needed', () => {
    const { plan, counts } = planned(loaded(NODES, replicas([5, 1, 0])), { rules: [spread()] });
    expect(counts).to.deep.equal([2, 2, 2]);
    expect(plan.migrations).to.have.length(3);
    expect(plan.unmet).to.deep.equal({ before: 3, after: 0 });
    expect(plan.migrations[0]?.reason).to.match(
      /^rule 'web' spreads its guests evenly, and there are too many on pve1: /,
    );
  });

  it('allows the configured skew', () => {
    const { plan } = planned(loaded(NODES, replicas([3, 1, 1])), { rules: [spread({ maxSkew: 2 })] });
    expect(plan).to.deep.include({ migrations: [], result: { kind: 'Balanced' } });
  });

  it('counts guests that may not move', () => {
    const held = replicas([0, 2, 0], { lock: 'backup' });
    const others = [vm(201, 'pve1', 1, 0, { tags: ['web'] }), vm(202, 'pve1', 1, 0, { tags: ['web'] })];
    const { counts } = planned(loaded(NODES, [...held, ...others]), { rules: [spread()] });
    expect(counts).to.deep.equal([1, 2, 1]);
  });

  it('is even over the nodes that are neither drained, excluded nor offline', () => {
    const model = loaded([...NODES, 'pve4', 'pve5'], replicas([3, 1, 2, 0, 1]));
    const away = { ...model, nodes: [...model.nodes, absentNode('pve6', 'Offline')] };
    const settings = optimize({ placement: { rules: [spread()], drainNodes: ['pve3'] } });
    const exclusions = { ...settings.exclusions, nodes: ['pve4', 'pve5'] };
    const { migrations, problems } = makePlan(away, { ...settings, exclusions });
    expect(migrations.map(({ source, target }) => `${source} ${target}`)).to.deep.equal(
      Array(2).fill('pve3 pve2'),
    );
    expect(problems).to.deep.equal([]);
  });

  it('is even over the nodes that a Pin allows', () => {
    const pin = rule('Pin', [], { tags: ['web'], nodes: ['pve1', 'pve2'] });
    const { plan, counts } = planned(loaded(NODES, replicas([3, 1, 0])), { rules: [spread(), pin] });
    expect(counts).to.deep.equal([2, 2, 0]);
    expect(plan.unmet.after).to.equal(0);
  });

  it('counts by domain, and ignores guests outside the domains', () => {
    const model = loaded([...NODES, 'pve4', 'pve5'], replicas([2, 2, 0, 0, 1]));
    const { plan, counts } = planned(model, {
      domains: ROOMS,
      rules: [spread({ acrossDomains: true })],
    });
    const [one = 0, two = 0, three = 0, four = 0, five] = counts;
    expect([one + two, three + four, five]).to.deep.equal([2, 2, 1]);
    expect(plan.migrations[0]?.reason).to.include('there are too many in room-a');
  });

  it('holds for each tag of `perTag` by itself', () => {
    const guests = ['app-a', 'app-b', 'other'].flatMap((tag, at) =>
      [0, 1, 2].map((number) => vm(101 + 10 * at + number, `pve${at + 1}`, 1, 0, { tags: [tag] })),
    );
    const apps = rule('Spread', [], { name: 'apps', perTag: 'app-*' });
    const { plan, counts } = planned(loaded(NODES, guests), { rules: [apps] });
    expect(plan.migrations.map(({ vmid }) => Math.floor(vmid / 10)).sort()).to.deep.equal([10, 10, 11, 11]);
    expect(counts).to.deep.equal([2, 2, 5]);
    expect(plan.migrations[0]?.reason).to.match(/^rule 'apps\/app-[ab]' spreads/);
  });

  it('gives way to balance when it is only preferred', () => {
    const preferred = [spread({ enforcement: 'Preferred' })];
    const { plan, counts } = planned(loaded(NODES, replicas([4, 1, 1])), { rules: preferred });
    expect(counts).to.deep.equal([2, 2, 2]);
    expect(plan.migrations[0]?.reason).to.match(/^rule 'web' prefers it elsewhere/);
  });

  it('keeps its guests where they are under Cslb, too', () => {
    const guests = [vm(101, 'pve1', 20, 2), vm(102, 'pve2', 1), vm(103, 'pve3', 1), vm(104, 'pve1', 30, 4)];
    const planWith = (rules: Placement['rules']) =>
      makePlan(loaded(NODES, guests), { ...optimize({ placement: { rules } }), strategy: 'Cslb' });
    expect(planWith([]).migrations.map(({ vmid }) => vmid)).to.deep.equal([101]);
    const held = planWith([rule('Spread', [101, 102, 103])]);
    expect(held.migrations.map(({ vmid }) => vmid)).to.deep.equal([104]);
    expect(held.skipped.map(({ vmid, block }) => [vmid, block])).to.deep.include([101, 'LessEven']);
  });

  it('chooses the node for a new guest', () => {
    const settings = optimize({ tolerance: 1, placement: { rules: [spread()] } });
    const request = { memoryBytes: gib(1), cpuCount: 1, disk: undefined, pool: undefined, like: undefined };
    const expected = modelNewGuest(
      loaded(NODES, replicas([1, 2, 2])),
      { ...request, tags: ['web'] },
      settings,
    );
    const { best, others } = chooseNode(expected, settings);
    expect(best?.name).to.equal('pve1');
    expect(others.map(({ whyNot }) => whyNot)).to.deep.equal(
      ['pve2', 'pve3'].map(
        (name) => `rule 'web' of the policy spreads guests evenly, and ${name} has enough of them`,
      ),
    );
  });
});

describe('an AntiAffinity across domains', () => {
  const rules = [rule('AntiAffinity', [101, 102], { name: 'db', acrossDomains: true })];

  it('separates guests that are on two nodes of one domain', () => {
    const model = loaded([...NODES, 'pve4'], [vm(101, 'pve1', 1), vm(102, 'pve2', 1)]);
    const { plan } = planned(model, { domains: ROOMS, rules });
    expect(plan.migrations).to.have.length(1);
    expect(plan.migrations[0]?.target).to.be.oneOf(['pve3', 'pve4']);
    expect(plan.migrations[0]?.reason).to.match(/^rule 'db' does not allow two of its guests in room-a/);
  });

  it('keeps them apart whatever the balance, but lets them move within their domain', () => {
    const model = loaded([...NODES, 'pve4'], [vm(101, 'pve1', 30), vm(102, 'pve3', 1), vm(103, 'pve1', 30)]);
    const { plan } = planned(model, { domains: ROOMS, rules });
    const moved = plan.migrations.find(({ vmid }) => vmid === 101);
    expect(moved?.target ?? 'pve2').to.equal('pve2');
    const alone = planned(loaded([...NODES, 'pve4'], [vm(101, 'pve1', 30), vm(102, 'pve3', 1)]), {
      domains: [
        { name: 'room-a', nodes: ['pve1'] },
        { name: 'room-b', nodes: ['pve3', 'pve4'] },
      ],
      rules,
    });
    expect(alone.plan.skipped.map(({ vmid, reason }) => `${vmid} ${reason}`)).to.deep.equal([
      "101 rule 'db' of the policy allows only nodes in placement.domains, and pve2 is not listed there",
    ]);
  });

  it('is not broken by two moves of Cslb that each alone would do no harm', () => {
    const names = [...NODES, 'pve4', 'pve5', 'pve6'];
    const hot = ['pve1', 'pve2'].flatMap((name, at) => [
      vm(101 + at, name, 1, 1),
      vm(111 + at, name, 80, 2, { lock: 'backup' }),
      vm(121 + at, name, 1, 2),
    ]);
    const idle = names.slice(2).map((name, at) => vm(130 + at, name, 5));
    const domains = [
      { name: 'room-a', nodes: ['pve1'] },
      { name: 'room-b', nodes: ['pve2'] },
      { name: 'room-c', nodes: names.slice(2) },
    ];
    const movedWith = (placement: Partial<Placement>) =>
      makePlan(loaded(names, [...hot, ...idle]), {
        ...optimize({ placement }),
        strategy: 'Cslb',
      }).migrations.map(({ vmid }) => vmid);
    expect(movedWith({})).to.deep.equal([101, 102]);
    expect(movedWith({ domains, rules })).to.deep.equal([101]);
  });
});
