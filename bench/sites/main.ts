// Runs the whole product on drawn sites, and compares each with its committed result (CONTRIBUTING.md).
//
//   npm run bench:sites          lists the sites that are better or worse, and exits with 1 if one is harmed
//       --seeds 1-20,37          runs only these sites
//       --story 37               runs one site, and prints what happened there
//       --write                  stores the results of the sites that ran
//       --results FILE           uses this file instead of bench/results/sites.txt
import { countOf } from '../../src/lib/text/listing.ts';
import { runCommand } from '../time/command.ts';
import { readSitesOptions } from './options.ts';
import { playSite } from './play/play-site.ts';
import { runSites } from './run-sites.ts';

// Commands print local times, and a story has to match the jobs' schedules.
process.env.TZ = 'UTC';

await runCommand(async () => {
  const options = readSitesOptions(process.argv.slice(2));
  console.error(`Running ${countOf(options.seeds.length, 'site')}. A site takes a few seconds.`);
  process.exitCode = await runSites(options, playSite, console.log);
});
