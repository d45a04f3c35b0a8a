import { appendFileSync } from 'node:fs';
import { expect } from 'chai';
import { liveLabs } from '../support/commands/live-lab.ts';
import { taggedSeeds } from '../support/properties/searches.ts';
import { BALANCERS } from '../support/stuck/balance-site.ts';
import { causeIn, followRemedy, openingOf } from '../support/stuck/follow-remedy.ts';
import { drawOneCause } from '../support/stuck/one-cause.ts';
import { isRelief } from '../support/stuck/relief.ts';
import { drawSite, type Site } from '../support/stuck/stuck-site.ts';

const KEPT_SEEDS = { core: [1], extended: [2], search: [3, 4] };
const SEEDS = Number(process.env.STUCK_SEEDS ?? 30);
const FIRST_SEED = (Number(process.env.PROPERTY_SEED ?? 1) - 1) * SEEDS;
const DRAWN_SEEDS = Array.from({ length: SEEDS }, (_, at) => FIRST_SEED + at + 1);
/** A drawn guest has at most three obstacles besides its user's choices, and its cluster may lack memory, CPUs and the right strategy too. */
const MAX_REMEDIES = 7;
const MAX_WORDS = 100;
/** These remedies say what they achieve, so no further cause may follow. */
const PROMISES = /Optimize would take|To accept this|To migrate for that gain|would relieve it/;

/** Every third cluster has one cause, so its first message must be enough. */
const hasOneCause = (seed: number) => seed % 3 === 1;

describe('a user of a random stuck cluster who does only what the first remedy says', () => {
  const labs = liveLabs();

  for (const [balancer, balance] of Object.entries(BALANCERS)) {
    /** Draws clusters until one is stuck. An even step keeps the seed's strategy. */
    async function drawStuck(seed: number) {
      for (let attempt = 0; attempt < 20; attempt += 1) {
        const site = (hasOneCause(seed) ? drawOneCause : drawSite)(seed + attempt * 1_000_000);
        const outcome = await balance(site, labs.folder);
        if (outcome.kind === 'Stuck') return { site, outcome };
      }
      return expect.fail('No drawn cluster is stuck.');
    }

    for (const [seed, tier] of taggedSeeds(KEPT_SEEDS, DRAWN_SEEDS)) {
      it(`gets another cause from ${balancer} each time, until the busy node is relieved, the empty one is filled, or the cluster is accepted: seed ${seed}${tier}`, async () => {
        const drawn = await drawStuck(seed);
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
          const followed = followRemedy(site, message);
          steps.push({ message, remedy: followed.remedy });
          const sites = [site, followed.site];
          site = followed.site;
          outcome = await balance(site, labs.folder);
          // More hardware changes which node is the empty one.
          const isRelieved = outcome.moves.some((move) => sites.some((each) => isRelief(each, move)));
          if (outcome.kind === 'Moved' || hasOneCause(seed))
            expect(isRelieved, `relief by ${JSON.stringify(outcome)}, after ${story}`).to.equal(true);
          if (PROMISES.test(openingOf(message)))
            expect(outcome.kind, `${story}\n${outcome.message}`).not.to.equal('Stuck');
        }

        const record = {
          seed,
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
