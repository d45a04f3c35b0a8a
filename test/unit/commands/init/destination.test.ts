import { expect } from 'chai';
import { createIdentity } from '../../../../simulator/access/certificates.ts';
import {
  foreignDestination,
  isCreatedFor,
  lacksToken,
  PENDING_SECRET,
} from '../../../../src/commands/init/destination.ts';
import { keyOfAuthority, parsePem } from '../../../../src/proxmox/access/identity.ts';
import { createAuthority } from '../../../support/proxmox-api/certificate-authority.ts';

const newCa = async () => (await createIdentity('lab', [], Date.now())).authority.certificate;
const [OWN_CA, OTHER_CA] = [await newCa(), await newCa()];
const COMPANY_CA = (await createAuthority()).certificate;
const KEY = keyOfAuthority(parsePem(OWN_CA));
const fingerprinted = (name: string, pair: string) =>
  `${name}/${Array.from({ length: 32 }, () => pair).join(':')}`;
const PRESENT = fingerprinted('lab', 'B2');
const UNKNOWN = fingerprinted('lab', 'A1');
const HERE = { endpoints: ['https://b:8006', 'https://a:8006'] };
const ELSEWHERE = { endpoints: ['https://b:8006'] };
const CLUSTER = {
  name: 'lab',
  identity: `lab/${KEY}`,
  formerIdentities: [`pve1/${KEY}`, PRESENT],
  givenEndpoints: ['https://a:8006'],
};

describe("init's destination", () => {
  for (const [situation, recorded, known, isOwn] of [
    ['has no mark', undefined, { ca: OWN_CA }, false],
    ['records the identity', CLUSTER.identity, {}, true],
    ['records another name and an unknown fingerprint', fingerprinted('copy', 'A1'), {}, false],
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
    ["records a fingerprint, and stores a company's CA", UNKNOWN, { ca: COMPANY_CA }, true],
    ["records a fingerprint, and stores another cluster's CA", UNKNOWN, { ca: OTHER_CA }, false],
    [
      "records a fingerprint, and has another cluster's PveCluster",
      UNKNOWN,
      { identity: 'lab/key:bb' },
      false,
    ],
    [
      "records a single node's fingerprint, and stores the present CA",
      fingerprinted('pve1', 'A1'),
      { ca: OWN_CA },
      true,
    ],
    ['records another key, but stores the endpoint of the login', 'lab/key:bb', HERE, true],
    ['records another name, and stores the endpoint of the login', 'copy/key:bb', HERE, false],
    ['records the identity, and stores other endpoints', CLUSTER.identity, ELSEWHERE, true],
    ['records the present fingerprint, and stores other endpoints', PRESENT, ELSEWHERE, true],
    ['records another fingerprint, and stores the endpoint of the login', UNKNOWN, HERE, true],
    ['records another fingerprint, and stores other endpoints', UNKNOWN, ELSEWHERE, false],
  ] as const) {
    it(`is ${isOwn ? '' : 'not '}the cluster's if it ${situation}`, () => {
      expect(isCreatedFor(recorded, CLUSTER, known)).to.equal(isOwn);
    });
  }

  it('goes by the name if it records another fingerprint, and init has logged in without an endpoint', () => {
    expect(isCreatedFor(UNKNOWN, { ...CLUSTER, givenEndpoints: [] }, ELSEWHERE)).to.equal(true);
  });
});

describe("the refusal of init's destination", () => {
  const place = { name: 'config.yaml', elsewhere: 'choose another file' };
  for (const [situation, recorded, known, advice] of [
    ['has no mark', undefined, { ca: OTHER_CA }, /this cluster: choose another file\.$/],
    ['records another name', 'copy/key:bb', { ca: OTHER_CA }, /this cluster: choose another file\.$/],
    [
      'stores another CA',
      'lab/key:bb',
      { ca: OTHER_CA, caPlace: 'ca.pem' },
      /into ca\.pem, .* choose another/,
    ],
    [
      'has an unconfirmed PveCluster',
      'lab/key:bb',
      { identity: 'lab/key:bb' },
      /confirm that as the PveCluster/,
    ],
    ["stores a company's CA", 'lab/key:bb', { ca: COMPANY_CA, ...ELSEWHERE }, /one of the stored endpoints/],
  ] as const) {
    it(`names the way out if the destination ${situation}`, () => {
      expect(foreignDestination(place, recorded, CLUSTER, known).message).to.match(advice);
    });
  }
});

describe('a set-up of init', () => {
  it('is new until a run has stored the secret of its token', () => {
    const access = (tokenSecret: string) => ({
      tokenId: 'cslb@pve!init',
      tokenSecret,
      endpoints: [],
      ca: undefined,
    });
    expect([undefined, access(PENDING_SECRET), access('secret')].map(lacksToken)).to.deep.equal([
      true,
      true,
      false,
    ]);
  });
});
