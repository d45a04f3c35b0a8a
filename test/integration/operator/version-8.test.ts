// @extended: It is slow.

import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import type { StoredPolicy } from '../../../src/resources/kinds.ts';
import { skewedCluster } from '../../support/lab/balance-scenario.ts';
import { stateOf } from '../../support/lab/lab-objects.ts';
import { type QuickLab, quickLabs } from '../../support/scenarios/quick-labs.ts';

/** Returns a guest on pve1 that is so small that CSLB would move it first. */
function small(vmid: number, traits: Partial<GuestDocument>): GuestDocument {
  const demand = { cpu: 0.1, memory: '100Mi' };
  const usual = { name: `small-${vmid}`, node: 'pve1', cpus: 4, memory: '64Gi' };
  return { vmid, type: 'qemu', ...usual, demand, ...traits };
}

/** Returns the guest that CSLB moves first, with the given traits. */
function first(traits: Partial<GuestDocument>): GuestDocument {
  return small(101, { memory: '16Gi', demand: { cpu: 0.5, memory: '7Gi' }, ...traits });
}

function isBalanced(policy: StoredPolicy): boolean {
  return stateOf(policy, 'Balanced') === 'True Balanced';
}

function blockedBy(policy: StoredPolicy): Readonly<Record<string, readonly number[]>> {
  const blocked = policy.status?.plan?.blocked ?? [];
  return Object.fromEntries(
    blocked.map(({ reason, examples = [] }) => [reason, examples.map(({ vmid }) => vmid)]),
  );
}

function movesOf(cluster: QuickLab): readonly string[] {
  return cluster
    .migrations()
    .map(
      ({ vmid, type, user, target, exitStatus }) =>
        `${type} ${vmid} ${user.split('@')[0]} ${target} ${exitStatus}`,
    );
}

describe('the operator on an older Proxmox VE', () => {
  const open = quickLabs();

  it('balances VMs, containers and guests of HA on 8.4 to the end, and leaves alone what may not move', async () => {
    const bound = [
      small(104, { disks: [{ storage: 'local', size: '1Gi' }] }),
      small(105, { config: { hostpci0: '0000:01:00.0' } }),
      small(106, {}),
    ];
    const ha = { groups: [{ name: 'two', nodes: ['pve1', 'pve4'], restricted: true }] };
    const grouped = first({ ha: { state: 'started', group: 'two' } });
    const base = skewedCluster('all', { hotNodes: 2, guests: [grouped, ...bound] });
    const nodes = base.nodes.map((node) => ({ ...node, maintenance: node.name === 'pve5' }));
    const pve = await open({ ...base, cluster: { name: 'all', version: '8.4' }, nodes, ha });
    pve.simulator.control.backup(106, 24 * 3_600_000);
    // Small guests come first, and each gains next to nothing.
    const stabilization = { minimumGain: '0%' };
    await pve.addPolicy({ migration: { containers: 'Restart' }, stabilization });

    const planned = await pve.policyWhen('has a plan', ({ status }) => status?.plan !== undefined);
    expect(blockedBy(planned)).to.deep.include({ LocalDisk: [104], Passthrough: [105], Locked: [106] });
    const policy = await pve.policyWhen('is balanced', isBalanced);

    expect(policy.status?.nodes?.find(({ name }) => name === 'pve5')?.role).to.equal('Maintenance');
    expect(policy.status?.totals).to.deep.equal({ succeeded: 2, failed: 0 });
    expect(movesOf(pve)).to.have.members([
      'hamigrate 101 balancer pve4 OK',
      'qmigrate 101 root pve4 OK',
      'vzmigrate 201 balancer pve3 OK',
    ]);
    const nodesOf = pve.simulator.cluster.guests();
    for (const [vmid, node] of [
      [101, 'pve4'],
      [104, 'pve1'],
      [105, 'pve1'],
      [106, 'pve1'],
    ] as const) {
      expect(nodesOf.find((guest) => guest.vmid === vmid)?.node, String(vmid)).to.equal(node);
    }
    expect(pve.migrateRequests()).to.equal(2);
    expect(pve.simulator.cluster.violations()).to.deep.equal([]);
  });
});
