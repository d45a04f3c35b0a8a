import type { ClusterView, Sign } from '../presentation/cluster-view.ts';
import { SignIcon } from './sign-icon.tsx';

const URGENCY: readonly Sign[] = ['Wrong', 'Asking', 'Working', 'Paused', 'Unknown', 'Good'];

/** Lists the clusters with their headlines, the most urgent first. */
export function Overview({ clusters }: { readonly clusters: readonly ClusterView[] }) {
  if (clusters.length === 0) {
    return (
      <div class="empty">
        <h1>There is no cluster yet.</h1>
        <p>
          You can see no PveCluster and no BalancePolicy here. Create both, and they appear. The manual says
          how, in docs/guides/install.md.
        </p>
      </div>
    );
  }
  const sorted = clusters.toSorted((a, b) => URGENCY.indexOf(a.sign) - URGENCY.indexOf(b.sign));
  const urgent = clusters.filter(({ sign }) => sign === 'Wrong' || sign === 'Asking').length;
  return (
    <>
      <h1>
        {urgent === 0
          ? `None of ${clusters.length} clusters needs you.`
          : `${urgent} of ${clusters.length} clusters ${urgent === 1 ? 'needs' : 'need'} you.`}
      </h1>
      <ol class="overview">
        {sorted.map((cluster) => (
          <li key={cluster.id}>
            <a href={`#${encodeURIComponent(cluster.id)}`}>
              <SignIcon sign={cluster.sign} />
              <span>
                <b>{cluster.headline}</b>
                <small>{cluster.why}</small>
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
  const loads = nodes
    .flatMap(({ loads: { [scale.name]: load } }) => (load ? [load] : []))
    .toSorted((a, b) => b.now - a.now);
  const width = 100 / Math.max(1, loads.length);
  return (
    <svg class="sparkline" width={Math.min(120, 11 * loads.length)} height="28" aria-hidden="true">
      {loads.map(({ now, isOut }, index) => {
        const height = Math.max(4, (now / scale.end) * 100);
        return (
          <rect
            key={`${index}`}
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
