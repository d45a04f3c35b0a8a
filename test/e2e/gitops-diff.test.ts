// @search: It tries every example with a program that takes minutes to build.

import { expect } from 'chai';
import { isRecord } from '../../src/lib/fields.ts';
import { ciValues } from '../support/chart/ci-values.ts';
import { renderChart } from '../support/chart/render-chart.ts';
import type { ControlPlane } from '../support/control-plane/control-plane.ts';
import { createTestNamespace, sharedControlPlane } from '../support/control-plane/shared-control-plane.ts';
import { installCrds } from '../support/crds/install-crds.ts';
import { DOCUMENTED_MANIFESTS } from '../support/documentation/documented-manifests.ts';
import { DOCUMENTED_VALUES } from '../support/documentation/documented-values.ts';
import {
  applyAs,
  argoCdDifferences,
  type DesiredObject,
  type Difference,
  skipWithoutArgoCdDiff,
} from '../support/third-party/argo-cd-diff.ts';
import { ARGO_CD, FLUX } from '../support/third-party/gitops-manager.ts';

interface Example {
  readonly place: string;
  objects(namespace: string): Promise<readonly DesiredObject[]>;
}

const CHARTS = ['pve-cslb-operator', 'pve-cslb-policies'];

const EXAMPLES: readonly Example[] = [
  ...DOCUMENTED_MANIFESTS.map(({ place, objects }) => ({ place, known: objects.filter(isDesired) }))
    .filter(({ known }) => known.some(isApplied))
    .map(({ place, known }) => ({
      place,
      objects: async (namespace: string) =>
        known.map((object) => ({ ...object, metadata: { ...object.metadata, namespace } })),
    })),
  ...DOCUMENTED_VALUES.map(({ place, chart, values }) => ({
    place: `${place}, values of ${chart}`,
    objects: (namespace: string) => renderChart({ chart, values, namespace }),
  })),
  ...CHARTS.flatMap((chart) =>
    ciValues(chart).map(({ name, path }) => ({
      place: `${chart}/ci/${name}`,
      objects: (namespace: string) => renderChart({ chart, files: [path], namespace }),
    })),
  ),
];

function isDesired(object: unknown): object is DesiredObject {
  return isRecord(object) && isRecord(object.metadata) && typeof object.metadata.name === 'string';
}

/**
 * Leaves out kinds that only other tools install, those that would change the API server for other tests, and
 * the hooks of helm, which are no part of a sync.
 */
function isApplied({ apiVersion, kind, metadata }: DesiredObject): boolean {
  const [group = ''] = apiVersion.split('/');
  const isKnown = !group.includes('.') || /(^|\.)(k8s\.io|pve-cslb\.io)$/.test(group);
  const isHook = metadata.annotations?.['helm.sh/hook'] !== undefined;
  return (
    isKnown && !isHook && !/^(Namespace|CustomResourceDefinition|ValidatingAdmissionPolicy.*)$/.test(kind)
  );
}

describe('Argo CD shows no difference after an apply of', function () {
  // Without the test runner, the first run builds the diff engine here.
  this.timeout('60m');
  let controlPlane: ControlPlane;
  let applied: readonly { readonly places: readonly string[]; readonly object: DesiredObject }[];
  let live: readonly unknown[];
  let differences: readonly Difference[];

  before(async function () {
    await skipWithoutArgoCdDiff(this);
    controlPlane = await sharedControlPlane();
    await installCrds(controlPlane);
    const prefix = await createTestNamespace('diff');
    const rendered = await Promise.all(
      EXAMPLES.map(async ({ place, objects }, index) =>
        (await objects(`${prefix}-${index}`)).filter(isApplied).map((object) => ({
          place,
          object,
          text: JSON.stringify(object).replaceAll(`${prefix}-${index}`, ''),
        })),
      ),
    );
    // Many examples have the same object but for its namespace, and one copy stands for all.
    applied = [...Map.groupBy(rendered.flat(), ({ text }) => text).values()].flatMap((copies) =>
      copies.slice(0, 1).map(({ object }) => ({ object, places: copies.map(({ place }) => place) })),
    );
    const objects = applied.map(({ object }) => object);
    const namespaces = new Set(objects.flatMap(({ metadata: { namespace } }) => namespace ?? []));
    await applyAs(
      controlPlane,
      'test',
      [...namespaces].map((name) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } })),
    );
    await applyAs(controlPlane, ARGO_CD.fieldManager, objects);
    live = await applyAs(controlPlane, FLUX.fieldManager, objects);
    differences = await argoCdDifferences(controlPlane, objects, live);
  });

  for (const { place } of EXAMPLES) {
    it(place, () => {
      expect(applied.some(({ places }) => places.includes(place))).to.equal(true);
      expect(differences.filter(({ index }) => applied[index]?.places.includes(place))).to.deep.equal([]);
    });
  }

  it('nothing that a user changed meanwhile', async () => {
    const index = applied.findIndex(({ object }) => object.kind === 'BalancePolicy');
    const object = applied[index]?.object;
    const found = live[index];
    if (object === undefined || !isRecord(found)) return expect.fail('There is no BalancePolicy.');
    const changed = { ...found, spec: { ...Object(found.spec), mode: 'Other' } };
    const modes = await argoCdDifferences(controlPlane, [object, object], [changed, found]);
    expect(modes.map((each) => `${each.index} ${each.mode}`)).to.have.members([
      '0 default',
      '0 ServerSideApply',
      '0 ServerSideDiff',
    ]);
  });
});
