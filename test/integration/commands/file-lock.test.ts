// @extended: It is slow.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { expect } from 'chai';
import { holderOfFileLock, takeFileLock } from '../../../src/commands/state/file-lock.ts';

const MODULE = new URL('../../../src/commands/state/file-lock.ts', import.meta.url).href;
/** The flag that removes SQLite, as on Node 20. */
const NO_SQLITE = '--no-experimental-sqlite';

describe('the lock on a state file', () => {
  let folder: string;
  let file: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'cslb-lock-'));
    file = join(folder, 'state.json');
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  async function lockInOtherProcess(flags: readonly string[], taker = 'Balance') {
    const code = `import { takeFileLock } from '${MODULE}';
      globalThis.lock = takeFileLock('${file}', '${taker}');
      console.log(String(lock !== undefined));
      process.stdin.resume();`;
    const child = spawn(process.execPath, [...flags, '--input-type=module', '-e', code]);
    const [output] = await once(child.stdout, 'data');
    return {
      hasLock: String(output) === 'true\n',
      async kill() {
        child.kill('SIGKILL');
        await once(child, 'close');
      },
    };
  }

  function isFree(): boolean {
    const lock = takeFileLock(file);
    lock?.release();
    return lock !== undefined;
  }

  for (const flags of [[], [NO_SQLITE]]) {
    const other = `a process ${flags.length === 0 ? 'with' : 'without'} SQLite`;

    it(`is held by ${other} until that is killed`, async () => {
      const holder = await lockInOtherProcess(flags);
      const wasFree = isFree();
      await holder.kill();
      expect([holder.hasLock, wasFree, isFree()]).to.deep.equal([true, false, true]);
    });

    it(`excludes ${other}`, async () => {
      const lock = takeFileLock(file);
      const second = await lockInOtherProcess(flags);
      await second.kill();
      lock?.release();
      expect(second.hasLock).to.equal(false);
    });
  }

  it('names a maintenance as its holder, until another run follows one that was killed', async () => {
    const maintenance = await lockInOtherProcess([], 'Maintenance');
    const whileHeld = [isFree(), holderOfFileLock(file)];
    await maintenance.kill();
    const lock = takeFileLock(file);
    const nextHolder = holderOfFileLock(file);
    lock?.release();
    expect([...whileHeld, nextHolder]).to.deep.equal([false, 'Maintenance', 'Balance']);
  });

  it('respects a run of an earlier release, which locks with SQLite only', () => {
    const earlier = new DatabaseSync(`${file}.lock`);
    earlier.exec('BEGIN EXCLUSIVE');
    const wasFree = isFree();
    earlier.close();
    expect([wasFree, isFree()]).to.deep.equal([false, true]);
  });
});
