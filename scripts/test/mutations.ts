// Inverts and deletes each condition of the safety guards in turn, and checks that a unit test fails:
//
//   npm run test:mutations -- [AREA...]
//
// mutations/areas.ts names the areas with their files, and mutations/harmless.ts the mutants that may survive.
import { AREAS } from './mutations/areas.ts';
import { compareSurvivors } from './mutations/compare-survivors.ts';
import { HARMLESS } from './mutations/harmless.ts';
import { type MutationScope, runMutants } from './mutations/run-mutants.ts';

const names = process.argv.slice(2);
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

console.log(`Mutating ${chosen.map(([name]) => name).join(', ')}`);
const mutants = await runMutants({
  sources: chosen.flatMap(([, { sources }]) => sources),
  tables: chosen.flatMap(([, { tables }]) => tables),
});
for (const [name, area] of chosen) {
  const own = mutants.filter(({ file }) => hasFile(area, file));
  console.log(`${name}: ${own.filter(({ isKilled }) => isKilled).length} of ${own.length} mutants killed`);
}

const survivors = mutants.filter(({ isKilled }) => !isKilled);
const problems = compareSurvivors(
  survivors,
  HARMLESS.filter(({ file }) => !skipped.some(([, area]) => hasFile(area, file))),
);
if (problems.length === 0) console.log(`Survivors: ${survivors.length}, all listed as harmless.`);
else {
  console.error(problems.join('\n'));
  console.error(
    'For a survivor, add a test, remove the condition, or give the reason in scripts/test/mutations/harmless.ts. Remove a stale entry there.',
  );
  process.exitCode = 1;
}
