// @extended: It is slow.
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { runCommand } from '../../support/processes/run-command.ts';

/** Flags that imitate a Node version too old for the sources. */
const OLD_NODE = ['--import', 'data:text/javascript,delete process.threadCpuUsage'];

describe('cslb in a checkout', () => {
  const folder = mkdtempSync(join(tmpdir(), 'cslb-checkout-'));
  after(() => rmSync(folder, { recursive: true }));

  for (const [name, expected] of [
    ['cslb', /^Usage: cslb COMMAND/m],
    ['kubectl-cslb', /^Usage: kubectl cslb COMMAND/m],
  ] as const) {
    it(`runs through a link called ${name}, also on an old Node`, async () => {
      const link = join(folder, name);
      symlinkSync(fileURLToPath(new URL('../../../scripts/cslb.mjs', import.meta.url)), link);
      for (const flags of [[], OLD_NODE]) {
        const { code, stdout, stderr } = await runCommand(
          process.execPath,
          [...flags, link, '--help'],
          process.env,
        );
        expect({ code, stderr }).to.deep.equal({ code: 0, stderr: '' });
        expect(stdout).to.match(expected);
      }
    });
  }
});
