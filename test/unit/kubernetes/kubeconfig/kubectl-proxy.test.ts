import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { startProxy } from '../../../../src/kubernetes/kubeconfig/kubectl-proxy.ts';

describe("the cleanup after kubectl's proxy", () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'janitor-'));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  /** Runs and closes a proxy, and returns the processes that got a signal. The cleanup first asks pgrep about each. */
  async function signalledAfter(kubectl: string): Promise<readonly string[]> {
    const log = join(folder, 'signalled');
    writeFileSync(log, '');
    for (const [name, script] of Object.entries({ kubectl, pgrep: `echo "$2" >>'${log}'` }))
      writeFileSync(join(folder, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    const env = { PATH: `${folder}:${process.env.PATH}` };
    const proxy = startProxy([], false, { env, stderr: { write: () => undefined } });
    await proxy.ready.catch(() => undefined);
    await proxy.close();
    return readFileSync(log, 'utf8').split('\n').filter(Boolean);
  }

  it('signals a kubectl that still runs', async () => {
    expect(await signalledAfter('echo Starting; exec sleep 60')).to.have.lengthOf(1);
  });

  it('signals no process once kubectl has exited, because its ID may have been reused', async () => {
    expect(await signalledAfter('exit 1')).to.deep.equal([]);
  });
});
