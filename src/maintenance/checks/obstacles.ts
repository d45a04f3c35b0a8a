import type { NodeMaintenanceSpec } from '../../api/generated/node-maintenance.ts';
import { rebootsNodes } from '../../api/maintenance-actions.ts';
import type { Reason } from '../../api/reasons.ts';
import { maintenanceModeCommand, REMEDIES } from '../../api/remedies.ts';
import { type Explanation, untilEvent, untilTime, type Wait, withOthers } from '../../api/wait.ts';
import { TARGET_UPTIME_SECONDS, targetUptimeAt } from '../../balancing/constraints/target-block.ts';
import { type Cluster, type Guest, isInRequestedMaintenance } from '../../balancing/model/cluster.ts';
import { clearOnbootCommand } from '../../balancing/model/guest-activity.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { type GuestVisibility, howToSeeAllGuests } from '../../balancing/model/guest-visibility.ts';
import { HA_IDLE_STATES } from '../../balancing/model/high-availability.ts';
import { compareNames } from '../../balancing/model/order.ts';
import {
  assessOutage,
  type OutageAssessment,
  type OutageFacts,
} from '../../balancing/outage/assess-outage.ts';
import { NO_MDS_CHECK } from '../../balancing/outage/ceph.ts';
import { describeFinding, type OutageFinding, type OutageSubject } from '../../balancing/outage/outage.ts';
import { ascending, indexBy, partition, unique } from '../../lib/collections.ts';
import { manualUrl } from '../../lib/manual.ts';
import { matchesAnyGlob } from '../../lib/text/glob.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import { shellQuote } from '../../lib/text/shell-quote.ts';
import { shortenBefore } from '../../lib/text/shortened-text.ts';
import { withoutBackticks } from '../../lib/text/untrusted-text.ts';
import { bulkShutdownWait } from '../../migrations/bulk-shutdown.ts';
import { haResetCommand } from '../../migrations/watch/harm-messages.ts';
import type { NodeFitness } from '../../proxmox/nodes/node-fitness.ts';
import type { ShutdownImpact } from '../../proxmox/nodes/shutdown-impact.ts';
import type { BulkShutdown } from '../../proxmox/tasks/bulk-shutdown.ts';
import { advise, type MaintenanceProgram } from '../state/advice.ts';
import type { HeldNode } from '../state/held-nodes.ts';
import { describeOrderOfEnds, explainFailingMove } from '../state/maintenance-mode.ts';
import { asStalled, COST_OF_STOPPING } from '../state/stall.ts';
import { assessFitness, nameGuests } from './fitness.ts';

/** What is known about a node apart from its running guests. */
export interface NodeSurvey extends GuestVisibility {
  /** When the survey was made, on the operator's clock. */
  readonly readTime: number;
  readonly impact: ShutdownImpact;
  readonly fitness: NodeFitness;
  /** The rebooted nodes that have lost a network, or may have. */
  readonly degradedNodes: readonly string[];
  /** Set if a rebooted node could not be checked for defects. */
  readonly unknownDefect?: Wait | undefined;
  /** The nodes that other maintenances have taken out of service. */
  readonly othersNodes: readonly HeldNode[];
  /**
   * Set if another maintenance holds the Proxmox cluster's reboot lock. That maintenance may belong to an
   * operator in another Kubernetes cluster.
   */
  readonly lock: Wait | undefined;
  /** Running migrations that no maintenance or policy started, formatted for messages. */
  readonly foreignMigrations: readonly string[];
  readonly bulkShutdown?: BulkShutdown | undefined;
  /** The privileges that the credentials lack, such as `Sys.PowerMgmt on /nodes`. */
  readonly missingPrivileges: readonly string[];
  /** Stopped guests that the reboot would start. */
  readonly wouldStart: readonly Guest[];
  /** The guests, on any node, in which the process runs that drives the maintenance. */
  readonly ownGuests?: readonly Guest[];
  /** The program that messages recommend. */
  readonly program: MaintenanceProgram;
  /** The command that drains this node alone. */
  readonly drainCommand: string;
}

