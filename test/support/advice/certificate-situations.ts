import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { expect } from 'chai';
import { fingerprintOf } from '../../../simulator/access/certificates.ts';
import { PVE_CLUSTERS } from '../../../src/resources/kinds.ts';
import { runCslb } from '../commands/run-cslb.ts';
import { OPERATOR_TOKEN } from '../lab/balance-scenario.ts';
import { createAuthority } from '../proxmox-api/certificate-authority.ts';
import { proxmoxDocument } from '../scenarios/proxmox-document.ts';
import { type AdviceWorld, openSite, type SimulatedSite } from './advice-world.ts';
import { OF_CLUSTER } from './connection-situations.ts';
import { operatorSituation } from './operator-situation.ts';
import { type Reader, readerOf } from './reader.ts';
import { situation } from './situation.ts';

/** Signs the certificates that are not the simulator's own. */
const authority = await createAuthority();

/** Gives the endpoint a certificate for its name alone, as ACME does. The endpoint is known by its address. */
async function installCustomCertificate(site: SimulatedSite): Promise<void> {
  await site.restartWith({ custom: { pve1: await authority.issue({ certificateName: 'localhost' }) } });
}

const byName = ({ simulator }: SimulatedSite) => `https://localhost:${simulator().port}`;

/** Lets the cluster's own CA issue the endpoint's certificate. */
async function installOwnCertificate(site: SimulatedSite, expired: boolean): Promise<void> {
  const nodes = { ...site.simulator().identity.nodes, pve1: await authority.issue({ expired }) };
  await site.restartWith({ authority, nodes });
}

async function renew(user: Reader, site: SimulatedSite): Promise<void> {
  user.reads(/it has expired .* Renew it .*`pvecm updatecerts --force && systemctl restart pveproxy`/);
  await installOwnCertificate(site, false);
}

/** Counts the test's CA among the public ones, while `use` runs. */
async function asPublicCa<T>(use: () => Promise<T>): Promise<T> {
  const publicCas = getCACertificates();
  setDefaultCACertificates([authority.certificate]);
  try {
    return await use();
  } finally {
    setDefaultCACertificates(publicCas);
  }
}

async function useCertificateName(user: Reader, world: AdviceWorld): Promise<void> {
  user.reads(
    /ACME or custom certificate: use a name from that certificate in spec\.endpoints and in the key `endpoints`/,
  );
  await world.editSecret({ endpoints: byName(world) });
  await world.patch(PVE_CLUSTERS, 'lab', { spec: { endpoints: [byName(world)] } });
}

export const customCertificate = operatorSituation(
  'a PveCluster whose node has got a certificate from another CA',
  { ...OF_CLUSTER, prepare: installCustomCertificate },
  {
    "with the certificate's name and without a CA, if that CA is public": (user, world) =>
      asPublicCa(async () => {
        await world.editSecret({ [user.reads(/remove the key `(\S+)` of Secret 'proxmox\/lab-pve'/)]: null });
        await useCertificateName(user, world);
        await world.pass(1_000);
      }),
    async "with the certificate's name and its private CA"(user, world) {
      await world.editSecret({
        [user.reads(/`(\S+)` of Secret \S+ or put the certificate's CA there/)]: authority.certificate,
      });
      await useCertificateName(user, world);
    },
  },
);

export const expiredCertificate = operatorSituation(
  "a PveCluster whose node's certificate has expired",
  {
    ...OF_CLUSTER,
    async prepare(world) {
      await installOwnCertificate(world, true);
      await world.createSecret();
    },
  },
  { 'once that is renewed': renew },
);

export const replacedCa = operatorSituation(
  'a PveCluster whose cluster has a new CA',
  { ...OF_CLUSTER, prepare: (world) => installOwnCertificate(world, false) },
  {
    'with the new CA': (user, { editSecret, simulator }) =>
      editSecret({
        [user.reads(/CA in the key `(\S+)` .* put the node's current \/etc\/pve\/pve-root-ca\.pem there/)]:
          simulator().caCertificate,
      }),
  },
);

export const renewedPin = operatorSituation(
  'a PveCluster whose pinned certificate was renewed',
  {
    ...OF_CLUSTER,
    prepare: ({ editSecret }) =>
      editSecret({ 'ca.crt': null, fingerprints: fingerprintOf(authority.certificate) }),
  },
  {
    'with the printed fingerprint': (user, { editSecret }) =>
      editSecret({
        [user.reads(/add the fingerprint to the key `(\w+)`/)]: user.reads(/fingerprint ([\dA-F:]+)/),
      }),
  },
);

type Plan = (node: string, ...trust: readonly string[]) => ReturnType<typeof runCslb>;
type CommandWay = (user: Reader, site: SimulatedSite, plan: Plan, caFile: string) => ReturnType<Plan>;

/** Returns a situation in which `cslb plan` has the cluster's CA, and rejects the certificate. */
function rejectedByCslb(
  title: string,
  install: (site: SimulatedSite) => Promise<void>,
  ways: Readonly<Record<string, CommandWay>>,
) {
  return situation(title, ways, async (way, _, folder) => {
    const site = await openSite(proxmoxDocument('lab'));
    const env = { CSLB_TOKEN_ID: OPERATOR_TOKEN.id, CSLB_TOKEN_SECRET: OPERATOR_TOKEN.secret };
    const plan: Plan = (node, ...trust) => runCslb(['plan', '--proxmox-node', node, ...trust], { env });
    try {
      await install(site);
      const caFile = join(folder, 'ca.pem');
      writeFileSync(caFile, site.simulator().caCertificate);
      const refused = await plan(site.simulator().url, '--ca-file', caFile);
      expect(refused.code, refused.stderr).to.equal(2);
      const { code, stderr } = await way(readerOf(refused.stderr, site), site, plan, caFile);
      expect(code, stderr).to.equal(0);
    } finally {
      await site.close();
    }
  });
}

export const customCertificateOfCslb = rejectedByCslb(
  'cslb plan, after the node has got a certificate from a public CA,',
  installCustomCertificate,
  {
    "with the certificate's name and without --ca-file"(user, site, plan) {
      user.reads(
        /ACME or custom certificate: use a name from that certificate in --proxmox-node, and remove --ca-file/,
      );
      return asPublicCa(() => plan(byName(site)));
    },
    'with the printed pin in the place of --ca-file': (user, { simulator }, plan) =>
      plan(simulator().url, ...user.reads(/remove --ca-file and pin it.*: (--fingerprint \S+)/).split(' ')),
  },
);

export const expiredCertificateOfCslb = rejectedByCslb(
  "cslb plan, after the node's certificate has expired,",
  (site) => installOwnCertificate(site, true),
  {
    async 'once that is renewed'(user, site, plan, caFile) {
      await renew(user, site);
      return plan(site.simulator().url, '--ca-file', caFile);
    },
  },
);
