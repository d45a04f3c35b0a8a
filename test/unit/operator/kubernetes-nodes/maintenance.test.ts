// @extended: It is slow.

import { expect } from 'chai';
import { apiError, forbiddenEviction } from '../../../support/kubernetes/fake-api-client.ts';
import { callsUpTo } from '../../../support/policies/killable-calls.ts';
import {
  addKubernetesNode,
  addPod,
  cordonedNodes,
  type NodeObject,
  podNames,
} from '../../../support/policies/kubernetes-nodes.ts';
import {
  expectNoHarm,
  isComplete,
  rebooted,
  stateOf,
} from '../../../support/policies/maintenance-assertions.ts';
import type { PolicyWorld } from '../../../support/policies/policy-world.ts';
import {
  expectUntouched,
  finish,
  MINUTE,
  messageOf,
  runUntil,
  worldWithWorker,
} from '../../../support/policies/worker-reboot.ts';
import { sampledKills } from '../../../support/properties/searches.ts';

const NO_PERMISSION = forbiddenEviction(
  'pods "web" is forbidden: User "operator" cannot create resource "pods/eviction" in API group ""',
);

const isCordoned = ({ api }: PolicyWorld) => cordonedNodes(api).length > 0;
const nodeOf = ({ api }: PolicyWorld) => api.read<NodeObject>('Node', '/worker-1') ?? expect.fail('no node');

function attach({ api }: PolicyWorld, name: string): void {
  const spec = { nodeName: 'worker-1', source: { persistentVolumeName: name } };
  api.put({
    apiVersion: 'storage.k8s.io/v1',
    kind: 'VolumeAttachment',
    metadata: { name, namespace: '' },
    spec,
  });
}

