import { readFileSync } from 'node:fs';
import { addressesOf, installVariables, type Project } from './addresses.ts';
import type { GeneratedFile } from './generated-file.ts';

/** A generated value in a handwritten file. The pattern matches the value alone, wherever it stands. */
export type Stamp = readonly [place: RegExp, value: string];

/** The stamps of each file, by its path. */
export type Stamps = Readonly<Record<string, readonly Stamp[]>>;

const REPOSITORY = /https:\/\/[^/\s]+\/[\w.-]+\/[\w.-]+/g;
/** The repository's address in a link to one of its files. */
export const LINKED_REPOSITORY = new RegExp(`${REPOSITORY.source}(?=/blob/)`, 'g');

/** Every place that repeats the version or the repository of `package.json`. */
export function projectStamps(project: Project): Stamps {
  const { version, repository } = project;
  const { owner, image, imageRepository } = addressesOf(project);
  const chart: readonly Stamp[] = [
    [/(?<=^(?:version|appVersion): ).*/gm, version],
    [REPOSITORY, repository],
  ];
  return {
    Dockerfile: [
      [/(?<=^ARG VERSION=).*/gm, version],
      [/(?<=^ARG SOURCE=).*/gm, repository],
    ],
    'docs/development/releasing.md': [[/^VERSION=[^`]*(?=\n```)/gm, installVariables(project)]],
    // An annotation tells catalogues of charts which image the chart uses.
    'helm/pve-cslb-operator/Chart.yaml': [...chart, [/(?<=^ {6}image: ).*/gm, `${image}:${version}`]],
    'helm/pve-cslb-operator/values.yaml': [
      [/(?<=^ {2}registry: ).*/gm, project.publishing.registry],
      [/(?<=^ {2}repository: ).*/gm, imageRepository],
      [LINKED_REPOSITORY, repository],
    ],
    'helm/pve-cslb-policies/Chart.yaml': chart,
    'packaging/debian/control': [
      [REPOSITORY, repository],
      [/(?<=<)[^@<]+(?=@users\.noreply\.)/g, owner],
    ],
    'packaging/debian/cslb.service': [[LINKED_REPOSITORY, repository]],
  };
}

/**
 * Returns the files with their stamps replaced.
 *
 * @throws Error if a file has no place for one of its stamps
 */
export function stampedFiles(root: URL, stamps: Stamps): readonly GeneratedFile[] {
  return Object.entries(stamps).map(([path, ofFile]) => ({
    path,
    text: ofFile.reduce(
      (text, [place, value]) => {
        if (text.search(place) === -1) throw new Error(`${path} has nothing that matches ${place.source}.`);
        return text.replaceAll(place, () => value);
      },
      readFileSync(new URL(path, root), 'utf8'),
    ),
  }));
}
