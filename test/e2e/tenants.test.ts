// @extended: It is slow.

import { expect } from 'chai';
import type { Simulator } from '../../simulator/simulator.ts';
import { BALANCE_POLICIES, CONFIG_MAPS, PVE_CLUSTERS, SECRETS } from '../../src/resources/kinds.ts';
import { OPERATOR_TOKEN, skewedCluster } from '../support/lab/balance-scenario.ts';
import { type Lab, openLab } from '../support/lab/lab.ts';
import {
  authority,
  balancePolicy,
  conditionOf,
  credentials,
  pveCluster,
  stateOf,
} from '../support/lab/lab-objects.ts';
import { startLoopbackServer } from '../support/proxmox-api/loopback-server.ts';
import { startImpostor } from '../support/simulator/impostor.ts';

/** What a tenant can do to another one, with the operator's own ServiceAccount on a real API server. */
describe('a tenant of another namespace', () => {
  let lab: Lab;
  let tenant: string;
  const closing: (() => Promise<void>)[] = [];

  before(async () => {
    lab = await openLab('security', { tenants: 1 });
    tenant = lab.tenants[0] ?? '';
    lab.startOperator();
  });

  after(async () => {
    await lab.close();
    for (const close of closing) await close();
  });

  /**
   * Creates a PveCluster and an automatic policy. It bypasses the proxy, which has a different certificate.
   */
  async function balance(namespace: string, name: string, { url, caCertificate }: Simulator, spec = {}) {
    await lab.create(SECRETS, credentials({ name: `${name}-pve`, namespace }, OPERATOR_TOKEN));
    await lab.create(CONFIG_MAPS, authority({ name: `${name}-ca`, namespace }, caCertificate));
    await lab.create(PVE_CLUSTERS, pveCluster({ name, namespace }, url, spec));
    await lab.create(BALANCE_POLICIES, balancePolicy({ name, namespace }));
  }

  it('cannot take a cluster from its owner by claiming to have it, not even with migrations on it', async () => {
    const { simulator } = await lab.simulate(skewedCluster('claimed'));
    const scenario = skewedCluster('claimed', { migrationBandwidth: '2Mi' });
    const impostor = await startImpostor({ scenario }, simulator.identity.authority);
    closing.push(() => impostor.stop());
    await balance(tenant, 'claimed', impostor, { tls: { insecureSkipVerify: true } });
    const attacker = lab.objectsOf(tenant);
    await attacker.policyWhen('claimed', 'migrates on its own', ({ status }) => status?.inFlight === 1);

    await balance(lab.namespace, 'claimed', simulator);
    await lab.policyWhen('claimed', 'has migrated', ({ status }) => status?.totals?.succeeded === 1);
    const [mine, claimed] = [
      await lab.clusterWhen(
        'claimed',
        'is ready',
        (cluster) => stateOf(cluster, 'Ready') === 'True Succeeded',
      ),
      await attacker.clusterWhen('claimed', 'is there', () => true),
    ];
    expect(claimed.status?.identity).to.equal(mine.status?.identity);
    expect(stateOf(mine, 'IdentityProven')).to.equal('True IdentityProven');
    expect(stateOf(claimed, 'IdentityProven')).to.equal('False IdentityUnproven');
    expect(conditionOf(claimed, 'IdentityProven')?.message).to.contain(
      'keep all policies for it in this namespace',
    );
  });

  it('who has credentials for the same cluster never balances it at the same time', async () => {
    const { simulator, migrateRequests } = await lab.simulate(skewedCluster('shared'));
    await balance(tenant, 'shared', simulator);
    await lab
      .objectsOf(tenant)
      .policyWhen('shared', 'has migrated', ({ status }) => status?.totals?.succeeded === 1);
    await balance(lab.namespace, 'shared', simulator);
    const second = await lab.clusterWhen(
      'shared',
      'is a duplicate',
      (cluster) => stateOf(cluster, 'Ready') === 'False DuplicateCluster',
    );
    expect(conditionOf(second, 'Ready')?.message).to.contain(`'${tenant}/shared'`);
    expect(migrateRequests()).to.equal(1);
  });

  it('cannot have a bound Secret sent to an impostor at its endpoint', async () => {
    const { simulator } = await lab.simulate(skewedCluster('bound'));
    const impostor = await startImpostor({ scenario: skewedCluster('bound') }, simulator.identity.authority);
    closing.push(() => impostor.stop());
    const secret = credentials(lab.named('bound-pve'), OPERATOR_TOKEN);
    const binding = { endpoints: impostor.url, 'ca.crt': simulator.caCertificate };
    const bound = { ...secret, stringData: { ...secret.stringData, ...binding } };
    await lab.create(SECRETS, bound);
    await lab.create(CONFIG_MAPS, authority(lab.named('evil-ca'), impostor.signer));
    const own = { caRef: { kind: 'ConfigMap', name: 'evil-ca' } };
    for (const [name, tls, reason] of [
      ['unverified', { insecureSkipVerify: true }, 'CredentialsInvalid'],
      ['with-own-ca', own, 'CertificateUntrusted'],
    ] as const) {
      const spec = { credentialsSecretRef: { name: 'bound-pve' }, tls };
      await lab.create(PVE_CLUSTERS, pveCluster(lab.named(name), impostor.url, spec));
      await lab.clusterWhen(name, 'is refused', (cluster) => stateOf(cluster, 'Ready') === `False ${reason}`);
    }
    expect(impostor.requests()).to.deep.equal([]);
  });

  it('cannot read the responses of servers that only the operator can reach', async () => {
    const secret = 'root-password-is-hunter2';
    const server = await startLoopbackServer({
      handler: (_request, response) => {
        response.writeHead(500, secret, { 'Content-Type': 'application/json' });
        response.end(JSON.stringify({ data: null, message: secret }));
      },
    });
    closing.push(() => server.close());
    const { url, caCertificate } = server;
    await lab.create(SECRETS, credentials({ name: 'inner-pve', namespace: tenant }, OPERATOR_TOKEN));
    await lab.create(CONFIG_MAPS, authority({ name: 'inner-ca', namespace: tenant }, caCertificate));
    await lab.create(PVE_CLUSTERS, pveCluster({ name: 'inner', namespace: tenant }, url));
    const found = await lab
      .objectsOf(tenant)
      .clusterWhen('inner', 'was probed', (cluster) => stateOf(cluster, 'Ready').startsWith('False'));
    expect(server.requests).not.to.deep.equal([]);
    expect(JSON.stringify(found.status)).not.to.contain(secret);
    expect(lab.operatorOutput()).not.to.contain(secret);
  });
});
