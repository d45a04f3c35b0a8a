import type { MaintainedNode, PreviewStatus } from '../../api/generated/node-maintenance.ts';
import { handledRequest } from '../../api/request-annotation.ts';
import { announcedOrder } from '../../api/turn-order.ts';
import { findUnmatchedExclusions } from '../../balancing/diagnostics/unmatched-exclusions.ts';
import type { GuestExamination } from '../../balancing/model/guest-examination.ts';
import { withTimeout } from '../../lib/abort.ts';
import { isOperatorError, OperatorError } from '../../lib/errors.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { commandPlanning, type Planning } from '../../migrations/plan/plan-migrations.ts';
import { historyOf } from '../../migrations/plan/planning-input.ts';
import { digestOf } from '../../policy/spec-digest.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { toReading } from '../../proxmox/responses/reader.ts';
import { readShutdown, surveyNode, whyPaused } from '../drain/node-facts.ts';
import { homesOf, toHomes } from '../homes/guest-homes.ts';
import { policySpecOf } from '../moves/maintenance-migrations.ts';
import { readPace } from '../moves/migration-pace.ts';
import type { Candidates } from '../select/candidates.ts';
import type { NodeStep, PreRebootFacts } from '../state/before-reboot.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';
import { whyDefective } from '../state/node-defects.ts';
import { hasWaitedLong } from '../state/waiting-pace.ts';
import { whyHarmed } from '../status/harm.ts';
import { readKernelNotes } from './kernel-notes.ts';
import { previewMaintenance } from './preview-maintenance.ts';
import { fitPreview, type PreviewSummary, summarizePreview } from './summarize-preview.ts';

/** Keeps `status.preview` current. A maintenance only prefers the order and the shutdowns that it announces, so a failure stops nothing. */

/** How long a preview with blockers is kept while the maintenance may work, because a user may be removing them. */
const BLOCKED_MAX_AGE_MS = 600_000;
const MAX_AGE_MS = 6 * 3_600_000;
const TIMEOUT_MS = 60_000;
/** How many guests a preview reads although they are cached. */
const MAX_REREADS = 100;

export async function refreshPreview(
  context: MaintenanceContext,
  candidates: Candidates,
  inventory: Inventory,
): Promise<void> {
  const { waiting } = candidates;
  const { record, scratch, clock } = context;
  if (waiting.length === 0) return await record.store(({ preview: _, ...status }) => status);
  const { generation = 0, uid } = record.object.metadata;
  const request = handledRequest(record.object.metadata);
  const digest = digestOf({
    uid,
    generation,
    request,
    policy: policySpecOf(context),
    harm: whyHarmed(context),
  });
  if (isCurrent(context, digest, waiting)) return;
  const summary = await previewOrFailure(context, candidates, inventory);
  scratch.preview = { digest, madeAt: clock.monotonic() };
  const { gates } = record.object.spec;
  const preview: PreviewStatus = {
    observedGeneration: generation,
    time: formatTime(inventory.proxmoxTime),
    ...(gates && { gates }),
    ...fitPreview(summary),
  };
  await record.store((status) => ({ ...status, preview }));
}

/** Renews an earlier preview with blockers if a waiting node starts, or waits for something else than before. */
export async function renewBlockedPreview(
  context: MaintenanceContext,
  candidates: Candidates,
  before: MaintainedNode,
  { step, facts }: { readonly step: NodeStep; readonly facts: PreRebootFacts },
  inventory: Inventory,
): Promise<void> {
  const { preview } = context.record.status;
  if (!preview?.blockers.length || preview.time === formatTime(inventory.proxmoxTime)) return;
  const isStuck = (vmid: number) => facts.guests.some((guest) => guest.vmid === vmid && guest.why);
  const hasFreedGuest = before.guests?.some(({ vmid, reason }) => reason !== undefined && !isStuck(vmid));
  if ('why' in step && step.why.reason === before.reason && !hasFreedGuest) return;
  context.scratch.preview = undefined;
  await refreshPreview(context, candidates, inventory);
}

