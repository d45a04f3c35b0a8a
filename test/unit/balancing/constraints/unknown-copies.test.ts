import { expect } from 'chai';
import { spillOver } from '../../../../src/balancing/capacity/model/sizing.ts';
import { searchPlacement } from '../../../../src/balancing/capacity/recovery/search-placement.ts';
import { longestMigrationMs, withCopyCosts } from '../../../../src/balancing/constraints/copy-time.ts';
import { whyNoLongerPossible } from '../../../../src/balancing/constraints/recheck.ts';
import type { Cluster, Guest } from '../../../../src/balancing/model/cluster.ts';
import type { ReplicaDoubt } from '../../../../src/balancing/model/guest-examination.ts';
import { indexCluster } from '../../../../src/balancing/rules/cluster-index.ts';
import { withGuessAdvice } from '../../../../src/maintenance/drain/guessed-disks.ts';
import { examined, gib, volume } from '../../../support/balancing/cluster-model.ts';
import {
  COPIES,
  clusterWith,
  container,
  disks,
  movesOf,
  STORAGES,
} from '../../../support/balancing/local-disks.ts';
import { ballast, planWith, steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';
import { decidedDrain } from '../../../support/maintenance/decided-drain.ts';

const ROOT = volume({ storage: 'zfs', local: true });
const unsized = (key: string) => ({ ...ROOT, key, bytes: 'Unknown' }) as const;
const UNUSED = { examination: examined({ volumes: [volume({ bytes: gib(200) }), unsized('unused0')] }) };
const UNLIMITED = { examination: examined({ volumes: [ROOT, unsized('mp0')] }) };
const replicated = (...replicaDoubts: readonly ReplicaDoubt[]) => ({
  replicationTargets: ['pve3'],
  examination: examined({ volumes: [ROOT], replicaDoubts }),
});
const FAILING = replicated({ kind: 'Failing', target: 'pve3', error: '', syncTime: undefined });
const NEVER_SYNCED = replicated({ kind: 'NeverSynced', target: 'pve3' });
const TWO_REPLICAS = { ...FAILING, replicationTargets: ['pve2', 'pve3'] };
const UNKNOWN: Readonly<Record<string, Partial<Guest>>> = {
  'an unused disk': UNUSED,
  'only an unused disk': { examination: examined({ volumes: [unsized('unused0')] }) },
  'a volume without a limit': UNLIMITED,
  'a failing replication': FAILING,
  'a replication that has never run': NEVER_SYNCED,
};

/** Leaves 100 GiB for copies on these nodes. */
function withLittleSpace(cluster: Cluster, ...nodes: readonly string[]): Cluster {
  const fills = nodes.map((node) => ({ node, totalBytes: gib(1_000), usedBytes: gib(800) }));
  return { ...cluster, storages: cluster.storages.map((each) => ({ ...each, fills })) };
}

for (const strategy of ['Cslb', 'Optimize']) {
  describe(`${strategy} with an unknown copy`, () => {
    const movesWith = (...guests: readonly Guest[]) => movesOf(guests, 75, { strategy, maxMigrations: 1 });

    for (const [title, traits] of Object.entries(UNKNOWN)) {
      it(`moves a guest with ${title} only if no equal guest has a known copy`, () => {
        expect(movesWith(vm(100, 20, 0, traits), vm(101, 20, 0, disks(32)))).to.deep.equal(['101 pve3']);
        expect(movesWith(vm(100, 20, 0, traits))).to.deep.equal(['100 pve3']);
      });
    }

    it('counts an unused disk like the largest disk, and so prefers it to a still larger copy', () => {
      expect(movesWith(vm(100, 20, 0, disks(500)), vm(101, 20, 0, UNUSED))).to.deep.equal(['101 pve3']);
    });

    it("prefers a small container's first replication to a copy that takes over half an hour longer", () => {
      const small = vm(100, 20, 0, { type: 'lxc', ...NEVER_SYNCED });
      expect(movesWith(small, container(101, 20, 150))).to.deep.equal(['101 pve3']);
      expect(movesWith(small, container(101, 20, 500))).to.deep.equal(['100 pve3']);
    });

    it("restarts no container to avoid a VM's first replication", () => {
      expect(movesWith(vm(100, 20, 0, NEVER_SYNCED), container(101, 20, 8))).to.deep.equal(['100 pve3']);
    });

    it("guesses no more data than the source's storage holds, unless it reports no usage", () => {
      function movesAt(usedGib: number) {
        const cluster = withLittleSpace(clusterWith([vm(100, 20, 0, UNUSED)]), 'pve2', 'pve3');
        const source = { node: 'pve1', totalBytes: gib(1_000), usedBytes: gib(usedGib) };
        const storages = cluster.storages.map((each) => ({
          ...each,
          fills: [source, ...(each.fills ?? [])],
        }));
        return planWith({ ...cluster, storages }, { ...COPIES, strategy }).moves;
      }
      expect([90, 110, 0].map(movesAt)).to.deep.equal([['100 pve3'], [], []]);
    });

    it('prefers a replica whose state was not read to a full copy', () => {
      const unread = vm(101, 20, 0, replicated({ kind: 'Unread', target: 'pve3' }));
      expect(movesWith(vm(100, 20, 0, disks(32)), unread)).to.deep.equal(['101 pve3']);
    });

    it('sends a guest with two replicas to the working one, also with replicatedDisks alone', () => {
      const spec = { strategy, migration: { replicatedDisks: true } };
      expect(movesOf([vm(100, 20, 0, TWO_REPLICAS)], 75, spec)).to.deep.equal(['100 pve2']);
    });

    it('prefers a guest that helps far less to a failing replication', () => {
      expect(movesWith(vm(100, 20, 0, FAILING), vm(101, 5, 0, disks(32)))).to.deep.equal(['101 pve3']);
    });

    it('moves a guest with a volume without a limit at once if the others cannot do the job', () => {
      const guests = [vm(100, 20, 0, UNLIMITED), vm(101, 3, 0, disks(8))];
      for (const usedGib of [75, 99]) expect(movesOf(guests, usedGib, { strategy })).to.include('100 pve3');
    });

    it('does not replace a failing replication by a guest that no target takes', () => {
      const stranded = vm(101, 20, 0, { replicationTargets: [] });
      expect(movesWith(vm(100, 20, 0, FAILING), stranded)).to.deep.equal(['100 pve3']);
    });

    it('sends an unused disk to no storage that lacks space for all data of the source', () => {
      const planFor = (...full: readonly string[]) =>
        planWith(withLittleSpace(clusterWith([vm(100, 20, 0, UNUSED)]), ...full), { ...COPIES, strategy });
      expect(planFor('pve3').moves).to.deep.equal(['100 pve2']);
      expect(planFor('pve2', 'pve3').plan.skipped[0]).to.include({ vmid: 100, block: 'StorageFull' });
    });

    it('names the disk and the way on if only a disk without a size may not fit', () => {
      const reasonOf = (traits: Partial<Guest>) =>
        planWith(withLittleSpace(clusterWith([vm(100, 20, 0, traits)]), 'pve2', 'pve3'), {
          ...COPIES,
          strategy,
        }).plan.skipped[0]?.reason;
      expect(reasonOf(UNUSED)).to.match(
        /its unused0, which may fill storage zfs of pve\d: check its size .+, or, if you no longer need its data, remove that disk/,
      );
      expect(reasonOf(UNLIMITED)).to.include('its mp0, which may fill').and.not.include('remove');
      expect(reasonOf(disks(200)))
        .to.include('has no space')
        .and.not.include('unused');
    });
  });
}

describe('Cslb with a VM whose replication fails', () => {
  it('restarts a container instead, unless the VM has a working replica too', () => {
    expect(movesOf([vm(100, 20, 0, FAILING), container(101, 20, 8)])).to.deep.equal(['101 pve3']);
    expect(movesOf([vm(100, 20, 0, TWO_REPLICAS), container(101, 20, 8)])).to.deep.equal(['100 pve2']);
  });

  it('prefers even a copy of unknown size', () => {
    expect(movesOf([vm(100, 20, 0, FAILING), vm(101, 15, 0, UNLIMITED)])).to.deep.equal(['101 pve3']);
  });
});

describe('the reason of a migration', () => {
  function reasonOf(traits: Partial<Guest>) {
    const { plan, cluster, settings } = planWith(clusterWith([vm(100, 20, 0, traits)]), COPIES);
    return withCopyCosts(plan, cluster, settings).migrations[0]?.reason;
  }

  it("states a container's downtime only if every copied disk has a size", () => {
    expect(reasonOf({ type: 'lxc', ...disks(8) })).to.include(
      '8Gi of disks, with an expected downtime of about 2m',
    );
    expect(reasonOf({ type: 'lxc', ...UNLIMITED })).to.include(
      'The migration copies at least 8Gi of disks, so its downtime is unknown',
    );
  });

  it("admits the copy of a VM's unused disk", () => {
    expect(reasonOf(UNUSED)).to.match(/The migration copies an unknown amount of disk data\.?$/);
  });
});

describe('a guessed disk size', () => {
  const MOVES = { containers: 'Restart', localDisks: true } as const;
  const alone = (traits: Partial<Guest>) =>
    steadyNodes([vm(100, 10, 0, { type: 'lxc', ...traits }), ballast(200, 60), ballast(300, 10)], STORAGES);

  async function rebootTargets(cluster: Cluster, placement: object = {}) {
    const spec = { migration: MOVES, guestsThatCannotMove: 'Shutdown', maxContainerCopyTime: '3m' } as const;
    const { drain, shutDown } = await decidedDrain(cluster, { spec, placement });
    expect(shutDown).to.deep.equal([]);
    return drain.plan.migrations.map(
      (each) => whyNoLongerPossible(each, cluster, drain.settings) ?? each.target,
    );
  }

  it('steers a maintenance to the target that has the space, as a working replica does', async () => {
    expect(await rebootTargets(alone(UNUSED))).to.deep.equal(['pve3']);
    expect(await rebootTargets(withLittleSpace(alone(UNUSED), 'pve3'))).to.deep.equal(['pve2']);
    expect(await rebootTargets(alone(TWO_REPLICAS))).to.deep.equal(['pve2']);
  });

  const withFullPoolOnPve3 = (...guests: readonly Guest[]) =>
    withLittleSpace(steadyNodes([...guests, ballast(300, 10)], STORAGES), 'pve3');

  it('blocks a maintenance instead of restarting a container of another node', async () => {
    const cluster = withFullPoolOnPve3(vm(100, 20, 0, UNUSED), ballast(200, 60), container(201, 20, 8));
    const { drain, guests } = await decidedDrain(cluster, { spec: { migration: MOVES } });
    expect(drain.plan.migrations).to.deep.equal([]);
    expect(guests[0]?.why).to.include({ stalled: true });
    expect(guests[0]?.why?.message).to.include('its unused0, which may fill the storage of pve3');
  });

  it('is unlike a failing replication, for which a maintenance makes room at the working replica', async () => {
    const guests = [vm(100, 20, 0, TWO_REPLICAS), ballast(200, 60), container(201, 20, 8), ballast(300, 10)];
    const { drain } = await decidedDrain(steadyNodes(guests, STORAGES), { spec: { migration: MOVES } });
    expect(drain.plan.migrations.map(({ vmid, target }) => `${vmid} ${target}`)).to.deep.equal([
      '201 pve3',
      '100 pve2',
    ]);
  });

  it('steers a maintenance to a target that lacks the CPUs, rather than to one that lacks the space', async () => {
    const cluster = withFullPoolOnPve3(vm(100, 10, 16, UNUSED), ballast(200, 20, 24));
    expect(await rebootTargets(cluster)).to.deep.equal(['pve2']);
  });

  it('steers the guests of an Affinity rule together, and separates them only if no target takes both', async () => {
    const rules = [
      { name: 'pair', type: 'Affinity', enforcement: 'Required', guests: { vmids: [100, 101] } },
    ];
    const targetsAt = (usedGib: number) =>
      rebootTargets(withFullPoolOnPve3(vm(100, 20, 0, UNUSED), vm(101, 20), ballast(200, usedGib)), {
        rules,
      });
    expect(await targetsAt(60)).to.have.members(['pve2', 'pve3']);
    expect(await targetsAt(30)).to.deep.equal(['pve2', 'pve2']);
  });

  it('makes a maintenance move a VM live to free the target that has the space', async () => {
    const cluster = withFullPoolOnPve3(vm(100, 20, 0, UNUSED), ballast(200, 60), vm(201, 20));
    expect(await rebootTargets(cluster)).to.deep.equal(['pve3', 'pve2']);
  });

  /** Returns a cluster whose pools have 1,000 GiB, of which these are used on pve1, pve2 and pve3. */
  function withPools(guests: readonly Guest[], ...usedGib: readonly number[]): Cluster {
    const fills = usedGib.map((used, at) => ({
      node: `pve${at + 1}`,
      totalBytes: gib(1_000),
      usedBytes: gib(used),
    }));
    const storages = STORAGES.storages.map((each) => ({ ...each, fills }));
    return steadyNodes([...guests, ballast(200, 10), ballast(300, 10)], { storages });
  }
  const SMALL_ROOT = { examination: examined({ volumes: [ROOT, unsized('unused0')] }) };
  const DRAIN = { spec: { action: 'Drain', migration: MOVES } } as const;

  it("blocks a drain if the source's data fit on no target, although the guest's largest disk does", async () => {
    const { drain, guests } = await decidedDrain(
      withPools([vm(100, 4, 0, SMALL_ROOT)], 460, 460, 460),
      DRAIN,
    );
    expect(drain.plan.migrations).to.deep.equal([]);
    expect(guests[0]?.why?.message).to.include('its unused0, which may fill the storage of pve2, pve3');
  });

  it("drains several guests with unused disks, because the source's data count only once", async () => {
    const leavers = [100, 101, 102].map((vmid) => vm(vmid, 4, 0, SMALL_ROOT));
    const cluster = withPools([...leavers, vm(103, 4, 0, disks(200))], 440, 440, 440);
    const { drain } = await decidedDrain(cluster, DRAIN);
    expect(drain.plan.migrations.map(({ vmid }) => vmid)).to.have.members([100, 101, 102, 103]);
  });

  it("asks no consent for a tied guest's round trip, although its target's data would not fit on its home", async () => {
    const ties = [{ kind: 'OtherTool', harm: 'Later', detail: '', nodes: ['pve2', 'pve3'] }] as const;
    const tiedGuest = vm(100, 4, 0, { examination: examined({ volumes: [ROOT, unsized('unused0')], ties }) });
    const cluster = withPools([tiedGuest], 300, 500, 500);
    const storages = cluster.storages.map((storage) => ({
      ...storage,
      fills: (storage.fills ?? []).map((fill) =>
        fill.node === 'pve1' ? { ...fill, totalBytes: gib(400) } : fill,
      ),
    }));
    const { drain } = await decidedDrain({ ...cluster, storages }, { spec: { migration: MOVES } });
    expect(drain.plan.migrations.map(({ vmid }) => vmid)).to.deep.equal([100]);
  });

  it('does not keep the failover check from moving a guest to make room for a lost one', () => {
    const guests = [vm(100, 50), vm(201, 30, 0, SMALL_ROOT), ballast(202, 20), ballast(301, 50)];
    const cluster = withPools(guests, 460, 460, 460);
    const { settings } = planWith(cluster, COPIES);
    const { unplaced, migrations } = searchPlacement(cluster, new Set(['pve1']), settings, () => false);
    expect([unplaced, migrations.map(({ guest }) => guest.vmid)]).to.deep.equal([[], [201]]);
  });

  it('replaces only the remedy of freeing capacity if no target has the space', async () => {
    const { drain } = await decidedDrain(withPools([vm(100, 4, 0, SMALL_ROOT)], 460, 460, 460), DRAIN);
    const why = {
      reason: 'NoRoom',
      message: '',
      stalled: true,
      remedies: ['FreeCapacity', 'ShutDownGuests'],
    } as const;
    const adviceFor = (vmid: number) => withGuessAdvice({ vmid, name: 'vm', why }, drain).why;
    expect(adviceFor(100)?.remedies).to.deep.equal(['ActOnGuests', 'ShutDownGuests']);
    expect(adviceFor(999)).to.equal(why);
  });

  it('gives no advice on an unused disk to a guest that stays for another reason', async () => {
    const cluster = withPools([vm(100, 4, 0, { ...SMALL_ROOT, lock: 'backup' })], 460, 460, 460);
    const { guests } = await decidedDrain(cluster, DRAIN);
    expect(guests[0]?.why?.message).to.include('backup').and.not.include('unused0');
  });

  it('puts the advice on an unused disk before the lack of memory on another target, and only if a pool is too full', async () => {
    const whyAt = async (usedOnPve2: number, usedOnPve3: number) => {
      const cluster = withPools(
        [vm(100, 40, 0, SMALL_ROOT), ballast(201, 70), ballast(301, 70)],
        460,
        usedOnPve2,
        usedOnPve3,
      );
      return (await decidedDrain(cluster, DRAIN)).guests[0]?.why;
    };
    expect((await whyAt(10, 460))?.message).to.match(
      /^Proxmox reports no size for its unused0, .* of pve3: .*; besides, .*memory/,
    );
    expect((await whyAt(10, 10))?.message)
      .to.be.a('string')
      .and.not.include('reports no size');
  });

  it('blocks a maintenance and `drainNodes` if no target has the space', async () => {
    const cluster = withLittleSpace(alone(UNUSED), 'pve2', 'pve3');
    const { drain, guests } = await decidedDrain(cluster, { spec: { action: 'Drain', migration: MOVES } });
    expect(drain.plan.migrations).to.deep.equal([]);
    expect(guests[0]?.why).to.deep.include({ stalled: true, remedies: ['ActOnGuests'] });
    const spec = { ...COPIES, strategy: 'Optimize', placement: { drainNodes: ['pve1'] } };
    expect(planWith(cluster, spec).moves).to.deep.equal([]);
  });

  for (const [work, spec] of [
    ['balancing', COPIES],
    ['a drain', { ...COPIES, strategy: 'Optimize', placement: { drainNodes: ['pve1'] } }],
  ] as const)
    it(`lengthens the time that ${work} keeps free before a backup`, () => {
      const { cluster, settings } = planWith(alone(UNUSED), spec);
      const index = indexCluster(cluster, settings);
      const durationOf = (traits: Partial<Guest>) => longestMigrationMs([vm(100, 10, 0, traits)], index);
      expect(durationOf(UNUSED)).to.equal(durationOf(disks(200)));
    });

  it('does not keep the failover check from moving a guest off a node that has outgrown its memory', () => {
    const cluster = withLittleSpace(clusterWith([vm(100, 20, 0, UNUSED)], 110), 'pve2', 'pve3');
    const { settings } = planWith(alone(UNUSED), COPIES);
    expect(spillOver(cluster, settings).migrations.map(({ guest }) => guest.vmid)).to.deep.equal([100]);
  });
});
