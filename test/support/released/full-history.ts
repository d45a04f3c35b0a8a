import type { StructuralSchema } from '../../../src/api/validation/structural-schema.ts';
import { isRecord } from '../../../src/lib/fields.ts';
import { maximalValue, withinSums } from '../crds/fullest.ts';
import type { Release, Situation } from './release-folder.ts';

/** Returns the situation with the policy's history filled to the release's limit. */
export function withFullHistory(situation: Situation, crds: Release['crds']): Situation {
  const crd = crds.find(({ spec }) => spec.names.kind === 'BalancePolicy');
  const { spec, status } = crd?.spec.versions[0].schema.openAPIV3Schema.properties ?? {};
  const historyLimit = spec?.properties?.historyLimit?.maximum;
  const schema = status?.properties?.history as StructuralSchema;
  const entries = withinSums(schema, maximalValue(schema));
  if (!Array.isArray(entries)) throw new Error('the release kept no history');
  const objects = (situation.objects ?? []).map((object) => {
    if (object.kind !== 'BalancePolicy' || !('spec' in object) || !('status' in object)) return object;
    if (!isRecord(object.spec) || !isRecord(object.status)) return object;
    const { history = [] } = object.status;
    const recorded: readonly unknown[] = Array.isArray(history) ? history : [];
    return {
      ...object,
      spec: { ...object.spec, historyLimit },
      status: { ...object.status, history: [...recorded, ...entries.slice(recorded.length)] },
    };
  });
  return { ...situation, objects };
}
