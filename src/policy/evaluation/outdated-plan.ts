import type { PlanStatus } from '../../api/generated/balance-policy.ts';
import { coversBasis, type PlanBasis } from '../../balancing/model/plan-basis.ts';
import { basisOf } from '../../balancing/review/preflight-settings.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { SETTLE_SECONDS } from '../../proxmox/inventory/guest-entry.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { isForeign } from '../../proxmox/inventory/listed-migrations.ts';
import { isSamePlan, withPredictionsFor } from './waiting-plan.ts';

/** Decides whether migrations have outdated a waiting plan (docs/development/decisions/status.md#waiting-plans). */

/** A running or successful migration in Proxmox's task list, which outlasts the maintenance that has made it. */
export interface RecentMove {
  /** When it ended, on the operator's clock. It is undefined while the migration runs. */
  readonly endTime: number | undefined;
  readonly isForeign: boolean;
}

/** @param ownUser The Proxmox user that only we migrate as, if there is one. */
export function recentMovesOf(
  { listedMigrations, proxmoxTime }: Inventory,
  ownUser: string | undefined,
  now: number,
): readonly RecentMove[] {
  // A task that ends in the future would outdate every new plan.
  return listedMigrations
    .filter((move) => move.state === 'Running' || move.endTime <= proxmoxTime)
    .map((move) => ({
      endTime: move.state === 'Running' ? undefined : now - (proxmoxTime - move.endTime),
      isForeign: isForeign(move, ownUser),
    }));
}

interface PlanAndMoves {
  readonly storedPlan: PlanStatus;
  readonly basis: PlanBasis;
  readonly livePlan: LivePlan;
  readonly recentMoves: readonly RecentMove[];
}

/** A smaller difference in imbalance than one point may be no more than wavering load. */
const LEAST_IMPROVEMENT = 0.01;

/**
 * Whether guests have migrated since the stored plan was made, and the latest plan differs. Other people and tools
 * may migrate guests all day, so their migrations count only if the stored plan now misses the tolerance, and the
 * latest plan does better.
 */
export function isOutdatedByMoves({ storedPlan, basis, livePlan, recentMoves }: PlanAndMoves): boolean {
  const { migrations, imbalance, predicted } = livePlan.plan;
  const statisticsTime = Date.parse(storedPlan.time) - SETTLE_SECONDS * 1_000;
  const laterMoves = recentMoves.filter(({ endTime }) => endTime !== undefined && endTime > statisticsTime);
  if (laterMoves.length === 0 || isSamePlan(migrations, storedPlan)) return false;
  if (laterMoves.some((move) => !move.isForeign)) return true;
  const storedResult = withPredictionsFor(storedPlan, livePlan).predicted.value ?? 0;
  const resultToBeat = Math.max(imbalance.tolerance, (predicted.value ?? 0) + LEAST_IMPROVEMENT);
  return storedResult > resultToBeat && coversBasis(basisOf(livePlan), basis);
}
