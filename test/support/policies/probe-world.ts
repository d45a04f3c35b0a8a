import { expect } from 'chai';
import type { ObjectEvent } from '../../../src/kubernetes/events/event-object.ts';
import { reconcileCluster } from '../../../src/operator/controllers/pve-cluster/cluster-reconciler.ts';
import type { ClusterState } from '../../../src/operator/coordination/cluster-directory.ts';
import type { StoredCluster } from '../../../src/resources/kinds.ts';
import { createRecordingLogger } from '../commands/recording-logger.ts';
import { statusProblems } from '../crds/crd-status.ts';
import { createFakeApiClient } from '../kubernetes/fake-api-client.ts';
import { createFakeProxmoxCluster } from '../proxmox-cluster/fake-proxmox-cluster.ts';
import { createVirtualClock } from '../virtual-time/virtual-clock.ts';
import { probeServices } from './probe-services.ts';
import { credentialsSecret, storedCluster } from './stored-cluster.ts';

export const KEY = 'default/lab';
export const TOKEN = { tokenId: 'balancer@pve!operator', tokenSecret: 'secret' };

/** Returns the PveCluster `default/lab` with a fake cluster, which a test probes by calling `reconcile`. */
export function createProbeWorld() {
  const clock = createVirtualClock();
  const client = createFakeApiClient();
  const proxmox = createFakeProxmoxCluster(clock, ['pve1', 'pve2', 'pve3']);
  const logger = createRecordingLogger();
  const events: ObjectEvent[] = [];
  const told: (ClusterState | undefined)[] = [];
  proxmox.addGuest(100, 'pve1');
  client.put(credentialsSecret('lab-pve', TOKEN));
  const { metadata, ...cluster } = storedCluster({});
  client.put({ ...cluster, metadata: { ...metadata, creationTimestamp: '2026-01-01T00:00:00Z' } });
  const opened: object[] = [];
  const services = probeServices(client, events, {
    clock,
    logger,
    openProxmox(connection) {
      opened.push(connection);
      return proxmox;
    },
  });
  const maintenanceScratches = {
    ...services.maintenanceScratches,
    needCluster: (): boolean => world.isNeeded,
  };
  const { directory } = services.clusters;
  directory.onChange((key) => told.push(directory.get(key)));
  const stored = (key = KEY) => {
    const found = client.read<StoredCluster>('PveCluster', key);
    if (!found) throw new Error(`there is no ${key}`);
    return found;
  };
  const world = {
    isNeeded: false,
    clock,
    client,
    proxmox,
    events,
    told,
    opened,
    directory,
    stored,
    writes: () => client.calls.filter(({ call }) => call === 'applyStatus').length,
    condition(type: string, key = KEY) {
      const found = stored(key).status?.conditions?.find((condition) => condition.type === type);
      return found && `${found.status} ${found.reason}`;
    },
    async reconcile(key = KEY, signal = new AbortController().signal) {
      const stopSignal = new AbortController().signal;
      const context = { signal, stopSignal, logger };
      const result = await reconcileCluster(key, context, { ...services, maintenanceScratches });
      const problems = client
        .all<StoredCluster>('PveCluster')
        .flatMap(({ status }) => statusProblems('PveCluster', status));
      expect(problems).to.deep.equal([]);
      return result;
    },
  };
  return world;
}
