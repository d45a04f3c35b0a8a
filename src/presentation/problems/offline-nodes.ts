import { guestLabel } from '../../balancing/model/guest-name.ts';
import { abbreviateList, countOf } from '../../lib/text/listing.ts';
import { isDrainedByPolicy, mayBeOff } from '../../resources/planned-outage.ts';
import type { ClusterFacts } from '../cluster-facts.ts';
import type { ProblemView } from '../cluster-view.ts';
import { maintainedNames, offlineAtNewerProbe, offlineNames } from '../current-nodes.ts';
import { reportedGuests } from '../guest-reasons.ts';

const ADVICE = 'Run `pvecm status` on a node that is online.';

/**
 * Reports nodes that are offline, unless they were drained or rebooted on purpose. Nodes that the probe has counted
 * but not named are reported by their number.
 */
export function offlineNodeProblems(facts: ClusterFacts): readonly ProblemView[] {
  const offline = namedOffline(facts);
  const maintained = maintainedNames(facts, mayBeOff);
  const down = offline.filter((name) => !maintained.includes(name) && !isDrainedByPolicy(name, facts.policy));
  const named = down.length === 0 ? [] : [describeNodes(down, facts)];
  const { total = 0, online = 0 } = facts.cluster?.status?.nodes ?? {};
  const count = total - online;
  const rebooted = rebootedSince(facts.cluster?.status?.lastProbeTime, facts);
  if (count <= new Set([...offline, ...maintained, ...rebooted]).size) return named;
  const title = `${count} of ${total} nodes ${count === 1 ? 'is' : 'are'} offline`;
  const message = `The last probe of the cluster found ${countOf(online, 'node')} online. ${ADVICE}`;
  return [{ kind: 'NodeDown', severity: 'Critical', title, message }, ...named];
}

/** Returns the nodes that were offline when last read, except those whose reboot has ended since. */
function namedOffline(facts: ClusterFacts): readonly string[] {
  const { nodes, lastEvaluationTime } = facts.policy?.status ?? {};
  const probed = offlineAtNewerProbe(facts);
  const rebooted = rebootedSince(probed ? facts.cluster?.status?.lastProbeTime : lastEvaluationTime, facts);
  return (probed ?? offlineNames(nodes)).filter((name) => !rebooted.includes(name));
}

/** Returns the nodes that came back from a maintenance's reboot after the given time. */
function rebootedSince(time: string | undefined, facts: ClusterFacts): readonly string[] {
  return maintainedNames(facts, ({ doneTime = '' }) => Date.parse(doneTime) > Date.parse(time ?? ''));
}

function describeNodes(names: readonly string[], { reports = [] }: ClusterFacts): ProblemView {
  const title =
    names.length === 1
      ? `${names[0]} is offline`
      : `${names.length} nodes are offline (${abbreviateList(names)})`;
  const problem = { kind: 'NodeDown', severity: 'Critical', title } as const;
  const reported = reportedGuests(reports);
  const guests = reported.guests.filter(({ node, reason }) => names.includes(node) && reason !== 'Template');
  // A report from before the outage misses the guests that have arrived on the node since it was written.
  const isCurrent = reports.every(({ nodes }) =>
    names.every((node) => nodes.some(({ name, offline }) => name === node && offline)),
  );
  const isComplete = reported.isComplete && isCurrent;
  if (guests.length > 0) {
    const count = `${isComplete ? '' : 'at least '}${countOf(guests.length, 'guest')}`;
    const message = `This affects ${count}: ${abbreviateList(guests.map(guestLabel))}. ${ADVICE}`;
    return { ...problem, message };
  }
  if (!isComplete) return { ...problem, message: `It is unknown which guests are affected. ${ADVICE}` };
  return { ...problem, severity: 'Warning', message: `No guests are left there. ${ADVICE}` };
}
