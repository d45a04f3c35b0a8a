// @extended: It runs an operator for each test.

import { expect } from 'chai';
import { parse } from 'yaml';
import { DRAFT } from '../../src/api/resource.ts';
import { validateManifest } from '../../src/api/validation/validate-manifest.ts';
import { NODE_MAINTENANCES, type StoredMaintenance } from '../../src/resources/kinds.ts';
import {
  type CommandWorld,
  openCommandWorld,
  openQuickCommandWorld,
} from '../support/maintenance/command-world.ts';
import {
  container,
  MAINTENANCE_PRIVILEGES,
  ON_ZFS,
  ordinaryCluster,
  vm,
} from '../support/maintenance/ordinary-clusters.ts';

const GUESTS = [vm(100, 'pve1', 4), container(101, 'pve1', 1), vm(102, 'pve2', 2, ON_ZFS)];

describe('kubectl cslb drain and reboot', function () {
  this.timeout(600_000);
  let world: CommandWorld;

  async function expectNothingStarted(): Promise<void> {
    expect(await world.maintenances()).to.deep.equal([]);
    expect(world.simulator().cluster.tasks()).to.deep.equal([]);
  }

  describe('start nothing, and leave no object,', () => {
    before(async () => {
      world = await openCommandWorld(ordinaryCluster(GUESTS));
    });
    afterEach(expectNothingStarted);
    after(() => world.close());

    it('with --dry-run, which shows each setting with its cost', async () => {
      const { code, text } = await world.run('reboot --dry-run');
      expect(code).to.equal(0);
      expect(text)
        .to.include('migration.containers: Restart 1 container: down twice for')
        .and.include('guestsThatCannotMove: Shutdown 1 guest: down while the node reboots')
        .and.include('shut down 102 vm-102');
    });

    it('with --export, which only prints a manifest', async () => {
      const { code, stdout } = await world.run('reboot pve1 --export');
      expect(code).to.equal(0);
      const manifest = parse(stdout);
      expect(validateManifest(manifest).kind).to.equal('Valid');
      expect(manifest.spec).to.deep.include({
        nodes: ['pve1'],
        onlyIf: 'BootedBefore',
        migration: { containers: 'Restart' },
      });
      expect(manifest.spec).to.not.have.any.keys('suspend', 'guestsThatCannotMove');
    });

    it('with --export and flags that replace the proposed settings', async () => {
      const specOf = async (flag: string) => parse((await world.run(`reboot --export ${flag}`)).stdout).spec;
      expect(await specOf('--shut-down-guests'))
        .to.include({ guestsThatCannotMove: 'Shutdown' })
        .and.not.have.property('migration');
      expect(await specOf('--copy-local-disks'))
        .to.deep.include({ migration: { containers: 'Restart', localDisks: true } })
        .and.not.have.property('guestsThatCannotMove');
    });

    for (const [words, error] of [
      ['reboot --yes', '--yes accepts no downtime: add --restart-containers --shut-down-guests.'],
      ['reboot --yes --restart-containers', 'add --shut-down-guests.'],
      ['drain pve1', 'without a terminal, add --yes --restart-containers.'],
      ['drain pve9', 'The cluster has no node pve9'],
      ['drain pve01', ': correct the name.'],
      ['reboot pve01', ': correct the name.'],
      ['drain pve1 pve2', 'drain takes one node'],
      ['drain pve1 --cluster other', 'with --cluster: lab.'],
    ] as const) {
      it(`if they reject \`${words}\``, async () => {
        const { code, stderr } = await world.run(words);
        expect(stderr).to.include(error);
        expect(code).to.equal(2);
      });
    }

    it('if the user says no', async () => {
      expect((await world.run('reboot', { typed: ['n'] })).code).to.equal(2);
    });

    it('after Ctrl-C during the preview', async () => {
      const stop = new AbortController();
      const { stderr } = await world.run('reboot', {
        signal: stop.signal,
        typed: ['y'],
        onWait: () => stop.abort(),
      });
      expect(stderr).to.include('Cancelled; nothing was started.');
    });
  });

  describe('on a new cluster', () => {
    afterEach(() => world.close());

    it('start nothing if the token lacks privileges, and name those privileges and `init --maintenance`', async () => {
      const privileges = MAINTENANCE_PRIVILEGES.filter((name) => !name.endsWith('PowerMgmt'));
      world = await openQuickCommandWorld(ordinaryCluster(GUESTS, {}, privileges));
      const { code, text } = await world.run('reboot', { typed: ['y'] });
      expect(code).to.equal(3);
      expect(text).to.include(
        'Sys.PowerMgmt on /nodes, VM.PowerMgmt on /vms: run `kubectl cslb init HOST --maintenance`',
      );
      await expectNothingStarted();
    });

    it('require --restart-containers with --yes even if the policy allows restarts', async () => {
      world = await openQuickCommandWorld(ordinaryCluster(GUESTS), { migration: { containers: 'Restart' } });
      expect((await world.run('drain pve1 --yes')).stderr).to.include('add --restart-containers.');
      await expectNothingStarted();
    });

    describe('if killed during the preview,', () => {
      /** Leaves the draft behind, because the command's clock never advances again. */
      async function leaveDraft(): Promise<StoredMaintenance> {
        world = await openCommandWorld(ordinaryCluster(GUESTS));
        await world.runUntilItWaits('reboot --dry-run');
        const [draft] = await world.maintenances();
        return draft ?? expect.fail('There is no draft.');
      }

      it('leave a draft that the operator deletes within three minutes, without a warning', async () => {
        await leaveDraft();
        await world.pass(180_000);
        expect(await world.maintenances()).to.deep.equal([]);
        const lines = world.operators.flatMap(({ logger }) => logger.lines);
        const warnings = lines.filter(({ level }) => level === 'warn' || level === 'error');
        expect(warnings.filter(({ message }) => !message.startsWith('May not list Nodes'))).to.deep.equal([]);
      });

      it('leave a draft that starts nothing even if it is resumed and loses its draft annotation', async () => {
        const { metadata } = await leaveDraft();
        const patch = { metadata: { annotations: { [DRAFT]: null } }, spec: { suspend: false } };
        await world.patch(NODE_MAINTENANCES, metadata.name, patch);
        await world.pass(1_800_000);
        expect((await world.maintenances())[0]?.status?.nodes).to.deep.equal([]);
        expect(world.simulator().cluster.tasks()).to.deep.equal([]);
      });
    });

    describe('if repeated for an existing drain,', () => {
      const words = 'drain pve1 --yes --restart-containers';
      const guestsOnPve1 = () =>
        world
          .simulator()
          .cluster.guests()
          .filter(({ node }) => node === 'pve1');

      /** Starts a drain, which stalls because the container gets a lock that no task removes. */
      async function stallDrain(): Promise<void> {
        world = await openQuickCommandWorld(ordinaryCluster(GUESTS));
        await world.run(`${words} --no-wait`);
        world.simulator().control.lockGuest(101, 'snapshot');
        const { code, text } = await world.run(words);
        expect(code, text).to.equal(3);
      }

      it('follow the drain to its end if the cause of its stall was removed a moment ago', async () => {
        await stallDrain();
        world.simulator().control.unlockGuest(101);
        const { code, text } = await world.run(words);
        expect(code, text).to.equal(0);
        expect(text).to.not.include('Stalled');
        expect(guestsOnPve1()).to.deep.equal([]);
      });

      it('report a lasting stall within seconds', async () => {
        await stallDrain();
        const waits: string[] = [];
        const { code, text } = await world.run(words, { onWait: (stdout) => waits.push(stdout) });
        expect(code).to.equal(3);
        expect(text).to.include('pct unlock 101').and.not.include('has not confirmed');
        expect(waits.length).to.be.below(10);
      });

      it('migrate a guest that has just returned to the node before they exit with 0', async () => {
        world = await openQuickCommandWorld(ordinaryCluster(GUESTS));
        await world.run(words);
        world.simulator().control.bulkMigrate('pve3', [100], 'pve1');
        for (let second = 0; second < 120 && guestsOnPve1().length === 0; second += 1)
          await world.pass(1_000);
        expect(guestsOnPve1()).to.have.length(1);
        const { code, text } = await world.run(words);
        expect(code, text).to.equal(0);
        expect(guestsOnPve1()).to.deep.equal([]);
      });

      it('do not report the node as drained if no operator confirms the status', async () => {
        world = await openQuickCommandWorld(ordinaryCluster(GUESTS));
        await world.run(words);
        for (const operator of world.operators) operator.kill();
        const { code, text } = await world.run(words);
        expect(code).to.equal(1);
        expect(text)
          .to.include('The operator has not confirmed the status')
          .and.not.include('is drained, and');
      });
    });

    it('leave the drain running after Ctrl-C, watch it again when repeated, and say how to end it', async () => {
      world = await openQuickCommandWorld(ordinaryCluster(GUESTS));
      const stop = new AbortController();
      const words = 'drain pve1 --yes --restart-containers';
      const first = await world.run(words, {
        signal: stop.signal,
        onWait: (stdout) => stdout.includes('Created') && stop.abort(),
      });
      expect(first.code).to.equal(1);
      expect(first.text).to.include('Stopped watching. The maintenance continues');
      const again = await world.run(words);
      expect(again.code).to.equal(0);
      expect(again.text)
        .to.match(/101 ct-101 has moved to pve\d/)
        .and.include(`To end the drain: kubectl delete nmaint drain-lab-pve1 -n ${world.namespace}`);
      expect(await world.maintenances()).to.have.length(1);
      expect(
        world
          .simulator()
          .cluster.guests()
          .filter(({ node }) => node === 'pve1'),
      ).to.deep.equal([]);
    });
  });
});
