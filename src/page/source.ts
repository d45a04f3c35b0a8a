import { type ExplainedGuests, type ReportContents, readReports } from '../presentation/guest-reasons.ts';
import {
  type ActionResult,
  type PageAction,
  type PageChanges,
  type PageState,
  type SavedPage,
  SECRET_HEADER,
} from '../presentation/page-data.ts';

/** The UI's data source: the local server, or the data embedded in a saved HTML file. */
export interface Source {
  /** Calls `show` with every new state. */
  follow(show: (state: PageState) => void): void;
  guests(cluster: string): Promise<ExplainedGuests>;
  act(action: PageAction): Promise<ActionResult>;
}

export function savedSource({ state, guests }: SavedPage): Source {
  return {
    follow: (show) => show(state),
    guests: async (cluster) => readReports(guests[cluster] ?? []),
    act: async () => ({ lines: ['This page only shows.'], isDone: false }),
  };
}

const RETRY_MS = 1_000;

export function liveSource(secret: string): Source {
  const headers = { [SECRET_HEADER]: secret };

  async function follow(show: (state: PageState) => void): Promise<void> {
    let state: PageState = { source: '', clusters: [], trouble: null, rights: undefined };
    for (;;) {
      try {
        for await (const changes of changesIn(await fetch('/updates', { headers }))) {
          const { clusters: known } = state;
          const clusters = changes.clusters?.flatMap((each) =>
            typeof each === 'string' ? known.filter(({ id }) => id === each) : each,
          );
          state = { ...state, ...changes, clusters: clusters ?? known };
          show(state);
        }
        throw new Error('the connection has ended');
      } catch (error) {
        const isRefused = error instanceof RefusedError;
        const message = isRefused
          ? error.message
          : 'The program that shows this page has ended. Start it again for new figures.';
        state = { ...state, trouble: { since: state.trouble?.since ?? new Date().toISOString(), message } };
        show(state);
        if (isRefused) return;
      }
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }

  return {
    follow: (show) => void follow(show),
    async guests(cluster) {
      const response = await fetch(`/guests?cluster=${encodeURIComponent(cluster)}`, { headers });
      return readReports(response.ok ? ((await response.json()) as ReportContents[]) : []);
    },
    async act(action) {
      const response = await fetch('/actions', {
        method: 'POST',
        headers: { ...headers, 'content-type': 'application/json' },
        body: JSON.stringify(action),
      });
      if (!response.ok) return { lines: [await response.text()], isDone: false };
      return (await response.json()) as ActionResult;
    },
  };
}

class RefusedError extends Error {}

async function* changesIn(response: Response): AsyncGenerator<PageChanges> {
  if (response.status === 403) throw new RefusedError(await response.text());
  if (!response.ok || !response.body) throw new Error(`status ${response.status}`);
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (;;) {
    const { done, value } = await reader.read();
    if (done) return;
    const lines = (rest + value).split('\n');
    rest = lines.pop() ?? '';
    // Empty lines are keep-alives.
    for (const line of lines) if (line !== '') yield JSON.parse(line) as PageChanges;
  }
}
