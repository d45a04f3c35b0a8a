import { Environment } from '@marcbachmann/cel-js';
import { parseQuantity } from '../../lib/bytes.ts';
import { fieldsOf, isRecord } from '../../lib/fields.ts';
import { describeValue } from './allowed.ts';
import {
  type FieldProblem,
  formatPath,
  isTransitionRule,
  type StructuralSchema,
} from './structural-schema.ts';

/** The CEL environment. It is created lazily, because the operator rarely needs it. */
let environment: Environment | undefined;

const createEnvironment = () =>
  new Environment()
    .registerVariable('self', 'dyn')
    .registerVariable('oldSelf', 'dyn')
    // These functions are Kubernetes' extensions to CEL. A double stands in for its type Quantity.
    .registerFunction('quantity(string): double', (text: string) => parseQuantity(text) ?? Number.NaN)
    .registerFunction('double.compareTo(double): int', (a: number, b: number) => BigInt(Math.sign(a - b)))
    .registerFunction('list<int>.sum(): int', (numbers: readonly bigint[]) =>
      numbers.reduce((sum, number) => sum + number, 0n),
    );

const programs = new Map<string, ReturnType<Environment['parse']>>();

/**
 * Evaluates a schema's CEL rules on a value with its defaults applied. Skips transition rules (`oldSelf`),
 * because a manifest has no earlier version. Also skips values that violate the schema, because the rules
 * assume valid types.
 */
export function violatedRules(
  schema: StructuralSchema,
  value: unknown,
  schemaProblems: readonly FieldProblem[],
  segments: readonly (string | number)[] = [],
): readonly FieldProblem[] {
  const path = formatPath(segments);
  const rules = schema['x-kubernetes-validations'] ?? [];
  const own = rules.length > 0 && schemaProblems.some((wrong) => isWithin(wrong.path, path)) ? [] : rules;
  const problems: FieldProblem[] = own
    .filter((rule) => !isTransitionRule(rule) && !evaluateRule(rule.rule, { self: toCel(schema, value) }))
    .map(({ message }) => ({
      path,
      message: typeof value === 'object' ? message : `${message}; it is ${describeValue(value, path)}`,
    }));
  for (const [segment, child, part] of children(schema, value)) {
    problems.push(...violatedRules(child, part, schemaProblems, [...segments, segment]));
  }
  return problems;
}

/** Evaluates a schema's transition rules on an update. Both versions must be valid, with their defaults applied. */
export function violatedTransitions(
  schema: StructuralSchema,
  before: unknown,
  after: unknown,
  segments: readonly (string | number)[] = [],
): readonly FieldProblem[] {
  const own = (schema['x-kubernetes-validations'] ?? [])
    .filter(isTransitionRule)
    .filter(({ rule }) => !evaluateRule(rule, { self: toCel(schema, after), oldSelf: toCel(schema, before) }))
    .map(({ message }) => ({ path: formatPath(segments), message }));
  const inner = children(schema, after).flatMap(([segment, child, part]) => {
    const earlier = fieldsOf(before)[segment];
    return earlier === undefined ? [] : violatedTransitions(child, earlier, part, [...segments, segment]);
  });
  return [...own, ...inner];
}

function evaluateRule(
  rule: string,
  variables: { readonly self: unknown; readonly oldSelf?: unknown },
): boolean {
  environment ??= createEnvironment();
  const program = programs.get(rule) ?? environment.parse(rule);
  programs.set(rule, program);
  try {
    return program(variables) === true;
  } catch {
    // The API server also rejects a value if its rule throws, for example on an unknown time zone.
    return false;
  }
}

function isWithin(path: string, ancestor: string): boolean {
  return path === ancestor || path.startsWith(`${ancestor}.`) || path.startsWith(`${ancestor}[`);
}

type Child = readonly [segment: string | number, schema: StructuralSchema, value: unknown];

function children(schema: StructuralSchema, value: unknown): readonly Child[] {
  const { items, properties = {} } = schema;
  if (Array.isArray(value)) {
    return items ? value.map((item, index): Child => [index, items, item]) : [];
  }
  if (!isRecord(value)) return [];
  return Object.entries(properties)
    .filter(([key]) => value[key] !== undefined && value[key] !== null)
    .map(([key, property]): Child => [key, property, value[key]]);
}

// CEL distinguishes int from double and treats a JavaScript number as a double, so integers become BigInts.
function toCel(schema: StructuralSchema, value: unknown): unknown {
  if (schema.type === 'integer') return Number.isInteger(value) ? BigInt(Number(value)) : value;
  if (Array.isArray(value)) return children(schema, value).map(([, item, part]) => toCel(item, part));
  if (!isRecord(value)) return value;
  return Object.fromEntries(children(schema, value).map(([key, child, part]) => [key, toCel(child, part)]));
}