/** The facts that decide whether a node may go down. Whether its guests can migrate is checked elsewhere. */
interface RebootPreconditions extends NodeSurvey {
  /** How to keep the Kubernetes nodes running that would go down with the node, if a setting can. */
  readonly kubernetesAdvice?: string | undefined;
  readonly node: string;
  readonly cluster: Cluster;
  readonly kubernetes: OutageFacts['kubernetes'];
  /** The maintenance's spec, which lists the accepted risks. */
  readonly spec: NodeMaintenanceSpec;
}

/** The preconditions that take no request to the node itself, which may be off. */
export type NodeInCluster = Pick<RebootPreconditions, 'node' | 'cluster' | 'spec'>;

/**
 * Returns every reason against taking the node down now, the most severe first, and the messages that are worth
 * reporting but block nothing.
 */
export function assessObstacles(facts: RebootPreconditions) {
  const { node, impact, kubernetes, spec } = facts;
  const { ignoredCephWarnings = [] } = spec;
  const outage = assessOutage(
    { kind: 'Planned', nodes: [node], ignoredCephWarnings },
    { ...impact, kubernetes },
  );
  const [quorum, services] = partition(
    outageObstacles(outage, facts),
    ({ reason }) => reason === 'QuorumAtRisk',
  );
  const fitness = assessFitness(node, facts.fitness, spec, facts.program);
  const obstacles = [
    obstacle('Forbidden', missingPrivileges(facts)),
    obstacle('Forbidden', deniedGuests(facts)),
    obstacle('ClusterHeld', otherMaintenance(facts)),
    facts.lock,
    ...quorum,
    // Report unavailable nodes first, because they are the root cause of most of the problems below.
    obstacle('NodeUnavailable', absentNodes(facts)),
    obstacle('NodeUnavailable', recentlyBootedNodes(facts)),
    facts.unknownDefect,
    facts.bulkShutdown && bulkShutdownWait(facts.bulkShutdown),
    obstacle('HaBusy', busyHa(facts)),
    ...services,
    ...fitness.obstacles,
    obstacle('NodeBusy', tasks(facts)),
    obstacle('GuestsLeft', unwantedStarts(facts)),
  ].filter((why) => why !== undefined);
  return { obstacles, notes: [...fitness.notes, ...notesOf(facts, outage)] };
}

/** @param found Falsy if the obstacle does not apply. */
function obstacle(reason: Reason, found: Found): Wait | undefined {
  return found ? { reason, ...found } : undefined;
}

type Found = Explanation | false | undefined;

const OUTAGE_REASONS: Readonly<Record<OutageSubject, Reason>> = {
  Quorum: 'QuorumAtRisk',
  Ceph: 'CephUnhealthy',
  Kubernetes: 'GuestsLeft',
};
const MAX_FINDINGS = 3;
const UNTIL_IT_HAS_PASSED = untilEvent(REMEDIES.Wait);

/** Returns one reason to wait for each subject that objects. A check whose result is `Unknown` objects too. */
function outageObstacles(
  { objections }: OutageAssessment,
  { program, impact, kubernetesAdvice }: RebootPreconditions,
): readonly Wait[] {
  return [...Map.groupBy(objections, ({ subject }) => subject)].map(([subject, findings]) => {
    const shownFindings = findingsToShow(findings);
    const { message, remedy } = shownFindings.at(-1) ?? {};
    const earlierTexts = shownFindings.slice(0, -1).map(describeFinding);
    const isPermanent = findings.some((finding) => finding.isPermanent);
    const advice = present([
      remedy && `${remedy}.`,
      subject === 'Kubernetes' && isPermanent && kubernetesAdvice,
      subject === 'Ceph' && adviseOnCeph(findings, program),
      subject === 'Quorum' && impact.isQDeviceUnknown && advise(program, 'DenyQDevice'),
    ]).join(' ');
    const reason = OUTAGE_REASONS[subject];
    const cause = [...earlierTexts, `${message}${remedy ? ':' : '.'}`].join(' ');
    const wait: Wait =
      remedy || (isPermanent && advice)
        ? { reason, cause, advice }
        : { reason, cause, until: UNTIL_IT_HAS_PASSED, advice: advice || undefined };
    return isPermanent ? asStalled(wait) : wait;
  });
}

