import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCommand } from '../../support/processes/run-command.ts';

const SCRIPT = fileURLToPath(new URL('../../../examples/patch-night/noout.sh', import.meta.url));
const TREE = `printf '%s\\n' '-1  3.0  root default' '-3  1.0      host pve1   ' '-5  1.0      host pve22'`;

describe('noout.sh of the patch night guide', () => {
  const labs = liveLabs();

  for (const [result, node, setFlag, readTree, code] of [
    ['succeeds if Ceph sets the flag', 'pve1', 'exit 0', 'exit 1', 0],
    ['succeeds for a node that has never had an OSD', 'pve2', 'exit 22', TREE, 0],
    ['fails if Ceph does not set the flag for a node with OSDs', 'pve1', 'exit 13', TREE, 1],
    ['fails if the node cannot be reached', 'pve2', 'exit 255', 'exit 255', 255],
  ] as const)
    it(result, async () => {
      const ssh = `#!/bin/sh\ncase "$*" in *'osd tree') ${readTree} ;; *) ${setFlag} ;; esac\n`;
      writeFileSync(join(labs.folder, 'ssh'), ssh, { mode: 0o755 });
      const env = { PATH: `${labs.folder}:/usr/bin:/bin`, CSLB_NODE: node };
      expect((await runCommand(SCRIPT, ['set'], env)).code).to.equal(code);
    });
});
