import { expect } from 'chai';
import { layOutTreemap } from '../../../src/presentation/charts/treemap.ts';
import type { ExplainedGuest } from '../../../src/presentation/guest-reasons.ts';
import { guestsOfNode, type ShownMobility } from '../../../src/presentation/node-guests.ts';

describe('the guests of a node', () => {
  const guest = {
    vmid: 100,
    node: 'pve1',
    reason: 'NotNeeded',
    tags: [],
    rules: [],
    haRules: [],
    obstacles: [],
  };
  const nodes = [{ name: 'pve1' }, { name: 'pve2' }, { name: 'pve3', offline: true, closed: 'is offline' }];
  const guestWork = {
    migrations: [],
    planned: [],
    cooldowns: [],
    fates: [],
    unavailableNodes: [],
    reportTime: undefined,
  };
  const cases: readonly (readonly [ShownMobility, string, Partial<ExplainedGuest>])[] = [
    ['Movable', 'another node accepts them', {}],
    ['Blocked', 'no node accepts them', { obstacles: [{ detail: 'no bridge', nodes: ['pve2'] }] }],
    ['Blocked', 'they use a device', { reason: 'Passthrough' }],
    ['Blocked', 'a newer operator has a new reason', { reason: 'Novel' }],
    ['Held', 'they are in cooldown', { reason: 'CoolingDown' }],
    ['Held', 'the daily limit is used up', { reason: 'DailyLimitReached' }],
    ['Unknown', 'an unreadable guest may share a rule with them', { reason: 'RuleUncertain' }],
    ['Unknown', 'their configuration was not read', { unexamined: true }],
  ];
  for (const [mobility, condition, changes] of cases) {
    it(`are ${mobility} if ${condition}`, () => {
      const sources = { nodes, guests: [{ ...guest, ...changes }], isComplete: true, guestWork };
      expect(guestsOfNode('pve1', sources, 0)[0]).to.include({ mobility });
    });
  }

  it('get tiles that are proportional to their memory and do not overlap', () => {
    const items = [900, 40, 20, 20, 10, 9, 1].map((bytes) => ({ bytes }));
    const tiles = layOutTreemap(items, { x: 0, y: 0, width: 50, height: 20 });
    expect(tiles.map(({ item }) => item)).to.deep.equal(items);
    for (const { item, x, y, width, height } of tiles) {
      expect(width * height).to.be.closeTo(item.bytes, 1e-6);
      const overlapping = tiles.filter(
        (other) =>
          Math.min(
            other.x + other.width - x,
            x + width - other.x,
            other.y + other.height - y,
            y + height - other.y,
          ) > 1e-6,
      );
      expect(overlapping).to.have.length(1);
    }
  });
});