/** Returns the first few findings, and each later finding that adds a remedy. */
function findingsToShow(findings: readonly OutageFinding[]): readonly OutageFinding[] {
  const distinct = [...indexBy(findings, describeFinding).values()];
  const remedies = distinct.map(({ remedy }) => remedy);
  return distinct.filter(
    ({ remedy }, at) => at < MAX_FINDINGS || (remedy !== undefined && remedies.indexOf(remedy) === at),
  );
}

/** Says how to get past Ceph's findings. It names all health checks, so that a user can accept them in one step. */
function adviseOnCeph(findings: readonly OutageFinding[], program: MaintenanceProgram): string | undefined {
  const checks = unique(present(findings.map(checkToAccept)));
  const hasRemedy = findings.some(({ remedy }) => remedy !== undefined);
  const repair = hasRemedy
    ? undefined
    : 'If Ceph does not recover, `ceph health detail` says what to repair.';
  if (checks.length === 0 || findings.some(({ check }) => check === undefined)) return repair;
  const ignore = advise(program, 'IgnoreCephWarnings', checks.join(', '));
  if (ignore !== undefined || !checks.every(canBeMuted)) return ignore ?? repair;
  // Without `--sticky`, Ceph drops a mute when the check's count rises, as it does when a rebooted node's OSDs return.
  const commands = checks.map((check) => `ceph health mute ${check} 1d --sticky`).join(' && ');
  return `To reboot anyway, run \`${commands}\` on a node.`;
}

/**
 * Leaves out the checks that a command ends. Accepting a check of flags would also accept worse flags that are set
 * later, and accepting a missing manager leaves Ceph unreadable.
 */
function checkToAccept({ check, remedy }: OutageFinding): string | undefined {
  return remedy === undefined || check === NO_MDS_CHECK ? check : undefined;
}

/** The lack of a standby is our own prediction, which Ceph cannot mute. An odd name must not reach a shell. */
function canBeMuted(check: string): boolean {
  return check !== NO_MDS_CHECK && /^\w+$/.test(check);
}

function missingPrivileges({
  missingPrivileges,
  seesAllGuests,
  deniedPaths,
  program,
}: RebootPreconditions): Found {
  const privileges = present([...missingPrivileges, !seesAllGuests && !deniedPaths && 'VM.Audit on /vms']);
  if (privileges.length === 0) return undefined;
  return {
    cause: `The credentials lack ${privileges.join(', ')}:`,
    advice: `run \`${program} init HOST --maintenance\`, or see ${manualUrl('docs/guides/maintenance.md')} for a token of your own.`,
    stalled: true,
  };
}

/** Proxmox does not say where a hidden guest is, so it holds up every node. */
function deniedGuests(facts: RebootPreconditions): Found {
  if (!facts.deniedPaths) return undefined;
  return {
    cause: `Guests that the credentials may not see could go down with ${facts.node}:`,
    advice: `${howToSeeAllGuests(facts)}. To keep a guest from being balanced, exclude it instead.`,
    stalled: true,
    isDenied: true,
  };
}

/** The command that holds a node may be dead, so its lock is reported too: only the lock names the guests that are down. */
function otherMaintenance({ othersNodes: [other], lock }: RebootPreconditions): Found {
  if (!other) return undefined;
  const cause = `${other.holder} has ${other.name}, and only one node may be down at a time.`;
  if (other.howToEnd === undefined)
    return { cause, until: untilEvent(`This maintenance waits until ${other.name} is back in service.`) };
  return withOthers({ cause, advice: other.howToEnd, stalled: lock?.stalled === true }, lock ? [lock] : []);
}

function absentNodes(preconditions: RebootPreconditions): Found {
  const absentNodes = unavailableNodes(preconditions).filter(({ mayBeOff }) => !mayBeOff);
  if (absentNodes.length === 0) return false;
  const cause = describeUnavailable(absentNodes);
  // A node whose statistics are stale is up, and its detail says what to check.
  if (absentNodes.every(({ isStale }) => isStale)) return { cause, until: UNTIL_IT_HAS_PASSED };
  const { node, cluster, program } = preconditions;
  const advice = advise(program, 'BringNodeBack');
  const nodeInMode = absentNodes.find(({ byRequest }) => byRequest);
  if (!nodeInMode) return { cause, advice };
  // An admin who has put this node into the mode too is waiting for us, so nobody is about to end the other node's mode.
  const stalled = isInRequestedMaintenance(cluster.nodes.find(({ name }) => name === node));
  const command = maintenanceModeCommand('disable', nodeInMode.name);
  return { cause, advice: `${advice} To end the mode of ${nodeInMode.name}: ${command}.`, stalled };
}