function isCurrent(context: MaintenanceContext, digest: string, waiting: readonly MaintainedNode[]): boolean {
  const { record, scratch, clock } = context;
  if (scratch.preview?.digest !== digest) return false;
  const { nodes = [], blockers = [] } = record.status.preview ?? {};
  if (!waiting.every(({ name }) => nodes.some((node) => node.name === name))) return false;
  const isBlocked = blockers.length > 0 || waiting.some(({ reason }) => reason !== undefined);
  const isIdle = whyPaused(record.object, clock.now()) !== undefined || hasWaitedLong(context);
  return (
    clock.monotonic() - scratch.preview.madeAt < (isBlocked && !isIdle ? BLOCKED_MAX_AGE_MS : MAX_AGE_MS)
  );
}

async function previewOrFailure(
  context: MaintenanceContext,
  candidates: Candidates,
  inventory: Inventory,
): Promise<PreviewSummary> {
  const { waiting, why } = candidates;
  const advice = `${waiting.length > 1 ? 'Name fewer nodes at a time' : 'Try again'}, or connect over a faster link.`;
  const reason = new OperatorError(
    'DeadlineExceeded',
    `It took longer than ${TIMEOUT_MS / 1_000} s. ${advice}`,
  );
  try {
    const turns = await withTimeout(
      { clock: context.clock, milliseconds: TIMEOUT_MS, reason },
      context.signal,
      (signal) => readTurns({ ...context, signal }, waiting, inventory),
    );
    const summary = summarizePreview(
      turns,
      [whyHarmed(context), why, whyDefective(context.record.object, context.host.terms)].filter(
        (each) => each !== undefined,
      ),
    );
    const node = turns[0]?.node ?? '';
    const exclusionNotes = findUnmatchedExclusions(inventory.cluster, policySpecOf(context).exclusions).map(
      ({ subject, reason }) => ({ node, message: `In the exclusions, ${subject} ${reason}.` }),
    );
    const kernels = await readKernelNotes(context, candidates);
    return {
      ...summary,
      blockers: [...kernels.blockers, ...summary.blockers],
      notes: [...exclusionNotes, ...kernels.notes, ...summary.notes],
    };
  } catch (error) {
    if (context.signal.aborted || !isOperatorError(error)) throw error;
    const blockers = [{ remedy: 'ReadAgain', message: `The preview failed: ${error.message}` }];
    return { nodes: waiting.map(({ name }) => ({ name })), guests: [], blockers, notes: [] };
  }
}

async function readTurns(
  context: MaintenanceContext,
  waiting: readonly MaintainedNode[],
  inventory: Inventory,
) {
  const { cluster } = inventory;
  const { displaced } = historyOf(context.record.status, context.migrations.others(), 'Maintenance');
  const surveys = await Promise.all(
    waiting.map(async (node) => [node.name, await toReading(surveyNode(context, node, inventory))] as const),
  );
  return await previewMaintenance(
    {
      spec: context.record.object.spec,
      policy: policySpecOf(context),
      terms: context.host.terms.settings,
      inventory,
      // Of two entries for a displaced guest, the first one counts.
      homes: toHomes([...homesOf(context.record.status).values(), ...displaced.toReversed()]),
      pace: await readPace(context, cluster),
      announcedOrder: announcedOrder(context.record.object),
      surveys: new Map(surveys),
    },
    {
      planning: previewPlanning(context),
      checkShutdown(host, vmids) {
        const bound = cluster.guests.filter(({ vmid }) => vmids.includes(vmid));
        return readShutdown(context, { host, cluster, bound, unbound: [] });
      },
    },
  );
}

/** Returns a way to plan that reads each guest at most once. */
function previewPlanning({ proxmox, planner, clock, host, logger, signal }: MaintenanceContext): Planning {
  const cache = proxmox.cachedExaminations();
  const reads = new Map<number, Promise<GuestExamination>>();
  const source: Planning['proxmox'] = {
    examineGuest(guest) {
      const oldEntry = reads.size < MAX_REREADS ? undefined : cache.get(guest.vmid)?.examination;
      const examination =
        reads.get(guest.vmid) ?? (oldEntry ? Promise.resolve(oldEntry) : proxmox.examineGuest(guest, signal));
      reads.set(guest.vmid, examination);
      return examination;
    },
    examineDeparture: (...call) => proxmox.examineDeparture(...call),
    cachedExaminations: () => new Map(),
    refreshExaminations: () => undefined,
    readBackupSchedule: (...call) => proxmox.readBackupSchedule(...call),
    readCommitments: (...call) => proxmox.readCommitments(...call),
    readFailoverFacts: (...call) => proxmox.readFailoverFacts(...call),
  };
  return commandPlanning({ proxmox: source, clock, logger, signal }, planner, host.tenant);
}
