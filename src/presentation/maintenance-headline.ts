import type { MaintainedNode } from '../api/generated/node-maintenance.ts';
import { endsDrain, rebootsNodes } from '../api/maintenance-actions.ts';
import { entryState, isInMaintenance } from '../api/node-states.ts';
import { isSuspended } from '../api/suspension.ts';
import { abbreviateList } from '../lib/text/listing.ts';
import { areAllNodesDone } from '../maintenance/homes/last-round.ts';
import type { StoredMaintenance } from '../resources/kinds.ts';
import type { ClusterFacts } from './cluster-facts.ts';
import type { ClusterView } from './cluster-view.ts';
import { activityOf } from './maintenance-activity.ts';
import { describePosition } from './maintenance-progress.ts';
import { describePause, readyOf } from './readiness.ts';
import { hasPowerOffRisk, isOpen } from './view-maintenance.ts';

type Statement = Pick<ClusterView, 'indicator' | 'headline'>;

const MAX_NAMED_MAINTENANCES = 2;
const MAX_NAMED_NODES = 3;

/** Describes the maintenances that wait, or that keep a node empty. Undefined if there are none. */
export function describeOpenMaintenances(facts: ClusterFacts): Statement | undefined {
  const statements = facts.maintenances.filter(isOpen).map((each) => describeMaintenance(each, facts));
  if (statements.length === 0) return undefined;
  const sentences = statements.slice(0, MAX_NAMED_MAINTENANCES).map(({ headline }) => headline);
  const hasWarning = statements.some(({ indicator }) => indicator === 'Warning');
  return { indicator: hasWarning ? 'Warning' : 'Paused', headline: sentences.join(' ') };
}

/** Describes a maintenance in which a node has its turn. */
export function describeTurn(maintenance: StoredMaintenance, facts: ClusterFacts): string {
  const { kind } = activityOf(maintenance);
  const isReturn = endsDrain(maintenance.spec.action);
  if (kind === 'Paused' || (kind === 'Waiting' && isReturn))
    return describeMaintenance(maintenance, facts).headline;
  const position = describePosition(maintenance);
  const work = isReturn ? 'is getting its guests back' : 'is in maintenance';
  return `${maintenance.status?.node} of ${facts.name} ${work}${position ? ` (${position})` : ''}.`;
}

function describeMaintenance(maintenance: StoredMaintenance, facts: ClusterFacts): Statement {
  const { spec, status } = maintenance;
  const nodes = (status?.nodes ?? []).filter((node) => entryState(node) !== 'Done');
  const drained = nodes.find(({ state }) => state === 'Drained');
  const isDrain = !endsDrain(spec.action) && !rebootsNodes(spec.action);
  if (isDrain && drained) return describeDrainedNode(drained, maintenance, facts);
  const started = nodes.filter(isInMaintenance);
  const names = (started.length > 0 ? started : nodes).map(({ name }) => name);
  const isChecking = areAllNodesDone(status ?? {}) && readyOf(maintenance).reason === 'Maintaining';
  const listed = abbreviateList(names.length > 0 ? names : spec.nodes, MAX_NAMED_NODES);
  const work = isDrain ? 'drain of' : endsDrain(spec.action) ? 'return to' : 'reboot of';
  const state = isChecking ? 'is done, and its last guests are being checked' : describeWait(maintenance);
  return { indicator: 'Paused', headline: `The ${work} ${listed} in ${facts.name} ${state}.` };
}

function describeWait(maintenance: StoredMaintenance): string {
  const activity = activityOf(maintenance);
  if (activity.kind === 'Paused') return `is ${activity.pause}`;
  return readyOf(maintenance).reason === 'OutsideWindow' ? 'waits for its window' : 'is waiting';
}

function describeDrainedNode(
  node: MaintainedNode,
  maintenance: StoredMaintenance,
  facts: ClusterFacts,
): Statement {
  const state = (indicator: Statement['indicator'], ending: string) => ({
    indicator,
    headline: `${node.name} of ${facts.name} is drained${ending}.`,
  });
  if (facts.cluster?.status?.nodes?.offline?.includes(node.name)) return state('Paused', ', and offline');
  if (hasPowerOffRisk(node)) return state('Warning', ', but must not be switched off yet');
  if (isConfirmedEmpty(node, maintenance)) return state('Paused', ', and may be switched off');
  return state(
    'Paused',
    isSuspended(maintenance) ? `, but its maintenance is ${describePause(maintenance)}` : '',
  );
}

/** Whether the operator's last check of the present spec has found no guest and no risk. A paused drain checks nothing. */
function isConfirmedEmpty({ reason }: MaintainedNode, maintenance: StoredMaintenance): boolean {
  const { metadata, status } = maintenance;
  const isCurrent =
    status?.observedGeneration === metadata.generation && metadata.deletionTimestamp === undefined;
  return (
    isCurrent &&
    !isSuspended(maintenance) &&
    reason === 'Drained' &&
    readyOf(maintenance).reason === 'Drained'
  );
}
