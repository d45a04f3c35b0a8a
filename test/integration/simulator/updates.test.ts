import { X509Certificate } from 'node:crypto';
import { expect } from 'chai';

import type { Simulator } from '../../../simulator/simulator.ts';
import { pveGet } from '../../support/simulator/pve-request.ts';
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
});
