// Inverts and deletes each condition of the main job and of the safety guards in turn, and checks that a unit test fails:
//
//   npm run test:mutations -- [AREA...]
//
// mutations/areas.ts names the areas with their files, and mutations/harmless.ts the mutants that may survive.
import { parseArgs } from 'node:util';
import { AREAS } from './mutations/areas.ts';
import { compareSurvivors, countHarmless, type HarmlessMutants } from './mutations/compare-survivors.ts';
import { HARMLESS } from './mutations/harmless.ts';
import { type MutationScope, runMutants, type TriedMutant } from './mutations/run-mutants.ts';

const { positionals: names } = parseArgs({ allowPositionals: true });
const unknown = names.find((name) => !Object.hasOwn(AREAS, name));
if (unknown !== undefined) {
  console.error(`There is no area ${unknown}. Choose from ${Object.keys(AREAS).join(', ')}.`);
  process.exit(2);
}
const { chosen = [], skipped = [] } = Object.groupBy(Object.entries(AREAS), ([name]) =>
  names.length === 0 || names.includes(name) ? 'chosen' : 'skipped',
);
const hasFile = ({ sources }: MutationScope, file: string) =>
  sources.some((source) => source.split('#')[0] === file);
const isChosen = ({ file }: HarmlessMutants) => !skipped.some(([, area]) => hasFile(area, file));

console.log(`Mutating ${chosen.map(([name]) => name).join(', ')}`);
const areas = chosen.map(([, area]) => area);
const mutants: TriedMutant[] = [];
for await (const mutant of runMutants(areas, (place) => countHarmless(place, HARMLESS))) {
  if (mutant.file !== mutants.at(-1)?.file) console.log(`  ${mutant.file}`);
  mutants.push(mutant);
}
for (const [name, area] of chosen) {
  const own = mutants.filter(({ file }) => hasFile(area, file));
  console.log(`${name}: ${own.filter(({ isKilled }) => isKilled).length} of ${own.length} mutants killed`);
}

const survivors = mutants.filter(({ isKilled }) => !isKilled);
const problems = compareSurvivors(survivors, HARMLESS.filter(isChosen));
if (problems.length === 0) console.log(`All ${survivors.length} survivors are listed as harmless.`);
else {
  console.error(problems.join('\n'));
  console.error(
    'For a survivor, add a test, remove the condition, or give the reason in scripts/test/mutations/harmless.ts. Lower a stale count in that list.',
  );
  process.exitCode = 1;
}
