import { expect } from 'chai';
import { createLoadStore, observeLoads } from '../../../../src/proxmox/loads/load-store.ts';
import type { ResourceEntry } from '../../../../src/proxmox/responses/cluster-resources.ts';
import { bind } from '../../../../src/proxmox/responses/reader.ts';
import { cluster, gib, node } from '../../../support/balancing/cluster-model.ts';
import { inventoryAt } from '../../../support/policies/watch-entries.ts';
import { fakeReader } from '../../../support/proxmox-api/fake-reader.ts';

const signal = new AbortController().signal;

/** Probes a node without guests once a minute, and returns its own memory in the room facts, in GiB. */
async function hostGibAfter(readings: readonly (number | 'offline')[], presentGib: number): Promise<number> {
  const reader = fakeReader({ '/nodes/pve1/rrddata': [], '/cluster/tasks': [] });
  const loads = createLoadStore(reader);
  for (const [minute, usedGib] of readings.entries()) {
    const entry = { type: 'node', node: 'pve1', uptime: 10_000, cpu: 0, maxcpu: 10 } as const;
    const resource: ResourceEntry =
      usedGib === 'offline'
        ? { ...entry, status: 'offline' }
        : { ...entry, status: 'online', mem: gib(usedGib) };
    await loads.observe(observeLoads([resource]), inventoryAt(60 * minute, {}).proxmoxTime, signal);
  }
  const inventory = {
    ...inventoryAt(60 * readings.length, {}),
    cluster: cluster({ nodes: [node('pve1', { memoryUsedGib: presentGib })] }),
  };
  const { hostBytes } = await loads.readCommitments(inventory, bind(reader, signal), []);
  return (hostBytes.get('pve1') ?? 0) / gib(1);
}

describe("a host's own memory in the room facts", () => {
  it('is the present reading before the first probe', async () => {
    expect(await hostGibAfter([], 20)).to.equal(20);
  });

  it('stays at its usual figure while an arriving VM raises the latest readings', async () => {
    expect(await hostGibAfter([4, 4, 4, 4, 20], 20)).to.equal(4);
  });

  it('ignores the readings from before the node was offline', async () => {
    expect(await hostGibAfter([8, 8, 8, 8, 'offline', 4], 4)).to.equal(4);
  });
});
