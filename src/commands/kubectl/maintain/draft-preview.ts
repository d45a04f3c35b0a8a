import { randomBytes } from 'node:crypto';
import { findCondition } from '../../../api/condition-updates.ts';
import type { PreviewStatus } from '../../../api/generated/node-maintenance.ts';
import { DRAFT } from '../../../api/resource.ts';
import { isDraft } from '../../../api/suspension.ts';
import { NEVER_ABORTED } from '../../../lib/abort.ts';
import { invalidInput, isOperatorError, OperatorError } from '../../../lib/errors.ts';
import { NODE_MAINTENANCES, type StoredMaintenance } from '../../../resources/kinds.ts';
import { createMaintenance, type MaintenanceSession, type NewSpec } from './session.ts';

/**
 * Gets previews from the operator, which alone has the credentials and knows the Kubernetes nodes
 * (docs/development/decisions/maintenance-preview.md).
 */

const POLL_MS = 250;
/** Longer than the operator may take for a preview. */
const TIMEOUT_MS = 90_000;
/** A draft of this age was left behind by a command that was killed. */
const ABANDONED_AFTER_MS = 3_600_000;

/** Creates a draft, waits for its preview, and deletes it again. */
export async function previewOf(session: MaintenanceSession, spec: NewSpec): Promise<PreviewStatus> {
  const metadata = {
    name: `draft-${randomBytes(4).toString('hex')}`,
    annotations: { [DRAFT]: 'kubectl cslb' },
  };
  // An operator that knows no drafts obeys `suspend`.
  await createMaintenance(session, metadata, { ...spec, suspend: true });
  try {
    return await awaitPreview(session, metadata.name);
  } finally {
    await deleteDraft(session, metadata.name);
  }
}

export async function deleteAbandonedDrafts(
  session: MaintenanceSession,
  all: readonly StoredMaintenance[],
): Promise<void> {
  const isOld = ({ metadata }: StoredMaintenance) =>
    session.io.clock.now() - Date.parse(metadata.creationTimestamp ?? '') > ABANDONED_AFTER_MS;
  for (const draft of all.filter(isDraft).filter(isOld)) await deleteDraft(session, draft.metadata.name);
}

/** A failure is only reported, because a draft never starts. */
async function deleteDraft({ client, namespace, io }: MaintenanceSession, name: string): Promise<void> {
  try {
    await client.delete(NODE_MAINTENANCES, { namespace, name }, NEVER_ABORTED);
  } catch (error) {
    if (!isOperatorError(error)) throw error;
    if (error.code !== 'ObjectGone')
      io.stderr.write(`The NodeMaintenance ${name} does nothing: delete it.\n`);
  }
}

async function awaitPreview(
  { client, namespace, io, stop }: MaintenanceSession,
  name: string,
): Promise<PreviewStatus> {
  const endsAt = io.clock.monotonic() + TIMEOUT_MS;
  for (;;) {
    const { status } = (await client.get<StoredMaintenance>(NODE_MAINTENANCES, namespace, name, stop)) ?? {};
    if (status?.preview) return status.preview;
    // The operator stores the preview before the first condition that says anything.
    const ready = findCondition(status?.conditions, 'Ready');
    if (ready?.status === 'False') throw invalidInput(`there is no preview. ${ready.message}`);
    if (ready?.status === 'True')
      throw invalidInput('the operator gave no preview: upgrade it and its CRDs.');
    if (io.clock.monotonic() > endsAt)
      throw new OperatorError(
        'DeadlineExceeded',
        'the operator has not answered: check it with `kubectl cslb status`.',
      );
    await io.clock.sleep(POLL_MS, stop);
  }
}
