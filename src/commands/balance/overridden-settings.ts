import type { BalancePolicySpec } from '../../api/generated/balance-policy.ts';
import { fieldsOf } from '../../lib/fields.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import { DEFAULT_WEIGHTS } from '../../policy/settings.ts';
import type { CommandIo } from '../command.ts';
import type { SettingSources } from '../files/advice-terms.ts';
import { nameOf } from '../files/manifest-file.ts';
import type { PolicyFile } from '../files/policy-file.ts';
import { printable } from '../terminal/table.ts';
import type { BalanceValues } from './balance-options.ts';

/** Finds the values of a policy that the configuration file overrides. Its user may edit the policy in vain otherwise. */

interface Override {
  /** The options that set the field. */
  readonly options: readonly (keyof BalanceValues)[];
  /** The field's path in the spec. */
  readonly field: string;
  /** Returns the field's value in a form that is the same for values that mean the same. */
  format(spec: BalancePolicySpec): string;
}

/** `dry_run` is not among them, because every dry run says what has asked for it. */
const OVERRIDES: readonly Override[] = [
  { options: ['strategy'], field: 'strategy', format: ({ strategy }) => strategy },
  {
    options: ['tolerance'],
    field: 'tolerance',
    format: ({ tolerance }) => `${Number.parseFloat(tolerance)}%`,
  },
  {
    options: ['max-migrations'],
    field: 'maxMigrations',
    format: ({ maxMigrations }) => String(maxMigrations),
  },
  { options: ['percent-cpu', 'percent-mem'], field: 'weights', format: formatWeights },
  { options: ['containers'], field: 'migration.containers', format: ({ migration }) => migration.containers },
  {
    options: ['proxlb-tags'],
    field: 'placement.proxlbTags',
    format: ({ placement }) => String(placement.proxlbTags === true),
  },
];

type Places = Pick<SettingSources, 'file' | 'environment' | 'flags'>;

/**
 * Warns of each value that the configuration file overrides, unless a variable or a flag overrides that file in turn.
 * @param effective The policy with the options applied.
 */
export function warnOfOverrides(
  policy: PolicyFile | undefined,
  effective: BalancePolicySpec,
  { configFile, ...places }: Places & { readonly configFile: string | undefined },
  { stderr }: Pick<CommandIo, 'stderr'>,
): void {
  if (policy === undefined || configFile === undefined) return;
  const overridden = [
    ...overriddenValues(policy, effective, places),
    ...cancelledExclusions(policy.object.spec, effective, places),
  ];
  for (const { given, stated } of overridden) {
    const message = `${given} in ${nameOf(configFile)} overrides ${stated} in ${nameOf(policy.file)}: remove one of the two.`;
    stderr.write(`cslb: warning: ${printable(message)}\n`);
  }
}

function overriddenValues(
  policy: PolicyFile,
  effective: BalancePolicySpec,
  { file = {}, environment = {}, flags = {} }: Places,
) {
  const { spec } = policy.object;
  return OVERRIDES.flatMap(({ options, field, format }) => {
    const isSetIn = (source: BalanceValues) => options.some((name) => source[name] !== undefined);
    const isStated =
      field.split('.').reduce((parent, key) => fieldsOf(parent)[key], policy.statedSpec) !== undefined;
    if (
      !isStated ||
      !isSetIn(file) ||
      [environment, flags].some(isSetIn) ||
      format(spec) === format(effective)
    )
      return [];
    const given = options.map((name) => file[name] !== undefined && `\`${keyOf(name)}: ${file[name]}\``);
    return { given: present(given).join(' with '), stated: `\`${field}: ${format(spec)}\`` };
  });
}

function cancelledExclusions(stated: BalancePolicySpec, effective: BalancePolicySpec, { file = {} }: Places) {
  const lowered = (entries: readonly (string | number)[] = []) =>
    entries.map((entry) => String(entry).toLowerCase());
  return (['node', 'vmid', 'type'] as const).flatMap((kind) => {
    const included = lowered(file[`include-${kind}`]);
    const left = lowered(effective.exclusions[`${kind}s`]);
    const cancelled = lowered(stated.exclusions[`${kind}s`]).filter(
      (entry) => included.includes(entry) && !left.includes(entry),
    );
    if (cancelled.length === 0) return [];
    return {
      given: `\`include_${kind}s\``,
      stated: `\`exclusions.${kind}s: [${abbreviateList(cancelled)}]\``,
    };
  });
}

/** Returns the weights as shares of 100, because only their ratio counts. */
function formatWeights({ weights }: BalancePolicySpec): string {
  const { cpu, memory } = weights ?? DEFAULT_WEIGHTS;
  const share = (weight: number) => Math.round((1_000 * weight) / (cpu + memory)) / 10;
  return `{cpu: ${share(cpu)}, memory: ${share(memory)}}`;
}

function keyOf(option: string): string {
  return option.replaceAll('-', '_');
}
