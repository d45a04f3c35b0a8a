import { meaningOf } from '../api/block-reasons.ts';
import { REPORT_READ_TIME } from '../api/resource.ts';
import type { ExplainedGuest, ExplainedGuests } from '../balancing/diagnostics/explained-guests.ts';
import { type BlockKind, isAboutPermission } from '../balancing/model/block.ts';
import { compareNames } from '../balancing/model/order.ts';
import { abbreviateList, extendToOthers, listAlternatives, present } from '../lib/text/listing.ts';
import { adviseOnBlock, BLOCK_REMEDIES } from '../policy/impasse/block-remedies.ts';
import { readReports } from '../resources/report-contents.ts';
import { coverAllVmids, type ReportFacts } from '../resources/report-coverage.ts';
import type { StrategyAdviceView } from './strategy-advice.ts';

export { meaningOf } from '../api/block-reasons.ts';
export type { ExplainedGuest, ExplainedGuests } from '../balancing/diagnostics/explained-guests.ts';
export type { ReportContents } from '../resources/report-contents.ts';

/** The merged GuestReports of a policy. */
export interface ReportedGuests extends ExplainedGuests {
  /** Whether no report is missing. Otherwise the cluster may have more guests. */
  readonly isComplete: boolean;
  /** When the cluster was read for each guest's report, by VMID. A plan without Kubernetes has no such times. */
  readonly readTimes?: ReadonlyMap<number, string | undefined>;
}

export function reportedGuests(reports: readonly ReportFacts[]): ReportedGuests {
  const readTimes = reports.flatMap(({ metadata, guests }) =>
    guests.map(({ vmid }) => [vmid, metadata?.annotations?.[REPORT_READ_TIME]] as const),
  );
  return { ...readReports(reports), isComplete: coverAllVmids(reports), readTimes: new Map(readTimes) };
}

/** A human-readable explanation of why a guest stays on its node. */
export interface GuestExplanation {
  /** The reason's code. */
  readonly reason: string;
  /** The reason and any advice, in sentences. */
  readonly why: string;
  /** The rules that apply to the guest, such as `rule 'db'` or `HA rule 'apart'`. */
  readonly rules: readonly string[];
  /** The nodes that could take the guest, given enough free memory. */
  readonly possible: readonly string[];
  /** The words before the `possible` nodes, such as `Without the exclusion, it could go to`. */
  readonly possibleLead: string;
  /** A message that replaces `possible` if the possible targets are unknown. */
  readonly uncertainty?: string;
  /** Why the other nodes cannot take the guest, in sentences. Nodes with the same obstacle share one entry. */
  readonly obstacles: readonly { readonly nodes: readonly string[]; readonly why: string }[];
}

/**
 * Explains why a guest stays and where it could go.
 * @param maxNamed The maximum number of nodes to name per obstacle.
 */
export function explainGuest(
  guest: ExplainedGuest,
  nodes: ExplainedGuests['nodes'],
  strategyAdvice?: StrategyAdviceView,
  maxNamed = nodes.length,
): GuestExplanation {
  const { rules, haRules } = guest;
  const isStranded = nodes.some(({ name, offline }) => name === guest.node && offline);
  const others = isStranded ? [] : nodes.filter(({ name }) => name !== guest.node);
  const byObstacle = Map.groupBy(others, (node) => node.closed ?? obstacleAt(node.name, guest));
  const open = (byObstacle.get(undefined) ?? []).map(({ name }) => name);
  const isUncertain = guest.unexamined === true && open.length > 0;
  return {
    reason: guest.reason,
    why: present([describeReason(guest, strategyAdvice), guest.advice ?? remedyFor(guest)]).join(' '),
    rules: [...rules.map((name) => `rule '${name}'`), ...haRules.map((name) => `HA rule '${name}'`)],
    possible: isUncertain ? [] : open,
    possibleLead: introduceTargets(guest),
    ...(isUncertain && {
      uncertainty: `Its configuration has not been read yet, so it is unknown whether ${listAlternatives(open)} can take it.`,
    }),
    ...(isStranded && { uncertainty: `It cannot migrate until ${guest.node} is back online.` }),
    obstacles: [...byObstacle]
      .flatMap(([phrase, group]) => {
        const names = group.map(({ name }) => name);
        const lead = group[0]?.closed === undefined ? 'The guest cannot go to ' : '';
        const otherNames = abbreviateList(names.slice(1), maxNamed - 1);
        return phrase
          ? { nodes: names, why: extendToOthers(`${lead}${names[0]} ${phrase}`, otherNames) }
          : [];
      })
      .sort((left, right) => compareNames(left.nodes[0] ?? '', right.nodes[0] ?? '')),
  };
}

/** Returns why the guest may not go to a node, as a phrase that follows the node's name. */
function obstacleAt(node: string, guest: ExplainedGuest): string | undefined {
  const detail = guest.obstacles.find(({ nodes }) => nodes.includes(node))?.detail;
  if (detail === undefined) return undefined;
  return detail === guest.detail ? 'for the same reason' : `because ${detail}`;
}

/** Says what ends the reason why a guest stays, unless the reason's details say that themselves. */
export function remedyFor({
  reason,
  detail,
  type,
}: Pick<ExplainedGuest, 'reason' | 'detail' | 'type'>): string | undefined {
  const namesRemedy = isAboutPermission(reason) || reason === 'TiedToNode' || reason === 'StorageDisabled';
  if (!isBlockKind(reason) || (namesRemedy && detail !== undefined)) return undefined;
  return adviseOnBlock(reason, type && { type });
}

function isBlockKind(reason: string): reason is BlockKind {
  return Object.hasOwn(BLOCK_REMEDIES, reason);
}

function introduceTargets({ reason }: ExplainedGuest): string {
  if (reason === 'Excluded' || reason === 'NodeExcluded') return 'Without the exclusion, it could go to';
  const isFree = ['NotNeeded', 'Planned', 'Stopped', 'Expired'].includes(reason);
  return isFree ? 'It could go to' : 'Once it is free to move, it could go to';
}

/** Whether the advice is about this guest. No strategy would move a guest that is blocked. */
export function concernsGuest(
  advice: StrategyAdviceView | undefined,
  { reason }: ExplainedGuest,
): advice is StrategyAdviceView {
  return advice !== undefined && reason === 'NotNeeded';
}

function describeReason(explained: ExplainedGuest, advice: StrategyAdviceView | undefined): string {
  const { vmid, name, node, reason, detail, target, kubernetesNode } = explained;
  const role = kubernetesNode === undefined ? '' : `, the Kubernetes node ${kubernetesNode}`;
  const guest = name === undefined ? `Guest ${vmid}` : `${name} (${vmid}${role})`;
  switch (reason) {
    case 'Planned':
      return `${guest} does not stay: the plan migrates it from ${node} to ${target}.`;
    case 'NotNeeded':
      if (advice) return `${guest} stays on ${node}: the strategy Cslb does not move it.`;
      return `${guest} stays on ${node}: the plan does not need it to migrate.`;
    case 'Expired':
      return `The policy decides about ${guest} again at its next evaluation.`;
    case 'Stopped':
      return `${guest} stays on ${node}: it is stopped, and stopped guests migrate only when their node is drained.`;
  }
  return detail === undefined
    ? `${guest} stays on ${node}. ${meaningOf(reason)}`
    : `${guest} stays on ${node}: ${detail}.`;
}
