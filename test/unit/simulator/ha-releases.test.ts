// @extended: It tests the simulator, and not the product.
import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { createWorld } from '../../support/simulator/scenarios.ts';
import { wait } from '../../support/simulator/world.ts';

/**
 * Returns the nodes of guests 100 and 101 after a minute. An HA group assigns 100 to pve2, and an HA rule
 * assigns 101 to pve3.
 *
 * @param versions The nodes' versions. The first determines HA's behavior.
 */
function placesAfter(versions: readonly [string, string, string]): readonly string[] {
  const guest = { type: 'qemu', cpus: 1, memory: '4Gi' } as const;
  const document: Partial<ScenarioDocument> = {
    nodes: versions.map((version, index) => ({ name: `pve${index + 1}`, version, cpus: 16, memory: '64Gi' })),
    guests: [
      { ...guest, vmid: 100, node: 'pve3', ha: { group: 'home' } },
      { ...guest, vmid: 101, node: 'pve2', ha: {} },
    ],
    ha: {
      groups: [{ name: 'home', nodes: ['pve2'] }],
      rules: [{ name: 'r', type: 'node-affinity', resources: ['vm:101'], nodes: ['pve3'] }],
    },
  };
  const cluster = createWorld(document);
  wait(cluster, 60);
  return [...cluster.guests.values()].map(({ node }) => node);
}

describe('simulated HA during an upgrade', () => {
  it('follows groups alone while a node with 8.4 decides', () => {
    expect(placesAfter(['8.4', '8.4', '8.4'])).to.deep.equal(['pve2', 'pve2']);
    expect(placesAfter(['8.4', '9.1', '9.1'])).to.deep.equal(['pve2', 'pve2']);
  });

  it('follows groups and rules once a node with 9.1 decides', () =>
    expect(placesAfter(['9.1', '8.4', '8.4'])).to.deep.equal(['pve2', 'pve3']));

  it('follows rules alone once all nodes have them', () =>
    expect(placesAfter(['9.1', '9.1', '9.1'])).to.deep.equal(['pve3', 'pve3']));
});
