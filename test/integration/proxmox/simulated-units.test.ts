// @extended: It tests a helper of other tests, with real processes.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { nodeLab } from '../../support/proxmox-node/node-lab.ts';

describe('the stop of the simulated nodes', () => {
  const on = nodeLab('pve1');

  /** Lists a new process group as a unit, stops the nodes, sends SIGTERM, and returns the signal that came first. */
  async function signalOf(env: NodeJS.ProcessEnv): Promise<string> {
    const child = spawn('sh', ['-c', 'echo started; read -r _'], { env, detached: true });
    await once(child.stdout, 'data');
    appendFileSync(join(on.folder, 'units'), `${child.pid} pve1\n`);
    on.node.stop();
    child.kill('SIGTERM');
    const [, signal] = await once(child, 'exit');
    return signal;
  }

  it('kills a unit that still runs', async () => {
    expect(await signalOf(on.node.env)).to.equal('SIGKILL');
  });

  it("spares a process that has got an ended unit's ID", async () => {
    expect(await signalOf(process.env)).to.equal('SIGTERM');
  });
});
