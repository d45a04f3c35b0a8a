// @extended: It is slow.

import { expect } from 'chai';
import { ciValues } from '../support/chart/ci-values.ts';
import { chartFolder, runHelm } from '../support/chart/helm.ts';
import { manifestProblems } from '../support/chart/manifest-problems.ts';
import { helmTemplate } from '../support/chart/render-chart.ts';

describe('the check of rendered manifests', () => {
  const deployment = (container: string) => `
apiVersion: apps/v1
kind: Deployment
metadata: {name: x, namespace: new}
spec:
  selector: {matchLabels: {a: b}}
  template: {metadata: {labels: {a: b}}, spec: {containers: [{name: c, image: d${container}}]}}
`;

  it('accepts valid objects', async () => {
    expect(await manifestProblems(deployment(''))).to.deep.equal([]);
  });

  it('finds an unknown field, a wrong type, a key given twice, an unknown kind and an unquoted off', async () => {
    const problems = [
      await manifestProblems(deployment(', imagePolicy: Always')),
      await manifestProblems(deployment(', ports: [{containerPort: "http"}]')),
      await manifestProblems(deployment(', image: e')),
      await manifestProblems('apiVersion: apps/v1\nkind: Deploiment\nmetadata: {name: x}\n'),
      await manifestProblems(deployment(', workingDir: off')),
    ];
    expect(problems.map((found) => found.length)).to.deep.equal([1, 1, 1, 1, 1]);
    expect(problems[0]?.[0]).to.include('imagePolicy: field not declared in schema');
    expect(problems[1]?.[0]).to.include('expected numeric');
    expect(problems[2]?.[0]).to.include('keys must be unique');
    expect(problems[3]?.[0]).to.include('Deploiment');
    expect(problems[4]?.[0]).to.include('workingDir: expected string');
  });

  it('knows our own kinds and those of the Prometheus Operator', async () => {
    const cluster = (field: string) =>
      `apiVersion: pve-cslb.io/v1alpha1\nkind: PveCluster\nmetadata: {name: x, namespace: new}\nspec: {endpoints: ["https://pve1:8006"], credentialsSecretRef: {name: lab}${field}}\n`;
    expect(await manifestProblems(cluster(''))).to.deep.equal([]);
    expect(await manifestProblems(cluster(', endpoint: x'))).to.have.length(1);
    const rule =
      'apiVersion: monitoring.coreos.com/v1\nkind: PrometheusRule\nmetadata: {name: x}\nspec: {group: []}\n';
    expect(await manifestProblems(rule)).to.have.length(1);
  });
});

for (const chart of ['pve-cslb-operator', 'pve-cslb-policies']) {
  describe(`the chart ${chart} with the values of`, () => {
    for (const { name, path } of ciValues(chart)) {
      it(`ci/${name} renders what Kubernetes takes, and passes helm lint`, async () => {
        const { code, stdout, stderr } = await helmTemplate({ chart, files: [path] });
        expect(code, stderr).to.equal(0);
        expect(await manifestProblems(stdout)).to.deep.equal([]);

        const lint = await runHelm(['lint', '--strict', `--values=${path}`, chartFolder(chart)]);
        expect(lint.code, lint.stdout + lint.stderr).to.equal(0);
      });
    }
  });
}
