import { spawn } from 'node:child_process';
import { once } from 'node:events';

/** Runs the property tests repeatedly, with a new seed each time. */
export async function soakProperties(firstSeed: number, rounds: number): Promise<string | undefined> {
  for (let seed = firstSeed; seed < firstSeed + rounds; seed += 1) {
    console.log(`Seed ${seed}`);
    const env = { ...process.env, PROPERTY_SEED: String(seed) };
    const [code] = await once(
      spawn('node', ['scripts/test.ts', 'property'], { env, stdio: 'inherit' }),
      'exit',
    );
    if (code !== 0) return `--properties --rounds 1 --seed ${seed}`;
  }
  return undefined;
}
