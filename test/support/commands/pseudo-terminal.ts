import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { stripVTControlCharacters } from 'node:util';
import { explainSkip } from '../../../scripts/test/skip-reasons.ts';

/** Skips the test on systems other than Linux, whose `script` takes other options. */
export function skipWithoutScript(
  context: { skip(): void },
  platform: NodeJS.Platform = process.platform,
  report: (line: string) => void = explainSkip,
): void {
  if (platform === 'linux') return;
  report("A test in a pseudo-terminal needs Linux's `script`, from util-linux.");
  context.skip();
}

/** Starts a shell command in a pseudo-terminal. Call `skipWithoutScript` first. */
export function spawnInTerminal(command: string, env: NodeJS.ProcessEnv) {
  return spawn('script', ['--quiet', '--return', '--command', command, '/dev/null'], { env });
}

/**
 * Runs a command in a pseudo-terminal, and types a reply whenever the output ends with one of the prompts.
 * @param replies The line to type, by the end of its prompt.
 */
export function runInTerminal(
  command: string,
  env: NodeJS.ProcessEnv,
  replies: Readonly<Record<string, string>>,
) {
  const child = spawnInTerminal(`echo $$; exec ${command}`, env);
  let output = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    output += text;
    const [, reply] = Object.entries(replies).find(([prompt]) => output.endsWith(prompt)) ?? [];
    if (reply !== undefined) child.stdin.write(`${reply}\r`);
  });
  return {
    type: (keys: string) => child.stdin.write(keys),
    kill: () => process.kill(Number.parseInt(output, 10), 'SIGKILL'),
    ended: once(child, 'close').then(([code]) => ({
      code: Number(code),
      screen: stripVTControlCharacters(output).replaceAll('\r', ''),
    })),
  };
}
