// @extended: It is slow.
import { expect } from 'chai';
import { createOperator } from '../../../../src/operator/controllers/operator.ts';
import { blockingPlanner } from '../../../../src/plan-worker/planner.ts';
import {
  BALANCE_POLICIES,
  NODE_MAINTENANCES,
  type StoredCluster,
  type StoredPolicy,
} from '../../../../src/resources/kinds.ts';
import { createRecordingLogger } from '../../../support/commands/recording-logger.ts';
import {
  apiError,
  createFakeApiClient,
  type FakeApiClient,
} from '../../../support/kubernetes/fake-api-client.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';
import { credentialsSecret, storedCluster } from '../../../support/policies/stored-cluster.ts';
import {
  createFakeProxmoxCluster,
  type FakeProxmoxCluster,
} from '../../../support/proxmox-cluster/fake-proxmox-cluster.ts';
import { skewedCluster } from '../../../support/proxmox-cluster/skewed-cluster.ts';
import { noOtherCluster } from '../../../support/virtual-time/operator-run.ts';
import { createVirtualClock, type VirtualClock } from '../../../support/virtual-time/virtual-clock.ts';

const NODES = ['pve1', 'pve2', 'pve3', 'pve4', 'pve5', 'pve6'];
const SECRET = credentialsSecret('lab-pve', { tokenId: 'balancer@pve!operator', tokenSecret: 'secret' });

