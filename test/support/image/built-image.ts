import { mkdtemp, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { createReaper } from '../processes/reaper.ts';
import { createBuildah } from './buildah.ts';
import type { UnpackedImage } from './container.ts';
import { npmAccess } from './machine-npm.ts';
import { buildStandInImages, type StandInImages } from './stand-in-images.ts';

/** The image of this checkout. */
export interface BuiltImage extends UnpackedImage {
  /** buildah's full description of the image, including its configuration and history. */
  readonly description: string;
  /** A build secret that must not appear in the image. */
  readonly secret: string;
  readonly standIns: StandInImages;
  /**
   * Runs a command in the image as the image's user, and returns its stdout. buildah adds `/run` to the
   * files.
   */
  run(command: readonly string[]): Promise<string>;
  /** Writes the image to an archive that containerd can import under this name. */
  save(file: string, name: string): Promise<void>;
  /**
   * Pushes the image to a registry, and returns its digest.
   *
   * @param authorities The directory with the registry's CA.
   */
  push(name: string, authorities: string): Promise<string>;
  remove(): Promise<void>;
}

const CONTEXT = fileURLToPath(new URL('../../../', import.meta.url));

/** The build arguments that a release passes. The version comes from the Dockerfile. */
export const BUILD_ARGUMENTS = { REVISION: '0123456789abcdef', CREATED: '2026-01-02T03:04:05Z' } as const;

/** Sets up buildah's storage with the stand-ins for the base images. It is removed when this process exits. */
async function prepareBuilder() {
  const directory = await mkdtemp(join(tmpdir(), 'pve-cslb-image-'));
  createReaper(directory);
  const buildah = createBuildah(directory);
  const standIns = await buildStandInImages(buildah, join(directory, 'roots'));
  return { directory, buildah, standIns, npm: await npmAccess(directory) };
}

let builder: ReturnType<typeof prepareBuilder> | undefined;
let builds = 0;

/** Builds the image. This takes a minute or two, mostly for npm. */
export async function buildImage(context = CONTEXT, given: object = BUILD_ARGUMENTS): Promise<BuiltImage> {
  builder ??= prepareBuilder();
  builds += 1;
  const tag = `localhost/pve-cslb-operator:test-${builds}`;
  const { directory, buildah, standIns, npm } = await builder;
  const buildArguments = Object.entries({
    BUILD_IMAGE: standIns.build,
    BASE_IMAGE: standIns.base,
    ...given,
  }).map(([name, value]) => `--build-arg=${name}=${value}`);
  const volumes = npm.volumes.map(({ source, target }) => `--volume=${source}:${target}`);
  await buildah([
    'build',
    '--pull-never',
    `--secret=id=npmrc,src=${npm.npmrc}`,
    ...volumes,
    ...buildArguments,
    `--tag=${tag}`,
    context,
  ]);
  const description = await buildah(['inspect', '--type', 'image', tag]);
  const container = (await buildah(['from', '--pull-never', tag])).trim();
  const root = (await buildah(['mount', container])).trim();
  return {
    root,
    config: JSON.parse(description).OCIv1.config,
    description,
    secret: npm.secret,
    standIns,
    run: (command) => buildah(['run', container, '--', ...command]),
    async save(file, name) {
      await buildah(['push', tag, `docker-archive:${file}:${name}`]);
    },
    async push(name, authorities) {
      const digestFile = join(directory, 'digest');
      await buildah([
        'push',
        `--cert-dir=${authorities}`,
        `--digestfile=${digestFile}`,
        tag,
        `docker://${name}`,
      ]);
      return readFile(digestFile, 'utf8');
    },
    async remove() {
      await buildah(['rmi', '--force', tag]);
    },
  };
}
