import { expect } from 'chai';
import { systemUuid } from '../../../simulator/endpoints/guests/guest-config.ts';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { findCondition } from '../../../src/api/condition-updates.ts';
import type { ConditionType } from '../../../src/api/conditions.ts';
import { type KubernetesObject, objectKey } from '../../../src/kubernetes/client/kubernetes-object.ts';
import type { StoredMaintenance } from '../../../src/resources/kinds.ts';
import { CONTROL_PLANE_TAG } from '../closed-loop/balanced-cluster.ts';
import { sitesWithPast } from '../closed-loop/site-with-past.ts';
import { addKubernetesNode } from '../policies/kubernetes-nodes.ts';
import { ordinaryCluster } from './ordinary-clusters.ts';

const STEPS_PER_MINUTE = 30;

/** Returns a function that starts an ordinary cluster with a load history, for a test of one NodeMaintenance. */
export function maintainedSites() {
  const startSite = sitesWithPast();
  return async (guests: readonly GuestDocument[], changes: Partial<ScenarioDocument> = {}) => {
    const site = await startSite(ordinaryCluster(guests, { migrationBandwidth: '1000Mi', ...changes }));
    const setReady = (vmid: number, isReady: boolean) =>
      addKubernetesNode(site.api, `cp-${vmid}`, vmid, {
        roles: [CONTROL_PLANE_TAG],
        systemUuid: systemUuid(vmid),
        isReady,
      });
    for (const { vmid, tags } of guests) if (tags?.includes(CONTROL_PLANE_TAG)) setReady(vmid, true);
    await site.pass(20);
    const maintenance = () => site.api.all<StoredMaintenance>('NodeMaintenance')[0]?.status ?? {};
    const condition = (type: ConditionType) => findCondition(maintenance().conditions, type);
    /** Lets time pass until the test holds, and fails after an hour. */
    async function until(isReached: () => boolean): Promise<void> {
      for (let step = 0; !isReached(); step += 1) {
        if (step > 60 * STEPS_PER_MINUTE)
          expect.fail(`The wait has timed out. ${condition('Ready')?.message}`);
        await site.pass(1 / STEPS_PER_MINUTE);
      }
    }
    const complete = () => until(() => condition('Complete')?.status === 'True');
    function remove(kind: 'NodeMaintenance' | 'BalancePolicy'): void {
      for (const object of site.api.all(kind)) site.api.remove(kind, objectKey(object));
    }
    /** Changes fields of the maintenance's spec, and replaces its annotations. */
    function change(fields: object, annotations: Record<string, string> = {}): void {
      for (const object of site.api.all<StoredMaintenance>('NodeMaintenance').slice(0, 1)) {
        const metadata = {
          ...object.metadata,
          annotations,
          generation: (object.metadata.generation ?? 0) + 1,
        };
        site.api.put({ ...object, metadata, ...{ spec: { ...object.spec, ...fields } } });
      }
    }
    return {
      ...site,
      change,
      /** Lets a long time pass cheaply, and then starts the operator again. */
      async passWithoutOperator(minutes: number): Promise<void> {
        site.operators.at(-1)?.kill();
        await site.pass(minutes);
        site.restart();
      },
      /** Lets the guest's next two migrations fail, after which a return gives up on it. */
      async failTwice(vmid: number): Promise<void> {
        const failures = () =>
          maintenance().history?.filter((entry) => entry.vmid === vmid && entry.outcome === 'Failed');
        for (const count of [1, 2]) {
          site.proxmox.control.failNextMigration(vmid, 'migration aborted');
          await until(() => failures()?.length === count);
        }
      },
      maintenance,
      condition,
      until,
      complete,
      remove,
      /** Sets whether the Node of a control-plane VM is Ready. */
      setReady,
      nodeOf: (vmid: number) => site.proxmox.cluster.guests.get(vmid)?.node,
      /** Returns the messages of the Warning Events with this reason. */
      warnings: (wanted: string) =>
        site.api
          .all<KubernetesObject & { type: string; reason: string; note: string }>('Event')
          .flatMap(({ type, reason, note }) => (type === 'Warning' && reason === wanted ? note : [])),
    };
  };
}
