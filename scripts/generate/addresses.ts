import { readFileSync } from 'node:fs';

/** The fields of `package.json` that say which version this is, and where it is published. */
export interface Project {
  readonly version: string;
  /** The repository's web address, such as `https://github.com/OWNER/NAME`. */
  readonly repository: string;
  readonly publishing: {
    /** The host of the container registry. */
    readonly registry: string;
    /** The OCI address of the published charts. It is null in a clone, whose charts are in `helm/`. */
    readonly charts: string | null;
  };
}

/** Where users find the parts of a release. */
export interface Addresses {
  /** The repository's owner, in lower case. */
  readonly owner: string;
  /** The repository's name, which `git clone` gives to the directory. */
  readonly name: string;
  /** The image's name within the registry. */
  readonly imageRepository: string;
  /** The image's name with its registry, and without a tag. */
  readonly image: string;
  /** The path in the registry that holds the charts, without `oci://`. */
  readonly charts: string;
}

/** One part of a repository's name, as the OCI distribution specification allows it. */
const OCI_NAME_PART = /^[a-z0-9]+(?:(?:\.|__?|-+)[a-z0-9]+)*$/;

export function readProject(root: URL): Project {
  return JSON.parse(readFileSync(new URL('package.json', root), 'utf8'));
}

/**
 * Derives every address from the repository's. Registries take only lower case, while GitHub allows capitals.
 *
 * @throws Error if no image can be named after the repository
 */
export function addressesOf({ repository, publishing: { registry } }: Project): Addresses {
  const [, owner, name] = /^https:\/\/[^/]+\/([^/]+)\/([^/]+)(?<!\.git)$/.exec(repository) ?? [];
  if (owner === undefined || name === undefined)
    throw new Error(`The repository ${repository} must be written as https://github.com/OWNER/NAME.`);
  const rejected = [owner, name].find((part) => !OCI_NAME_PART.test(part.toLowerCase()));
  if (rejected !== undefined) {
    throw new Error(
      `A registry takes no image that is named after "${rejected}": rename it to letters and digits, with hyphens only between them.`,
    );
  }
  const imageRepository = `${owner}/${name}`.toLowerCase();
  return {
    owner: owner.toLowerCase(),
    name,
    imageRepository,
    image: `${registry}/${imageRepository}`,
    charts: `${registry}/${owner.toLowerCase()}/charts`,
  };
}

/** Whether the version is a release candidate or the like, which users get only if they name it. */
export function isPrerelease({ version }: Project): boolean {
  return version.includes('-');
}

/** Returns the shell variables that the commands for installing a release use. */
export function installVariables(project: Project): string {
  const { image, charts } = addressesOf(project);
  return [
    `VERSION=${project.version}`,
    `REPOSITORY=${project.repository}`,
    'DOWNLOADS=$REPOSITORY/releases/download/v$VERSION',
    `IMAGE=${image}`,
    `CHARTS=oci://${charts}`,
  ].join('\n');
}
