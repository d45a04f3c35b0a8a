import { API_VERSION } from '../../../src/api/resource.ts';
import { schemaGaps } from '../../../src/api/validation/schema-gaps.ts';
import type { StructuralSchema } from '../../../src/api/validation/structural-schema.ts';
import type { AdminApi } from '../control-plane/admin-api.ts';
import type { ControlPlane } from '../control-plane/control-plane.ts';
import { untilServed } from '../control-plane/until-served.ts';
import { waitFor } from '../processes/wait-for.ts';
import { CRD_FILES, type Crd } from './crd-files.ts';

interface OpenApiIndex {
  readonly paths: Readonly<Record<string, { readonly serverRelativeURL: string }>>;
}

interface OpenApiDocument {
  readonly components: { readonly schemas: Readonly<Record<string, StructuralSchema>> };
}

const CURRENT_CRDS: readonly Crd[] = CRD_FILES.map(({ definition }) => definition);

const installed = new WeakMap<ControlPlane, Promise<void>>();

/** Installs the project's CRDs, at most once per control plane. */
export function installCrds(controlPlane: ControlPlane): Promise<void> {
  const begun = installed.get(controlPlane) ?? serve(controlPlane, CURRENT_CRDS);
  installed.set(controlPlane, begun);
  return begun;
}

/** Replaces the installed CRDs, by default with this checkout's. */
export async function applyCrds(controlPlane: ControlPlane, crds = CURRENT_CRDS): Promise<void> {
  await serve(controlPlane, crds);
  await untilPublished(controlPlane, crds);
}

async function serve(controlPlane: ControlPlane, crds: readonly Crd[]): Promise<void> {
  await Promise.all(crds.map((crd) => controlPlane.api.apply(crd, { fieldManager: 'test' })));
  const kinds = crds.map(({ metadata }) => metadata.name);
  await untilServed(controlPlane, kinds);
}

/**
 * Waits until the OpenAPI index leads to these CRDs' schemas. The index lags a change by up to a second,
 * which is many minutes for an operator in virtual time.
 */
export async function untilPublished({ api }: ControlPlane, crds = CURRENT_CRDS): Promise<void> {
  const read = async () => {
    const published = await readPublishedSchemas(api);
    return crds
      .filter(({ spec }) => {
        const wanted = spec.versions[0].schema.openAPIV3Schema;
        return !published.some((schema) => haveSameFields(schema, wanted));
      })
      .map(({ metadata }) => metadata.name);
  };
  await waitFor('all CRDs are published', read, (unpublished) => unpublished.length === 0);
}

async function readPublishedSchemas(api: AdminApi): Promise<readonly StructuralSchema[]> {
  const { paths } = await api.call<OpenApiIndex>({ method: 'GET', path: '/openapi/v3' });
  const path = paths[`apis/${API_VERSION}`]?.serverRelativeURL;
  if (!path) return [];
  const { components } = await api.call<OpenApiDocument>({ method: 'GET', path });
  return Object.values(components.schemas);
}

function haveSameFields(one: StructuralSchema, other: StructuralSchema): boolean {
  return schemaGaps(one, other).length + schemaGaps(other, one).length === 0;
}
