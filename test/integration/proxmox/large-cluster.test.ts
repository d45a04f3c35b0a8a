// @extended: It is a soak test or a long replay.

import { expect } from 'chai';
import { startSimulator } from '../../../simulator/simulator.ts';
import { createProxmoxCluster } from '../../../src/proxmox/proxmox-cluster.ts';
import { createMemoryBudget, MAX_CLUSTER_BYTES } from '../../../src/proxmox/responses/memory-budget.ts';
import { operatorError, testClient } from '../../support/proxmox-api/proxmox-client.ts';
import { labScenario, OPERATOR_TOKEN, START } from '../../support/simulator/scenarios.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

const signal = new AbortController().signal;

for (const [size, tier] of [
  [10, ''],
  [100, ' @search'],
] as const)
  describe(`a cluster of ${size} nodes with 100 guests each${tier}`, () => {
    const NODES = Array.from(
      { length: size },
      (_, index) => `hypervisor-${String(index + 1).padStart(3, '0')}`,
    );
    const GUESTS = 100 * size;
    const BUDGET_BYTES = (MAX_CLUSTER_BYTES * size) / 100;

    it(`is read within ${size / 2} % of the response memory budget, which is held until the evaluation ends`, async () => {
      const scenario = labScenario({
        nodes: NODES.map((name) => ({ name, cpus: 256, memory: '4Ti' })),
        pools: [{ name: 'production' }],
        guests: Array.from({ length: GUESTS }, (_, index) => ({
          vmid: 100_000 + index,
          type: index % 4 === 0 ? ('lxc' as const) : ('qemu' as const),
          name: `customer-workload-${index}.prod.datacenter.example.com`,
          node: NODES[index % NODES.length] ?? '',
          cpus: 4,
          memory: '8Gi',
          demand: { cpu: 1.23, memory: '5Gi' },
          tags: ['production', `customer-${index % 100}`, 'webserver', 'backup-daily'],
          pool: 'production',
          ha: {},
        })),
      });
      const simulator = await startSimulator({
        scenario,
        clock: createVirtualClock(START),
        unauthorizedDelayMs: 0,
      });
      // A quarter more, for the loads of the last hour.
      const memory = createMemoryBudget(1.25 * BUDGET_BYTES);
      const openAccount = () => memory.open('', BUDGET_BYTES / 2);
      const [id, secret] = [OPERATOR_TOKEN.id, OPERATOR_TOKEN.secret];
      const options = {
        credentials: { kind: 'Token', id, secret },
        caCertificates: simulator.caCertificate,
      } as const;
      const cluster = createProxmoxCluster(
        testClient([simulator.url], { ...options, openAccount }),
        openAccount,
      );
      try {
        expect((await cluster.probe(signal)).guests.total).to.equal(GUESTS);
        const evaluated = new AbortController();
        expect((await cluster.readInventory(signal, evaluated.signal)).cluster.guests).to.have.lengthOf(
          GUESTS,
        );
        expect((await operatorError(cluster.readInventory(signal))).code).to.equal('MemoryShort');
        evaluated.abort();
        expect((await cluster.readInventory(signal)).cluster.guests).to.have.lengthOf(GUESTS);
      } finally {
        await cluster.close();
        await simulator.stop();
      }
    });
  });
