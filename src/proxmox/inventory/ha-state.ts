import type { ClusterNode } from '../../balancing/model/cluster.ts';
import type { ClusterHa, HaSchedulerName, HaService } from '../../balancing/model/high-availability.ts';
import { type Fields, fieldsOf } from '../../lib/fields.ts';
import type { DatacenterOptions } from '../responses/cluster.ts';
import type { ResourceEntry } from '../responses/cluster-resources.ts';
import { isSet, ownValue } from '../responses/lenient.ts';
import type { ProxmoxResponse } from '../responses/reader.ts';
import { ANYTHING, describeMismatch, type Infer, matches, partial, record } from '../responses/schema.ts';
import { type HaPlacement, type HaResources, haResource, vmidOfSid } from './ha-rules.ts';

export type HaManagerStatus = Infer<typeof haManagerStatus>;

/**
 * GET /cluster/ha/status/manager_status (docs/development/proxmox-api.md §4.11). The response is nearly empty
 * if HA has never been used. Callers validate each node and service entry separately, so that one malformed
 * entry does not invalidate the whole response.
 */
export const haManagerStatus = partial({
  manager_status: partial({
    node_status: record(ANYTHING),
    node_request: record(ANYTHING),
    service_status: record(ANYTHING),
    disarm: ANYTHING,
    master_node: ANYTHING,
    /** When the status was written, in seconds since the epoch. */
    timestamp: ANYTHING,
  }),
  lrm_status: record(ANYTHING),
});

/** Builds the HA state from four responses (docs/development/proxmox-api.md §4.11, §10). */
export function readHa(
  states: HaNodeStates,
  configured: HaResources,
  placement: HaPlacement,
  options: DatacenterOptions,
) {
  const manager = states.status.manager_status ?? {};
  const services = servicesOf(manager.service_status);
  const reported = new Map(services.map((service) => [service.vmid, service]));
  const disarming = disarmingOf(manager.disarm);
  // Find the nodes with guests that HA would recover. HA skips guests that are in error, frozen or disabled.
  const nodesWithHaGuests = services.flatMap(({ vmid, node, state }) => {
    const entry = configured.get(vmid);
    const isDisabled = matches(haResource, entry) && entry.state === 'disabled';
    const isSkipped = state === 'error' || state === 'freeze' || (state === 'stopped' && isDisabled);
    return node === undefined || isSkipped ? [] : [node];
  });
  const hold = unsettledNodeReason(states, new Set(nodesWithHaGuests)) ?? disarming.hold;

  return {
    /** The node of HA's manager, if the endpoint cannot report the rules that a newer manager would apply. */
    masterToCheck: placement.supportsRules ? undefined : shortText(manager.master_node),
    /**
     * Returns the cluster-wide HA state. It depends on the nodes' PVE versions, which differ during an
     * upgrade.
     *
     * @param master The version of `masterToCheck`, if that is a node of the cluster.
     */
    clusterHa(nodes: readonly ClusterNode[], master: NodeVersion | undefined): ClusterHa {
      const scheduler = schedulerOf(options, nodes);
      return {
        hold: hold ?? (master && hiddenRulesReason(master)),
        ...((disarming.ignoring || disarming.hold !== undefined) && {
          disarmedVmids: [...configured].flatMap(([vmid, entry]) =>
            fieldsOf(entry).state === 'ignored' ? [] : [vmid],
          ),
        }),
        // Since PVE 9.2, HA can rebalance guests on its own, unless it uses the `basic` scheduler.
        nativeRebalancing: scheduler !== 'basic' && isSet(schedulerOptions(options.crs)['ha-auto-rebalance']),
        ...(scheduler !== 'basic' && { scheduler }),
        rules: placement.rules,
        services: services.flatMap(({ vmid, node }) => (node === undefined ? [] : [{ vmid, node }])),
      };
    },
    /** Whether HA repeats a failed move of the guest. It gives up once an admin has asked it to stop the guest. */
    repeatsMove(vmid: number): boolean {
      const { state } = fieldsOf(configured.get(vmid));
      return state !== 'stopped' && state !== 'disabled';
    },
    /** Whether HA is moving guests off a node whose maintenance mode is requested, or has yet to decide about them. */
    isEmptying(name: string): boolean {
      const hasDecided = ownValue(manager.node_status, name) === 'maintenance';
      const openStates = hasDecided ? ['migrate', 'relocate'] : ['migrate', 'relocate', 'started'];
      return services.some(({ node, state }) => node === name && openStates.includes(state));
    },
    /**
     * Returns a guest's HA state, or undefined if HA does not manage it. `hastate` is from
     * /cluster/resources.
     */
    serviceOf(vmid: number, hastate: string | null | undefined): HaService | undefined {
      if (disarming.ignoring) return undefined;
      const entry = configured.get(vmid);
      if (!entry) return hastate && hastate !== 'ignored' ? notConfigured(hastate) : undefined;
      if (!matches(haResource, entry)) {
        const fault = `its HA resource is malformed: ${describeMismatch(haResource, entry)}`;
        return { ...notConfigured(undefined), fault };
      }
      if (entry.state === 'ignored') return undefined;
      const maxRelocate = Number(entry.max_relocate ?? 1);
      const wanted = reportedNameOf(entry.state);
      // If the manager reports no services at all, assume the requested state.
      const state = manager.service_status ? reported.get(vmid)?.state : wanted;
      const { maintenanceNode, target } = reported.get(vmid) ?? {};
      return {
        state: stateOf(wanted, [hastate || undefined, state]),
        failback: Boolean(entry.failback ?? 1) && !placement.withoutFailback.has(vmid),
        ...(entry.group && { group: entry.group }),
        autoRebalance: Boolean(entry['auto-rebalance'] ?? 1),
        ...(maxRelocate !== 1 && { maxRelocate }),
        ...(maintenanceNode !== undefined && { maintenanceNode }),
        ...(target !== undefined && { target }),
        fault: placement.errorsByVmid.get(vmid) ?? placement.globalError,
      };
    },
  };
}

