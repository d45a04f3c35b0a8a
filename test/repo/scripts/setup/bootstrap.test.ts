// @extended: It is slow.
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { runCommand } from '../../../support/processes/run-command.ts';

describe('the bootstrap', () => {
  let clone: string;
  const writeProgram = (path: string, text: string) =>
    writeFileSync(join(clone, path), text, { mode: 0o755 });

  before(() => {
    clone = mkdtempSync(join(tmpdir(), 'pve-cslb-bootstrap-'));
    cpSync(new URL('../../../../scripts', import.meta.url), join(clone, 'scripts'), { recursive: true });
    mkdirSync(join(clone, 'node_modules/.bin'), { recursive: true });
    for (const lock of ['package-lock.json', 'node_modules/.package-lock.json'])
      writeFileSync(join(clone, lock), '{"packages": {}}');
    // A missing interpreter fails as a glibc binary does on Alpine.
    writeProgram('node_modules/.bin/node', `#!${clone}/missing-loader\n`);
  });

  after(() => rmSync(clone, { recursive: true }));

  function bootstrapOn(platform: string, systemNode: string) {
    writeProgram('node', `#!/bin/sh\necho ${systemNode}\n`);
    const pretend = `data:text/javascript,Object.defineProperty(process, 'platform', { value: '${platform}' })`;
    const args = ['--import', pretend, join(clone, 'scripts/bootstrap.mjs'), 'node'];
    return runCommand(process.execPath, args, { PATH: clone });
  }

  for (const [situation, platform, message] of [
    ['Windows', 'win32', /^[^.]*Linux or macOS[^.]*WSL\.\n$/],
    ['FreeBSD', 'freebsd', /^[^.]*freebsd: use Linux or macOS\.\n$/],
    ["Node 20 if npm's Node does not start", 'linux', /^.*install Node 24 or newer.*\n$/],
  ] as const) {
    it(`refuses ${situation} in one sentence`, async () => {
      const result = await bootstrapOn(platform, 'v20.19.2');
      expect(result).to.include({ code: 1, stdout: '' });
      expect(result.stderr).to.match(message);
    });
  }

  it("uses the system's Node 24 if npm's Node does not start", async () => {
    expect(await bootstrapOn('linux', 'v24.1.0')).to.include({ code: 0, stdout: 'v24.1.0\n' });
  });
});