describe('a maintenance that shuts down a Kubernetes Node', () => {
  it('cordons the Node and evicts its pods before the reboot, and releases the Node afterwards', async () => {
    const world = worldWithWorker();
    addPod(world.api, 'elsewhere', 'worker-2');
    await runUntil(world, () => rebooted(world).length > 0);
    expect(podNames(world.api)).to.deep.equal(['logs', 'elsewhere']);
    expect(isCordoned(world)).to.equal(true);
    await finish(world);
    expect(nodeOf(world).metadata.annotations).to.deep.equal({});
    expectNoHarm(world);
  });

  for (const [error, text] of [
    [apiError(429), 'shop/web (a PodDisruptionBudget keeps it)'],
    [apiError(500), 'shop/web (HTTP 500: check whether more than one PodDisruptionBudget'],
    [
      forbiddenEviction(
        'pods "web" is forbidden: unable to create new content in namespace shop because it is being terminated',
      ),
      'shop/web (HTTP 403: its namespace is being deleted',
    ],
    [
      forbiddenEviction('poddisruptionbudget.policy "web" is forbidden: pdb disruptions allowed is negative'),
      'shop/web (HTTP 403: a PodDisruptionBudget keeps it)',
    ],
    [
      forbiddenEviction('admission webhook "guard.example" denied the request: not now'),
      'shop/web (HTTP 403: an admission webhook or policy keeps it)',
    ],
  ] as const) {
    it(`reports ${text.replace(/\)?$/, ')')}, evicts the other pods, and gives up after timeouts.drain`, async () => {
      const world = worldWithWorker();
      addPod(world.api, 'cache', 'worker-1');
      world.api.rejectedEvictions.set('shop/web', error);
      await world.run(10 * MINUTE);
      expect(messageOf(world)).to.include(text);
      expect(messageOf(world, 'Stalled')).to.equal(undefined);
      expect(world.events.filter(({ message }) => message.includes(text))).to.have.length(1);
      expect(podNames(world.api)).to.deep.equal(['web', 'logs']);
      await runUntil(world, () => stateOf(world, 'pve3') === 'Failed' && !isCordoned(world), 15);

      addPod(world.api, 'cache', 'worker-1');
      expect(await world.run(20 * MINUTE, () => isCordoned(world))).to.equal(false);
      expect(podNames(world.api)).to.include('cache');
      expect(messageOf(world, 'Stalled')).to.include(text);
      world.api.rejectedEvictions.clear();
      await finish(world);
    });
  }

  it('names the missing permission, and evicts nothing, if it may not cordon the Node', async () => {
    const world = worldWithWorker();
    world.api.failKind('patch', 'Node', apiError(403));
    await world.run(10 * MINUTE);
    expect(messageOf(world, 'Stalled')).to.include('may not patch nodes');
    await runUntil(world, () => stateOf(world, 'pve3') === 'Failed', 15);
    expect(podNames(world.api)).to.include('web');
  });

  it('stalls before the first migration or cordon if it may not evict pods in one namespace', async () => {
    const world = worldWithWorker();
    addPod(world.api, 'ledger', 'worker-1', { namespace: 'bank' });
    world.api.rejectedEvictions.set('bank/ledger', NO_PERMISSION);
    await expectUntouched(world, 'may not create pods/eviction');
    expect(messageOf(world, 'Stalled')).to.include('may not create pods/eviction').and.include('bank/ledger');
    world.api.rejectedEvictions.clear();
    await finish(world);
  });

  it('does not start while the check of its permission to evict gets no response', async () => {
    const world = worldWithWorker();
    world.api.failKind('evict', 'Pod', apiError(undefined));
    await expectUntouched(world, 'could not create pods/eviction');
    expect(messageOf(world, 'Stalled')).to.equal(undefined);
  });

  it('stalls if it loses the permission to evict pods after the cordon', async () => {
    const world = worldWithWorker();
    world.api.protectedPods.add('shop/web');
    await runUntil(world, () => isCordoned(world));
    world.api.failKind('evict', 'Pod', NO_PERMISSION);
    await world.run(MINUTE);
    expect(messageOf(world, 'Stalled')).to.include('may not create pods/eviction');
  });

  it('stalls until a user deletes a pod that has no controller', async () => {
    const world = worldWithWorker();
    addPod(world.api, 'by-hand', 'worker-1', { owner: null });
    await expectUntouched(world, 'or delete them for good: shop/by-hand');
    expect(messageOf(world, 'Stalled')).to.include('`kubectl delete pod --namespace shop by-hand`');
  });

  it('evicts a pod that tolerates the cordon only once, even across restarts', async () => {
    const world = worldWithWorker();
    const spec = { tolerations: [{ operator: 'Exists' }] };
    let created = 0;
    await runUntil(world, () => {
      if (!podNames(world.api).includes('network')) {
        created += 1;
        // The API server's clock is far behind the operator's.
        addPod(world.api, 'network', 'worker-1', { spec, createdAt: created * MINUTE });
        world.restart();
      }
      return rebooted(world).length > 0;
    });
    expect(created).to.equal(2);
  });

  it('cordons the Node again, with a warning, after a user has uncordoned it', async () => {
    const world = worldWithWorker();
    world.api.protectedPods.add('shop/web');
    await runUntil(world, () => isCordoned(world));
    world.api.put({ ...nodeOf(world), spec: {} });
    addPod(world.api, 'newcomer', 'worker-1', { createdAt: world.clock.now() });
    await runUntil(world, () => isCordoned(world), 1);
    expect(podNames(world.api)).to.not.include('newcomer');
    const warning = world.events.find(({ type }) => type === 'Warning');
    expect(warning?.message)
      .to.include('worker-1 was uncordoned during its drain')
      .and.include('nmaint kernel pve-cslb.io/stopped=');
  });

  it("waits until the volumes of evicted pods are detached, but not for a DaemonSet's volumes", async () => {
    const world = worldWithWorker();
    const volumes = [{ name: 'logs', persistentVolumeClaim: { claimName: 'logs' } }];
    addPod(world.api, 'logs', 'worker-1', { owner: 'DaemonSet', spec: { volumes } });
    const metadata = { namespace: 'shop', name: 'logs' };
    world.api.put({
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata,
      spec: { volumeName: 'pv-logs' },
    });
    attach(world, 'pv-logs');
    attach(world, 'pv-web');
    await world.run(10 * MINUTE);
    expect(messageOf(world)).to.equal(
      'Volumes are being detached from worker-1: pv-web. The reboot waits for that.',
    );
    world.api.remove('VolumeAttachment', '/pv-web');
    await finish(world);
  });

  it('still shuts the guest down after its only local volume has left with an evicted pod', async () => {
    const world = worldWithWorker();
    await runUntil(world, () => !podNames(world.api).includes('web'));
    world.proxmox.withLocalDisks.delete(900);
    // Another guest makes the maintenance plan migrations again.
    world.proxmox.addGuest(350, 'pve3');
    await runUntil(world, () => rebooted(world).length > 0 || !isCordoned(world));
    expect(world.maintenance().status?.reboot?.guests).to.deep.equal([900]);
    await finish(world);
    expect(world.proxmox.guests.get(900)?.node).to.equal('pve3');
  });

  it('leaves a Node cordoned if a user had cordoned it before', async () => {
    const world = worldWithWorker();
    addKubernetesNode(world.api, 'worker-1', 900, { spec: { unschedulable: true } });
    await runUntil(world, () => isComplete(world));
    await world.run(5 * MINUTE);
    expect(isCordoned(world)).to.equal(true);
    expect(nodeOf(world).metadata.annotations).to.deep.equal({});
  });

  it('completes without harm if the operator is killed after any one of its calls @sampled', async () => {
    const whole = worldWithWorker();
    await runUntil(whole, () => stateOf(whole, 'pve3') === 'Drained');
    const first = whole.ioCalls;
    await finish(whole);
    for (const at of sampledKills(callsUpTo(whole.ioCalls).slice(first - 1), whole.ioWrites, 2)) {
      const world = worldWithWorker();
      world.crashAt({ at, when: 'After' });
      await finish(world);
      expectNoHarm(world);
    }
  });
});
