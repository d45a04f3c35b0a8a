import { realpath } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { type Document, isMap, isNode } from 'yaml';
import { descending, unique } from '../../lib/collections.ts';
import type { Environment } from '../../lib/environment.ts';
import { expandHome } from '../files/home-path.ts';
import { hasInitPolicyName, type PolicyContent, policyContent } from '../files/init-files.ts';

/**
 * Decides between the lines `policy` of a configuration file. `cslb init` writes one, and scripts add their own
 * (docs/development/decisions/init.md#several-lines-policy).
 */

interface ConfigDocument {
  readonly file: string;
  readonly document: Document | undefined;
  readonly isFromInit: boolean;
}

interface PolicyLine {
  /** Empty if the line has no value. */
  readonly path: string;
  /** Whether the line precedes the connection, which init writes after its own line. */
  readonly isAboveConnection: boolean;
}

interface InitLine {
  readonly line: PolicyLine;
  readonly content: PolicyContent;
}

export interface PolicyChoice {
  /** The policy that counts. */
  readonly path: string | undefined;
  /** The policy that init has written, which goes with the set-up even if another one counts. */
  readonly initPath: string | undefined;
  /** The file of init's line, if a user has changed that file and it does not count. */
  readonly lostPath: string | undefined;
  /** The other files that the user has named before the one that counts. */
  readonly overriddenPaths: readonly string[];
}

/** Returns the last policy that the user has named, or else that of init. */
export async function choosePolicy(
  { file, document, isFromInit }: ConfigDocument,
  env: Environment,
): Promise<PolicyChoice> {
  const lines = document ? policyLines(document, env) : [];
  const init = isFromInit ? await findInitLine(file, lines) : undefined;
  const named = lines.filter((line) => line !== init?.line && line.path !== '').map(({ path }) => path);
  // An empty line after that of init asks for no policy.
  const path = named.at(-1) ?? (lines.at(-1)?.path || undefined);
  const counts = async (other: string) => path !== undefined && (await isOneFile([path, other]));
  const overriddenPaths: string[] = [];
  for (const other of unique(named)) if (!(await counts(other))) overriddenPaths.push(other);
  if (!init) return { path, overriddenPaths, initPath: undefined, lostPath: undefined };
  const { line, content } = init;
  const isChanged = content === 'Edited' || content === 'Other';
  return {
    path,
    overriddenPaths,
    initPath: isWrittenByInit(content) ? line.path : undefined,
    lostPath: isChanged && !(await counts(line.path)) ? line.path : undefined,
  };
}

function policyLines(document: Document, env: Environment): readonly PolicyLine[] {
  const pairs = isMap(document.contents) ? document.contents.items : [];
  const connectionIndex = pairs.findIndex(({ key }) => String(key) === 'token_id');
  return pairs.flatMap(({ key, value }, index) => {
    if (String(key) !== 'policy') return [];
    const text = [isNode(value) ? value.toJS(document) : value].flat().join(' ');
    return { path: expandHome(text, env), isAboveConnection: index < connectionIndex };
  });
}

/**
 * Finds the line that init has written, which has no mark. Its file may have been overwritten or deleted since, and
 * the configuration file may have been copied to another place.
 */
async function findInitLine(file: string, lines: readonly PolicyLine[]): Promise<InitLine | undefined> {
  const isBeside = ({ path }: PolicyLine) => dirname(path) === resolve(dirname(file));
  const candidates = await Promise.all(
    lines
      .filter(({ path }) => hasInitPolicyName(path))
      .map(async (line) => ({ line, content: await policyContent(line.path) })),
  );
  return candidates
    .filter(
      ({ line, content }) =>
        isWrittenByInit(content) || (line.isAboveConnection && (isBeside(line) || content === 'Unreadable')),
    )
    .toSorted(descending(({ content }) => Number(content === 'Untouched')))
    .toSorted(descending(({ line }) => Number(isBeside(line))))
    .toSorted(descending(({ line }) => Number(line.isAboveConnection)))[0];
}

function isWrittenByInit(content: PolicyContent): boolean {
  return content === 'Untouched' || content === 'Edited';
}

/** Whether no two of the paths lead to different files. */
async function isOneFile(paths: readonly string[]): Promise<boolean> {
  const files = await Promise.all(paths.map((path) => realpath(path).catch(() => resolve(path))));
  return unique(files).length <= 1;
}
