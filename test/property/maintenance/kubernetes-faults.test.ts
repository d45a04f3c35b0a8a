// @extended: It is slow.

import { expect } from 'chai';
import fc from 'fast-check';
import { apiError, type FakeApiClient } from '../../support/kubernetes/fake-api-client.ts';
import {
  addKubernetesNode,
  addMachine,
  addOtherCluster,
  addPod,
  cordonedNodes,
  podNames,
  runKubelets,
} from '../../support/policies/kubernetes-nodes.ts';
import { expectNoHarm, isComplete, stateOf } from '../../support/policies/maintenance-assertions.ts';
import { messageOf, runUntil, worldWithGuest } from '../../support/policies/worker-reboot.ts';
import { sampledRuns } from '../../support/properties/searches.ts';

/** The requests that `read-faults.test.ts` leaves out: writes, and those to another Kubernetes cluster. */
const REQUESTS = [
  'get Secret',
  'list Node',
  'list Machine',
  'list Pod',
  'list VolumeAttachment',
  'patch Node',
  'patch Machine',
  'evict Pod',
];
const CONTROL_PLANE = { roles: ['control-plane'] };

const faults = fc.record({
  status: fc.constantFrom(401, 409, 500, undefined),
  /** Whether the server has executed the request all the same. */
  takesEffect: fc.boolean(),
  /** The host's state from which requests fail, and how many fail. */
  from: fc.constantFrom('Drained', 'Settling'),
  count: fc.constantFrom(1, 3, Number.POSITIVE_INFINITY),
  /** Whether a second etcd member fails once the host is drained, which forbids the reboot. */
  losesMember: fc.constantFrom(false, false, true),
});
type Fault = typeof faults extends fc.Arbitrary<infer T> ? T : never;

function intercept(
  api: FakeApiClient,
  around: <T>(name: string, send: () => Promise<T>) => Promise<T>,
): void {
  const { get, list, patch, evict } = api;
  api.get = (kind, ...rest) => around(`get ${kind.kind}`, () => get(kind, ...rest));
  api.list = (kind, ...rest) => around(`list ${kind.kind}`, () => list(kind, ...rest));
  api.patch = (kind, ...rest) => around(`patch ${kind.kind}`, () => patch(kind, ...rest));
  api.evict = (...rest) => around('evict Pod', () => evict(...rest));
}

async function reboot(request: string, fault: Fault): Promise<void> {
  const world = worldWithGuest();
  const { client } = addOtherCluster(world);
  const annotations = addMachine(world.api, 'blue-0', 900);
  addKubernetesNode(client, 'blue-0', 900, { ...CONTROL_PLANE, annotations });
  for (const at of [1, 2]) addKubernetesNode(client, `blue-${at}`, 900 + at, CONTROL_PLANE);
  addPod(client, 'web', 'blue-0');
  const reached = new Set<string | undefined>();
  let left = fault.count;
  for (const api of [world.api, client])
    intercept(api, async (name, send) => {
      if (name !== request || !reached.has(fault.from) || left === 0) return await send();
      left -= 1;
      if (fault.takesEffect) await send();
      throw apiError(fault.status);
    });
  world.restart();
  const taken = () => [
    ...cordonedNodes(client),
    ...Object.keys(world.api.read('Machine', 'capi/blue-0')?.metadata.annotations ?? {}),
  ];
  const atReboot: (readonly string[])[] = [];
  world.proxmox.onCall = (call) => {
    if (call === 'rebootNode') atReboot.push([...taken(), ...podNames(client)]);
  };
  const canFinish = Number.isFinite(fault.count) && !fault.losesMember;
  await runUntil(world, () => {
    runKubelets(world);
    runKubelets(world, client);
    reached.add(stateOf(world, 'pve3'));
    if (fault.losesMember && reached.has('Drained'))
      addKubernetesNode(client, 'blue-1', 901, { ...CONTROL_PLANE, isReady: false });
    return isComplete(world) || (!canFinish && messageOf(world, 'Stalled') !== undefined);
  });
  expect(atReboot.length).to.be.at.most(fault.losesMember ? 0 : 1);
  for (const state of atReboot) expect(state).to.deep.equal(['blue-0', 'cluster.x-k8s.io/skip-remediation']);
  if (isComplete(world)) expect(taken()).to.deep.equal([]);
  expectNoHarm(world);
}

describe('when a host runs a control-plane Node of another Kubernetes cluster,', () => {
  for (const request of REQUESTS) {
    it(`failing '${request}' requests never let the host reboot with that Node undrained, or the maintenance complete with it cordoned @sampled`, () =>
      fc.assert(
        fc.asyncProperty(faults, (fault) => reboot(request, fault)),
        sampledRuns(3),
      ));
  }
});
