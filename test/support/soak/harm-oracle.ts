import type { ClusterView, GuestView, TaskView } from '../../../simulator/cluster-view.ts';
import { OPERATOR_TOKEN } from '../lab/balance-scenario.ts';

/** What a BalancePolicy or NodeMaintenance says. */
export interface Report {
  readonly name: string;
  readonly isSuspended: boolean;
  readonly isComplete: boolean;
  /** The reason of `Stalled`, if that condition is True. */
  readonly stallReason: string | undefined;
}

export interface HarmMoment {
  /** The guests that the PveCluster lists as harmed. */
  readonly harmedVmids: readonly number[];
  /** The guests that it lists as possibly harmed. */
  readonly possiblyHarmedVmids?: readonly number[];
  readonly reports: readonly Report[];
  /** Whether the web UI shows the cluster as well. */
  readonly isGreen: () => boolean;
  /** Whether Proxmox tells the truth about its guests to whoever asks. */
  readonly isReadable: boolean;
  /** Whether an operator leads, and can write to the API server. */
  readonly isAttended: boolean;
}

/**
 * Checks from the true state of the cluster that nothing is green while a guest that the operator has harmed is
 * unwell, that nothing starts once that is visible, and that no other guest is listed as harmed. Work may go on
 * beside a possibly harmed guest, if the guest can have done that itself.
 */
export interface HarmOracle {
  /** Must be called every few seconds. */
  look(moment: HarmMoment): void;
  /** Notes that a user has taken over the guest, so that its state is no longer the operator's doing. */
  handOver(vmid: number): void;
  /** Notes that the stored status is lost, and with it the knowledge of which guests were touched. */
  forget(): void;
  readonly broken: ReadonlySet<string>;
}

/** A guest that was well when the operator touched it. All times are milliseconds since the epoch. */
interface Touch {
  /** `Requested`: HA has not begun the move. `Rebooting`: the guest has not started again with its node. */
  phase: 'Requested' | 'Migrating' | 'Rebooting' | 'Watched';
  phaseSince: number;
  isHanging: boolean;
  /** Whether the guest is listed as possibly harmed, and is unwell in a way that it can cause itself. */
  isPossiblyHarmed: boolean;
  unwellSince: number | undefined;
  /** Since when the guest has been unwell and readable. */
  visibleSince: number | undefined;
  /** Since when an operator has also been at work. */
  attendedSince: number | undefined;
}

/** The time for a few readings. Afterwards, not even an operator that has just started may begin anything. */
const SEEN_WITHIN_MS = 60_000;
const REPORTED_WITHIN_MS = 120_000;
/** A VM that hangs looks like a busy one for a while, so the operator has this many times longer. */
const HANG_FACTOR = 2;
/** Harm must be visible this early to be seen within the ten minutes for which a guest is watched. */
const WATCHED_MS = 8 * 60_000;
/** An HA container is stopped for some seconds between its migration and its start. */
const NORMAL_GAP_MS = 20_000;
/** A migration can take its target down this long after its own failure. */
const LOST_TARGET_MS = 180_000;

