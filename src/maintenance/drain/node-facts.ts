import type { MaintainedNode } from '../../api/generated/node-maintenance.ts';
import { ACTIONS, rebootsNodes } from '../../api/maintenance-actions.ts';
import { handledRequest } from '../../api/request-annotation.ts';
import { hasEmergencyStop, specInForce } from '../../api/suspension.ts';
import { scheduleWarning } from '../../api/validation/schedule-warnings.ts';
import { untilEvent, type Wait } from '../../api/wait.ts';
import type { Guest } from '../../balancing/model/cluster.ts';
import { startsOnlyByOnboot } from '../../balancing/model/guest-activity.ts';
import { formatDuration } from '../../lib/duration.ts';
import { isLocalError } from '../../lib/local-error.ts';
import { matchesAnyGlob } from '../../lib/text/glob.ts';
import { present } from '../../lib/text/listing.ts';
import { asSentence } from '../../lib/text/sentence.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { foreignMigrations } from '../../migrations/record/in-flight.ts';
import { closedWindowWait, nextGap, untilNextWindow, windowState } from '../../policy/windows.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { FIT_NODE } from '../../proxmox/nodes/node-fitness.ts';
import { describeNetworkChanges, fitnessScope } from '../checks/fitness.ts';
import { assessObstacles, describeStayingTemplates, type NodeSurvey } from '../checks/obstacles.ts';
import { warnOfPowerOff } from '../checks/power-off.ts';
import { readForeignLock } from '../hold/reboot-lock.ts';
import { absentGuests, homesOf } from '../homes/guest-homes.ts';
import { whyAwaitingAttempt } from '../moves/failure-wait.ts';
import { planFor, settingsFor } from '../moves/maintenance-migrations.ts';
import { readPace } from '../moves/migration-pace.ts';
import { isDue } from '../select/candidates.ts';
import { advise } from '../state/advice.ts';
import type { PreRebootFacts } from '../state/before-reboot.ts';
import {
  type HostGuests,
  type KubernetesShutdown,
  shutdownWithoutKubernetes,
} from '../state/kubernetes-shutdown.ts';
import type { Maintenance } from '../state/maintenance.ts';
import { type MaintenanceContext, timeoutOf } from '../state/maintenance-context.ts';
import { describeOrderOfEnds } from '../state/maintenance-mode.ts';
import { whyDefectIsUnknown, whyDefective } from '../state/node-defects.ts';
import { isOffline } from '../state/offline-nodes.ts';
import { hasWaitedLong } from '../state/waiting-pace.ts';
import { whyHarmed } from '../status/harm.ts';
import { whyBackupIsAtRisk } from './backup-risk.ts';
import { describeLostWindow, withLostWindow } from './backup-windows.ts';
import { type DrainDecision, decideDrain } from './decide-drain.ts';
import { readingGuestsOnce, rereadGuests, withCachedGuests } from './guest-reads.ts';
import { mayShutDown, mayStartGuests } from './shutdown-consent.ts';
import { timeTurn, withoutTiedMoves } from './turn-window.ts';

/**
 * Returns why work that takes `milliseconds` must not start now. Either the maintenance is suspended, or its
 * maintenance window is closed or closes too soon.
 */
export function whyPaused(maintenance: Maintenance, now: number, milliseconds = 0): Wait | undefined {
  const { suspend, windows } = specInForce(maintenance);
  const window = windowState(windows, now);
  if (suspend) {
    const until = untilEvent('Nothing starts until it is resumed.');
    const cause = `The maintenance is ${hasEmergencyStop(maintenance) ? 'stopped' : 'suspended'}.`;
    return { reason: 'Suspended', cause, until };
  }
  if (window.kind === 'Closed') {
    const warnings = windows
      .flatMap(({ schedule }) => scheduleWarning(schedule) ?? [])
      .map((warning) => `Check spec.windows: ${warning}`);
    return { ...closedWindowWait(window.opens), ...(warnings.length > 0 && { details: warnings.join(' ') }) };
  }
  const gap = milliseconds > 0 ? nextGap(windows, now) : undefined;
  if (gap === undefined || gap.closes - now >= milliseconds) return undefined;
  const duration = formatDuration(Math.ceil(milliseconds / 60_000) * 60_000);
  // The timeout alone says nothing about the length of a turn.
  const estimate = milliseconds > timeoutOf(maintenance.spec, 'reboot') ? `: about ${duration}` : '';
  return {
    reason: 'OutsideWindow',
    cause: `The window closes at ${formatTime(gap.closes)}, and a reboot may take longer${estimate}.`,
    until: untilNextWindow(gap.opens),
  };
}

