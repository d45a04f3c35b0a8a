// @extended: It is slow.
import { expect } from 'chai';
import { startSimulator } from '../../../simulator/simulator.ts';
import { createProxmoxCluster } from '../../../src/proxmox/proxmox-cluster.ts';
import { testClient } from '../../support/proxmox-api/proxmox-client.ts';
import { labScenario, OPERATOR_TOKEN, START } from '../../support/simulator/scenarios.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

const signal = new AbortController().signal;
const GUEST = { type: 'qemu', cpus: 1, memory: '1Gi', ha: {} } as const;

describe('in a simulated cluster with a dead node, HA guests', () => {
  it("may migrate again once HA has recovered the dead node's guests, even if that node stays off", async () => {
    const clock = createVirtualClock(START);
    const guests = [100, 101].map((vmid) => ({ ...GUEST, vmid, node: vmid === 100 ? 'pve3' : 'pve1' }));
    const simulator = await startSimulator({
      scenario: labScenario({ guests }),
      clock,
      unauthorizedDelayMs: 0,
    });
    const cluster = createProxmoxCluster(
      testClient([simulator.url], {
        credentials: { kind: 'Token', ...OPERATOR_TOKEN },
        caCertificates: simulator.caCertificate,
      }),
    );
    const holdAfter = async (seconds: number) => {
      await clock.advance(seconds * 1_000);
      return (await cluster.readInventory(signal)).cluster.ha.hold;
    };
    try {
      expect(await holdAfter(60)).to.equal(undefined);
      simulator.control.setNodeOffline('pve3');
      expect(await holdAfter(20)).to.match(
        /^its node pve3 is in HA state 'unknown', and still has HA guests/,
      );
      expect(await holdAfter(60)).to.equal("its node pve3 is in HA state 'fence'");
      expect(await holdAfter(180)).to.equal(undefined);
      expect(await holdAfter(86_400)).to.equal(undefined);
      const request = { vmid: 101, type: 'qemu', node: 'pve1', target: 'pve2' } as const;
      expect((await cluster.startMigration(request, signal, () => true)).kind).to.equal('Accepted');
      await clock.advance(120_000);
      expect((await cluster.readGuest({ ...request, node: 'pve2' }, signal)).kind).to.equal('Present');
    } finally {
      await cluster.close();
      await simulator.stop();
    }
  });
});
