import type { GuestView } from '../../../simulator/cluster-view.ts';
import type { Simulator } from '../../../simulator/simulator.ts';
import { ACCEPT_HARM, RETRY_NODES } from '../../../src/api/resource.ts';
import { groupByCluster } from '../../../src/presentation/cluster-facts.ts';
import { summarizeCluster } from '../../../src/presentation/cluster-headline.ts';
import type { StoredCluster, StoredMaintenance, StoredPolicy } from '../../../src/resources/kinds.ts';
import type { FakeApiClient } from '../kubernetes/fake-api-client.ts';
import {
  ailmentOf,
  createHarmOracle,
  type HarmMoment,
  type HarmOracle,
  isMigrating,
  type Report,
} from './harm-oracle.ts';
import type { SoakOperators } from './soak-operators.ts';

/** Shows a soak's world to the harm oracle, and acts as the admin who repairs the guests that are listed. */
export interface HarmWatch {
  readonly oracle: HarmOracle;
  /** Must be called whenever time has passed. Returns what the oracle saw, or undefined if it looked just before. */
  look(): HarmMoment | undefined;
  /** Notes an event of soak-events.ts, which may excuse the operator for a while. */
  note(event: string): void;
}

interface HarmWatchOptions {
  readonly simulator: Simulator;
  readonly api: FakeApiClient;
  readonly operators: SoakOperators;
  /** Whether a node or the quorum is impaired, so that guests may be unreadable. */
  readonly isImpaired?: () => boolean;
  readonly onRepair?: () => void;
}

const MINUTE_MS = 60_000;
const LOOK_EVERY_MS = 10_000;
/** The admin comes late enough for the oracle to judge what the operator does meanwhile. */
const ADMIN_COMES_AFTER_MS = 8 * MINUTE_MS;
/** For how many minutes at most an event keeps the operators from working, including a change of the leader. */
const UNATTENDED_MINUTES: Readonly<Record<string, number>> = {
  'killed operator': 1,
  'stopped operator': 1,
  'paused operator': 6,
  'refused status': 2,
  'troubled API server': 4,
};
const SPOILED_READS_MS = 20 * MINUTE_MS;

