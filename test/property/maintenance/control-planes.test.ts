import { expect } from 'chai';
import { createRandom } from '../../../src/lib/random.ts';
import { CONTROL_PLANE_TAG } from '../../support/closed-loop/balanced-cluster.ts';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { container, HA, nodes, ON_ZFS, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { taggedSeeds } from '../../support/properties/searches.ts';

const FIRST_DRAWN_SEED = 100 * Number(process.env.PROPERTY_SEED ?? 1);
const SEEDS = taggedSeeds(
  { extended: [1], search: [2, 6, 7, 8, 9] },
  Array.from({ length: 24 }, (_, at) => FIRST_DRAWN_SEED + at),
);

/** Draws three or four hosts with three or five control-plane VMs, which sometimes share a host from the start. */
function drawLab(seed: number) {
  const random = createRandom(seed);
  const below = (count: number) => Math.floor(random() * count);
  const hosts = nodes(random() < 0.6 ? 3 : 4, 8, '32Gi');
  const isSpread = random() < 0.75;
  const traits = [{}, {}, HA, ON_ZFS][below(4)];
  const members = Array.from({ length: random() < 0.7 ? 3 : 5 }, (_, at) => {
    const host = isSpread ? at % hosts.length : below(hosts.length);
    return vm(101 + at, `pve${host + 1}`, 4, { ...traits, tags: [CONTROL_PLANE_TAG] });
  });
  const others = hosts.flatMap(({ name }, host) =>
    Array.from({ length: below(4) }, (_, at) =>
      (random() < 0.5 ? vm : container)(200 + 10 * host + at, name, 1 + below(6)),
    ),
  );
  return {
    hosts,
    members,
    others,
    afterwards: random() < 0.25 ? 'Return' : 'Stay',
    hasPolicy: random() < 0.5,
    /** The operator is killed whenever this many looks at the cluster have passed. */
    looksPerLife: random() < 0.5 ? 100 + below(200) : Number.POSITIVE_INFINITY,
  };
}

describe('a rolling reboot of a drawn lab with a control plane', function () {
  this.timeout(120_000);
  const openSite = maintainedSites();

  for (const [seed, tier] of SEEDS)
    it(`leaves the control plane as spread as it was after each turn: seed ${seed}${tier}`, async () => {
      const { hosts, members, others, afterwards, hasPolicy, looksPerLife } = drawLab(seed);
      const site = await openSite([...members, ...others], { nodes: hosts });
      /** Counts the pairs of VMs that share a host, and the VMs of the most crowded host. */
      function crowding() {
        const counts = hosts.map(
          ({ name }) => members.filter(({ vmid }) => site.nodeOf(vmid) === name).length,
        );
        return {
          pairs: counts.reduce((sum, count) => sum + (count * (count - 1)) / 2, 0),
          most: Math.max(...counts),
        };
      }
      const before = crowding();
      const migration = { containers: 'Restart', localDisks: true };
      site.maintain({ action: 'Reboot', nodes: ['*'], onlyIf: 'Always', afterwards, migration });
      if (!hasPolicy) site.remove('BalancePolicy');
      const done = () => (site.maintenance().nodes ?? []).filter(({ state }) => state === 'Done');
      let looks = 0;
      for (let turn = 1; turn <= hosts.length; turn += 1) {
        await site.until(() => {
          looks += 1;
          if (looks % looksPerLife === 0) site.restart();
          return done().length >= turn;
        });
        expect(crowding().most, `after turn ${turn}`).to.be.at.most(before.most);
        expect(crowding().pairs, `after turn ${turn}`).to.be.at.most(before.pairs);
      }
      await site.complete();

      const { guests, tasks } = site.proxmox.cluster;
      const boots = tasks.all().filter(({ type }) => type === 'stopall');
      expect(boots.map(({ node }) => node)).to.have.members(hosts.map(({ name }) => name));
      expect([...guests.values()].filter(({ status }) => status !== 'running')).to.deep.equal([]);
      expect(site.warnings('ControlPlaneJoined')).to.deep.equal([]);
      // Another guest moves only off the node that reboots next, unless all guests return.
      const needless = site.migrations.filter(
        ({ vmid, source, time }) =>
          vmid >= 200 && boots.find(({ startedAt }) => startedAt > time)?.node !== source,
      );
      if (afterwards === 'Stay') expect(needless).to.deep.equal([]);
      else expect(others.filter(({ vmid, node }) => site.nodeOf(vmid) !== node)).to.deep.equal([]);
    });
});
