// @extended: It builds or installs something first.

import { join } from 'node:path';
import { builtExecutable } from '../../support/commands/built-executable.ts';
import { builtMain } from '../../support/commands/built-program.ts';
import { expectPlanningThread } from '../../support/lab/large-cluster.ts';
import { nodeDirectory, OLDER_NODES } from '../../support/processes/other-node.ts';

describe('the thread that plans large clusters', () => {
  it('starts in the built program on Node 20', async () => {
    const main = await builtMain();
    const binary = join(await nodeDirectory(OLDER_NODES[0]), 'node');
    await expectPlanningThread((files) => ({ binary, args: [main], environment: {}, files }));
  });

  it('starts in the single executable file', async () => {
    const binary = await builtExecutable();
    await expectPlanningThread((files) => ({ binary, args: [], environment: {}, files }));
  });
});
