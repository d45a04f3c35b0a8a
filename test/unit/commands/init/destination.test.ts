import { expect } from 'chai';
import { createIdentity } from '../../../../simulator/access/certificates.ts';
import { isCreatedFor } from '../../../../src/commands/init/destination.ts';
import { keyOfAuthority, parsePem } from '../../../../src/proxmox/access/identity.ts';
import { createAuthority } from '../../../support/proxmox-api/certificate-authority.ts';

const newCa = async () => (await createIdentity('lab', [], Date.now())).authority.certificate;
const [OWN_CA, OTHER_CA] = [await newCa(), await newCa()];
const COMPANY_CA = (await createAuthority()).certificate;
const KEY = keyOfAuthority(parsePem(OWN_CA));
const HERE = { endpoints: ['https://b:8006', 'https://a:8006'] };
const ELSEWHERE = { endpoints: ['https://b:8006'] };
const CLUSTER = {
  name: 'lab',
  identity: `lab/${KEY}`,
  formerIdentities: [`pve1/${KEY}`],
  caFingerprint: 'B2:42',
  givenEndpoints: ['https://a:8006'],
};

describe("init's destination", () => {
  for (const [situation, recorded, known, isOwn] of [
    ['has no mark', undefined, { ca: OWN_CA }, false],
    ['records the identity', CLUSTER.identity, {}, true],
    ['records another key', 'lab/key:bb', {}, false],
    ['records another key, but stores the present CA', 'lab/key:bb', { ca: OWN_CA }, true],
    ['stores the present CA behind another', 'lab/key:bb', { ca: OTHER_CA + OWN_CA }, true],
    ['records another name, and stores the present CA', 'copy/key:bb', { ca: OWN_CA }, false],
    [
      'records another key, but has a confirmed PveCluster',
      'lab/key:bb',
      { identity: CLUSTER.identity },
      true,
    ],
    ["records a fingerprint, and stores a company's CA", 'lab/A1:31', { ca: COMPANY_CA }, true],
    ["records a fingerprint, and stores another cluster's CA", 'lab/A1:31', { ca: OTHER_CA }, false],
    [
      "records a fingerprint, and has another cluster's PveCluster",
      'lab/A1:31',
      { identity: 'lab/key:bb' },
      false,
    ],
    ["records a single node's fingerprint, and stores the present CA", 'pve1/A1:31', { ca: OWN_CA }, true],
    ['records another key, but stores the endpoint of the login', 'lab/key:bb', HERE, true],
    ['records another name, and stores the endpoint of the login', 'copy/key:bb', HERE, false],
    ['records the identity, and stores other endpoints', CLUSTER.identity, ELSEWHERE, true],
    ['records the present fingerprint, and stores other endpoints', 'lab/B2:42', ELSEWHERE, true],
    ['records another fingerprint, and stores the endpoint of the login', 'lab/A1:31', HERE, true],
    ['records another fingerprint, and stores other endpoints', 'lab/A1:31', ELSEWHERE, false],
  ] as const) {
    it(`is ${isOwn ? '' : 'not '}the cluster's if it ${situation}`, () => {
      expect(isCreatedFor(recorded, CLUSTER, known)).to.equal(isOwn);
    });
  }

  it('goes by the name if it records another fingerprint, and init has logged in without an endpoint', () => {
    expect(isCreatedFor('lab/A1:31', { ...CLUSTER, givenEndpoints: [] }, ELSEWHERE)).to.equal(true);
  });
});
