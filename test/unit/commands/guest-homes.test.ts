import { expect } from 'chai';
import type { HistoryEntry } from '../../../src/api/generated/balance-policy.ts';
import { createFiledRecord, newMaintenance } from '../../../src/commands/standalone/filed-maintenance.ts';
import { absentGuests } from '../../../src/commands/standalone/guest-homes.ts';
import { NEVER_ABORTED } from '../../../src/lib/abort.ts';
import { createFakeProxmoxCluster } from '../../support/proxmox-cluster/fake-proxmox-cluster.ts';
import { SKEWED_NODES } from '../../support/proxmox-cluster/skewed-cluster.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

function move(vmid: number, source: string, target: string): HistoryEntry {
  const ended = { outcome: 'Succeeded', endTime: '2026-01-01T00:00:00Z' } as const;
  return { id: `${vmid}-${source}`, vmid, type: 'qemu', name: 'web', source, target, ...ended };
}

describe('A maintenance in a state file', () => {
  it("knows a guest's first node after further moves, even if the history has dropped the first move", async () => {
    const clock = createVirtualClock();
    const proxmox = createFakeProxmoxCluster(clock, SKEWED_NODES);
    proxmox.addGuest(100, 'pve3');
    proxmox.addGuest(101, 'pve3');
    const spec = { clusterRef: { name: 'lab' }, nodes: ['*'], action: 'Reboot' } as const;
    const record = createFiledRecord(newMaintenance('night', spec, 0), async () => undefined, clock);
    await record.store(() => ({ history: [move(100, 'pve1', 'pve2'), move(101, 'pve3', 'pve2')] }));
    await record.store(() => ({ history: [move(100, 'pve2', 'pve3'), move(101, 'pve2', 'pve3')] }));
    const absent = absentGuests(record.object, (await proxmox.readInventory(NEVER_ABORTED)).cluster);
    expect(absent.map(({ vmid, node, home }) => [vmid, node, home])).to.deep.equal([[100, 'pve3', 'pve1']]);
  });
});
