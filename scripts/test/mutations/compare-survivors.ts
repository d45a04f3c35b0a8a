import type { Mutant } from './run-mutants.ts';

/** Mutants of one file that no test can or should notice, for one reason. */
export interface HarmlessMutants {
  readonly file: string;
  /** Each as the command prints it: `function: condition -> mutation`. A line number would change with every edit. */
  readonly mutants: readonly string[];
  readonly reason: string;
}

type Survivor = Pick<Mutant, 'file' | 'line' | 'within' | 'text' | 'mutation'>;

export function isListed(mutant: Survivor, lists: readonly HarmlessMutants[]): boolean {
  return lists.some(({ file, mutants }) => file === mutant.file && mutants.includes(nameOf(mutant)));
}

/** Returns a line for each survivor that is not listed, and for each stale entry. An entry excuses one survivor. */
export function compareSurvivors(
  survivors: readonly Survivor[],
  harmless: readonly HarmlessMutants[],
): readonly string[] {
  const unused = harmless.flatMap(({ file, mutants }) => mutants.map((name) => `${file} ${name}`));
  const unlisted: string[] = [];
  for (const survivor of survivors) {
    const position = unused.indexOf(entryOf(survivor));
    if (position === -1) unlisted.push(`SURVIVED ${survivor.file}:${survivor.line} ${nameOf(survivor)}`);
    else unused.splice(position, 1);
  }
  return [...unlisted, ...unused.map((entry) => `STALE ${entry}`)];
}

function entryOf(survivor: Survivor): string {
  return `${survivor.file} ${nameOf(survivor)}`;
}

function nameOf({ within, text, mutation }: Survivor): string {
  return `${within}: ${text} -> ${mutation}`;
}
