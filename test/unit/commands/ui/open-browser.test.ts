import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { openBrowser } from '../../../../src/commands/ui/open-browser.ts';
import { waitFor } from '../../../support/processes/wait-for.ts';

const ADDRESS = 'http://127.0.0.1:8080/#secret=a-b_c';

describe('opening a browser', () => {
  let folder: string;

  before(function () {
    // Other platforms open the browser with a different program.
    if (process.platform !== 'linux') this.skip();
    folder = mkdtempSync(join(tmpdir(), 'cslb-opener-'));
  });

  after(() => folder && rmSync(folder, { recursive: true }));

  it('passes the address to the browser without exposing it in the process list', async () => {
    const opener = join(folder, 'xdg-open');
    writeFileSync(
      opener,
      `#!/bin/sh\necho "$@" > '${folder}/arguments.new'\nmv '${folder}/arguments.new' '${folder}/arguments'\n`,
    );
    chmodSync(opener, 0o755);
    const browser = await openBrowser(ADDRESS, { PATH: `${folder}:/usr/bin:/bin` });
    const given = await waitFor(
      'what the browser is told',
      () => readFileSync(join(folder, 'arguments'), 'utf8').trim(),
      (text) => text !== '',
    );

    expect(browser.isOpen).to.equal(true);
    expect(given).to.match(/^file:\/\/\/\S+\/open\.html$/);
    const file = fileURLToPath(given);
    expect(readFileSync(file, 'utf8')).to.include(`url=${ADDRESS}"`);
    expect(statSync(file).mode & 0o777).to.equal(0o600);
    expect(statSync(dirname(file)).mode & 0o777).to.equal(0o700);
    browser.cleanUp();
    expect(existsSync(dirname(file))).to.equal(false);
  });

  it('puts the private file into a visible directory of the home, where a snap can read it', async () => {
    const home = join(folder, 'home');
    mkdirSync(join(home, 'snap'), { recursive: true });
    const browser = await openBrowser(ADDRESS, { HOME: home, PATH: join(folder, 'nothing') });
    const [directory = ''] = readdirSync(home).filter((name) => name !== 'snap');

    expect(directory).to.match(/^cslb-ui-/);
    expect(statSync(join(home, directory)).mode & 0o777).to.equal(0o700);
    expect(readFileSync(join(home, directory, 'open.html'), 'utf8')).to.include(ADDRESS);
    browser.cleanUp();
    expect(readdirSync(home)).to.deep.equal(['snap']);
  });

  it('reports when there is no program for it', async () => {
    const browser = await openBrowser(ADDRESS, { PATH: join(folder, 'nothing') });
    expect(browser.isOpen).to.equal(false);
    browser.cleanUp();
  });
});
