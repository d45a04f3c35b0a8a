import { type Document, type ParseOptions, parseAllDocuments, type SchemaOptions, type Tags } from 'yaml';
import { invalidInput, messageOf, orInvalidInput } from '../../lib/errors.ts';
import { isRecord } from '../../lib/is-record.ts';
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
 * @throws {OperatorError} `InvalidInput` if the file cannot be read or is not YAML
 */
export async function readManifestFile(
  file: string,
  io: CommandIo,
  yaml?: ParseOptions & SchemaOptions,
): Promise<readonly ManifestDocument[]> {
  return parseManifests(file, await readText(file, io), yaml);
}

/** Does what `readManifestFile` does, for a file whose text has already been read. */
export function parseManifests(
  file: string,
  text: string,
  yaml: ParseOptions & SchemaOptions = KUBERNETES_YAML,
): readonly ManifestDocument[] {
  const documents = parseAllDocuments(text, { ...yaml, prettyErrors: true });
  if (!Array.isArray(documents)) return [];
  return documents
    .map((document, index) => ({ place: `document ${index + 1}`, value: toValue(document, file, text) }))
    .flatMap(itemsOf)
    .filter(({ value }) => value !== null);
}

function itemsOf(document: ManifestDocument): readonly ManifestDocument[] {
  const { place, value } = document;
  if (!isRecord(value) || !Array.isArray(value.items) || !/List$/.test(String(value.kind))) return [document];
  return value.items.flatMap((item, index) => itemsOf({ place: `${place}, item ${index + 1}`, value: item }));
}

/** Returns the name to print for a file argument. */
export function nameOf(file: string): string {
  return file === '-' ? 'standard input' : file;
}

/**
 * Reads a text file (`-` is standard input).
 * @throws {OperatorError} `InvalidInput` if the file cannot be read
 */
export async function readText(file: string, io: CommandIo): Promise<string> {
  if (file === '-') return io.readStdin();
  const text = await orInvalidInput(readIfPresent(file), (why) => `${file}: cannot be read: ${why}.`);
  if (text === undefined) throw invalidInput(`${file}: does not exist.`);
  return text;
}

function toValue(document: Document.Parsed, file: string, text: string): unknown {
  const [parseError] = document.errors;
  try {
    if (parseError) throw parseError;
    return document.toJS();
  } catch (error) {
    const [line = ''] = messageOf(error).split('\n');
    const why = (parseError && describeYamlTypo(text)) ?? line.replace(/:$/, '');
    throw invalidInput(`${nameOf(file)}: is not valid YAML: ${why}.`, error);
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
