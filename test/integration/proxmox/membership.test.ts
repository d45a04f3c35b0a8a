// @extended: It is slow.
import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { createProxmoxCluster, type ProxmoxCluster } from '../../../src/proxmox/proxmox-cluster.ts';
import { OPERATOR_TOKEN } from '../../support/lab/balance-scenario.ts';
import { failReads } from '../../support/maintenance/host-world.ts';
import { nodes, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { instantClock, operatorError, testClient } from '../../support/proxmox-api/proxmox-client.ts';
import { runningSimulators } from '../../support/simulator/running-simulators.ts';

const signal = new AbortController().signal;

describe('an endpoint that may not speak for the cluster', () => {
  const simulators = runningSimulators();
  let cluster: ProxmoxCluster;

  afterEach(() => cluster.close());

  async function connect(endpoints: readonly string[], changes: Partial<ScenarioDocument> = {}) {
    const simulator = await simulators.start(
      ordinaryCluster([vm(100, 'pve1', 4)], { listen: 'perNode', ...changes }),
    );
    await simulators.clock.advance(60_000);
    const clock = instantClock();
    const urls = endpoints.map((node) => simulator.urls[node] ?? '');
    const credentials = { kind: 'Token', ...OPERATOR_TOKEN } as const;
    const client = testClient(urls, { credentials, caCertificates: simulator.caCertificate, clock });
    cluster = createProxmoxCluster(client);
    return { simulator, clock, client };
  }

  async function readStates(): Promise<readonly string[]> {
    const { nodes: members, guests } = (await cluster.readInventory(signal)).cluster;
    return [...members.map(({ availability }) => availability), ...guests.map(({ status }) => status)];
  }

  const WHOLE = ['Online', 'Online', 'Online', 'running'];

  it('is passed over for the next endpoint if it is a detached member, also after its backoff has expired', async () => {
    const { simulator, clock } = await connect(['pve1', 'pve2']);
    simulator.control.setDetached('pve1', true);
    expect(await readStates()).to.deep.equal(WHOLE);
    clock.advance(600_000);
    expect(await readStates()).to.deep.equal(WHOLE);
  });

  it('is unreachable if it is a detached member and the only endpoint, until it has rejoined its cluster', async () => {
    const { simulator } = await connect(['pve1']);
    simulator.control.setDetached('pve1', true);
    const error = await operatorError(cluster.readInventory(signal));
    expect(error.code).to.equal('Unreachable');
    expect(error.message).to.include('answers as a standalone host');
    simulator.control.setDetached('pve1', false);
    expect(await readStates()).to.deep.equal(WHOLE);
  });

  it('is unreachable if it has answered as a member before, and its members cannot be read', async () => {
    const { simulator } = await connect(['pve1']);
    await readStates();
    simulator.control.setDetached('pve1', true);
    failReads(simulator, /^\/cluster\/config\/nodes$/);
    expect((await operatorError(cluster.readInventory(signal))).code).to.equal('Unreachable');
  });

  for (const isolation of ['inquorate', 'separated'] as const) {
    it(`is passed over by the first probe if it alone is ${isolation}`, async () => {
      const { simulator } = await connect(['pve1', 'pve2', 'pve3']);
      simulator.control.setIsolation('pve1', isolation);
      expect(await cluster.probe(signal)).to.deep.include({ quorate: true, nodes: { total: 3, online: 3 } });
    });

    it(`serves no part of an inventory and no write while it is ${isolation}, and is used again afterwards`, async () => {
      const { simulator, clock, client } = await connect(['pve1', 'pve2', 'pve3']);
      await readStates();
      for (const node of ['pve1', 'pve2']) simulator.control.setIsolation(node, isolation);
      expect(await readStates()).to.deep.equal(WHOLE);
      clock.advance(600_000);
      expect(await readStates()).to.deep.equal(WHOLE);

      const { kind } = await client.post('/nodes/pve1/qemu/100/migrate', { target: 'pve3', online: 1 });
      expect([kind, client.activeEndpoint]).to.deep.equal(['Done', simulator.urls.pve3]);

      simulator.control.setIsolation('pve1', undefined);
      clock.advance(600_000);
      await readStates();
      expect(client.activeEndpoint).to.equal(simulator.urls.pve1);
    });

    it(`does not hide a later loss of the whole quorum if it is ${isolation}`, async () => {
      const { simulator, clock } = await connect(['pve1', 'pve2']);
      simulator.control.setIsolation('pve1', isolation);
      await readStates();
      simulator.control.setQuorate(false);
      clock.advance(600_000);
      expect((await cluster.probe(signal)).quorate).to.equal(false);
    });
  }

  it('stays passed over while its status cannot be read', async () => {
    const { simulator, clock, client } = await connect(['pve1', 'pve2']);
    simulator.control.setIsolation('pve1', 'separated');
    await readStates();
    failReads(simulator, /^\/cluster\/status$/);
    clock.advance(600_000);
    expect((await client.get('/nodes')).data).to.have.length(3);
  });

  it('reports no quorum if it has none, and the endpoint that had it is down', async () => {
    const { simulator } = await connect(['pve1', 'pve2']);
    simulator.control.setIsolation('pve1', 'inquorate');
    await readStates();
    simulator.control.setNodeOffline('pve2');
    expect((await cluster.probe(signal)).quorate).to.equal(false);
  });

  it("is unreachable if it has been separated, and the cluster's other endpoint is down", async () => {
    const { simulator } = await connect(['pve1', 'pve2']);
    await readStates();
    simulator.control.setIsolation('pve1', 'separated');
    simulator.control.setNodeOffline('pve2');
    expect((await operatorError(cluster.probe(signal))).message).to.include('has left its cluster');
  });

  it('is used if it really is a single host', async () => {
    await connect(['pve1'], { nodes: nodes(1, 16, '64Gi') });
    expect(await readStates()).to.deep.equal(['Online', 'running']);
  });
});
