// @extended: It is slow.

import { globSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { ensureControlPlane } from '../../scripts/tools/control-plane.mjs';
import { createIdentity } from '../../simulator/access/certificates.ts';
import { helmPath } from '../support/chart/helm.ts';
import { type ControlPlane, startControlPlane } from '../support/control-plane/control-plane.ts';
import { kubernetesNode } from '../support/control-plane/kubernetes-node.ts';
import { blocksBelow } from '../support/documentation/documented-blocks.ts';
import { type CommandResult, runCommand } from '../support/processes/run-command.ts';

const ROOT = new URL('../../', import.meta.url);

function read(page: string): string {
  return readFileSync(new URL(page, ROOT), 'utf8');
}

const PAGE = 'docs/guides/install.md';
const CONNECTION_PAGE = 'docs/guides/proxmox.md';
const guide = (heading: string) => blocksBelow(PAGE, heading);

describe(`the commands of ${PAGE} for a clone, on an empty cluster,`, () => {
  // Later blocks use the variables of earlier ones.
  const fromClone = (...headings: readonly string[]) =>
    ['The operator from a clone', ...headings].flatMap(guide).join('');
  const install = fromClone('Through a registry');
  const directory = mkdtempSync(join(tmpdir(), 'pve-cslb-install-'));
  let controlPlane: ControlPlane;
  let path: string;

  before(async () => {
    controlPlane = await startControlPlane();
    const helm = dirname(await helmPath());
    path = `${directory}:${await ensureControlPlane(process.env)}:${helm}:${process.env.PATH}`;
    const { authority } = await createIdentity('lab', [], Date.now());
    writeFileSync(join(directory, 'pve-root-ca.pem'), authority.certificate);
    const [, values = ''] = /^```yaml values\n(.*?)^```$/ms.exec(read(CONNECTION_PAGE)) ?? [];
    writeFileSync(join(directory, 'lab.yaml'), values);
    for (const folder of ['helm', 'crds'])
      symlinkSync(fileURLToPath(new URL(folder, ROOT)), join(directory, folder));
    // Docker is a stub, because the image tests cover the build.
    stub('docker', 'echo "docker $*"');
    // Each node of k3s is a directory, whose path only `sudo` knows.
    stub(
      'ssh',
      'mkdir -p "$1" && NODE=$1 sh -c "$(echo "$2" | sed "s|/var/lib/rancher/k3s/agent|ROOT_ONLY|")"',
    );
    stub('sudo', '"$1" "$2" "$(echo "$3" | sed "s|ROOT_ONLY|$NODE|")"');
    await controlPlane.api.create(kubernetesNode('arm64'));
    checkOut('1234567');
  });

  after(async () => {
    await controlPlane.stop();
    rmSync(directory, { recursive: true });
  });

  /** Makes `git` report this commit, which becomes the image's tag. */
  function checkOut(commit: string): void {
    stub('git', `echo ${commit}`);
  }

  function stub(program: string, script: string): void {
    writeFileSync(join(directory, program), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }

  async function deployed(field: string): Promise<string> {
    const args = ['get', 'deployments', '--all-namespaces', `--output=jsonpath={..${field}}`];
    return (await controlPlane.kubectl(args)).stdout;
  }

  /** Runs a block as a user would in a clone, except that watches time out. */
  function type(block: string): Promise<CommandResult> {
    const script = block.replaceAll('--watch', '--watch --request-timeout=2s');
    const environment = {
      PATH: path,
      HOME: directory,
      KUBECONFIG: controlPlane.adminKubeconfig,
      KUBERC: 'off',
      GOGC: process.env.GOGC,
    };
    return runCommand('sh', ['-e', '-c', `cd '${directory}'\n${script}`], environment);
  }

  async function names(...kinds: readonly string[]): Promise<readonly string[]> {
    const args = ['get', kinds.join(','), '--all-namespaces', '--output=name'];
    return (await controlPlane.kubectl(args)).stdout.trim().split('\n');
  }

  const succeeds = async (blocks: readonly string[]) => {
    expect(blocks).to.not.be.empty;
    for (const block of blocks) {
      const { code, stderr } = await type(block);
      expect(code, `${block}\n${stderr}`).to.equal(0);
    }
  };

  it('install', async () => {
    await succeeds([install, ...blocksBelow(CONNECTION_PAGE, 'Connect a cluster with Helm')]);
    expect(await names('deployments', 'pve', 'bpol', 'secrets')).to.include.members([
      'deployment.apps/pve-cslb-operator',
      'pvecluster.pve-cslb.io/lab',
      'balancepolicy.pve-cslb.io/lab',
      'secret/lab-pve',
    ]);
  });

  it("copy an image for the nodes' architecture to each node of k3s, and run that image", async () => {
    const { code, stdout, stderr } = await type(fromClone('Into k3s without a registry'));
    expect(code, stderr).to.equal(0);
    const image = await deployed('image');
    expect(stdout).to.include(
      `docker buildx build --platform linux/arm64 --build-arg REVISION=1234567 --tag ${image} --load .`,
    );
    expect(await deployed('imagePullPolicy')).to.equal('IfNotPresent');
    const copies = globSync('*/images/*.tar', { cwd: directory });
    expect(copies.map((file) => readFileSync(join(directory, file), 'utf8'))).to.deep.equal(
      Array.from({ length: 2 }, () => `docker save ${image}\n`),
    );
  });

  it("push an image for the nodes' architecture, and give its pod the registry's login", async () => {
    const login = 'REGISTRY_USER=me REGISTRY_TOKEN=secret\n';
    const { code, stdout, stderr } = await type(
      login + fromClone('Through a registry', 'If the registry needs a login'),
    );
    expect(code, stderr).to.equal(0);
    expect(stdout).to.include(
      `--platform linux/arm64 --build-arg REVISION=1234567 --tag ${await deployed('image')} --push .`,
    );
    expect(await names('secrets')).to.include(`secret/${await deployed('imagePullSecrets[0].name')}`);
  });

  it('and those of docs/runbook.md are understood', async () => {
    const runbook = read('docs/runbook.md');
    const blocks = [...runbook.matchAll(/^## (.*)$/gm)].flatMap(({ 1: alert = '' }) =>
      blocksBelow('docs/runbook.md', alert),
    );
    expect(blocks.length).to.be.greaterThan(8);
    for (const block of blocks) {
      const { stderr } = await type(block);
      // There is no kubelet, so there are no pods.
      expect(stderr, block).to.match(/^(No resources found in pve-cslb-system namespace\.\n)*$/);
    }
  });

  it('upgrade, with the previous values', async () => {
    const before = await deployed('image');
    checkOut('89abcde');
    await succeeds([install, ...guide('Upgrade')]);
    expect(await deployed('image')).to.not.equal(before);
    await succeeds(guide('Version skew and rollback'));
    const { stdout } = await controlPlane.kubectl([
      ...['get', 'bpol/lab', '--namespace=pve-cslb-system'],
      '--output=jsonpath={.spec.mode}',
    ]);
    expect(stdout).to.equal('DryRun');
  });

  it('upgrade with notes that link to the changelog instead of repeating the set-up', async () => {
    const { stdout } = await type(install);
    expect(stdout).to.include('/CHANGELOG.md#upgrade-steps').and.not.include('kubectl cslb init');
  });

  it('uninstall, and leave nothing', async () => {
    // Without a kubelet, no operator has run to create the Lease.
    await controlPlane.kubectl(['create', '--filename=-'], JSON.stringify(LEASE));
    await succeeds(guide('Uninstall'));
    const left = await names('deployments', 'secrets', 'leases', 'customresourcedefinitions');
    expect(left.filter((name) => /pve|lab/.test(name))).to.deep.equal([]);
  });

  it("and those that the release's notes print", async () => {
    const { stdout } = await type(install);
    const [, notes = ''] = stdout.split('\nNOTES:\n');
    const commands = notes.replaceAll(/ \\\n */g, ' ').match(/^ +(kubectl|helm) .*$/gm) ?? [];
    expect(commands).to.have.length(3);
    // The chart's notes must not depend on a file that they do not show.
    rmSync(join(directory, 'lab.yaml'));
    await succeeds(commands);
    expect(await names('pve', 'bpol', 'secrets')).to.include.members([
      'pvecluster.pve-cslb.io/lab',
      'balancepolicy.pve-cslb.io/lab',
      'secret/lab-pve',
    ]);
  });
});

const LEASE = {
  apiVersion: 'coordination.k8s.io/v1',
  kind: 'Lease',
  metadata: { name: 'pve-cslb-operator', namespace: 'pve-cslb-system' },
};