/** The facts about a node, with its drain plan if one was made. */
export interface NodeReading extends PreRebootFacts, Pick<DrainDecision, 'evictPods'> {
  readonly drain?: LivePlan;
  readonly shutDownReasons?: DrainDecision['shutDownReasons'];
  /** The notes about network changes that the node's boot activates. */
  readonly networkNotes?: readonly string[];
}

/** Collects the facts that decide the next step of a node that is still up. */
export async function readPreRebootFacts(
  context: MaintenanceContext,
  node: MaintainedNode,
  inventory: Inventory,
): Promise<NodeReading> {
  const { object } = context.record;
  const { spec } = object;
  const isKeptEmpty = node.state === ACTIONS[spec.action].finalState;
  const lostWindow = describeLostWindow(context.scratch.backupDelay, context.record.status);
  const requiredMs = rebootsNodes(spec.action) ? timeoutOf(spec, 'reboot') : 0;
  const place = { node: node.name, cluster: inventory.cluster, spec };
  const facts = {
    action: spec.action,
    program: context.host.terms.program,
    isWanted: true,
    unreadable: undefined,
    // If the action keeps a drained node empty, check that node even while suspended or outside the windows.
    pause: isKeptEmpty
      ? undefined
      : (whyHarmed(context) ??
        whyDefective(object, context.host.terms, node.name) ??
        withLostWindow(whyPaused(object, context.clock.now(), requiredMs), lostWindow)),
    drainTimeoutMs: timeoutOf(spec, 'drain'),
    obstacle: undefined,
    powerOffWarning: warnOfPowerOff(place, undefined),
    keptEmptyNotes: present([describeStayingTemplates(place), describeOrderOfEnds(place)]),
    notes: [],
    isBackupRunning: false,
    guests: [],
    shutDown: [],
    evictPods: undefined,
  } as const;
  if (!matchesAnyGlob(spec.nodes, node.name)) return { ...facts, isWanted: false };
  const isEmpty = isKeptEmpty && !hasGuests(node.name, inventory);
  if (isEmpty && isOffline(node.name, inventory)) return facts;
  try {
    // Check again whether the node needs maintenance, because an admin may have rebooted it in the meantime.
    const isWanted = await isDue(context, node, inventory);
    if (!isWanted || facts.pause) return { ...facts, isWanted };
    const survey = await surveyNode(context, node, inventory);
    return {
      ...facts,
      ...(isKeptEmpty && { powerOffWarning: warnOfPowerOff(place, { kind: 'Read', value: survey }) }),
      ...(await evaluateCheaply(context, node, survey, inventory)),
    };
  } catch (error) {
    if (!isLocalError(error)) throw error;
    // The drain stays complete, because the cluster's inventory confirms that the node has no guests.
    if (isEmpty)
      return {
        ...facts,
        powerOffWarning: warnOfPowerOff(place, { kind: 'Unreadable', detail: error.message }),
      };
    const wayOut = isOffline(node.name, inventory)
      ? { advice: advise(context.host.terms.program, 'BringNodeBack') }
      : { until: untilEvent('The maintenance waits until it can be read.') };
    const cause = asSentence(`${node.name} could not be read: ${error.message}`);
    return { ...facts, unreadable: { reason: 'NodeUnavailable', cause, ...wayOut } };
  }
}

export function hasGuests(name: string, { cluster }: Inventory): boolean {
  const guests = cluster.guests.filter(({ template }) => !template);
  return [...guests, ...cluster.unreadable, ...cluster.incoming].some(({ node }) => node === name);
}

/**
 * Returns the stopped guests that `onboot` would start. They may be stopped on purpose, for example because a
 * replacement server uses the same IP address.
 */
