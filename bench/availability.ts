// Measures the fraction of simulated time in which the PveCluster and the policy are Ready while Proxmox
// reads fail at random.
//
//   npm run bench:availability -- [--hours 6] [--spoiled 9]
import { parseArgs } from 'node:util';
import { readyFractions } from '../test/support/outages/ready-fraction.ts';

const { values } = parseArgs({ options: { hours: { type: 'string' }, spoiled: { type: 'string' } } });
const hours = Number(values.hours ?? 6);
const spoiledPercent = Number(values.spoiled ?? 9);
if (!(hours > 0) || !(spoiledPercent >= 0 && spoiledPercent <= 100)) {
  throw new Error('--hours must be a number above 0, and --spoiled one from 0 to 100');
}

const percent = (share: number) => `${(100 * share).toFixed(2)} %`;
console.log(`${spoiledPercent} % of all reads are spoiled, for ${hours} hours`);
for (const seed of [1, 2, 3]) {
  const { cluster, policy } = await readyFractions({ seed, hours, spoiled: spoiledPercent / 100 });
  console.log(`seed ${seed}: PveCluster Ready ${percent(cluster)}, policy Ready ${percent(policy)}`);
}
