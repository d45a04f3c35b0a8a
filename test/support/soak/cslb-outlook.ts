import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { makePlan } from '../../../src/balancing/planner.ts';
import { balanceSettings } from '../../../src/policy/settings.ts';
import type { Predictor } from './tolerance-oracle.ts';
import { trueCluster } from './true-cluster.ts';

/** A margin on the minimum gain, because the operator sees loads with a delay. */
const SLACK = 0.01;

/** Predicts the operator's behavior by running CSLB on the simulator's true state. */
export function cslbPredictor(document: ScenarioDocument): Predictor {
  return ({ policy, moment }, rests) => {
    const settings = balanceSettings(policy.spec);
    const { result, migrations } = makePlan(trueCluster(moment, document, rests), {
      ...settings,
      minimumGain: settings.minimumGain + SLACK,
    });
    const moves = migrations.map(({ vmid, source, target }) => `${vmid} ${source} → ${target}`);
    const isDue = result.kind === 'Imbalanced' && moves.length > 0;
    const balanced = result.kind === 'Undecided' ? undefined : result.kind === 'Balanced';
    return { balanced, due: isDue ? `CSLB would move ${moves.join(', ')}` : undefined };
  };
}
