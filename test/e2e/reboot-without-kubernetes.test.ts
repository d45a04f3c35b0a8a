// @extended: It reboots whole clusters, twice each.

import { expect } from 'chai';
import type { Simulator } from '../../simulator/simulator.ts';
import { liveLabs } from '../support/commands/live-lab.ts';
import { openCommandWorld } from '../support/maintenance/command-world.ts';
import { ORDINARY_CLUSTERS } from '../support/maintenance/ordinary-clusters.ts';
import { standaloneCommand } from '../support/maintenance/standalone-command.ts';
import { startDirectSimulator } from '../support/simulator/direct-reads.ts';
import { createVirtualClock } from '../support/virtual-time/virtual-clock.ts';

/** Returns the order of the reboots, the nodes that each guest has left, and where and how the guests are now. */
function outcomeOf({ cluster }: Simulator) {
  const tasks = cluster.tasks();
  return {
    reboots: tasks.filter(({ type }) => type === 'stopall').map(({ node }) => node),
    guests: cluster.guests().map(({ vmid, node, status }) => ({
      ...{ vmid, node, status },
      left: tasks
        .filter(({ type, vmid: moved }) => /^(qm|vzm)igrate$/.test(type) && moved === vmid)
        .map((task) => task.node),
    })),
    violations: cluster.violations(),
  };
}

describe('cslb reboot', function () {
  this.timeout(900_000);
  const labs = liveLabs();

  for (const [name, document] of Object.entries(ORDINARY_CLUSTERS)) {
    const scenario =
      name === 'ha-preferred-node'
        ? ({ ...document, options: { ha: { shutdown_policy: 'migrate' } } } as const)
        : document;

    it(`reboots the cluster ${name} with the same migrations as kubectl cslb reboot`, async () => {
      const clock = createVirtualClock();
      const simulator = await startDirectSimulator({ scenario, clock });
      const world = await openCommandWorld(scenario);
      try {
        await clock.advance(1_000);
        const own = await standaloneCommand(
          simulator,
          labs.folder,
          clock.advance,
        )('reboot', { typed: ['y'] });
        expect(own.code, own.text).to.equal(0);
        const plugin = await world.run('reboot', { typed: ['y'] });
        expect(plugin.code, plugin.text).to.equal(0);
        const outcome = outcomeOf(simulator);
        expect(outcome).to.deep.equal(outcomeOf(world.simulator()));
        expect(outcome.reboots).to.have.members(simulator.cluster.nodes().map((node) => node.name));
        expect(outcome.violations).to.deep.equal([]);
        expect(outcome.guests.filter(({ status }) => status !== 'running')).to.deep.equal([]);
      } finally {
        await world.close();
        await simulator.stop();
      }
    });
  }
});
