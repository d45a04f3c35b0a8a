import { join } from 'node:path';
import { createBuildah } from '../image/buildah.ts';
import { buildImage } from '../image/built-image.ts';
import { findProgram } from './requirements.ts';

export const OPERATOR_IMAGE = { registry: 'localhost', repository: 'pve-cslb-operator' } as const;
/** The same image twice, so that an upgrade replaces the pod. */
export const TAGS = { installed: 'before', upgraded: 'after' } as const;
/** An image that only waits. It is every pod's sandbox, and the workload. */
export const PAUSE_IMAGE = 'localhost/pause:1';

/**
 * Writes the archives that each node imports. It needs npm's registry, so it runs outside of the namespaces.
 */
export async function saveImages(directory: string): Promise<void> {
  const image = await buildImage();
  const { registry, repository } = OPERATOR_IMAGE;
  try {
    for (const tag of Object.values(TAGS))
      await image.save(join(directory, `${tag}.tar`), `${registry}/${repository}:${tag}`);
  } finally {
    await image.remove();
  }
  const buildah = createBuildah(join(directory, 'buildah'));
  const container = (await buildah(['from', 'scratch'])).trim();
  await buildah(['copy', container, findProgram('catatonit') ?? 'catatonit', '/pause']);
  await buildah(['config', '--user=65535', '--entrypoint=["/pause","-P"]', container]);
  await buildah(['commit', container, `docker-archive:${join(directory, 'pause.tar')}:${PAUSE_IMAGE}`]);
}
