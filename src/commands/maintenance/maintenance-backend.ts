import type {
  MaintainedNode,
  NodeMaintenanceSpec,
  PreviewStatus,
} from '../../api/generated/node-maintenance.ts';
import type { MovePermission } from '../../balancing/model/permissions.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { skippedKernelNotes } from '../../maintenance/preview/kernel-notes.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';
import type { CommandIo } from '../command.ts';

/** What the parts of `drain` and `reboot` share, in `kubectl cslb` and in `cslb`. */
export interface MaintenanceSession {
  readonly io: CommandIo;
  /** Aborted by Ctrl-C. */
  readonly stop: AbortSignal;
  readonly backend: MaintenanceBackend;
}

/** A spec without the fields that have defaults. */
export type NewSpec = Partial<NodeMaintenanceSpec> &
  Pick<NodeMaintenanceSpec, 'clusterRef' | 'nodes' | 'action'>;

/**
 * Whether a maintenance's conditions are younger than the command.
 * - `Fresh`: the operator has confirmed or withdrawn them.
 * - `Likely`: an operator runs and has had the time to change them, but has confirmed nothing, as for a user who may only read.
 * - `Unknown`: no operator is known to have looked.
 */
export type Freshness = 'Fresh' | 'Likely' | 'Unknown';

/** The previews from which one proposal is made. */
export interface ProposalPreviews {
  /** The permissions that the policies have, or undefined if the policies cannot be read. */
  readonly policyPermissions: readonly MovePermission[] | undefined;
  /** The permissions of an unfinished return whose place the maintenance takes. Its guests need them to come home. */
  readonly returnPermissions?: readonly MovePermission[];
  /** All calls share one read of the cluster. */
  previewOf(spec: NewSpec): Promise<PreviewStatus>;
}

/** Where a maintenance is stored and runs: in Kubernetes with the operator, or in a file with this process. */
export interface MaintenanceBackend {
  /** Returns the maintenance that an earlier command created for the same work, if it is still under way. */
  findUnderWay(spec: NewSpec): Promise<StoredMaintenance | undefined>;
  /**
   * Returns when a user accepted the maintenance's preview. Undefined if it needs no command to go on, or comes from a
   * manifest: such a maintenance does not expire.
   */
  consentTimeOf(maintenance: StoredMaintenance): string | undefined;
  /** Called once for each proposal, before anything is created. */
  beginPreviews(spec: NewSpec): Promise<ProposalPreviews>;
  /** Returns the preview of the nodes that an earlier command's maintenance has left, if there is one. */
  previewRest(maintenance: StoredMaintenance, nodes: readonly string[]): Promise<PreviewStatus | undefined>;
  /** Warns if the preview stops the guest that this command runs in. Absent if the maintenance never does that. */
  describeOwnDowntime?(preview: PreviewStatus): string | undefined;
  /** Returns the manifest for `--export`. */
  manifestOf(name: string, spec: NewSpec): object;
  /** Stores the maintenance, which then starts. `order` has its nodes as the accepted preview lists them. */
  create(name: string, spec: NewSpec, order: readonly string[]): Promise<void>;
  /** Starts a new round in the place of a suspended one, and keeps where guests belong. Returns the round's name. */
  renew(earlier: StoredMaintenance, name: string, spec: NewSpec, order: readonly string[]): Promise<string>;
  /** Like `resume`, but the maintenance starts no migration and no reboot until `renew`. */
  suspend(maintenance: StoredMaintenance): Promise<Freshness | 'Interrupted'>;
  /** Has an earlier command's maintenance checked again. From then on, `read` shows the result. */
  resume(maintenance: StoredMaintenance): Promise<Freshness | 'Interrupted'>;
  /**
   * Returns the maintenance as it is now, or undefined if it has been deleted. Call it every few seconds, also while
   * waiting for something else, because a maintenance in a file advances only within this call.
   */
  read(name: string): Promise<StoredMaintenance | 'Unreachable' | undefined>;
  /** Sends requests such as `pve-cslb.io/retry-nodes`, by setting the maintenance's annotations. */
  request(name: string, annotations: Readonly<Record<string, string>>): Promise<void>;
  /** @param spec Needed only for `returnCommand`. */
  wordingFor(name: string, spec?: NewSpec): BackendWording;
}

/** What the commands say about a maintenance, where that depends on its backend. All but the commands are sentences. */
export interface BackendWording {
  readonly created: string;
  readonly renewed: string;
  readonly resumed: string;
  /** What becomes of the maintenance after Ctrl-C. */
  readonly interrupted: string;
  /** How a stalled maintenance goes on. */
  readonly afterStall: string;
  /** The command that retries nodes with the user's hooks, which the maintenance's own messages cannot quote. */
  readonly retryCommand?: string | undefined;
  /** A warning for a preview in which guests may be shut down. */
  readonly beforeShutdown?: string;
  /** The command that ends the maintenance and releases everything. */
  readonly endCommand: string;
  /** Lists the guests that the end has left behind. Absent if `endCommand` names them itself. */
  readonly leftoversCommand?: string;
  /** The command that also moves guests back to their nodes, if there is one. */
  readonly returnCommand?: string;
  /** Whether a complete reboot stays until `endCommand` removes it. */
  readonly keepsCompleteReboot: boolean;
}

/** Returns the words of the command that selects this work. */
export function wordsOf({
  action,
  nodes,
  onlyIf,
}: Pick<NewSpec, 'action' | 'nodes' | 'onlyIf'>): readonly string[] {
  const condition = onlyIf === 'KernelOutdated' ? ['--only-if', onlyIf] : [];
  return [action.toLowerCase(), ...(nodes.join() === '*' ? [] : nodes), ...condition];
}

/** Returns the preview of a reboot that no node needs. */
export function emptyPreview(now: number, nodes: readonly MaintainedNode[]): PreviewStatus {
  const notes = skippedKernelNotes(nodes);
  return { observedGeneration: 0, time: formatTime(now), nodes: [], guests: [], blockers: [], notes };
}

/** Returns the name of a drain's object. All drains of a node have the same name, so a new drain finds the last return. */
export function drainName(spec: NewSpec): string {
  return nameWith(spec.nodes.join('-'), spec);
}

/** Returns the name of a reboot's object. */
export function rebootName(spec: NewSpec, previewTime: string): string {
  return nameWith(previewTime.replaceAll(/[-:Z]/g, '').replace('T', '-'), spec);
}

function nameWith(suffix: string, { action, clusterRef }: NewSpec): string {
  return `${action}-${clusterRef.name.slice(0, 100)}-${suffix}`.toLowerCase();
}
