import {
  type ReportContents,
  type ReportedGuests,
  reportedGuests,
} from '../../presentation/guest-reasons.ts';
import {
  type ActionResult,
  failedAction,
  HEARTBEAT_MS,
  type SavedPage,
  SECRET_HEADER,
  type UiAction,
  type UiChanges,
  type UiState,
} from '../../presentation/ui-data.ts';
import type { Secret } from './secret.ts';

/** The UI's data source: the local server, or the data embedded in a saved HTML file. */
export interface Source {
  /** Calls `show` with every new state. */
  follow(show: (state: UiState) => void): void;
  guests(cluster: string): Promise<ReportedGuests>;
  act(action: UiAction): Promise<ActionResult>;
}

export function savedSource({ state, guests }: SavedPage): Source {
  return {
    follow: (show) => show(state),
    guests: async (cluster) => reportedGuests(guests[cluster] ?? []),
    act: async () => failedAction('This page is read-only.'),
  };
}

/**
 * The delay before reconnecting. If the server has reached its limit of open streams, the UI polls at this
 * interval instead.
 */
const RETRY_MS = 1_000;
/** How long to wait for another tab to share its secret. */
const HANDOVER_MS = 200;
const SILENCE_TIMEOUT_MS = 4 * HEARTBEAT_MS;
const DISCONNECTED =
  'The command that serves this web UI does not respond. Start it again, and open the address that it prints.';

export function liveSource(secret: Secret): Source {
  const request = (path: string, init: RequestInit = {}) =>
    fetch(path, {
      ...init,
      headers: { [SECRET_HEADER]: secret.value(), 'content-type': 'application/json' },
    });

  async function follow(show: (state: UiState) => void): Promise<void> {
    let state: UiState = { source: '', clusters: [], outage: null, denials: undefined };
    let receivedAt = new Date();
    if (secret.value() === '') {
      secret.setAccepted(false);
      await sleep(HANDOVER_MS);
    }
    for (;;) {
      try {
        for await (const line of readLines((signal) => request('/updates', { signal }))) {
          secret.setAccepted(true);
          receivedAt = new Date();
          // An empty line is a heartbeat.
          if (line === '') continue;
          state = withChanges(state, JSON.parse(line) as UiChanges);
          show(state);
        }
      } catch (error) {
        secret.setAccepted(false);
        const message = error instanceof ForbiddenError ? error.message : DISCONNECTED;
        show({ ...state, outage: { since: state.outage?.since ?? receivedAt.toISOString(), message } });
      }
      await sleep(RETRY_MS);
    }
  }

  return {
    follow: (show) => void follow(show),
    async guests(cluster) {
      const response = await request(`/guests?cluster=${encodeURIComponent(cluster)}`);
      if (!response.ok) throw new Error(await response.text());
      return reportedGuests((await response.json()) as ReportContents[]);
    },
    async act(action) {
      const response = await request('/actions', { method: 'POST', body: JSON.stringify(action) });
      if (!response.ok) return failedAction(await response.text());
      return (await response.json()) as ActionResult;
    },
  };
}

function withChanges(state: UiState, changes: UiChanges): UiState {
  const clusters = changes.clusters?.flatMap((each) =>
    typeof each === 'string' ? state.clusters.filter(({ id }) => id === each) : each,
  );
  return { ...state, ...changes, clusters: clusters ?? state.clusters };
}

class ForbiddenError extends Error {}

/** Yields the lines of a streamed response, and throws if the stream stays silent for too long. */
async function* readLines(open: (signal: AbortSignal) => Promise<Response>): AsyncGenerator<string> {
  const connection = new AbortController();
  const withTimeout = <T>(pending: Promise<T>) => {
    const timer = setTimeout(() => connection.abort(), SILENCE_TIMEOUT_MS);
    return pending.finally(() => clearTimeout(timer));
  };
  try {
    const response = await withTimeout(open(connection.signal));
    if (response.status === 403) throw new ForbiddenError(await response.text());
    if (!response.ok || !response.body) throw new Error(`status ${response.status}`);
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    for (let partial = ''; ;) {
      const { done, value } = await withTimeout(reader.read());
      if (done) return;
      const lines = (partial + value).split('\n');
      partial = lines.pop() ?? '';
      yield* lines;
    }
  } finally {
    connection.abort();
  }
}

function sleep(milliseconds: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, milliseconds));
}
