// @extended: It is slow.
import { expect } from 'chai';
import { decidedDrain } from '../../../support/maintenance/decided-drain.ts';
import { container, SHUTDOWN, withRoom } from '../../../support/maintenance/tight-cluster.ts';

describe('when not all guests fit on the other nodes, a reboot', () => {
  it('runs the planner at most four times for 50 guests and 63 targets', async () => {
    const guests = Array.from({ length: 50 }, (_, at) => container(100 + at, 1 + (at % 5) / 4));
    const room = Array.from({ length: 63 }, (_, at) => (at < 20 ? 3.1 : 0.5));
    const {
      shutDown,
      guests: leaving,
      plans,
    } = await decidedDrain(withRoom(room, guests), { spec: SHUTDOWN });
    expect(leaving.filter(({ why }) => why !== undefined)).to.deep.equal([]);
    expect(shutDown).to.have.length(8);
    expect(plans).to.be.at.most(4);
  }).timeout(120_000);
});
