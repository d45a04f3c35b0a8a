import type { ChartLab } from '../chart/chart-lab.ts';

/** The policy `lab` on its way from `kubectl cslb init` into Git. */

export const SYSTEM = 'pve-cslb-system';

/** The fields that every commit has. */
export const PLAIN_SPEC = { clusterRef: { name: 'lab' }, mode: 'DryRun' };
/** The fields that only kubectl has set, and that a later commit removes. */
const FIELDS_BY_HAND = {
  tolerance: '15%',
  suspend: true,
  exclusions: { vmids: [101], names: ['vm102'] },
  migration: { containers: 'Restart' },
  windows: [{ schedule: '0 1 * * *', duration: '1h' }],
};
/** A field that `init` has set to this value. */
export const FIELD_OF_INIT = { strategy: 'Optimize' };

export function policyManifest(spec: object, name = 'lab') {
  const metadata = { name, namespace: SYSTEM };
  return { apiVersion: 'pve-cslb.io/v1alpha1', kind: 'BalancePolicy', metadata, spec };
}

/**
 * Creates the policy as an earlier `init` did, which owns its fields. Then applies `FIELDS_BY_HAND` with kubectl,
 * and returns the applied spec.
 */
export async function applyByHand({ kubectl }: ChartLab): Promise<object> {
  const ofInit = { ...PLAIN_SPEC, ...FIELD_OF_INIT };
  const create = ['create', '--save-config', '--field-manager=cslb', '--filename=-'];
  await kubectl(create, JSON.stringify(policyManifest(ofInit)));
  const spec = { ...ofInit, ...FIELDS_BY_HAND };
  await kubectl(['apply', '--filename=-'], JSON.stringify(policyManifest(spec)));
  return spec;
}

export async function storedSpec({ kubectl }: ChartLab): Promise<object> {
  return JSON.parse(await kubectl(['get', 'bpol/lab', `--namespace=${SYSTEM}`, '--output=jsonpath={.spec}']));
}

/** Returns the spec that a new policy with these fields would have. */
export async function withDefaults({ kubectl }: ChartLab, spec: object): Promise<object> {
  const create = ['create', '--dry-run=server', '--filename=-', '--output=jsonpath={.spec}'];
  return JSON.parse(await kubectl(create, JSON.stringify(policyManifest(spec, 'new'))));
}
