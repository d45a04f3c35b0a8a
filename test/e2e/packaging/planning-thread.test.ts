// @extended: It builds or installs something first.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { buildExecutable } from '../../../scripts/build/executable.ts';
import { builtMain } from '../../support/commands/built-program.ts';
import type { CslbProgram } from '../../support/commands/cslb-program.ts';
import { expectPlanningThread } from '../../support/lab/large-cluster.ts';
import { nodeDirectory, OLDER_NODES } from '../../support/processes/other-node.ts';

describe('the thread that plans large clusters', () => {
  let folder: string;
  let main: string;

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'cslb-planning-'));
    main = await builtMain();
    buildExecutable(dirname(main), join(folder, 'cslb'));
  });
  after(() => rmSync(folder, { recursive: true }));

  const executable = (files: readonly string[]): CslbProgram => ({
    binary: join(folder, 'cslb'),
    args: [],
    environment: {},
    files,
  });

  it('starts in the built program on Node 20', async () => {
    const binary = join(await nodeDirectory(OLDER_NODES[0]), 'node');
    await expectPlanningThread((files) => ({ binary, args: [main], environment: {}, files }));
  });

  it('starts in the single executable file', () => expectPlanningThread(executable));
});
