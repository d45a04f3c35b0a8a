import { isDeepStrictEqual } from 'node:util';
import { indexBy } from '../../lib/collections.ts';
import type { ReportContents } from '../../presentation/guest-reasons.ts';
import type { ActionResult, UiAction, UiChanges, UiState } from '../../presentation/ui-data.ts';

/** The web UI's backend: its data and its actions. */
export interface UiFeed {
  state(): UiState;
  /** Calls `listener` on every change, and returns a function that unsubscribes. */
  follow(listener: (changes: UiChanges) => void): () => void;
  /** Returns the guest reports of a cluster. */
  guests(cluster: string): Promise<readonly ReportContents[]>;
  /** Executes an action. Undefined if the UI is read-only. */
  readonly act?: (action: UiAction) => Promise<ActionResult>;
}

/** Holds the state of a feed, and notifies its listeners. */
export function publishState(initial: UiState) {
  let state = initial;
  const listeners = new Set<(changes: UiChanges) => void>();
  return {
    state: () => state,
    follow(listener: (changes: UiChanges) => void) {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
    /** Updates the state, and sends the changed fields to the listeners. */
    publish(update: Partial<UiState>): void {
      const before = new Map<string, unknown>(Object.entries(state));
      const changed = Object.entries(update).filter(
        ([name, value]) => !isDeepStrictEqual(value, before.get(name)),
      );
      if (changed.length === 0) return;
      const known = indexBy(state.clusters, ({ id }) => id);
      state = { ...state, ...update };
      const changes: UiChanges = Object.fromEntries(changed);
      const clusters = changes.clusters && {
        clusters: state.clusters.map((cluster) =>
          isDeepStrictEqual(cluster, known.get(cluster.id)) ? cluster.id : cluster,
        ),
      };
      for (const listener of listeners) listener({ ...changes, ...clusters });
    },
  };
}