async function stoppedWithOnboot(
  { proxmox, signal }: MaintenanceContext,
  node: string,
  { cluster }: Inventory,
): Promise<readonly Guest[]> {
  const stoppedGuests = cluster.guests.filter((guest) => guest.node === node && startsOnlyByOnboot(guest));
  if (stoppedGuests.length === 0) return [];
  const vmids = await proxmox.startingWithNode(stoppedGuests, signal);
  return stoppedGuests.filter(({ vmid }) => vmids.includes(vmid));
}

/** A node may be kept empty for weeks, and a system report costs a node nine CPU seconds. */
const HOURLY_REPORT_MS = 3_600_000;

/** A user who asks for a check is about to power the node off, and gets a new report. */
function reportAgeWhileEmpty({ metadata, status }: Maintenance): number {
  const { lastHandledReconcileAt: request } = handledRequest(metadata);
  return request !== undefined && request !== status?.lastHandledReconcileAt ? 0 : HOURLY_REPORT_MS;
}

/** Reads what decides whether a node may go down, apart from its running guests. */
export async function surveyNode(
  context: MaintenanceContext,
  { name: node, state }: MaintainedNode,
  inventory: Inventory,
): Promise<NodeSurvey> {
  const { proxmox, record, peers, signal } = context;
  const { action, qdevice } = record.object.spec;
  const impact = await proxmox.readShutdownImpact(node, signal, {
    maxReportAgeMs: state === ACTIONS[action].finalState ? reportAgeWhileEmpty(record.object) : undefined,
    hasNoQDevice: qdevice === 'None',
  });
  const entries = [...(record.object.status?.migrations ?? []), ...peers.migrations().entries];
  const scope = fitnessScope(action, state);
  // A move that HA keeps repeating is no task to wait for, and is reported by itself.
  const mayEnd = ({ vmid }: Pick<Guest, 'vmid'>) =>
    !inventory.cluster.guests.some((guest) => guest.vmid === vmid && guest.ha?.isMoveFailing);
  return {
    readTime: context.clock.now(),
    impact,
    fitness: scope
      ? await proxmox.readFitness({ node, inventory, haOnReboot: impact.haOnReboot, scope }, signal)
      : FIT_NODE,
    degradedNodes: (record.status.nodes ?? [])
      .filter(({ isDegraded, defect }) => isDegraded ?? defect)
      .map(({ name }) => name),
    unknownDefect: whyDefectIsUnknown(record.object, inventory, node),
    missingPrivileges: rebootsNodes(action)
      ? await proxmox.missingPowerPrivileges(signal, mayStartGuests(record.object.spec))
      : [],
    othersNodes: peers.heldNodes(inventory),
    program: context.host.terms.program,
    drainCommand: context.host.terms.drainCommand(node),
    foreignMigrations: foreignMigrations(entries, inventory.runningMigrations.filter(mayEnd)).map(
      ({ vmid, user }) => `${vmid} (${user})`,
    ),
    bulkShutdown: inventory.bulkShutdown,
    lock: (await readForeignLock(context, inventory))?.why,
    ownGuests: (await context.host.findOwnGuests?.(inventory.cluster.guests)) ?? [],
    ...(await proxmox.readGuestVisibility(signal)),
    wouldStart: rebootsNodes(action) ? await stoppedWithOnboot(context, node, inventory) : [],
  };
}

/** Says which of a node's guests Kubernetes lets go down. */
export async function readShutdown(
  { workloads, signal }: MaintenanceContext,
  guests: HostGuests,
): Promise<KubernetesShutdown> {
  return workloads
    ? await workloads.readShutdown(guests, signal)
    : shutdownWithoutKubernetes(guests.bound.map(({ vmid }) => vmid));
}

