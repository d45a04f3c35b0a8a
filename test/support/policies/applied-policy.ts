import type { StoredPolicy } from '../../../src/resources/kinds.ts';
import { policySpec } from './policy-spec.ts';

export interface PolicyChange {
  readonly spec?: object;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly removedAnnotation?: string;
  readonly creationTimestamp?: string;
}

/** Returns the policy as `kubectl apply` would leave it in the namespace `lab`. */
export function appliedPolicy(
  name: string,
  known: StoredPolicy | undefined,
  change: PolicyChange,
  now: number,
) {
  const spec = { ...(known?.spec ?? policySpec()), ...(change.spec && policySpec(change.spec)) };
  const annotations = { ...known?.metadata.annotations, ...change.annotations };
  if (change.removedAnnotation !== undefined) delete annotations[change.removedAnnotation];
  const { generation = 0 } = known?.metadata ?? {};
  const creationTimestamp =
    change.creationTimestamp ??
    known?.metadata.creationTimestamp ??
    new Date(now).toISOString().replace('.000Z', 'Z');
  const metadata = {
    name,
    namespace: 'lab',
    annotations,
    creationTimestamp,
    ...(known && { uid: known.metadata.uid }),
    generation: change.spec || !known ? generation + 1 : generation,
  };
  return {
    apiVersion: 'pve-cslb.io/v1alpha1',
    kind: 'BalancePolicy',
    metadata,
    spec,
    ...(known?.status && { status: known.status }),
  };
}
