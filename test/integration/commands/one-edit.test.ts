// @extended: It is slow.
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { liveLabs } from '../../support/commands/live-lab.ts';
import {
  guestsOn,
  HOUR_MS,
  LOCAL_CONTAINER,
  openScheduledSite,
} from '../../support/commands/scheduled-site.ts';

/** Eleven containers and two VMs, all on local ZFS. */
const guestsWith = (vmSizes: readonly number[], containerSize: number) => [
  ...guestsOn('pve1', 100, Array(7).fill(containerSize), LOCAL_CONTAINER),
  ...guestsOn('pve1', 120, vmSizes, { storage: 'local-zfs' }),
  ...guestsOn('pve2', 200, [1, 1], LOCAL_CONTAINER),
  ...guestsOn('pve3', 300, [1, 1], LOCAL_CONTAINER),
];

describe('the advice of cslb plan for guests on local disks', () => {
  const labs = liveLabs();
  const yamlIn = (advice: string) =>
    /^(?: +strategy:.*\n)? +migration:\n(?: +.*\n)+/m.exec(advice)?.[0] ?? '';

  for (const mode of ['Approve', 'Automatic'])
    it(`names the policy's file, and balances the cluster once its lines are pasted, in the mode ${mode}`, async () => {
      const site = await openScheduledSite(labs, { guests: guestsWith([7, 3], 2.5) });
      site.setMode(mode);
      const { stdout } = await site.run(['plan']);
      expect(stdout).to.include(site.policyFile).and.not.include('migration.localDisks');
      appendFileSync(site.policyFile, yamlIn(stdout));
      const plan = JSON.parse((await site.run(['plan', '--output', 'json'])).stdout);
      expect(plan.laterPredicted.value).to.be.at.most(0.2);
    });

  it('allows no restarts if moving the VMs is enough', async () => {
    const site = await openScheduledSite(labs, { guests: guestsWith([7, 7], 1) });
    expect(yamlIn((await site.run(['plan'])).stdout)).to.equal('  migration:\n    localDisks: true\n');
  });

  const vms = (node: string, vmid: number, sizes: readonly number[]) =>
    guestsOn(node, vmid, sizes, { storage: 'local-zfs' });

  it("grants both permissions if they are enough for the policy's strategy, and one would need Optimize", async () => {
    const guests = [
      ...vms('pve1', 100, [12]),
      ...guestsOn('pve1', 200, [4, 4], LOCAL_CONTAINER),
      ...vms('pve2', 101, [4, 6]),
      ...vms('pve3', 103, [4]),
      ...guestsOn('pve3', 202, [4], LOCAL_CONTAINER),
    ];
    const site = await openScheduledSite(labs, { guests });
    await site.advance(2 * HOUR_MS);
    const { stdout } = await site.run(['plan']);
    appendFileSync(site.policyFile, yamlIn(stdout));
    expect((await site.run(['plan', '--exit-code'])).code).to.equal(3);
    expect(stdout).to.not.include('Optimize');
  });

  for (const [strategyLine, instruction] of [
    ['', 'add these lines to `spec`'],
    ['  strategy: Cslb\n', 'replace `strategy` with these lines'],
  ] as const)
    it(`says "${instruction}", with Optimize among them, if no permission helps Cslb`, async () => {
      const guests = [
        ...guestsOn('pve1', 100, [8, 12], LOCAL_CONTAINER),
        ...guestsOn('pve2', 102, [2, 8], LOCAL_CONTAINER),
        ...vms('pve3', 104, [8, 2, 4]),
      ];
      const site = await openScheduledSite(labs, { guests });
      await site.advance(2 * HOUR_MS);
      const head = readFileSync(site.policyFile, 'utf8').replace(/^ {2}strategy:.*\n/m, '');
      writeFileSync(site.policyFile, head + strategyLine);
      const { stdout } = await site.run(['plan']);
      writeFileSync(site.policyFile, head + yamlIn(stdout));
      expect((await site.run(['plan', '--exit-code'])).code).to.equal(3);
      expect(stdout).to.include(instruction);
      expect(yamlIn(stdout)).to.equal('  strategy: Optimize\n  migration:\n    localDisks: true\n');
    });

  it("says how to nest a field's path that a user has pasted as a key", async () => {
    const site = await openScheduledSite(labs, { guests: guestsWith([7, 7], 1) });
    site.addToSpec('migration.ignoreTies: [Snippet]');
    expect((await site.run(['plan'])).stderr).to.include(
      '`ignoreTies` on its own, indented line below `migration:`',
    );
  });

  it("keeps the indentation of the policy's file, and what its migration already says", async () => {
    const site = await openScheduledSite(labs, { guests: guestsWith([7, 7], 1) });
    const head = readFileSync(site.policyFile, 'utf8').replaceAll(/^ {2}/gm, '    ');
    writeFileSync(site.policyFile, `${head}    migration: {timeout: 3h}\n`);
    const { stdout } = await site.run(['plan']);
    expect(stdout).to.include('replace `migration`');
    expect(yamlIn(stdout)).to.include('timeout: 3h');
    writeFileSync(site.policyFile, head + yamlIn(stdout));
    expect((await site.run(['plan', '--exit-code'])).code).to.equal(3);
  });
});
