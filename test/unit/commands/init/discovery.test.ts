// @extended: It is slow.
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

/** Returns a certificate from another CA. Its only further DNS name with a domain is the same in all of them. */
async function certificateFor(addresses: readonly string[]) {
  const { nodes } = await createIdentity('acme', [{ name: 'holder', addresses }], Date.now());
  return new X509Certificate(nodes.holder?.certificate ?? '');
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

  describe('with certificates that lack the addresses', () => {
    /** Discovers three nodes through HOST. `namesOf` returns the names in a node's certificate. */
    async function discover(host: string, namesOf: (node: string) => readonly string[]) {
      const names = ['pve1', 'pve2', 'pve3'];
      const issued = await Promise.all(names.map((node) => certificateFor(namesOf(node))));
      const nodes = names.map((name, index) => ({
        name,
        ip: `192.0.2.${index + 1}`,
        certificate: issued[index],
      }));
      const { rootCa, presented } = await clusterWith('192.0.2.9');
      const login = { endpoint: `https://${host}:8006`, isTrusted: true };
      const found = discoverEndpoints({ rootCa, presented: issued[0] ?? presented, nodes, login });
      return { hosts: found.endpoints.map((each) => new URL(each).hostname), warning: found.warnings.join() };
    }

    const wildcard = () => ['example.com', '*.example.com'];

    it('names the other nodes like HOST under a wildcard, and never stores the bare domain', async () => {
      expect(await discover('pve1.example.com', wildcard)).to.deep.equal({
        hosts: ['pve1.example.com', 'pve2.example.com', 'pve3.example.com'],
        warning: '',
      });
    });

    it("stores only HOST and warns if HOST is not a node's name, or the nodes share their names", async () => {
      for (const namesOf of [wildcard, () => ['www.example.com', 'proxmox.example.com']]) {
        const { hosts, warning } = await discover('proxmox.example.com', namesOf);
        expect(hosts).to.deep.equal(['proxmox.example.com']);
        expect(warning).to.include('no endpoint for pve1, pve2, pve3');
      }
    });

    it('uses a name that only one node has, whatever the node is called', async () => {
      const { hosts } = await discover('lab.example.com', (node) => [
        'lab.example.com',
        `rack-${node}.example.com`,
      ]);
      expect(hosts).to.deep.equal(
        ['lab', 'rack-pve1', 'rack-pve2', 'rack-pve3'].map((each) => `${each}.example.com`),
      );
    });
  });

  it('stops at the ten endpoints that a PveCluster allows', async () => {
    const cluster = await clusterWith(...Array.from({ length: 11 }, (_, index) => `192.0.2.${index + 1}`));
    expect(discoverEndpoints(cluster).endpoints).to.have.length(10);
  });
});
