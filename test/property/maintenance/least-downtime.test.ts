// @extended: It is slow.

import { expect } from 'chai';
import type { Cluster, Guest } from '../../../src/balancing/model/cluster.ts';
import { targetsOf } from '../../../src/balancing/model/plan.ts';
import { predictAfterRun } from '../../../src/balancing/prediction/predicted-cluster.ts';
import { sumBy } from '../../../src/lib/collections.ts';
import { createRandom } from '../../../src/lib/random.ts';
import { examined, gib, volume } from '../../support/balancing/cluster-model.ts';
import { loaded, vm } from '../../support/balancing/loaded-cluster.ts';
import { type DrainTraits, decidedDrain } from '../../support/maintenance/decided-drain.ts';
import { sampled } from '../../support/properties/searches.ts';

const FIRST_SEED = Number(process.env.PROPERTY_SEED ?? 1);
const CLUSTERS = Number(process.env.PROPERTY_RUNS ?? 120);
const KINDS = ['Vm', 'Vm', 'Container', 'Container', 'LocalVm', 'LocalContainer', 'Passthrough'] as const;

/** Sizes are in GiB. Every node has 100 GiB of memory. */
interface Leaver {
  readonly vmid: number;
  readonly kind: (typeof KINDS)[number];
  readonly memory: number;
  readonly disk: number;
  readonly busyCpus: number;
  readonly targets: readonly string[];
}

interface RoomCase {
  readonly leavers: readonly Leaver[];
  /** What each target can take. */
  readonly room: readonly { readonly name: string; readonly memory: number; readonly disk: number }[];
  readonly named: readonly number[];
  readonly cluster: Cluster;
  readonly traits: DrainTraits;
}

/** Returns up to eight guests on pve1, and two or three targets whose own guests cannot move. */
function randomCase(seed: number): RoomCase {
  const random = createRandom(seed);
  const below = (count: number) => Math.floor(random() * count);
  const allowsOverfill = random() < 0.25;
  const limit = allowsOverfill ? 100 : 90;
  // Half a GiB of slack keeps every sum away from a limit, where rounding would decide.
  const room = Array.from({ length: 2 + below(2) }, (_, at) => ({
    name: `pve${at + 2}`,
    memory: below(24) + 0.5,
    disk: 20 + below(60) + 0.5,
  }));
  const names = room.map(({ name }) => name);
  const leavers = Array.from({ length: 3 + below(6) }, (_, at): Leaver => {
    const kind = KINDS[below(KINDS.length)] ?? 'Vm';
    const targets =
      random() < 0.2 ? names.filter((_name, position) => position !== at % names.length) : names;
    const disk = kind.startsWith('Local') ? 5 + below(40) : 0;
    return { vmid: 100 + at, kind, memory: 1 + below(11), disk, busyCpus: below(4), targets };
  });
  const named = leavers.filter(({ kind }) => kind === 'Vm' && random() < 0.3).map(({ vmid }) => vmid);
  const residents = room.map(({ name, memory }, at) =>
    vm(200 + at, name, limit - memory, below(30), { examination: examined({ devices: ['usb0'] }) }),
  );
  const fills = room.map(({ name, disk }) => ({
    node: name,
    totalBytes: gib(1_000),
    usedBytes: gib(900 - disk),
  }));
  const cluster = loaded(['pve1', ...names], [...leavers.map(guestOf), ...residents], {
    storages: [{ name: 'local', shared: false, nodes: ['pve1', ...names], fills }],
  });
  const spec = {
    guestsThatCannotMove: 'Shutdown',
    guestsThatMayShutDown: named,
    migration: { containers: 'Restart', localDisks: true },
  } as const;
  return {
    leavers,
    room,
    named,
    cluster,
    traits: { spec, placement: allowsOverfill ? { overfill: 'Allow' } : {} },
  };
}

function guestOf({ vmid, kind, memory, disk, busyCpus, targets }: Leaver): Guest {
  return vm(vmid, 'pve1', memory, busyCpus, {
    type: kind.endsWith('Container') ? 'lxc' : 'qemu',
    memoryMaxBytes: gib(memory),
    examination: examined({
      allowedNodes: targets,
      devices: kind === 'Passthrough' ? ['hostpci0'] : [],
      volumes: disk > 0 ? [volume({ storage: 'local', local: true, bytes: gib(disk) })] : [],
    }),
  });
}

