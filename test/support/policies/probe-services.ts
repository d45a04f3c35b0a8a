import { expect } from 'chai';
import type { ObjectEvent } from '../../../src/kubernetes/events/event-object.ts';
import {
  createServices,
  type OperatorOptions,
  type Services,
} from '../../../src/operator/controllers/shared/services.ts';
import { createCheckpointStore } from '../../../src/operator/maintenance-lifecycle/checkpoint-store.ts';
import type { FakeApiClient } from '../kubernetes/fake-api-client.ts';
import { cacheOf } from '../kubernetes/instant-cache.ts';
import { cachingPlanner } from './remembering-planner.ts';

/** Returns the operator's services for probing the PveClusters in `client`. Events are added to `events`. */
export function probeServices(
  client: FakeApiClient,
  events: ObjectEvent[],
  options: Pick<OperatorOptions, 'clock' | 'logger' | 'openProxmox'>,
): Services {
  const { signal } = new AbortController();
  const services = createServices(
    {
      ...options,
      client,
      signal,
      graceSignal: signal,
      random: () => 0.5,
      instance: 'operator',
      namespaces: [],
      openKubernetes: () => expect.fail('no PveCluster names another Kubernetes cluster'),
      planner: cachingPlanner,
    },
    {
      clusters: cacheOf(client, 'PveCluster'),
      policies: cacheOf(client, 'BalancePolicy'),
      maintenances: cacheOf(client, 'NodeMaintenance'),
    },
    createCheckpointStore({ client, logger: options.logger }),
  );
  // The first probe would also search for Kubernetes nodes, which these tests are not about.
  services.kubernetesNodes.set('default/lab', {
    matches: [],
    isComplete: true,
    gone: [],
    unreadable: [],
    problem: undefined,
  });
  return {
    ...services,
    events: { record: (_object, event) => void events.push(event), stop: async () => undefined },
  };
}
