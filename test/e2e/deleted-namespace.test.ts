import { expect } from 'chai';
import { CONFIG_MAPS, NODE_MAINTENANCES, PVE_CLUSTERS, SECRETS } from '../../src/resources/kinds.ts';
import { OPERATOR_TOKEN } from '../support/lab/balance-scenario.ts';
import { type Lab, openLab } from '../support/lab/lab.ts';
import { authority, credentials, nodeMaintenance, pveCluster } from '../support/lab/lab-objects.ts';
import { rebootCluster } from '../support/maintenance/reboot-cluster.ts';
import { waitFor } from '../support/processes/wait-for.ts';

const GUEST = 900;
const NODES_RIGHT = 'list-nodes';

/**
 * Empties a namespace as kube-controller-manager does. The order is arbitrary, so the operator may lose its
 * permissions first.
 */
async function emptyNamespace({ controlPlane, kubectl }: Lab, namespace: string): Promise<void> {
  await controlPlane.kubectl(['delete', 'namespace', namespace, '--wait=false']);
  const kinds = 'rolebindings,roles,secrets,configmaps,pveclusters,nodemaintenances';
  await kubectl(['delete', kinds, '--all', '--wait=false', `--namespace=${namespace}`]);
}

describe('a namespace with a NodeMaintenance, when the operator has permissions in it only', () => {
  it('does not hang when it is deleted during a reboot, and the guests start again', async () => {
    const lab = await openLab('deleted', { tenants: 1, losesRights: true });
    try {
      const [namespace = ''] = lab.tenants;
      const account = `--serviceaccount=${lab.namespace}:operator`;
      await lab.kubectl(['create', 'clusterrole', NODES_RIGHT, '--verb=list', '--resource=nodes']);
      await lab.kubectl([
        'create',
        'clusterrolebinding',
        NODES_RIGHT,
        `--clusterrole=${NODES_RIGHT}`,
        account,
      ]);
      const bound = { vmid: GUEST, type: 'qemu', node: 'pve4', cpus: 4, memory: '8Gi' } as const;
      const guests = [{ ...bound, config: { hostpci0: '0000:01:00.0', onboot: 0 } }];
      const pve = await lab.simulate(
        rebootCluster({ guests, judge: { mayStop: [GUEST] } }, ['VM.PowerMgmt', 'Pool.Allocate']),
      );
      await lab.create(SECRETS, credentials({ name: 'lab-pve', namespace }, OPERATOR_TOKEN));
      await lab.create(CONFIG_MAPS, authority({ name: 'lab-ca', namespace }, pve.proxy.caCertificate));
      await lab.create(PVE_CLUSTERS, pveCluster({ name: 'lab', namespace }, pve.proxy.url));
      const spec = { nodes: ['pve4'], guestsThatCannotMove: 'Shutdown' };
      await lab.create(NODE_MAINTENANCES, nodeMaintenance({ name: 'kernel', namespace }, spec));
      lab.startOperator();
      const { cluster } = pve.simulator;
      await waitFor('the node is down', () => cluster.nodes().some(({ online }) => !online), Boolean);

      await emptyNamespace(lab, namespace);
      expect(await lab.kubectl(['get', 'nmaint', '--output=name', `--namespace=${namespace}`])).to.equal('');
      pve.clock.leap(120_000);
      await waitFor('the node is up', () => cluster.nodes().every(({ online }) => online), Boolean);
      pve.clock.leap(360_000);
      const runs = () => cluster.guests().some(({ vmid, status }) => vmid === GUEST && status === 'running');
      await waitFor('the guest runs', runs, Boolean);
      const isFree = () => pve.otherWrites().some((write) => write.startsWith('DELETE /pools'));
      await waitFor('others may reboot', isFree, Boolean);
      expect(cluster.violations()).to.deep.equal([]);
    } finally {
      await lab.kubectl(['delete', `clusterrole/${NODES_RIGHT}`, `clusterrolebinding/${NODES_RIGHT}`]);
      await lab.close();
    }
  }).timeout(1_800_000);
});