/** Tries every placement of the guests. */
function canPlace([first, ...rest]: readonly Leaver[], room: RoomCase['room']): boolean {
  if (first === undefined) return true;
  if (first.kind === 'Passthrough') return false;
  return room.some((target) => {
    const left = { ...target, memory: target.memory - first.memory, disk: target.disk - first.disk };
    const fits = first.targets.includes(target.name) && left.memory >= 0 && left.disk >= 0;
    const remaining = room.map((each) => (each === target ? left : each));
    return fits && canPlace(rest, remaining);
  });
}

/** Tries every set of the guests that may go down. Returns Infinity if none leaves room for the others. */
function fewestShutdowns({ leavers, room, named }: RoomCase): number {
  const sizes = Array.from({ length: 2 ** leavers.length }, (_, bits) => {
    const down = leavers.filter((_each, at) => bits & (1 << at));
    const isAllowed = down.every(({ kind, vmid }) => kind !== 'Vm' || named.includes(vmid));
    const movers = leavers.filter((each) => !down.includes(each));
    return isAllowed && canPlace(movers, room) ? down.length : Number.POSITIVE_INFINITY;
  });
  return Math.min(...sizes);
}

describe('on nearly full nodes, a reboot', () => {
  const seeds = Array.from({ length: CLUSTERS }, (_, at) => FIRST_SEED + at);

  it('shuts down as few guests as a brute-force search, and a VM that could migrate live only if the spec lists that VM', async () => {
    const seen = { fits: 0, shutsDown: 0, isBlocked: 0 };
    for (const seed of seeds) {
      const given = randomCase(seed);
      const { leavers, room, named } = given;
      const { shutDown, guests, proposed, drain } = await decidedDrain(given.cluster, given.traits);
      const stuck = guests.filter(({ why }) => why !== undefined);
      const fewest = fewestShutdowns(given);
      const down = leavers.filter(({ vmid }) => shutDown.includes(vmid));
      const movers = leavers.filter(({ vmid }) => targetsOf(drain.plan.migrations).has(vmid));
      const label = `seed ${seed}`;

      expect(named, label).to.include.members(
        down.filter(({ kind }) => kind === 'Vm').map(({ vmid }) => vmid),
      );
      expect(down.length + movers.length + stuck.length, label).to.equal(leavers.length);
      for (const { name, memory, disk } of room) {
        const arriving = movers.filter(({ vmid }) => targetsOf(drain.plan.migrations).get(vmid) === name);
        const used = (resource: 'memory' | 'disk') => sumBy(arriving, (each) => each[resource]);
        expect(used('memory'), label).to.be.at.most(memory);
        expect(used('disk'), label).to.be.at.most(disk);
      }
      for (const leaver of leavers.filter((each) => !movers.includes(each)))
        expect(canPlace([...movers, leaver], room), `${label}: ${leaver.vmid} fits`).to.equal(false);
      if (Number.isFinite(fewest)) {
        expect({ stuck, count: down.length }, label).to.deep.equal({ stuck: [], count: fewest });
        seen[down.some(({ kind }) => kind !== 'Passthrough') ? 'shutsDown' : 'fits'] += 1;
        continue;
      }
      seen.isBlocked += 1;
      expect(new Set(stuck.map(({ why }) => why?.message)).size, label).to.equal(1);
      expect(fewestShutdowns({ ...given, named: [...named, ...proposed] }), label).to.be.finite;
    }
    expect(Math.min(...Object.values(seen)), JSON.stringify(seen)).to.be.at.least(CLUSTERS / 20);
  }).timeout(600_000);

  it('chooses the same guests to shut down when it decides again after each migration of the drain @sampled', async () => {
    for (const seed of sampled(seeds.slice(0, CLUSTERS / 3), (each) => each % 4 === 0)) {
      const { cluster, traits } = randomCase(seed);
      const first = await decidedDrain(cluster, traits);
      let [state, decision] = [cluster, first];
      while (decision.drain.plan.migrations.length > 0) {
        state = predictAfterRun(state, targetsOf(decision.drain.plan.migrations.slice(0, 1)));
        decision = await decidedDrain(state, traits);
        expect(decision.shutDown, `seed ${seed}`).to.deep.equal(first.shutDown);
      }
    }
  }).timeout(600_000);
});
