// @extended: It reboots nodes.
import { expect } from 'chai';
import { isInProgress } from '../../../src/api/node-states.ts';
import { drawReboot, judgedSites } from '../../support/maintenance/judged-reboots.ts';
import { sampled } from '../../support/properties/searches.ts';

const SEEDS = Array.from({ length: 20 }, (_, at) => at + 1);
/** This seed has found a fault. */
const KEPT_SEEDS = [10];

describe('an automatic policy during drawn reboots @sampled', function () {
  this.timeout(300_000);
  const startSite = judgedSites();

  for (const seed of sampled(SEEDS, (each) => KEPT_SEEDS.includes(each))) {
    it(`announces nothing while a node is in progress, and then each plan once (seed ${seed})`, async () => {
      const { guests, policy, reboot } = drawReboot(seed);
      const site = await startSite(guests, policy);
      site.newEvents();
      site.begin(reboot);
      const later: string[] = [];
      await site.until(() => {
        const events = site.newEvents();
        const busy = site.maintenance().nodes?.find(isInProgress);
        if (busy) expect(events, `the Events while ${busy.name} is ${busy.state}`).to.deep.equal([]);
        later.push(...events);
        return site.condition('Complete')?.status === 'True';
      });
      const earlierMigrations = site.migrations.length;
      await site.pass(45);
      later.push(...site.newEvents());

      expect(site.balanced()?.status, site.ready()).to.equal('True');
      expect(later.filter((event) => event.startsWith('Warning'))).to.deep.equal([]);
      // A plan that is announced twice, or never runs, is not followed by a migration.
      const steps = later.filter((event) => event !== 'Normal Balanced').map((event) => event.split(' ')[1]);
      expect(steps.join(' ')).to.match(/^(Planned( MigrationSucceeded)+ ?)*$/);
      expect(steps.length > 0, 'a plan was announced').to.equal(site.migrations.length > earlierMigrations);
      expect(later.at(-1)).to.equal('Normal Balanced');
    });
  }
});
