// @extended: It is slow.
import { expect } from 'chai';
import { findCondition } from '../../../src/api/condition-updates.ts';
import type { ResourceKind } from '../../../src/kubernetes/client/resource-kind.ts';
import { BALANCE_POLICIES, NODE_MAINTENANCES, PVE_CLUSTERS } from '../../../src/resources/kinds.ts';
import { NAMESPACE, openAdviceWorld } from '../../support/advice/advice-world.ts';
import { kubernetesUser } from '../../support/advice/operator-situation.ts';
import { MAINTAINER_TOKEN } from '../../support/lab/balance-scenario.ts';
import { CREDENTIALS_TYPE } from '../../support/lab/lab-objects.ts';
import { MINUTE_MS } from '../../support/maintenance/host-world.ts';
import type { ProxmoxPart } from '../../support/scenarios/document.ts';
import { proxmoxDocument } from '../../support/scenarios/proxmox-document.ts';

describe('a cluster that was restored from the /etc/pve of another one', () => {
  let close: () => Promise<void>;
  afterEach(() => close());

  /** Connects the original as `lab` and its copy as `copy`, and follows the messages until the copy is ready. */
  async function separatedCopy(original: ProxmoxPart = {}) {
    const world = await openAdviceWorld(proxmoxDocument('lab', original));
    close = world.close;
    const copy = await world.addSimulator({
      scenario: proxmoxDocument('lab'),
      identity: world.simulator().identity,
    });
    function storeSecret(ca: string): void {
      const { id: tokenId, secret: tokenSecret } = MAINTAINER_TOKEN;
      const keys = Object.entries({ tokenId, tokenSecret, endpoints: copy.url, 'ca.crt': ca });
      const data = Object.fromEntries(keys.map(([key, text]) => [key, btoa(text)]));
      const metadata = { name: 'copy-pve', namespace: NAMESPACE };
      world.api.put({ apiVersion: 'v1', kind: 'Secret', metadata, ...{ type: CREDENTIALS_TYPE, data } });
    }
    const ready = (kind: ResourceKind, name: string) =>
      findCondition(world.read(kind, name)?.status?.conditions, 'Ready');
    const user = () =>
      kubernetesUser(ready(PVE_CLUSTERS, 'copy')?.message ?? '', world, [PVE_CLUSTERS, 'copy']);
    const hasReason = (kind: ResourceKind, name: string, reason: string, minutes = 5) =>
      world.pass(minutes * MINUTE_MS, () => ready(kind, name)?.reason === reason);

    await world.pass(2_000);
    storeSecret(copy.caCertificate);
    await world.addCluster('copy');
    const spec = { endpoints: [copy.url], credentialsSecretRef: { name: 'copy-pve' } };
    await world.patch(PVE_CLUSTERS, 'copy', { spec });
    world.startOperator();
    expect(await hasReason(PVE_CLUSTERS, 'copy', 'DuplicateCluster')).to.equal(true);
    user().reads(/same name and CA\. If one is a restored copy.* `pvecm ca rotate`.* delete 'copy'/);
    storeSecret(await copy.control.rotateCa());
    expect(await hasReason(PVE_CLUSTERS, 'copy', 'ClusterChanged')).to.equal(true);
    await user().runs('same-cluster');
    expect(await hasReason(PVE_CLUSTERS, 'copy', 'DuplicateCluster', 0.1)).to.equal(false);
    expect(ready(PVE_CLUSTERS, 'copy')).to.include({ status: 'True' });

    async function expectBalancedCopy(): Promise<void> {
      await world.addPolicy({ cluster: 'copy' }, 'copy');
      const hasMigrated = () => copy.cluster.tasks().some(({ source }) => source !== undefined);
      const policy = () => JSON.stringify(ready(BALANCE_POLICIES, 'copy'));
      expect(await world.pass(MINUTE_MS, hasMigrated), policy()).to.equal(true);
    }
    return { ...world, hasReason, expectBalancedCopy };
  }

  it('is balanced during a drain in the original, once it has a CA of its own', async () => {
    const world = await separatedCopy({ migrationBandwidth: '8Mi' });
    await world.addMaintenance({ action: 'Drain', nodes: ['pve1'] });
    const isMigrating = () => {
      const { status = {} } = world.read(NODE_MAINTENANCES, 'kernel') ?? {};
      return 'migrations' in status;
    };
    expect(await world.pass(5 * MINUTE_MS, isMigrating)).to.equal(true);
    await world.expectBalancedCopy();
  });

  for (const isReachable of [true, false]) {
    it(`is balanced although a guest of the ${isReachable ? 'reachable' : 'unreachable'} original is harmed`, async () => {
      const world = await separatedCopy();
      world.simulator().control.addHarm({ when: 'arrival', effect: 'pause' });
      await world.addPolicy();
      expect(await world.hasReason(BALANCE_POLICIES, 'lab', 'GuestHarmed', 20)).to.equal(true);
      if (!isReachable) {
        await world.simulator().stop();
        expect(await world.hasReason(PVE_CLUSTERS, 'lab', 'Unreachable')).to.equal(true);
      }
      await world.expectBalancedCopy();
    });
  }
});
