// @extended: It is slow.
import { expect } from 'chai';
import { systemUuid } from '../../../simulator/endpoints/guests/guest-config.ts';
import { createRandom } from '../../../src/lib/random.ts';
import { blockingPlanner } from '../../../src/plan-worker/planner.ts';
import type { StoredCluster } from '../../../src/resources/kinds.ts';
import { apiError, createFakeApiClient } from '../../support/kubernetes/fake-api-client.ts';
import { ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { addKubernetesNode } from '../../support/policies/kubernetes-nodes.ts';
import { policySpec } from '../../support/policies/policy-spec.ts';
import {
  putSiteObjects,
  type SiteOperator,
  startSiteOperator,
} from '../../support/soak/sites/site-operator.ts';
import { startSocketlessCluster } from '../../support/soak/sites/socketless-cluster.ts';
import { NAMESPACE } from '../../support/soak/soak-objects.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

const MINUTE_MS = 60_000;
const MEMBERS = [901, 902, 903];
const K3S = 'node-role.kubernetes.io/control-plane';
const CLUSTER = ordinaryCluster([
  ...MEMBERS.map((vmid, at) => vm(vmid, `pve${at + 1}`, 8)),
  ...[1, 1, 1, 1, 2, 3].map((host, at) => vm(904 + at, `pve${host}`, 14)),
]);

describe('an operator whose control-plane Nodes are guests', () => {
  let operator: SiteOperator;
  afterEach(() => {
    operator.kill();
    expect(operator.errors).to.deep.equal([]);
  });

  async function balance(label: string, namespaces: readonly string[], api = createFakeApiClient()) {
    const clock = createVirtualClock(Date.UTC(2026, 0, 5));
    const proxmox = await startSocketlessCluster(CLUSTER, clock);
    await clock.advance(120 * MINUTE_MS);
    putSiteObjects(api, proxmox, policySpec({ mode: 'Automatic' }), clock.now());
    for (const vmid of MEMBERS)
      addKubernetesNode(api, `cp-${vmid}`, vmid, {
        labels: { [label]: 'true' },
        systemUuid: systemUuid(vmid),
      });
    operator = startSiteOperator(api, proxmox, clock, createRandom(1), blockingPlanner, namespaces);
    await clock.advance(20 * MINUTE_MS);
    const moved = proxmox.cluster.tasks.all().flatMap(({ migration }) => migration?.vmid ?? []);
    expect(moved).to.not.be.empty;
    return {
      clock,
      movedMembers: moved.filter((vmid) => MEMBERS.includes(vmid)),
      found: () => api.all<StoredCluster>('PveCluster')[0]?.status?.kubernetes,
    };
  }

  const warnings = () => operator.warnings.filter((message) => message.includes('control-plane VMs'));

  function forbiddingNodes() {
    const api = createFakeApiClient();
    api.failKind('list', 'Node', apiError(403));
    return api;
  }

  it('keeps the members of MicroK8s apart', async () => {
    const { movedMembers } = await balance('node.kubernetes.io/microk8s-controlplane', []);
    expect(movedMembers).to.deep.equal([]);
  });

  it('keeps the Nodes apart if it watches one namespace and may list Nodes', async () => {
    expect((await balance(K3S, [NAMESPACE])).movedMembers).to.deep.equal([]);
    expect(warnings()).to.deep.equal([]);
  });

  it('keeps the Nodes apart if the review of its permission fails', async () => {
    const api = Object.assign(createFakeApiClient(), { may: () => Promise.reject(apiError(503)) });
    expect((await balance(K3S, [NAMESPACE], api)).movedMembers).to.deep.equal([]);
  });

  it('balances one namespace without the permission, warns once, and notices a later grant', async () => {
    const api = forbiddingNodes();
    const { clock, found } = await balance(K3S, [NAMESPACE], api);
    expect(warnings()).to.have.lengthOf(1);
    expect(api.calls.filter(({ kind }) => kind.kind === 'Node')).to.deep.equal([]);
    expect(found()).to.equal(undefined);
    api.failKind('list', 'Node', undefined);
    await clock.advance(4 * MINUTE_MS);
    expect(found()?.nodes?.map(({ vmid }) => vmid)).to.deep.equal(MEMBERS);
  });

  it('balances all namespaces without the permission, and warns once', async () => {
    await balance(K3S, [], forbiddingNodes());
    expect(warnings()).to.have.lengthOf(1);
  });
});
