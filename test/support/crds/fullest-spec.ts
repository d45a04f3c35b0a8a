import type { StructuralSchema } from '../../../src/api/validation/structural-schema.ts';
import { isRecord } from '../../../src/lib/fields.ts';
import { maximalValue } from './fullest.ts';

/** The limit across all domains. */
const MAX_DOMAIN_NODES = 64;

/**
 * Returns a kind's largest valid spec. Validation rejects duplicate names, a node in two domains, and fields
 * of another rule type.
 */
export function maximalSpec(schema: StructuralSchema): unknown {
  const property = schema.properties?.spec;
  const spec = property && maximalValue(property);
  if (isRecord(spec) && 'bootedBefore' in spec) return { ...spec, onlyIf: 'BootedBefore' };
  if (!isRecord(spec) || !isRecord(spec.placement)) return spec;
  const { rules, domains } = spec.placement;
  if (!Array.isArray(rules) || !Array.isArray(domains)) return spec;
  const unique = (index: number, length: number) => `${index}`.padStart(length, 'x');
  return {
    ...spec,
    placement: {
      ...spec.placement,
      rules: rules.map(({ perTag: _tag, across: _across, maxSkew: _skew, ...rule }, index) => ({
        ...rule,
        type: 'Pin',
        name: unique(index, 40),
      })),
      domains: domains.map((_, index) => ({
        name: unique(index, 40),
        nodes: Array.from({ length: MAX_DOMAIN_NODES / domains.length }, (__, node) =>
          unique(index * MAX_DOMAIN_NODES + node, 63),
        ),
      })),
    },
  };
}
