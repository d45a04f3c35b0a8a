import type { Simulator } from '../../../simulator/simulator.ts';
import { findCondition } from '../../../src/api/condition-updates.ts';
import type { ResourceKind } from '../../../src/kubernetes/client/resource-kind.ts';
import { fieldsOf } from '../../../src/lib/fields.ts';
import {
  BALANCE_POLICIES,
  NODE_MAINTENANCES,
  PVE_CLUSTERS,
  type StoredCluster,
} from '../../../src/resources/kinds.ts';
import { MINUTE_MS } from '../maintenance/host-world.ts';
import { fingerprintOf, renamed } from '../released/resumed-cluster.ts';
import { type AdviceWorld, NAMESPACE } from './advice-world.ts';
import { kubernetesUser } from './operator-situation.ts';

type Target = readonly [ResourceKind, string];

export const CLUSTER: Target = [PVE_CLUSTERS, 'lab'];
export const POLICY: Target = [BALANCE_POLICIES, 'lab'];
export const MAINTENANCE: Target = [NODE_MAINTENANCES, 'kernel'];

/** Adds the means to change a world's cluster, and to read what the operator says about that. */
export function withViews(world: AdviceWorld) {
  const condition = (target: Target, type: 'Ready' | 'Stalled' | 'Complete') =>
    findCondition(world.read(...target)?.status?.conditions, type);
  const status = () => (world.read(...CLUSTER) as StoredCluster).status ?? {};
  const minutes = (count: number, isDone?: () => boolean) => world.pass(count * MINUTE_MS, isDone);
  const { control, caCertificate } = world.simulator();
  return {
    ...world,
    condition,
    minutes,
    control,
    records: () => ({ harmedGuests: status().harmedGuests, history: status().history }),
    stalledReason: (target: Target) => condition(target, 'Stalled')?.reason,
    /** Runs the command with these words from the object's message. */
    follow: (target: Target, words: string) =>
      kubernetesUser(condition(target, 'Stalled')?.message ?? '', world, target).runs(words),
    /** Gives the cluster a CA with a new key, and stores that CA in the Secret. */
    async rotateCa() {
      await world.editSecret({ 'ca.crt': await control.rotateCa() });
      await minutes(3);
    },
    /** Makes the PveCluster connect without a stored CA. */
    async forgetCa() {
      await world.editSecret({ 'ca.crt': null });
      await world.patch(PVE_CLUSTERS, 'lab', { spec: { tls: { insecureSkipVerify: true } } });
    },
    async pointAt(simulator: Simulator) {
      await world.editSecret({ endpoints: simulator.url, 'ca.crt': simulator.caCertificate });
      await world.patch(PVE_CLUSTERS, 'lab', { spec: { endpoints: [simulator.url] } });
      await minutes(3);
    },
    /** Ends the operator, and gives every record the identity that builds up to 733725b have stored. */
    storeFingerprints() {
      world.killOperator();
      const names = new Map([[status().identity ?? '', `lab/${fingerprintOf(caCertificate)}`]]);
      for (const { kind } of [PVE_CLUSTERS, BALANCE_POLICIES, NODE_MAINTENANCES])
        for (const object of world.api.all(kind)) world.api.put(renamed(object, names));
      // Those builds have no identity in the status of a policy or a maintenance.
      for (const { kind } of [BALANCE_POLICIES, NODE_MAINTENANCES])
        for (const object of world.api.all(kind)) {
          const { identity: _, ...rest } = fieldsOf(fieldsOf(object).status);
          world.api.put({ ...object, ...{ status: rest } });
        }
    },
    /** Creates the PveCluster again while no operator runs, so that only the owners' records are left. */
    async recreateCluster() {
      world.killOperator();
      world.api.remove('PveCluster', `${NAMESPACE}/lab`);
      await world.addCluster('lab');
    },
  };
}

export type ChangingWorld = ReturnType<typeof withViews>;
