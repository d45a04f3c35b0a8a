import { expect } from 'chai';
import { chooseNodes } from '../../../../src/balancing/new-guest/choose-node.ts';
import { modelNewGuest } from '../../../../src/balancing/new-guest/new-guest.ts';
import { placeMany } from '../../../../src/balancing/new-guest/place-many.ts';
import { cluster, gib, guest, node } from '../../../support/balancing/cluster-model.ts';
import { optimize, rule } from '../../../support/balancing/placement-settings.ts';

describe('many new guests in a large cluster', () => {
  const nodes = [30, 35, 50, 70].map((memoryUsedGib, position) => node(`n${position}`, { memoryUsedGib }));
  const guests = Array.from({ length: 600 }, (_, each) =>
    guest(100 + each, `n${each % 4}`, {
      memoryBytes: gib(0.1),
      memoryMaxBytes: gib(0.2),
      cpuUsedShare: 0,
      tags: each === 400 ? ['db'] : [],
    }),
  );
  const apart = rule('AntiAffinity', []);
  const settings = optimize({
    placement: { rules: [{ ...apart, guests: { ...apart.guests, tags: ['db'] } }] },
  });
  const request = { memoryBytes: gib(16), cpuCount: 1, disk: undefined, pool: undefined, like: undefined };

  for (const [what, tags] of [
    ['until the nodes are full', []],
    ['by their rules', ['db']],
  ] as const) {
    it(`go where they would go one by one, ${what}, without a plan for each @extended`, () => {
      const expected = modelNewGuest(cluster({ nodes, guests }), { ...request, tags }, settings);
      const choices = placeMany(expected, 100, settings, () => expect.fail('a plan was started'));
      const exact = chooseNodes(expected, 100, settings, () => true);

      expect(choices.map(({ best }) => best)).to.deep.equal(exact.map(({ best }) => best));
      expect(choices).to.have.length(tags.length === 0 ? 13 : 4);
    });
  }
});
