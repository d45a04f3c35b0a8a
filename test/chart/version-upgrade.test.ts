// @extended: It is slow.

import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { V1Deployment } from '@kubernetes/client-node';
import { expect } from 'chai';
import { VERSION } from '../../src/api/version.ts';
import {
  CONNECT_CLUSTER,
  fromClone,
  guide,
  openUserClone,
  type UserClone,
} from '../support/chart/user-clone.ts';
import { blocksBelow } from '../support/documentation/documented-blocks.ts';
import { createPod } from '../support/pods/pod-objects.ts';
import { RELEASES_FOLDER } from '../support/released/release-folder.ts';

const SYSTEM = 'pve-cslb-system';
const OPERATOR = 'pve-cslb-operator';
const OLD_COMMIT = '440469a';

/** Returns the commands for a published version. The clone's charts stand in for those of the registry. */
function fromRelease(version: string, ...headings: readonly string[]): string {
  const blocks = headings.flatMap((heading) => blocksBelow('docs/development/releasing.md', heading));
  return [`VERSION=${version} CHARTS=./helm\n`, ...blocks].join('');
}

describe("an upgrade from the charts of 0.1.0, by the manual's commands,", () => {
  let clone: UserClone;
  let oldCharts: string;
  let storedPolicy: string;
  let podCount = 0;

  before(async () => {
    clone = await openUserClone();
    oldCharts = join(clone.directory, 'old-charts');
    mkdirSync(oldCharts);
    for (const chart of [OPERATOR, 'pve-cslb-policies']) {
      const archive = `${RELEASES_FOLDER}${OLD_COMMIT}/charts/${chart}-0.1.0.tgz`;
      execFileSync('tar', ['-xzf', archive, '-C', oldCharts]);
    }
    clone.checkOut(OLD_COMMIT, oldCharts);
    const install = `${fromRelease('0.1.0', 'The operator from a release').trimEnd()} --set logLevel=debug`;
    await clone.succeeds([install, ...CONNECT_CLUSTER]);
    storedPolicy = await readPolicy();
  });

  after(() => clone.close());

  async function readPolicy(): Promise<string> {
    const args = ['get', 'bpol/lab', `--namespace=${SYSTEM}`, '--output=jsonpath={.metadata.uid} {.spec}'];
    const { code, stdout, stderr } = await clone.controlPlane.kubectl(args);
    expect(code, stderr).to.equal(0);
    return stdout;
  }

  /** Creates the Deployment's next pod, as its controller would, and returns the pod's container. */
  async function nextContainer() {
    const { controlPlane } = clone;
    const { spec } = await controlPlane.api.read<V1Deployment>('apps/v1', 'Deployment', SYSTEM, OPERATOR);
    podCount += 1;
    const pod = await createPod(controlPlane, SYSTEM, `operator-${podCount}`, spec?.template ?? {});
    return pod.spec?.containers[0] ?? expect.fail('The pod has no container.');
  }

  async function installedCharts(): Promise<readonly string[]> {
    const { stdout } = await clone.type(`helm list --namespace ${SYSTEM} --output json`);
    return JSON.parse(stdout).map(({ chart }: { readonly chart: string }) => chart);
  }

  it("gives the pod this version's image, and keeps the values and the policy", async () => {
    const oldContainer = await nextContainer();
    expect(oldContainer.image).to.match(/\/pve-cslb-operator:0\.1\.0$/);

    clone.checkOut('89abcde');
    await clone.succeeds([fromRelease(VERSION, 'The operator from a release', 'Upgrade')]);
    const container = await nextContainer();
    expect(container.image).to.not.equal(oldContainer.image);
    expect(container.image?.split(':').at(-1)).to.equal(VERSION);
    expect(container.args).to.include('--log-level=debug');
    expect(await installedCharts()).to.have.members([
      `${OPERATOR}-${VERSION}`,
      `pve-cslb-policies-${VERSION}`,
    ]);
    expect(await readPolicy()).to.equal(storedPolicy);
  });

  it('can be rolled back to the old image, with the same policy', async () => {
    await clone.succeeds(guide('Version skew and rollback'));
    expect((await nextContainer()).image).to.match(/:0\.1\.0$/);
    expect(await readPolicy()).to.equal(storedPolicy);
  });

  it('gives the pod the newly built image if the operator was installed from a clone', async () => {
    const install = fromClone('Through a registry');
    clone.checkOut(OLD_COMMIT, oldCharts);
    await clone.succeeds([install]);
    expect((await nextContainer()).image).to.equal(`registry.example/${OPERATOR}:${OLD_COMMIT}`);

    clone.checkOut('89abcde');
    await clone.succeeds([install, ...guide('Upgrade')]);
    const container = await nextContainer();
    expect(container.image).to.equal(`registry.example/${OPERATOR}:89abcde`);
    expect(container.args).to.include('--log-level=debug');
    expect(await readPolicy()).to.equal(storedPolicy);
  });
});
