#!/usr/bin/env node
// The commands `playground` and `ha-manager`, which give the simulated cluster a bad day. Each passes its arguments to
// the socket that lies beside its link, where scripts/demo/bad-day.ts answers.
import { connect } from 'node:net';
import { dirname, join } from 'node:path';
import { json } from 'node:stream/consumers';

const [, link = '', ...args] = process.argv;
try {
  const socket = connect(join(dirname(link), 'socket'));
  socket.end(args.join('\n'));
  const { exitCode, text } = Object(await json(socket));
  (exitCode === 0 ? process.stdout : process.stderr).write(`${text}\n`);
  process.exitCode = exitCode;
} catch {
  process.stderr.write('The playground does not respond. Start it with: npm run demo -- --playground\n');
  process.exitCode = 1;
}
