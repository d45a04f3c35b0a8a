import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { MigrationEntry } from '../../../src/api/generated/balance-policy.ts';
import type { KubernetesObject } from '../../../src/kubernetes/client/kubernetes-object.ts';
import type { StoredPolicy } from '../../../src/resources/kinds.ts';

/** What a release offered and stored: one folder of test/fixtures/released. `npm run release:record` writes it. */
export interface Release {
  /** The commit. */
  readonly name: string;
  readonly folder: string;
  /** CustomResourceDefinitions, without descriptions. */
  readonly crds: readonly ReleasedCrd[];
  /** YAML by title. */
  readonly manifests: Readonly<Record<string, string>>;
  /** By chart and title. */
  readonly values: Readonly<Record<string, Readonly<Record<string, object>>>>;
  readonly commands: readonly CommandRecord[];
  /** `name{label="value"}`. Labels whose value names an object have none. */
  readonly metrics: readonly string[];
  readonly situations: Readonly<Record<string, Situation>>;
}

export interface ReleasedCrd {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly spec: {
    readonly names: { readonly kind: string; readonly plural: string };
    readonly versions: readonly [
      {
        readonly schema: { readonly openAPIV3Schema: ReleasedSchema };
        readonly additionalPrinterColumns: readonly { readonly name: string; readonly priority?: number }[];
      },
    ];
  };
}

export interface ReleasedSchema {
  readonly type: string;
  readonly properties?: Readonly<Record<string, ReleasedSchema>>;
  readonly items?: ReleasedSchema;
  readonly [keyword: string]: unknown;
}

export interface CommandRecord {
  /** `cslb plan --snapshot lab.json`. Words that are names of files mean those in `files/`. */
  readonly line: string;
  /** The scenario of the live cluster that it connects to. */
  readonly cluster?: string;
  readonly code: number;
  /** Text as text, JSON and YAML as what they say. Absent where only the exit code counts. */
  readonly output?: unknown;
}

/** Everything that was stored about a cluster at a moment, and the cluster. */
export interface Situation {
  readonly time: string;
  readonly cluster: ScenarioDocument;
  /** As the API server had them. */
  readonly objects?: readonly KubernetesObject[];
  /** The file in which `cslb balance` remembers its migrations. */
  readonly runs?: {
    readonly identity: string;
    readonly status: { readonly migrations: readonly MigrationEntry[] };
  };
}

/** Those that `kubectl cslb` finds. Nobody has asked anything of them yet. */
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

export function readReleases(): readonly Release[] {
  return readdirSync(RELEASES_FOLDER, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => readRelease(name));
}

function readRelease(name: string): Release {
  const folder = `${RELEASES_FOLDER}${name}/`;
  const text = (file: string) => readFileSync(`${folder}${file}`, 'utf8');
  const json = (file: string) => JSON.parse(text(`${file}.json`));
  return {
    name,
    folder,
    crds: json('crds'),
    manifests: json('manifests'),
    values: json('values'),
    commands: json('commands'),
    metrics: text('metrics.txt').trimEnd().split('\n'),
    situations: json('situations'),
  };
}
