// @extended: It is slow.

import { expect } from 'chai';
import { CONFIG_MAPS, NODE_MAINTENANCES, PVE_CLUSTERS, SECRETS } from '../../src/resources/kinds.ts';
import type { OperatorProcess } from '../support/commands/operator-process.ts';
import { OPERATOR_TOKEN } from '../support/lab/balance-scenario.ts';
import { type Lab, openLab } from '../support/lab/lab.ts';
import { authority, credentials, nodeMaintenance, pveCluster } from '../support/lab/lab-objects.ts';
import { ordinaryCluster } from '../support/maintenance/ordinary-clusters.ts';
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

type Cluster = Awaited<ReturnType<Lab['simulate']>>;

/** Runs `test` while pve2 reboots for a maintenance in a tenant's namespace, with its guest shut down. */
async function whileRebooting(
  test: (lab: Lab, pve: Cluster, operator: OperatorProcess) => Promise<void>,
): Promise<void> {
  const lab = await openLab('deleted', { tenants: 1, losesRights: true });
  try {
    const [namespace = ''] = lab.tenants;
    const account = `--serviceaccount=${lab.namespace}:operator`;
    await lab.kubectl(['create', 'clusterrole', NODES_RIGHT, '--verb=list', '--resource=nodes']);
    await lab.kubectl(['create', 'clusterrolebinding', NODES_RIGHT, `--clusterrole=${NODES_RIGHT}`, account]);
    const bound = { vmid: GUEST, type: 'qemu', node: 'pve2', cpus: 4, memory: '8Gi' } as const;
    const guests = [{ ...bound, config: { hostpci0: '0000:01:00.0', onboot: 0 } }];
    const pve = await lab.simulate(ordinaryCluster(guests));
    await lab.create(SECRETS, credentials({ name: 'lab-pve', namespace }, OPERATOR_TOKEN));
    await lab.create(CONFIG_MAPS, authority({ name: 'lab-ca', namespace }, pve.proxy.caCertificate));
    await lab.create(PVE_CLUSTERS, pveCluster({ name: 'lab', namespace }, pve.proxy.url));
    const spec = { nodes: ['pve2'], onlyIf: 'Always', guestsThatCannotMove: 'Shutdown' };
    await lab.create(NODE_MAINTENANCES, nodeMaintenance({ name: 'kernel', namespace }, spec));
    const operator = lab.startOperator(checkpointFlags(lab));
    const { cluster } = pve.simulator;
    await waitFor('the node is down', () => cluster.nodes().some(({ online }) => !online), Boolean);
    await test(lab, pve, operator);
  } finally {
    await lab.kubectl(['delete', `clusterrole/${NODES_RIGHT}`, `clusterrolebinding/${NODES_RIGHT}`]);
    await lab.close();
  }
}

function checkpointFlags({ namespace }: Lab): readonly string[] {
  return [`--checkpoint-configmap=${namespace}/operator-checkpoints`, '--metrics-address=127.0.0.1:0'];
}

describe('a namespace with a NodeMaintenance, when the operator has permissions in it only', () => {
  it('does not hang when it is deleted during a reboot, and the guests start again', () =>
    whileRebooting(async (lab, pve) => {
      const [namespace = ''] = lab.tenants;
      const { cluster } = pve.simulator;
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
    })).timeout(1_800_000);

  it('fires the alert, with the commands, if it is deleted while no operator runs', () =>
    whileRebooting(async (lab, _, killed) => {
      const [namespace = ''] = lab.tenants;
      await killed.kill();
      await emptyNamespace(lab, namespace);
      // A deleted namespace has to be removed from the chart's `watchNamespaces`.
      const operator = lab.startOperator([...checkpointFlags(lab), `--watch-namespaces=${lab.namespace}`]);
      const describeReport = () => lab.kubectl(['describe', 'configmap', 'operator-checkpoints']);
      const report = await waitFor('it is reported', describeReport, (text) => text.includes('is deleted'));
      expect(report)
        .to.include('`pvesh create /nodes/pve2/startall --force 1 --vms 900`')
        .and.include('`pvesh delete /pools/pve-cslb-reboot`');
      const stalled = `pve_cslb_maintenance_condition{namespace="${namespace}",maintenance="kernel",condition="Stalled"} 1`;
      const scrape = async () =>
        (await fetch(`http://127.0.0.1:${operator.portOf('/metrics')}/metrics`)).text();
      expect(await scrape()).to.include(stalled);

      const [, words = '', patch = ''] = /`kubectl (patch .*) '(.*)'`/.exec(report) ?? [];
      await lab.kubectl([...words.split(' '), patch]);
      await waitFor('the alert ends', scrape, (metrics) => !metrics.includes(stalled));
    })).timeout(1_800_000);
});
