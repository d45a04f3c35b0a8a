import { present } from '../../lib/text/listing.ts';
import type { PlanInput } from '../files/plan-input.ts';
import { defaultPolicy } from '../files/policy-file.ts';
import type { LoadedCluster, PlanOptions } from './cluster-source.ts';
import { withFlags } from './cluster-source.ts';
import { type Comparison, compareOutcomes } from './compare-outcomes.ts';
import { describeProblem, type ExplainedPlan, explainPlan } from './explained-plan.ts';
import { type MaintenancePreview, previewManifest, withoutDrainedNodes } from './maintenance-preview.ts';
import { cannotFinish, describeMaintenance } from './maintenance-text.ts';
import { findOutcome } from './plan-outcome.ts';

/** Everything that `cslb plan` has found out. */
export interface PlanPreview {
  readonly explained: ExplainedPlan;
  readonly maintenances: readonly MaintenancePreview[];
  readonly comparison?: Comparison;
}

export interface PreviewRequest {
  readonly input: PlanInput;
  /** The manifests before the change, if there is one to show. */
  readonly earlier: PlanInput | undefined;
  readonly flags: Omit<PlanOptions, 'policy'>;
}

/** Plans for the policy and the maintenances of the input, and compares the result with the earlier one. */
export async function previewPlan(
  cluster: LoadedCluster,
  request: PreviewRequest,
  signal: AbortSignal,
): Promise<PlanPreview> {
  const { input, earlier, flags } = request;
  const { policy } = input;
  const maintenances = await previewMaintenances(cluster, input, request, signal);
  if (earlier === undefined) {
    const remaining = withoutDrainedNodes(cluster, maintenances);
    return { explained: await explainPlan(remaining, { ...flags, policy }, signal), maintenances };
  }
  const after = await findOutcome(cluster, { policy, maintenances }, flags, signal);
  // The earlier policy is the one in force, so a misspelled exclusion in it must not fail the change that
  // corrects it.
  const governed = { ...cluster, policy: earlier.policy ?? defaultPolicy() };
  const version = {
    policy: earlier.policy,
    maintenances: await previewMaintenances(cluster, earlier, request, signal),
  };
  const before = await findOutcome(governed, version, flags, signal);
  return {
    explained: after.explained,
    maintenances,
    comparison: compareOutcomes(before.outcome, after.outcome),
  };
}

/** Previews the maintenances of `version`, which is the request's input or its earlier one. */
export async function previewMaintenances(
  cluster: LoadedCluster,
  version: PlanInput,
  { input, flags }: PreviewRequest,
  signal: AbortSignal,
): Promise<readonly MaintenancePreview[]> {
  // Maintenances without a policy beside them inherit from the one of the configuration file or the snapshot.
  const given = input.policy === undefined ? cluster.policy : version.policy;
  const policy = given && withFlags(given, { proxlbTags: flags.proxlbTags });
  const scope = { cluster, policy, subject: version.policy ?? input.policy };
  const previews: MaintenancePreview[] = [];
  for (const each of version.maintenances) previews.push(await previewManifest(each, scope, signal));
  return previews;
}

/** Returns the findings on which `--strict` fails. */
export function warningsOf({ explained, maintenances }: PlanPreview): readonly string[] {
  const { made: plan, doubts } = explained;
  return present([
    ...doubts,
    plan.result.kind === 'Undecided' && `${plan.result.reason}.`,
    ...plan.problems.map(describeProblem),
    ...maintenances.filter(cannotFinish).map(describeMaintenance),
  ]);
}

/** Whether the lack of a difference in the comparison means that the change does nothing. */
export function isConclusive({ explained, maintenances }: PlanPreview): boolean {
  const mayActUnseen = (each: MaintenancePreview) =>
    each.kind === 'Reboot' || (each.kind === 'LeftOut' && each.reason === 'Invalid');
  const { doubts, made } = explained;
  return doubts.length === 0 && made.result.kind !== 'Undecided' && !maintenances.some(mayActUnseen);
}
