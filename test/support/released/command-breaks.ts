import { parse } from 'yaml';
import { isRecord } from '../../../src/lib/fields.ts';
import type { CslbRun } from '../commands/run-cslb.ts';
import type { CommandRecord } from './release-folder.ts';

/** Returns a message for each change that would break a script using this command. */
export function commandBreaks(record: CommandRecord, run: CslbRun): readonly string[] {
  const { line, code, output } = record;
  const ended = run.code === code ? [] : [`ended with ${code}, now with ${run.code}: ${run.stderr.trim()}`];
  return [...ended, ...outputBreaks(output, run.stdout)].map((sentence) => `${line}: ${sentence}`);
}

function outputBreaks(old: unknown, now: string): readonly string[] {
  if (old === undefined) return [];
  if (typeof old === 'string')
    return namesIn(old)
      .filter((name) => !namesIn(now).includes(name))
      .map(lost);
  const after = fieldsOf(parse(now));
  return [...fieldsOf(old)].flatMap(([path, types]) => {
    const present = after.get(path);
    if (!present) return [lost(path)];
    const strange = [...present].filter((type) => type !== 'null' && !types.has(type));
    return types.has('null') && types.size === 1 ? [] : strange.map((type) => `${path} is now a ${type}`);
  });
}

const lost = (name: string) => `${name} is gone`;

/** The commands and options of a help text. */
function namesIn(help: string): readonly string[] {
  const commands = [...help.matchAll(/^ {2}([a-z]+) {2,}/gm)].map(([, name = '']) => name);
  const options = [...help.matchAll(/(?<![\w-])--?[a-z][a-z-]*/g)].map(([name]) => name);
  return [...new Set([...commands, ...options])];
}

/** The types of each field by its path: `.migrations[].vmid`. */
function fieldsOf(value: unknown, path = ''): ReadonlyMap<string, ReadonlySet<string>> {
  const fields = new Map<string, Set<string>>();
  const visit = (part: unknown, place: string): void => {
    const type = part === null ? 'null' : Array.isArray(part) ? 'list' : typeof part;
    fields.set(place, (fields.get(place) ?? new Set()).add(type));
    if (Array.isArray(part)) for (const item of part) visit(item, `${place}[]`);
    else if (isRecord(part))
      for (const [name, inner] of Object.entries(part)) visit(inner, `${place}.${name}`);
  };
  visit(value, path);
  return fields;
}
