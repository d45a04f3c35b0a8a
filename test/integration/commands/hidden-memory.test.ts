// @extended: It is slow.
import { join } from 'node:path';
import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { gib } from '../../support/balancing/cluster-model.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { host, policyArguments, vms } from '../../support/commands/memory-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';

const BALLOON_MINIMUM = { config: { balloon: 4096 } };
const HIDING_PLACES = {
  'the swap of pve1': { demand: { cpu: 0.1, memory: '16Gi' }, swapped: '12Gi', config: { balloon: 0 } },
  'the balloon of VM 100': { ...BALLOON_MINIMUM, ballooned: '12Gi' },
} as const;

describe('a VM of 16 GiB that holds 4 GiB on a full node', () => {
  const labs = liveLabs();

  function start(traits: Partial<GuestDocument>, freeGib: number) {
    const using = (name: string, usedGib: number) =>
      host(name, 32, { base: { cpu: 0, memory: `${usedGib}Gi` } });
    return labs.start({
      nodes: [using('pve1', 2), using('pve2', 32 - freeGib), using('pve3', 32 - freeGib)],
      guests: [
        ...vms(1, { firstVmid: 100, node: 'pve1', gib: 16, usedGib: 4 }).map((vm) => ({ ...vm, ...traits })),
        ...vms(1, { firstVmid: 101, node: 'pve1', gib: 24 }),
      ],
    });
  }

  async function plan(env: Readonly<Record<string, string>>, strategy: string, ...args: string[]) {
    const { stdout } = await runCslb(
      ['plan', ...policyArguments(labs, { strategy }), ...args, '-o', 'json'],
      { env },
    );
    return { stdout, count: JSON.parse(stdout).migrations.length };
  }

  for (const strategy of ['Cslb', 'Optimize']) {
    it(`moves on its present use with ${strategy} if its balloon is not inflated`, async () => {
      const { env } = await start(BALLOON_MINIMUM, 14);
      expect((await plan(env, strategy)).count).to.equal(1);
    });
  }

  for (const [place, traits] of Object.entries(HIDING_PLACES)) {
    for (const strategy of ['Cslb', 'Optimize']) {
      it(`stays with ${strategy} if no node has room for the pages in ${place}`, async () => {
        const { stdout, count } = await plan((await start(traits, 14)).env, strategy);

        expect(count).to.equal(0);
        expect(stdout).to.include(`has no room for the pages in ${place}`);
      });

      it(`moves with ${strategy} if the pages in ${place} fit only above the target's threshold`, async () => {
        expect((await plan((await start(traits, 17)).env, strategy)).count).to.equal(1);
      });
    }

    it(`stays for the pages in ${place} in an anonymised snapshot too`, async () => {
      const file = join(labs.folder, 'snapshot.json');
      await runCslb(['snapshot', file, '--anonymise'], { env: (await start(traits, 14)).env });

      expect((await plan({}, 'Optimize', '--snapshot', file)).stdout).to.include(
        'has no room for the pages in',
      );
    });

    it(`blocks a drain, which names the pages in ${place}`, async () => {
      const { env, clock, simulator } = await start(traits, 14);
      simulator.control.removeGuest(101);

      const { stdout } = await runCslb(['drain', 'pve1', '--dry-run'], { env, clock: clock() });

      expect(stdout.replace(/\s+/g, ' ')).to.include(`to take all guests with the pages in ${place}`);
    });

    it(`grows by the pages in ${place} when the simulator migrates it`, async () => {
      const { env, clock, simulator } = await start(traits, 17);
      const heldBytes = () => simulator.cluster.guests()[0]?.hostMemoryBytes ?? 0;
      const before = heldBytes();

      await runCslb(['balance', ...policyArguments(labs, { mode: 'Automatic' })], { env, clock: clock() });

      expect(heldBytes() - before).to.equal(gib(12));
    });
  }
});