/** Returns the name under which HA reports a requested state. */
function reportedNameOf(requested = 'started'): string {
  return REPORTED_STATE_NAMES[requested] ?? requested;
}

/** Describes a guest that has an HA state but no HA configuration. HA is about to stop managing it. */
function notConfigured(state: string | undefined): HaService {
  return { state, failback: true, autoRebalance: true, fault: 'its HA resource is not configured' };
}

/**
 * Returns a guest's effective HA state, or undefined until HA reports a state. `wanted` is the requested
 * state. `live` holds the states reported by /cluster/resources and by the HA manager.
 *
 * A reported state that differs from `wanted` takes precedence. In that case, `started` is returned as
 * `stopping` and `stopped` as `starting`, because HA is about to change the state.
 */
function stateOf(wanted: string, live: readonly (string | undefined)[]): string | undefined {
  const known = live.filter((state) => state !== undefined);
  const other = known.find((state) => state !== wanted);
  if (other === 'started') return 'stopping';
  return other === 'stopped' ? 'starting' : (other ?? known[0]);
}

/** Requested states that HA reports under another name. */
const REPORTED_STATE_NAMES: Readonly<Record<string, string>> = { enabled: 'started', disabled: 'stopped' };

function servicesOf(status: Fields = {}) {
  return Object.entries(status).flatMap(([sid, service]) => {
    const vmid = vmidOfSid(sid);
    if (vmid === undefined) return [];
    const { node, state, target, maintenance_node: fallback } = fieldsOf(service);
    const places = { node: shortText(node), target: shortText(target), maintenanceNode: shortText(fallback) };
    return [{ vmid, state: shortText(state) ?? 'unknown', ...places }];
  });
}

/**
 * Parses whether an admin has disarmed (paused) HA. Depending on the mode, disarmed HA either freezes or
 * ignores its guests (docs/development/proxmox-api.md §10.4).
 */
function disarmingOf(disarm: unknown) {
  if (disarm === undefined || disarm === null) return { ignoring: false };
  const { mode, state } = fieldsOf(disarm);
  if (mode === 'ignore' && state === 'disarmed') return { ignoring: true };
  return {
    ignoring: false,
    hold: `HA is ${shortText(state) ?? 'disarmed'} (${shortText(mode) ?? 'unknown mode'})`,
  };
}

const MIN_MAJOR_WITH_RULES = 9;

export interface NodeVersion {
  readonly name: string;
  /** The Proxmox VE version, or '' if it is unknown. */
  readonly pveVersion: string;
}

/** Says why HA's manager may apply rules that an endpoint with Proxmox VE 8 does not report. */
function hiddenRulesReason({ name, pveVersion }: NodeVersion): string | undefined {
  if (pveVersion === '') return `its manager runs on ${name}, whose version is unknown`;
  return Number.parseInt(pveVersion, 10) >= MIN_MAJOR_WITH_RULES
    ? `the endpoints are too old to report the rules that ${name} applies for HA: add one with Proxmox VE 9`
    : undefined;
}

/** Returns a node's major PVE version. An unknown version counts as the newest. */
function majorOf(node: ClusterNode): number {
  const version = node.availability === 'Online' ? node.stats.pveVersion : '';
  return version === '' ? Number.POSITIVE_INFINITY : Number.parseInt(version, 10);
}

