import { useEffect, useState } from 'preact/hooks';
import type { ClusterView } from '../../presentation/cluster-view.ts';
import type { ReportedGuests } from '../../presentation/guest-reasons.ts';
import type { Source } from './source.ts';

const RETRY_MS = 5_000;

interface LoadedGuests {
  /** The last successful result, which is kept when a later request fails. */
  readonly found?: ReportedGuests;
  readonly error?: string;
}

/** Loads a cluster's guests, and reloads them whenever their reports change. */
export function useGuests(
  source: Source,
  { id, reportsVersion }: Pick<ClusterView, 'id' | 'reportsVersion'>,
): LoadedGuests {
  const [loaded, setLoaded] = useState<LoadedGuests>({});
  useEffect(() => {
    let isCurrent = true;
    async function load(): Promise<void> {
      try {
        const found = await source.guests(id);
        if (isCurrent) setLoaded({ found });
      } catch (error) {
        if (!isCurrent) return;
        const message = error instanceof Error ? error.message : String(error);
        setLoaded((last) => ({ ...last, error: message }));
        setTimeout(() => void load(), RETRY_MS);
      }
    }
    void load();
    return () => {
      isCurrent = false;
    };
  }, [source, id, reportsVersion]);
  return loaded;
}
