// @extended: It runs many variants on the simulator.

import { expect } from 'chai';
import { createProgressDisplay } from '../../../src/commands/maintenance/progress-display.ts';
import { viewMaintenance } from '../../../src/presentation/view-maintenance.ts';
import type { StoredMaintenance } from '../../../src/resources/kinds.ts';
import { recordedIo } from '../../support/commands/command-io.ts';
import { openTerminal } from '../../support/commands/terminal.ts';
import { NEW_KERNEL, outdatedCluster } from '../../support/maintenance/host-world.ts';
import { container, ON_ZFS, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { openRebootWorld } from '../../support/maintenance/reboot-world.ts';

describe('while two nodes reboot and a container is shut down, the progress display', () => {
  /** Every status that the maintenance had, with whether the container ran then. */
  const moments: { readonly maintenance: StoredMaintenance; readonly isRouterUp: boolean }[] = [];

  before(async () => {
    const guests = [vm(100, 'pve1', 4), container(200, 'pve2', 1, { ...ON_ZFS, name: 'router' })];
    const spec = { nodes: ['pve1', 'pve2'], onlyIf: 'Always', guestsThatCannotMove: 'Shutdown' };
    const world = await openRebootWorld(outdatedCluster(guests), { spec });
    await world.pass(3_600_000, () => {
      const maintenance = world.maintenance();
      const isRouterUp = world.simulator.cluster
        .guests()
        .some(({ vmid, status }) => vmid === 200 && status === 'running');
      const before = moments.at(-1);
      if (
        before?.maintenance.metadata.resourceVersion !== maintenance.metadata.resourceVersion ||
        before.isRouterUp !== isRouterUp
      )
        moments.push({ maintenance, isRouterUp });
      return world.isComplete();
    });
    await world.close();
  });

  function piped(): readonly string[] {
    const io = recordedIo();
    const display = createProgressDisplay(io);
    for (const { maintenance } of moments) display.update(maintenance);
    display.end();
    return io.written.stdout.split('\n').map((line) => line.replace(/^\d\d:\d\d:\d\d /, ''));
  }

  it('shows the container as down whenever it is stopped, and no longer at the end', () => {
    const down = moments.filter(({ isRouterUp }) => !isRouterUp);
    expect(down).to.not.be.empty;
    for (const { maintenance } of down)
      expect(viewMaintenance(maintenance).down).to.deep.equal(['200 router']);
    const settled = moments.findLast(({ maintenance }) => maintenance.status?.reboot !== undefined);
    expect(settled && viewMaintenance(settled.maintenance).down).to.deep.equal([]);
  });

  it('writes each change once if its output is piped, and never says that a node "is drained"', () => {
    const lines = piped().filter((line) => line !== '' && !line.startsWith(' '));
    expect(lines).to.deep.equal([...new Set(lines)]);
    const order = ['is node 1 of 2.', 'is node 2 of 2.'].map((end) =>
      lines.findIndex((line) => line.endsWith(end)),
    );
    expect(order[0]).to.be.within(0, (order[1] ?? 0) - 1);
    expect(lines.indexOf('Down for the reboot: 200 router.')).to.be.within(
      0,
      lines.indexOf('No longer down for the reboot: 200 router.') - 1,
    );
    expect(lines.join('\n')).to.not.contain('is drained');
  });

  it('ends with the kernels, the longest downtime, and where the guests are', () => {
    const text = piped().join('\n');
    for (const node of ['pve1', 'pve2'])
      expect(text).to.contain(`Kernel of ${node}: 7.0.2-6-pve → ${NEW_KERNEL}.`);
    expect(text).to.match(/Longest downtime: \d+m\d*s?, for guests that the reboot of pve2 shut down\./);
    expect(text).to.contain('Every guest that was migrated is back on its node.');
  });

  it('shows a single view on a terminal, with "node N of 2", each node\'s step and the guests that are down', async () => {
    const terminal = openTerminal({ columns: 80, rows: 24 });
    const display = createProgressDisplay(recordedIo({ terminal }));
    const until = moments.findIndex(({ isRouterUp }) => !isRouterUp);
    for (const { maintenance } of moments.slice(0, until + 1)) display.update(maintenance);
    const screen = (await terminal.lines()).join('\n');
    display.end();

    expect(screen).to.match(
      /^\S+ Guests that go down with pve2: .*\n(?: {9}.*\n)*Maintenance kernel: node \d of 2\n {2}Down now: 200 router\.\n/,
    );
    expect(screen).to.match(/pve2 +●◐○○ +is rebooting/);
    expect(screen.match(/Maintenance kernel/g)).to.have.lengthOf(1);
  });

  it('keeps the reason for the shutdown on a terminal after the reboot, once', async () => {
    const terminal = openTerminal({ columns: 200, rows: 24 });
    const display = createProgressDisplay(recordedIo({ terminal }));
    for (const { maintenance } of moments) display.update(maintenance);
    display.end();
    const screen = (await terminal.lines()).join('\n');

    expect(screen.match(/Guests that go down with .*? \(/g)).to.deep.equal([
      'Guests that go down with pve2: 200 router (',
    ]);
    expect(screen).to.not.include('The preview had');
  });

  it('marks the maintenance as finished only in its last status', () => {
    expect(
      moments.map(({ maintenance }) => viewMaintenance(maintenance).isFinished).filter(Boolean),
    ).to.have.lengthOf(1);
    expect(viewMaintenance(moments.at(-1)?.maintenance ?? expect.fail('No status.')).isFinished).to.equal(
      true,
    );
  });
});

describe('for a guest without a name, the progress display', () => {
  it('prints the VMID once', async () => {
    const spec = { nodes: ['pve1'], onlyIf: 'Always' };
    const world = await openRebootWorld(outdatedCluster([vm(100, 'pve1', 4, { name: '100' })]), { spec });
    const io = recordedIo();
    const display = createProgressDisplay(io);
    await world.pass(600_000, () => {
      display.update(world.maintenance());
      return io.written.stdout.includes('has moved');
    });
    await world.close();

    expect(io.written.stdout).to.match(/:\d\d 100 has moved to pve\d/);
  });
});

describe('when a restarted container crashes on the new kernel, the progress display', () => {
  it('reports the container as down, then as back, and finally as down again', async () => {
    const guests = [container(200, 'pve2', 1, { ...ON_ZFS, name: 'router', config: { onboot: '1' } })];
    const spec = { nodes: ['pve2'], onlyIf: 'Always', guestsThatCannotMove: 'Shutdown' };
    const world = await openRebootWorld(outdatedCluster(guests), { spec });
    world.simulator.control.addHarm({ effect: 'crash', after: '2m', fromNextBoot: true });
    const io = recordedIo();
    const display = createProgressDisplay(io);
    await world.pass(1_800_000, () => {
      display.update(world.maintenance());
      return world.maintenance().status?.nodes?.[0]?.state === 'Done';
    });
    await world.close();
    expect(io.written.stdout.match(/(No longer down|Down)(?= for the reboot: 200)/g)).to.deep.equal([
      'Down',
      'No longer down',
      'Down',
    ]);
  });
});
