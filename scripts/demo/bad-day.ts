import { once } from 'node:events';
import { createServer } from 'node:net';
import type { Simulator } from '../../simulator/simulator.ts';

/** Carries out the commands `playground` and `ha-manager`, with which a user practises repairs. */

type BadDayCluster = Pick<Simulator, 'cluster' | 'control'>;

interface Answer {
  readonly exitCode: number;
  readonly text: string;
}

export const BAD_DAY_COMMANDS = `  playground off NODE        cuts a node's power
  playground on NODE         switches it on again
  playground fail-migration  makes the next migration fail
  ha-manager crm-command node-maintenance enable NODE
                             begins HA's maintenance mode, and \`disable\` ends it`;

const USAGE = `Usage:\n${BAD_DAY_COMMANDS}`;

export function runBadDayCommand({ cluster, control }: BadDayCluster, args: readonly string[]): Answer {
  const [command] = args;
  if (command === '--help') return { exitCode: 0, text: USAGE };
  if (command === 'fail-migration' && args.length === 1) {
    control.failNextMigration('AnyGuest', 'migration aborted', 'Connection reset by peer');
    return { exitCode: 0, text: 'The next migration will fail.' };
  }
  const [, change, name] =
    /^(off|on|crm-command node-maintenance (?:enable|disable)) (\S+)$/.exec(args.join(' ')) ?? [];
  if (change === undefined || name === undefined) return { exitCode: 2, text: USAGE };
  const nodes = cluster.nodes();
  const node = nodes.find((each) => each.name === name);
  if (!node)
    return {
      exitCode: 2,
      text: `There is no node '${name}': choose one of ${nodes.map((each) => each.name).join(', ')}.`,
    };
  if (command === 'crm-command') {
    const begins = change.endsWith('enable');
    control.setMaintenance(name, begins);
    return { exitCode: 0, text: `${name} ${begins ? 'enters' : 'leaves'} maintenance mode.` };
  }
  if (node.online === (command === 'on')) return { exitCode: 0, text: `${name} is already ${command}.` };
  if (command === 'on') control.setNodeOnline(name);
  else control.setNodeOffline(name);
  return { exitCode: 0, text: `${name} is ${command}.` };
}

/** Answers the command on a Unix socket. Returns the function that closes it. */
export async function serveBadDay(simulator: BadDayCluster, path: string): Promise<() => unknown> {
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    let request = '';
    socket.setEncoding('utf8').on('data', (text: string) => {
      request += text;
    });
    socket.on('end', () => socket.end(JSON.stringify(runBadDayCommand(simulator, request.split('\n')))));
    // A command that was interrupted needs no answer.
    socket.on('error', () => undefined);
  });
  await once(server.listen(path), 'listening');
  return () => server.close();
}
