// @extended: It is slow.
import { expect } from 'chai';
import {
  type BalancedCluster,
  balancedClusters,
  HISTORY_MS,
  HOUR_MS,
  MINUTE_MS,
} from '../../support/closed-loop/balanced-cluster.ts';
import { BUSY, fullCluster, highest, moves } from '../../support/closed-loop/full-cluster.ts';

const GIB = 2 ** 30;

const isHalfway = (world: BalancedCluster) => world.migrations()[0]?.exitStatus === 'OK';

describe('a node that is out of CPU while all nodes are full', () => {
  const start = balancedClusters();

  it('is relieved by an exchange that takes another node above the default relieveAbove.memory halfway', async () => {
    const world = await start(fullCluster());

    await world.pass(30 * MINUTE_MS);

    expect(moves(world)).to.deep.equal(['100 to pve2: OK', '102 to pve1: OK']);
    expect(world.fullestMemory()).to.be.within(0.94, 0.96);
    expect(highest(world, 'memory')).to.be.below(0.89);
    expect(highest(world, 'cpu')).to.be.below(0.6);
    expect(world.status()).to.not.have.property('halfwayGuests');
  });

  it('is relieved within two intervals after its guests have become busy', async () => {
    const { guests = [], ...scenario } = fullCluster();
    const cpu = {
      steps: [
        { at: '0s', value: 0.1 },
        { at: `${HISTORY_MS / MINUTE_MS}m`, value: 8 },
      ],
    };
    const rising = guests.map((each) =>
      BUSY.includes(each.vmid) ? { ...each, demand: { ...each.demand, cpu } } : each,
    );
    const world = await start({ ...scenario, guests: rising });

    await world.pass(12 * MINUTE_MS);

    expect(moves(world)).to.have.length(2);
  });

  it('is relieved in the same way if the policy sets only relieveAbove.cpu', async () => {
    const world = await start(fullCluster(), { relieveAbove: { cpu: '90%' } });

    await world.pass(10 * MINUTE_MS);

    expect(moves(world)).to.deep.equal(['100 to pve2: OK', '102 to pve1: OK']);
  });

  it('stays as it is with maxMigrations 1, and the status says to raise that', async () => {
    const world = await start(fullCluster(), { maxMigrations: 1 });

    await world.pass(MINUTE_MS);

    expect(moves(world)).to.deep.equal([]);
    expect(world.condition('Ready')?.message).to.include(
      'To allow an exchange of guests, raise maxMigrations',
    );
  });

  describe('stays as it is, and the status says how much memory the cure lacks', () => {
    const lack = (amount: string) =>
      `pve1 is out of CPU, and exchanging 100 'vm-100' for 102 'vm-102' would relieve it, but memory is missing for that: free ${amount} on pve2.`;

    it('if the user has set relieveAbove.memory, even to its default', async () => {
      const world = await start(fullCluster(), { relieveAbove: { memory: '92%' } });

      await world.pass(10 * MINUTE_MS);

      expect(moves(world)).to.deep.equal([]);
      expect(world.condition('Ready')?.message).to.include(lack('3.3Gi')).and.not.include('after an hour');
    });

    it('if a node would exceed 96 % halfway, until that memory is freed', async () => {
      const world = await start(fullCluster({ vmGib: 10 }));
      await world.pass(10 * MINUTE_MS);
      expect(moves(world)).to.deep.equal([]);
      expect(world.condition('Ready')?.message).to.include(
        `${lack('1.4Gi')} Memory that a running guest gives up counts only after an hour.`,
      );

      world.proxmox.control.setDemand(202, { memory: (75 - 1.4) * GIB });
      await world.pass(1.2 * HOUR_MS, () => moves(world).length === 2);

      expect(world.migrations().map(({ vmid }) => vmid)).to.deep.equal([100, 102]);
    });

    it('if the guests have recently needed the memory that the exchange would take, until that is an hour ago', async () => {
      const at = (minutes: number) => `${HISTORY_MS / MINUTE_MS + minutes}m`;
      const memoryOfContainers = (gib: number) => ({
        steps: [0, 3, 0].map((more, step) => ({
          at: step === 0 ? '0s' : at(4 * step - 4),
          value: `${gib + more}Gi`,
        })),
      });
      const world = await start(fullCluster({ memoryOfContainers }));

      await world.pass(55 * MINUTE_MS);
      expect(moves(world)).to.deep.equal([]);
      expect(world.condition('Ready')?.message).to.include(lack('2.3Gi'));
      await world.pass(20 * MINUTE_MS);
      expect(moves(world)).to.have.length(2);
    });
  });

  describe('whose exchange stops halfway', () => {
    /** Lets four minutes pass from the first migration's end, and returns the migrations that have followed it. */
    async function movesAfterFirst(world: BalancedCluster): Promise<readonly string[]> {
      expect(await world.pass(MINUTE_MS, () => isHalfway(world))).to.equal(true);
      await world.pass(4 * MINUTE_MS);
      expect(highest(world, 'memory')).to.be.below(0.89);
      return moves(world).slice(1);
    }

    it('gets its busy guest back at once, despite its cooldown, and another partner if the second migration fails', async () => {
      const world = await start(fullCluster(), { interval: '30m' });
      world.proxmox.control.failNextMigration(102, 'migration aborted');

      expect(await movesAfterFirst(world)).to.deep.equal([
        '102 to pve1: migration aborted',
        '100 to pve1: OK',
        '103 to pve1: OK',
        '101 to pve3: OK',
      ]);
    });

    it('gets its busy guest back at once if the second migration cannot start, and no other guest may move', async () => {
      const world = await start(fullCluster(), { interval: '30m', exclusions: { vmids: [103] } });
      world.proxmox.cluster.tasks.onStart(() => world.proxmox.control.lockGuest(102, 'backup'));

      expect(await movesAfterFirst(world)).to.deep.equal(['100 to pve1: OK']);
    });

    it('is finished within two minutes, whatever the interval, once a backup lets the guests move again', async () => {
      const world = await start(fullCluster(), { interval: '30m' });
      await world.pass(MINUTE_MS, () => moves(world).length === 1);
      const job = { node: 'pve2', type: 'vzdump', id: '', user: 'root@pam', durationMs: 4 * MINUTE_MS };
      world.proxmox.control.runTask(job);
      await world.pass(job.durationMs);
      expect(moves(world)).to.deep.equal(['100 to pve2: OK']);

      await world.pass(2 * MINUTE_MS);

      expect(moves(world)).to.deep.equal(['100 to pve2: OK', '102 to pve1: OK']);
    });

    it('leaves the target full while the policy is a dry run, and relieves it once the mode is Automatic again', async () => {
      const world = await start(fullCluster());
      await world.pass(MINUTE_MS, () => moves(world).length === 1);

      world.edit({ spec: { mode: 'DryRun' } });
      await world.pass(30 * MINUTE_MS);

      expect(moves(world)).to.deep.equal(['100 to pve2: OK']);
      expect(highest(world, 'memory')).to.be.above(0.92);
      expect(world.status().plan?.migrations[0]).to.include({ source: 'pve2' });

      world.edit({ spec: { mode: 'Automatic' } });
      await world.pass(4 * MINUTE_MS);

      expect(highest(world, 'memory')).to.be.below(0.89);
    });

    it('is finished by the next operator if this one is killed', async () => {
      const world = await start(fullCluster(), { interval: '30m' });
      await world.pass(MINUTE_MS, () => moves(world).length === 1);

      void world.operator.restart('ByKill', MINUTE_MS);
      await world.pass(5 * MINUTE_MS);

      expect(moves(world)).to.deep.equal(['100 to pve2: OK', '102 to pve1: OK']);
    });

    it('names the full node in the stall, and moves nothing, if the first guest comes to harm', async () => {
      const world = await start(fullCluster());
      world.proxmox.control.addHarm({ effect: 'pause', when: 'arrival', vmid: 100 });

      await world.pass(10 * MINUTE_MS);

      expect(moves(world)).to.have.length(1);
      expect(world.condition('Stalled')).to.include({ reason: 'GuestHarmed' });
      expect(world.condition('Stalled')?.message).to.include('The memory of pve2 is too full');
    });
  });

  it('does not begin an approved exchange once its target has become too full for it', async () => {
    const world = await start(fullCluster(), { mode: 'Approve' });
    await world.pass(MINUTE_MS);
    const { id = '', migrationCount } = world.status().plan ?? {};
    world.proxmox.control.setDemand(202, { memory: 79 * GIB });
    await world.pass(MINUTE_MS);

    world.edit({ annotations: { 'pve-cslb.io/approve': id } });
    await world.pass(7 * MINUTE_MS);

    expect(migrationCount).to.equal(2);
    expect(JSON.stringify(world.api.all('Event'))).to.include(`The approval of plan ${id} is discarded`);
    expect(moves(world)).to.deep.equal([]);
  });

  it('does not begin an exchange that the window leaves no time to finish', async () => {
    const world = await start(fullCluster(), { windows: [{ schedule: '0 23 * * *', duration: '61m' }] });

    await world.pass(30_000);

    expect(moves(world)).to.deep.equal([]);
    expect(world.condition('Ready')?.message).to.include('too soon to finish an exchange');
  });
});
