// @extended: It is slow.

import { expect } from 'chai';
import type { PlannerCase } from '../../../bench/planner/case.ts';
import { leastCostProblem } from '../../../bench/planner/exact/least-cost-problem.ts';
import { solve } from '../../../bench/planner/exact/solve.ts';
import { FAMILIES } from '../../../bench/planner/families.ts';
import { generateCase } from '../../../bench/planner/generator.ts';
import { evaluatePlan, type OracleMigration } from '../../../bench/planner/oracle/verdict.ts';
import { isWithinTolerance } from '../../../bench/planner/score.ts';

const GIB = 2 ** 30;

/** The least cost of any final placement within tolerance that meets all rules, by trying all of them. */
function leastCostByTrial(plannerCase: PlannerCase): number {
  const { cluster, settings } = plannerCase;
  const names = cluster.nodes.map(({ name }) => name);
  let least = Number.POSITIVE_INFINITY;
  for (let code = 0; code < names.length ** cluster.guests.length; code += 1) {
    const migrations = cluster.guests.flatMap(({ vmid, node }, index): OracleMigration[] => {
      const target = names[Math.floor(code / names.length ** index) % names.length] ?? node;
      return target === node ? [] : [{ vmid, source: node, target }];
    });
    const verdict = evaluatePlan(cluster, settings, migrations);
    if (verdict.costBytes / GIB >= least || !isWithinTolerance(plannerCase, verdict)) continue;
    if (verdict.violations.after + verdict.undrained.after > 0) continue;
    // The problem ignores order and intermediate capacity, but respects unmovable guests and forbidden
    // targets.
    const never = verdict.forbidden.filter(({ what }) => !what.includes('keeps it apart'));
    const breaksPair = verdict.violations.before === 0 && movesPart(plannerCase, migrations);
    if (never.length === 0 && !breaksPair && hasRoomAtTheEnd(plannerCase, migrations))
      least = verdict.costBytes / GIB;
  }
  return least;
}

/** A satisfied affinity cannot move without being broken for a while. */
function movesPart({ settings, cluster }: PlannerCase, migrations: readonly OracleMigration[]): boolean {
  const kept = settings.placement.rules.filter(({ type }) => type === 'Affinity');
  return migrations.some(({ vmid }) => {
    const tags = cluster.guests.find((guest) => guest.vmid === vmid)?.tags ?? [];
    return kept.some(
      ({ guests }) => guests.vmids.includes(vmid) || tags.some((tag) => guests.tags.includes(tag)),
    );
  });
}

function hasRoomAtTheEnd(
  { cluster, settings }: PlannerCase,
  migrations: readonly OracleMigration[],
): boolean {
  // If departures come first, each arrival finds at least the final free capacity.
  const { overRoom } = evaluatePlan(cluster, settings, migrations);
  if (overRoom.length === 0) return true;
  return cluster.nodes.every((node) => {
    if (node.availability !== 'Online') return true;
    const sizeOf = (vmid: number) => cluster.guests.find((guest) => guest.vmid === vmid)?.memoryBytes ?? 0;
    const change = migrations.reduce(
      (sum, { vmid, source, target }) =>
        sum + (target === node.name ? sizeOf(vmid) : 0) - (source === node.name ? sizeOf(vmid) : 0),
      0,
    );
    const { memoryUsedBytes, memoryTotalBytes } = node.stats;
    const limit = memoryTotalBytes * (1 - settings.placement.memoryReserveFraction);
    return memoryUsedBytes + change <= Math.max(limit, memoryUsedBytes);
  });
}

describe('the exact solution', () => {
  const cases = FAMILIES.flatMap((family) =>
    [3, 4].map((seed) => ({ seed, plannerCase: generateCase(family, { nodes: 3, guests: 6 }, seed) })),
  );
  for (const { seed, plannerCase } of cases) {
    it(`costs what the best of all placements costs (${plannerCase.name})${seed === 3 ? '' : ' @search'}`, async () => {
      const { problem, choices } = leastCostProblem(plannerCase);
      const answer = await solve({ problem, timeLimitSeconds: 300, relativeGap: 1e-6, start: undefined });
      const expected = leastCostByTrial(plannerCase);
      if (expected === Number.POSITIVE_INFINITY) {
        expect(answer.status).to.equal('Infeasible');
        return;
      }
      expect(answer.status).to.equal('Optimal');
      expect(answer.cost).to.be.closeTo(expected, 1e-3);
      const migrations = choices.filter(({ variable }) => answer.chosen.includes(variable));
      const verdict = evaluatePlan(plannerCase.cluster, plannerCase.settings, migrations);
      expect(verdict.costBytes / GIB).to.be.closeTo(expected, 1e-3);
      expect(isWithinTolerance(plannerCase, verdict)).to.equal(true);
    });
  }
});
