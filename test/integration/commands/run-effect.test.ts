// @extended: It is slow.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { parse } from 'yaml';
import type { HistoryEntry } from '../../../src/api/generated/balance-policy.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import {
  guestsOn,
  MIB,
  openScheduledSite,
  type ScheduledSite,
} from '../../support/commands/scheduled-site.ts';

const UNEVEN = [...guestsOn('pve1', 100, [5, 5, 5, 5, 5]), ...guestsOn('pve2', 200, [2])];

async function json(site: ScheduledSite, command: string) {
  return JSON.parse((await site.run([command, '--output', 'json'])).stdout);
}

async function pairsOf(site: ScheduledSite) {
  const [{ history }] = (await json(site, 'history')).clusters;
  return history.map(({ imbalance }: HistoryEntry) => imbalance);
}

async function presentImbalance(site: ScheduledSite): Promise<string> {
  return (await json(site, 'status')).policies[0].imbalance;
}

describe('cslb history', () => {
  const labs = liveLabs();

  it("shows a run's imbalance at once, and the same figures after the load has changed", async () => {
    const site = await openScheduledSite(labs, { guests: UNEVEN });
    const before = await presentImbalance(site);
    await site.run(['balance'], ['y']);
    const after = await presentImbalance(site);
    const pairs = site.migrationTasks().map(() => ({ before, after }));
    expect(await pairsOf(site))
      .to.deep.equal(pairs)
      .and.have.length.above(1);

    site.simulator.control.setDemand(200, { memory: 100 * MIB });
    await site.mailsDuring(72, 24);
    expect(await presentImbalance(site)).to.not.equal(after);
    expect(await pairsOf(site)).to.deep.equal(pairs);
    const { stdout } = await site.run(['history']);
    expect(stdout.match(/imbalance.*/gi)).to.deep.equal([
      `imbalance was ${before} before this run, and ${after} after it.`,
    ]);
  });

  it('shows both figures by real use if a run without a policy ends a high load average', async () => {
    const { guestGroups, nodes } = parse(readFileSync('examples/skewed.yaml', 'utf8'));
    const lab = await labs.start({ nodes, guestGroups, guests: [] });
    await lab.advance(900_000);
    const run = async (...args: string[]) => await runCslb(args, { env: lab.env, clock: lab.clock() });
    const { stdout, stderr } = await run('balance');
    const [, planned, promised] = /imbalance ([\d.]+)% → ([\d.]+)%/.exec(stderr + stdout) ?? [];
    const [, before, after] =
      /was ([\d.]+)% before.* ([\d.]+)% after/.exec((await run('history')).stdout) ?? [];
    expect(Number(before)).to.equal(Number(planned));
    expect(Number(after)).to.be.closeTo(Number(promised), 5);
  });

  it('reads its privileges once, and the version only with them, in a first run that records its effect', async () => {
    const site = await openScheduledSite(labs, { guests: guestsOn('pve1', 100, [9, 9]) });
    site.setMode('Automatic');
    const earlierCount = site.simulator.requests().length;
    await site.cron();
    const paths = site.simulator
      .requests()
      .slice(earlierCount)
      .map(({ path }) => path);
    expect(paths.filter((path) => ['/version', '/access/permissions'].includes(path))).to.have.members([
      '/version',
      '/access/permissions',
    ]);
    expect((await pairsOf(site)).map(Boolean)).to.deep.equal([true]);
  });

  for (const [minutes, hasPair] of [
    [15, true],
    [120, false],
  ] as const)
    it(`shows ${hasPair ? 'the' : 'no'} imbalance if a run sees the end of a migration ${minutes} minutes after --no-wait`, async () => {
      const site = await openScheduledSite(labs, { guests: guestsOn('pve1', 100, [9, 9]) });
      site.setMode('Automatic');
      await site.run(['balance', '--no-wait'], ['y']);
      expect(site.migrationTasks()).to.have.lengthOf(1);
      await site.advance(minutes * 60_000);
      await site.cron();
      expect((await pairsOf(site)).map(Boolean)).to.deep.equal([hasPair]);
    });

  it('shows the imbalance after the next run, if a run succeeds but then cannot read the loads', async () => {
    const site = await openScheduledSite(labs, { guests: guestsOn('pve1', 100, [9, 9]) });
    const { control } = site.simulator;
    site.setMode('Automatic');
    const args = ['balance', '--config-file', join(labs.folder, '.config/cslb/config.yaml')];
    const { code, stderr } = await site.runUntil(args, () => {
      control.addFault({ matches: { path: /cluster\/status/ }, effect: { kind: 'nullData' } });
      return false;
    });
    expect(code, stderr).to.equal(0);
    control.clearFaults();
    expect(await pairsOf(site)).to.deep.equal([undefined]);
    await site.cron();
    expect((await pairsOf(site)).map(Boolean)).to.deep.equal([true]);
  });

  it('shows no imbalance if a drain has come and gone between --no-wait and the next run', async () => {
    const site = await openScheduledSite(labs, { guests: guestsOn('pve1', 100, [9, 9]) });
    site.setMode('Automatic');
    await site.run(['balance', '--no-wait'], ['y']);
    await site.advance(5 * 60_000);
    await site.run(['drain', 'pve1', '--yes']);
    await site.run(['drain', 'pve1', '--end', '--yes']);
    await site.advance(3 * 60_000);
    await site.cron();
    expect((await pairsOf(site)).map(Boolean)).to.deep.equal([false, false]);
  });

  it('shows no imbalance for a reboot', async () => {
    const site = await openScheduledSite(labs, { guests: guestsOn('pve1', 100, [2]) });
    await site.cron();
    await site.run(['reboot', 'pve1', '--yes']);
    await site.mailsDuring(0.25, 0.25);
    expect(await pairsOf(site)).to.deep.equal([undefined, undefined]);
    expect((await site.run(['history'])).stdout).to.not.match(/imbalance/i);
  });

  it('claims no downtime for a container that a failed migration has left down', async () => {
    const site = await openScheduledSite(labs, { guests: guestsOn('pve1', 100, [7, 7, 7], { type: 'lxc' }) });
    site.setMode('Automatic');
    site.addToSpec('migration: {containers: Restart}');
    for (const node of ['pve2', 'pve3']) site.simulator.control.failStarts(node);
    await site.cron();
    expect((await site.run(['history'])).stdout.replaceAll(/\s+/g, ' '))
      .to.include('(1 failed). The downtime of 1 migration is unknown.')
      .and.not.include('0ms');
    expect((await json(site, 'history')).clusters[0].totals.unknownDowntimes).to.equal(1);
  });
});
