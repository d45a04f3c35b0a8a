import { activeManager, blockedPools, type Ceph, countHosts, type Mute, OSDS_PER_NODE } from './ceph.ts';

/** Ceph's health checks, and the mutes that an admin puts on them (docs/development/proxmox-api.md §14.5). */

interface HealthCheck {
  readonly severity: 'HEALTH_WARN' | 'HEALTH_ERR';
  readonly message: string;
  /** How many things the check complains about. A mute lapses if this rises. */
  readonly count: number;
  /** False if Ceph lists no details. */
  readonly hasDetail?: boolean;
}

type HealthChecks = Readonly<Record<string, HealthCheck>>;

const warning = (message: string, count = 1): HealthCheck => ({ severity: 'HEALTH_WARN', message, count });
const error = (message: string): HealthCheck => ({ severity: 'HEALTH_ERR', message, count: 1 });

const OLD_KEY_CHECKS: HealthChecks = {
  AUTH_INSECURE_CLIENT_KEY_TYPE: warning('old client keys'),
  AUTH_INSECURE_KEYS_ALLOWED: warning('old keys are allowed'),
  AUTH_INSECURE_KEYS_CREATABLE: warning('old keys can be created'),
  AUTH_INSECURE_ROTATING_SERVICE_KEY_TYPE: warning('old rotating keys'),
  AUTH_INSECURE_SERVICE_KEY_TYPE: error('old daemon keys'),
  AUTH_INSECURE_SERVICE_TICKETS: error('old service tickets'),
};

/** Returns the health checks that are raised, muted or not. */
export function healthChecks(ceph: Ceph): HealthChecks {
  const offline = ceph.nodes.filter(({ online }) => !online).length;
  const hosts = countHosts(ceph, 'down');
  const osds = hosts * OSDS_PER_NODE;
  const flags = ceph.flags.map((flag) => (flag === 'pause' ? 'pauserd,pausewr' : flag)).join(',');
  // An injected warning concerns every OSD that is up, as `OSD_NEARFULL` does on evenly filled disks.
  const osdsUp = countHosts(ceph, 'up') * OSDS_PER_NODE;
  return {
    ...(ceph.warning !== undefined && { [ceph.warning]: warning('simulated warning', osdsUp) }),
    ...(ceph.error !== undefined && { [ceph.error]: error('simulated error') }),
    ...(ceph.hasOldKeys && OLD_KEY_CHECKS),
    ...(!activeManager(ceph) && { MGR_DOWN: { ...warning('no active mgr', 0), hasDetail: false } }),
    ...(offline > 0 && { MON_DOWN: warning(`${offline}/${ceph.nodes.length} mons down`, offline) }),
    // Ceph counts the characters of the list.
    ...(flags !== '' && {
      OSDMAP_FLAGS: { ...warning(`${flags} flag(s) set`, flags.length), hasDetail: false },
    }),
    // OSDs that are out raise no check of their own.
    ...(hosts > 0 && {
      OSD_DOWN: warning(`${osds} osds down`, osds),
      OSD_HOST_DOWN: warning(`${hosts} host (${osds} osds) down`, hosts),
    }),
    ...(blockedPools(ceph, ceph.down().length).length > 0 && {
      PG_AVAILABILITY: warning('Reduced data availability: pgs inactive'),
    }),
    ...(ceph.isDegraded() && { PG_DEGRADED: warning('Degraded data redundancy') }),
  };
}

export interface MuteOptions {
  /** Without it, the mute has no time limit. */
  readonly durationMs?: number;
  readonly isSticky?: boolean;
}

/** Mutes a health check. Like Ceph, it throws if the check is not raised, unless the mute is sticky. */
export function muteCheck(
  ceph: Ceph,
  name: string,
  { durationMs, isSticky = false }: MuteOptions,
  now: number,
): void {
  const check = isSticky ? { count: 0, message: '' } : healthChecks(ceph)[name];
  if (!check) throw new Error(`the health check ${name} is not raised`);
  const endTime = durationMs === undefined ? undefined : now + durationMs;
  ceph.mutes.set(name, { isSticky, endTime, count: check.count, summary: check.message });
}

/** Drops each mute whose time is over. A mute that is not sticky also lapses if its check clears or gets worse. */
export function dropLapsedMutes(ceph: Ceph, now: number): void {
  for (const [name, mute] of ceph.mutes) {
    if (now >= (mute.endTime ?? Number.POSITIVE_INFINITY)) ceph.mutes.delete(name);
    else if (!mute.isSticky) followCheck(ceph, name, mute);
  }
}

function followCheck(ceph: Ceph, name: string, mute: Mute): void {
  const check = healthChecks(ceph)[name];
  const lasts = check && (mute.count > 0 ? check.count <= mute.count : check.message === mute.summary);
  if (lasts) ceph.mutes.set(name, { ...mute, count: Math.min(mute.count, check.count) });
  else ceph.mutes.delete(name);
}
