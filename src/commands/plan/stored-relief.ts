import { cpuReliefNodes } from '../../balancing/model/plan-basis.ts';
import { isOperatorError } from '../../lib/errors.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { describeMovedGuest } from '../../migrations/record/companions.ts';
import { earliestOpenTime } from '../../policy/windows.ts';
import type { CommandIo } from '../command.ts';
import type { SetUp } from '../files/set-up.ts';
import { createRunRecord } from '../state/run-record.ts';
import { readOnlyState, stateLocation } from '../state/run-state.ts';
import type { PlanPreview } from './plan-preview.ts';

const SEE_NEXT_RUN = '`cslb balance --dry-run` shows the plan of the next run.';

/** Adds the relief that `cslb balance` keeps in its state file, because the present load may not show that it will run. */
export async function withStoredRelief(
  preview: PlanPreview,
  setUp: SetUp,
  io: CommandIo,
): Promise<PlanPreview> {
  const withNote = (note: string) => ({
    ...preview,
    notes: [...preview.notes, note],
    notesBesideStatus: [...preview.notesBesideStatus, note],
  });
  try {
    const plan = await readKeptPlan(preview, setUp, io);
    if (plan === undefined) return preview;
    const nodes = abbreviateList(cpuReliefNodes(plan.basis));
    const moves = abbreviateList(
      plan.migrations.map((each) => `${describeMovedGuest(each)} to ${each.target}`),
    );
    const note = `\`cslb balance\` waits to relieve ${nodes} in a migration window. Unless the settings have changed, it first migrates ${moves}.`;
    return { ...withNote(`${note} ${SEE_NEXT_RUN}`), hasKeptRelief: true };
  } catch (error) {
    if (!isOperatorError(error)) throw error;
    return withNote(`The state file cannot be read, so a relief may be kept for the window. ${SEE_NEXT_RUN}`);
  }
}

async function readKeptPlan(
  { cluster }: PlanPreview,
  { variables, fileSettings }: SetUp,
  { env }: CommandIo,
) {
  const { identity, policy, inventory } = cluster;
  const { spec } = policy;
  if (identity === undefined || spec.windows.length === 0 || spec.suspend) return undefined;
  const location = stateLocation(undefined, variables.sharedState ?? fileSettings?.['shared-state']);
  const store = await readOnlyState(location, identity, env);
  const record = await createRunRecord({ ...identity, store, spec, isDryRun: true });
  const plan = record.status.plan;
  const isAhead = Date.parse(plan?.keptUntil ?? '') > earliestOpenTime(spec.windows, inventory.proxmoxTime);
  return isAhead ? plan : undefined;
}
