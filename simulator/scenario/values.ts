import { parseBytes, QUANTITY } from '../../src/lib/bytes.ts';
import { parseDuration } from '../../src/lib/duration.ts';
import { type FieldType, type Filled, fieldType, value } from './field-types.ts';
import { PROFILES, profileOf } from './profile.ts';

export const NAME = value({ type: 'string', pattern: '^[a-zA-Z0-9]([a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?$' });
export const TEXT = value({ type: 'string', minLength: 1, maxLength: 256 });
export const ANY_TEXT = value({ type: 'string' });
export const FLAG = value({ type: 'boolean' });
export const VMID = value({ type: 'integer', minimum: 100, maximum: 999_999_999 });
/** A kernel release, such as `6.17.4-1-pve`. */
export const KERNEL = value({ type: 'string', pattern: '^[0-9]+(\\.[0-9]+){2}-[0-9]+-pve$' });
/** A PVE release, such as `9.1`. */
export const RELEASE = fieldType({ enum: PROFILES.map((profile) => profile.release) }, profileOf);

/** Bytes, or a quantity such as `64Gi`. */
export type Size = number | string;
export const SIZE: FieldType<Size, number, 'Bytes'> = {
  schema: { type: ['number', 'string'], minimum: 0, pattern: QUANTITY.source },
  fill: (size) => (typeof size === 'number' ? size : (parseBytes(size) ?? 0)),
  unit: 'Bytes',
};

/** A duration, such as `90s` or `1h30m`. */
export const TIME: FieldType<string, number, 'Ms'> = {
  schema: { type: 'string', pattern: '^([0-9]+(\\.[0-9]+)?(ms|s|m|h))+$|^0$' },
  fill: (duration) => parseDuration(duration) ?? 0,
  unit: 'Ms',
};

type Option = string | number | boolean | readonly string[];
const OPTION = { type: ['string', 'number', 'boolean', 'array'], items: { type: 'string' } };
/** Datacenter options, named as in /cluster/options. Numbers need no quotes, and flags may be booleans. */
export const OPTIONS = fieldType(
  {
    type: 'object',
    additionalProperties: { anyOf: [OPTION, { type: 'object', additionalProperties: OPTION }] },
  },
  (written: Readonly<Record<string, Option | Readonly<Record<string, Option>>>>) => written,
);
export type OptionsDocument = Filled<typeof OPTIONS>;

export function isList(written: unknown): written is readonly unknown[] {
  return Array.isArray(written);
}
