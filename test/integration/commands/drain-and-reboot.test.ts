// @extended: It runs many variants on the simulator.

import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { Simulator } from '../../../simulator/simulator.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { guestsOn, harmWorlds } from '../../support/maintenance/harm-world.ts';
import {
  MAINTENANCE_PRIVILEGES,
  ON_ZFS,
  ordinaryCluster,
  vm,
} from '../../support/maintenance/ordinary-clusters.ts';
import { standaloneCommand } from '../../support/maintenance/standalone-command.ts';
import { startDirectSimulator } from '../../support/simulator/direct-reads.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

/** Any balancer wants to move guests from pve1 and pve2 to pve3. */
const SKEWED = ordinaryCluster([
  ...guestsOn(vm, [4, 4], { memory: '12Gi', demand: { cpu: 0.8, memory: '10Gi' } }),
  vm(300, 'pve3', 1),
]);
const WITH_BOUND_GUEST = ordinaryCluster([vm(100, 'pve1', 2), vm(101, 'pve1', 2, ON_ZFS)]);

describe('cslb drain and cslb reboot, without Kubernetes,', function () {
  this.timeout(300_000);
  const labs = liveLabs();
  const openWithOperator = harmWorlds();
  let running: Simulator | undefined;
  afterEach(async () => {
    await running?.stop();
    running = undefined;
  });

  async function open(scenario: ScenarioDocument) {
    const clock = createVirtualClock();
    const simulator = await startDirectSimulator({ scenario, clock });
    running = simulator;
    await clock.advance(60_000);
    const { cluster, control } = simulator;
    return {
      ...{ cluster, control, clock },
      cslb: standaloneCommand(simulator, labs.folder, clock.advance),
      on: (name: string) =>
        cluster
          .guests()
          .filter(({ node }) => node === name)
          .map(({ vmid }) => vmid),
      reboots: () =>
        cluster
          .tasks()
          .filter(({ type }) => type === 'stopall')
          .map(({ node }) => node),
      down: () =>
        cluster
          .guests()
          .filter(({ status }) => status !== 'running')
          .map(({ vmid }) => vmid),
    };
  }

  it('keep `cslb balance` off a drained node until the drain is ended, even if it uses another state file', async () => {
    const { cslb, on, clock } = await open(SKEWED);
    const drained = await cslb('drain pve3', { typed: ['y'] });
    expect(drained.code, drained.text).to.equal(0);
    expect(drained.text).to.include('pve3 is drained').and.to.include('cslb drain --end');
    await clock.advance(600_000);
    const timer = `balance --strategy Optimize --state ${join(labs.folder, 'timer.json')}`;
    expect((await cslb(timer)).code).to.equal(0);
    expect(on('pve3')).to.deep.equal([]);
    const other = await cslb('reboot pve1 --yes');
    expect(other.code).to.equal(2);
    expect(other.text).to.include('continue it with `cslb drain pve3`, or end it with `cslb drain --end`');
    const elsewhere = await cslb(`drain --end --state ${join(labs.folder, 'other.json')}`);
    expect(elsewhere.code).to.equal(3);
    expect(elsewhere.text).to.include('pvesh delete /pools/pve-cslb-hold-pve3');
    // A run of `cslb balance` on the same state must keep the maintenance in it.
    await cslb('balance');
    expect((await cslb('drain --end')).text).to.include('Ended the maintenance drain-lab-pve3.');
    await cslb(timer);
    expect(on('pve3')).not.to.deep.equal([]);
  });

  it('let `cslb balance` exit with 0 while a reboot runs, and say why unless it is quiet', async () => {
    const { cslb, clock } = await open(SKEWED);
    const balanceRuns: Awaited<ReturnType<typeof cslb>>[] = [];
    const reboot = standaloneCommand(running as Simulator, labs.folder, async (milliseconds) => {
      if (balanceRuns.length === 0) balanceRuns.push(await cslb('balance'), await cslb('balance --quiet'));
      await clock.advance(milliseconds);
    });
    await reboot('reboot pve3 --yes', { stopsWhen: () => balanceRuns.length > 0 });
    expect(balanceRuns.map(({ code, text }) => [code, text.trim()])).to.deep.equal([
      [0, 'A drain or a reboot is in progress on this cluster, so this run migrates nothing.'],
      [0, ''],
    ]);
  });

  it('let a second `cslb balance` exit with 1 while a finished drain only holds its node', async () => {
    const { cslb, clock } = await open(SKEWED);
    await cslb('drain pve2 --yes');
    for (const { vmid } of running?.cluster.guests() ?? []) running?.control.moveGuest(vmid, 'pve1');
    await clock.advance(7_200_000);
    let secondRun: Awaited<ReturnType<typeof cslb>> | undefined;
    const firstRun = standaloneCommand(running as Simulator, labs.folder, async (milliseconds) => {
      secondRun ??= await cslb('balance');
      await clock.advance(milliseconds);
    });
    await firstRun('balance', { stopsWhen: () => secondRun !== undefined });
    expect([secondRun?.code, secondRun?.text.trim()]).to.deep.equal([
      1,
      'Another run of cslb is in progress on this cluster.',
    ]);
  });

  it("keep an operator's policy and maintenance off a drained node until the drain is ended", async () => {
    const world = await openWithOperator(SKEWED, { suspend: true, nodes: ['pve1'], onlyIf: 'Always' });
    await world.minutes(1);
    const cslb = standaloneCommand(world.simulator, labs.folder, world.pass);
    const onHeldNode = () => world.simulator.cluster.guests().filter(({ node }) => node === 'pve3');
    expect((await cslb('drain pve3 --yes')).code).to.equal(0);
    world.balance({ interval: '5m', stabilization: { window: '0s' } });
    world.edit({ suspend: false });
    await world.minutes(45);
    expect(onHeldNode()).to.deep.equal([]);
    expect(world.ready()?.message).to.include('A maintenance of cslb (pool pve-cslb-hold-pve3) has pve3');
    world.edit({ suspend: true });
    expect((await cslb('drain --end')).code).to.equal(0);
    expect(await world.minutes(45, () => onHeldNode().length > 0)).to.equal(true);
  });

  it('warn that no pod is evicted, and continue an interrupted reboot without rebooting again', async () => {
    const { cslb, reboots, down, cluster } = await open(WITH_BOUND_GUEST);
    const refused = await cslb('reboot pve1 --yes');
    expect(refused.code).to.equal(2);
    expect(refused.text).to.include('cannot evict pods').and.to.include('add --shut-down-guests');
    const words = 'reboot pve1 --yes --shut-down-guests';
    const paused = await cslb(words, { stopsWhen: () => down().length > 0 });
    expect(paused.code, paused.text).to.equal(1);
    const continued = await cslb(words);
    expect(continued.code, continued.text).to.equal(0);
    expect(continued.text).to.include('Continuing the maintenance');
    expect(reboots()).to.deep.equal(['pve1']);
    expect(down()).to.deep.equal([]);
    expect(cluster.violations()).to.deep.equal([]);
    expect((await cslb('reboot --end')).text)
      .to.include('There is no maintenance in')
      .and.not.to.include('is held');
  });

  it('start the guests of a rebooting node before --end releases everything', async () => {
    const { cslb, reboots, down } = await open(WITH_BOUND_GUEST);
    await cslb('reboot pve1 --yes --shut-down-guests', { stopsWhen: () => down().length > 0 });
    const ended = await cslb('reboot --end');
    expect(ended.code, ended.text).to.equal(0);
    expect(ended.text).not.to.include('has not rebooted');
    expect(down()).to.deep.equal([]);
    expect(reboots()).to.deep.equal(['pve1']);
    expect((await cslb('reboot pve2 --dry-run')).text).not.to.include('pve-cslb-');
  });

  it('stall at a harmed guest, which also stops `cslb balance` until the printed command accepts it', async () => {
    const { cslb, control, reboots } = await open(ordinaryCluster(guestsOn(vm, [1, 1, 1])));
    control.addHarm({ effect: 'crash', when: 'arrival', vmid: 100, after: '20s' });
    const stalled = await cslb('reboot pve1 --yes');
    expect(stalled.code, stalled.text).to.equal(3);
    const [, accept = ''] = /`cslb (balance --accept-harm [^`]+)`/.exec(stalled.text) ?? [];
    expect((await cslb('balance')).code).to.equal(1);
    await cslb('reboot --end');
    const before = reboots();
    expect((await cslb('drain pve2 --yes')).code).to.equal(3);
    expect(reboots()).to.deep.equal(before);
    expect((await cslb(accept.replaceAll("'", ''))).text).to.include('Accepted 1 harmed guest.');
  });

  it('reboot no node if --before-reboot fails, and reboot once a repeated run passes that step', async () => {
    const { cslb, reboots } = await open(ordinaryCluster(guestsOn(vm, [1])));
    const failed = await cslb('reboot pve1 --yes --before-reboot false');
    expect(failed.code, failed.text).not.to.equal(0);
    expect(failed.text).to.include('cslb reboot --end').and.not.to.include('kubectl');
    expect(reboots()).to.deep.equal([]);
    const passed = await cslb('reboot pve1 --yes --before-reboot true');
    expect(passed.code, passed.text).to.equal(0);
    expect(reboots()).to.deep.equal(['pve1']);
  });

  it('keep a node marked as held until --after-reboot has passed, and do not claim that guests return', async () => {
    const { cslb } = await open(ordinaryCluster(guestsOn(vm, [1])));
    const hasRun = join(labs.folder, 'has-run');
    const words = `reboot pve1 --yes --after-reboot >${hasRun}`;
    const { text } = await cslb(words, { stopsWhen: () => existsSync(hasRun) });
    expect(text).to.include('pve1 is back.').and.not.to.include('getting its guests back');
    const elsewhere = await cslb(`reboot --end --state ${join(labs.folder, 'other.json')}`);
    expect(elsewhere.text).to.include('pve1 is held');
    expect((await cslb(words)).code).to.equal(0);
    expect((await cslb('reboot --end')).text).not.to.include('is held');
  });

  it("warn that the user's steps may be missing on a node that somebody else has rebooted", async () => {
    const { cslb, control, clock } = await open(ordinaryCluster(guestsOn(vm, [1])));
    await cslb('reboot pve1 --yes --before-reboot false');
    control.reboot('pve1');
    await clock.advance(900_000);
    const { text } = await cslb('reboot pve1 --yes --before-reboot false');
    expect(text).to.include('This maintenance has not rebooted pve1, so your steps may be missing there.');
  });

  it('refuse --end for another node than the drained node', async () => {
    const { cslb } = await open(ordinaryCluster(guestsOn(vm, [1])));
    await cslb('drain pve3 --yes');
    const { code, text } = await cslb('drain pve2 --end');
    expect(code, text).to.equal(2);
    expect(text).to.include('is not for pve2');
    expect((await cslb('drain pve3 --end')).text).to.include('Ended the maintenance drain-lab-pve3.');
  });

  it('keep an accepted shutdown in the export, and do not call it unused, if the node could not be read', async () => {
    const { cslb, control } = await open(WITH_BOUND_GUEST);
    control.addFault({
      matches: { path: /^\/nodes\/pve1\/tasks$/ },
      times: 1_000,
      effect: { kind: 'answer', status: 500, reason: 'unable to read the task list', body: undefined },
    });
    const { code, text, stdout } = await cslb('reboot pve1 --export --shut-down-guests');
    expect(text).to.include('pve1 could not be read').and.not.include('is not used');
    expect(stdout).to.include('guestsThatCannotMove: Shutdown');
    expect(code).to.equal(3);
  });

  it('name no field of a manifest if it cannot be read whether the cluster has a QDevice', async () => {
    const { cslb, control } = await open(ordinaryCluster(guestsOn(vm, [1])));
    control.setQDevice('stopped');
    control.addFault({
      matches: { path: /\/report$/ },
      times: 1_000,
      effect: { kind: 'answer', status: 500, reason: 'got timeout', body: undefined },
    });
    const { text } = await cslb('reboot pve1 --dry-run');
    expect(text).to.include('got timeout').and.not.include('spec.');
  });

  it('refuse to reboot the node that they run on, and print one command for that node and one for the others', async () => {
    const { cslb, cluster } = await open(SKEWED);
    const mountPoint = join(labs.folder, 'pve');
    mkdirSync(mountPoint);
    writeFileSync(
      join(mountPoint, '.members'),
      JSON.stringify({ nodename: 'pve2', cluster: { name: 'lab', quorate: 1 } }),
    );
    const { code, text } = await cslb(`reboot --yes --before-reboot true --shared-state ${mountPoint}`);
    expect(code).to.equal(2);
    expect(text).to.include(`run \`cslb reboot pve1 pve3 --shared-state ${mountPoint}\` here`);
    expect(text).to.include(`\`cslb reboot pve2 --shared-state ${mountPoint}\` on another node`);
    expect(text).to.include('Add your other options to each command.');
    expect(cluster.tasks()).to.deep.equal([]);
  });

  it('start nothing if the credentials cannot mark a node as held', async () => {
    const privileges = MAINTENANCE_PRIVILEGES.filter((name) => name !== 'Pool.Allocate');
    const { cslb, cluster } = await open(ordinaryCluster(guestsOn(vm, [1]), {}, privileges));
    const { code, text } = await cslb('drain pve1 --yes');
    expect(code).to.equal(3);
    expect(text).to.include('run `cslb init HOST --maintenance`').and.not.to.include('kubectl');
    expect(cluster.tasks()).to.deep.equal([]);
  });

  it('refuse --no-wait, because no operator would continue the work', async () => {
    const { code, stderr } = await runCslb(['reboot', '--no-wait']);
    expect(code).to.equal(2);
    expect(stderr).to.include('tmux');
  });
});
