import { expect } from 'chai';
import { isOneWayTarget, tiesAgainst } from '../../../../src/balancing/constraints/node-ties.ts';
import { guest, node } from '../../../support/balancing/cluster-model.ts';

describe("a target with another version than the guest's node", () => {
  const scopeOf = (own: string, target: string) => ({
    cluster: { nodes: [node('pve1', { pveVersion: own }), node('pve2', { pveVersion: target })] },
    settings: { ignoredTies: [] },
  });

  for (const [own, target, isAvoided] of [
    ['9.2.32', '9.2.33', true],
    ['9.2.4', '9.3.1', true],
    ['8.4.14', '9.1.2', true],
    ['9.1.2', '9.2.32', false],
    ['9.2.33', '9.3.1', false],
    ['9.3.1', '9.2.4', false],
    ['', '9.3.1', false],
  ] as const)
    it(`is ${isAvoided ? '' : 'not '}avoided, and needs no consent, from "${own}" to "${target}"`, () => {
      const [leaver, scope] = [guest(100, 'pve1'), scopeOf(own, target)];
      expect(isOneWayTarget(leaver, 'pve2', scope.cluster)).to.equal(isAvoided);
      expect(tiesAgainst(leaver, 'pve2', scope)).to.deep.equal([]);
    });

  it("is not avoided if it is the guest's home", () => {
    const displaced = { ...guest(100, 'pve1'), homeNode: 'pve2' };
    expect(isOneWayTarget(displaced, 'pve2', scopeOf('9.2.4', '9.3.1').cluster)).to.equal(false);
  });
});
