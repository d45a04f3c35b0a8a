import type { FakeProxmoxCluster } from '../proxmox-cluster/fake-proxmox-cluster.ts';
import { inFlight, isBalanced } from './policy-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from './policy-world.ts';
import { createSerialPolicyWorld } from './serial-policy-world.ts';

const HOUR_MS = 3_600_000;

/** Creates a world in which HA manages all guests. */
export function createHaWorld(spec: object = {}): PolicyWorld {
  const world = createSerialPolicyWorld(spec);
  for (const guest of world.proxmox.guests.values()) guest.haManaged = true;
  return world;
}

/** Guests that HA moves together. */
export const GROUP = [100, 101, 102];
/** The companions of the group's first guest, as the status lists them. */
export const COMPANIONS = [
  { vmid: 101, type: 'qemu', name: 'vm-101' },
  { vmid: 102, type: 'qemu', name: 'vm-102' },
];

/** pve1 is too full; of its guests only three may move, which HA keeps together. */
export function createGroupWorld(
  spec: object = {},
  change: (proxmox: FakeProxmoxCluster) => void = () => undefined,
): PolicyWorld {
  const world = createPolicyWorld();
  const { proxmox } = world;
  for (let vmid = 201; vmid <= 206; vmid += 1) proxmox.removeGuest(vmid);
  for (const guest of proxmox.guests.values()) guest.haManaged = GROUP.includes(guest.vmid);
  proxmox.together = GROUP;
  change(proxmox);
  world.apply('lab', {
    spec: {
      interval: '1m',
      strategy: 'Optimize',
      tolerance: '60%',
      exclusions: { vmids: [103, 104, 105, 106, 200, 300, 301, 302, 303] },
      ...spec,
    },
  });
  return world;
}

/** The guests that have a cooldown. */
export function guestsInCooldown(world: PolicyWorld): readonly number[] {
  return (world.policy().status?.cooldowns ?? []).map(({ vmid }) => vmid).toSorted();
}

export function runToTheEnd(world: PolicyWorld): Promise<boolean> {
  return world.run(HOUR_MS, () => isBalanced(world) && inFlight(world).length === 0);
}
