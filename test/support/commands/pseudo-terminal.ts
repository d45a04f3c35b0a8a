import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { stripVTControlCharacters } from 'node:util';

/**
 * Runs a command in a pseudo-terminal, and types a reply whenever the output ends with one of the prompts.
 * @param replies The line to type, by the end of its prompt.
 */
export function runInTerminal(
  command: string,
  env: NodeJS.ProcessEnv,
  replies: Readonly<Record<string, string>>,
) {
  const child = spawn(
    'script',
    ['--quiet', '--return', '--command', `echo $$; exec ${command}`, '/dev/null'],
    { env },
  );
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
