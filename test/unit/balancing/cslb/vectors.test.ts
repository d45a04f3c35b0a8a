import { isDeepStrictEqual } from 'node:util';
import { expect } from 'chai';
import { validatePolicy } from '../../../../src/api/validation/validate-manifest.ts';
import { planCslb } from '../../../../src/balancing/cslb/cslb.ts';
import { guestWeight, normalizeWeights } from '../../../../src/balancing/cslb/weight.ts';
import type { Cluster } from '../../../../src/balancing/model/cluster.ts';
import type { BalanceSettings } from '../../../../src/balancing/model/plan.ts';
import { balanceSettings } from '../../../../src/policy/settings.ts';
import { readInventory } from '../../../../src/proxmox/inventory/inventory.ts';
import { createSnapshotReader } from '../../../../src/proxmox/snapshots/snapshot.ts';
import {
  type CslbVector,
  cslbVectors,
  expectedMoves,
  policyOf,
  recordedMoves,
  WHERE_STUCK,
} from '../../../support/balancing/cslb-vectors.ts';

describe('CSLB on the states recorded with pve-cslb', () => {
  it('has 60 of them', () => {
    expect(cslbVectors).to.have.length(60);
  });

  it('goes on exactly where pve-cslb is stuck', () => {
    const stuck = cslbVectors.filter(({ expected }) => !expected.balanced && expected.proposals.length === 0);
    expect(Object.keys(WHERE_STUCK)).to.have.members(stuck.map(({ name }) => name));
  });

  it('differs from pve-cslb in those four, and in four more by its rules on memory', () => {
    const differing = cslbVectors.filter(
      (each) => !isDeepStrictEqual(expectedMoves(each), recordedMoves(each)),
    );
    expect(differing).to.have.lengthOf(8);
  });

  for (const vector of cslbVectors) {
    it(`${vector.name}: moves alike without the rules on memory`, async () => {
      const { cluster } = await readInventory(createSnapshotReader(vector.snapshot));
      const plan = planCslb(cluster, settingsOf(vector, { relieveAbove: { memory: '100%' } }));
      expect(
        plan.migrations.map(({ vmid, type, source, target }) => ({ vmid, type, source, target })),
      ).to.deep.equal(WHERE_STUCK[vector.name] ?? recordedMoves(vector));
    });

    it(`${vector.name}: weighs and moves alike`, async () => {
      const { expected } = vector;
      const { cluster } = await readInventory(createSnapshotReader(vector.snapshot));
      const settings = settingsOf(vector);
      const plan = planCslb(cluster, settings);

      expect(weightsOf(plan.nodes)).to.deep.equal(expected.nodeWeights);
      expect(guestWeights(cluster, settings)).to.include(expected.guestWeights);
      expect(plan.imbalance.mean).to.equal(expected.mean);
      expect(plan.imbalance.deviation).to.equal(expected.stdev);
      expect(plan.result.kind).not.to.equal('Undecided');
      expect(plan.result.kind === 'Balanced').to.equal(expected.balanced);
      expect(
        plan.migrations.map(({ vmid, type, source, target }) => ({ vmid, type, source, target })),
      ).to.deep.equal(expectedMoves(vector));
    });
  }
});

function settingsOf(vector: CslbVector, more?: object): BalanceSettings {
  const validation = validatePolicy(policyOf(vector, more));
  if (validation.kind === 'Invalid') throw new Error(JSON.stringify(validation.problems));
  return balanceSettings(validation.object.spec);
}

function weightsOf(nodes: ReturnType<typeof planCslb>['nodes']): Record<string, number> {
  return Object.fromEntries(
    nodes.flatMap(({ name, weight }) => (weight === undefined ? [] : [[name, weight]])),
  );
}

function guestWeights(cluster: Cluster, settings: BalanceSettings): Record<string, number> {
  const shares = normalizeWeights(settings.weights);
  return Object.fromEntries(
    cluster.guests
      .filter(({ status }) => status === 'running')
      .map((guest) => [guest.vmid, guestWeight(guest, shares)]),
  );
}
