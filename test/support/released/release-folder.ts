import { globSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { MigrationEntry } from '../../../src/api/generated/balance-policy.ts';
import type { StructuralSchema } from '../../../src/api/validation/structural-schema.ts';
import type { KubernetesObject } from '../../../src/kubernetes/client/kubernetes-object.ts';
import type { StoredPolicy } from '../../../src/resources/kinds.ts';

/** What a release has stored: one folder of test/fixtures/released. */
export interface Release {
  /** The commit. */
  readonly name: string;
  /** CustomResourceDefinitions that accept its objects: its own, or else those of `BASE_RELEASE`. */
  readonly crds: readonly ReleasedCrd[];
  readonly situations: Readonly<Record<string, Situation>>;
}

/** The last release, with its documented surface. `npm run release:record` writes it. */
export interface LastRelease extends Release {
  readonly folder: string;
  /** YAML by title. */
  readonly manifests: Readonly<Record<string, string>>;
  /** Chart values, by chart and title. */
  readonly values: Readonly<Record<string, Readonly<Record<string, object>>>>;
  readonly commands: readonly CommandRecord[];
  /** Series as `name{label="value"}`. Label values that name an object are omitted. */
  readonly metrics: readonly string[];
}

export interface ReleasedCrd {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly spec: {
    readonly names: { readonly kind: string; readonly plural: string };
    readonly versions: readonly [{ readonly schema: { readonly openAPIV3Schema: ReleasedSchema } }];
  };
}

export interface ReleasedSchema {
  readonly type: StructuralSchema['type'];
  readonly properties?: Readonly<Record<string, ReleasedSchema>>;
  readonly items?: ReleasedSchema;
  readonly [keyword: string]: unknown;
}

export interface CommandRecord {
  /** A command line such as `cslb plan --snapshot lab.json`. File names are relative to `files/`. */
  readonly line: string;
  /** The scenario of the live cluster that it connects to. */
  readonly cluster?: string;
  readonly code: number;
  /** The output as text, or as parsed JSON or YAML. It is absent if only the exit code matters. */
  readonly output?: unknown;
}

/** A cluster and all state stored about it at one point in time. */
export interface Situation {
  readonly time: string;
  readonly cluster: ScenarioDocument;
  /** The objects as the API server stored them. */
  readonly objects?: readonly KubernetesObject[];
  /** The file in which `cslb balance` remembers its migrations. */
  readonly runs?: {
    readonly identity: string;
    readonly status: { readonly migrations: readonly MigrationEntry[] };
  };
}

/** Returns the policies that `kubectl cslb` sees, without any user requests on them. */
export function policiesIn(situations: Release['situations']): readonly StoredPolicy[] {
  return Object.values(situations).flatMap(({ objects = [] }) =>
    objects
      .filter(isPolicy)
      .map(({ metadata: { annotations: _, ...metadata }, ...policy }) => ({ ...policy, metadata })),
  );
}

function isPolicy(object: KubernetesObject): object is StoredPolicy {
  return object.kind === 'BalancePolicy';
}

export const RELEASES_FOLDER = fileURLToPath(new URL('../../fixtures/released/', import.meta.url));

export const LAST_RELEASE = 'a3cf24a';
/** This release's folder has `stored/`, and its CRDs are used for the releases whose folders have none. */
export const BASE_RELEASE = '4f16b8b';

/** Returns each release that has a recorded situation. */
export function readReleases(): readonly Release[] {
  return releasesWith('situations.json').map(readRelease);
}

/** Returns the names of the releases whose folder has this file. */
export function releasesWith(file: string): readonly string[] {
  return globSync(`*/${file}`, { cwd: RELEASES_FOLDER })
    .map((path) => path.slice(0, path.indexOf('/')))
    .toSorted();
}

export function readRelease(name: string): Release {
  return {
    name,
    crds: readJson(releasesWith('crds.json').includes(name) ? name : BASE_RELEASE, 'crds'),
    situations: readJson(name, 'situations'),
  };
}

export function readLastRelease(): LastRelease {
  return {
    ...readRelease(LAST_RELEASE),
    folder: `${RELEASES_FOLDER}${LAST_RELEASE}/`,
    manifests: readJson(LAST_RELEASE, 'manifests'),
    values: readJson(LAST_RELEASE, 'values'),
    commands: readJson(LAST_RELEASE, 'commands'),
    metrics: readRecorded(LAST_RELEASE, 'metrics.txt').trimEnd().split('\n'),
  };
}

export function readRecorded(release: string, file: string): string {
  return readFileSync(`${RELEASES_FOLDER}${release}/${file}`, 'utf8');
}

function readJson(release: string, name: string) {
  return JSON.parse(readRecorded(release, `${name}.json`));
}

/** Returns the tag for a release's slow tests. `npm test` runs only those of the last release. */
export function releaseTag(name: string): string {
  return name === LAST_RELEASE ? '' : ' @extended';
}
