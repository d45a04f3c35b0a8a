// @extended: It is slow.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { chartFolder } from '../support/chart/helm.ts';
import type { ControlPlane } from '../support/control-plane/control-plane.ts';
import { createTestNamespace, sharedControlPlane } from '../support/control-plane/shared-control-plane.ts';

describe('the control plane of the end-to-end tests', () => {
  let controlPlane: ControlPlane;

  before(async () => {
    controlPlane = await sharedControlPlane();
  });

  it('is a Kubernetes API server of a version that the chart accepts', async () => {
    const { stdout } = await controlPlane.kubectl(['version', '--output', 'json']);
    const chart = readFileSync(join(chartFolder('pve-cslb-operator'), 'Chart.yaml'), 'utf8');
    const [, oldest] = /^kubeVersion: '>= 1\.(\d+)/m.exec(chart) ?? [];
    expect(Number(JSON.parse(stdout).serverVersion.minor)).to.be.at.least(Number(oldest));
  });

  it('gives each test file a namespace of its own', async () => {
    const [one, other] = [await createTestNamespace('smoke'), await createTestNamespace('smoke')];
    const { stdout } = await controlPlane.kubectl(['get', 'namespaces', '--output', 'name']);
    expect(one).to.not.equal(other);
    expect(stdout.split('\n')).to.include.members([`namespace/${one}`, `namespace/${other}`]);
  });

  it("acts as a ServiceAccount with only that account's permissions", async () => {
    const namespace = await createTestNamespace('account');
    await controlPlane.kubectl(['create', 'serviceaccount', 'reader', '--namespace', namespace]);
    const kubeconfig = await controlPlane.kubeconfigFor({ serviceAccount: { namespace, name: 'reader' } });

    const username = ['auth', 'whoami', '--output', 'jsonpath={.status.userInfo.username}'];
    const account = await controlPlane.kubectl(['--kubeconfig', kubeconfig, ...username]);
    const refused = await controlPlane.kubectl(['--kubeconfig', kubeconfig, 'get', 'secrets']);

    expect(account.stdout).to.equal(`system:serviceaccount:${namespace}:reader`);
    expect(refused.stderr).to.include('Forbidden');
    expect(refused.code).to.equal(1);
  });
});
