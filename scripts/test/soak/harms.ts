import { harmsDuring, type Work } from '../../../test/support/soak/harm-kinds.ts';
import { soakHarm } from '../../../test/support/soak/harm-soak.ts';

/** Injects each kind of harm into each kind of work. Each round has its own seed. */
export async function soakHarms(
  works: readonly Work[],
  firstSeed: number,
  rounds: number,
): Promise<string | undefined> {
  for (let seed = firstSeed; seed < firstSeed + rounds; seed += 1) {
    const runs = works.flatMap((work) => harmsDuring(work).map((harm) => ({ work, harm, seed })));
    let isBroken = false;
    for (const run of runs) {
      const broken = await soakHarm(run);
      for (const what of broken) console.error(`BROKEN: ${run.work} with ${run.harm}: ${what}`);
      isBroken ||= broken.length > 0;
    }
    console.log(`Seed ${seed}: ${runs.length} runs with each kind of harm, and without`);
    if (isBroken) return `--harm --rounds 1 --seed ${seed}`;
  }
  return undefined;
}
