import { appendFileSync } from 'node:fs';
import { expect } from 'chai';
import { liveLabs } from '../support/commands/live-lab.ts';
import { BALANCERS, runOnSite } from '../support/stuck/balance-site.ts';
import { causeIn, followRemedy, withEverySetting } from '../support/stuck/follow-remedy.ts';
import { drawSite, type Site } from '../support/stuck/stuck-site.ts';

const CORE_SEEDS = 4;
const SEEDS = Number(process.env.STUCK_SEEDS ?? 30);
const FIRST_SEED = (Number(process.env.PROPERTY_SEED ?? 1) - 1) * SEEDS;
/** A drawn guest has at most three obstacles besides its user's choices, and its cluster may lack memory, CPUs and the right strategy too. */
const MAX_REMEDIES = 7;
const MAX_WORDS = 100;
/** These remedies say what they achieve, so no further cause may follow. */
const PROMISES = /Optimize would take|To accept this|To migrate for that gain|would relieve it/;

describe('a user of a random stuck cluster who does only what the first remedy says', () => {
  const labs = liveLabs();

  /** Whether one plan with the most generous settings makes an uneven cluster even. */
  async function isCuredBySettings(site: Site): Promise<boolean> {
    const { stdout } = await runOnSite(withEverySetting(site), labs.folder, ['plan', '--output', 'json']);
    const { imbalance, predicted } = JSON.parse(stdout);
    return imbalance.value > imbalance.tolerance && predicted.value <= imbalance.tolerance;
  }

  for (const [balancer, balance] of Object.entries(BALANCERS)) {
    /** Draws clusters until one is stuck. An even step keeps the seed's strategy. */
    async function drawStuck(seed: number) {
      for (let attempt = 0; attempt < 20; attempt += 1) {
        const site = drawSite(seed + attempt * 1_000_000);
        const outcome = await balance(site, labs.folder);
        if (outcome.kind === 'Stuck') return { site, outcome };
      }
      return expect.fail('No drawn cluster is stuck.');
    }

    for (let at = 1; at <= SEEDS; at += 1) {
      const tier = at <= CORE_SEEDS ? '' : ' @extended';

      it(`gets another cause from ${balancer} each time, until a guest moves or the cluster is accepted: seed ${FIRST_SEED + at}${tier}`, async () => {
        const drawn = await drawStuck(FIRST_SEED + at);
        let { site, outcome }: { site: Site; outcome: typeof drawn.outcome } = drawn;
        const steps: { message: string; remedy: string }[] = [];

        while (outcome.kind === 'Stuck') {
          const { message } = outcome;
          const story = [drawn.site.title, ...steps.map((step) => step.message), message].join('\n');
          expect(
            steps.map((step) => causeIn(step.message)),
            story,
          ).not.to.include(causeIn(message));
          expect(steps.length, story).to.be.below(MAX_REMEDIES);
          expect(message.split(' ').length, story).to.be.at.most(MAX_WORDS);
          if (message.includes('No safe setting helps'))
            expect(await isCuredBySettings(site), `a cure by settings, after ${story}`).to.equal(false);
          const followed = followRemedy(site, message);
          steps.push({ message, remedy: followed.remedy });
          site = followed.site;
          outcome = await balance(site, labs.folder);
          if (PROMISES.test(message))
            expect(outcome.kind, `${story}\n${outcome.message}`).not.to.equal('Stuck');
        }

        const record = {
          seed: FIRST_SEED + at,
          balancer,
          cluster: drawn.site.title,
          steps,
          end: outcome.kind,
        };
        if (process.env.STUCK_LOG) appendFileSync(process.env.STUCK_LOG, `${JSON.stringify(record)}\n`);
      });
    }
  }
});
