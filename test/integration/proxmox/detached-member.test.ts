import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { createProxmoxCluster, type ProxmoxCluster } from '../../../src/proxmox/proxmox-cluster.ts';
import { OPERATOR_TOKEN } from '../../support/lab/balance-scenario.ts';
import { failReads } from '../../support/maintenance/host-world.ts';
import { nodes, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { instantClock, operatorError, testClient } from '../../support/proxmox-api/proxmox-client.ts';
import { runningSimulators } from '../../support/simulator/running-simulators.ts';

const signal = new AbortController().signal;

describe('an endpoint that answers as a standalone host', () => {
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
    cluster = createProxmoxCluster(
      testClient(urls, { credentials, caCertificates: simulator.caCertificate, clock }),
    );
    return { simulator, clock };
  }

  async function readStates(): Promise<readonly string[]> {
    const { nodes: members, guests } = (await cluster.readInventory(signal)).cluster;
    return [...members.map(({ availability }) => availability), ...guests.map(({ status }) => status)];
  }

  const WHOLE = ['Online', 'Online', 'Online', 'running'];

  it('is passed over for the next endpoint if it is a member, also after its backoff has expired', async () => {
    const { simulator, clock } = await connect(['pve1', 'pve2']);
    simulator.control.setDetached('pve1', true);
    expect(await readStates()).to.deep.equal(WHOLE);
    clock.advance(600_000);
    expect(await readStates()).to.deep.equal(WHOLE);
  });

  it('is unreachable if it is a member and the only endpoint, until it has rejoined its cluster', async () => {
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

  it('is used if it really is a single host', async () => {
    await connect(['pve1'], { nodes: nodes(1, 16, '64Gi') });
    expect(await readStates()).to.deep.equal(['Online', 'running']);
  });
});
