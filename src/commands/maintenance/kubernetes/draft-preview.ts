import { randomBytes } from 'node:crypto';
import { findCondition } from '../../../api/condition-updates.ts';
import { draftFields, isDisposableDraft, PREVIEW_TIMEOUT_MS } from '../../../api/draft.ts';
import type { PreviewStatus } from '../../../api/generated/node-maintenance.ts';
import { REQUESTED_AT } from '../../../api/resource.ts';
import { NEVER_ABORTED } from '../../../lib/abort.ts';
import { invalidInput, isOperatorError, OperatorError } from '../../../lib/errors.ts';
import { formatTime } from '../../../lib/timestamp.ts';
import { NODE_MAINTENANCES, type StoredMaintenance } from '../../../resources/kinds.ts';
import { emptyPreview, type NewSpec } from '../maintenance-backend.ts';
import { createMaintenance, type PluginSession } from './session.ts';

/**
 * Gets previews from the operator, which alone has the credentials and knows the Kubernetes nodes
 * (docs/development/decisions/maintenance-preview.md).
 */

const POLL_MS = 250;
/** A draft of this age was left behind by a command that was killed, and the operator may not delete it. */
const ABANDONED_AFTER_MS = 3_600_000;

/** Returns a function that previews specs. Its drafts make the same request, so the operator reads the cluster once for all. */
export function createPreviewer(session: PluginSession): (spec: NewSpec) => Promise<PreviewStatus> {
  // The random part keeps two commands apart that start at the same time.
  const request = `${formatTime(session.io.clock.now())} ${randomBytes(4).toString('hex')}`;
  return (spec) => previewOf(session, spec, request);
}

/** Creates a draft, waits for its preview, and deletes it again. */
async function previewOf(session: PluginSession, spec: NewSpec, request: string): Promise<PreviewStatus> {
  const draft = draftFields(spec.nodes);
  const metadata = {
    name: `draft-${randomBytes(4).toString('hex')}`,
    annotations: { ...draft.metadata.annotations, [REQUESTED_AT]: request },
  };
  await createMaintenance(session, metadata, { ...spec, ...draft.spec });
  try {
    return await awaitPreview(session, metadata.name);
  } finally {
    await deleteDraft(session, metadata.name);
  }
}

export async function deleteAbandonedDrafts(
  session: PluginSession,
  all: readonly StoredMaintenance[],
): Promise<void> {
  const isOld = ({ metadata }: StoredMaintenance) =>
    session.io.clock.now() - Date.parse(metadata.creationTimestamp ?? '') > ABANDONED_AFTER_MS;
  for (const draft of all.filter(isDisposableDraft).filter(isOld))
    await deleteDraft(session, draft.metadata.name);
}

/** A failure is only reported, because a draft never starts. */
async function deleteDraft({ client, namespace, io }: PluginSession, name: string): Promise<void> {
  try {
    await client.delete(NODE_MAINTENANCES, { namespace, name }, NEVER_ABORTED);
  } catch (error) {
    if (!isOperatorError(error)) throw error;
    if (error.code !== 'ObjectGone')
      io.stderr.write(`The NodeMaintenance ${name} does nothing: delete it.\n`);
  }
}

async function awaitPreview(
  { client, namespace, io, stop }: PluginSession,
  name: string,
): Promise<PreviewStatus> {
  const endsAt = io.clock.monotonic() + PREVIEW_TIMEOUT_MS;
  for (;;) {
    const { status } = (await client.get<StoredMaintenance>(NODE_MAINTENANCES, namespace, name, stop)) ?? {};
    if (status?.preview) return status.preview;
    const ready = findCondition(status?.conditions, 'Ready');
    if (ready?.status === 'False') throw invalidInput(`there is no preview. ${ready.message}`);
    const { nodes = [] } = status ?? {};
    const isCurrent = nodes.length > 0 && nodes.every(({ state }) => state === 'Done');
    if (ready?.status === 'True' && isCurrent) return emptyPreview(io.clock.now(), nodes);
    if (io.clock.monotonic() > endsAt)
      throw new OperatorError(
        'DeadlineExceeded',
        'the operator has not answered: check it with `kubectl cslb status`.',
      );
    await io.clock.sleep(POLL_MS, stop);
  }
}
