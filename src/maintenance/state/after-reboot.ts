import type {
  MaintainedNode,
  NodeMaintenanceSpec,
  RebootIntent,
} from '../../api/generated/node-maintenance.ts';
import { type Until, untilEvent, untilTime, type Wait } from '../../api/wait.ts';
import { TARGET_UPTIME_SECONDS } from '../../balancing/constraints/target-block.ts';
import { present } from '../../lib/text/listing.ts';
import { advise, type MaintenanceProgram } from './advice.ts';
import type { NodeFailure } from './before-reboot.ts';
import { timeoutOf } from './maintenance-context.ts';

/** The pure state machine of a node whose reboot has been requested: Rebooting → Settling, or Failed. */

/** The next step for a node whose reboot has been requested. */
export type RebootStep =
  /**
   * The reboot is still in progress. `notes` say why a booted node is not back in service yet. Once that takes
   * longer than usual, `why` says it instead, and until when.
   */
  | { readonly kind: 'Follow'; readonly notes?: readonly string[]; readonly why?: Wait }
  /** The reboot request never arrived. The operator repeats all checks before it sends another request. */
  | { readonly kind: 'NotReceived' }
  | { readonly kind: 'Booted' }
  /** The guests that the reboot shut down are started again. */
  | { readonly kind: 'StartGuests'; readonly vmids: readonly number[] }
  | { readonly kind: 'Finish' }
  | { readonly kind: 'Fail'; readonly why: NodeFailure };

interface RebootTimes {
  /** The time since the last reboot request, by Proxmox's clock. */
  readonly sinceRequestMs: number;
  readonly rebootTimeoutMs: number;
}

/** The facts about a node whose reboot has been requested. */
export interface RebootingFacts extends RebootTimes {
  /** The program that messages recommend. */
  readonly program: MaintenanceProgram;
  readonly power: PowerState;
  /** The number of reboot requests sent. */
  readonly requests: number;
}

/**
 * A node's power state:
 * - `Down`: it does not respond;
 * - `ShuttingDown`: it responds, and has started to shut down;
 * - `Up`: it responds, and last booted before the request;
 * - `Booted`: it has booted since the request.
 */
export type PowerState = 'Down' | 'ShuttingDown' | 'Up' | 'Booted';

/** The facts about a node that has booted. */
export interface SettlingFacts extends RebootTimes {
  /** Messages that explain why the node is not back in service. */
  readonly missing: readonly string[];
  /**
   * Messages about what is still pending after the node is back in service. The node has to reach a minimum
   * uptime, and its guests have to start.
   */
  readonly unfinished: readonly string[];
  /** Messages about what worked on the node before its reboot, and is not known to work again. */
  readonly losses: readonly string[];
  /** The guests that the reboot shut down, that are still down, and that can start now. */
  readonly toStart: readonly number[];
  /** The time since the last request to start guests, by Proxmox's clock. Absent if none was sent. */
  readonly sinceStartMs?: number;
}

/**
 * A reboot request counts as lost if the node has not started to shut down after this time. Proxmox normally
 * starts the shutdown task 2 s after the request (docs/development/proxmox-api.md).
 */
const REQUEST_LOST_AFTER_MS = 300_000;

const MAX_REQUESTS = 3;

/** Returns how long a reboot may take from its request on. The time of a slow evacuation by HA is added. */
export function rebootTimeoutOf(spec: NodeMaintenanceSpec, reboot: RebootIntent | undefined): number {
  const evacuationMs = reboot?.evacuationTime
    ? Date.parse(reboot.evacuationTime) - Date.parse(reboot.intentTime)
    : 0;
  return timeoutOf(spec, 'reboot') + Math.max(0, evacuationMs);
}

