import { planCslb } from '../../../src/balancing/cslb/cslb.ts';
import type { PlannerCase } from '../case.ts';
import { createAdditiveCluster } from '../oracle/additive-cluster.ts';
import type { OracleMigration } from '../oracle/verdict.ts';

/** The number of runs after which Cslb is assumed not to converge. */
const MAX_RUNS = 200;

/** Runs Cslb and applies its moves until it proposes none. Returns all moves. */
export function runCslb({ cluster, settings }: PlannerCase): readonly OracleMigration[] {
  const state = createAdditiveCluster(cluster);
  const all: OracleMigration[] = [];
  for (let run = 0; run < MAX_RUNS; run += 1) {
    const { migrations } = planCslb(state.cluster(), { ...settings, strategy: 'Cslb', maxMigrations: 5 });
    if (migrations.length === 0) break;
    for (const { vmid, target } of migrations) state.move(vmid, target);
    all.push(...migrations);
  }
  return all;
}
