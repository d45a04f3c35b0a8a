// @extended: It is slow.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { liveLabs } from '../../support/commands/live-lab.ts';
import {
  guestsOn,
  LOCAL_CONTAINER,
  MIB,
  openScheduledSite,
  type ScheduledSite,
} from '../../support/commands/scheduled-site.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const FULL = [5, 5, 5, 5, 5, 5];
const OTHERS = [...guestsOn('pve2', 200, [2]), ...guestsOn('pve3', 300, [2])];
const hoursOf = (mails: readonly { readonly hour: number }[]) => mails.map(({ hour }) => hour);

describe("the home lab guide's crontab line", () => {
  const labs = liveLabs();

  describe('in the mode Automatic', () => {
    async function open(guests: ReturnType<typeof guestsOn>) {
      const site = await openScheduledSite(labs, { guests });
      site.setMode('Automatic');
      return site;
    }

    const CAUSES: Record<string, [ReturnType<typeof guestsOn>, (site: ScheduledSite) => void, RegExp]> = {
      'containers that may not move': [
        [...guestsOn('pve1', 100, FULL, LOCAL_CONTAINER), ...OTHERS],
        () => undefined,
        /it is a container.*containers: Restart/,
      ],
      'stale locks': [
        [...guestsOn('pve1', 100, FULL), ...OTHERS],
        ({ simulator }) => FULL.map((_, at) => simulator.control.lockGuest(100 + at, 'snapshot')),
        /locked \(snapshot\).*qm unlock/,
      ],
      "Terraform's tags": [
        [...guestsOn('pve1', 100, FULL, { tags: ['terraform'] }), ...OTHERS],
        () => undefined,
        /Terraform.*OtherTool/,
      ],
      'a window that no run meets': [
        [...guestsOn('pve1', 100, FULL), ...OTHERS],
        (site) => site.addToSpec("windows: [{schedule: '0 3 * * *', duration: 1h}]"),
        /No window is open.*Check that a scheduled run starts within a window/,
      ],
      'a forgotten suspend': [
        [...guestsOn('pve1', 100, FULL), ...OTHERS],
        (site) => site.addToSpec('suspend: true'),
        /is suspended.*remove `suspend`/,
      ],
      'an offline node': [
        [...guestsOn('pve1', 100, FULL), ...guestsOn('pve2', 200, [26])],
        ({ simulator }) => simulator.control.setNodeOffline('pve3'),
        /Bring pve3 back/,
      ],
      'nodes that are evenly full': [
        ['pve1', 'pve2', 'pve3'].flatMap((node, at) => guestsOn(node, 100 * (at + 1), FULL)),
        () => undefined,
        /Stop guests, or add memory.*raise relieveAbove in the policy \(for CPU, with the strategy Optimize\)\.$/m,
      ],
      'evenly full nodes without a policy': [
        ['pve1', 'pve2', 'pve3'].flatMap((node, at) => guestsOn(node, 100 * (at + 1), FULL)),
        () => {
          const configFile = join(labs.folder, '.config/cslb/config.yaml');
          writeFileSync(configFile, readFileSync(configFile, 'utf8').replace(/^policy:.*\n/m, ''));
        },
        /raise relieveAbove in the policy [^.]*\. Such settings belong in a policy: write its absolute path as `policy: FILE`/,
      ],
    };
    /** These causes take the same path to the reminder as another cause of the table. */
    const REPEATED_CAUSES = ['stale locks', "Terraform's tags", 'nodes that are evenly full'];
    for (const [cause, [guests, prepare, remedy]] of Object.entries(CAUSES))
      it(`names a full node and the remedy once a day, with exit code 0, for ${cause}${searchUnless(!REPEATED_CAUSES.includes(cause))}`, async () => {
        const site = await open(guests);
        prepare(site);
        const mails = await site.mailsDuring(60, 6);
        expect(hoursOf(mails)).to.deep.equal([24, 48]);
        for (const { code, stderr } of mails) {
          expect(stderr).to.include('which now affects pve1').and.match(remedy);
          expect(code).to.equal(0);
        }
      });

    it('does not call a drained node offline while the other nodes are full', async () => {
      const site = await open([...guestsOn('pve1', 100, FULL), ...guestsOn('pve2', 200, FULL)]);
      expect((await site.run(['drain', 'pve3', '--yes'])).code).to.equal(0);
      const [mail] = await site.mailsDuring(30, 6);
      expect(mail?.stderr).to.include('which now affects pve1').and.not.include('back online');
    });

    it('stays silent on a healthy cluster', async () => {
      const site = await open([...guestsOn('pve1', 100, [2]), ...OTHERS]);
      expect(await site.mailsDuring(60, 6)).to.deep.equal([]);
    });

    it('mentions an imbalance once after a day, although the node is also full for some hours of each day', async () => {
      const site = await open([...guestsOn('pve1', 100, FULL, LOCAL_CONTAINER), ...OTHERS]);
      const mails = await site.mailsDuring(96, 6, (hour) =>
        site.simulator.control.setDemand(100, { memory: (hour % 24 < 12 ? 4900 : 1000) * MIB }),
      );
      expect(hoursOf(mails)).to.deep.equal([24]);
      expect(mails[0]?.stderr).to.match(/has not been balanced since.*This is not repeated/);
    });

    it('goes on reminding of a node that wavers around relieveAbove, and stops once it is relieved', async () => {
      const site = await open([...guestsOn('pve1', 100, FULL, LOCAL_CONTAINER), ...OTHERS]);
      const memoryAt = (hour: number) => (hour > 48 ? 1000 : hour % 12 === 0 ? 4900 : 3300) * MIB;
      const mails = await site.mailsDuring(96, 6, (hour) =>
        site.simulator.control.setDemand(100, { memory: memoryAt(hour) }),
      );
      expect(hoursOf(mails)).to.deep.equal([24, 48]);
    });
  });

  describe('in the mode Approve', () => {
    it('is silent and exits with 0 if there is nothing to approve', async () => {
      const site = await openScheduledSite(labs, { guests: [...guestsOn('pve1', 100, [2]), ...OTHERS] });
      expect(await site.mailsDuring(30, 6)).to.deep.equal([]);
    });

    it('prints a plan once a day with exit code 3, and a command that runs it', async () => {
      const site = await openScheduledSite(labs, { guests: [...guestsOn('pve1', 100, FULL), ...OTHERS] });
      const mails = await site.mailsDuring(54, 6);
      expect(mails.map(({ hour, code }) => [hour, code])).to.deep.equal([
        [0, 3],
        [24, 3],
        [48, 3],
      ]);
      expect(site.migrationTasks()).to.deep.equal([]);
      const [, command = ''] = /pve1 → pve\d.*\n {2}cslb (.*)\n$/s.exec(mails[0]?.stderr ?? '') ?? [];
      expect(command).to.match(/^balance --config-file \S+$/);
      expect((await site.run(command.split(' '), ['y'])).code).to.equal(0);
      expect(site.migrationTasks()).to.not.deep.equal([]);
      expect(await site.mailsDuring(30, 6)).to.deep.equal([]);
    });

    it('prints a plan that comes and goes at most once a day', async () => {
      const guests = [...guestsOn('pve1', 100, [5, 5, 5, 5, 5]), ...OTHERS];
      const site = await openScheduledSite(labs, { guests });
      const mails = await site.mailsDuring(50, 2, (hour) => {
        const memory = (hour % 4 === 0 ? 300 : 4900) * MIB;
        for (const vmid of [100, 101, 102, 103, 104]) site.simulator.control.setDemand(vmid, { memory });
      });
      expect(hoursOf(mails)).to.deep.equal([2, 26]);
    });
  });
});
