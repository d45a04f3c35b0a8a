// @extended: It is slow.
import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { StoredCluster } from '../../../src/resources/kinds.ts';
import {
  type BalancedCluster,
  balancedClusters,
  MINUTE_MS,
} from '../../support/closed-loop/balanced-cluster.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { ON_ZFS, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const COPIES = { migration: { containers: 'Restart', localDisks: true } };

/** Returns a cluster whose guests are all on pve1, and take minutes to migrate. */
function slowCluster(traits: object = {}): ScenarioDocument {
  const { judge: _, ...scenario } = ordinaryCluster(
    [100, 101, 102, 103].map((vmid) => vm(vmid, 'pve1', 12, traits)),
  );
  return { ...scenario, migrationBandwidth: '110Mi' };
}

describe('when the target of a running migration', () => {
  const start = balancedClusters();

  async function midMigration(traits: object = {}, spec: object = {}) {
    const world = await start(slowCluster(traits), { strategy: 'Cslb', ...spec });
    expect(await world.pass(20 * MINUTE_MS, () => world.migrations().length > 0)).to.equal(true);
    await world.pass(30_000);
    return { world, control: world.proxmox.control, target: world.migrations()[0]?.target ?? '' };
  }

  async function expectStall(world: BalancedCluster, target: string): Promise<void> {
    await world.pass(20 * MINUTE_MS);
    const cause = `${target} went down during the migration of guest`;
    expect(world.condition('Stalled')).to.include({ status: 'True', reason: 'GuestHarmed' });
    expect(world.condition('Ready')?.message)
      .to.contain(cause)
      .and.not.match(/crashed|qm start/);
    expect(JSON.stringify(world.api.all('Event'))).to.contain(cause);
    expect(world.migrations()).to.have.lengthOf(1);
  }

  /** Sets the annotation that the message prints. */
  function accept({ api, condition }: BalancedCluster): void {
    const [, key = '', time = ''] = /(\S+accept-harm)=(\S+)`/.exec(condition('Stalled')?.message ?? '') ?? [];
    for (const cluster of api.all<StoredCluster>('PveCluster'))
      api.put({ ...cluster, metadata: { ...cluster.metadata, annotations: { [key]: time } } });
  }

  const DRAIN = { ...COPIES, strategy: 'Optimize', placement: { drainNodes: ['pve1'] } };
  const SAMPLE = ['a VM with Cslb', 'an HA container', 'a stopped VM'];
  for (const [subject, traits, spec] of [
    ['a VM with Cslb', {}, {}],
    ['a VM with Optimize', {}, { strategy: 'Optimize' }],
    ['an HA guest', { ha: {} }, {}],
    ['a container', { type: 'lxc', ...ON_ZFS }, COPIES],
    ['an HA container', { type: 'lxc', ha: {}, ...ON_ZFS }, COPIES],
    ['a stopped VM', { status: 'stopped', ...ON_ZFS }, DRAIN],
  ] as const)
    it(`resets under ${subject}, the policy stalls until a user accepts, and then avoids that node${searchUnless(SAMPLE.includes(subject))}`, async () => {
      const { world, control, target } = await midMigration(traits, spec);
      control.panic(target);
      await expectStall(world, target);
      accept(world);
      await world.pass(20 * MINUTE_MS);
      const later = world.migrations().slice(1);
      expect(later.map(({ exitStatus }) => exitStatus)).to.contain('OK');
      expect(later.map((each) => each.target)).not.to.contain(target);
      expect(world.status().hardToMigrate ?? []).to.deep.equal([]);
    });

  it('stays down, the policy stalls once, and goes on after a user accepts', async () => {
    const { world, control, target } = await midMigration();
    control.setNodeOffline(target);
    await expectStall(world, target);
    accept(world);
    await world.pass(15 * MINUTE_MS);
    expect(world.condition('Stalled')).to.equal(undefined);
    expect(world.migrations()).to.have.length.above(1);
  });

  it('resets and boots while the operator is down, the policy stalls, and a retry opens the node', async () => {
    const { world, control, target } = await midMigration({}, { strategy: 'Optimize', tolerance: '15%' });
    const restarted = world.operator.restart('ByKill', 10 * MINUTE_MS);
    control.panic(target);
    await expectStall(world, target);
    await restarted;
    accept(world);
    await world.pass(20 * MINUTE_MS);
    expect(world.condition('Ready')?.message)
      .to.contain('it went down during a migration')
      .and.contain('pve-cslb.io/retry-nodes=');
    world.edit({ annotations: { 'pve-cslb.io/retry-nodes': 'now' } });
    const hasReceived = () =>
      world.migrations().some((each) => each.target === target && each.exitStatus === 'OK');
    expect(await world.pass(90 * MINUTE_MS, hasReceived)).to.equal(true);
  });

  it('is rebooted by an admin, the policy goes on', async () => {
    const { world, control, target } = await midMigration();
    control.reboot(target);
    expect(await world.pass(20 * MINUTE_MS, () => world.condition('Stalled') !== undefined)).to.equal(false);
    expect(world.migrations()[0]?.exitStatus).not.to.equal('OK');
    expect(world.migrations()).to.have.length.above(1);
  });

  for (const fault of ['does not respond', 'has a hanging pvestatd'])
    it(`${fault} and the migration fails, the policy does not stall`, async () => {
      const world = await start(slowCluster(), { strategy: 'Cslb' });
      const { control } = world.proxmox;
      control.failNextMigration(100, 'migration aborted');
      await world.pass(20 * MINUTE_MS, () => world.migrations().length > 0);
      const target = world.migrations()[0]?.target ?? '';
      if (fault === 'does not respond') control.setSlow(target, 10 * MINUTE_MS);
      else control.freezeStatistics(target, true);
      expect(await world.pass(20 * MINUTE_MS, () => world.condition('Stalled') !== undefined)).to.equal(
        false,
      );
      expect(world.status().history?.map(({ outcome }) => outcome)).to.contain('Failed');
    });
});

describe('when the target of a migration goes down, cslb balance', () => {
  const labs = liveLabs();

  for (const [flag, fault, pauseMs] of [
    ['--wait', 'panic', 0],
    ['--no-wait', 'panic', 15 * MINUTE_MS],
    ['--no-wait', 'setNodeOffline', 15 * MINUTE_MS],
  ] as const)
    it(`${flag} migrates nothing after ${fault} until its printed command has run`, async () => {
      const { users: _, ...scenario } = slowCluster();
      const { simulator, env, clock, advance } = await labs.start(scenario);
      const run = (args: readonly string[]) => runCslb(args, { env, clock: clock() });
      const targets = () => simulator.cluster.tasks().flatMap(({ target }) => target ?? []);
      await run(['balance', '--no-wait']);
      await advance(30_000);
      const [target = ''] = targets();
      simulator.control[fault](target);
      await advance(pauseMs);
      expect((await run(['balance', flag])).stderr).to.contain(`${target} went down during the migration`);
      await advance(15 * MINUTE_MS);
      const { code, stderr } = await run(['balance', flag]);
      expect([code, targets()]).to.deep.equal([1, [target]]);

      const [, command = ''] = /`cslb (balance[^`]+)`/.exec(stderr) ?? [];
      expect((await run(command.split(' '))).code).to.equal(0);
      expect((await run(['balance', flag])).code).to.equal(0);
      expect(targets().slice(1)).to.have.length.above(0).and.not.contain(target);
    });
});
