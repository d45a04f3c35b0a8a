import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { type LockOperations, takeClusterLock } from '../../../../src/commands/state/cluster-lock.ts';
import { sharedRecordFile } from '../../../../src/commands/state/shared-state.ts';
import { messageOf } from '../../../../src/lib/errors.ts';
import { createVirtualClock } from '../../../support/virtual-time/virtual-clock.ts';

const PATH = '/etc/pve/priv/lock/cslb';
const EXPIRY_MS = 120_000;

/** Models a pmxcfs lock: only its node can renew it, but any node can remove it or break it once expired. */
function createCluster() {
  const clock = createVirtualClock();
  const isolated = new Set<string>();
  let lock: { readonly node: string; readonly renewedAt: number } | undefined;
  const failure = (code: string) => Object.assign(new Error(code), { code });
  const operationsOf = (node: string): LockOperations => ({
    async mkdir(path) {
      if (path !== PATH || lock) throw failure('EEXIST');
      if (isolated.has(node)) throw failure('EACCES');
      lock = { node, renewedAt: clock.monotonic() };
    },
    async rmdir() {
      if (isolated.has(node)) throw failure('EACCES');
      lock = undefined;
    },
    async utimes(_path, _accessed, modified) {
      if (!lock) throw failure('ENOENT');
      if (isolated.has(node)) throw failure('EACCES');
      if (modified === 0 && clock.monotonic() - lock.renewedAt > EXPIRY_MS) lock = undefined;
      if (modified === 0 || lock?.node !== node) throw failure('EACCES');
      lock = { node, renewedAt: clock.monotonic() };
    },
  });
  async function take(node: string) {
    const [taken] = await Promise.all([
      takeClusterLock(PATH, clock, operationsOf(node)),
      clock.advance(1_000),
    ]);
    return taken;
  }
  const hold = async (node: string) => (await take(node)) ?? expect.fail(`${node} got no lock`);
  return { clock, isolated, take, hold, holder: () => lock?.node };
}

describe('the cluster-wide lock of cslb balance', () => {
  it('excludes all other runs during a long migration, until it is released', async () => {
    const { clock, take, hold } = createCluster();
    const lock = await hold('pve1');
    await clock.advance(3_600_000);
    expect([await take('pve2'), await take('pve1')]).to.deep.equal([undefined, undefined]);
    expect(lock.isCertain()).to.equal(true);
    await lock.release();
    expect(await take('pve2')).to.not.equal(undefined);
  });

  it('survives a short loss of quorum', async () => {
    const { clock, isolated, hold } = createCluster();
    const lock = await hold('pve1');
    isolated.add('pve1');
    await clock.advance(60_000);
    isolated.clear();
    await clock.advance(600_000);
    expect(lock.isCertain()).to.equal(true);
  });

  it("is given up before another node can take over, and leaves the successor's lock alone", async () => {
    const { clock, isolated, take, hold, holder } = createCluster();
    const lock = await hold('pve1');
    isolated.add('pve1');
    await clock.advance(100_000);
    expect(messageOf(lock.lost.reason)).to.include('could not be renewed');
    expect(await take('pve2')).to.equal(undefined);

    await clock.advance(30_000);
    await hold('pve2');
    isolated.clear();
    expect(lock.isCertain()).to.equal(false);
    await lock.release();
    expect(holder()).to.equal('pve2');
  });

  it('prevents writes to the state once it is lost', async () => {
    const { clock, isolated, hold } = createCluster();
    const folder = mkdtempSync(join(tmpdir(), 'cslb-shared-'));
    try {
      const store = sharedRecordFile(folder, join(folder, 'state.json'), await hold('pve1'));
      await store.write('in time');
      isolated.add('pve1');
      await clock.advance(100_000);
      expect(await store.write('too late').catch(messageOf)).to.include('could not be renewed');
      expect(await store.read()).to.equal('in time');
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  it('does not mistake an unmounted file system for an empty state', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'cslb-shared-'));
    const store = sharedRecordFile(folder, join(folder, 'state.json'), await createCluster().hold('pve1'));
    const result = await store.read().catch(messageOf);
    rmSync(folder, { recursive: true });
    expect(result).to.include('cannot be read (not mounted)');
  });

  it('fails without quorum, and says what to check', async () => {
    const { isolated, take } = createCluster();
    isolated.add('pve1');
    expect(await take('pve1').catch(messageOf)).to.include('check the quorum with `pvecm status`');
  });
});
