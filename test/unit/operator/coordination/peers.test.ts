import { expect } from 'chai';
import fc from 'fast-check';
import type { MigrationEntry } from '../../../../src/api/generated/balance-policy.ts';
import { createClusterDirectory } from '../../../../src/operator/coordination/cluster-directory.ts';
import { createClusterLocks } from '../../../../src/operator/coordination/cluster-locks.ts';
import { type Peer, peerKey, peersOf } from '../../../../src/operator/coordination/peers.ts';
import type { ClusterIdentity } from '../../../../src/proxmox/access/identity.ts';
import type { StoredPolicy } from '../../../../src/resources/kinds.ts';
import { clusterKeyOf } from '../../../../src/resources/kinds.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';
import { createFakeProxmoxCluster } from '../../../support/proxmox-cluster/fake-proxmox-cluster.ts';
import { createVirtualClock } from '../../../support/virtual-time/virtual-clock.ts';

const PROVEN = { identity: 'lab AA:BB', identityProven: true } as const;
const CLAIMED = { identity: 'lab AA:BB', identityProven: false } as const;

function policyIn(namespace: string, entry?: ClusterIdentity): StoredPolicy {
  const migration: MigrationEntry = {
    id: namespace,
    vmid: 100,
    type: 'qemu',
    name: 'web',
    source: 'pve1',
    target: 'pve2',
    state: 'Running',
    intentTime: '2026-01-01T00:00:00Z',
    ...(entry ?? PROVEN),
  };
  return {
    apiVersion: 'pve-cslb.io/v1alpha1',
    kind: 'BalancePolicy',
    metadata: { name: 'lab', namespace, uid: namespace, resourceVersion: '1' },
    spec: policySpec(),
    status: { migrations: entry ? [migration] : [] },
  };
}

interface Claim {
  readonly uid: string;
  readonly isOlder: boolean;
  readonly isMigrating: boolean;
  readonly mayBegin: boolean;
}

function peer({ uid, isOlder, isMigrating, mayBegin }: Claim): Peer {
  const policy = policyIn('lab', isMigrating ? PROVEN : undefined);
  const creationTimestamp = isOlder ? '2025-01-01T00:00:00Z' : '2026-01-01T00:00:00Z';
  return {
    ...policy,
    metadata: { ...policy.metadata, name: uid, uid, creationTimestamp },
    spec: { ...policy.spec, mode: mayBegin ? 'Automatic' : 'DryRun' },
  };
}

function claim(uid: string, traits: Partial<Claim> = {}): Claim {
  return { uid, isOlder: false, isMigrating: false, mayBegin: true, ...traits };
}

describe('the lock of a physical cluster', () => {
  /** Returns the lock's holder after the first claimant tries to acquire it. */
  function holderOf([own, ...others]: readonly Claim[]): string | undefined {
    const holder = own && createClusterLocks().acquire(PROVEN, peer(own), others.map(peer), 0);
    return (others.find((other) => peerKey(peer(other)) === holder?.by) ?? own)?.uid;
  }

  const cases: readonly (readonly [string, readonly Claim[], string])[] = [
    ['the only policy', [claim('a')], 'a'],
    ['the older of two policies', [claim('a'), claim('b', { isOlder: true })], 'b'],
    ['the policy with the lower UID if both are equally old', [claim('b'), claim('a')], 'a'],
    [
      'a policy with running migrations rather than an older policy',
      [claim('a', { isMigrating: true }), claim('b', { isOlder: true })],
      'a',
    ],
    [
      'a policy with running migrations even if that policy is now a dry run',
      [claim('b', { isOlder: true }), claim('a', { isMigrating: true, mayBegin: false })],
      'a',
    ],
    [
      'the older of two policies with running migrations',
      [claim('a', { isMigrating: true }), claim('b', { isOlder: true, isMigrating: true })],
      'b',
    ],
    ['an Automatic policy rather than a dry run', [claim('b'), claim('a', { mayBegin: false })], 'b'],
    ['a dry run if no other policy exists', [claim('b', { mayBegin: false })], 'b'],
  ];
  for (const [name, claims, expected] of cases) {
    it(`goes to ${name}`, () => {
      expect(holderOf(claims)).to.equal(expected);
    });
  }

  it('has the same holder whichever policy asks', () => {
    const anyClaim = fc.record({
      uid: fc.uuid(),
      isOlder: fc.boolean(),
      isMigrating: fc.boolean(),
      mayBegin: fc.constant(true),
    });
    const anyClaims = fc.uniqueArray(anyClaim, { selector: ({ uid }) => uid, minLength: 1 });
    fc.assert(
      fc.property(anyClaims, (claims) => {
        const answers = claims.map((own) => holderOf([own, ...claims.filter((other) => other !== own)]));
        expect(new Set(answers)).to.have.lengthOf(1);
      }),
    );
  });
});

