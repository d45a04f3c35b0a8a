// The two processes of a `pvesh` that has started a task: `pvesh` itself, and the task's worker.
//
//   node pvesh-task.ts UPID [worker]
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { logIn } from './node-api.ts';

const { PVE_NODE: node = '', PVE_FOLDER: folder = '' } = process.env;
const POLL_MS = 200;

/** Prints a task's log until it ends, and then its UPID. Killing this process also kills the task. */
async function holdTask(upid: string): Promise<void> {
  const worker = spawn(process.execPath, [import.meta.filename, upid, 'worker'], {
    stdio: ['ignore', 'inherit', 'inherit'],
  });
  for (const name of ['SIGINT', 'SIGQUIT', 'SIGTERM'] as const)
    process.on(name, () => worker.kill('SIGTERM'));
  await once(worker, 'close');
  process.stdout.write(`${JSON.stringify(upid)}\n`);
}

/**
 * Runs as the task's worker, with the UPID in its process title. It dies when it can no longer write to
 * `pvesh`.
 */
async function work(upid: string): Promise<void> {
  process.title = `task ${upid}`;
  const parent = process.ppid;
  const task = `/nodes/${node}/tasks/${upid}`;
  let isKilled = false;
  process.on('SIGTERM', () => {
    isKilled = true;
  });
  const call = await logIn(folder, node);
  for (let shown = 0; ;) {
    const log = (await call('GET', `${task}/log`, { start: String(shown), limit: '0' })).data as {
      t: string;
    }[];
    for (const { t: line } of log) if (line !== 'no content') process.stdout.write(`${line}\n`);
    shown += log.length;
    if (((await call('GET', `${task}/status`)).data as { status: string }).status === 'stopped') return;
    if (isKilled || process.ppid !== parent) {
      await call('DELETE', task);
      return;
    }
    await sleep(POLL_MS);
  }
}

// Exit as on SIGPIPE when the reader is gone.
process.stdout.on('error', () => process.exit(141));
const [, , upid = '', role] = process.argv;
await (role === 'worker' ? work(upid) : holdTask(upid));
