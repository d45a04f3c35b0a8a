import { soakReboots as soak } from '../../../test/support/maintenance/reboot-soak.ts';

/**
 * Runs a rebooting NodeMaintenance under random failures. Each round lasts three simulated hours and has its
 * own seed.
 */
export async function soakReboots(firstSeed: number, rounds: number): Promise<string | undefined> {
  for (let seed = firstSeed; seed < firstSeed + rounds; seed += 1) {
    const { broken, reboots, migrations } = await soak(seed, 1);
    console.log(`Seed ${seed}: ${reboots} reboots, ${migrations} migrations`);
    for (const what of broken) console.error(`BROKEN: ${what}`);
    if (broken.length > 0) return `--reboots --rounds 1 --seed ${seed}`;
  }
  return undefined;
}
