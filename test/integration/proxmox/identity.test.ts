import { X509Certificate } from 'node:crypto';
import { expect } from 'chai';
import type { Simulator } from '../../../simulator/simulator.ts';
import type { TlsTrust } from '../../../src/proxmox/client/tls-agent.ts';
import { createProxmoxCluster } from '../../../src/proxmox/proxmox-cluster.ts';
import { startApiProxy } from '../../support/lab/api-proxy.ts';
import { testClient } from '../../support/proxmox-api/proxmox-client.ts';
import { startImpostor } from '../../support/simulator/impostor.ts';
import { runningSimulators } from '../../support/simulator/running-simulators.ts';
import { labScenario, OPERATOR_TOKEN } from '../../support/simulator/scenarios.ts';

const signal = new AbortController().signal;
const CERTIFICATES = /^\/nodes\/[^/]+\/certificates\/info$/;

async function probe(endpoints: readonly string[], trust: TlsTrust) {
  const credentials = { kind: 'Token', ...OPERATOR_TOKEN } as const;
  const cluster = createProxmoxCluster(testClient(endpoints, { credentials, ...trust }));
  try {
    return await cluster.probe(signal);
  } finally {
    await cluster.close();
  }
}

/** Starts an endpoint that impersonates this cluster. */
async function impostorOf(victim: Simulator) {
  const impostor = await startImpostor({ scenario: labScenario() }, victim.identity.authority);
  closing.push(() => impostor.stop());
  return impostor;
}

const closing: (() => Promise<void>)[] = [];

describe('the identity of a cluster', () => {
  const simulators = runningSimulators();

  afterEach(async () => {
    for (const close of closing.splice(0)) await close();
  });

  it('is proven by a certificate of its own CA, whatever the user trusts', async () => {
    const simulator = await simulators.start();
    const certificate = simulator.identity.nodes.pve1?.certificate ?? '';
    const fingerprints = [new X509Certificate(certificate).fingerprint256];
    const ways: readonly TlsTrust[] = [
      { caCertificates: simulator.caCertificate },
      { fingerprints },
      { insecureSkipVerify: true },
    ];
    for (const trust of ways) {
      expect(await probe([simulator.url], trust)).to.have.property('identityProven', true);
    }
  });

  it('stays the same and proven after a renewal of the CA, and changes with its key', async () => {
    const simulator = await simulators.start();
    const read = () => probe([simulator.url], { insecureSkipVerify: true });
    const { identity } = await read();
    await simulator.control.renewCa();
    expect(await read()).to.include({ identity, identityProven: true });
    await simulator.control.rotateCa();
    expect((await read()).identity).to.not.equal(identity);
  });

  it('is only a claim of an endpoint that shows another certificate', async () => {
    const simulator = await simulators.start();
    const impostor = await impostorOf(simulator);
    const honest = await probe([simulator.url], { caCertificates: simulator.caCertificate });
    const bundle = `${simulator.caCertificate}\n${impostor.signer}`;
    for (const trust of [{ caCertificates: bundle }, { insecureSkipVerify: true }]) {
      const claimed = await probe([impostor.url], trust);
      expect(claimed.identity).to.equal(honest.identity);
      expect(claimed.identityProven).to.equal(false);
    }
  });

  it('is not proven through a TLS-terminating proxy', async () => {
    const simulator = await simulators.start();
    const proxy = await startApiProxy(simulator);
    closing.push(() => proxy.close());
    const found = await probe([proxy.url], { caCertificates: proxy.caCertificate });
    expect(found.identityProven).to.equal(false);
  });

  it('is not proven when another endpoint answered a part of the probe', async () => {
    const simulator = await simulators.start();
    const impostor = await impostorOf(simulator);
    // This sends the certificate request to the real cluster, which serves it to any authenticated user.
    impostor.control.addFault({ matches: { path: CERTIFICATES }, effect: { kind: 'loseRequest' }, times: 9 });
    const found = await probe([impostor.url, simulator.url], { insecureSkipVerify: true });
    expect(simulator.requests().filter(({ path }) => CERTIFICATES.test(path))).to.have.lengthOf(1);
    expect(found.identityProven).to.equal(false);
  });
});