export function whileRebooting(node: MaintainedNode, facts: RebootingFacts, now: number): RebootStep {
  if (facts.power === 'Booted') return { kind: 'Booted' };
  const timeout = checkRebootTimeout(node, facts, now);
  if (timeout && facts.power === 'Down')
    return failure(
      present([
        `${timeout}: it does not respond. Check its console.`,
        advise(facts.program, 'SkipOffNode'),
      ]).join(' '),
    );
  if (timeout)
    return failure(
      `${timeout}: it has not gone down. Check its tasks, \`ha-manager status\` and its console.`,
    );
  if (facts.power !== 'Up' || facts.sinceRequestMs < REQUEST_LOST_AFTER_MS) return { kind: 'Follow' };
  if (facts.requests < MAX_REQUESTS) return { kind: 'NotReceived' };
  return failure(`${node.name} was asked to reboot ${facts.requests} times and did not: check its log.`);
}

export function whileSettling(node: MaintainedNode, facts: SettlingFacts, now: number): RebootStep {
  const { missing, unfinished, losses, toStart, rebootTimeoutMs } = facts;
  const laterTimeoutMs = guestStartTimeoutMs(rebootTimeoutMs);
  // Losses do not fail the node while guests are starting, because nothing would start the others.
  const hasOnlyLosses = losses.length > 0 && unfinished.length + toStart.length === 0;
  // After a pause, the guests' start is requested when the reboot's own time is long over.
  const isStartRecent =
    toStart.length === 0 &&
    facts.sinceStartMs !== undefined &&
    Math.abs(facts.sinceStartMs) < rebootTimeoutMs;
  const lacksService = missing.length > 0 || hasOnlyLosses;
  const timeout =
    (lacksService ? checkRebootTimeout(node, facts, now) : undefined) ??
    (unfinished.length > 0 && !isStartRecent
      ? checkRebootTimeout(node, { ...facts, rebootTimeoutMs: laterTimeoutMs }, now)
      : undefined);
  const notes = [...missing, ...unfinished, ...losses];
  if (timeout) return failure(`${timeout}: ${notes.join(' ')}`);
  if (toStart.length > 0) return { kind: 'StartGuests', vmids: toStart };
  if (notes.length === 0) return { kind: 'Finish' };
  if (now - Date.parse(node.since) < USUAL_SETTLING_MS) return { kind: 'Follow', notes };
  const until = untilStall(node, lacksService ? rebootTimeoutMs : laterTimeoutMs, now);
  return { kind: 'Follow', why: { reason: 'Maintaining', cause: notes.join(' '), until } };
}

/** Returns how long after the reboot request its guests have to run: the minimum uptime, and a second reboot timeout. */
export function guestStartTimeoutMs(rebootTimeoutMs: number): number {
  return 2 * rebootTimeoutMs + TARGET_UPTIME_SECONDS * 1_000;
}

const USUAL_SETTLING_MS = (TARGET_UPTIME_SECONDS + 60) * 1_000;

/** Returns when a node that is not back from its reboot stalls the maintenance. */
function untilStall({ rebootTime = '' }: MaintainedNode, timeoutMs: number, now: number): Until {
  const deadline = Date.parse(rebootTime) + timeoutMs;
  // The timeout may be over on our clock, and still run on Proxmox's, or for guests whose start is recent.
  return deadline > now
    ? untilTime(deadline, (time) => `The maintenance stalls if that lasts until ${time}.`)
    : untilEvent('The maintenance stalls if that lasts.');
}

function failure(message: string): RebootStep {
  return { kind: 'Fail', why: { reason: 'NodeFailed', message } };
}

/**
 * Returns a message if the reboot has timed out. The timeout must have passed on both the operator's clock
 * and Proxmox's clock, because either clock may jump forward.
 */
function checkRebootTimeout(
  { name, rebootTime = '' }: MaintainedNode,
  { rebootTimeoutMs, sinceRequestMs }: RebootTimes,
  now: number,
): string | undefined {
  const isLate = Math.min(now - Date.parse(rebootTime), sinceRequestMs) > rebootTimeoutMs;
  return isLate ? `${name} did not return from its reboot in time` : undefined;
}
