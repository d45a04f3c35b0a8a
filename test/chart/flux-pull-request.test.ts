// @extended: It is slow, and needs yq.

import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { helmPath } from '../support/chart/helm.ts';
import { builtMain } from '../support/commands/built-program.ts';
import { openPluginShell } from '../support/commands/kubectl-plugin.ts';
import { blocksBelow } from '../support/documentation/documented-blocks.ts';

const pathOf = (file: string) => fileURLToPath(new URL(`../../${file}`, import.meta.url));

/** Runs the guide's commands on a pull request that changes the mode in the example's HelmRelease. */
async function checkPullRequest(mode: string) {
  const example = readFileSync(pathOf('examples/flux/policies.yaml'), 'utf8');
  const versions = {
    'base/apps/proxmox': example,
    'apps/proxmox': example.replace('mode: Approve', `mode: ${mode}`),
  };
  const [commands] = blocksBelow('docs/guides/gitops.md', 'Checking a HelmRelease');
  const shell = await openPluginShell('/nowhere');
  const directory = mkdtempSync(join(tmpdir(), 'pve-cslb-pull-request-'));
  try {
    for (const [folder, text] of Object.entries(versions)) {
      mkdirSync(join(directory, folder), { recursive: true });
      writeFileSync(join(directory, folder, 'policies.yaml'), text);
    }
    symlinkSync(await builtMain(), join(directory, 'cslb'));
    symlinkSync(pathOf('helm'), join(directory, 'helm'));
    symlinkSync(pathOf('examples/snapshot.json'), join(directory, 'lab.json'));
    return await shell.run(
      `set -e; PATH="${dirname(await helmPath())}:${directory}:$PATH"; cd '${directory}'\n${commands}`,
    );
  } finally {
    shell.close();
    rmSync(directory, { recursive: true });
  }
}

describe("the guide's check of a pull request for the HelmRelease of examples/flux", () => {
  it('validates the cluster and the policy, and shows what a new mode changes', async () => {
    const { code, stdout, stderr } = await checkPullRequest('DryRun');
    expect(code, stdout + stderr).to.equal(0);
    expect(stdout).to.include('Checked 2 objects, 0 invalid.').and.include('dry run');
  });

  it('fails for a mistyped mode, and names the field', async () => {
    const { code, stderr } = await checkPullRequest('Automatik');
    expect(code).not.to.equal(0);
    expect(stderr).to.match(/policies.lab.spec.mode/);
  });
});
