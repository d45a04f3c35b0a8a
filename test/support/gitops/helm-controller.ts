import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { parseAllDocuments } from 'yaml';
import type { ChartLab } from '../chart/chart-lab.ts';
import { chartFolder } from '../chart/helm.ts';
import { SYSTEM } from './first-policy.ts';

/** Stands in for Flux's helm-controller 1.6: real Helm, with the flags that follow from a HelmRelease's fields. */

interface Action {
  readonly disableTakeOwnership?: boolean;
}

const SERVER_SIDE = { enabled: 'true', disabled: 'false', auto: 'auto' };

interface Upgrade extends Action {
  readonly serverSideApply?: keyof typeof SERVER_SIDE;
  readonly strategy?: { readonly name: string };
  readonly remediation?: { readonly remediateLastFailure?: boolean };
  readonly cleanupOnFail?: boolean;
}

/** The fields of a HelmRelease's spec that decide how its objects are applied. */
export interface ReleaseSpec {
  readonly install?: Action & { readonly serverSideApply?: boolean };
  readonly upgrade?: Upgrade;
  readonly rollback?: Pick<Upgrade, 'serverSideApply' | 'cleanupOnFail'>;
  readonly driftDetection?: { readonly mode: string };
}

const RELEASE = ['lab', `--namespace=${SYSTEM}`];
/** Flux writes under one name for Helm's actions and for its own corrections. */
const FIELD_MANAGER = '--field-manager=helm';

/** Returns the spec of the policies' HelmRelease in `examples/flux`. */
export function exampleRelease(): ReleaseSpec {
  const text = readFileSync(new URL('../../../examples/flux/policies.yaml', import.meta.url), 'utf8');
  const objects = parseAllDocuments(text).map((document) => document.toJS());
  return objects.find(({ kind }) => kind === 'HelmRelease')?.spec ?? expect.fail('There is no HelmRelease.');
}

export async function installRelease(lab: ChartLab, { install = {} }: ReleaseSpec, values: object) {
  const flags = flagsOf(install, install.serverSideApply ?? true);
  await lab.helm(['install', ...RELEASE, chartFolder('pve-cslb-policies'), ...flags], values);
}

/** Throws Helm's error if the upgrade fails, after the rollback that the HelmRelease asks for. */
export async function upgradeRelease(
  lab: ChartLab,
  { upgrade = {}, rollback = {} }: ReleaseSpec,
  values: object,
) {
  const { applyMethod } = JSON.parse(await lab.helm(['get', 'metadata', ...RELEASE, '--output=json']));
  const modes = { enabled: true, disabled: false, auto: applyMethod === 'ssa' };
  const flags = flagsOf(upgrade, modes[upgrade.serverSideApply ?? 'auto']);
  const cleanup = `--cleanup-on-fail=${upgrade.cleanupOnFail ?? false}`;
  try {
    await lab.helm(['upgrade', ...RELEASE, chartFolder('pve-cslb-policies'), ...flags, cleanup], values);
  } catch (error) {
    const { status } = JSON.parse(await lab.helm(['get', 'metadata', ...RELEASE, '--output=json']));
    const remediates =
      upgrade.strategy?.name !== 'RetryOnFailure' && upgrade.remediation?.remediateLastFailure;
    const rollbackFlags = [
      `--server-side=${SERVER_SIDE[rollback.serverSideApply ?? 'auto']}`,
      `--cleanup-on-fail=${rollback.cleanupOnFail ?? false}`,
    ];
    // Flux only records a failed rollback, and goes on with the next commit.
    if (status === 'failed' && remediates)
      await lab.helm(['rollback', ...RELEASE, ...rollbackFlags]).catch(() => undefined);
    throw error;
  }
}

function flagsOf({ disableTakeOwnership = false }: Action, isServerSide: boolean): readonly string[] {
  return [
    `--take-ownership=${!disableTakeOwnership}`,
    `--server-side=${isServerSide}`,
    `--force-conflicts=${isServerSide}`,
  ];
}

/** Like Flux at each interval, creates missing objects, and patches each spec to the result of a dry-run apply. */
export async function correctDrift(lab: ChartLab, { driftDetection }: ReleaseSpec): Promise<void> {
  if (driftDetection?.mode !== 'enabled') return;
  const annotations = { 'meta.helm.sh/release-name': 'lab', 'meta.helm.sh/release-namespace': SYSTEM };
  for (const document of parseAllDocuments(await lab.helm(['get', 'manifest', ...RELEASE]))) {
    const object = document.toJS();
    const manifest = JSON.stringify({ ...object, metadata: { ...object.metadata, annotations } });
    const kubectl = (...args: readonly string[]) => lab.kubectl([...args, '--filename=-'], manifest);
    if ((await kubectl('get', '--ignore-not-found')) === '') {
      await kubectl('create', FIELD_MANAGER);
      continue;
    }
    const dryRun = ['--server-side', '--force-conflicts', '--dry-run=server', FIELD_MANAGER];
    const { spec } = JSON.parse(await kubectl('apply', ...dryRun, '--output=json'));
    const patch = JSON.stringify([{ op: 'replace', path: '/spec', value: spec }]);
    await kubectl('patch', '--type=json', `--patch=${patch}`, FIELD_MANAGER);
  }
}