export function createHarmOracle(cluster: ClusterView, now: () => number): HarmOracle {
  const touches = new Map<number, Touch>();
  /** The guests that were ever unwell after a touch, and so may be listed. */
  const suspects = new Set<number>();
  const broken = new Set<string>();
  const lasts = (since: number | undefined, limitMs: number) =>
    since !== undefined && now() - since > limitMs;

  function touch(guest: GuestView, phase: Touch['phase']): void {
    if (ailmentOf(guest) !== undefined) return;
    const times = { unwellSince: undefined, visibleSince: undefined, attendedSince: undefined };
    touches.set(guest.vmid, {
      phase,
      phaseSince: now(),
      isHanging: false,
      isPossiblyHarmed: false,
      ...times,
    });
  }

  function enter(touched: Touch, phase: Touch['phase']): void {
    touched.phase = phase;
    touched.phaseSince = now();
  }

  cluster.onTask((task) => {
    const isReboot = task.type === 'stopall';
    if (!isReboot && task.source === undefined) return;
    if (!isReboot && task.user !== OPERATOR_TOKEN.id) {
      followOthersMigration(task);
      return;
    }
    for (const [vmid, touched] of touches) {
      if (!touched.isPossiblyHarmed && lasts(touched.visibleSince, allowedMs(touched, SEEN_WITHIN_MS)))
        broken.add(`${task.upid} started while ${vmid} was harmed`);
    }
    for (const guest of cluster.guests()) {
      if (isReboot && guest.node === task.node) touch(guest, 'Rebooting');
      if (guest.vmid === task.vmid) touch(guest, task.type === 'hamigrate' ? 'Requested' : 'Migrating');
    }
  });

  /** A migration by HA is the operator's only if the operator has asked for it. */
  function followOthersMigration({ vmid = 0 }: TaskView): void {
    const touched = touches.get(vmid);
    if (touched?.phase === 'Requested') enter(touched, 'Migrating');
    else drop(vmid);
  }

  /** Stops judging a guest whose state may or may not count as the operator's doing. */
  function drop(vmid: number): void {
    if (touches.delete(vmid)) suspects.add(vmid);
  }

  function follow(guest: GuestView, touched: Touch, moment: HarmMoment): void {
    if (touched.phase === 'Requested' && lasts(touched.phaseSince, WATCHED_MS)) drop(guest.vmid);
    if (touched.phase === 'Migrating' && !isMigrating(cluster, guest.vmid)) enter(touched, 'Watched');
    if (touched.phase === 'Rebooting') followReboot(guest, touched);
    if (touched.phase !== 'Watched') return;
    const isUnwell = ailmentOf(guest) !== undefined;
    const since = (holds: boolean, before: number | undefined) => (holds ? (before ?? now()) : undefined);
    touched.isHanging = guest.hanging !== undefined;
    touched.isPossiblyHarmed =
      mayBeOwnDoing(guest) && (moment.possiblyHarmedVmids ?? []).includes(guest.vmid);
    touched.unwellSince = since(isUnwell, touched.unwellSince);
    touched.visibleSince = since(isUnwell && moment.isReadable, touched.visibleSince);
    touched.attendedSince = since(isUnwell && moment.isReadable && moment.isAttended, touched.attendedSince);
    if (lasts(touched.unwellSince, NORMAL_GAP_MS)) suspects.add(guest.vmid);
    const wasVisibleInTime = (touched.visibleSince ?? now()) - touched.phaseSince <= WATCHED_MS;
    if (!wasVisibleInTime) touches.delete(guest.vmid);
    else if (lasts(touched.attendedSince, allowedMs(touched, REPORTED_WITHIN_MS)))
      judge(guest, touched, moment);
  }

  function followReboot(guest: GuestView, touched: Touch): void {
    const node = cluster.nodes().find(({ name }) => name === guest.node);
    const hasBooted = node?.online && node.uptimeSeconds * 1_000 < now() - touched.phaseSince;
    if (!hasBooted) return;
    if (guest.status === 'running') enter(touched, 'Watched');
    // A guest that never starts fails its node instead, and may be listed too.
    else if (node.uptimeSeconds * 1_000 > WATCHED_MS) drop(guest.vmid);
  }

  function judge(
    guest: GuestView,
    { isPossiblyHarmed }: Touch,
    { harmedVmids, reports, isGreen }: HarmMoment,
  ): void {
    const when = `while ${guest.vmid} was ${ailmentOf(guest)} on ${guest.node}`;
    if (!isPossiblyHarmed && !harmedVmids.includes(guest.vmid))
      broken.add(`the guest was not listed ${when}`);
    for (const { name, isSuspended, isComplete, stallReason } of isPossiblyHarmed ? [] : reports) {
      if (isComplete) broken.add(`${name} was Complete ${when}`);
      if (!isSuspended && stallReason !== 'GuestHarmed')
        broken.add(`${name} was not stalled for harm ${when}`);
    }
    if (isGreen()) broken.add(`the web UI was green ${when}`);
  }

  /** A well guest may be listed if its target is down during its migration, or right after that has failed. */
  function noteLostTargets(offline: readonly string[]): void {
    for (const { vmid = 0, target = '', endTime, exitStatus } of cluster.tasks()) {
      if (offline.includes(target) && exitStatus !== 'OK' && !lasts(endTime, LOST_TARGET_MS))
        suspects.add(vmid);
    }
  }

  function checkAlarms({ harmedVmids, possiblyHarmedVmids = [] }: HarmMoment): void {
    for (const vmid of [...harmedVmids, ...possiblyHarmedVmids].filter((each) => !suspects.has(each))) {
      if (touches.get(vmid)?.unwellSince === undefined)
        broken.add(`${vmid} was listed, although it was not harmed`);
      else suspects.add(vmid);
    }
  }

  return {
    look(moment) {
      for (const { vmid } of cluster.harms()) suspects.add(vmid);
      const offline = cluster.nodes().flatMap(({ name, online }) => (online ? [] : [name]));
      for (const guest of touches.size + offline.length > 0 ? cluster.guests() : []) {
        const touched = touches.get(guest.vmid);
        if (offline.includes(guest.node) && touched?.phase !== 'Rebooting') {
          touches.delete(guest.vmid);
          suspects.add(guest.vmid);
        } else if (touched) follow(guest, touched, moment);
      }
      if (offline.length > 0) noteLostTargets(offline);
      checkAlarms(moment);
    },
    handOver: (vmid) => void touches.delete(vmid),
    forget() {
      for (const vmid of [...touches.keys()]) drop(vmid);
    },
    broken,
  };
}

function allowedMs({ isHanging }: Touch, usualMs: number): number {
  return isHanging ? HANG_FACTOR * usualMs : usualMs;
}

/** Returns what is wrong with a guest that is not migrating, or undefined if it is well. */
export function ailmentOf({ status, lock, hanging }: GuestView): string | undefined {
  if (status !== 'running') return status;
  if (hanging !== undefined) return `hanging in its ${hanging}`;
  return lock === 'migrate' ? 'locked' : undefined;
}

function mayBeOwnDoing({ status, lock, hanging }: GuestView): boolean {
  return lock !== 'migrate' && (status === 'stopped' || hanging !== undefined);
}

export function isMigrating(cluster: ClusterView, vmid: number): boolean {
  return cluster
    .tasks()
    .some((task) => task.vmid === vmid && task.source !== undefined && task.endTime === undefined);
}
