import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { makePrivateDirectory, stateDirectory } from '../../../../src/commands/files/state-directory.ts';
import { OperatorError } from '../../../../src/lib/errors.ts';

describe('the state directory of cslb', () => {
  let folder = '';
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'cslb-state-'));
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  it('is below XDG_STATE_HOME, or the home directory', () => {
    const none = () => {
      throw new Error('uv_os_homedir returned ENOENT');
    };
    expect(stateDirectory({ XDG_STATE_HOME: '/var/lib', HOME: '/root' }, none)).to.equal('/var/lib/cslb');
    expect(stateDirectory({ XDG_STATE_HOME: 'relative', HOME: '/root' }, none)).to.equal(
      '/root/.local/state/cslb',
    );
    expect(stateDirectory({}, () => '/home/eve')).to.equal('/home/eve/.local/state/cslb');
    expect(() => stateDirectory({}, none)).to.throw(OperatorError, /XDG_STATE_HOME/);
  });

  it('is made for one user alone, even by two runs at the same time', async () => {
    const deep = join(folder, 'a', 'b');
    await Promise.all([makePrivateDirectory(deep), makePrivateDirectory(deep)]);
    expect(statSync(deep).mode & 0o777).to.equal(0o700);
  });

  it('is rejected in a working directory that was removed', async () => {
    const module = new URL('../../../../src/commands/files/state-directory.ts', import.meta.url).href;
    const code = `
      import { rmdirSync } from 'node:fs';
      import { makePrivateDirectory } from '${module}';
      rmdirSync(process.cwd());
      await makePrivateDirectory('a/b').catch(({ code }) => console.log(code));`;
    const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', code], {
      cwd: folder,
      timeout: 60_000,
    });
    expect(stdout).to.equal('ENOENT\n');
  });
});
