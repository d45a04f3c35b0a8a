import { expect } from 'chai';
import { NO_PLACEMENT, type PlacementRule } from '../../../../src/balancing/model/placement.ts';
import { indexCluster } from '../../../../src/balancing/rules/cluster-index.ts';
import { guestRelations, readinessOf } from '../../../../src/migrations/run/run-order.ts';
import { cluster, guest, NO_HA, node, settings } from '../../../support/balancing/cluster-model.ts';

const NOBODY = { vmids: [], tags: [], pools: [] };

function rule(
  type: PlacementRule['type'],
  guests: Partial<PlacementRule['guests']>,
  enforcement: PlacementRule['enforcement'] = 'Required',
): PlacementRule {
  return {
    name: `${type.toLowerCase()}-${enforcement.toLowerCase()}`,
    type,
    guests: { ...NOBODY, ...guests },
    nodes: ['pve1'],
    enforcement,
  };
}

describe('the relations between guests that share a rule', () => {
  const model = cluster({
    nodes: [node('pve1')],
    guests: [101, 102, 103, 104, 105, 106].map((vmid) =>
      guest(vmid, 'pve1', { tags: vmid < 103 ? ['db'] : [] }),
    ),
    ha: {
      ...NO_HA,
      rules: [
        { kind: 'ResourceAffinity', name: 'apart', vmids: [103, 104], affinity: 'Negative' },
        { kind: 'ResourceAffinity', name: 'together', vmids: [104, 105], affinity: 'Positive' },
      ],
    },
  });
  const placement = {
    ...NO_PLACEMENT,
    rules: [
      rule('AntiAffinity', { tags: ['db'] }),
      rule('Affinity', { vmids: [105, 106] }),
      rule('Affinity', { vmids: [101, 105] }, 'Preferred'),
      rule('AntiAffinity', { vmids: [101, 103] }, 'Preferred'),
      rule('Pin', { vmids: [101, 106] }),
      rule('Spread', { vmids: [102, 106] }),
    ],
  };
  const readRelations = () => guestRelations(indexCluster(model, settings({ placement })));

  it("follow from the policy's and HA's rules, whether a rule selects guests by VMID or by tag", () => {
    const relations = readRelations();
    const apart = ' of the same AntiAffinity or Spread rule';
    const together = ' of the same Affinity rule';
    const pairs: readonly (readonly [number, number, share: boolean, notAtOnce: string | undefined])[] = [
      [101, 102, true, apart],
      [103, 104, true, apart],
      // HA moves them by one migration.
      [104, 105, true, undefined],
      [105, 106, true, together],
      [101, 105, true, undefined],
      // The second could set out for a node that the first has just filled.
      [102, 106, true, apart],
      // A Pin names many guests that have nothing to do with each other.
      [101, 106, false, undefined],
      [102, 103, false, undefined],
      [101, 103, true, apart],
    ];
    for (const [left, right, share, notAtOnce] of pairs) {
      expect(relations.shareRule(left, right), `${left} and ${right} share a rule`).to.equal(share);
      expect(relations.concurrencyConflict(right, left), `${left} and ${right}`).to.equal(notAtOnce);
    }
  });

  it('never relate a guest to itself', () => {
    const relations = readRelations();
    expect(relations.shareRule(101, 101)).to.equal(false);
    expect(relations.concurrencyConflict(101, 101)).to.equal(undefined);
  });
});

describe('the relations between Kubernetes nodes', () => {
  const member = (vmid: number, name: string, isControlPlane: boolean) =>
    guest(vmid, 'pve1', {
      kubernetesNode: { name: `node-${vmid}`, cluster: name, isControlPlane, groups: [] },
    });
  const guests = [
    member(101, 'a', true),
    member(102, 'a', true),
    member(103, 'b', true),
    member(104, 'a', false),
  ];

  it('keep the planned order of control-plane nodes, on which their counts per host depend', () => {
    const relations = guestRelations(indexCluster(cluster({ nodes: [node('pve1')], guests }), settings()));
    const state = {
      before: [{ vmid: 101, source: 'pve1', target: 'pve2' }],
      inFlight: [],
      ended: [],
      relations,
    };
    const kinds = [102, 103].map((vmid) => readinessOf({ vmid, source: 'pve1', target: 'pve3' }, state).kind);
    expect(kinds).to.deep.equal(['Waits', 'Now']);
  });

  it('let only one control-plane node of a cluster migrate at a time', () => {
    const { concurrencyConflict } = guestRelations(
      indexCluster(cluster({ nodes: [node('pve1')], guests }), settings()),
    );
    const conflicting = guests.filter(({ vmid }) => concurrencyConflict(101, vmid) !== undefined);
    expect(conflicting.map(({ vmid }) => vmid)).to.deep.equal([102]);
  });
});
