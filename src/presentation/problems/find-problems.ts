import { ascending } from '../../lib/collections.ts';
import { describeVersionSkew } from '../../resources/operator-version.ts';
import type { ClusterFacts } from '../cluster-facts.ts';
import { PROBLEM_KINDS, type ProblemView } from '../cluster-view.ts';
import { conditionProblems } from './condition-problems.ts';
import { migrationProblems } from './migration-problems.ts';
import { offlineNodeProblems } from './offline-nodes.ts';
import { stalenessProblems } from './staleness.ts';

/**
 * Returns everything that is wrong with a cluster, ranked by severity and then by kind. The overview, the
 * headline and `kubectl cslb status` all show this list.
 */
export function findProblems(facts: ClusterFacts, now: number): readonly ProblemView[] {
  return [
    ...stalenessProblems(facts, now),
    ...conditionProblems(facts),
    ...offlineNodeProblems(facts),
    ...migrationProblems(facts, now),
    ...unreadableKindProblems(facts),
    ...versionProblems(facts),
  ].toSorted(ascending(rankOf));
}

function rankOf({ severity, kind }: ProblemView): number {
  return (severity === 'Critical' ? 0 : PROBLEM_KINDS.length) + PROBLEM_KINDS.indexOf(kind);
}

/** A PveCluster without a status has no operator yet, which is another problem. A state file needs none. */
function versionProblems({ cluster, commands }: ClusterFacts): readonly ProblemView[] {
  const message = !commands && cluster?.status && describeVersionSkew(cluster);
  const title = 'The operator has another version';
  return message ? [{ kind: 'VersionSkew', severity: 'Warning', title, message }] : [];
}

function unreadableKindProblems({ unreadableKinds = [] }: ClusterFacts): readonly ProblemView[] {
  return unreadableKinds.map((kind) => ({
    kind: 'DataIncomplete',
    severity: 'Warning',
    title: `${kind}s are unreadable`,
    message: 'Their problems are not shown. Check that you have the role view in this namespace.',
  }));
}
