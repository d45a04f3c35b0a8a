// @extended: It is slow.
import { expect } from 'chai';
import { apiError } from '../../../support/kubernetes/fake-api-client.ts';
import { OWN_POD } from '../../../support/policies/discover-nodes.ts';
import {
  addBoundGuest,
  addKubernetesNode,
  addPod,
  type NodeTraits,
  podNames,
} from '../../../support/policies/kubernetes-nodes.ts';
import { rebooted } from '../../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../support/policies/policy-world.ts';
import {
  expectUntouched,
  finish,
  MINUTE,
  messageOf,
  runUntil,
  worldWithGuest,
  worldWithWorker,
} from '../../../support/policies/worker-reboot.ts';

const CP = 'control-plane';

/** @param members The host and the roles of the guests from 900 on. */
function worldWith(members: readonly (readonly [string, ...string[]])[]): PolicyWorld {
  const world = worldWithGuest();
  for (const [at, [host, ...roles]] of members.entries()) {
    addBoundGuest(world, 900 + at, host);
    addKubernetesNode(world.api, `server-${at}`, 900 + at, { roles });
  }
  return world;
}

const controlPlanesOn = (...hosts: readonly string[]) => worldWith(hosts.map((host) => [host, CP]));

describe('the reboot of a host with control-plane Nodes', () => {
  it('completes if it takes down one of three etcd members, or two of five', async () => {
    await finish(controlPlanesOn('pve3', 'pve4', 'pve4'));
    await finish(controlPlanesOn('pve3', 'pve3', 'pve1', 'pve2', 'pve4'));
  });

  it('does not start if it would take down two of three etcd members, or one of two', async () => {
    const world = controlPlanesOn('pve3', 'pve3', 'pve4');
    await expectUntouched(world, 'Without server-0, server-1, this Kubernetes cluster would have 1 of its 3');
    expect(messageOf(world, 'Stalled')).to.include('run more etcd members on other hosts');
    await expectUntouched(controlPlanesOn('pve3', 'pve4'), '1 of its 2 etcd members and needs 2');
  });

  it('does not start if it would take down two of three members of MicroK8s, whose workers do not count', async () => {
    const world = worldWithGuest();
    for (const [at, host] of ['pve3', 'pve3', 'pve4', 'pve1', 'pve2'].entries()) {
      const role = at < 3 ? 'microk8s-controlplane' : 'microk8s-worker';
      addBoundGuest(world, 900 + at, host);
      addKubernetesNode(world.api, `server-${at}`, 900 + at, {
        labels: { [`node.kubernetes.io/${role}`]: role },
      });
    }
    await expectUntouched(world, 'Without server-0, server-1, this Kubernetes cluster would have 1 of its 3');
  });

  it("counts etcd members and API servers separately, by the Nodes' roles", async () => {
    await expectUntouched(
      worldWith([
        ['pve3', 'etcd'],
        ['pve1', CP],
        ['pve4', CP],
      ]),
      '0 of its 1 etcd members',
    );
    await expectUntouched(
      worldWith([
        ['pve3', CP, 'etcd'],
        ['pve1', 'etcd'],
        ['pve4', 'etcd'],
      ]),
      '0 of its 1 API servers',
    );
    await finish(
      worldWith([
        ['pve3', CP],
        ['pve4', CP, 'etcd'],
      ]),
    );
  });

  it('does not count a Node that still looks Ready although its guest has stopped', async () => {
    const world = controlPlanesOn('pve3', 'pve1', 'pve4');
    world.proxmox.addGuest(901, 'pve1', { status: 'stopped' });
    await expectUntouched(world, 'server-1 is the guest 901, which is not running');
    expect(messageOf(world, 'Stalled')).to.equal(undefined);
  });

  it('is not requested if another control-plane Node fails after the last eviction', async () => {
    const world = controlPlanesOn('pve3', 'pve1', 'pve4');
    const { applyStatus } = world.api;
    world.api.applyStatus = (kind, object, ...rest) => {
      if ('reboot' in object.status)
        addKubernetesNode(world.api, 'server-1', 901, { roles: [CP], isReady: false });
      return applyStatus(kind, object, ...rest);
    };
    world.restart();
    await world.run(10 * MINUTE);
    expect(rebooted(world)).to.deep.equal([]);
    expect(messageOf(world)).to.include('server-1 is not Ready');
  });

  for (const kind of ['Node', 'Machine', 'Pod', 'VolumeAttachment']) {
    it(`waits while the operator cannot list objects of the kind ${kind}`, async () => {
      const world = controlPlanesOn('pve3', 'pve1', 'pve4');
      world.api.failKind('list', kind, apiError(500));
      await expectUntouched(
        world,
        `could not list ${kind.toLowerCase()}s in its Kubernetes cluster (HTTP 500)`,
      );
      world.api.failKind('list', kind, undefined);
      await finish(world);
    });
  }
});

