import { present } from '../lib/text/listing.ts';
import { rankNodes } from '../presentation/charts/node-summaries.ts';
import type { ClusterView, Indicator } from '../presentation/cluster-view.ts';
import { overviewHeadline } from '../presentation/overview-headline.ts';
import { QuotedCode } from './components/quoted-code.tsx';
import { StatusIcon } from './components/status-icon.tsx';
import { ProblemMessage } from './sections/problems.tsx';

const URGENCY: readonly Indicator[] = ['Wrong', 'Warning', 'Asking', 'Unknown', 'Working', 'Paused', 'Good'];

function Details({ problems: [worst, ...others], nextMigrations, why }: ClusterView) {
  return (
    <>
      <small>
        {worst ? (
          <ProblemMessage {...worst} />
        ) : (
          <QuotedCode text={present([nextMigrations, why]).join(' ')} />
        )}
      </small>
      {others.length > 0 && (
        <small class="also">Also: {others.map(({ title }) => `${title}.`).join(' ')}</small>
      )}
    </>
  );
}

/** Lists the clusters with their headlines, the most urgent first. */
export function Overview({ clusters }: { readonly clusters: readonly ClusterView[] }) {
  if (clusters.length === 0) {
    return (
      <div class="empty">
        <h1>There is no cluster yet.</h1>
        <p>
          You can see no PveCluster and no BalancePolicy here. Create both with{' '}
          <code>kubectl cslb init HOST</code>, and they appear.
        </p>
      </div>
    );
  }
  const sorted = clusters.toSorted((a, b) => URGENCY.indexOf(a.indicator) - URGENCY.indexOf(b.indicator));
  return (
    <>
      <h1>{overviewHeadline(clusters)}</h1>
      <ol class="overview">
        {sorted.map((cluster) => (
          <li key={cluster.id}>
            <a href={`#${encodeURIComponent(cluster.id)}`}>
              <StatusIcon indicator={cluster.indicator} />
              <span>
                <b>{cluster.headline}</b>
                <Details {...cluster} />
              </span>
              <Sparkline cluster={cluster} />
            </a>
          </li>
        ))}
      </ol>
    </>
  );
}

/** Draws node loads as bars in descending order. A balanced cluster has bars of equal height. */
function Sparkline({ cluster: { nodes, scales } }: { readonly cluster: ClusterView }) {
  const [scale] = scales;
  if (scale === undefined) return null;
  const loads = rankNodes(scale, nodes);
  const width = 100 / Math.max(1, loads.length);
  return (
    <svg class="sparkline" width={Math.min(120, 11 * loads.length)} height="28" aria-hidden="true">
      {loads.map(({ name, now, isOut }, index) => {
        const height = Math.max(4, (now / scale.end) * 100);
        return (
          <rect
            key={name}
            fill={isOut ? 'var(--out)' : 'var(--now)'}
            opacity={isOut ? 1 : 0.7}
            x={`${index * width + width * 0.15}%`}
            width={`${width * 0.7}%`}
            y={`${100 - height}%`}
            height={`${height}%`}
          />
        );
      })}
    </svg>
  );
}