function describeUnavailable(nodes: ReturnType<typeof unavailableNodes>): string {
  return `Not available: ${abbreviateList(nodes.map(({ name, detail }) => `${name} (${detail})`))}.`;
}

/** The node's entry in the status needs room for the other risks of a power-off too. */
const MAX_MISSING_NODES_LENGTH = 300;

/**
 * Warns the user of a drained node that other nodes are missing. Nodes that may be off count only if no majority of
 * the nodes would remain.
 */
export function describeMissingNodes(facts: NodeInCluster): string | undefined {
  const { node, cluster } = facts;
  const missingNodes = unavailableNodes(facts).filter(({ name }) => name !== node);
  const isOff = cluster.nodes.some(({ name, availability }) => name === node && availability === 'Offline');
  const remainingCount = cluster.nodes.length - missingNodes.length - 1;
  const keepsMajority = 2 * remainingCount > cluster.nodes.length;
  const namedNodes = missingNodes.filter(({ mayBeOff }) => !mayBeOff || !keepsMajority);
  if (namedNodes.length === 0) return undefined;
  const advice = keepsMajority
    ? `Before you power ${node} off, check that the cluster can spare a further node.`
    : `Do not power ${node} off meanwhile, because the cluster could lose its quorum.`;
  return shortenBefore(describeUnavailable(namedNodes), !isOff && advice, MAX_MISSING_NODES_LENGTH);
}

/** Names the templates on a node that is kept empty. A reboot is too short for them to matter. */
export function describeStayingTemplates({ node, cluster, spec }: NodeInCluster): string | undefined {
  const templates = cluster.guests.filter((guest) => guest.node === node && guest.template);
  if (rebootsNodes(spec.action) || templates.length === 0) return undefined;
  const names = templates.sort(ascending(({ vmid }) => vmid)).map(vmidAndName);
  return `Templates stay on ${node}: ${abbreviateList(names)}. Migrate them yourself to clone them while it is off, or to keep their local disks if you reinstall it.`;
}

/** Returns the unavailable nodes. The node to reboot is left out if it is only in HA maintenance mode. */
function unavailableNodes({ node, cluster, spec: { nodesThatMayBeOff = [] } }: NodeInCluster) {
  return cluster.nodes
    .flatMap((each) => (each.availability === 'Online' ? [] : [each]))
    .filter(({ name, availability }) => name !== node || availability !== 'Maintenance')
    .sort((one, other) => compareNames(one.name, other.name))
    .map((absent) => {
      // A node that is still shutting down does not count as off, because the quorum still includes its vote.
      const isOff = absent.availability === 'Offline' || absent.byRequest === true;
      const isAllowed = absent.name !== node && matchesAnyGlob(nodesThatMayBeOff, absent.name);
      return {
        name: absent.name,
        detail: absent.detail,
        byRequest: absent.byRequest,
        mayBeOff: isOff && isAllowed,
        isStale: absent.statsProblem === 'Stale',
      };
    });
}

/**
 * Reports nodes that have just booted and may not be ready for load. The node to reboot needs a minimum
 * uptime too, because its reboot is later detected by a short uptime.
 */
function recentlyBootedNodes({ node, cluster, readTime }: RebootPreconditions): Found {
  const justBooted = cluster.nodes
    .filter(({ name, availability }) => name === node || availability === 'Online')
    .filter(({ uptimeSeconds }) => uptimeSeconds < TARGET_UPTIME_SECONDS);
  if (justBooted.length === 0) return undefined;
  const endTime = targetUptimeAt(Math.min(...justBooted.map(({ uptimeSeconds }) => uptimeSeconds)), readTime);
  return {
    cause: `Up for less than 5 minutes: ${abbreviateList(justBooted.map(({ name }) => name))}.`,
    until: untilTime(endTime, (time) => `The maintenance waits until ${time}.`),
  };
}

