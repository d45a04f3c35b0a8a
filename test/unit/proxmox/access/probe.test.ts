import { hash, X509Certificate } from 'node:crypto';
import { expect } from 'chai';
import { createIdentity } from '../../../../simulator/access/certificates.ts';
import { probedConditions } from '../../../../src/operator/controllers/pve-cluster/cluster-conditions.ts';
import {
  missingPrivileges,
  NEEDED_PRIVILEGES,
  seesAllGuests,
} from '../../../../src/proxmox/access/missing-privileges.ts';
import { probe } from '../../../../src/proxmox/access/probe.ts';
import { fakeReader, fixtureError, PROXMOX_TIME } from '../../../support/proxmox-api/fake-reader.ts';
import { operatorError } from '../../../support/proxmox-api/proxmox-client.ts';
import { fixtureData } from '../../../support/proxmox-api/proxmox-fixture.ts';

const signal = new AbortController().signal;
const { authority } = await createIdentity('lab', [], PROXMOX_TIME);
const { publicKey, fingerprint256 } = new X509Certificate(authority.certificate);
const KEY = `key:${hash('sha256', publicKey.export({ type: 'spki', format: 'der' })).slice(0, 32)}`;
const CERTIFICATES = '/nodes/localhost/certificates/info';

function answers(change: Record<string, unknown> = {}): Record<string, unknown> {
  return {
    '/version': fixtureData('9.1/GET_version'),
    '/access/permissions': fixtureData('9.1/GET_access_permissions'),
    '/cluster/status': fixtureData('9.1/GET_cluster_status'),
    '/cluster/resources': fixtureData('9.1/GET_cluster_resources'),
    [CERTIFICATES]: [
      { filename: 'pve-root-ca.pem', pem: authority.certificate },
      { filename: 'pve-ssl.pem' },
    ],
    ...change,
  };
}

function run(change: Record<string, unknown> = {}) {
  return probe(fakeReader(answers(change)), signal);
}

describe('probe', () => {
  it("reports the cluster's identity and health", async () => {
    const { loads, bootTimes, ...found } = await run();
    expect([...bootTimes.keys()]).to.deep.equal(['pve1', 'pve2', 'pve3']);
    expect([...loads.nodes.keys()]).to.deep.equal(['pve1', 'pve2', 'pve3']);
    expect(found).to.deep.equal({
      version: '9.1.2',
      identity: `lab/${KEY}`,
      formerIdentities: [
        ...['pve1', 'pve2', 'pve3'].map((name) => `${name}/${KEY}`),
        ...['lab', 'pve1', 'pve2', 'pve3'].map((name) => `${name}/${fingerprint256}`),
      ],
      identityProven: false,
      quorate: true,
      offlineNodes: [],
      nodes: { total: 3, online: 3 },
      guests: { total: 10, running: 7 },
      missingPrivileges: [],
      proxmoxTime: PROXMOX_TIME,
    });
  });

  it('makes the PveCluster name Pool.Allocate if a token can reboot nodes without it', async () => {
    async function namesIt(...more: readonly string[]) {
      const held = [...NEEDED_PRIVILEGES.map(({ privilege }) => privilege), ...more];
      const found = await run({
        '/access/permissions': { '/': Object.fromEntries(held.map((name) => [name, 1])) },
      });
      const conditions = probedConditions(found, undefined, { unverified: false, unbound: undefined });
      return JSON.stringify(conditions).includes('Pool.Allocate');
    }

    expect([
      await namesIt(),
      await namesIt('Sys.PowerMgmt'),
      await namesIt('Sys.PowerMgmt', 'Pool.Allocate'),
    ]).to.deep.equal([false, true, false]);
  });

  it('has the same result for any order of the nodes, so that it wakes no policy', async () => {
    const reversed = await run({ '/cluster/status': fixtureData('9.1/GET_cluster_status').toReversed() });

    expect(reversed).to.deep.equal(await run());
  });

  it('of a degraded cluster', async () => {
    const found = await run({ '/cluster/status': fixtureData('degraded-9.1/GET_cluster_status_no_quorum') });

    expect(found).to.deep.include({ quorate: false, nodes: { total: 3, online: 1 } });
  });

  it('of a standalone host is named after it', async () => {
    const found = await run({ '/cluster/status': fixtureData('9.1/GET_cluster_status_standalone') });

    expect(found).to.deep.include({ quorate: true, identity: `solo/${KEY}` });
  });

  for (const [situation, answer] of [
    ['the endpoint lacks the call for certificates', fixtureError('501_not_implemented')],
    ['the call for certificates is forbidden', fixtureError('403_permission_node')],
    ['the root CA is not listed', [{ filename: 'pve-ssl.pem' }]],
    ['the root CA is no certificate', [{ filename: 'pve-root-ca.pem', pem: 'abc' }]],
  ] as const) {
    it(`reports the name alone as an unproven identity if ${situation}`, async () => {
      expect(await run({ [CERTIFICATES]: answer })).to.include({ identity: 'lab', identityProven: false });
    });
  }

  it('does not mistake an unreachable cluster for another one', async () => {
    const error = await operatorError(run({ [CERTIFICATES]: fixtureError('595_node_unreachable_refused') }));

    expect(error.code).to.equal('NodeUnreachable');
  });

  it('names all missing privileges even if the token cannot read', async () => {
    const error = await operatorError(
      run({
        '/access/permissions': fixtureData('9.1/GET_access_permissions_none'),
        '/cluster/status': fixtureError('403_permission_node'),
      }),
    );

    expect(error.code).to.equal('Forbidden');
    expect(error.message).to.contain('Sys.Audit on /').and.to.contain('VM.Migrate on /vms');
  });

  it('of a wrong shape names the path', async () => {
    const error = await operatorError(run({ '/version': { version: 9 } }));

    expect(error.code).to.equal('UnexpectedAnswer');
    expect(error.message).to.contain('/version');
  });
});