describe("the reboot of the host with the operator's own pod", () => {
  const requesting = (memory: string) => ({ containers: [{ resources: { requests: { memory } } }] });
  const TAINTED = { spec: { taints: [{ key: 'dedicated', effect: 'NoSchedule' }] } };
  const needing = (operator: string) => {
    const nodeSelectorTerms = [{ matchExpressions: [{ key: 'zone', operator, values: ['a'] }] }];
    return {
      affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
    };
  };

  function begin(other: NodeTraits, spec: object = {}, host = 'pve4'): PolicyWorld {
    const world = worldWithWorker();
    addPod(world.api, OWN_POD.name, 'worker-1', { ...OWN_POD, spec });
    addBoundGuest(world, 901, host);
    addKubernetesNode(world.api, 'worker-2', 901, other);
    addPod(world.api, 'large', 'worker-2', { spec: requesting('900Mi') });
    return world;
  }

  const obstacles: readonly (readonly [string, NodeTraits, object])[] = [
    ['has the taint dedicated', TAINTED, {}],
    ['is cordoned', { spec: { unschedulable: true } }, {}],
    ['is not Ready', { isReady: false }, {}],
    ['does not match its nodeSelector', {}, { nodeSelector: { zone: 'a' } }],
    ['does not match its node affinity', { labels: { zone: 'a' } }, needing('NotIn')],
    ['has no capacity left (memory)', { allocatable: { memory: '1Gi' } }, requesting('128Mi')],
  ];
  for (const [obstacle, node, pod] of obstacles) {
    it(`does not start if the only other Node ${obstacle}`, async () => {
      await expectUntouched(begin(node, pod), `can take its pod (worker-2 ${obstacle}`);
    });
  }

  it('does not start if the only other Node is on the same host', async () => {
    const world = begin({}, {}, 'pve3');
    await expectUntouched(
      world,
      'The operator runs on worker-1, and no other Kubernetes node can take its pod',
    );
    expect(messageOf(world, 'Stalled')).to.include('add a worker on another host');
  });

  it("evicts the operator's pod before any other pod", async () => {
    const world = begin(
      { ...TAINTED, labels: { zone: 'a' }, allocatable: { memory: '1Gi' } },
      { ...needing('In'), ...requesting('128M'), tolerations: [{ key: 'dedicated' }] },
    );
    await runUntil(world, () => !podNames(world.api).includes(OWN_POD.name));
    expect(podNames(world.api)).to.include('web');
    await finish(world);
  });

  it("stalls if the operator's pod returns to the Node despite the cordon", async () => {
    const spec = { tolerations: [{ operator: 'Exists' }] };
    const world = begin({}, spec);
    await runUntil(world, () => !podNames(world.api).includes(OWN_POD.name));
    addPod(world.api, OWN_POD.name, 'worker-1', { ...OWN_POD, spec, createdAt: MINUTE });
    await world.run(5 * MINUTE);
    expect(rebooted(world)).to.deep.equal([]);
    expect(messageOf(world, 'Stalled')).to.include('came back to worker-1');
  });

  describe('checks inter-pod constraints, and', () => {
    const term = { topologyKey: 'zone', labelSelector: {} };
    const required = (kind: string, more = {}) => ({
      affinity: { [kind]: { requiredDuringSchedulingIgnoredDuringExecution: [{ ...term, ...more }] } },
    });
    const spread = (more = {}) => ({
      topologySpreadConstraints: [{ ...term, maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule', ...more }],
    });
    const absent = { labelSelector: { matchLabels: { app: 'absent' } } };
    const cases: readonly (readonly [title: string, own: object, obstacle?: string, neighbour?: object])[] = [
      [
        'an anti-affinity to a pod on the other Node',
        required('podAntiAffinity'),
        'violates its pod anti-affinity',
      ],
      [
        'an anti-affinity that concerns another namespace',
        required('podAntiAffinity', { namespaces: ['other'] }),
      ],
      ['an affinity that the other Node satisfies', required('podAffinity')],
      ['an affinity that no pod satisfies', required('podAffinity', absent), 'violates its pod affinity'],
      ['a topology spread that counts the cordoned Node', spread(), 'violates its topology spread'],
      ['a topology spread that honours taints', spread({ nodeTaintsPolicy: 'Honor' })],
      ['a topology spread with ScheduleAnyway', spread({ whenUnsatisfiable: 'ScheduleAnyway' })],
      [
        'a neighbour on the other Node whose anti-affinity excludes it',
        {},
        'whose anti-affinity excludes it',
        required('podAntiAffinity'),
      ],
    ];
    for (const [title, own, obstacle, spec = {}] of cases) {
      it(`${obstacle ? 'waits' : 'completes'} if the operator's pod has ${title}`, async () => {
        const world = begin({ labels: { zone: 'b' } }, own);
        addKubernetesNode(world.api, 'worker-1', 900, { labels: { zone: 'a' } });
        addPod(world.api, 'neighbour', 'worker-2', { namespace: OWN_POD.namespace, spec });
        await (obstacle ? expectUntouched(world, obstacle) : finish(world));
      });
    }
  });
});

describe('the reboot of a host that runs a kubelet itself', () => {
  function addKubelet({ api }: PolicyWorld, host: number, isReady = true): void {
    addKubernetesNode(api, `pve${host}`, 990 + host, { roles: [CP], kernelVersion: '6.14.8-2-pve', isReady });
  }

  function worldWithKubelets(...hosts: readonly number[]): PolicyWorld {
    const world = createPolicyWorld(4, 1);
    world.evictsPodsFor = ['lab'];
    world.lookForNodes();
    world.maintain({ nodes: ['pve3'], onlyIf: 'Always' });
    for (const host of hosts) addKubelet(world, host);
    return world;
  }

  it('waits while another etcd member is down', async () => {
    const world = worldWithKubelets(2, 3);
    addKubelet(world, 1, false);
    await expectUntouched(world, '1 of its 3 etcd members and needs 2 (pve1 is not Ready)');
    addKubelet(world, 1);
    await finish(world);
  });

  it('waits while the Nodes have not been listed since the operator started', async () => {
    const world = worldWithKubelets(1, 2, 3);
    world.api.failKind('list', 'Node', apiError(503));
    await expectUntouched(world, 'HTTP 503');
    world.api.failKind('list', 'Node', undefined);
    await finish(world);
  });

  it('does not wait for Nodes that the operator may not list', async () => {
    const world = worldWithKubelets();
    world.api.failKind('list', 'Node', apiError(403));
    await finish(world);
  });

  it('completes for the only control-plane Node, and an Event says that etcd goes down', async () => {
    const world = worldWithKubelets(3);
    await finish(world);
    expect(world.events.map(({ message }) => message).join()).to.match(
      /without a drain.* 0 of its 1 etcd members/,
    );
  });
});
