import { type SoakOptions, soak } from '../../../test/support/soak/soak.ts';

/** Varies loads and injects failures for some simulated hours. */
export async function soakLoads(options: Omit<SoakOptions, 'onRound'>): Promise<string | undefined> {
  const { hours, seed, strategy, release } = options;
  const flags = `--hours ${hours} --seed ${seed} --strategy ${strategy} --release ${release}`;
  console.log(`Soaking: ${flags}`);
  const began = performance.now();
  let shown = 0;
  const { broken, migrations, judged, acted, quiet, happened } = await soak({
    ...options,
    onRound: (hour, wrong) => {
      console.log(`${hour} h (${Math.round((performance.now() - began) / 1_000)} s)`);
      for (const what of wrong.slice(shown)) console.error(`BROKEN: ${what}`);
      shown = wrong.length;
    },
  });
  for (const [what, count] of [...happened].toSorted()) console.log(`${String(count).padStart(6)} ${what}`);
  console.log(`${String(migrations).padStart(6)} migrations of the operator`);
  console.log(
    `${String(judged).padStart(6)} evaluations judged in calm stretches, ${acted} of them with moves to make`,
  );
  if (strategy === 'Optimize') console.log(`${String(quiet).padStart(6)} of them had to move nothing`);
  for (const what of broken.slice(shown)) console.error(`BROKEN: ${what}`);
  return broken.length > 0 ? flags : undefined;
}
