// @extended: It tests the simulator, and not the product.
import { X509Certificate } from 'node:crypto';
import { expect } from 'chai';

import type { Simulator } from '../../../simulator/simulator.ts';
import { container, HA, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { pveGet, pvePost, pveRequest } from '../../support/simulator/pve-request.ts';
import { runningSimulators } from '../../support/simulator/running-simulators.ts';

/** Reads the CA and the first node's certificate through the API. */
async function certificatesOf(simulator: Simulator) {
  const [authority, node] = await pveGet(simulator, '/nodes/pve1/certificates/info');
  const key = new X509Certificate(authority.pem).publicKey.export({ type: 'spki', format: 'pem' });
  return { fingerprint: authority.fingerprint, subject: authority.subject, key, node: node.fingerprint };
}

describe('updates of a simulated cluster', () => {
  const running = runningSimulators();
  const start = () => running.start({ cluster: { name: 'lab', version: '9.2' } });

  it('renews the CA with the same key and subject, so that clients may trust either certificate', async () => {
    const simulator = await start();
    const { fingerprint, ...lastingParts } = await certificatesOf(simulator);
    const caCertificate = await simulator.control.renewCa();
    for (const client of [simulator, { ...simulator, caCertificate }]) {
      const after = await certificatesOf(client);
      expect(after).to.include(lastingParts);
      expect(after.fingerprint).not.to.equal(fingerprint);
    }
  });

  it('renews the CA when the first node is updated to 9.3, and not again', async () => {
    const simulator = await start();
    const before = await certificatesOf(simulator);
    await simulator.control.updateNode('pve2', '9.3');
    const afterFirst = await certificatesOf(simulator);
    expect(afterFirst.fingerprint).not.to.equal(before.fingerprint);
    expect(afterFirst.key).to.equal(before.key);
    expect(await pveGet(simulator, '/nodes/pve2/version')).to.include({ version: '9.3.1' });
    expect(await pveGet(simulator, '/version')).to.include({ release: '9.2' });
    await simulator.control.updateNode('pve1', '9.3');
    expect(await certificatesOf(simulator)).to.deep.equal(afterFirst);
  });

  it('rotates the key, the subject and the node certificates, so that the old CA verifies nothing', async () => {
    const simulator = await start();
    const before = await certificatesOf(simulator);
    const caCertificate = await simulator.control.rotateCa();
    const after = await certificatesOf({ ...simulator, caCertificate });
    for (const part of ['fingerprint', 'subject', 'key', 'node'] as const)
      expect(after[part], part).not.to.equal(before[part]);
    const failure = await pveGet(simulator, '/version').catch((error) => error.code);
    expect(failure).to.equal('UNABLE_TO_VERIFY_LEAF_SIGNATURE');
  });

  it('reports the cluster ID once the first node is updated, and only through updated nodes', async () => {
    const simulator = await running.start({ cluster: { name: 'lab', version: '9.2' }, listen: 'perNode' });
    async function idAt(node: string) {
      const entries = await pveGet({ ...simulator, url: simulator.urls[node] ?? '' }, '/cluster/status');
      return entries.find(({ type }: { readonly type: string }) => type === 'cluster')['cluster-id'];
    }
    await simulator.control.updateNode('pve2', '9.3');
    expect(await idAt('pve2')).to.equal(undefined);
    await simulator.control.updateNode('pve1', '9.3');
    expect(await idAt('pve2')).to.match(/^[a-z2-7]{20}$/);
    expect(await idAt('pve3')).to.equal(undefined);
  });

  describe('with only pve1 on 9.3', () => {
    async function startMixed(guests: Parameters<typeof ordinaryCluster>[0]) {
      const { cluster, nodes, storages } = ordinaryCluster(guests);
      const simulator = await running.start({
        ...(cluster && { cluster }),
        ...(storages && { storages }),
        nodes,
        guests,
      });
      await simulator.control.updateNode('pve1', '9.3');
      return simulator;
    }

    for (const [guest, form] of [
      [vm(100, 'pve1', 1), { online: '1' }],
      [container(100, 'pve1', 1), { restart: '1' }],
    ] as const) {
      it(`lets a ${guest.type} guest leave for an older node until it has arrived on the updated node`, async () => {
        const simulator = await startMixed([guest]);
        const pathOn = (node: string) => `/nodes/${node}/${guest.type}/100/migrate`;
        for (const [source, target] of [
          ['pve1', 'pve2'],
          ['pve2', 'pve1'],
        ] as const) {
          await pvePost(simulator, pathOn(source), { ...form, target });
          await running.clock.advance(120_000);
          expect(simulator.cluster.guests()[0]?.node).to.equal(target);
        }
        expect(JSON.stringify(await pveGet(simulator, pathOn('pve1')))).to.include(
          'guest-identity-unsupported',
        );
        const refusal = await pveRequest(simulator, pathOn('pve1'), {
          method: 'POST',
          form: { ...form, target: 'pve2' },
        });
        expect(refusal.reason).to.include('keeping the guest identity requires 9.2.33');
      });
    }

    it('keeps an HA container with an identity running on its node in maintenance mode', async () => {
      const simulator = await startMixed([container(100, 'pve1', 1, HA)]);
      simulator.control.configureGuest(100, { onboot: 1 });
      simulator.control.setMaintenance('pve1', true);
      await running.clock.advance(120_000);
      expect(simulator.cluster.guests()[0]).to.include({ node: 'pve1', status: 'running' });
      expect(simulator.cluster.tasks()).to.deep.equal([]);
      await simulator.control.updateNode('pve2', '9.3');
      await simulator.control.updateNode('pve3', '9.3');
      await running.clock.advance(180_000);
      expect(simulator.cluster.guests()[0]?.node).not.to.equal('pve1');
    });
  });
});
