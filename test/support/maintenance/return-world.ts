import { expect } from 'chai';
import { findCondition } from '../../../src/api/condition-updates.ts';
import type { Cluster, Guest } from '../../../src/balancing/model/cluster.ts';
import { formatTime } from '../../../src/lib/timestamp.ts';
import { absentNode } from '../balancing/cluster-model.ts';
import { storeWatch } from '../guards/balancers.ts';
import { harmedGuest } from '../guards/earlier-work.ts';
import { changeGuest } from '../guards/small-cluster.ts';
import { guestsOn, isComplete, maintainedNode } from '../policies/maintenance-assertions.ts';
import { createPolicyWorld } from '../policies/policy-world.ts';
import { showCluster } from '../proxmox-cluster/other-responses.ts';

const MINUTE_MS = 60_000;

interface ReturnOptions {
  readonly spec?: object;
  /** Further fields of the status, and of pve1's entry in it. */
  readonly status?: object;
  readonly entry?: object;
}

/**
 * Returns a world in which a maintenance has moved guest 100 from pve1 to pve2. With `Reboot`, pve1 is back and its
 * return begins. With `Return`, a user has just ended its drain.
 */
export function returnWorld(action: 'Reboot' | 'Return', { spec, status, entry }: ReturnOptions = {}) {
  const world = createPolicyWorld(3, 0);
  const { proxmox, clock } = world;
  proxmox.addGuest(100, 'pve2');
  const whole = { nodes: ['pve1'], action, timeouts: { drain: '20m' }, ...spec };
  world.maintain(whole);
  const since = formatTime(clock.now());
  const state = action === 'Reboot' ? { state: 'Returning', rebootTime: since } : { state: 'Drained' };
  const stored = {
    nodes: [{ name: 'pve1', since, ...state, ...entry }],
    homes: [{ node: 'pve1', guests: [100] }],
    lastEvaluationTime: since,
    ...status,
  };
  world.api.put({ ...world.maintenance(), ...{ status: stored } });
  const shown = new Map<number, Partial<Guest>>();
  showCluster(proxmox, (cluster) => ({
    ...cluster,
    guests: cluster.guests.map((guest) => ({ ...guest, ...shown.get(guest.vmid) })),
  }));
  const condition = (type: 'Ready' | 'Complete') =>
    findCondition(world.maintenance().status?.conditions, type);
  return {
    world,
    proxmox,
    /** What the inventory says about each guest, besides the truth. */
    shown,
    pass: (minutes: number) => world.run(minutes * MINUTE_MS),
    edit: (fields: object) => world.maintain({ ...whole, ...fields }),
    atHome: () => guestsOn(world, 'pve1'),
    entry: () => maintainedNode(world, 'pve1'),
    ready: () => `${condition('Ready')?.reason}: ${condition('Ready')?.message}`,
    result: () => condition('Complete')?.message,
    events: () => world.events.map(({ message }) => message).join('\n'),
    /** Lists another guest as harmed, and returns the function that repairs it. */
    harm() {
      proxmox.addGuest(601, 'pve3');
      const { harmedGuests = [] } = harmedGuest(proxmox);
      storeWatch(world, {
        harmedGuests: harmedGuests.map((each) => ({ ...each, node: 'pve3', target: 'pve3' })),
      });
      return () => {
        changeGuest(proxmox, 601, { status: 'running' });
        storeWatch(world, { harmedGuests: [] });
      };
    },
    /** Runs until pve1 is done, and returns how many minutes that took. */
    async finishTurn(): Promise<number> {
      const start = clock.now();
      const isDone = await world.run(60 * MINUTE_MS, () => maintainedNode(world, 'pve1')?.state === 'Done');
      expect(isDone, condition('Ready')?.message).to.equal(true);
      return (clock.now() - start) / MINUTE_MS;
    },
    /** Runs until the maintenance is complete, and returns how many minutes that took. */
    async complete(): Promise<number> {
      const start = clock.now();
      expect(await world.run(60 * MINUTE_MS, () => isComplete(world)), condition('Ready')?.message).to.equal(
        true,
      );
      return (clock.now() - start) / MINUTE_MS;
    },
  };
}

export type ReturnWorld = ReturnType<typeof returnWorld>;

export type Change = (site: ReturnWorld) => void;

/** Shows a node as offline, and lists it last. */
export const withOffline = (name: string) => (cluster: Cluster) => ({
  ...cluster,
  nodes: [...cluster.nodes.filter((node) => node.name !== name), absentNode(name, 'Offline')],
});

export const HARD_TO_MIGRATE = { vmid: 100, until: formatTime(Date.UTC(2026, 0, 2)) };

/** The options with which guest 100 returns only because it was promised to. */
export const TIED = {
  spec: { afterwards: 'Stay' },
  status: { homes: [], away: [100], awayFrom: 'pve1' },
};
