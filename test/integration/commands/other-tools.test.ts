// @extended: It is slow.
import { join } from 'node:path';
import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { type LiveLab, liveLabs } from '../../support/commands/live-lab.ts';
import { host, policyArguments, vms } from '../../support/commands/memory-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';

interface Report {
  readonly migrations: readonly { readonly vmid: number; readonly source: string; readonly target: string }[];
}

describe('the commands beside other automation', () => {
  const labs = liveLabs();
  const start = (guests: readonly GuestDocument[]) =>
    labs.start({ nodes: ['pve1', 'pve2', 'pve3'].map((name) => host(name, 64)), guests });

  async function plan({ env }: Partial<LiveLab>, args: readonly string[]): Promise<Report> {
    const { stdout } = await runCslb(['plan', ...args, '-o', 'json'], env ? { env } : {});
    return JSON.parse(stdout);
  }

  describe('with CI runners that have just started on one node', () => {
    const runners = vms(6, { firstVmid: 9000, node: 'pve1', gib: 6 }).map(
      (runner): GuestDocument => ({ ...runner, uptime: '6m' }),
    );

    for (const strategy of ['Cslb', 'Optimize']) {
      it(`a policy with ${strategy} plans no migration until the runners are an hour old`, async () => {
        const lab = await start(runners);
        const args = policyArguments(labs, { strategy });

        const early = await plan(lab, args);
        await lab.advance(54 * 60_000);

        expect(early.migrations).to.deep.equal([]);
        expect(JSON.stringify(early)).to.match(/started recently, so it does not move for balance until 20/);
        expect((await plan(lab, args)).migrations).to.have.length.above(0);
      });
    }

    it('a snapshot gives the reasons of the live plan', async () => {
      const lab = await start(runners);
      const file = join(labs.folder, 'snapshot.json');
      await runCslb(['snapshot', file], { env: lab.env });
      const untilOf = (report: Report) => JSON.stringify(report).match(/until 20[^"]+/g);

      const recorded = await plan({}, [...policyArguments(labs), '--snapshot', file]);

      expect(untilOf(recorded)).to.deep.equal(untilOf(await plan(lab, policyArguments(labs)))).and.not.be
        .null;
    });

    it('cslb balance without a policy would move a runner, as pve-cslb does', async () => {
      const { env } = await start(runners);

      const { stdout } = await runCslb(['balance', '--dry-run', '-o', 'json'], { env });

      expect(JSON.parse(stdout).plan.migrations).to.have.length(1);
    });
  });

  it('a plan leaves VMs that are pinned to CPUs in place, unless the policy ignores the tie HostResource', async () => {
    const lab = await start(
      vms(6, { firstVmid: 100, node: 'pve1', gib: 6, config: { affinity: '0-3,32-35' } }),
    );

    const tied = await plan(lab, policyArguments(labs));
    const ignored = await plan(lab, policyArguments(labs, { migration: { ignoreTies: ['HostResource'] } }));

    expect(tied.migrations).to.deep.equal([]);
    expect(JSON.stringify(tied)).to.include("it relies on its node's setup (affinity)");
    expect(ignored.migrations).to.have.length.above(0);
  });
});
