import { expect } from 'chai';
import { upgradeStatus } from '../../../src/api/upgrade-status.ts';
import { BALANCE_POLICIES, NODE_MAINTENANCES } from '../../../src/resources/kinds.ts';

describe('the upgrade of a stored status', () => {
  const nodes = [
    { name: 'pve1', state: 'Done' },
    { name: 'pve2', state: 'Rebooting' },
  ];

  it('gives guests that are away the node whose turn it is, when an object is read', () => {
    const { status } = NODE_MAINTENANCES.read?.({ spec: {}, status: { nodes, away: [100] } }) ?? {};
    expect(status).to.deep.equal({ nodes, away: [100], awayFrom: 'pve2' });
  });

  it('drops the retired fault MovesBack, and keeps the rest of the evaluation', () => {
    const evaluation = { result: 'Exhausted', strategyFault: { kind: 'MovesBack', message: 'Back.' } };
    const { status } = BALANCE_POLICIES.read?.({ spec: {}, status: { evaluation } }) ?? {};
    expect(status).to.deep.equal({ evaluation: { result: 'Exhausted' } });
  });

  it("puts a guest's state after a failed migration into the past tense", () => {
    const history = [{ message: 'No space. The guest is on its source (postmigrate, locked).' }];
    expect(upgradeStatus({ history })).to.deep.equal({
      history: [{ message: 'No space. The guest was on its source (postmigrate, locked).' }],
    });
  });

  it('drops the interruption of a return only if the reboot is complete', () => {
    const stored = (status: string) => ({
      nodes: [{ name: 'pve1', state: 'Done', reason: 'Suspended' }],
      conditions: [{ type: 'Complete', status }],
    });
    expect(upgradeStatus(stored('True'))).to.deep.include({ nodes: [{ name: 'pve1', state: 'Done' }] });
    expect(upgradeStatus(stored('False'))).to.deep.equal(stored('False'));
  });

  it('returns a current status, and anything that is no status, as it is', () => {
    const current = {
      nodes,
      away: [100],
      awayFrom: 'pve1',
      history: [{ message: 'The guest was locked.' }],
      evaluation: { strategyFault: { kind: 'Stuck' } },
    };
    for (const value of [current, undefined, 'text', { history: [null], away: 1, nodes: [null] }])
      expect(upgradeStatus(value)).to.equal(value);
  });
});
