import { expect } from 'chai';
import { createRandom } from '../../../src/lib/random.ts';
import {
  commandsIn,
  fullestInPreview,
  homeOnly,
  homeThenNext,
  openHaLab,
  withHomes,
} from '../../support/maintenance/ha-lab.ts';
import { container, HA, nodes, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { taggedSeeds } from '../../support/properties/searches.ts';
import { createDice } from '../../support/soak/dice.ts';

const FIRST_DRAWN_SEED = 100 * Number(process.env.PROPERTY_SEED ?? 1);
const SEEDS = taggedSeeds(
  { extended: [1], search: [2, 3, 4, 5, 6, 7, 8] },
  Array.from({ length: 30 }, (_, at) => FIRST_DRAWN_SEED + at),
);
const MEMORY_LIMIT = 0.92;
const NODE_GIB = 32;
const HOST_GIB = 2;

type Lab = Awaited<ReturnType<typeof openHaLab>>;

/** Draws three nodes that use from 40% to about this share of their memory. Most guests are under HA, with their node as a home. */
function drawLab(seed: number, mostUsedShare: number, mayBeStrict = true) {
  const { pick, between } = createDice(createRandom(seed));
  const usedShare = between(0.4, mostUsedShare);
  const haShare = pick([0.6, 1]);
  const guests = [1, 2, 3].flatMap((host) => {
    const sizes = Array.from({ length: pick([3, 4, 5]) }, () => between(1, 3));
    const guestsGib = (usedShare + between(-0.05, 0.05)) * NODE_GIB - HOST_GIB;
    const factor = guestsGib / sizes.reduce((sum, size) => sum + size);
    return sizes.map((size, at) =>
      pick([vm, vm, container])(100 * host + at, `pve${host}`, Math.ceil(factor * size), {
        demand: { cpu: 0.1, memory: `${Math.round(1_024 * factor * size)}Mi` },
        ...((at === 0 || between(0, 1) < haShare) && HA),
      }),
    );
  });
  const nodesOf = pick([homeOnly, homeThenNext, homeThenNext]);
  const strict = nodesOf === homeThenNext && pick([mayBeStrict, false, false]);
  const scenario = ordinaryCluster(guests, {
    nodes: nodes(3, 8, `${NODE_GIB}Gi`).map((node) => ({
      ...node,
      base: { cpu: 0.1, memory: `${HOST_GIB}Gi` },
    })),
    ...withHomes(guests, { version: pick(['8.4', '9.1', '9.2', '9.2'] as const), nodesOf, strict }),
    options: {
      ha: { shutdown_policy: pick(['conditional', 'conditional', 'conditional', 'failover', 'migrate']) },
      crs: { ha: pick(['basic', 'basic', 'static']) },
    },
  });
  return { scenario, words: pick(['reboot pve1', 'reboot pve2', 'reboot']) };
}

/** Returns the first command of a whole output, and the second one if the text says to run both. */
function firstCommands(text: string): readonly string[] {
  return [...commandsIn(text).slice(0, 1), ...commandsIn(/So also run `[^`]+`/.exec(text)?.[0] ?? '')];
}

function expectUnharmed(lab: Lab, output: string): void {
  expect(lab.peakMemory(), output).to.be.at.most(MEMORY_LIMIT);
  expect(lab.cluster.violations).to.deep.equal([]);
  expect([...lab.cluster.guests.values()].filter(({ status }) => status !== 'running')).to.deep.equal([]);
  expect(lab.nodesInMaintenanceMode(), output).to.deep.equal([]);
}

describe('a reboot of a drawn lab whose HA guests have a home node', () => {
  for (const [seed, tag] of SEEDS)
    it(`completes within the memory limit after the first printed command (seed ${seed})${tag}`, async () => {
      const { scenario, words } = drawLab(seed, 0.7);
      const lab = await openHaLab(scenario);
      let run = await lab.cslb(words);
      if (run.code !== 0) {
        expect(run.code, run.stdout).to.equal(3);
        expect(lab.migrations(), 'the migrations of a blocked reboot').to.deep.equal([]);
        firstCommands(run.text).forEach(lab.paste);
        run = await lab.cslb(`${words} --return`);
      }

      expect(run.code, run.stdout).to.equal(0);
      expectUnharmed(lab, run.stdout);
      if (lab.migrations().length > 0)
        expect(fullestInPreview(run.text), run.stdout).to.be.closeTo(lab.peakMemory(), 0.1);
    });
});

describe('a drain of a drawn lab whose HA guests have a home node', () => {
  for (const [seed, tag] of SEEDS)
    it(`empties the node after the first printed command, and the printed undo refills it (seed ${seed})${tag}`, async () => {
      // A drain shuts no guest down, so it needs both other nodes, and room on them for all guests.
      const lab = await openHaLab(drawLab(seed, 0.5, false).scenario);
      const blocked = await lab.cslb('drain pve1');
      expect(blocked.code, blocked.stdout).to.equal(3);
      firstCommands(blocked.text).forEach(lab.paste);
      const [run, end] = await lab.withStateFile(async (cslb) => {
        const drain = await cslb('drain pve1');
        expect(drain.code, blocked.stdout + drain.stdout).to.equal(0);
        expect([...lab.cluster.guests.values()].filter(({ node }) => node === 'pve1')).to.deep.equal([]);
        const end = await cslb('drain pve1 --end --return');
        expect(end.text.includes('Every guest is back'), end.stdout).to.equal(lab.displaced().length === 0);
        commandsIn(end.text).forEach(lab.paste);
        if (end.text.includes('`cslb drain --end --return')) await cslb('drain --end --return');
        return [drain, end] as const;
      });

      for (let round = 0; round < 30; round += 1) await lab.pass(20_000);
      expect(lab.displaced(), end.stdout).to.deep.equal([]);
      expectUnharmed(lab, blocked.stdout + run.stdout + end.stdout);
    });
});