/** Whether `lab/lab`, on a cluster of this identity, takes the other one into account. */
function seesPeer(own: ClusterIdentity, other: StoredPolicy, probed?: ClusterIdentity): boolean {
  const directory = createClusterDirectory();
  const proxmox = createFakeProxmoxCluster(createVirtualClock(), ['pve1']);
  if (probed)
    directory.set(clusterKeyOf(other), {
      kind: 'Ready',
      uid: 'uid',
      generation: 1,
      proxmox,
      offlineNodes: [],
      ...probed,
    });
  const source = { cluster: () => undefined, policies: () => [other], maintenances: () => [], directory };
  const { all, entries } = peersOf(policyIn('lab'), own, source);
  expect(entries).to.have.lengthOf(all.length === 0 ? 0 : (other.status?.migrations?.length ?? 0));
  return all.length > 0;
}

describe('the policies of one physical cluster', () => {
  it("are peers within a namespace even if the cluster's identity is unproven", () => {
    expect(seesPeer(CLAIMED, policyIn('lab', CLAIMED))).to.equal(false);
    const twin = policyIn('lab', CLAIMED);
    const other = { ...twin, metadata: { ...twin.metadata, name: 'twin' } };
    expect(seesPeer(CLAIMED, other)).to.equal(true);
    expect(seesPeer(PROVEN, other, CLAIMED)).to.equal(true);
  });

  it('are peers by a confirmed or keyless identity only within a namespace', () => {
    const former = { identity: 'lab/key:aa', identityProven: true };
    const keyless = { identity: 'lab/AA:BB', identityProven: true };
    const own = { identity: 'lab/key:bb', identityProven: true, formerIdentities: [former.identity] };
    for (const entry of [former, keyless]) {
      const neighbour = policyIn('lab', entry);
      expect(seesPeer(own, { ...neighbour, metadata: { ...neighbour.metadata, name: 'other' } })).to.equal(
        true,
      );
      expect(seesPeer(own, policyIn('tenant', entry))).to.equal(false);
    }
  });

  it('are peers across namespaces only if both PveClusters have proven the identity', () => {
    for (const [own, other, expected] of [
      [PROVEN, PROVEN, true],
      [PROVEN, CLAIMED, false],
      [CLAIMED, PROVEN, false],
      [CLAIMED, CLAIMED, false],
    ] as const) {
      expect(seesPeer(own, policyIn('tenant'), other)).to.equal(expected);
      expect(seesPeer(own, policyIn('tenant', other))).to.equal(expected);
    }
  });

  it("are found without reading the names of other clusters' policies", () => {
    const other = policyIn('tenant');
    let nameReads = 0;
    const metadata = {
      ...other.metadata,
      get name() {
        nameReads += 1;
        return 'lab';
      },
    };

    expect(seesPeer(PROVEN, { ...other, metadata }, { ...PROVEN, identity: 'other' })).to.equal(false);
    expect(nameReads).to.equal(0);
  });

  it('keep their lock during a run although an unrelated policy claims the same identity', () => {
    const holds = createClusterLocks();
    const youngPolicy = policyIn('young');
    const metadata = { ...youngPolicy.metadata, creationTimestamp: '2026-01-01T00:00:00Z' };
    const young = { ...youngPolicy, metadata };
    const old = policyIn('old');
    expect(holds.acquire(PROVEN, young, [], 0)).to.equal(undefined);
    expect(holds.acquire(PROVEN, policyIn('tenant'), [], 0)).to.equal(undefined);
    expect(holds.acquire(PROVEN, old, [young], 0)?.by).to.equal("BalancePolicy 'young/lab'");
    holds.release(peerKey(young));
    expect(holds.acquire(PROVEN, old, [young], 0)).to.equal(undefined);
  });
});
