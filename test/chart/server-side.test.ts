// @extended: It is slow.

import { expect } from 'chai';
import { ciValues } from '../support/chart/ci-values.ts';
import { type RenderedObject, renderChart } from '../support/chart/render-chart.ts';
import { createTestNamespace, sharedControlPlane } from '../support/control-plane/shared-control-plane.ts';
import { installCrds } from '../support/crds/install-crds.ts';

/** Whether an object belongs to the Prometheus Operator, which is not installed. */
const isForeign = ({ apiVersion }: RenderedObject) => apiVersion.startsWith('monitoring.coreos.com/');

const taken = new Set<string>();

for (const chart of ['pve-cslb-operator', 'pve-cslb-policies']) {
  describe(`an API server takes what the chart ${chart} renders with`, () => {
    before(async () => installCrds(await sharedControlPlane()));

    for (const { name, path } of ciValues(chart)) {
      it(name, async () => {
        const { api } = await sharedControlPlane();
        const namespace = await createTestNamespace('render');
        const objects = await renderChart({ chart, files: [path], namespace });
        const known = objects.filter((object) => !isForeign(object));
        expect(known).to.not.be.empty;
        for (const object of known) {
          // Most values give the same CRDs, which are slow to check.
          if (taken.has(JSON.stringify(object))) continue;
          await ensureNamespace(object.metadata.namespace);
          await api.apply(object, { fieldManager: 'test', force: true, dryRun: true });
          taken.add(JSON.stringify(object));
        }
      });
    }
  });
}

const ensured = new Set<string>();

async function ensureNamespace(name: string | undefined): Promise<void> {
  if (name === undefined || ensured.has(name)) return;
  ensured.add(name);
  const { api } = await sharedControlPlane();
  await api.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } }, { fieldManager: 'test' });
}
