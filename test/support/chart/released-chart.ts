import { cp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Release } from '../released/release-folder.ts';
import { chartFolder } from './helm.ts';

/** Copies this checkout's operator chart into the directory, gives it a release's CRDs, and returns its folder. */
export async function chartWithCrds(directory: string, crds: Release['crds']): Promise<string> {
  const folder = join(directory, 'released');
  await cp(chartFolder('pve-cslb-operator'), folder, { recursive: true });
  for (const crd of crds)
    await writeFile(
      join(folder, 'files/crds', `pve-cslb.io_${crd.spec.names.plural}.yaml`),
      JSON.stringify(crd),
    );
  return folder;
}