function busyHa({ node, cluster: { guests, ha, nodes } }: RebootPreconditions): Found {
  // On a node in HA's maintenance mode, a failing move is reported as the reason why its guest stays.
  const isInMode = isInRequestedMaintenance(nodes.find(({ name }) => name === node));
  const haGuests = guests.filter((guest) => guest.ha !== undefined);
  const failingGuest = haGuests.find((guest) => guest.ha?.isMoveFailing);
  const until = UNTIL_IT_HAS_PASSED;
  if (failingGuest)
    return !(isInMode && failingGuest.node === node) && { ...explainFailingMove(failingGuest), until };
  // The HA state `error` does not count as busy, because HA leaves such a guest alone until a user acts.
  const busyGuests = haGuests
    .filter((guest) => !HA_IDLE_STATES.includes(guest.ha?.state) && guest.ha?.state !== 'error')
    .sort(ascending(({ vmid }) => vmid))
    .map((guest) => `${guest.vmid} (${guest.ha?.state})`);
  if (busyGuests.length > 0)
    return { cause: `Proxmox HA is busy with guests: ${abbreviateList(busyGuests)}.`, until };
  if (haGuests.length === 0 || ha.hold === undefined) return undefined;
  return { cause: `Proxmox HA cannot move guests now: ${ha.hold}.`, until };
}

function tasks({ node, impact, foreignMigrations }: RebootPreconditions): Found {
  const [oldTasks] = impact.oldTasks;
  const cause = present([
    impact.tasks.length > 0 && `Tasks run on ${node}: ${abbreviateList(impact.tasks)}.`,
    foreignMigrations.length > 0 &&
      `Another client is migrating guests: ${withoutBackticks(abbreviateList(foreignMigrations))}.`,
    oldTasks && `${oldTasks.name} has run for more than a day.`,
  ]).join(' ');
  if (!oldTasks)
    return cause !== '' && { cause, until: untilEvent('The maintenance waits until they have ended.') };
  const advice = `If it hangs, stop it, ${COST_OF_STOPPING}: \`pvesh delete ${shellQuote(`/nodes/${node}/tasks/${oldTasks.upid}`)}\`.`;
  return { cause, advice, stalled: true };
}

function unwantedStarts({ node, wouldStart, spec }: RebootPreconditions): Found {
  const [firstGuest] = wouldStart;
  if (!firstGuest || spec.stoppedGuestsWithOnboot !== 'Wait') return undefined;
  const cause = `The reboot of ${node} would start guests that are stopped: ${nameGuests(wouldStart)}.`;
  return { cause, advice: `Clear their onboot: \`${clearOnbootCommand(firstGuest)}\`.`, stalled: true };
}

function notesOf(preconditions: RebootPreconditions, outage: OutageAssessment): readonly string[] {
  const { node, wouldStart, cluster } = preconditions;
  const offNodes = unavailableNodes(preconditions).filter(({ mayBeOff }) => mayBeOff);
  const inErrorState = cluster.guests.filter(({ ha }) => ha?.state === 'error');
  const [firstGuest] = inErrorState;
  return present([
    wouldStart.length > 0 &&
      `The reboot of ${node} starts guests that are stopped now: ${nameGuests(wouldStart)}.`,
    describeStayingTemplates(preconditions),
    describeOrderOfEnds(preconditions),
    offNodes.length > 0 && `May be off: ${abbreviateList(offNodes.map(({ name }) => name))}.`,
    ...outage.notes.map(describeFinding),
    firstGuest &&
      `Guests are in the HA error state: ${abbreviateList(inErrorState.map(({ vmid }) => vmid))}. For ${firstGuest.vmid}, ${haErrorCommands(firstGuest)}.`,
  ]);
}

/** Says how to clear HA's `error` state. */
export function haErrorCommands(guest: Guest): string {
  const cost = guest.status === 'running' ? ', which restarts the guest' : '';
  return `fix the cause, then run \`${haResetCommand(guest)}\`${cost}`;
}
