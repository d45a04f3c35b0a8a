import { MAINTENANCE_LIMITS } from '../../api/generated/status-limits.ts';
import { untilEvent, type Wait } from '../../api/wait.ts';
import { assessOutage } from '../../balancing/outage/assess-outage.ts';
import { describeFinding, type Reading } from '../../balancing/outage/outage.ts';
import { unique } from '../../lib/collections.ts';
import { matchesAnyGlob } from '../../lib/text/glob.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import { asSentence } from '../../lib/text/sentence.ts';
import { shortenMessage } from '../../lib/text/shortened-text.ts';
import type { NodeFitness } from '../../proxmox/nodes/node-fitness.ts';
import { nameGuests } from './fitness.ts';
import { describeMissingNodes, type NodeInCluster, type NodeSurvey } from './obstacles.ts';

/** Warns the user of a drained node against a power-off that would stop other guests. This module does no I/O. */

type Risk = Pick<Wait, 'reason' | 'cause'>;

const STAYS_COMPLETE = 'The drain stays complete.';

/**
 * Returns the warning, with the reason of its first part, or undefined if the cluster can spare the node.
 *
 * @param survey Undefined for a node that is off already.
 */
export function warnOfPowerOff(
  place: NodeInCluster,
  survey: Reading<NodeSurvey> | undefined,
): Wait | undefined {
  const missingNodes = describeMissingNodes(place);
  const risks = survey ? risksOf(place, survey) : [];
  const reason = missingNodes === undefined ? risks[0]?.reason : 'NodeUnavailable';
  if (reason === undefined) return undefined;
  const lead = missingNodes ?? `Do not power ${place.node} off now, because other guests could stop.`;
  // A command prints the node's entry, which must have room for every risk.
  const room = MAINTENANCE_LIMITS['nodes[].message'] - `${lead} ${STAYS_COMPLETE}`.length;
  const share = Math.max(1, Math.floor(room / risks.length) - 1);
  const cause = [lead, ...risks.map((risk) => shortenMessage(risk.cause, share))].join(' ');
  return { reason, cause, until: untilEvent(STAYS_COMPLETE) };
}

function risksOf(place: NodeInCluster, survey: Reading<NodeSurvey>): readonly Risk[] {
  const { node, spec } = place;
  if (survey.kind === 'Unreadable')
    return [{ reason: 'NodeUnavailable', cause: asSentence(`${node} could not be read: ${survey.detail}`) }];
  const { impact, fitness } = survey.value;
  const { objections } = assessOutage(
    { kind: 'Planned', nodes: [node], ignoredCephWarnings: spec.ignoredCephWarnings ?? [] },
    impact,
  );
  const findingsOn = (subject: 'Quorum' | 'Ceph') =>
    unique(objections.filter((finding) => finding.subject === subject).map(describeFinding)).join(' ');
  const risks: readonly Risk[] = [
    { reason: 'ServesStorage', cause: describeServedStorages(place, fitness) },
    { reason: 'QuorumAtRisk', cause: findingsOn('Quorum') },
    { reason: 'CephUnhealthy', cause: findingsOn('Ceph') },
  ];
  return risks.filter(({ cause }) => cause !== '');
}

/** Returns an empty text if no running guest can depend on a storage of the node. */
function describeServedStorages({ node, spec }: NodeInCluster, fitness: NodeFitness): string {
  if (fitness.storageFailure !== undefined)
    return asSentence(`The storages that ${node} may serve could not be read: ${fitness.storageFailure}`);
  const neededStorages = fitness.servedStorages
    .filter(({ name }) => !matchesAnyGlob(spec.storagesThatMayBeOff ?? [], name))
    .filter(({ guests, unreadVmids }) => guests.length + unreadVmids.length > 0);
  if (neededStorages.length === 0) return '';
  const users = unique(neededStorages.flatMap(({ guests }) => guests));
  const unread = unique(neededStorages.flatMap(({ unreadVmids }) => unreadVmids));
  return present([
    `${node} serves the storage ${abbreviateList(neededStorages.map(({ name }) => name))}.`,
    users.length > 0 && `These guests would hang: ${nameGuests(users)}.`,
    unread.length > 0 && `Guests that could not be read may use it: ${abbreviateList(unread)}.`,
  ]).join(' ');
}
