import { useEffect, useState } from 'preact/hooks';
import type { ClusterView } from '../presentation/cluster-view.ts';
import type { ExplainedGuests } from '../presentation/guest-reasons.ts';
import type { Source } from './source.ts';

/** Fetches a cluster's guests after each evaluation. After an error, the last result is kept. */
export function useGuests(source: Source, { id, evaluated }: ClusterView) {
  const [state, setState] = useState<{ readonly found?: ExplainedGuests; readonly error?: string }>({});
  useEffect(() => {
    source.guests(id).then(
      (found) => setState({ found }),
      (error) => setState((last) => ({ ...last, error: String(error) })),
    );
  }, [source, id, evaluated]);
  return state;
}
