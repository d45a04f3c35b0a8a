import { expect } from 'chai';
import { LOT_SEEDS } from '../../../../support/closed-loop/rounds.ts';
import { sitesWithPast } from '../../../../support/closed-loop/site-with-past.ts';
import { trueNodes } from '../../../../support/closed-loop/true-loads.ts';
import { taggedSeeds } from '../../../../support/properties/searches.ts';
import { drawAuditedSite } from '../../../../support/status-audit/audited-site.ts';
import { compareRecords, findWrongFigures } from '../../../../support/status-audit/status-oracle.ts';

const STEPS_PER_MINUTE = 6;
const AVERAGED_STEPS = 15 * STEPS_PER_MINUTE;
const KEPT_SEEDS = { core: [2], extended: [3] };

describe("a policy's status under changing load and long waits for approval", () => {
  const start = sitesWithPast();

  for (const [seed, tier] of taggedSeeds(KEPT_SEEDS, LOT_SEEDS)) {
    const { scenario, spec, dice, drawDemand, awayMinutes, failsFirstMigration } = drawAuditedSite(seed);
    const minutes = Object.values(KEPT_SEEDS).flat().includes(seed) ? awayMinutes + 15 : 180;

    it(`matches the true state at each evaluation: seed ${seed}, ${spec.strategy}${tier}`, async () => {
      const site = await start(scenario);
      const { cluster, control } = site.proxmox;
      await site.pass(20);
      site.operate(spec);
      let samples = Array.from({ length: AVERAGED_STEPS }, () => trueNodes(cluster));
      let waitingEvaluations = 0;

      function audit(): void {
        const status = site.status();
        const { shown, expected } = compareRecords(status, cluster);
        expect(findWrongFigures(status, samples, spec), status.lastEvaluationTime).to.deep.equal([]);
        expect(shown, status.lastEvaluationTime).to.deep.equal(expected);
        if (status.plan?.migrationCount && status.plan.time !== status.lastEvaluationTime)
          waitingEvaluations += 1;
      }

      function approve(): void {
        const { id = '', migrations: [first] = [] } = site.status().plan ?? {};
        if (first && failsFirstMigration && site.migrations.length === 0)
          control.failNextMigration(first.vmid, 'migration aborted');
        if (first) site.annotate({ 'pve-cslb.io/approve': id });
      }

      let approvalStep = awayMinutes * STEPS_PER_MINUTE;
      for (let step = 0; step < minutes * STEPS_PER_MINUTE; step += 1) {
        const { lastEvaluationTime } = site.status();
        samples = [...samples.slice(1), trueNodes(cluster)];
        await site.pass(1 / STEPS_PER_MINUTE);
        if (site.status().lastEvaluationTime === lastEvaluationTime) continue;
        audit();
        // Proxmox's statistics lag by some seconds, so the load does not change just before an evaluation.
        const leftMs = Date.parse(site.status().nextEvaluationTime ?? '') - site.clock.now();
        if (step >= approvalStep) {
          approve();
          approvalStep += awayMinutes * STEPS_PER_MINUTE;
        } else if (leftMs > 60_000) control.setDemand(dice.pick([...cluster.guests.keys()]), drawDemand());
      }

      expect(waitingEvaluations, 'evaluations of a plan that waited').to.be.above(3);
      expect(site.status().history?.length, 'recorded migrations').to.be.above(0);
    });
  }
});
