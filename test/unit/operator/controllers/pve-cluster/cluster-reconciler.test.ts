import { expect } from 'chai';
import { REQUESTED_AT } from '../../../../../src/api/resource.ts';
import { type ErrorCode, OperatorError } from '../../../../../src/lib/errors.ts';
import { apiError } from '../../../../support/kubernetes/fake-api-client.ts';
import { createProbeWorld, KEY, TOKEN } from '../../../../support/policies/probe-world.ts';
import { credentialsSecret, storedCluster } from '../../../../support/policies/stored-cluster.ts';
import { type KStatus, kstatus } from '../../../../support/third-party/kstatus.ts';

describe('reconcileCluster', () => {
  it('reports a probe timeout', async () => {
    const world = createProbeWorld();
    const message = 'It took too long: look at the endpoints.';
    const late = new AbortController();
    world.proxmox.probe = async (signal) => {
      late.abort(new OperatorError('DeadlineExceeded', message));
      signal.throwIfAborted();
      return expect.fail('its signal is not aborted');
    };
    const result = await world.reconcile(KEY, late.signal);
    expect(result).to.include({ kind: 'Retry', failure: 'Failed' });
    expect(world.condition('Ready')).to.equal('False Unreachable');
    expect(world.stored().status?.conditions?.[0]?.message).to.equal(message);
  });

  it('keeps the connection of a deleted cluster until guests that a reboot shut down run again', async () => {
    const world = createProbeWorld();
    await world.reconcile();
    const closed: string[] = [];
    world.proxmox.close = async () => void closed.push(KEY);
    world.client.remove('PveCluster', KEY);
    world.isNeeded = true;
    expect(await world.reconcile()).to.include({ kind: 'RequeueAfter' });
    expect([world.directory.get(KEY)?.kind, closed]).to.deep.equal(['Ready', []]);
    world.isNeeded = false;
    expect(await world.reconcile()).to.deep.equal({ kind: 'Done' });
    expect([world.directory.get(KEY), closed]).to.deep.equal([undefined, [KEY]]);
  });

  it('describes the cluster, notifies the policies, and requeues', async () => {
    const world = createProbeWorld();
    const result = await world.reconcile();
    expect(result).to.deep.include({ kind: 'RequeueAfter', milliseconds: 60_000 });
    expect(world.stored().status).to.deep.include({
      observedGeneration: 1,
      identity: 'lab AA:BB',
      version: '9.1.2',
      nodes: { total: 3, online: 3 },
      guests: { total: 1, running: 1 },
      missingPrivileges: [],
    });
    expect(world.condition('Ready')).to.equal('True Succeeded');
    expect(kstatus(world.stored())).to.equal('Current');
    expect(world.told).to.have.lengthOf(1);
    expect(world.told[0]).to.deep.include({ kind: 'Ready', identity: 'lab AA:BB', generation: 1 });
    expect(world.events.map(({ reason }) => reason)).to.deep.equal(['Ready']);
  });

  it('writes and reports nothing when nothing but the time has changed', async () => {
    const world = createProbeWorld();
    await world.reconcile();
    const before = world.writes();
    for (let probe = 0; probe < 5; probe += 1) {
      await world.clock.advance(60_000);
      await world.reconcile();
    }
    expect(world.writes()).to.equal(before);
    expect(world.told).to.have.lengthOf(1);
    expect(world.events).to.have.lengthOf(1);
    expect(world.opened).to.have.lengthOf(1);
  });

  it('shows as in progress until the first probe ends', async () => {
    const world = createProbeWorld();
    world.proxmox.onCall = () => {
      expect(world.condition('Ready')).to.equal('Unknown Progressing');
      expect(kstatus(world.stored())).to.equal('InProgress');
    };
    await world.reconcile();
    expect(world.proxmox.calls).to.deep.equal(['probe']);
  });

  for (const [code, ready, reachable, authorized, reads] of [
    ['Unreachable', 'False Unreachable', 'False Unreachable', 'Unknown Unreachable', 'InProgress'],
    [
      'CertificateUntrusted',
      'False CertificateUntrusted',
      'False CertificateUntrusted',
      'Unknown CertificateUntrusted',
      'Failed',
    ],
    ['Unauthorized', 'False Unauthorized', 'True Reachable', 'False Unauthorized', 'Failed'],
    ['Forbidden', 'False Forbidden', 'True Reachable', 'False Forbidden', 'Failed'],
    [
      'UnexpectedAnswer',
      'False DataIncomplete',
      'Unknown DataIncomplete',
      'Unknown DataIncomplete',
      'InProgress',
    ],
  ] as readonly (readonly [ErrorCode, string, string, string, KStatus])[]) {
    it(`says ${ready} on ${code}, once, and recovers by itself`, async () => {
      const world = createProbeWorld();
      world.proxmox.fail('probe', code, 2);
      await world.reconcile();
      await world.reconcile();
      expect(world.condition('Ready')).to.equal(ready);
      expect(world.condition('Reachable')).to.equal(reachable);
      expect(world.condition('Authorized')).to.equal(authorized);
      expect(kstatus(world.stored())).to.equal(reads);
      expect(world.events.map(({ type }) => type)).to.deep.equal(['Warning']);
      expect(world.told.map((state) => state?.kind)).to.deep.equal(['NotReady']);
      await world.reconcile();
      expect(world.condition('Ready')).to.equal('True Succeeded');
      expect(world.condition('Stalled')).to.equal(undefined);
      expect(world.condition('Reconciling')).to.equal(undefined);
      expect(world.told.map((state) => state?.kind)).to.deep.equal(['NotReady', 'Ready']);
    });
  }

  it('explains what privileges are missing, and when there is no quorum', async () => {
    const world = createProbeWorld();
    world.proxmox.missingPrivileges = ['VM.Migrate on /vms'];
    world.proxmox.quorate = false;
    await world.reconcile();
    expect(world.condition('Ready')).to.equal('False Forbidden');
    expect(world.condition('Authorized')).to.equal('False Forbidden');
    expect(world.condition('Quorate')).to.equal('False NotQuorate');
    expect(kstatus(world.stored())).to.equal('Failed');
    expect(world.stored().status?.missingPrivileges).to.deep.equal(['VM.Migrate on /vms']);
    world.proxmox.missingPrivileges = [];
    await world.reconcile();
    expect(world.condition('Ready')).to.equal('False NotQuorate');
    expect(kstatus(world.stored())).to.equal('InProgress');
    world.proxmox.quorate = true;
    await world.reconcile();
    expect(world.condition('Ready')).to.equal('True Succeeded');
  });

  it('reports that a Secret is missing, and takes it up when it is there', async () => {
    const world = createProbeWorld();
    world.client.remove('Secret', 'default/lab-pve');
    await world.reconcile();
    expect(world.condition('Ready')).to.equal('False CredentialsNotFound');
    expect(kstatus(world.stored())).to.equal('InProgress');
    await world.clock.advance(60_000);
    await world.reconcile();
    expect(kstatus(world.stored())).to.equal('Failed');
    expect(world.proxmox.calls).to.deep.equal([]);
    world.client.put(credentialsSecret('lab-pve', TOKEN));
    await world.reconcile();
    expect(world.condition('Ready')).to.equal('True Succeeded');
  });

  it('reconnects when the Secret changes, and not otherwise', async () => {
    const world = createProbeWorld();
    await world.reconcile();
    world.client.put(credentialsSecret('lab-pve', { ...TOKEN, tokenSecret: 'new' }));
    await world.reconcile();
    await world.reconcile();
    expect(world.opened).to.have.lengthOf(2);
  });

  it('writes a wiped status again', async () => {
    const world = createProbeWorld();
    await world.reconcile();
    const { status, ...rest } = world.stored();
    world.client.put(rest);
    await world.reconcile();
    expect(world.stored().status).to.deep.include({ identity: status?.identity, version: '9.1.2' });
    expect(world.condition('Ready')).to.equal('True Succeeded');
  });

  it('keeps what it knew of a cluster that does not respond now, but shows no active endpoint', async () => {
    const world = createProbeWorld();
    await world.reconcile();
    expect(world.stored().status?.activeEndpoint).to.equal('https://pve1.example:8006');
    world.proxmox.fail('probe', 'Unauthorized');
    await world.reconcile();
    expect(world.stored().status?.activeEndpoint).to.equal('https://pve1.example:8006');
    world.proxmox.fail('probe', 'Unreachable');
    await world.reconcile();
    expect(world.stored().status).to.deep.include({ identity: 'lab AA:BB', version: '9.1.2' });
    expect(world.stored().status).not.to.have.property('activeEndpoint');
  });

  it('tries rejected credentials immediately when a user asks for it', async () => {
    const world = createProbeWorld();
    await world.reconcile();
    const { metadata, ...cluster } = world.stored();
    world.client.put({ ...cluster, metadata: { ...metadata, annotations: { [REQUESTED_AT]: 'now' } } });
    await world.reconcile();
    await world.reconcile();
    // A connection remembers the refusal for minutes.
    expect(world.opened).to.have.lengthOf(2);
  });

  it('leaves the status to the other writer when it was changed meanwhile', async () => {
    const world = createProbeWorld();
    await world.reconcile();
    world.proxmox.quorate = false;
    world.proxmox.onCall = () => {
      world.client.put({ ...world.stored(), metadata: { ...world.stored().metadata, generation: 2 } });
    };
    let error: unknown;
    await world.reconcile().catch((thrown: unknown) => {
      error = thrown;
    });
    expect(error).to.have.property('code', 'Conflict');
    expect(world.stored().status?.observedGeneration).to.equal(1);
  });

  it('does not mistake an API server outage for a missing Secret', async () => {
    const world = createProbeWorld();
    await world.reconcile();
    const before = world.writes();
    world.client.failNth('get', 2, apiError(undefined));
    let error: unknown;
    await world.reconcile().catch((thrown: unknown) => {
      error = thrown;
    });
    expect(error).to.have.property('code', 'ApiServerUnavailable');
    expect(world.writes()).to.equal(before);
    expect(world.told).to.have.lengthOf(1);
  });

  it('forgets a deleted or terminating cluster', async () => {
    const world = createProbeWorld();
    await world.reconcile();
    const known = world.stored();
    world.client.put({
      ...known,
      metadata: { ...known.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' },
    });
    expect(await world.reconcile()).to.deep.equal({ kind: 'Done' });
    expect(world.directory.get(KEY)).to.equal(undefined);
    expect(world.told).to.have.lengthOf(2);
    world.client.remove('PveCluster', KEY);
    expect(await world.reconcile()).to.deep.equal({ kind: 'Done' });
    expect(world.told).to.have.lengthOf(2);
  });

  it('uses the older of two duplicates until that one is terminating', async () => {
    const world = createProbeWorld();
    const older = storedCluster({});
    const metadata = {
      ...older.metadata,
      name: 'older',
      uid: 'uid-older',
      creationTimestamp: '2025-01-01T00:00:00Z',
    };
    world.client.put({ ...older, metadata });
    await world.reconcile('default/older');
    await world.reconcile();
    expect(world.condition('Ready', 'default/older')).to.equal('True Succeeded');
    expect(world.condition('Ready')).to.equal('False DuplicateCluster');
    expect(kstatus(world.stored())).to.equal('Failed');
    expect(world.told.at(-1)).to.deep.include({ kind: 'NotReady', reason: 'DuplicateCluster' });
    // The older PveCluster stays in use, regardless of the reconcile order.
    await world.reconcile('default/older');
    expect(world.condition('Ready', 'default/older')).to.equal('True Succeeded');
    const known = world.stored('default/older');
    world.client.put({
      ...known,
      metadata: { ...known.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' },
    });
    await world.reconcile();
    expect(world.condition('Ready')).to.equal('True Succeeded');
  });

  it('keeps its records if a single node has become a cluster', async () => {
    const world = createProbeWorld();
    const { probe } = world.proxmox;
    world.proxmox.identity = 'pve1/key:aa';
    await world.reconcile();
    const found = { identity: 'lab/key:aa', formerIdentities: ['pve1/key:aa'] };
    world.proxmox.probe = async (signal) => ({ ...(await probe(signal)), ...found });
    await world.reconcile();

    expect(world.condition('Ready')).to.equal('True Succeeded');
    expect(world.stored().status?.identity).to.equal('lab/key:aa');
  });

  for (const [situation, olderIdentity, ready] of [
    ['had the same identity', 'lab/AA:BB', 'False DuplicateCluster'],
    ['is another cluster of that name', 'lab/CC:DD', 'True Succeeded'],
  ] as const) {
    it(`is ${ready} after an upgrade, beside an older PveCluster that ${situation} and is not probed yet`, async () => {
      const world = createProbeWorld();
      const own = world.stored();
      const metadata = {
        ...own.metadata,
        name: 'older',
        uid: 'older',
        creationTimestamp: '2025-01-01T00:00:00Z',
      };
      world.client.put({ ...own, metadata, ...{ status: { identity: olderIdentity } } });
      world.client.put({ ...own, ...{ status: { identity: 'lab/AA:BB' } } });
      world.proxmox.identity = 'lab/key:aa';
      await world.reconcile();

      expect(world.condition('Ready')).to.equal(ready);
    });
  }

  describe('beside an older PveCluster of another namespace', () => {
    async function beside(change: (world: ReturnType<typeof createProbeWorld>) => void) {
      const world = createProbeWorld();
      const { metadata, ...older } = storedCluster({});
      const creationTimestamp = '2025-01-01T00:00:00Z';
      world.client.put({
        ...older,
        metadata: { ...metadata, namespace: 'tenant', uid: 'uid-older', creationTimestamp },
      });
      const secret = credentialsSecret('lab-pve', TOKEN);
      world.client.put({ ...secret, metadata: { ...secret.metadata, namespace: 'tenant' } });
      change(world);
      await world.reconcile('tenant/lab');
      world.proxmox.identityProven = true;
      world.proxmox.missingPrivileges = [];
      await world.reconcile();
      return world;
    }

    it('is a duplicate when both have proven to be the same cluster', async () => {
      const world = await beside(() => {});
      expect(world.condition('IdentityProven')).to.equal('True IdentityProven');
      expect(world.condition('Ready')).to.equal('False DuplicateCluster');
      // The conflict also ends if this PveCluster's own identity is unproven.
      world.proxmox.identityProven = false;
      await world.reconcile();
      expect(world.condition('Ready')).to.equal('True Succeeded');
    });

    it('is not a duplicate if the older one only claims to be that cluster', async () => {
      const world = await beside(({ proxmox }) => {
        proxmox.identityProven = false;
      });
      expect(world.condition('IdentityProven', 'tenant/lab')).to.equal('False IdentityUnproven');
      expect(world.condition('Ready')).to.equal('True Succeeded');
    });

    it("is not a duplicate if the older one's login is insufficient", async () => {
      const world = await beside(({ proxmox }) => {
        proxmox.missingPrivileges = ['VM.Migrate on /vms'];
      });
      expect(world.condition('Ready', 'tenant/lab')).to.equal('False Forbidden');
      expect(world.condition('Ready')).to.equal('True Succeeded');
    });
  });
});
