import { expect } from 'chai';
import { describeMissingNodes } from '../../../../src/maintenance/checks/obstacles.ts';
import { absentNode, cluster, node } from '../../../support/balancing/cluster-model.ts';
import { drainQuestion } from '../../../support/maintenance/decided-drain.ts';

describe('the warning of a drained node while one other node is missing', () => {
  function warningAmong(count: number) {
    const online = Array.from({ length: count - 1 }, (_, at) => node(`pve${at + 1}`));
    const model = cluster({ nodes: [...online, absentNode(`pve${count}`, 'Offline')] });
    const { spec } = drainQuestion(model, { spec: { action: 'Drain' } });
    return describeMissingNodes({ node: 'pve1', cluster: model, spec });
  }

  it('says not to power the node off in a cluster of four, where only half of the nodes would remain', () => {
    expect(warningAmong(4)).to.include('Do not power pve1 off');
  });

  it('only asks for a check in a cluster of five, which keeps its majority', () => {
    expect(warningAmong(5)).to.include('Before you power pve1 off').and.not.include('Do not power');
  });
});
