import { writeFileSync } from 'node:fs';
import { parse } from 'yaml';
import { type CommandLine, runCommandLine } from '../../../test/support/released/command-line-run.ts';
import type { CommandRecord, Release } from '../../../test/support/released/release-folder.ts';
import { commandFiles } from './command-files.ts';
import { COMMAND_LINES, LIVE_COMMAND_LINES } from './command-lines.ts';
import { jsonText } from './json-text.ts';

const CLUSTER = 'cluster.yaml';

/** Runs the command lines, and leaves their files in the folder. */
export async function recordCommands(
  files: string,
  situations: Release['situations'],
): Promise<readonly CommandRecord[]> {
  for (const [name, text] of Object.entries(commandFiles())) writeFileSync(`${files}${name}`, text);
  const place = { files, situations };
  const snapshot = await runCommandLine({ line: 'cslb snapshot', cluster: CLUSTER }, place);
  writeFileSync(`${files}snapshot.json`, jsonText(JSON.parse(snapshot.stdout)));
  const lines: readonly CommandLine[] = [
    ...COMMAND_LINES.map((line) => ({ line })),
    ...LIVE_COMMAND_LINES.map((line) => ({ line, cluster: CLUSTER })),
  ];
  const records: CommandRecord[] = [];
  for (const line of lines) {
    const { code, stdout } = await runCommandLine(line, place);
    const output = outputOf(line.line, stdout);
    records.push({ ...line, code, ...(output === undefined ? {} : { output }) });
  }
  return records;
}

/** Returns the output that users rely on: help text, or parsed JSON and YAML. */
function outputOf(line: string, stdout: string): unknown {
  if (line.endsWith('--help')) return stdout;
  return / (-o|--output) (json|yaml)\b/.test(line) ? parse(stdout) : undefined;
}
