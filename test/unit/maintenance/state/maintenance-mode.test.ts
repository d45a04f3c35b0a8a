import { expect } from 'chai';
import { describeMaintenanceMode } from '../../../../src/maintenance/state/maintenance-mode.ts';
import { absentNode, node } from '../../../support/balancing/cluster-model.ts';

describe("the advice to end HA's maintenance mode", () => {
  it('names the command for a node that an admin has put into that mode', () =>
    expect(describeMaintenanceMode({ ...absentNode('pve1', 'Maintenance'), byRequest: true })).to.include(
      'ha-manager crm-command node-maintenance disable pve1',
    ));

  for (const [situation, given] of [
    ['is online', node('pve1')],
    ['is offline', absentNode('pve1', 'Offline')],
    ['is in that mode only for its shutdown', absentNode('pve1', 'Maintenance')],
  ] as const)
    it(`is absent for a node that ${situation}`, () =>
      expect(describeMaintenanceMode(given)).to.equal(undefined));
});
