import { type ClusterView, type Problem, SEVERITY_SIGNS } from '../presentation/cluster-view.ts';
import type { Trouble } from '../presentation/page-data.ts';
import { SignIcon } from './sign-icon.tsx';
import { shortTime } from './times.tsx';

/** Explains the first problem, whose title is the headline, and lists the others. */
export function Problems({ problems: [worst, ...others] }: Pick<ClusterView, 'problems'>) {
  if (!worst) return null;
  return (
    <>
      <p class="why said">
        <ProblemMessage {...worst} />
      </p>
      {others.length > 0 && (
        <ul class="problems" aria-label="More problems">
          {others.map((problem) => (
            <li key={problem.title + problem.message}>
              <SignIcon sign={SEVERITY_SIGNS[problem.severity]} />
              <span>
                <b>{problem.title}.</b> <ProblemMessage {...problem} />
              </span>
            </li>
          ))}
        </ul>
      )}
    </>
  );
}

/** Renders a problem's message, with text in backquotes as code. */
export function ProblemMessage({ kind, message, since }: Problem) {
  return (
    <>
      {since && `${kind === 'Stale' ? 'No update since' : 'Since'} ${shortTime(since)}. `}
      {message
        .split(/`([^`]+)`/)
        .map((part, index) => (index % 2 === 0 ? part : <code key={`${index}`}>{part}</code>))}
    </>
  );
}

/** Warns that the web UI itself receives no updates. */
export function StaleBanner({ since, message }: Trouble) {
  return (
    <p class="trouble" role="alert">
      <SignIcon sign="Wrong" />
      <span>
        <b>Stale data since {shortTime(since)}.</b> {message}
      </span>
    </p>
  );
}

/** Marks a view that can no longer be refreshed, so that it shows neither health nor progress. */
export function asLastKnown(cluster: ClusterView): ClusterView {
  const { problems, sign, headline } = cluster;
  return {
    ...cluster,
    sign: problems.length > 0 ? sign : 'Unknown',
    headline: `Last known: ${headline}`,
    next: undefined,
  };
}

/** Replaces each node's failover verdict, because stale data must not suggest that a node can be spared. */
export function withUnknownFailover(cluster: ClusterView): ClusterView {
  const failover = { answer: 'Unknown', message: 'The last verdict is stale.' } as const;
  return { ...cluster, nodes: cluster.nodes.map((node) => (node.failover ? { ...node, failover } : node)) };
}
