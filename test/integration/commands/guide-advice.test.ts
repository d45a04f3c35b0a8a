// @extended: It runs whole commands and operators.

import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { parse } from 'yaml';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { cslbVectors, policyOf, recordedMoves, WHERE_STUCK } from '../../support/balancing/cslb-vectors.ts';
import { loaded, vm as loadedVm } from '../../support/balancing/loaded-cluster.ts';
import { planWith } from '../../support/balancing/steady-nodes.ts';
import { smallVms, waitingSites, windowAt } from '../../support/closed-loop/waiting-site.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { OPERATOR_TOKEN } from '../../support/lab/balance-scenario.ts';
import { ON_ZFS, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

/** Returns the first group of what a guide says. */
function quote(guide: string, pattern: RegExp): string {
  const text = readFileSync(`docs/guides/${guide}.md`, 'utf8').replaceAll(/\s+/g, ' ');
  return pattern.exec(text)?.[1] ?? expect.fail(`${guide}.md lacks ${pattern}`);
}

describe('a reader who follows a guide', () => {
  const labs = liveLabs();
  const startSite = waitingSites();

  async function start(guests: readonly GuestDocument[], changes: Partial<ScenarioDocument> = {}) {
    const lab = await labs.start(
      ordinaryCluster(
        guests.map((each) => ({ uptime: '240h', ...each })),
        changes,
      ),
    );
    const env = { ...lab.env, CSLB_TOKEN_ID: OPERATOR_TOKEN.id, CSLB_TOKEN_SECRET: OPERATOR_TOKEN.secret };
    async function run(line: string, spec: object = {}) {
      const policy = {
        apiVersion: 'pve-cslb.io/v1alpha1',
        kind: 'BalancePolicy',
        metadata: { name: 'lab' },
        spec: { clusterRef: { name: 'lab' }, ...spec },
      };
      const args = [...line.split(' '), '--policy', labs.save('policy.json', JSON.stringify(policy))];
      const { code, stdout, stderr } = await runCslb(args, { env, clock: lab.clock() });
      return { code, text: `${stdout}${stderr}`.replaceAll(/\s+/g, ' ') };
    }
    return { run, places: () => lab.simulator.cluster.guests().map(({ node }) => node) };
  }

  it('excludes a pool together with the pools inside it', () => {
    const exclusions = parse(quote('placement', /(pools: \[.*?\])/));
    const guests = ['prod', 'prod/db', 'prod/db/old', 'test'].map((pool, at) =>
      loadedVm(100 + at, 'pve1', 15, 0, { pool }),
    );
    const { moves } = planWith(loaded(['pve1', 'pve2'], guests), { strategy: 'Optimize', exclusions });
    expect(moves).to.deep.equal(['103 pve2']);
  });

  for (const returns of [true, false])
    it(`finds a ProxLB group ${returns ? 'at home after a reboot' : 'away after a reboot with --no-return'}`, async () => {
      const { run, places } = await start(
        [100, 101].map((vmid) => vm(vmid, 'pve1', 4, { tags: ['plb_affinity_web'] })),
      );
      const { code, text } = await run(`reboot pve1 --yes${returns ? '' : ' --no-return'}`, {
        placement: { proxlbTags: true },
      });
      expect(code, text).to.equal(0);
      expect(places().map((node) => node === 'pve1')).to.deep.equal([returns, returns]);
    });

  for (const isAdvised of [false, true])
    it(`${isAdvised ? 'can' : 'cannot'} drain the node of a stopped router with ${isAdvised ? 'the advised tag' : 'pve-cslb-ignore'}`, async () => {
      const advised = quote('home-lab', /your router in place, give it \[the tag `(.*?)`/);
      const { run, places } = await start([
        vm(100, 'pve1', 2, { status: 'stopped', tags: [isAdvised ? advised : 'pve-cslb-ignore'] }),
      ]);
      expect(await run('reboot pve1 --dry-run')).to.include({ code: 0 });
      const { code, text } = await run('drain pve1 --yes');
      expect([code === 0, places()[0] !== 'pve1'], text).to.deep.equal([isAdvised, isAdvised]);
    });

  it('moves replicas with localDisks alone, and nothing else with replicatedDisks in its place', async () => {
    const instead = parse(quote('home-lab', /replace `localDisks: true` with \[`(.*?)`/));
    const { run } = await start(
      [100, 101, 102].map((vmid) => vm(vmid, 'pve1', 20, ON_ZFS)),
      { replication: [{ guest: 100, target: 'pve2' }] },
    );
    const plan = async (migration: object) => (await run('plan', { migration })).text;
    expect(await plan({ localDisks: true }))
      .to.include('3 of 3 running guests can move')
      .and.equal(await plan({ localDisks: true, ...instead }));
    expect(await plan(instead)).to.include('1 of 3 running guests can move');
  });

  it("gets a longer estimate of a container's downtime by repeating a storage's limit", async () => {
    const limit = parse(quote('migrations', /`migration=20480` becomes `(.*?)`/));
    const { run } = await start(
      [100, 101, 102].map((vmid) => vm(vmid, 'pve1', 20, { ...ON_ZFS, type: 'lxc' })),
    );
    const migration = { containers: 'Restart', localDisks: true };
    expect((await run('plan', { migration })).text).to.include('downtime of about 6m');
    expect((await run('plan', { migration: { ...migration, ...limit } })).text).to.match(
      /downtime of about 28m/,
    );
  });

  for (const isAdvised of [false, true])
    it(`${isAdvised ? 'loses no' : 'loses a'} migration if the window opens ${isAdvised ? 'after' : 'with'} the nightly jobs${searchUnless(isAdvised)}`, async () => {
      const minute = Number(quote('migrations', /at 1:(\d+) for jobs at 1:00/));
      const { pass, setCpu, events, moved } = await startSite([smallVms(13, 1.2), smallVms(4), smallVms(4)], {
        mode: 'Automatic',
        strategy: 'Optimize',
        ...windowAt(`1:${isAdvised ? minute : 0}`),
      });
      await pass(58);
      setCpu(3, 3.8);
      await pass(30);
      expect(moved()).to.not.be.empty;
      expect(events('MigrationsDropped').length === 0, events('MigrationsDropped').join()).to.equal(
        isAdvised,
      );
    });

  it("gets pve-cslb's recorded moves from the policy that lifts the rules on memory", async () => {
    const sentence = quote('coming-from-pve-cslb', /To lift these rules, pass a `--policy` with (.*?`)\./);
    const advised = parse([...sentence.matchAll(/`(.*?)`/g)].map(([, field]) => field).join('\n'));
    for (const vector of cslbVectors.filter(({ name }) => !(name in WHERE_STUCK))) {
      const policy = labs.save(
        'policy.json',
        JSON.stringify(policyOf(vector, { stabilization: {}, placement: {}, ...advised })),
      );
      const snapshot = labs.save('snapshot.json', JSON.stringify(vector.snapshot));
      const { stdout } = await runCslb(['plan', '--policy', policy, '--snapshot', snapshot, '-o', 'json']);
      const moveOf = ({ vmid, target }: { vmid: number; target: string }) => `${vmid} ${target}`;
      expect(JSON.parse(stdout).migrations.map(moveOf), vector.name).to.deep.equal(
        recordedMoves(vector).map(moveOf),
      );
    }
  });
});
