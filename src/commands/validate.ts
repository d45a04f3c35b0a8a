import { GROUP, GUEST_REPORT } from '../api/resource.ts';
import { KINDS } from '../api/validation/crd-schema.ts';
import { scheduleWarning, timeZoneWarning } from '../api/validation/schedule-warnings.ts';
import { validateManifest } from '../api/validation/validate-manifest.ts';
import { invalidInput, isOperatorError, usageError } from '../lib/errors.ts';
import { fieldsOf } from '../lib/fields.ts';
import { present } from '../lib/text/listing.ts';
import { windowProblem } from '../policy/windows.ts';
import type { Command, CommandIo } from './command.ts';
import { type ManifestDocument, nameOf, readManifestFile } from './files/manifest-file.ts';
import { parseOptions } from './option-table.ts';

const KIND_NAMES: readonly string[] = KINDS.map(({ kind }) => kind);

export const validate: Command = {
  help: `Usage: cslb validate FILE...

Checks YAML or JSON files as \`kubectl apply\` would, without a Kubernetes cluster: fields, bounds and rules of the CRDs.
It also finds schedules that never match. A file may have several documents or lists; \`-\` is standard input.

It checks these kinds and skips all others: ${KIND_NAMES.join(', ')}. It does not check what
depends on other objects, or on an earlier version of the object.

Exit code: 0 when everything is valid, 2 when something is not.

Example:
  helm template policies ./helm/pve-cslb-policies | cslb validate -
`,
  operand: { value: 'FILE' },
  async run(args, io) {
    const { positionals: files } = parseOptions(args, {}, { allowPositionals: true });
    if (files.length === 0) throw usageError('validate needs at least one FILE, or - for standard input.');
    const verdicts: DocumentResult[] = [];
    for (const file of files) {
      for (const verdict of await validateFile(file, io)) {
        verdicts.push(verdict);
        if (verdict.successMessage !== undefined) io.stdout.write(`${verdict.successMessage}\n`);
        for (const line of verdict.messages) io.stderr.write(`${line}\n`);
      }
    }
    if (verdicts.some(({ successMessage }) => successMessage === undefined)) return 2;
    if (verdicts.length === 0) {
      throw invalidInput(`${files.map(nameOf).join(', ')}: no ${KIND_NAMES.join(' or ')} found.`);
    }
    return 0;
  },
};

/** The messages to print about one document. */
interface DocumentResult {
  /** The success message. If it is set, the document is valid and the other messages are warnings. */
  readonly successMessage?: string;
  readonly messages: readonly string[];
}

async function validateFile(file: string, io: CommandIo): Promise<readonly DocumentResult[]> {
  try {
    const documents = await readManifestFile(file, io);
    return documents.filter(({ value }) => isOurs(value)).map((document) => validateDocument(file, document));
  } catch (error) {
    // Continue with the other files.
    if (!isOperatorError(error, 'InvalidInput')) throw error;
    return [{ messages: [error.message] }];
  }
}

function validateDocument(file: string, { place, value }: ManifestDocument): DocumentResult {
  const prefix = `${nameOf(file)}: ${describe(value) ?? place}`;
  const validation = validateManifest(value);
  if (validation.kind === 'Invalid') {
    return { messages: validation.problems.map(({ path, message }) => `${prefix}: ${path} ${message}.`) };
  }
  const { spec } = validation.object;
  const windows = 'windows' in spec ? spec.windows : [];
  // The API server accepts any well-formed time zone name, so an unknown zone is only a warning.
  const problem = windowProblem(windows.map(({ timeZone: _, ...window }) => window));
  if (problem !== undefined) return { messages: [`${prefix}: ${problem}`] };
  const messages = windows.flatMap(({ schedule, timeZone = 'UTC' }, index) =>
    present([timeZoneWarning(timeZone), scheduleWarning(schedule)]).map(
      (warning) => `${prefix}: WARNING: \`spec.windows[${index}]\`: ${warning}`,
    ),
  );
  return { successMessage: `${prefix} is valid.`, messages };
}

/**
 * Whether to validate a document. It is enough that either its API group or its kind belongs to this project,
 * so that a typo in one of the two is reported. GuestReports are skipped, because only the operator writes
 * them.
 */
function isOurs(value: unknown): boolean {
  const { apiVersion, kind } = fieldsOf(value);
  if (kind === GUEST_REPORT.kind) return false;
  return KIND_NAMES.some((known) => known === kind) || String(apiVersion).startsWith(`${GROUP}/`);
}

/** Returns a document's kind and name, such as `BalancePolicy 'lab'`. */
function describe(value: unknown): string | undefined {
  const { kind, metadata } = fieldsOf(value);
  const { name } = fieldsOf(metadata);
  return typeof kind === 'string' && typeof name === 'string' ? `${kind} '${name}'` : undefined;
}
