import { type Cluster, type Guest, requiredMemoryBytes } from '../../../src/balancing/model/cluster.ts';
import type { RunningMigration } from '../../../src/proxmox/inventory/running-migration.ts';
import { gib, guest as guestOf, haService, NO_HA, node as nodeOf } from '../balancing/cluster-model.ts';
import type { FakeGuest } from './fake-guest.ts';

/** A snapshot of a fake cluster's state. */
export interface FakeClusterState {
  readonly proxmoxTime: number;
  readonly nodes: readonly string[];
  readonly guests: ReadonlyMap<number, FakeGuest>;
  readonly running: readonly RunningMigration[];
  /** Guests that a rule of HA keeps on one node. */
  readonly together: readonly number[];
  readonly isOffline: (node: string) => boolean;
  readonly inactiveStorages: ReadonlySet<string>;
  readonly uptimeSeconds: (node: string) => number;
  readonly isUnknown: (node: string) => boolean;
  readonly isShuttingDownGuests: (node: string) => boolean;
  readonly haStateOf: (guest: FakeGuest) => string | undefined;
}

/** Builds the cluster model for an inventory. A node's load is the sum of its guests' loads. */
export function fakeClusterModel(state: FakeClusterState): Cluster {
  const { nodes, guests, running, together, isOffline, isUnknown, isShuttingDownGuests, haStateOf } = state;
  const model: Guest[] = [...guests.values()].map((each) => {
    const { vmid, type, name, node, lock, late } = each;
    const status = late && state.proxmoxTime < late.until ? late.status : each.status;
    return guestOf(vmid, node, {
      type,
      name,
      lock,
      status,
      template: each.template ?? false,
      uptimeSeconds: status === 'running' ? (state.proxmoxTime - each.startTime) / 1_000 : 0,
      ...(each.memoryBytes === undefined ? {} : { memoryBytes: each.memoryBytes }),
      ...(each.cpuUsedShare !== undefined && { cpuUsedShare: each.cpuUsedShare }),
      ha: each.haManaged ? haService({ state: haStateOf(each) }) : undefined,
      activeTask: running.find((task) => task.vmid === vmid) && 'qmigrate',
    });
  });
  return {
    nodes: nodes.map((name) => {
      if (isOffline(name))
        return { name, availability: 'Offline', uptimeSeconds: 0, detail: 'the node is offline' };
      if (isUnknown(name)) {
        const detail = 'its status could not be read';
        return { name, availability: 'Unknown', uptimeSeconds: 0, detail, statsProblem: 'Unread' };
      }
      if (isShuttingDownGuests(name)) {
        const uptimeSeconds = state.uptimeSeconds(name);
        return { name, availability: 'Maintenance', uptimeSeconds, detail: 'it is shutting down' };
      }
      const own = model.filter((guest) => guest.node === name && guest.status === 'running');
      const used = own.reduce((sum, guest) => sum + requiredMemoryBytes(guest), gib(5));
      return nodeOf(name, {
        uptimeSeconds: state.uptimeSeconds(name),
        load: own.reduce((sum, guest) => sum + guest.cpuUsedShare * guest.cpuCount, 0.5),
        memoryUsedBytes: used,
        // With one thread a core, the node's CPU use agrees with its load average and with its guests.
        cpuThreads: 16,
      });
    }),
    guests: model,
    unreadable: [],
    caseSensitiveTags: false,
    ha: {
      ...NO_HA,
      rules:
        together.length === 0
          ? []
          : [{ kind: 'ResourceAffinity', name: 'together', vmids: together, affinity: 'Positive' }],
    },
    storages: [
      { name: 'local-lvm', shared: false, nodes: nodes.filter((name) => !state.inactiveStorages.has(name)) },
    ],
    incoming: running.flatMap(({ vmid, target }) => {
      const moving = model.find((guest) => guest.vmid === vmid);
      const targets = nodes.filter((name) => target === undefined || name === target);
      return moving ? targets.map((node) => ({ node, vmid, bytes: requiredMemoryBytes(moving) })) : [];
    }),
  };
}
