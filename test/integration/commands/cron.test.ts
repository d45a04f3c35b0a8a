// @extended: It is slow.

import { existsSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { skipWithoutCron, startCron } from '../../support/processes/cron.ts';
import { waitFor } from '../../support/processes/wait-for.ts';
import { nodeLab } from '../../support/proxmox-node/node-lab.ts';

const MAIN = fileURLToPath(new URL('../../../src/main.ts', import.meta.url));
const PAGE = new URL('../../../docs/guides/coming-from-pve-cslb.md', import.meta.url);
const LINES = /^(PATH=.*)\n\*\/15 (\* \* \* \* root pve-cslb .*--proxmox-backend local.*)$/m;

describe('the lines for /etc/cron.d in docs/guides/coming-from-pve-cslb.md @root', function () {
  this.timeout('5m');
  let endCron: (() => Promise<void>) | undefined;

  before(function () {
    skipWithoutCron(this);
  });
  // Registered first: cron must end before its folder is removed.
  afterEach(() => endCron?.());
  const on = nodeLab('pve2');

  it('run pve-cslb with the real cron', async () => {
    const [, path, command] = LINES.exec(readFileSync(PAGE, 'utf8')) ?? [];
    const { PVE_NODE, PVE_UID, PVE_FOLDER } = on.node.env;
    const node = `PVE_NODE=${PVE_NODE}\nPVE_UID=${PVE_UID}\nPVE_FOLDER=${PVE_FOLDER}`;
    const log = join(on.folder, 'log');
    const programs = join(on.folder, 'bin');
    symlinkSync(process.execPath, join(programs, 'node'));
    symlinkSync(MAIN, join(programs, 'pve-cslb'));
    endCron = startCron({
      folder: on.folder,
      programs,
      files: {
        'cslb.yaml': 'dry_run: true\nproxmox_pass: secret\n',
        'cron.d/pve-cslb': `${node}\n${path}\n* ${command} >${log} 2>&1; echo "exit code $?" >>${log}\n`,
      },
    });
    const written = await waitFor(
      'cron has run it',
      () => (existsSync(log) ? readFileSync(log, 'utf8') : ''),
      (text) => text.includes('exit code'),
    );

    expect(written).to.equal('exit code 0\n');
    expect(on.lab.simulator.requests().map((request) => request.path)).to.include('/cluster/resources');
  });
});
