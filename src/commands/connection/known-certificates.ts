import { appendFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { orInvalidInput } from '../../lib/errors.ts';
import { fetchFingerprint } from '../../proxmox/client/tls-agent.ts';
import type { CommandIo } from '../command.ts';
import { makePrivateDirectory, readIfPresent } from '../files/state-directory.ts';

const ANY_ENDPOINT = '';

/**
 * Returns the fingerprints to pin for `--trust-on-first-use`. If the file has no entry for an endpoint, the
 * endpoint's current fingerprint is added to the file and printed. No entry is added for an unreachable
 * endpoint.
 *
 * @param file The list of trusted certificates. Each line has an endpoint and a SHA-256 fingerprint. A line
 *   with only a fingerprint applies to every endpoint.
 */
export async function knownFingerprints(
  endpoints: readonly string[],
  file: string,
  { stderr }: Pick<CommandIo, 'stderr'>,
): Promise<readonly string[]> {
  const text = (await orInvalidInput(readIfPresent(file), (why) => `${file}: cannot be read: ${why}.`)) ?? '';
  const lines = text.split('\n').filter((line) => line.trim() !== '');
  const known = lines.map((line) => {
    const [fingerprint = '', endpoint = ANY_ENDPOINT] = line.trim().split(/\s+/).reverse();
    return { endpoint, fingerprint };
  });
  const unknown = endpoints.filter((endpoint) => !known.some((entry) => entry.endpoint === endpoint));
  const shown = await Promise.all(
    unknown.map(async (endpoint) => ({ endpoint, fingerprint: await fetchFingerprint(endpoint) })),
  );
  const added = shown.flatMap(({ endpoint, fingerprint }) =>
    fingerprint === undefined ? [] : [{ endpoint, fingerprint }],
  );
  if (added.length > 0) {
    const newLines = added.map(({ endpoint, fingerprint }) => `${endpoint} ${fingerprint}\n`).join('');
    // A file that was edited by hand may lack its last line break.
    const lead = text === '' || text.endsWith('\n') ? '' : '\n';
    await orInvalidInput(
      makePrivateDirectory(dirname(file)).then(() => appendFile(file, lead + newLines, { mode: 0o600 })),
      (why) => `${file}: cannot be written, so no certificate can be remembered: ${why}.`,
    );
  }
  for (const { endpoint, fingerprint } of added) {
    stderr.write(
      `cslb: trusts ${endpoint} from now on. Compare its fingerprint with \`pvenode cert info\` there: ${fingerprint} (remembered in ${file})\n`,
    );
  }
  return [...known, ...added]
    .filter(({ endpoint }) => endpoint === ANY_ENDPOINT || endpoints.includes(endpoint))
    .map(({ fingerprint }) => fingerprint);
}
