// @extended: It repeats with a real API server what quicker tests check.

import { REQUESTED_AT } from '../../src/api/resource.ts';
import { BALANCE_POLICIES, PVE_CLUSTERS } from '../../src/resources/kinds.ts';
import { skewedCluster } from '../support/lab/balance-scenario.ts';
import { type Lab, openLab } from '../support/lab/lab.ts';
import type { LabCluster } from '../support/lab/lab-cluster.ts';
import { stateOf } from '../support/lab/lab-objects.ts';
import { BAD_GATEWAY, UNAUTHORIZED_RESPONSE } from '../support/outages/fault-effects.ts';

/** `integration/operator/recovery.test.ts` has more outages, and measures the seconds in simulated time. */
describe('a cluster and its policy are ready again long before the next probe is due', () => {
  let lab: Lab;
  let cluster: LabCluster;

  before(async () => {
    lab = await openLab('outages');
    lab.startOperator();
    cluster = await lab.addCluster('lab', skewedCluster('lab'), { probeInterval: '1h' });
    await lab.addPolicy('lab', { mode: 'DryRun', interval: '1h' });
    await bothAre('True');
  });

  after(() => lab.close());

  async function bothAre(ready: 'True' | 'False'): Promise<void> {
    const what = `has the condition Ready=${ready}`;
    await lab.clusterWhen('lab', what, (each) => stateOf(each, 'Ready').startsWith(ready));
    await lab.policyWhen('lab', what, (each) => stateOf(each, 'Ready').startsWith(ready));
  }

  for (const { name, effect, asked } of [
    { name: 'an evaluation met a refused token', effect: UNAUTHORIZED_RESPONSE, asked: BALANCE_POLICIES },
    { name: 'a probe met a gateway without an answer', effect: BAD_GATEWAY, asked: PVE_CLUSTERS },
  ]) {
    it(`after ${name}`, async () => {
      const { control } = cluster.simulator;
      control.addFault({ matches: { path: /^/ }, times: Number.POSITIVE_INFINITY, effect });
      await lab.patch(asked, 'lab', { metadata: { annotations: { [REQUESTED_AT]: name } } });
      await bothAre('False');
      control.clearFaults();
      await bothAre('True');
    });
  }
});