describe('a change to objects', () => {
  let clock: VirtualClock;
  let client: FakeApiClient;
  let proxmox: FakeProxmoxCluster;
  let stop: AbortController;
  let ended: Promise<void>;

  beforeEach(() => {
    clock = createVirtualClock();
    client = createFakeApiClient();
    proxmox = createFakeProxmoxCluster(clock, NODES);
    skewedCluster(proxmox);
    stop = new AbortController();
    const operator = createOperator({
      client,
      openProxmox: () => proxmox,
      openKubernetes: noOtherCluster,
      planner: blockingPlanner,
      instance: 'test',
      namespaces: [],
      clock,
      random: () => 0.5,
      logger: createRecordingLogger(),
      signal: stop.signal,
      graceSignal: new AbortController().signal,
    });
    ended = operator.run();
  });

  afterEach(async () => {
    stop.abort(new Error('the test is over'));
    await clock.advance(10_000);
    await ended;
  });

  function putCluster(spec: Partial<StoredCluster['spec']> = {}, generation = 1): void {
    const cluster = storedCluster(spec);
    const known = client.read<StoredCluster>('PveCluster', 'default/lab');
    client.put({
      ...cluster,
      metadata: { ...cluster.metadata, generation },
      ...(known?.status && { status: known.status }),
    });
  }

  function putPolicy(spec: object, traits: object = {}): void {
    const known = client.read<StoredPolicy>('BalancePolicy', 'default/lab');
    const generation = (known?.metadata.generation ?? 0) + 1;
    client.put({
      apiVersion: 'pve-cslb.io/v1alpha1',
      kind: 'BalancePolicy',
      metadata: { namespace: 'default', name: 'lab', uid: 'uid-policy', generation, ...traits },
      spec: policySpec({ interval: '1h', mode: 'DryRun', ...spec }),
      ...(known?.status && { status: known.status }),
    });
  }

  function ready(kind: 'BalancePolicy' | 'PveCluster' = 'BalancePolicy'): string | undefined {
    const found = client.read<StoredPolicy>(kind, 'default/lab')?.status?.conditions?.[0];
    return found && `${found.status} ${found.reason}`;
  }

  const evaluations = () => proxmox.calls.filter((call) => call === 'readInventory').length;

  it('is noticed in whatever order a policy, its cluster and its Secret appear', async () => {
    putPolicy({});
    await clock.advance(1_000);
    expect(ready()).to.equal('False ClusterNotFound');
    putCluster();
    await clock.advance(1_000);
    expect(ready()).to.equal('False ClusterNotReady');
    expect(ready('PveCluster')).to.equal('False CredentialsNotFound');
    // The duration of the error makes no difference.
    await clock.advance(3_600_000);
    client.put(SECRET);
    await clock.advance(12_000);
    expect(ready('PveCluster')).to.equal('True Succeeded');
    expect(ready()).to.equal('True DryRun');
  });

  it('triggers a probe when a user asks for it', async () => {
    client.put(SECRET);
    putCluster({ probeInterval: '1h' });
    await clock.advance(1_000);
    proxmox.quorate = false;
    const cluster = client.read<StoredCluster>('PveCluster', 'default/lab') ?? expect.fail('there is none');
    const annotations = { 'pve-cslb.io/requested-at': 'now' };
    client.put({ ...cluster, metadata: { ...cluster.metadata, annotations } });
    await clock.advance(1_000);
    expect(ready('PveCluster')).to.equal('False NotQuorate');
    const { status } = client.read<StoredCluster>('PveCluster', 'default/lab') ?? {};
    expect(status?.lastHandledReconcileAt).to.equal('now');
  });

  describe('of a policy that is evaluated once an hour', () => {
    beforeEach(async () => {
      client.put(SECRET);
      putCluster();
      putPolicy({});
      await clock.advance(1_000);
      expect(ready()).to.equal('True DryRun');
      expect(evaluations()).to.equal(1);
    });

    it('triggers nothing when the operator itself wrote', async () => {
      const before = client.calls.length;
      await clock.advance(50_000);
      expect(evaluations()).to.equal(1);
      expect(client.calls.length - before).to.be.below(5);
    });

    const cases: readonly (readonly [string, () => void])[] = [
      ['its spec changes', () => putPolicy({ tolerance: '5%' })],
      [
        'a person asks for it',
        () => putPolicy({}, { generation: 1, annotations: { 'pve-cslb.io/requested-at': 'now' } }),
      ],
      [
        'its status is wiped',
        () => {
          const { status: _, ...rest } = client.read<StoredPolicy>('BalancePolicy', 'default/lab') ?? {};
          client.put(rest as StoredPolicy);
        },
      ],
      [
        'it is deleted and created anew',
        () => {
          client.remove('BalancePolicy', 'default/lab');
          putPolicy({}, { uid: 'uid-another' });
        },
      ],
    ];
    for (const [name, act] of cases) {
      it(`triggers an evaluation when ${name}`, async () => {
        act();
        await clock.advance(2_000);
        expect(evaluations()).to.equal(2);
      });

      it(`triggers one when ${name} while the watches are down`, async () => {
        client.endWatches(apiError(503));
        act();
        client.compact();
        await clock.advance(40_000);
        expect(evaluations()).to.equal(2);
      });
    }

    it('notifies the policy when its cluster stops being ready and is ready again', async () => {
      proxmox.quorate = false;
      await clock.advance(61_000);
      expect(ready()).to.equal('False ClusterNotReady');
      proxmox.quorate = true;
      await clock.advance(61_000);
      expect(ready()).to.equal('True DryRun');
    });

    it('notifies the policy when its cluster is deleted and recreated', async () => {
      client.remove('PveCluster', 'default/lab');
      await clock.advance(1_000);
      expect(ready()).to.equal('False ClusterNotFound');
      putCluster();
      await clock.advance(1_000);
      expect(ready()).to.equal('True DryRun');
    });

    it('probes a cluster whose spec has changed, and the policy continues with it', async () => {
      const probes = proxmox.calls.filter((call) => call === 'probe').length;
      putCluster({ requestTimeout: '10s' }, 2);
      await clock.advance(1_000);
      expect(proxmox.calls.filter((call) => call === 'probe').length).to.equal(probes + 1);
      putPolicy({ tolerance: '5%' });
      await clock.advance(1_000);
      expect(evaluations()).to.equal(2);
    });
  });

  describe('of a cluster that never responds', () => {
    const DAY_MS = 24 * 3_600_000;

    it('ends a probe after two minutes', async () => {
      client.put(SECRET);
      putCluster();
      proxmox.takes.set('probe', DAY_MS);
      await clock.advance(119_000);
      expect(ready('PveCluster')).to.equal('Unknown Progressing');
      await clock.advance(2_000);
      expect(ready('PveCluster')).to.equal('False Unreachable');
    });

    it('ends the evaluation of a policy after five minutes', async () => {
      client.put(SECRET);
      putCluster();
      proxmox.takes.set('readInventory', DAY_MS);
      putPolicy({});
      await clock.advance(299_000);
      expect(ready()).to.equal('Unknown Progressing');
      await clock.advance(2_000);
      expect(ready()).to.equal('False Unreachable');
    });

    for (const { apiVersion, kind } of [BALANCE_POLICIES, NODE_MAINTENANCES]) {
      it(`leaves a worker for each ${kind} of another cluster in the same namespace`, async () => {
        const put = (name: string, cluster: string) => {
          const metadata = { namespace: 'default', name };
          client.put({ apiVersion, kind, metadata, spec: { clusterRef: { name: cluster } } });
          client.hang('get');
        };
        for (let count = 1; count <= 8; count += 1) put(`silent-${count}`, 'silent');
        put('other', 'other');
        await clock.advance(1_000);
        const begun = client.calls.flatMap(({ call, key }) => (call === 'get' ? [key] : []));
        expect(begun).to.have.lengthOf(4).and.to.include('default/other');
      });
    }
  });

  it('lets a policy migrate until the cluster is balanced', async () => {
    client.put(SECRET);
    putCluster();
    putPolicy({ mode: 'Automatic', interval: '1m' });
    await clock.advance(15 * 60_000);
    expect(ready()).to.equal('True Balanced');
    expect(client.read<StoredPolicy>('BalancePolicy', 'default/lab')?.status?.totals).to.deep.equal({
      succeeded: 6,
      failed: 0,
    });
    expect(proxmox.requests).to.have.lengthOf(6);
  });
});