export function createHarmWatch({
  simulator,
  api,
  operators,
  isImpaired,
  onRepair,
}: HarmWatchOptions): HarmWatch {
  const { clock, cluster } = simulator;
  const oracle = createHarmOracle(cluster, clock.now);
  /** When the admin next tends to each listed guest, by VMID. */
  const visits = new Map<number, number>();
  let avoidedSince: number | undefined;
  let [nextLook, unattendedUntil, unreadableUntil] = [0, 0, 0];

  const policies = () => api.all<StoredPolicy>('BalancePolicy');
  const maintenances = () => api.all<StoredMaintenance>('NodeMaintenance');
  const clusters = () => api.all<StoredCluster>('PveCluster');
  const harmedGuests = () => clusters().flatMap(({ status }) => status?.harmedGuests ?? []);
  const possiblyHarmedGuests = () => clusters().flatMap(({ status }) => status?.possiblyHarmedGuests ?? []);

  function isGreen(): boolean {
    const objects = {
      policies: policies(),
      maintenances: maintenances(),
      clusters: clusters(),
    };
    return groupByCluster(objects).some((facts) => summarizeCluster(facts, clock.now()).indicator === 'Good');
  }

  /**
   * A guest that HA has restarted needs no repair. The admin first accepts the harm, and on the next visit reboots
   * the guest, which opens its node again.
   */
  function dismiss(vmid: number): void {
    const { harmTime, acceptedTime } = harmedGuests().find((each) => each.vmid === vmid) ?? {};
    if (harmTime === undefined) return;
    oracle.handOver(vmid);
    if (acceptedTime !== undefined) {
      simulator.control.actAsUser(vmid, 'reboot');
      return;
    }
    visits.set(vmid, clock.now() + ADMIN_COMES_AFTER_MS);
    for (const { metadata, ...rest } of clusters()) {
      const annotations = { ...metadata.annotations, [ACCEPT_HARM]: harmTime };
      api.put({ ...rest, metadata: { ...metadata, annotations } });
    }
  }

  /** The admin opens a node that has harmed two guests or has gone down, once those guests are dealt with. */
  function retryNodes(): void {
    const incidents = clusters().flatMap(({ status }) => status?.incidents ?? []);
    const isAvoided = incidents.some(
      (one) => one.nodeWentDown || incidents.some((other) => other !== one && other.node === one.node),
    );
    avoidedSince = isAvoided ? (avoidedSince ?? clock.now()) : undefined;
    if (avoidedSince === undefined || clock.now() - avoidedSince < ADMIN_COMES_AFTER_MS) return;
    avoidedSince = undefined;
    for (const { metadata, ...rest } of [...policies(), ...maintenances()]) {
      const annotations = { ...metadata.annotations, [RETRY_NODES]: String(clock.now()) };
      api.put({ ...rest, metadata: { ...metadata, annotations } });
    }
  }

  function visitGuests(): void {
    for (const [vmid] of [...visits].filter(([, time]) => time <= clock.now())) {
      const guest = cluster.guests().find((each) => each.vmid === vmid);
      visits.delete(vmid);
      if (guest === undefined) continue;
      if (ailmentOf(guest) === undefined) {
        dismiss(vmid);
        continue;
      }
      visits.set(vmid, clock.now() + MINUTE_MS);
      oracle.handOver(vmid);
      repair(simulator, guest);
      onRepair?.();
    }
  }

  return {
    oracle,
    look() {
      const now = clock.now();
      if (now < nextLook) return undefined;
      nextLook = now + LOOK_EVERY_MS;
      if (isImpaired?.()) unreadableUntil = Math.max(unreadableUntil, now + MINUTE_MS);
      const isAttended = now >= unattendedUntil && operators.leader() !== undefined;
      const harmedVmids = harmedGuests().flatMap(({ vmid, acceptedTime }) => (acceptedTime ? [] : [vmid]));
      const reports = [...policies(), ...maintenances()].map(reportOf);
      const possiblyHarmedVmids = possiblyHarmedGuests().map(({ vmid }) => vmid);
      const moment = {
        harmedVmids,
        possiblyHarmedVmids,
        reports,
        isGreen,
        isAttended,
        isReadable: now >= unreadableUntil,
      };
      oracle.look(moment);
      for (const vmid of [...harmedVmids, ...possiblyHarmedVmids]) {
        if (!visits.has(vmid)) visits.set(vmid, now + ADMIN_COMES_AFTER_MS);
      }
      visitGuests();
      if (harmedVmids.length === 0) retryNodes();
      return moment;
    },
    note(event) {
      unattendedUntil = Math.max(unattendedUntil, clock.now() + (UNATTENDED_MINUTES[event] ?? 0) * MINUTE_MS);
      if (event === 'spoiled reads') unreadableUntil = clock.now() + SPOILED_READS_MS;
      if (event === 'wipe') oracle.forget();
    },
  };
}

function reportOf({ metadata, spec, status }: StoredPolicy | StoredMaintenance): Report {
  const trueCondition = (wanted: string) =>
    status?.conditions?.find((each) => each.type === wanted && each.status === 'True');
  return {
    name: metadata.name,
    isSuspended: spec.suspend,
    isComplete: trueCondition('Complete') !== undefined,
    stallReason: trueCondition('Stalled')?.reason,
  };
}

/** Takes the next step towards a guest that is well. */
function repair({ cluster, control }: Simulator, { vmid, node, status, lock, hanging }: GuestView): void {
  const isOnline = cluster.nodes().some(({ name, online }) => name === node && online);
  if (!isOnline || isMigrating(cluster, vmid)) return;
  if (lock === 'migrate') control.unlockGuest(vmid);
  if (hanging !== undefined) control.actAsUser(vmid, hanging === 'kernel' ? 'reset' : 'stop');
  else if (status !== 'running') control.actAsUser(vmid, status === 'stopped' ? 'start' : 'resume');
}
