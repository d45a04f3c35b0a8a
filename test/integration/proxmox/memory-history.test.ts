// @extended: It runs many variants on the simulator.

import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { withAverageLoads } from '../../../src/balancing/load/average-load.ts';
import { accountMemory } from '../../../src/balancing/load/memory-account.ts';
import { onlineNodes } from '../../../src/balancing/model/cluster.ts';
import { createProxmoxCluster } from '../../../src/proxmox/proxmox-cluster.ts';
import { gib } from '../../support/balancing/cluster-model.ts';
import { host, vms } from '../../support/commands/memory-lab.ts';
import { testClient } from '../../support/proxmox-api/proxmox-client.ts';
import { runningSimulators } from '../../support/simulator/running-simulators.ts';
import { OPERATOR_TOKEN } from '../../support/simulator/scenarios.ts';

const signal = new AbortController().signal;
const MINUTE_MS = 60_000;
const NO_BALLOON = { balloon: 0 };

describe("the operator's account of memory over time", () => {
  const simulators = runningSimulators();
  let close = async () => {};
  afterEach(() => close());

  /** Connects to a cluster, and watches it for a quarter of an hour. */
  async function watch(scenario: Partial<ScenarioDocument>) {
    const simulator = await simulators.start(scenario);
    const { clock } = simulators;
    const credentials = { kind: 'Token', ...OPERATOR_TOKEN } as const;
    const client = testClient([simulator.url], { credentials, caCertificates: simulator.caCertificate });
    let proxmox = createProxmoxCluster(client);
    close = proxmox.close;
    /** Forgets the samples, as a restart of the operator does. */
    function restart() {
      proxmox = createProxmoxCluster(client);
    }

    async function read() {
      const { cluster, proxmoxTime: now } = await proxmox.readInventory(signal);
      const averaged = withAverageLoads(cluster, proxmox.loadHistory(), {
        now,
        milliseconds: 15 * MINUTE_MS,
      });
      return accountMemory(averaged, { strategy: 'Optimize' });
    }
    async function pass(minutes: number) {
      for (let minute = 0; minute < minutes; minute += 1) {
        await clock.advance(MINUTE_MS);
        await proxmox.probe(signal);
        if (minute % 5 === 0) await read();
      }
    }
    /** @param wait Lets some time pass while the migration runs. */
    async function migrate(vmid: number, target: string, wait = () => clock.advance(250)) {
      await proxmox.startMigration({ vmid, type: 'qemu', node: 'pve1', target }, signal, () => true);
      const isRunning = () => simulator.cluster.tasks().some(({ endTime }) => endTime === undefined);
      while (isRunning()) await wait();
      expect(simulator.cluster.nodeOf(vmid)).to.equal(target);
    }
    /** Returns by how many GiB each node's average differs from what the node truly uses. */
    async function averageErrorsGib() {
      const truths = simulator.cluster.nodes();
      return onlineNodes(await read()).map(
        ({ average }, at) => ((average?.memoryBytes ?? 0) - (truths[at]?.memoryUsedBytes ?? 0)) / gib(1),
      );
    }
    await pass(15);
    return { simulator, restart, read, pass, migrate, averageErrorsGib };
  }

  const BESIDE_CONTAINERS: Partial<ScenarioDocument> = {
    cluster: { version: '8.4' },
    nodes: [host('pve1', 40), host('pve2', 40)],
    guests: [
      ...vms(2, { firstVmid: 100, node: 'pve1', gib: 8, usedGib: 4 }),
      ...vms(2, { firstVmid: 200, node: 'pve1', gib: 8, usedGib: 7, type: 'lxc' }),
      ...vms(2, { firstVmid: 300, node: 'pve2', gib: 8, usedGib: 4 }),
    ],
  };
  const merged = (version: '8.4' | '9.2'): Partial<ScenarioDocument> => ({
    cluster: { version },
    nodes: [host('pve1', 64, { ksmShare: 0.4 }), host('pve2', 64)],
    guests: [
      ...vms(6, { firstVmid: 100, node: 'pve1', gib: 8, config: NO_BALLOON }),
      ...vms(2, { firstVmid: 200, node: 'pve1', gib: 8, config: { ...NO_BALLOON, 'allow-ksm': 0 } }),
    ],
  });

  it("gives a VM on Proxmox VE 8 none of the memory of its node's containers", async () => {
    const { guests } = await (await watch(BESIDE_CONTAINERS)).read();
    expect(guests.find(({ vmid }) => vmid === 100)?.memoryHostBytes).to.be.within(gib(4.1), gib(4.7));
  });

  for (const [situation, scenario] of [
    ['a node with containers on Proxmox VE 8', BESIDE_CONTAINERS],
    ['a node with KSM on Proxmox VE 8', merged('8.4')],
    ['a node with KSM on Proxmox VE 9', merged('9.2')],
  ] as const) {
    it(`has the true average of both nodes in the minutes after a VM has left ${situation}`, async () => {
      const { migrate, pass, averageErrorsGib } = await watch(scenario);
      await migrate(100, 'pve2');
      for (const minutes of [1, 2, 5]) {
        await pass(minutes);
        for (const errorGib of await averageErrorsGib()) expect(errorGib).to.be.closeTo(0, 0.1);
      }
    });
  }

  for (const [situation, restartMinute] of [
    ['', undefined],
    [', and the operator restarted near its end', 9],
  ] as const) {
    it(`counts a VM once on its target after a migration that took ten minutes${situation}`, async () => {
      const { restart, migrate, pass, averageErrorsGib } = await watch({
        migrationBandwidth: '12Mi',
        nodes: [host('pve1', 32), host('pve2', 32)],
        guests: [
          ...vms(3, { firstVmid: 100, node: 'pve1', gib: 8, usedGib: 7 }),
          ...vms(1, { firstVmid: 200, node: 'pve2', gib: 8, usedGib: 7 }),
        ],
      });
      let minute = 0;
      await migrate(100, 'pve2', async () => {
        minute += 1;
        if (minute === restartMinute) restart();
        await pass(1);
      });
      expect(minute).to.be.at.least(10);
      for (const minutes of [1, 2, 5]) {
        await pass(minutes);
        for (const errorGib of await averageErrorsGib()) expect(errorGib).to.be.closeTo(0, 0.1);
      }
    });
  }

  it('still averages the memory of a node with KSM whose guests have not changed', async () => {
    const { simulator, pass, averageErrorsGib } = await watch(merged('9.2'));
    simulator.control.setDemand(200, { memory: gib(2) });
    await pass(1);
    expect((await averageErrorsGib())[0]).to.be.within(4, 6);
  });

  it('counts arrived VMs and the host in full on a node whose ZFS cache has just made room for them', async () => {
    const { simulator, migrate, read } = await watch({
      nodes: [
        host('pve1', 64, { ksmShare: 0.4 }),
        host('pve2', 64, { base: { memory: '16Gi' }, zfsCache: '48Gi' }),
      ],
      guests: vms(9, { firstVmid: 100, node: 'pve1', gib: 8, config: NO_BALLOON }),
    });
    for (const vmid of [100, 101]) {
      await migrate(vmid, 'pve2');
      const { memoryUsedBytes = 0, zfsCacheBytes = 0 } = simulator.cluster.nodes()[1] ?? {};
      const trueBytes = memoryUsedBytes - zfsCacheBytes;
      // The smallest cache, of 2 GiB, counts as used.
      expect(onlineNodes(await read())[1]?.stats.memoryUsedBytes).to.be.within(
        trueBytes,
        trueBytes + gib(2.5),
      );
    }
  });
});