describe('whether the credentials see all guests', () => {
  const cases = [
    ['on / and below', { '/': { 'VM.Audit': 1 }, '/vms': { 'VM.Audit': 1 } }, true],
    ['on /vms itself only', { '/vms': { 'VM.Audit': 0 } }, false],
    [
      'on a pool',
      { '/': { 'Sys.Audit': 1 }, '/pool/prod': { 'VM.Audit': 1 }, '/vms/101': { 'VM.Audit': 0 } },
      false,
    ],
    ['but for one guest', { '/vms': { 'VM.Audit': 1 }, '/vms/101': { 'Sys.Audit': 1 } }, false],
    ['nowhere', {}, false],
  ] as const;
  for (const [where, permissions, expected] of cases) {
    it(`with VM.Audit ${where}`, () => {
      expect(seesAllGuests(permissions)).to.equal(expected);
    });
  }
});

describe('missing privileges', () => {
  const all = {
    'Sys.Audit': 1,
    'VM.Audit': 1,
    'VM.Migrate': 1,
    'Datastore.Audit': 1,
    'Pool.Audit': 1,
  } as const;

  it('none with all of them on /', () => {
    expect(missingPrivileges({ '/': all })).to.deep.equal([]);
  });

  it('all without any', () => {
    expect(missingPrivileges({})).to.deep.equal([
      'Sys.Audit on /',
      'VM.Audit on /vms',
      'VM.Migrate on /vms',
      'Datastore.Audit on /storage',
      'Pool.Audit on /pool',
    ]);
  });

  it('what does not propagate from / reaches nothing below', () => {
    const here = {
      'Sys.Audit': 0,
      'VM.Audit': 0,
      'VM.Migrate': 1,
      'Datastore.Audit': 1,
      'Pool.Audit': 1,
    } as const;

    expect(missingPrivileges({ '/': here })).to.deep.equal(['Sys.Audit on /nodes', 'VM.Audit on /vms']);
  });

  it('a token may be for some guests or pools only', () => {
    const found = missingPrivileges({
      '/': { 'Sys.Audit': 1, 'Datastore.Audit': 1 },
      '/pool/prod': { 'VM.Audit': 1, 'VM.Migrate': 0, 'Pool.Audit': 1 },
    });

    expect(found).to.deep.equal([]);
  });

  it('a path that only looks alike does not count', () => {
    expect(
      missingPrivileges({ '/': { ...all, 'VM.Migrate': 0 }, '/vmsx': { 'VM.Migrate': 1 } }),
    ).to.deep.equal(['VM.Migrate on /vms']);
  });
});
