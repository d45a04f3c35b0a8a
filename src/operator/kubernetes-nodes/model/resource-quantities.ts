import { fieldsOf, textOf } from '../../../lib/fields.ts';

/** The resources by which the scheduler decides whether a pod fits on a node. */
export const RESOURCE_NAMES = ['cpu', 'memory', 'pods'] as const;

/** Amounts in cores, bytes and pods. */
export type Resources = Readonly<Record<(typeof RESOURCE_NAMES)[number], number>>;

const FACTORS = new Map<string, number>([
  ...['n', 'u', 'm', '', 'k', 'M', 'G', 'T', 'P', 'E'].map((unit, at) => [unit, 1e3 ** (at - 3)] as const),
  ...['Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei'].map((unit, at) => [unit, 1_024 ** (at + 1)] as const),
]);

/** Parses a Kubernetes resource list such as `{cpu: 20m, memory: 128Mi}`. */
export function parseResources(list: unknown): Partial<Resources> {
  const fields = fieldsOf(list);
  return Object.fromEntries(
    RESOURCE_NAMES.flatMap((name) => {
      const [, digits, unit = ''] =
        /^([\d.]+(?:e[+-]?\d+)?)([a-z]*)$/i.exec(textOf(fields[name]) ?? '') ?? [];
      const amount = Number(digits) * (FACTORS.get(unit) ?? Number.NaN);
      return Number.isNaN(amount) ? [] : [[name, amount]];
    }),
  );
}
