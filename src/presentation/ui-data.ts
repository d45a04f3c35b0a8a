import type { ClusterView } from './cluster-view.ts';
import type { ReportContents } from './guest-reasons.ts';

/** Everything that the web UI shows. The server streams it as JSON lines: first in full, then the changes. */
export interface UiState {
  /** The origin of the data, such as `Context prod, namespace lab` or `Recorded in lab.json`. */
  readonly source: string;
  readonly clusters: readonly ClusterView[];
  /** Why the data cannot be refreshed. An update clears it with null, because JSON has no undefined. */
  readonly outage: ConnectionProblem | null | undefined;
  /**
   * The user's write permissions, keyed by `permissionKey` (kind and namespace). A value is null if the user
   * may change those objects, and otherwise explains the denial. The field is undefined if the UI is
   * read-only.
   */
  readonly denials: Readonly<Record<string, string | null>> | undefined;
}

/** The fields that have changed. An unchanged cluster is sent as its ID. */
export type UiChanges = Partial<Omit<UiState, 'clusters'>> & {
  readonly clusters?: readonly (ClusterView | string)[];
};

export interface ConnectionProblem {
  readonly since: string;
  readonly message: string;
}

export function permissionKey(kind: string, namespace: string): string {
  return `${kind}/${namespace}`;
}

/** The actions that need only an object's namespace and name. */
export const OBJECT_ACTIONS = [
  'Run',
  'Suspend',
  'Resume',
  'SuspendMaintenance',
  'ResumeMaintenance',
] as const;

/** The request that a button sends. */
export type UiAction =
  | { readonly kind: 'Approve'; readonly namespace: string; readonly name: string; readonly plan: string }
  | { readonly kind: (typeof OBJECT_ACTIONS)[number]; readonly namespace: string; readonly name: string }
  | { readonly kind: 'StopEverything' };

export interface ActionLine {
  readonly level: 'info' | 'warning' | 'error';
  readonly text: string;
}

export interface ActionResult {
  /** The output of the `kubectl cslb` command that corresponds to the action. */
  readonly lines: readonly ActionLine[];
  /**
   * - `Unconfirmed`: a suspension is stored, but the operator has not confirmed that it holds.
   * - `StillSuspended`: a stop has ended, but the object keeps its own suspension.
   * - `Failed`: the action, or a part of it, did not happen.
   */
  readonly outcome: 'Done' | 'Unconfirmed' | 'StillSuspended' | 'Failed';
}

export function failedAction(text: string): ActionResult {
  return { outcome: 'Failed', lines: [{ level: 'error', text }] };
}

/** The data embedded in a self-contained HTML file. */
export interface SavedPage {
  readonly state: UiState;
  /** The guest reports, by cluster ID. */
  readonly guests: Readonly<Record<string, readonly ReportContents[]>>;
}

/**
 * The request header with the secret that authenticates the browser. Other websites cannot set this header.
 */
export const SECRET_HEADER = 'x-cslb-secret';

/** How often the update stream sends an empty line, so that the browser notices a hung connection. */
export const HEARTBEAT_MS = 5_000;
