import { expect } from 'chai';
import { ballast, planWith, steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';

const preferring = (type: string, vmids: readonly number[], more = {}) => ({
  placement: { rules: [{ name: 'mine', type, enforcement: 'Preferred', guests: { vmids }, ...more }] },
});
const beside = (ballastGib: number) =>
  steadyNodes([ballast(100, ballastGib), vm(101, 20), ballast(200, 20), ballast(300, 80)]);

describe('Cslb with a preferred rule', () => {
  const RULES = {
    AntiAffinity: preferring('AntiAffinity', [101, 200]),
    Spread: preferring('Spread', [101, 200, 300]),
    Affinity: preferring('Affinity', [100, 101]),
    Pin: preferring('Pin', [101], { nodes: ['pve1'] }),
  };
  for (const [type, spec] of Object.entries(RULES)) {
    it(`breaks a rule of type ${type} for a node that is out of memory, but not for balance`, () => {
      const { moves, plan } = planWith(beside(60), spec);
      expect(moves).to.deep.equal([]);
      expect(plan.skipped.map(({ reason }) => reason)).to.include(
        "it would break the preferred rule 'mine' on pve2",
      );
      const relief = planWith(beside(75), spec);
      expect(relief.moves).to.deep.equal(['101 pve2']);
      expect(relief.plan.skipped.map(({ vmid }) => vmid)).not.to.include(101);
    });
  }

  it('moves a guest whose rule is as broken on the target as on the source', () => {
    expect(planWith(beside(60), preferring('Pin', [101], { nodes: ['pve3'] })).moves).to.deep.equal([
      '101 pve2',
    ]);
  });

  it('does not break a rule with two moves of one plan', () => {
    const guests = [
      ballast(100, 60),
      vm(101, 20),
      ballast(200, 60),
      vm(201, 20),
      ballast(300, 9),
      ballast(400, 9),
    ];
    const { placement } = preferring('AntiAffinity', [101, 201], { across: 'Domains' });
    const domains = [['pve1'], ['pve2'], ['pve3', 'pve4']].map((nodes, at) => ({
      name: `room-${at}`,
      nodes,
    }));
    expect(planWith(steadyNodes(guests)).moves).to.have.lengthOf(2);
    expect(planWith(steadyNodes(guests), { placement: { ...placement, domains } }).moves).to.have.lengthOf(1);
  });
});
