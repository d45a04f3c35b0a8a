// @extended: It is slow.
import { expect } from 'chai';
import type { Simulator } from '../../../simulator/simulator.ts';
import { liveLabs, openLiveLab } from '../../support/commands/live-lab.ts';
import { policyArguments } from '../../support/commands/memory-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { OPERATOR_TOKEN } from '../../support/lab/balance-scenario.ts';
import { hostWorlds, MINUTE_MS, outdatedCluster } from '../../support/maintenance/host-world.ts';
import { vm } from '../../support/maintenance/ordinary-clusters.ts';
import { standaloneCommand } from '../../support/maintenance/standalone-command.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

const CROWDED = outdatedCluster([101, 102, 103, 104].map((vmid) => vm(vmid, 'pve1', 12)));
const WHY = "The datacenter's Bulk Shutdown runs as a task of pve3";

/** Starts the task on a node that has no guests, as a user who is not ours. */
function begin({ control }: Simulator, minutes: number, type = 'bulk-shutdown'): void {
  control.runTask({ node: 'pve3', type, id: '', user: 'anna@pve', durationMs: minutes * MINUTE_MS });
}

function migrations({ cluster }: Simulator): number {
  return cluster.tasks().filter(({ type }) => type === 'qmigrate').length;
}

describe("cslb during the datacenter's Bulk Shutdown", () => {
  const labs = liveLabs();

  async function start() {
    const lab = await labs.start(CROWDED);
    const spec = { mode: 'Automatic', strategy: 'Optimize', migration: { concurrency: { total: 1 } } };
    const policy = policyArguments(labs, spec);
    const { env } = openLiveLab(lab.simulator, labs.folder, createVirtualClock(), OPERATOR_TOKEN);
    const run = (words: string, wait = lab.advance) =>
      runCslb([...words.split(' '), ...policy], { env, clock: lab.clock(wait) });
    async function planned(): Promise<number> {
      return JSON.parse((await run('plan -o json')).stdout).migrations.length;
    }
    return { ...lab, run, planned };
  }

  for (const words of ['plan', 'balance', 'balance --dry-run']) {
    it(`${words} starts nothing, says why, and succeeds`, async () => {
      const { simulator, run } = await start();
      begin(simulator, 5);

      const { code, stdout, stderr } = await run(words);

      expect(`${stdout} ${stderr}`.replaceAll(/\s+/g, ' ')).to.include(WHY);
      expect([code, migrations(simulator)]).to.deep.equal([0, 0]);
    });
  }

  for (const [type, isHeld] of [
    ['bulk-shutdown', true],
    ['bulk-suspend', true],
    ['bulk-start', false],
  ] as const) {
    it(`plans ${isHeld ? 'no migration until' : 'migrations before'} the task ${type} has ended`, async () => {
      const { simulator, advance, planned } = await start();
      begin(simulator, 5, type);
      const during = await planned();
      await advance(6 * MINUTE_MS);

      expect([during > 0, (await planned()) > 0]).to.deep.equal([!isHeld, true]);
    });
  }

  it('plans migrations if the node of the task has gone offline, which lists it as running forever', async () => {
    const { simulator, advance, planned } = await start();
    begin(simulator, 60);
    await advance(MINUTE_MS);
    simulator.control.setNodeOffline('pve3');
    await advance(MINUTE_MS);

    expect(await planned()).to.be.above(0);
  });

  it('starts no further migration of a plan that is under way', async () => {
    const { simulator, advance, run, planned } = await start();
    expect(await planned()).to.be.above(1);
    let hasBegun = false;

    const { stdout, stderr } = await run('balance', (milliseconds) => {
      if (!hasBegun && migrations(simulator) > 0) begin(simulator, 60);
      hasBegun = migrations(simulator) > 0;
      return advance(milliseconds);
    });

    expect(migrations(simulator)).to.equal(1);
    expect(stdout + stderr).to.include('Bulk Shutdown');
  });

  it('starts no migration if the task appears only after the cluster was read for the plan', async () => {
    const { simulator, run } = await start();
    begin(simulator, 60);
    const effect = { kind: 'answer', status: 200, reason: 'OK', body: '{"data":[]}' } as const;
    simulator.control.addFault({ matches: { path: /cluster\/tasks/ }, times: 1, effect });

    const { stdout, stderr } = await run('balance');

    expect(migrations(simulator)).to.equal(0);
    expect(stdout + stderr).to.include('Bulk Shutdown has begun');
  });

  it('drains a node only after the task has ended, and says why it waits', async () => {
    const { simulator, advance } = await start();
    begin(simulator, 3);
    const end = simulator.clock.now() + 3 * MINUTE_MS;
    let early = 0;
    const cslb = standaloneCommand(simulator, labs.folder, (milliseconds) => {
      if (simulator.clock.now() < end) early = migrations(simulator);
      return advance(milliseconds);
    });

    const { code, text } = await cslb('drain pve1 --yes');

    expect([code, early, migrations(simulator)], text).to.deep.equal([0, 0, 4]);
    expect(text).to.include(WHY);
  });
});

describe("a NodeMaintenance during the datacenter's Bulk Shutdown", () => {
  const open = hostWorlds();

  it('pauses a drain that is under way without stalling, and finishes it afterwards', async () => {
    const world = await open(CROWDED, { action: 'Drain', nodes: ['pve1'] });
    await world.pass(5 * MINUTE_MS, () => migrations(world.simulator) > 0);
    const started = migrations(world.simulator);
    begin(world.simulator, 8);

    await world.pass(7 * MINUTE_MS);

    expect([migrations(world.simulator), world.stalled()]).to.deep.equal([started, undefined]);
    expect(world.ready()?.message).to.include(WHY);
    expect(await world.finish(30), world.ready()?.message).to.equal(true);
  });

  it('reboots no empty node until the task has ended', async () => {
    const world = await open(CROWDED, { nodes: ['pve2'] });
    begin(world.simulator, 4);

    await world.pass(3 * MINUTE_MS);

    expect([world.rebooted(), world.ready()?.reason]).to.deep.equal([[], 'BulkShutdown']);
    expect(await world.pass(5 * MINUTE_MS, () => world.rebooted().length > 0)).to.equal(true);
  });
});
