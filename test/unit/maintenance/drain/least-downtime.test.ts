import { expect } from 'chai';
import { withStats } from '../../../../src/balancing/model/cluster.ts';
import { absentNode, gib, haService, NO_HA, node } from '../../../support/balancing/cluster-model.ts';
import { type DrainTraits, decidedDrain } from '../../../support/maintenance/decided-drain.ts';
import {
  container,
  DRAIN,
  liveVm,
  localVm,
  MOVES,
  outcomeOf,
  SHUTDOWN,
  withRoom,
} from '../../../support/maintenance/tight-cluster.ts';

const ha = haService();
const LACK_OF_MEMORY =
  'the other nodes lack memory (3Gi on pve3) to take all guests without getting too full (see relieveAbove)';

describe('when not all guests fit on the other nodes, a reboot', () => {
  const mixed = withRoom([2, 9], [localVm(106, 7), container(206, 5), container(208, 0.2)]);

  it('shuts down one container and moves the other guests, after only two runs of the planner', async () => {
    const { shutDown, shutDownReasons, plans } = await decidedDrain(mixed, { spec: SHUTDOWN });
    expect({ shutDown, plans }).to.deep.equal({ shutDown: [206], plans: 2 });
    expect(shutDownReasons.get(206)).to.equal(LACK_OF_MEMORY);
  });

  it('shuts down the guest that the preview announced, even if shutting down another guest would also suffice', async () => {
    expect((await decidedDrain(mixed, { spec: SHUTDOWN, announced: [106] })).shutDown).to.deep.equal([106]);
  });

  it("counts a target's ZFS cache as free memory", async () => {
    const guests = mixed.guests.filter(({ node }) => node === 'pve1');
    const cluster = withStats(withRoom([8, 15], guests), ({ stats }) => ({
      memoryUsedBytes: stats.memoryUsedBytes + gib(12),
      zfsCacheBytes: gib(6) + stats.memoryTotalBytes / 32,
    }));
    expect((await decidedDrain(cluster, { spec: SHUTDOWN })).shutDown).to.deep.equal([206]);
  });

  it('migrates a guest that now fits, although the preview announced its shutdown', async () => {
    const roomy = withRoom([20, 20], [container(206, 5)]);
    expect(await outcomeOf(roomy, { spec: SHUTDOWN, announced: [206] })).to.deep.include({
      down: [],
      moved: [206],
    });
  });

  it('shuts down another guest if Kubernetes forbids shutting down the first choice', async () => {
    expect(await outcomeOf(mixed, { spec: SHUTDOWN, kept: [206] })).to.deep.equal({
      down: [106],
      moved: [206, 208],
      stuck: [],
    });
  });

  it('is blocked, and names the container to shut down, if guestsThatCannotMove does not allow shutdowns', async () => {
    expect((await outcomeOf(mixed, { spec: MOVES })).stuck).to.deep.equal([
      `206 ShutDownGuests: ${LACK_OF_MEMORY}; shutting down 206 ct-206 would end that`,
    ]);
  });

  it('shuts down two containers rather than a VM, unless guestsThatMayShutDown lists the VM', async () => {
    const cluster = withRoom(
      [9],
      [liveVm(100, 8), container(200, 4), container(201, 3), container(202, 0.5)],
    );
    expect(await outcomeOf(cluster, { spec: SHUTDOWN })).to.deep.equal({
      down: [200, 201],
      moved: [100, 202],
      stuck: [],
    });
    const named = { ...SHUTDOWN, guestsThatMayShutDown: [100] };
    expect((await outcomeOf(cluster, { spec: named })).down).to.deep.equal([100]);
  });

  it('proposes to shut down a VM that could migrate, but waits until guestsThatMayShutDown lists the VM', async () => {
    const cluster = withRoom([3, 9], [liveVm(100, 8), liveVm(101, 6), liveVm(102, 2)]);
    const { shutDown, proposed, guests } = await decidedDrain(cluster, { spec: SHUTDOWN });
    expect({ shutDown, proposed }).to.deep.equal({ shutDown: [], proposed: [100] });
    expect(guests[0]?.why?.message).to.include('`guestsThatMayShutDown: [100]` allows it');
    const spec = { guestsThatMayShutDown: [100] };
    expect(await outcomeOf(cluster, { spec })).to.deep.equal({ down: [100], moved: [101, 102], stuck: [] });
  });

  for (const haOnReboot of ['Failover', 'Migrate'] as const) {
    it(`neither proposes nor shuts down an HA guest in guestsThatMayShutDown if HA's shutdown policy is ${haOnReboot}`, async () => {
      const cluster = withRoom([3], [liveVm(100, 8, { ha })]);
      const { shutDown, proposed } = await decidedDrain(cluster, {
        spec: { guestsThatMayShutDown: [100] },
        haOnReboot,
      });
      expect({ shutDown, proposed }).to.deep.equal({ shutDown: [], proposed: [] });
    });
  }

  it('never shuts down an excluded guest, even if guestsThatMayShutDown lists the guest', async () => {
    const cluster = withRoom([3], [liveVm(100, 8, { tags: ['pve-cslb-ignore'] })]);
    expect((await outcomeOf(cluster, { spec: { guestsThatMayShutDown: [100] } })).down).to.deep.equal([]);
  });

  it('shuts down all guests of a positive HA affinity rule together', async () => {
    const rules = [
      { kind: 'ResourceAffinity', name: 'pair', vmids: [100, 101], affinity: 'Positive' },
    ] as const;
    const pair = [
      liveVm(100, 4, { ha }, { dependents: ['vm:101'] }),
      liveVm(101, 4, { ha }, { dependents: ['vm:100'] }),
    ];
    const cluster = withRoom([5, 5], [...pair, liveVm(102, 1)], { ha: { ...NO_HA, rules } });
    expect((await decidedDrain(cluster)).proposed).to.deep.equal([100, 101]);
    const spec = { guestsThatMayShutDown: [100, 101] };
    expect(await outcomeOf(cluster, { spec })).to.deep.equal({ down: [100, 101], moved: [102], stuck: [] });
  });

  it('waits for a node that has just booted, instead of shutting a guest down', async () => {
    const cluster = { ...mixed, nodes: [...mixed.nodes, node('pve4', { uptimeSeconds: 60 })] };
    const { down, stuck } = await outcomeOf(cluster, { spec: SHUTDOWN });
    expect(down).to.deep.equal([]);
    expect(stuck).to.have.length(1);
    expect(stuck[0]).to.match(/^206 Wait: .* while pve4 has been up for less than 5 minutes$/);
  });

  it('waits for an offline node to return, unless nodesThatMayBeOff lists that node', async () => {
    const cluster = { ...mixed, nodes: [...mixed.nodes, absentNode('pve4', 'Offline')] };
    expect((await outcomeOf(cluster, { spec: SHUTDOWN })).down).to.deep.equal([]);
    expect(
      (await outcomeOf(cluster, { spec: { ...SHUTDOWN, nodesThatMayBeOff: ['pve4'] } })).down,
    ).to.deep.equal([206]);
  });

  it("reserves a target's memory for a VM that a backup has locked, and shuts down a container instead", async () => {
    const cluster = withRoom([9], [liveVm(100, 8, { lock: 'backup' }), container(200, 4)]);
    expect(await outcomeOf(cluster, { spec: SHUTDOWN })).to.deep.include({ down: [200], moved: [] });
  });

  it('waits for a locked container that would not fit, instead of shutting the container down', async () => {
    const cluster = withRoom([3], [container(200, 4, { lock: 'backup' })]);
    const { down, stuck } = await outcomeOf(cluster, { spec: SHUTDOWN });
    expect({ down, stuck: stuck.length }).to.deep.equal({ down: [], stuck: 1 });
    expect(stuck[0]).to.include('locked (backup)');
  });

  it('shuts down one of two anti-affine VMs if there is only one target, and only as many containers as memory requires', async () => {
    const cluster = withRoom([9], [liveVm(100, 6), liveVm(101, 5), container(200, 3), container(201, 2)]);
    const placement: NonNullable<DrainTraits['placement']> = {
      rules: [
        { name: 'apart', type: 'AntiAffinity', guests: { vmids: [100, 101] }, enforcement: 'Required' },
      ],
    };
    expect(await outcomeOf(cluster, { spec: SHUTDOWN, placement })).to.deep.equal({
      down: [100, 200],
      moved: [101, 201],
      stuck: [],
    });
  });

  it('makes room by moving a VM from one target to another, so that fewer guests are shut down', async () => {
    const resident = { ...liveVm(300, 4), node: 'pve2' };
    const cluster = withRoom([4.5, 4.5], [liveVm(100, 8), container(200, 30), resident]);
    expect(await outcomeOf(cluster, { spec: SHUTDOWN })).to.deep.equal({
      down: [200],
      moved: [100, 300],
      stuck: [],
    });
  });

  it('shuts down one container to leave room for a guest that HA moves by itself', async () => {
    const home = {
      kind: 'NodeAffinity',
      name: 'home',
      vmids: [100],
      nodes: [{ name: 'pve1', priority: 1 }],
      strict: false,
      affinity: 'Positive',
    } as const;
    for (const [overfill, size] of [
      ['Never', 8.5],
      ['Allow', 15],
    ] as const) {
      const guests = [liveVm(100, size, { ha }), container(200, 8), container(201, 1)];
      const cluster = withRoom([10], guests, { ha: { ...NO_HA, rules: [home] } });
      const traits = { spec: SHUTDOWN, haOnReboot: 'Migrate', placement: { overfill } } as const;
      expect(await outcomeOf(cluster, traits), overfill).to.deep.equal({
        down: [200],
        moved: [201],
        stuck: [],
      });
    }
  });

  it("uses a target with busy CPUs rather than shut a guest down, and gives the drain as each migration's purpose", async () => {
    const busy = { cpuUsedShare: 1 };
    const full = withRoom([8, 7.9], [container(200, 4, busy), container(201, 4, busy), container(202, 7.5)]);
    const cluster = withStats(full, ({ name }) => ({ cpuUsedShare: name === 'pve2' ? 0.95 : 0 }));
    const { shutDown, drain } = await decidedDrain(cluster, { spec: SHUTDOWN });
    expect(shutDown).to.deep.equal([]);
    expect(drain.plan.migrations.map(({ purpose }) => purpose)).to.deep.equal(
      Array(3).fill('pve1 is being drained.'),
    );
  });
});

