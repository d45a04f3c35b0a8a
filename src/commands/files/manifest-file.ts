import { type Tags, YAMLParseError } from 'yaml';
import { invalidInput, isOperatorError, messageOf, orInvalidInput } from '../../lib/errors.ts';
import { isRecord } from '../../lib/fields.ts';
import type { FileLimit } from '../../lib/limited-file.ts';
import { YAML_FILE, type YamlOptions, yamlValues } from '../../lib/limited-yaml.ts';
import { asPhrase } from '../../lib/text/sentence.ts';
import type { CommandIo } from '../command.ts';
import { readIfPresent } from './state-directory.ts';

export interface ManifestDocument {
  /** The document's position in the file: `document 2`, or `document 1, item 3` in a list. */
  readonly place: string;
  readonly value: unknown;
}

/**
 * Matches Unicode spaces that YAML does not treat as whitespace. They are often pasted from web pages and
 * word processors.
 */
const UNICODE_SPACE = /[\u00a0\u2000-\u200b\u202f\u3000]/u;
/** Matches a key without a space after its colon, but not a URL. */
const MISSING_SPACE = /^\s*(?:- )?([\w.-]{1,64}):(?!\/\/)[^\s:]/;

// Parse YAML 1.1 as kubectl does, so `yes` means true. Timestamps and base-60 numbers (`1:30`) stay strings.
const KUBERNETES_YAML = { version: '1.1', customTags: withoutTimes } as const;

/**
 * Reads the non-empty documents of a YAML or JSON file (`-` is standard input). A List, as printed by
 * `kubectl get -o yaml`, is expanded into its items.
 * @throws {OperatorError} `InvalidInput` if the file cannot be read, is too large or is not YAML
 */
export async function readManifestFile(
  file: string,
  io: CommandIo,
  yaml?: YamlOptions,
): Promise<readonly ManifestDocument[]> {
  return parseManifests(file, await readText(file, io, YAML_FILE), yaml);
}

/** Does what `readManifestFile` does, for a file whose text has already been read. */
export function parseManifests(
  file: string,
  text: string,
  yaml: YamlOptions = KUBERNETES_YAML,
): readonly ManifestDocument[] {
  return valuesOf(file, text, yaml).flatMap((value, index) =>
    itemsOf({ place: `document ${index + 1}`, value }),
  );
}

function itemsOf(document: ManifestDocument): readonly ManifestDocument[] {
  const { place, value } = document;
  if (value === null) return [];
  if (!isRecord(value) || !Array.isArray(value.items) || !/List$/.test(String(value.kind))) return [document];
  return value.items.flatMap((item, index) => itemsOf({ place: `${place}, item ${index + 1}`, value: item }));
}

/** Returns the name to print for a file argument. */
export function nameOf(file: string): string {
  return file === '-' ? 'standard input' : file;
}

/**
 * Reads a text file (`-` is standard input).
 * @throws {OperatorError} `InvalidInput` if the file cannot be read or exceeds the limit
 */
export async function readText(file: string, io: CommandIo, limit: FileLimit): Promise<string> {
  const reading = file === '-' ? io.readStdin(limit) : readIfPresent(file, limit);
  const text = await orInvalidInput(reading, (why) => `${nameOf(file)}: cannot be read: ${asPhrase(why)}.`);
  if (text === undefined) throw invalidInput(`${file}: does not exist.`);
  return text;
}

function valuesOf(file: string, text: string, yaml: YamlOptions): readonly unknown[] {
  try {
    return yamlValues(text, yaml);
  } catch (error) {
    if (isOperatorError(error))
      throw invalidInput(`${nameOf(file)}: cannot be read: ${error.message}.`, error);
    const [line = ''] = messageOf(error).split('\n');
    const typo = error instanceof YAMLParseError ? describeYamlTypo(text) : undefined;
    throw invalidInput(`${nameOf(file)}: is not valid YAML: ${typo ?? line}.`, error);
  }
}

function withoutTimes(tags: Tags): Tags {
  return tags.filter((tag) => {
    if (typeof tag === 'string') return true;
    return !tag.tag.endsWith(':timestamp') && !('format' in tag && tag.format === 'TIME');
  });
}

/**
 * Describes the first common YAML typo in `text`, if there is one. The description never quotes a value,
 * which could be a secret.
 */
function describeYamlTypo(text: string): string | undefined {
  for (const [index, line] of text.split('\n').entries()) {
    if (UNICODE_SPACE.test(line)) {
      return `line ${index + 1} has a character that only looks like a space, so type a space there`;
    }
    const [, key] = MISSING_SPACE.exec(line) ?? [];
    if (key !== undefined) return `line ${index + 1} needs a space after \`${key}:\``;
  }
  return undefined;
}
