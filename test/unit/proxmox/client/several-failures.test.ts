// @extended: It creates eleven certificates.
import { expect } from 'chai';
import { startLoopbackServer } from '../../../support/proxmox-api/loopback-server.ts';
import { operatorError, testClient } from '../../../support/proxmox-api/proxmox-client.ts';

describe('Proxmox client: ten endpoints that fail', () => {
  const start = () => startLoopbackServer({ handler: (_, response) => response.end() });

  it('says how to trust a new CA, and how to reach a node that is off, before it lists further endpoints', async () => {
    const [formerCluster, stopped] = [await start(), await start()];
    const untrusted = await Promise.all(Array.from({ length: 9 }, start));
    await Promise.all([formerCluster.close(), stopped.close()]);
    try {
      const endpoints = [...untrusted, stopped].map(({ url }) => url);
      const client = testClient(endpoints, { caCertificates: formerCluster.caCertificate });

      const { message } = await operatorError(client.get('/version'));

      // A policy's condition has 1,024 characters, some of which name the PveCluster.
      expect(message.slice(0, 900)).to.include('pve-root-ca.pem').and.include('that pveproxy runs');
      for (const endpoint of endpoints) expect(message).to.include(endpoint);
    } finally {
      await Promise.all(untrusted.map((server) => server.close()));
    }
  });
});
