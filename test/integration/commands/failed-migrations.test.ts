// @extended: It runs whole commands on the simulator.

import { expect } from 'chai';
import {
  guestsUsing,
  ON_LOCAL_DISK,
  PINNED,
  WITH_CONTAINERS,
} from '../../support/closed-loop/failing-labs.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { policyArguments } from '../../support/commands/memory-lab.ts';
import { ordinaryCluster } from '../../support/maintenance/ordinary-clusters.ts';
import { standaloneCommand } from '../../support/maintenance/standalone-command.ts';

const MINUTE_MS = 60_000;

describe('the commands with a container whose copy fails', () => {
  const labs = liveLabs();

  async function start(others = 5) {
    const lab = await labs.start(
      ordinaryCluster([
        ...guestsUsing(10, { first: 100, node: 'pve1' }, ON_LOCAL_DISK),
        ...guestsUsing(9.8, { first: 101, count: others, node: 'pve1' }, PINNED),
      ]),
    );
    const { control, cluster } = lab.simulator;
    const attempts = () => cluster.tasks().filter(({ type }) => type === 'vzmigrate');
    return { ...lab, control, attempts, cslb: standaloneCommand(lab.simulator, labs.folder, lab.advance) };
  }

  const LONG_CAUSE = `${'a long story, '.repeat(12)}and no space`;

  it('print the whole of a cause that is too long for the history, in a drain', async () => {
    const { cslb, control, attempts, simulator } = await start(0);
    control.failNextMigration(100, 'migration aborted', LONG_CAUSE);
    const stopsWhen = () =>
      simulator.clock.now() > (attempts()[0]?.endTime ?? Number.POSITIVE_INFINITY) + 2 * MINUTE_MS;
    const { text } = await cslb('drain pve1 --yes --restart-containers --copy-local-disks', { stopsWhen });
    expect(text).to.include(
      `cannot receive new filesystem stream: ${LONG_CAUSE}. The container was restarted`,
    );
  });

  it("keep the guest's backoff despite --retry-nodes, and say what helps instead", async () => {
    const { cslb, control, attempts, advance } = await start();
    const balance = [
      'balance',
      '--retry-nodes',
      ...policyArguments(labs, { ...WITH_CONTAINERS, mode: 'Automatic' }),
    ];
    control.failNextMigration(100, 'migration aborted', LONG_CAUSE);
    expect((await cslb(balance)).text).to.include(`cannot receive new filesystem stream: ${LONG_CAUSE}.`);

    await advance(15 * MINUTE_MS);
    const { text } = await cslb(balance);
    expect(attempts()).to.have.length(1);
    expect(text)
      .to.match(/The migration of vm-100 \(100\) to pve\d has failed: cannot receive/)
      .and.include('you can migrate it yourself')
      .and.not.include('--retry-nodes');
  });
});