/** Like `evaluateNode`, but reads few guests for a node that has long been blocked, and still is. */
async function evaluateCheaply(
  context: MaintenanceContext,
  entry: MaintainedNode,
  survey: NodeSurvey,
  inventory: Inventory,
) {
  const evaluate = (reading: MaintenanceContext) => evaluateNode(reading, entry, survey, inventory);
  if (entry.state !== 'Waiting' || !hasWaitedLong(context)) return await evaluate(readingGuestsOnce(context));
  const place = { node: entry.name, cluster: inventory.cluster, spec: context.record.object.spec };
  // No plan can start while an obstacle lasts.
  const [obstacle] = assessObstacles({ ...survey, ...place, kubernetes: undefined }).obstacles;
  if (obstacle) return { obstacle, isBackupRunning: survey.impact.backup === 'Running' };
  const cachedContext = withCachedGuests(context);
  const stuckVmids = (await evaluate(cachedContext)).guests.filter(({ why }) => why).map(({ vmid }) => vmid);
  await rereadGuests(context, stuckVmids, inventory.cluster);
  const facts = await evaluate(cachedContext);
  // One stuck guest blocks the node. If the first is free, the cache may be outdated for the others too.
  const isBlocked = facts.guests.some(({ vmid, why }) => why && vmid === stuckVmids[0]);
  return isBlocked ? facts : await evaluate(readingGuestsOnce(context));
}

async function evaluateNode(
  context: MaintenanceContext,
  entry: MaintainedNode,
  survey: NodeSurvey,
  inventory: Inventory,
) {
  const { proxmox, signal, record, workloads } = context;
  const { spec } = record.object;
  const node = entry.name;
  const { impact } = survey;
  const mayBeDrained = (guest: Guest) => {
    // No Kubernetes node on a Waiting host is drained yet. On a Draining host some may be, because a host can go
    // back from Drained to Draining.
    if (entry.state === 'Waiting' || guest.node !== node || guest.status !== 'running') return false;
    // Just after an operator restart, some guests' UUIDs may not have been read yet. Until they have, treat
    // every guest as a possible Kubernetes node.
    const isSearching = workloads?.isSearching() ?? false;
    return (guest.kubernetesNode !== undefined || isSearching) && mayShutDown(guest, spec, impact.haOnReboot);
  };
  const announced = (record.status.preview?.guests ?? [])
    .filter((guest) => guest.node === node && guest.outcome === 'Shutdown')
    .map(({ vmid }) => vmid);
  const hasTurnBegun = entry.state !== 'Waiting';
  const decision = await decideDrain(
    {
      node,
      spec,
      survey,
      announced,
      hasTurnBegun,
      settings: settingsFor(context, entry, inventory.cluster.nodes),
    },
    {
      plan: (settings) => planFor(context, settings, inventory),
      examine: (guest) => proxmox.examineGuest(guest, signal),
      checkShutdown(bound, cluster) {
        const unbound = cluster.guests.filter(
          (guest) => mayBeDrained(guest) && !bound.some(({ vmid }) => vmid === guest.vmid),
        );
        return readShutdown(context, { host: node, cluster, bound, unbound });
      },
    },
  );
  const pace = await readPace(context, decision.drain.cluster);
  const homes = homesOf(record.status);
  const { turn } = record.status;
  const hasGuestsAway = absentGuests(homes, inventory.cluster).some(({ home }) => home === node);
  const isInterrupted = turn?.node === node && !turn.hasBooted && hasGuestsAway;
  const question = { node, spec, decision, hasTurnBegun, isInterrupted, homes, pace };
  const now = context.clock.now();
  const reboot = timeTurn(question, now);
  const backupRisk = await whyBackupIsAtRisk(context, { ...question, reboot, time: inventory.proxmoxTime });
  const { requiredMs, shortage, holdsTiedGuestsBack } = reboot?.fit ?? {};
  context.scratch.requiredWindowMs = requiredMs;
  // Tied guests do not leave only to wait on other nodes.
  const keepsTiedGuests = reboot && (holdsTiedGuestsBack || (backupRisk && !reboot.turn.hasAbsentTied));
  const pause = reboot && whyPaused(record.object, now, requiredMs);
  return {
    ...(keepsTiedGuests ? withoutTiedMoves(decision, reboot.turn) : decision),
    backupRisk,
    pause: withLostWindow(pause, describeLostWindow(context.scratch.backupDelay, record.status)),
    obstacle: decision.obstacles[0] ?? (shortage?.stalled ? shortage : undefined),
    nextAttempt: whyAwaitingAttempt(context, node, decision, inventory.proxmoxTime),
    networkNotes: describeNetworkChanges(node, survey.fitness),
    isBackupRunning: impact.backup === 'Running',
  };
}
