import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { ensureControlPlane } from '../../../scripts/tools/control-plane.mjs';
import { createIdentity } from '../../../simulator/access/certificates.ts';
import { type ControlPlane, startControlPlane } from '../control-plane/control-plane.ts';
import { kubernetesNode } from '../control-plane/kubernetes-node.ts';
import { blocksBelow, blocksOf } from '../documentation/documented-blocks.ts';
import { type CommandResult, runCommand } from '../processes/run-command.ts';
import { helmPath } from './helm.ts';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
const CONNECTION_PAGE = 'docs/guides/proxmox.md';

export const INSTALL_PAGE = 'docs/guides/install.md';

/** Returns the shell blocks below a heading of the installation guide. */
export function guide(heading: string): readonly string[] {
  return blocksBelow(INSTALL_PAGE, heading);
}

/** Returns the guide's commands for a clone as one script, because later blocks use the variables of earlier ones. */
export function fromClone(...headings: readonly string[]): string {
  return ['The operator from a clone', ...headings].flatMap(guide).join('');
}

/** The commands that install the policies chart, with the files that `openUserClone` writes. */
export const CONNECT_CLUSTER = blocksBelow(CONNECTION_PAGE, 'Connect a cluster with Helm');

/** A user's clone beside an empty Kubernetes cluster. Helm and kubectl are real, and git and Docker are stubs. */
export interface UserClone {
  readonly directory: string;
  readonly controlPlane: ControlPlane;
  /** Makes `git` report this commit, which becomes the image's tag. The charts are by default this checkout's. */
  checkOut(commit: string, charts?: string): void;
  stub(program: string, script: string): void;
  /** Runs a block as a user would, except that watches time out. */
  type(block: string): Promise<CommandResult>;
  /** Runs each block, and expects the exit code 0. */
  succeeds(blocks: readonly string[]): Promise<void>;
  close(): Promise<void>;
}

export async function openUserClone(): Promise<UserClone> {
  const directory = mkdtempSync(join(tmpdir(), 'pve-cslb-install-'));
  const controlPlane = await startControlPlane();
  const tools = [directory, await ensureControlPlane(process.env), dirname(await helmPath())];
  const environment = {
    PATH: [...tools, process.env.PATH].join(':'),
    HOME: directory,
    KUBECONFIG: controlPlane.adminKubeconfig,
    KUBERC: 'off',
    GOGC: process.env.GOGC,
  };
  const clone: UserClone = {
    directory,
    controlPlane,
    checkOut(commit, charts = join(ROOT, 'helm')) {
      clone.stub('git', `echo ${commit}`);
      rmSync(join(directory, 'helm'), { force: true });
      symlinkSync(charts, join(directory, 'helm'));
    },
    stub(program, script) {
      writeFileSync(join(directory, program), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    },
    type(block) {
      const script = block.replaceAll('--watch', '--watch --request-timeout=2s');
      return runCommand('sh', ['-e', '-c', `cd '${directory}'\n${script}`], environment);
    },
    async succeeds(blocks) {
      expect(blocks).to.not.be.empty;
      for (const block of blocks) {
        const { code, stderr } = await clone.type(block);
        expect(code, `${block}\n${stderr}`).to.equal(0);
      }
    },
    async close() {
      await controlPlane.stop();
      rmSync(directory, { recursive: true });
    },
  };

  const { authority } = await createIdentity('lab', [], Date.now());
  writeFileSync(join(directory, 'pve-root-ca.pem'), authority.certificate);
  const [values = ''] = blocksOf(CONNECTION_PAGE, 'yaml values');
  writeFileSync(join(directory, 'lab.yaml'), values);
  symlinkSync(join(ROOT, 'crds'), join(directory, 'crds'));
  // The image tests cover the build.
  clone.stub('docker', 'echo "docker $*"');
  await controlPlane.api.create(kubernetesNode('arm64'));
  return clone;
}
