// @extended: It runs many variants on the simulator.

import { join } from 'node:path';
import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { type LiveLab, liveLabs } from '../../support/commands/live-lab.ts';
import { host, policyArguments, vms } from '../../support/commands/memory-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';

const NO_BALLOON = { balloon: 0 };
const DRAIN = { placement: { drainNodes: ['pve1'], overfill: 'Never' }, maxMigrations: 100 };

interface Report {
  readonly migrations: readonly { readonly vmid: number; readonly target: string }[];
  readonly nodes: readonly { readonly memory: number }[];
  readonly imbalance: { readonly value: number };
  readonly predicted: { readonly value: number };
}

describe('the account of memory in the commands', () => {
  const labs = liveLabs();

  async function plan({ env }: LiveLab, spec: object = {}) {
    const { stdout, stderr } = await runCslb(['plan', ...policyArguments(labs, spec), '-o', 'json'], { env });
    const report: Report = JSON.parse(stdout);
    return { ...report, notes: stderr.replaceAll(/\s+/g, ' ') };
  }

  for (const version of ['8.4', '9.2'] as const) {
    describe(`on Proxmox VE ${version}, where KSM merges 35 % of 14 VMs of 8 GiB without a balloon driver`, () => {
      const start = (targetsGib: readonly number[], traits = {}) =>
        labs.start({
          cluster: { version },
          nodes: [128, ...targetsGib].map((gib, at) => host(`pve${at + 1}`, gib, { ksmShare: 0.35 })),
          guests: vms(14, { firstVmid: 100, node: 'pve1', gib: 8, config: NO_BALLOON, ...traits }),
        });

      it('a drain with overfill: Never does not begin if the target has 96 GiB', async () => {
        expect((await plan(await start([96]), DRAIN)).migrations).to.deep.equal([]);
      });

      it('a drain with overfill: Never moves every VM if the target has 128 GiB', async () => {
        expect((await plan(await start([128]), DRAIN)).migrations).to.have.length(14);
      });

      it('cslb check says no to two other nodes of 48 GiB, and yes to two of 64 GiB', async () => {
        const check = async (gib: number) => {
          const { env } = await start([gib, gib], { haState: 'started' });
          return (await runCslb(['check'], { env })).stdout;
        };
        expect(await check(48)).to.match(/^No: /);
        expect(await check(64)).to.match(/^Yes: /);
      });

      it('a snapshot gives the same plan as the live cluster', async () => {
        const lab = await start([96]);
        const file = join(labs.folder, 'snapshot.json');
        await runCslb(['snapshot', file], { env: lab.env });
        const args = ['plan', ...policyArguments(labs), '--snapshot', file, '-o', 'json'];
        const recorded: Report = JSON.parse((await runCslb(args)).stdout);
        expect(recorded.migrations).to.deep.equal((await plan(lab)).migrations).and.not.be.empty;
      });
    });

    describe(`on Proxmox VE ${version}, with KSM and a ZFS cache of 16 GiB on every node`, () => {
      const STATED = version === '8.4' ? { load: { zfsCache: '16Gi' } } : {};
      const start = () =>
        labs.start({
          cluster: { version },
          nodes: ['pve1', 'pve2', 'pve3'].map((name) => host(name, 64, { ksmShare: 0.3, zfsCache: '16Gi' })),
          guests: [15, 13, 13].flatMap((count, at) =>
            vms(count, { firstVmid: 120 + 20 * at, node: `pve${at + 1}`, gib: 4 }),
          ),
        });

      it('a node that uses 70 % is shown with that and the smallest cache, and loses no VM', async () => {
        const { nodes, migrations } = await plan(await start(), STATED);
        expect(nodes[0]?.memory).to.be.within(0.7, 0.74);
        expect(migrations).to.deep.equal([]);
      });

      it('cslb place finds room for 16 GiB, but not for 32 GiB', async () => {
        const { env } = await start();
        const place = async (size: string) =>
          (
            await runCslb(['place', '--memory', size, '--cpus', '2', ...policyArguments(labs, STATED)], {
              env,
            })
          ).code;
        expect(await place('16Gi')).to.equal(0);
        expect(await place('32Gi')).not.to.equal(0);
      });
    });
  }

  it('cslb plan predicts that a VM frees less on a node with KSM than it takes on its target', async () => {
    const lab = await labs.start({
      nodes: [host('pve1', 64, { ksmShare: 0.25 }), host('pve2', 64)],
      guests: vms(9, { firstVmid: 100, node: 'pve1', gib: 8, config: NO_BALLOON }),
    });
    const { imbalance, predicted } = await plan(lab, { maxMigrations: 1 });
    // The VM holds 8.14 GiB, of which KSM has merged a quarter.
    expect(64 * (imbalance.value - predicted.value)).to.be.closeTo(6.1 + 8.14, 0.1);
  });

  it('cslb plan sends a VM only where it fits even if all merged pages of its node are its own', async () => {
    const drain = async (targetGib: number) => {
      const pinned = { config: { ...NO_BALLOON, 'allow-ksm': 0 }, tags: ['pve-cslb-ignore'] };
      const lab = await labs.start({
        nodes: [host('pve1', 64, { ksmShare: 0.6 }), host('pve2', targetGib)],
        guests: [
          ...vms(1, { firstVmid: 100, node: 'pve1', gib: 30, config: NO_BALLOON }),
          ...vms(1, { firstVmid: 101, node: 'pve1', gib: 48, usedGib: 28, ...pinned }),
        ],
      });
      return (await plan(lab, { placement: { drainNodes: ['pve1'] } })).migrations.map(({ vmid }) => vmid);
    };
    expect(await drain(30)).to.deep.equal([]);
    expect(await drain(40)).to.deep.equal([100]);
  });

  describe('on Proxmox VE 8, where three nodes have the same guests and pve1 has a ZFS cache of 32 GiB', () => {
    const cached = (usedGib: number, version: '8.4' | '9.1' = '8.4'): Partial<ScenarioDocument> => ({
      cluster: { version },
      nodes: [host('pve1', 64, { zfsCache: '32Gi' }), host('pve2', 64), host('pve3', 64)],
      guests: [1, 2, 3].flatMap((at) =>
        vms(7, { firstVmid: 100 + 20 * at, node: `pve${at}`, gib: 4, usedGib }),
      ),
    });

    for (const usedGib of [4, 2]) {
      for (const strategy of ['Optimize', 'Cslb']) {
        it(`a plan of ${strategy} names load.zfsCache and pve1 alone, if the VMs use ${usedGib} of 4 GiB`, async () => {
          const { notes } = await plan(await labs.start(cached(usedGib)), { strategy });
          expect(notes).to.include('so pve1 may look too full; set load.zfsCache');
        });
      }

      it(`a plan with load.zfsCache moves nothing and gives no advice, if the VMs use ${usedGib} of 4 GiB`, async () => {
        const { notes, migrations } = await plan(await labs.start(cached(usedGib)), {
          load: { zfsCache: '32Gi' },
        });
        expect(migrations).to.deep.equal([]);
        expect(notes).not.to.include('zfsCache');
      });
    }

    it('a plan believes a load.zfsCache of 8Gi, and takes 1Mi to mean no cache', async () => {
      const lab = await labs.start(cached(4));
      for (const zfsCache of ['8Gi', '1Mi'])
        expect((await plan(lab, { load: { zfsCache } })).notes).not.to.include('zfsCache');
    });

    it("the message of a policy's Ready condition names load.zfsCache", async () => {
      const { env, clock } = await labs.start(cached(4));
      const { stdout } = await runCslb(['balance', ...policyArguments(labs), '-o', 'json'], {
        env,
        clock: clock(),
      });
      expect(JSON.parse(stdout).message).to.include('so pve1 may look too full; set load.zfsCache');
    });

    it('cslb plan --strict does not fail because of that advice', async () => {
      const { env } = await labs.start(cached(4));
      const { code, stdout } = await runCslb(['plan', '--strict', ...policyArguments(labs)], { env });
      expect(stdout).to.include('load.zfsCache');
      expect(code).to.equal(0);
    });

    it('a plan gives no advice after the upgrade to Proxmox VE 9, which reports the cache', async () => {
      expect((await plan(await labs.start(cached(4, '9.1')))).notes).not.to.include('zfsCache');
    });
  });
});
