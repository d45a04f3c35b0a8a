import { expect } from 'chai';
import { isOneWayTarget, tiesAgainst } from '../../../../src/balancing/constraints/node-ties.ts';
import { withStats } from '../../../../src/balancing/model/cluster.ts';
import { guest, node } from '../../../support/balancing/cluster-model.ts';
import { ballast, planWith, steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';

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

describe('a drain of a control-plane VM while only the emptiest node is updated', () => {
  const member = (vmid: number) =>
    vm(vmid, 8, 0, { kubernetesNode: { name: `cp-${vmid}`, cluster: '', isControlPlane: true, groups: [] } });

  for (const [situation, others, target] of [
    ['the other node has a member and it has none', [member(201)], 'pve3'],
    ['both nodes have a member', [member(201), member(301)], 'pve2'],
  ] as const)
    it(`${target === 'pve3' ? 'uses' : 'avoids'} that node if ${situation}`, () => {
      const guests = [member(101), ballast(200, 30), ballast(300, 1), ...others];
      const cluster = withStats(steadyNodes(guests), ({ name }) => ({
        pveVersion: name === 'pve3' ? '9.3.1' : '9.2.4',
      }));
      const spec = { strategy: 'Optimize', tolerance: '100%', placement: { drainNodes: ['pve1'] } };
      expect(planWith(cluster, spec).moves).to.deep.equal([`101 ${target}`]);
    });
});
