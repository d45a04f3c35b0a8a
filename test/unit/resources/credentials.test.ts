import { expect } from 'chai';
import { readConnection } from '../../../src/resources/credentials.ts';
import type { StoredCluster } from '../../../src/resources/kinds.ts';
import { createFakeApiClient } from '../../support/kubernetes/fake-api-client.ts';
import { credentialsSecret, storedCluster } from '../../support/policies/stored-cluster.ts';
import { operatorError } from '../../support/proxmox-api/proxmox-client.ts';

const TOKEN = { tokenId: 'balancer@pve!operator', tokenSecret: '6e4b7a52-0000-4c1d-9f3e-0123456789ab' };
const LOGIN = { username: 'balancer@pve', password: 'hunter2hunter2' };
const FINGERPRINT = Array.from({ length: 32 }, () => 'AB').join(':');
const signal = new AbortController().signal;

describe('the connection of a PveCluster', () => {
  function read(secret: Readonly<Record<string, string>>, spec: Partial<StoredCluster['spec']> = {}) {
    const client = createFakeApiClient();
    client.put(credentialsSecret('lab-pve', secret));
    return readConnection(client, storedCluster(spec), signal);
  }

  it('is made of a token', async () => {
    expect((await read(TOKEN)).credentials).to.deep.equal({
      kind: 'Token',
      id: TOKEN.tokenId,
      secret: TOKEN.tokenSecret,
    });
  });

  it('is made of a user and a password', async () => {
    expect((await read(LOGIN)).credentials).to.deep.equal({ kind: 'Password', ...LOGIN });
  });

  it('trims trailing line breaks, and keeps spaces in a password', async () => {
    expect(
      (await read({ tokenId: `${TOKEN.tokenId}\n`, tokenSecret: ` ${TOKEN.tokenSecret}\n` })).credentials,
    )
      .to.have.property('secret')
      .that.equals(TOKEN.tokenSecret);
    expect(
      (await read({ username: 'balancer@pve\n', password: ' two words \r\n' })).credentials,
    ).to.deep.equal({
      kind: 'Password',
      username: 'balancer@pve',
      password: ' two words ',
    });
  });

  it('strips env file quotes, except in a password', async () => {
    const quoted = { tokenId: `'${TOKEN.tokenId}'`, tokenSecret: `"${TOKEN.tokenSecret}"` };
    expect((await read(quoted)).credentials).to.deep.equal((await read(TOKEN)).credentials);
    expect((await read({ ...LOGIN, password: '"x"' })).credentials).to.have.property('password', '"x"');
  });

  const refused: readonly (readonly [string, Readonly<Record<string, string>>, readonly string[]])[] = [
    ['nothing', {}, ['lacks `tokenId` and `tokenSecret`', '`username`', '`password`']],
    ['a token without its secret', { tokenId: TOKEN.tokenId }, ['lacks `tokenSecret`']],
    ['a secret without its token', { tokenSecret: TOKEN.tokenSecret }, ['lacks `tokenId`']],
    ['an empty secret', { ...TOKEN, tokenSecret: '\n' }, ['lacks `tokenSecret`']],
    ['a user without a password', { username: LOGIN.username }, ['lacks `password`']],
    ['a password without a user', { password: LOGIN.password }, ['lacks `username`']],
    ['an empty password', { ...LOGIN, password: '' }, ['lacks `password`']],
    ['both', { ...TOKEN, ...LOGIN }, ['either', 'remove the other']],
    ['a token and half a login', { ...TOKEN, username: 'x@pve' }, ['either', 'remove the other']],
  ];
  for (const [what, secret, words] of refused) {
    it(`is rejected if the Secret holds ${what}, without showing any of it`, async () => {
      const error = await operatorError(read(secret));

      expect(error.code).to.equal('CredentialsInvalid');
      for (const word of ["Secret 'default/lab-pve'", ...words]) expect(error.message).to.contain(word);
      for (const secretText of [TOKEN.tokenSecret, LOGIN.password])
        expect(error.message).not.to.contain(secretText);
    });
  }

  for (const secret of [TOKEN, LOGIN]) {
    it(`goes nowhere but where the Secret with a ${Object.keys(secret)[1]} allows`, async () => {
      const bound = { ...secret, endpoints: 'https://pve1.example:8006\nhttps://pve2.example:8006/\n' };
      const allowed = ['https://pve1.example:8006', 'https://pve2.example:8006'];
      const strayed = ['https://pve1.example:8006', 'https://evil.example:8006'];

      expect((await read(bound, { endpoints: allowed })).endpoints).to.deep.equal(allowed);
      const error = await operatorError(read(bound, { endpoints: strayed }));
      expect(error.code).to.equal('CredentialsInvalid');
      expect(error.message).to.contain('https://evil.example:8006');
    });
  }

  it('accepts commas between the endpoints of a Secret', async () => {
    const endpoints = ['https://pve1.example:8006', 'https://pve2.example:8006'];
    expect((await read({ ...TOKEN, endpoints: endpoints.join() }, { endpoints })).endpoints).to.deep.equal(
      endpoints,
    );
  });

  it('names the key for the CA if the Secret has it under another one', async () => {
    const { settingNames } = await read({ ...TOKEN, 'pve-root-ca.pem': 'PEM' });
    expect(settingNames?.caCertificates).to.include("the key `ca.crt` of Secret 'default/lab-pve'");
  });

  it('takes over how certificates are verified', async () => {
    const pinned = await read(TOKEN, { tls: { fingerprints: [FINGERPRINT], insecureSkipVerify: false } });
    const unverified = await read(TOKEN, { tls: { insecureSkipVerify: true } });

    expect(pinned).to.deep.include({ fingerprints: [FINGERPRINT], insecureSkipVerify: false });
    expect(unverified).to.deep.include({ fingerprints: undefined, insecureSkipVerify: true });
  });

  describe('of a Secret that says which certificates to trust', () => {
    const OTHER = FINGERPRINT.replace('AB', 'CD');
    const PEM = '-----BEGIN CERTIFICATE-----\nowner\n-----END CERTIFICATE-----';

    for (const [key, value] of [
      ['ca.crt', PEM],
      ['fingerprints', FINGERPRINT],
    ] as const) {
      it(`is rejected with insecureSkipVerify, if it has the key ${key}`, async () => {
        const error = await operatorError(
          read({ ...TOKEN, [key]: value }, { tls: { insecureSkipVerify: true } }),
        );
        expect(error.code).to.equal('CredentialsInvalid');
        expect(error.message).to.contain(`\`${key}\``).and.to.contain('remove spec.tls.insecureSkipVerify');
      });

      it(`is rejected if the key ${key} is empty`, async () => {
        expect((await operatorError(read({ ...TOKEN, [key]: '\n' }))).code).to.equal('CredentialsInvalid');
      });
    }

    it("prefers the Secret's trust settings to the PveCluster's", async () => {
      const spec = {
        tls: {
          caRef: { kind: 'ConfigMap', name: 'evil', key: 'ca.crt' },
          fingerprints: [OTHER],
          insecureSkipVerify: false,
        },
      } satisfies Partial<StoredCluster['spec']>;
      const secret = { ...TOKEN, 'ca.crt': PEM, fingerprints: `${FINGERPRINT.toLowerCase()}\n` };
      const connection = await read(secret, spec);
      expect(connection).to.deep.include({ caCertificates: PEM, fingerprints: [FINGERPRINT] });
      expect(connection.settingNames?.caCertificates).to.equal(
        "the key `ca.crt` of Secret 'default/lab-pve'",
      );
    });

    it('trusts what the PveCluster says if it names only endpoints, and warns of that', async () => {
      const secret = { ...TOKEN, endpoints: 'https://pve1.example:8006' };
      const client = createFakeApiClient();
      client.put(credentialsSecret('lab-pve', secret));
      client.put({ ...storedCluster(), apiVersion: 'v1', kind: 'ConfigMap', data: { 'ca.crt': PEM } });
      const { name } = storedCluster().metadata;
      const cases: readonly (readonly [Partial<StoredCluster['spec']['tls']>, object, string | undefined])[] =
        [
          [{}, { caCertificates: undefined }, undefined],
          [{ caRef: { kind: 'ConfigMap', name, key: 'ca.crt' } }, { caCertificates: PEM }, '`ca.crt`'],
          [{ fingerprints: [OTHER] }, { fingerprints: [OTHER] }, '`fingerprints`'],
          [{ insecureSkipVerify: true }, { insecureSkipVerify: true }, 'remove spec.tls.insecureSkipVerify'],
        ];
      for (const [tls, trust, advice] of cases) {
        const spec = { tls: { insecureSkipVerify: false, ...tls } };
        const connection = await readConnection(client, storedCluster(spec), signal);
        expect(connection).to.deep.include(trust);
        if (advice === undefined) expect(connection.unbound).to.equal(undefined);
        else expect(connection.unbound).to.contain("Secret 'default/lab-pve'").and.to.contain(advice);
      }
    });

    it('may be restricted further by the PveCluster', async () => {
      const connection = await read(
        { ...TOKEN, 'ca.crt': PEM },
        { tls: { fingerprints: [OTHER], insecureSkipVerify: false } },
      );
      expect(connection).to.deep.include({ caCertificates: PEM, fingerprints: [OTHER] });
    });

    it('rejects invalid fingerprints', async () => {
      const error = await operatorError(read({ ...TOKEN, fingerprints: `${FINGERPRINT}\nAB:CD` }));
      expect(error.message).to.contain('`pvenode cert info`');
    });
  });
});
