import { addressesOf, isPrerelease, type Project } from '../../generate/addresses.ts';
import { LINKED_REPOSITORY, type Stamp, type Stamps } from '../../generate/stamped-files.ts';

/**
 * What a published chart or package says differently from a clone. Its users have neither `helm/` nor `docs/`, and
 * its links lead to the tag, so that they describe the installed version.
 */
export function releaseStamps(project: Project): Stamps {
  const { version, repository } = project;
  const { imageRepository, charts } = addressesOf(project);
  const tag: Stamp = [/(?<=\/(?:blob|raw|tree)\/)main(?=\/)/g, `v${version}`];
  const policiesChart: Stamp = [
    /\.\/helm\/pve-cslb-policies/g,
    `oci://${charts}/pve-cslb-policies --version ${version}`,
  ];
  const relativeLinks: Stamp = [/(?<=\]\()\.\.\/\.\.\//g, filesOf(project)];
  const chart: readonly Stamp[] = [
    tag,
    [/(?<=artifacthub\.io\/prerelease: ')\w+/g, `${isPrerelease(project)}`],
  ];
  return {
    'helm/pve-cslb-operator/Chart.yaml': chart,
    'helm/pve-cslb-operator/README.md': [
      [/(?<=^\| `image\.registry` \| string \| `")[^"]*/gm, project.publishing.registry],
      [/(?<=^\| `image\.repository` \| string \| `")[^"]*/gm, imageRepository],
      [LINKED_REPOSITORY, repository],
      tag,
      relativeLinks,
    ],
    'helm/pve-cslb-operator/templates/NOTES.txt': [tag, policiesChart],
    'helm/pve-cslb-operator/values.yaml': [tag],
    'helm/pve-cslb-policies/Chart.yaml': chart,
    'helm/pve-cslb-policies/README.md': [policiesChart, relativeLinks],
    'packaging/debian/cslb.service': [tag],
  };
}

/** Returns the address below which the repository's files are shown as of this version. */
export function filesOf({ repository, version }: Project): string {
  return `${repository}/blob/v${version}/`;
}
