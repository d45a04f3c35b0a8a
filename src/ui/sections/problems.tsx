import {
  type ClusterView,
  type FailoverView,
  type ProblemView,
  SEVERITY_INDICATORS,
} from '../../presentation/cluster-view.ts';
import type { ConnectionProblem } from '../../presentation/ui-data.ts';
import { QuotedCode } from '../components/quoted-code.tsx';
import { StatusIcon } from '../components/status-icon.tsx';
import { shortTime } from '../components/times.tsx';

/**
 * Shows the worst problem's message, then lists the other problems. The worst problem's title is omitted,
 * because the page headline already shows it.
 */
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
              <StatusIcon indicator={SEVERITY_INDICATORS[problem.severity]} />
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
export function ProblemMessage({ kind, message, since }: ProblemView) {
  return (
    <>
      {since && `${kind === 'Stale' ? 'No update since' : 'Since'} ${shortTime(since)}. `}
      <QuotedCode text={message} />
    </>
  );
}

/** Warns that the web UI itself receives no updates. */
export function StaleBanner({ since, message }: ConnectionProblem) {
  return (
    <p class="outage" role="alert">
      <StatusIcon indicator="Wrong" />
      <span>
        <b>Stale data since {shortTime(since)}.</b> <QuotedCode text={message} />
      </span>
    </p>
  );
}

/**
 * Marks a view as outdated, so that it does not claim that the cluster is healthy or making progress, or that
 * losing a node is safe.
 */
export function asLastKnown(cluster: ClusterView): ClusterView {
  const { problems, indicator, headline, nodes, failover } = cluster;
  const withoutYes = (verdict: FailoverView | undefined): FailoverView | undefined =>
    verdict?.answer === 'Yes'
      ? { answer: 'Unknown', message: 'The cluster may have changed since the last check.' }
      : verdict;
  return {
    ...cluster,
    indicator: problems.length > 0 ? indicator : 'Unknown',
    headline: `Last known: ${headline}`,
    next: undefined,
    failover: withoutYes(failover),
    nodes: nodes.map((node) => ({ ...node, failover: withoutYes(node.failover) })),
  };
}
