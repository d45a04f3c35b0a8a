// @search: It repeats with the operator's process what the scenarios drain and drain-misspelled check.

import { expect } from 'chai';
import { BALANCE_POLICIES } from '../../src/resources/kinds.ts';
import { skewedCluster } from '../support/lab/balance-scenario.ts';
import { type Lab, openLab } from '../support/lab/lab.ts';
import { stateOf } from '../support/lab/lab-objects.ts';

describe('the operator that drains a node', () => {
  let lab: Lab;

  before(async () => {
    lab = await openLab('drains');
    lab.startOperator();
  });

  after(() => lab.close());

  it('lets `kubectl wait` end once the node is empty, but not for a misspelled node or an earlier spec', async () => {
    const pve = await lab.addCluster('lab', skewedCluster('lab'));
    const guestsOn = (node: string) => pve.simulator.cluster.guests().filter((guest) => guest.node === node);
    const wait = (timeout: string) =>
      lab.kubectl(['wait', '--for=condition=Drained', 'bpol/lab', `--timeout=${timeout}`]);
    const drain = (...drainNodes: string[]) =>
      lab.patch(BALANCE_POLICIES, 'lab', { spec: { placement: { drainNodes } } });

    await lab.addPolicy('lab', {
      strategy: 'Optimize',
      tolerance: '100%',
      placement: { drainNodes: ['PVE4'] },
    });
    const policy = await lab.policyWhen(
      'lab',
      'knows no such node',
      (each) => stateOf(each, 'Drained') === 'False NodeNotFound',
    );
    expect(stateOf(policy, 'Balanced')).to.equal('False StrategyExhausted');
    const failure = await wait('1s').then(String, String);
    expect(failure).to.contain('timed out');

    for (const node of ['pve4', 'pve3']) {
      expect(guestsOn(node)).to.not.deep.equal([]);
      await drain(node);
      expect(await wait('300s')).to.contain('condition met');
      expect(guestsOn(node)).to.deep.equal([]);
    }
  });
});
