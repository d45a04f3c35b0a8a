import { useEffect, useState } from 'preact/hooks';
import { type ClusterView, isOutdated } from '../presentation/cluster-view.ts';
import { overviewHeadline } from '../presentation/overview-headline.ts';
import type { UiState } from '../presentation/ui-data.ts';
import { ClusterPage } from './cluster-page.tsx';
import { Message } from './components/quoted-code.tsx';
import { StatusIcon } from './components/status-icon.tsx';
import type { Source } from './data/source.ts';
import { Overview } from './overview.tsx';
import { useActions } from './sections/actions.tsx';
import { StopEverything } from './sections/controls.tsx';
import { asLastKnown, StaleBanner } from './sections/problems.tsx';

export function App({ source }: { readonly source: Source }) {
  const [state, setState] = useState<UiState>();
  useEffect(() => source.follow(setState), [source]);
  const chosen = useFragment();
  const { clusters: received = [], outage } = state ?? {};
  const clusters = outage ? received.map(asLastKnown) : received;
  const cluster =
    clusters.length === 1 ? clusters[0] : clusters.find(({ id }) => encodeURIComponent(id) === chosen);
  const { actions, notices } = useActions(source, state);
  const title =
    cluster?.headline ?? (clusters.length > 0 ? overviewHeadline(clusters) : 'Proxmox VE clusters');
  useEffect(() => {
    document.title = title;
  }, [title]);
  if (!state) return <main class="empty">Reading the clusters …</main>;
  if (outage && clusters.length === 0) {
    return (
      <main class="empty">
        <h1>Not connected.</h1>
        <Message text={outage.message} />
      </main>
    );
  }
  const isStale = Boolean(outage) || isOutdated(cluster?.problems ?? []);
  return (
    <>
      <header>
        {clusters.length > 1 && (
          <nav aria-label="Clusters">
            <Tab id="" name="All clusters" isCurrent={cluster === undefined} />
            {clusters
              .filter((each) => each === cluster || clusters.length <= MAX_TABS)
              .map((each) => (
                <Tab key={each.id} {...each} isCurrent={each === cluster} />
              ))}
          </nav>
        )}
        <span class="scope">{state.source}</span>
        {actions && clusters.length > 0 && <StopEverything actions={actions} />}
      </header>
      <main class={isStale ? 'stale' : ''}>
        {outage && <StaleBanner {...outage} />}
        {!cluster && notices}
        {cluster ? (
          <ClusterPage
            key={cluster.id}
            cluster={cluster}
            source={source}
            isStale={isStale}
            actions={actions}
            notices={notices}
          />
        ) : (
          <Overview clusters={clusters} />
        )}
      </main>
    </>
  );
}

/** The maximum number of clusters that get a tab each. The overview lists all clusters. */
const MAX_TABS = 6;

interface TabProps extends Pick<ClusterView, 'id' | 'name'>, Partial<Pick<ClusterView, 'indicator'>> {
  readonly isCurrent: boolean;
}

function Tab({ id, name, indicator, isCurrent }: TabProps) {
  return (
    <a href={`#${encodeURIComponent(id)}`} aria-current={isCurrent ? 'page' : undefined}>
      {indicator && <StatusIcon indicator={indicator} />}
      {name}
    </a>
  );
}

function useFragment(): string {
  const read = () => location.hash.slice(1);
  const [fragment, setFragment] = useState(read);
  useEffect(() => {
    const follow = () => {
      setFragment(read());
      scrollTo(0, 0);
    };
    addEventListener('hashchange', follow);
    return () => removeEventListener('hashchange', follow);
  }, []);
  return fragment;
}