/**
 * Returns the scheduler that HA actually uses (docs/development/proxmox-api.md §10.1). The dynamic scheduler
 * needs statistics that PVE 8 lacks, so HA falls back to the basic one while a PVE 8 node is online.
 */
function schedulerOf({ crs }: DatacenterOptions, nodes: readonly ClusterNode[]): HaSchedulerName {
  const { ha: name } = schedulerOptions(crs);
  if (name === undefined || name === 'basic') return 'basic';
  if (name !== 'dynamic') return 'static';
  const online = nodes.filter(({ availability }) => availability === 'Online' || availability === 'Unknown');
  return online.every((node) => majorOf(node) >= MIN_MAJOR_WITH_RULES) ? name : 'basic';
}

/**
 * Parses the `crs` option. Older endpoints return it as a possibly empty string, such as
 * `ha=static,ha-rebalance-on-start=1`.
 */
function schedulerOptions(crs: unknown): Fields {
  if (typeof crs !== 'string') return fieldsOf(crs);
  return Object.fromEntries(crs.split(',').map((setting) => setting.trim().split('=', 2)));
}

/**
 * A working HA manager writes its status every 10 s. After 120 s without a write, another node takes over.
 */
const STALE_AFTER_SECONDS = 120;

interface HaNodeStates {
  readonly status: HaManagerStatus;
  /** Entries of GET /cluster/resources. */
  readonly resources: readonly ResourceEntry[];
}

/**
 * Removes the stale node states of an idle HA manager. The manager goes idle when HA has no guests
 * (docs/development/proxmox-api.md §4.12). The `maintenance` state is kept, because it remains valid.
 */
export function withoutStaleStates(
  { data: status, proxmoxTime }: ProxmoxResponse<HaManagerStatus>,
  resources: readonly ResourceEntry[],
): HaNodeStates {
  if (!isIdle(status, proxmoxTime)) return { status, resources };
  const { manager_status: manager, ...rest } = status;
  const states = Object.entries(manager?.node_status ?? {}).filter(([, state]) => state === 'maintenance');
  return {
    status: { ...rest, manager_status: { ...manager, node_status: Object.fromEntries(states) } },
    resources: resources.map((entry) => {
      if (entry.type !== 'node' || entry.hastate === 'maintenance') return entry;
      const { hastate: _, ...others } = entry;
      return others;
    }),
  };
}

/**
 * Whether the HA manager has no guests and has stopped updating its status. Each node's local resource
 * manager (LRM) keeps updating its own status. So the current time is taken from `proxmoxTime` or the newest
 * LRM timestamp, whichever is later.
 */
function isIdle({ manager_status: manager, lrm_status: agents }: HaManagerStatus, proxmoxTime: number) {
  if (Object.keys(manager?.service_status ?? {}).length > 0) return false;
  const written = timestampOf(manager);
  const latest = Math.max(
    proxmoxTime / 1_000,
    ...Object.values(agents ?? {}).map((agent) => timestampOf(agent) ?? 0),
  );
  return written !== undefined && latest - written > STALE_AFTER_SECONDS;
}

function timestampOf(status: unknown): number | undefined {
  const { timestamp } = fieldsOf(status);
  return typeof timestamp === 'number' ? timestamp : undefined;
}

/**
 * Finds a node whose HA state means that HA may move guests at any moment, and describes it for a message. An
 * offline node stays in the `unknown` state indefinitely, so it is ignored once HA has restarted its guests
 * elsewhere.
 *
 * @param nodesWithHaGuests The nodes that still have guests which HA would recover.
 */
function unsettledNodeReason(
  { status, resources }: HaNodeStates,
  nodesWithHaGuests: ReadonlySet<string>,
): string | undefined {
  const states = [
    ...Object.entries(status.manager_status?.node_status ?? {}),
    ...resources.flatMap(({ type, node, hastate }) =>
      type === 'node' && typeof node === 'string' ? [[node, hastate] as const] : [],
    ),
  ];
  // HA may list an entry with an empty name, which is not a real node.
  for (const [node, state] of states.filter(([name]) => name !== '')) {
    if (isSettled(state) || (state === 'unknown' && !nodesWithHaGuests.has(node))) continue;
    const left = state === 'unknown' ? ', and still has HA guests' : '';
    return `its node ${node} is in HA state '${shortText(state) ?? 'unreadable'}'${left}`;
  }
  return undefined;
}

function isSettled(state: unknown): boolean {
  return ['online', 'maintenance', 'gone', '', undefined, null].some((settled) => settled === state);
}

/** Truncates a string for use in a message. Returns undefined for an empty string or any other type. */
function shortText(value: unknown): string | undefined {
  return typeof value === 'string' && value !== '' ? value.slice(0, 63) : undefined;
}
