import { startMigration } from '../../../../simulator/ha/start-migration.ts';
import { startPowerCycle } from '../../../../simulator/nodes/power.ts';
import { constantDemand } from '../../../../simulator/scenario/demand.ts';
import type { UserAction } from '../../../../simulator/scenario/harm-document.ts';
import { createGuest, type Guest } from '../../../../simulator/world/guest.ts';
import { nodeLoad } from '../../../../simulator/world/load.ts';
import { type Chance, HOUR_MS, MINUTE_MS, SECOND_MS } from './calendar.ts';
import type { SocketlessCluster } from './socketless-cluster.ts';

/** What guests, users and backups do on a healthy cluster. None of it is harm that a migration has caused. */
export type SiteLife = ReturnType<typeof createSiteLife>;

export const TEMPLATE_VMID = 8000;
const FIRST_RUNNER_VMID = 9000;
const MAX_RUNNERS = 12;
/** The options of a migration that a user starts without any. */
export const BY_HAND = {
  withLocalDisks: false,
  bandwidthLimit: 0,
  restart: false,
  shutdownTimeoutMs: 0,
  force: false,
};

/** @param note Counts an event that has happened. */
export function createSiteLife(
  { cluster, control, scenario }: SocketlessCluster,
  note: (what: string) => void,
) {
  const { after } = cluster.timeline;
  const exists = (guest: Guest) => cluster.guests.get(guest.vmid) === guest;
  const isFree = (guest: Guest) =>
    exists(guest) && guest.lock === undefined && cluster.node(guest.node).online;
  const isRunning = (guest: Guest) => isFree(guest) && guest.status === 'running';
  const act = (guest: Guest, action: UserAction) => void control.actAsUser(guest.vmid, action);

  /** Runs an action as soon as no task has locked the guest, unless the guest is deleted first. */
  function whenFree(guest: Guest, action: () => void): void {
    if (isFree(guest)) action();
    else if (exists(guest)) after(5 * SECOND_MS, () => whenFree(guest, action));
  }

  function start(guest: Guest): void {
    whenFree(guest, () => guest.status === 'stopped' && act(guest, 'start'));
  }

  function powerOff(guest: Guest): void {
    if (!isRunning(guest)) return;
    note('guests powered themselves off');
    control.harmGuest(guest.vmid, 'power-off');
  }

  function destroy(guest: Guest): void {
    whenFree(guest, () => {
      act(guest, guest.status === 'stopped' ? 'destroy' : 'stop');
      after(30 * SECOND_MS, () => destroy(guest));
    });
  }

  return {
    ...{ whenFree, start, powerOff },
    shutDown: (guest: Guest) => whenFree(guest, () => guest.status === 'running' && act(guest, 'shutdown')),
    /** HA starts its own guests again. A user starts the others after `offMs`. */
    powerOffFor(guest: Guest, offMs: number): void {
      if (isRunning(guest) && !guest.service) after(offMs, () => start(guest));
      powerOff(guest);
    },
    rebootFromInside(guest: Guest, bootMs: number): void {
      if (!isRunning(guest)) return;
      note('guests rebooted themselves');
      Object.assign(guest, { bootMs });
      control.harmGuest(guest.vmid, 'self-reboot');
    },
    stopOrReboot(guest: Guest, { happens, around }: Chance): void {
      if (!isRunning(guest)) return;
      note('users stopped or rebooted guests');
      const isReboot = happens(0.6);
      act(guest, isReboot ? 'reboot' : 'shutdown');
      if (!isReboot) after(90 * SECOND_MS + around(10 * MINUTE_MS, 1.5), () => start(guest));
    },
    /** QEMU reports a VM that sleeps as `suspended`. The simulator has no such state, but passes the name on. */
    sleep(guest: Guest, sleepMs: number): void {
      if (!isRunning(guest)) return;
      note('VMs went to sleep');
      Object.assign(guest, { status: 'suspended', haltedSince: cluster.now() });
      after(
        sleepMs,
        () => String(guest.status) === 'suspended' && control.setGuestStatus(guest.vmid, 'running'),
      );
    },
    /** The VM's kernel hangs for a reason of its own, and its owner resets it later. */
    freeze(guest: Guest, frozenMs: number): void {
      if (!isRunning(guest)) return;
      note('VMs froze by themselves');
      control.harmGuest(guest.vmid, 'freeze');
      after(frozenMs, () => whenFree(guest, () => guest.hanging && act(guest, 'reset')));
    },
    snapshot(guest: Guest, durationMs: number): void {
      if (!isRunning(guest)) return;
      note('snapshots');
      control.snapshot(guest.vmid, durationMs);
    },
    backUp(node: string, durationMs: number, mode: 'snapshot' | 'stop'): void {
      if (!cluster.node(node).online) return;
      note('backup jobs');
      control.backupJob(node, { durationMs, mode });
    },
    migrateByHand(guest: Guest, targetName: string): void {
      const target = cluster.node(targetName);
      const hasRoom =
        nodeLoad(cluster, target).memoryUsedBytes + guest.memoryBytes < 0.85 * target.memoryBytes;
      const isSettled = isRunning(guest) && (guest.service?.state ?? 'started') === 'started';
      if (!isSettled || guest.node === targetName || !target.online || !hasRoom) return;
      note('migrations by hand');
      startMigration({ cluster, guest, target, options: BY_HAND }, 'root@pam');
    },
    turnNodeOff(name: string, offMs: number): void {
      if (!cluster.node(name).online) return;
      note('nodes were turned off');
      startPowerCycle(cluster, cluster.node(name), 'shutdown');
      after(offMs, () => control.setNodeOnline(name));
    },
    /** Clones a runner, which does one job and powers itself off. It is deleted within two minutes. */
    runCiJob(nodeName: string, { between, around }: Chance): void {
      const vmids = Array.from({ length: MAX_RUNNERS }, (_, position) => FIRST_RUNNER_VMID + position);
      const vmid = vmids.find((each) => !cluster.guests.has(each));
      const template = scenario.guests.find((each) => each.vmid === TEMPLATE_VMID);
      const node = cluster.node(nodeName);
      if (vmid === undefined || !template || !node.online) return;
      note('CI runners');
      const own = { vmid, name: `runner-${vmid}`, node: nodeName, template: false, uptimeMs: 0 };
      const demands = {
        cpuDemand: constantDemand(between(2, 3.8)),
        memoryDemand: constantDemand(6 * 2 ** 30),
      };
      const guest = createGuest({ ...template, ...own, ...demands, status: 'stopped' }, node, cluster.now());
      cluster.guests.set(vmid, guest);
      cluster.guestsByNode.get(nodeName)?.add(guest);
      after(5 * SECOND_MS, () => start(guest));
      after(10 * SECOND_MS + Math.min(4 * HOUR_MS, around(15 * MINUTE_MS, 0.9)), () =>
        whenFree(guest, () => {
          powerOff(guest);
          after(between(10, 120) * SECOND_MS, () => destroy(guest));
        }),
      );
    },
  };
}
