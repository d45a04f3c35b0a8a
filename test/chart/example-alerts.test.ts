// @extended: It is slow.

import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { parseAllDocuments } from 'yaml';
import { renderChart } from '../support/chart/render-chart.ts';

/** Renders the operator's chart with the values of a HelmRelease or an Application, and returns its monitoring kinds. */
async function monitoringKinds(manifests: string): Promise<readonly string[]> {
  const values = parseAllDocuments(manifests)
    .map((document) => document.toJS().spec)
    .map((spec) => spec?.values ?? spec?.source?.helm?.valuesObject)
    .find(Boolean);
  const objects = await renderChart({ chart: 'pve-cslb-operator', values });
  return objects.filter(({ apiVersion }) => apiVersion.startsWith('monitoring.')).map(({ kind }) => kind);
}

for (const file of ['examples/flux/operator.yaml', 'examples/argocd/applications.yaml']) {
  describe(`the operator of ${file}`, () => {
    it('needs no Prometheus Operator, and has the alerts and their monitor once one line is uncommented', async () => {
      const text = readFileSync(new URL(`../../${file}`, import.meta.url), 'utf8');

      expect(await monitoringKinds(text)).to.deep.equal([]);
      expect(await monitoringKinds(text.replace('# metrics:', 'metrics:'))).to.have.members([
        'ServiceMonitor',
        'PrometheusRule',
      ]);
    });
  });
}
