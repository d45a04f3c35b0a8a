import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import type { ApiObject } from '../control-plane/admin-api.ts';
import type { ControlPlane } from '../control-plane/control-plane.ts';
import { untilServed } from '../control-plane/until-served.ts';
import { CRD_FILES } from './crd-files.ts';

interface Crd extends ApiObject {
  readonly metadata: { readonly name: string };
}

const installed = new WeakMap<ControlPlane, Promise<void>>();

/** Installs the project's CRDs, at most once per control plane. */
export function installCrds(controlPlane: ControlPlane): Promise<void> {
  const begun = installed.get(controlPlane) ?? applyCrds(controlPlane);
  installed.set(controlPlane, begun);
  return begun;
}

/** Replaces the installed CRDs, by default with this checkout's. */
export async function applyCrds(
  controlPlane: ControlPlane,
  crds: readonly Crd[] = CRD_FILES.map(({ path }) => parse(readFileSync(path, 'utf8'))),
): Promise<void> {
  await Promise.all(crds.map((crd) => controlPlane.api.apply(crd, { fieldManager: 'test' })));
  const kinds = crds.map(({ metadata }) => metadata.name);
  await untilServed(controlPlane, kinds);
}
