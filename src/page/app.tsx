import { useEffect, useState } from 'preact/hooks';
import type { ClusterView } from '../presentation/cluster-view.ts';
import type { PageState } from '../presentation/page-data.ts';
import { ClusterPage } from './cluster-page.tsx';
import { StopEverything, useSteering } from './controls.tsx';
import { OldFigures } from './old-figures.tsx';
import { Overview } from './overview.tsx';
import { SignIcon } from './sign-icon.tsx';
import type { Source } from './source.ts';

export function App({ source }: { readonly source: Source }) {
  const [state, setState] = useState<PageState>();
  useEffect(() => source.follow(setState), [source]);
  const chosen = useFragment();
  const cluster =
    state &&
    (state.clusters.find(({ id }) => id === chosen) ??
      (state.clusters.length === 1 ? state.clusters[0] : undefined));
  const { steering, result } = useSteering(source, state?.rights);
  const title = cluster?.headline ?? 'Proxmox VE clusters';
  useEffect(() => {
    document.title = title;
  }, [title]);
  if (!state) return <main class="empty">Reading the clusters …</main>;
  const { clusters, trouble } = state;
  return (
    <>
      <header>
        {clusters.length > 1 && (
          <nav aria-label="Clusters">
            <Tab id="" name="All clusters" isCurrent={cluster === undefined} />
            {clusters
              .filter((each) => each === cluster || clusters.length <= MOST_TABS)
              .map((each) => (
                <Tab key={each.id} {...each} isCurrent={each === cluster} />
              ))}
          </nav>
        )}
        {steering && clusters.length > 0 && <StopEverything steering={steering} />}
      </header>
      <main>
        {trouble && <OldFigures {...trouble} />}
        {cluster ? (
          <ClusterPage key={cluster.id} cluster={cluster} source={source} steering={steering} />
        ) : (
          <Overview clusters={clusters} />
        )}
      </main>
      <footer>{state.source}</footer>
      {result}
    </>
  );
}

/** The maximum number of clusters that get a tab each. The overview lists all clusters. */
const MOST_TABS = 6;

interface TabProps extends Pick<ClusterView, 'id' | 'name'>, Partial<Pick<ClusterView, 'sign'>> {
  readonly isCurrent: boolean;
}

function Tab({ id, name, sign, isCurrent }: TabProps) {
  return (
    <a href={`#${encodeURIComponent(id)}`} aria-current={isCurrent ? 'page' : undefined}>
      {sign && <SignIcon sign={sign} />}
      {name}
    </a>
  );
}

function useFragment(): string {
  const read = () => decodeURIComponent(location.hash.slice(1));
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
