import { PrerequisiteError } from '../setup/prerequisites.mjs';
import { ANSWER_MS } from '../tools/patience.mjs';
import { buildTools, downloadTools, findTools, inWords, type ToolSet } from '../tools/tools.mjs';

/**
 * Downloads or builds as many of the sets as this machine can get, and returns the others.
 *
 * @throws {PrerequisiteError} if a folder that the user has named lacks a tool
 */
export async function fetchAvailableTools(
  sets: readonly ToolSet[],
  env: NodeJS.ProcessEnv,
): Promise<readonly ToolSet[]> {
  const watcher = { report: console.error, programAnswerMs: ANSWER_MS.optional };
  const missing = () => sets.filter((set) => findTools(set, env) === undefined);
  await downloadTools(sets, env, watcher);
  try {
    // The first failure ends the builds, because all of them need the same Go and the same proxy.
    for (const set of missing()) await buildTools(set, env, watcher);
  } catch (error) {
    if (!(error instanceof PrerequisiteError)) throw error;
    watcher.report(`${error.message}\nThe tests that need no missing tool run now.`);
  }
  return missing();
}

/** Says how to get the missing sets. */
export function toolAdvice(missing: readonly ToolSet[]): string {
  const names = inWords(missing.flatMap(({ tools }) => tools));
  const folders = missing.map(({ variable, tools }) => `${variable} to a folder with ${inWords(tools)}`);
  return `To get ${names}, run \`npm test\` again with access to the internet, or with micromamba or Go 1.26 and a mirror.
If you have them already, set ${folders.join(', and ')}.`;
}
