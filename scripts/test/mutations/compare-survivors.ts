import type { TriedMutant } from './run-mutants.ts';

/** Mutants of one file that no test can or should notice, for one reason. */
export interface HarmlessMutants {
  readonly file: string;
  /** Each as the command prints it: `function: condition -> mutation`. A line number would change with every edit. */
  readonly mutants: readonly string[];
  readonly reason: string;
}

type Survivor = Pick<TriedMutant, 'file' | 'line' | 'within' | 'text' | 'mutation'>;

/** Returns a line for each survivor that is not listed, and for each stale entry. An entry excuses one survivor. */
export function compareSurvivors(
  survivors: readonly Survivor[],
  harmless: readonly HarmlessMutants[],
): readonly string[] {
  const unused = harmless.flatMap(({ file, mutants }) => mutants.map((name) => `${file} ${name}`));
  const unlisted: string[] = [];
  for (const { file, line, within, text, mutation } of survivors) {
    const name = `${within}: ${text} -> ${mutation}`;
    const position = unused.indexOf(`${file} ${name}`);
    if (position === -1) unlisted.push(`SURVIVED ${file}:${line} ${name}`);
    else unused.splice(position, 1);
  }
  return [...unlisted, ...unused.map((entry) => `STALE ${entry}`)];
}