describe('when not all guests fit on the other nodes, a drain', () => {
  it('names one guest as blocked, with the missing memory, and still moves a small guest and a stopped guest', async () => {
    const guests = [
      localVm(106, 7),
      localVm(107, 4, 1, { status: 'stopped' }),
      container(206, 5),
      container(208, 0.2),
    ];
    expect(await outcomeOf(withRoom([2, 9], guests), { spec: DRAIN })).to.deep.equal({
      down: [],
      moved: [106, 107, 208],
      stuck: [`206 FreeCapacity: ${LACK_OF_MEMORY}; shutting down 206 ct-206 would end that`],
    });
  });

  it('reports how much memory the best target lacks for a guest that is too large for every node', async () => {
    expect((await outcomeOf(withRoom([5, 6], [liveVm(100, 8)]), { spec: DRAIN })).stuck[0]).to.include(
      'lack memory (2Gi on pve3)',
    );
  });

  it('reports how much memory the last guest lacks if the total suffices but is split across the targets', async () => {
    const cluster = withRoom([8, 8], [liveVm(100, 5), liveVm(101, 5), liveVm(102, 5)]);
    expect((await outcomeOf(cluster, { spec: DRAIN })).stuck[0]).to.include('lack memory (2Gi on pve2)');
  });

  it('reports how much free memory is missing, regardless of relieveAbove, if placement.overfill is Allow', async () => {
    const { stuck } = await outcomeOf(withRoom([5], [liveVm(100, 18)]), {
      spec: DRAIN,
      placement: { overfill: 'Allow' },
    });
    expect(stuck[0]).to.include('lack free memory (3Gi on pve2)');
  });

  it("names the source's swap only if free memory is what the other nodes lack", async () => {
    const stuckBeside = async (roomGib: number, swapGib: number) => {
      const cluster = withRoom([roomGib], [{ ...liveVm(100, 8), memoryMaxBytes: gib(40) }]);
      const swapping = withStats(cluster, ({ name }) => ({
        swapUsedBytes: name === 'pve1' ? gib(swapGib) : 0,
      }));
      return (await outcomeOf(swapping, { spec: DRAIN })).stuck[0];
    };
    expect(await stuckBeside(9, 30)).to.match(/lack free memory.* with the pages in .*swap/);
    expect(await stuckBeside(6, 2))
      .to.include('without getting too full')
      .and.not.include('swap');
  });

  it('names the storage that lacks space, and suggests no shutdown, because stopped guests move too', async () => {
    const cluster = withRoom([50], [localVm(100, 2, 40), localVm(101, 1, 30)]);
    expect((await outcomeOf(cluster, { spec: DRAIN })).stuck).to.deep.equal([
      '100 ActOnGuests: the other nodes lack space on storage local (20Gi on pve2) to take all guests; free space on that storage, or move disks to another storage',
    ]);
  });

  it('asks for both space and memory if the target lacks both', async () => {
    const cluster = withRoom([2.5], [localVm(100, 2, 40), localVm(101, 1, 30)]);
    expect((await outcomeOf(cluster, { spec: DRAIN })).stuck.join()).to.match(
      /^100 ActOnGuests,FreeCapacity: /,
    );
  });
});
