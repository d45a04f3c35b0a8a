// @extended: It is slow.

import { globSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import {
  CONNECT_CLUSTER,
  fromClone,
  guide,
  INSTALL_PAGE,
  openUserClone,
  type UserClone,
} from '../support/chart/user-clone.ts';
import { blocksBelow } from '../support/documentation/documented-blocks.ts';

const ROOT = new URL('../../', import.meta.url);

function read(page: string): string {
  return readFileSync(new URL(page, ROOT), 'utf8');
}

describe(`the commands of ${INSTALL_PAGE} for a clone, on an empty cluster,`, () => {
  const install = fromClone('Through a registry');
  let clone: UserClone;

  before(async () => {
    clone = await openUserClone();
    // Each node of k3s is a directory, whose path only `sudo` knows.
    clone.stub(
      'ssh',
      'mkdir -p "$1" && NODE=$1 sh -c "$(echo "$2" | sed "s|/var/lib/rancher/k3s/agent|ROOT_ONLY|")"',
    );
    clone.stub('sudo', '"$1" "$2" "$(echo "$3" | sed "s|ROOT_ONLY|$NODE|")"');
    clone.checkOut('1234567');
    await clone.succeeds([install, ...CONNECT_CLUSTER]);
  });

  after(() => clone.close());

  async function deployed(field: string): Promise<string> {
    const args = ['get', 'deployments', '--all-namespaces', `--output=jsonpath={..${field}}`];
    return (await clone.controlPlane.kubectl(args)).stdout;
  }

  async function names(...kinds: readonly string[]): Promise<readonly string[]> {
    const args = ['get', kinds.join(','), '--all-namespaces', '--output=name'];
    return (await clone.controlPlane.kubectl(args)).stdout.trim().split('\n');
  }

  it('install', async () => {
    expect(await names('deployments', 'pve', 'bpol', 'secrets')).to.include.members([
      'deployment.apps/pve-cslb-operator',
      'pvecluster.pve-cslb.io/lab',
      'balancepolicy.pve-cslb.io/lab',
      'secret/lab-pve',
    ]);
  });

  it("copy an image for the nodes' architecture to each node of k3s, and run that image", async () => {
    const { code, stdout, stderr } = await clone.type(fromClone('Into k3s without a registry'));
    expect(code, stderr).to.equal(0);
    const image = await deployed('image');
    expect(stdout).to.include(
      `docker buildx build --platform linux/arm64 --build-arg REVISION=1234567 --tag ${image} --load .`,
    );
    expect(await deployed('imagePullPolicy')).to.equal('IfNotPresent');
    const copies = globSync('*/images/*.tar', { cwd: clone.directory });
    expect(copies.map((file) => readFileSync(join(clone.directory, file), 'utf8'))).to.deep.equal(
      Array.from({ length: 2 }, () => `docker save ${image}\n`),
    );
  });

  it("push an image for the nodes' architecture, and give its pod the registry's login", async () => {
    const login = 'REGISTRY_USER=me REGISTRY_TOKEN=secret\n';
    const { code, stdout, stderr } = await clone.type(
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
      const { stderr } = await clone.type(block);
      // There is no kubelet, so there are no pods.
      expect(stderr, block).to.match(/^(No resources found in pve-cslb-system namespace\.\n)*$/);
    }
  });

  it('upgrade, with the previous values @search', async () => {
    const before = await deployed('image');
    clone.checkOut('89abcde');
    await clone.succeeds([install, ...guide('Upgrade')]);
    expect(await deployed('image')).to.not.equal(before);
    await clone.succeeds(guide('Version skew and rollback'));
    const { stdout } = await clone.controlPlane.kubectl([
      ...['get', 'bpol/lab', '--namespace=pve-cslb-system'],
      '--output=jsonpath={.spec.mode}',
    ]);
    expect(stdout).to.equal('DryRun');
  });

  it('upgrade with notes that link to the changelog instead of repeating the set-up', async () => {
    const { stdout } = await clone.type(install);
    expect(stdout).to.include('/CHANGELOG.md#upgrade-steps').and.not.include('kubectl cslb init');
  });

  it('uninstall, and leave nothing', async () => {
    // Without a kubelet, no operator has run to create the Lease.
    await clone.controlPlane.kubectl(['create', '--filename=-'], JSON.stringify(LEASE));
    await clone.succeeds(guide('Uninstall'));
    const left = await names('deployments', 'secrets', 'leases', 'customresourcedefinitions');
    expect(left.filter((name) => /pve|lab/.test(name))).to.deep.equal([]);
  });

  it("and those that the release's notes print", async () => {
    const { stdout } = await clone.type(install);
    const [, notes = ''] = stdout.split('\nNOTES:\n');
    const commands = notes.replaceAll(/ \\\n */g, ' ').match(/^ +(kubectl|helm) .*$/gm) ?? [];
    expect(commands).to.have.length(3);
    // The chart's notes must not depend on a file that they do not show.
    rmSync(join(clone.directory, 'lab.yaml'));
    await clone.succeeds(commands);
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
