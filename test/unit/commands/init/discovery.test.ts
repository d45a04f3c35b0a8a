import { X509Certificate } from 'node:crypto';
import { expect } from 'chai';
import { createIdentity } from '../../../../simulator/access/certificates.ts';
import { discoverEndpoints } from '../../../../src/commands/init/discovery.ts';

/**
 * Returns a cluster whose node certificates contain the names pveN and pveN.example, and one address each.
 */
async function clusterWith(...ips: string[]) {
  const named = ips.map((ip, index) => ({ name: `pve${index + 1}`, ip, addresses: [ip] }));
  const identity = await createIdentity('lab', named, Date.now());
  const certificateOf = (name: string) => new X509Certificate(identity.nodes[name]?.certificate ?? '');
  return {
    rootCa: new X509Certificate(identity.authority.certificate),
    presented: certificateOf('pve1'),
    nodes: named.map((node) => ({ ...node, certificate: certificateOf(node.name) })),
  };
}

describe('endpoint discovery', () => {
  it('lists the login endpoint first, if its certificate contains that name', async () => {
    const cluster = await clusterWith('192.0.2.1', '2001:db8::2');
    const via = (endpoint: string) =>
      discoverEndpoints({ ...cluster, login: { endpoint, isTrusted: false } }).endpoints;
    const nodes = ['https://192.0.2.1:8006', 'https://[2001:db8::2]:8006'];
    expect(via('https://pve1.example:8006')).to.deep.equal(['https://pve1.example:8006', ...nodes]);
    expect(via('https://alias.example:8006')).to.deep.equal(nodes);
  });

  it('uses the DNS name if the certificate lacks the current address', async () => {
    const cluster = await clusterWith('192.0.2.1');
    const nodes = cluster.nodes.map((node) => ({ ...node, ip: '192.0.2.77' }));
    expect(discoverEndpoints({ ...cluster, nodes }).endpoints).to.deep.equal(['https://pve1.example:8006']);
  });

  it('reports nodes whose certificate is unreadable or from another CA', async () => {
    const cluster = await clusterWith('192.0.2.1');
    const { presented: acme } = await clusterWith('192.0.2.3');
    const nodes = [
      ...cluster.nodes,
      { name: 'pve2', ip: '192.0.2.2', certificate: undefined },
      { name: 'pve3', ip: '192.0.2.3', certificate: acme },
    ];
    const { endpoints, warnings } = discoverEndpoints({ ...cluster, nodes });
    expect(endpoints).to.deep.equal(['https://192.0.2.1:8006']);
    expect(warnings.join()).to.match(/pve2.*pve3/);
  });

  it("uses the public CAs for a reverse proxy, and the cluster's CA if --endpoint bypasses it", async () => {
    const cluster = await clusterWith('192.0.2.1');
    const { presented } = await clusterWith('192.0.2.80');
    const input = { ...cluster, presented, login: { endpoint: 'https://192.0.2.80', isTrusted: true } };
    expect(discoverEndpoints(input)).to.deep.include({ endpoints: ['https://192.0.2.80'], ca: undefined });
    expect(discoverEndpoints({ ...input, endpoints: ['https://192.0.2.1:8006'] }).ca).to.equal(
      cluster.rootCa.toString(),
    );
  });

  it('stops at the ten endpoints that a PveCluster allows', async () => {
    const cluster = await clusterWith(...Array.from({ length: 11 }, (_, index) => `192.0.2.${index + 1}`));
    expect(discoverEndpoints(cluster).endpoints).to.have.length(10);
  });
});
