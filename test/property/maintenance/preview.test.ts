// @extended: It reboots whole simulated clusters.

import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { createRandom } from '../../../src/lib/random.ts';
import {
  container,
  HA,
  nodes,
  ON_ZFS,
  ordinaryCluster,
  vm,
} from '../../support/maintenance/ordinary-clusters.ts';
import { openRebootWorld, type RebootWorld } from '../../support/maintenance/reboot-world.ts';
import { taggedSeeds } from '../../support/properties/searches.ts';

const HOUR_MS = 3_600_000;
const FIRST_SEED = Number(process.env.PROPERTY_SEED ?? 1);
const DRAWN_SEEDS = Array.from({ length: 8 }, (_, at) => FIRST_SEED + at);
/** Only the backup job of pve1 saves the guests with these traits. */
const BACKED_UP = { tags: ['saved'] };

const TRAITS: readonly Partial<GuestDocument>[] = [
  {},
  BACKED_UP,
  BACKED_UP,
  HA,
  ON_ZFS,
  { cpuType: 'host' },
  { config: { usb0: 'host=1a6e:089a' } },
  { disks: [{ storage: 'zfs', size: '8Gi', snapshots: ['old'] }] },
];

/** Returns three small nodes with different CPUs, six guests, and a maintenance with random settings. */
function randomCase(seed: number): { readonly scenario: ScenarioDocument; readonly spec: object } {
  const random = createRandom(seed);
  const below = (count: number) => Math.floor(random() * count);
  const guests = Array.from({ length: 6 }, (_, at) => {
    const traits = TRAITS[below(TRAITS.length)] ?? {};
    const node = traits === BACKED_UP ? 'pve1' : `pve${1 + below(3)}`;
    const isContainer = traits.cpuType === undefined && traits.config === undefined && random() < 0.5;
    return (isContainer ? container : vm)(100 + at, node, 1 + below(5), traits);
  });
  const base = ordinaryCluster(guests, {
    nodes: nodes(3, 8, '16Gi').map((node) => ({ ...node, cpuModel: `Model of ${node.name}` })),
  });
  const usb = { name: 'usb', type: 'dir', content: 'backup', nodes: ['pve1'], size: '1Ti' } as const;
  const exclude = guests.filter(({ tags }) => tags === undefined).map(({ vmid }) => vmid);
  return {
    scenario: {
      ...base,
      storages: [...(base.storages ?? []), usb],
      backupJobs: [{ id: 'daily', storage: 'usb', exclude }],
    },
    spec: {
      onlyIf: 'Always',
      guestsThatCannotMove: random() < 0.85 ? 'Shutdown' : 'Wait',
      haGuestsThatCannotMove: random() < 0.7 ? 'Shutdown' : 'Wait',
      afterwards: random() < 0.3 ? 'Return' : 'Stay',
      migration: { containers: random() < 0.7 ? 'Restart' : 'Never', localDisks: random() < 0.4 },
    },
  };
}

describe('the preview of a reboot on an undisturbed cluster', () => {
  let world: RebootWorld;
  afterEach(() => world.close());

  for (const [seed, tier] of taggedSeeds({ extended: [1], search: [2] }, DRAWN_SEEDS)) {
    it(`predicts whether the reboot completes, and names every guest that goes down or leaves a node that it is tied to (seed ${seed})${tier}`, async () => {
      const { scenario, spec } = randomCase(seed);
      world = await openRebootWorld(scenario, { seed, spec: { ...spec, suspend: true } });
      const status = () => world.maintenance().status ?? {};
      expect(await world.pass(HOUR_MS, () => status().preview !== undefined)).to.equal(true);
      const { guests = [], blockers = [], notes = [] } = status().preview ?? {};
      const named = (outcome: string) =>
        guests.filter((guest) => guest.outcome === outcome).map(({ vmid }) => vmid);

      world.maintain({ clusterRef: { name: 'soak' }, ...spec });
      const isStalled = () => status().conditions?.some(({ type }) => type === 'Stalled') === true;
      await world.pass(3 * HOUR_MS, () => world.isComplete() || isStalled());
      expect(world.isComplete(), JSON.stringify([blockers, status().conditions])).to.equal(
        blockers.length === 0,
      );
      expect(isStalled()).to.equal(blockers.length > 0);

      const { cluster } = world.simulator;
      const withTask = (...types: readonly string[]) =>
        cluster
          .tasks()
          .filter(({ type }) => types.includes(type))
          .map(({ vmid }) => vmid);
      const restarted = withTask('vzmigrate');
      const shutDown = withTask('qmshutdown', 'vzshutdown').filter((vmid) => !restarted.includes(vmid));
      expect(named('Restart')).to.include.members([...new Set(restarted)]);
      expect(named('Shutdown')).to.include.members([...new Set(shutDown)]);
      expect(cluster.violations()).to.deep.equal([]);
      if (blockers.length > 0) return;

      expect(cluster.guests().filter((guest) => guest.status !== 'running')).to.deep.equal([]);
      const tied = (scenario.guests ?? []).filter(({ tags }) => tags !== undefined).map(({ vmid }) => vmid);
      for (const vmid of tied.filter((each) => withTask('qmigrate', 'vzmigrate').includes(each))) {
        expect(notes.map(({ message }) => message).join()).to.match(
          new RegExp(`A tie breaks for [^:]*(${vmid}|more)`),
        );
        const isHome = cluster.guests().find((guest) => guest.vmid === vmid)?.node === 'pve1';
        expect(
          isHome || JSON.stringify(status().conditions).includes(String(vmid)),
          `guest ${vmid}`,
        ).to.equal(true);
      }
    }).timeout(900_000);
  }
});
