/** The structural schema of a CRD (`openAPIV3Schema`), with only the keywords that our CRDs use. */
export interface StructuralSchema {
  readonly type: 'object' | 'array' | 'string' | 'integer' | 'boolean';
  readonly description?: string;
  readonly default?: unknown;
  /** A valid value of an object with numeric fields. Messages about those fields show it. */
  readonly example?: Readonly<Record<string, number>>;
  readonly enum?: readonly string[];
  readonly format?: string;
  readonly pattern?: string;
  readonly minLength?: number;
  readonly maxLength?: number;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, StructuralSchema>>;
  readonly additionalProperties?: StructuralSchema;
  readonly items?: StructuralSchema;
  readonly minItems?: number;
  readonly maxItems?: number;
  readonly 'x-kubernetes-validations'?: readonly CelRule[];
  readonly 'x-kubernetes-list-type'?: 'atomic' | 'map';
  readonly 'x-kubernetes-list-map-keys'?: readonly string[];
}

export interface CelRule {
  readonly rule: string;
  readonly message: string;
}

/** Whether a rule is a transition rule, which compares a value with its previous version. */
export function isTransitionRule({ rule }: CelRule): boolean {
  return /\boldSelf\b/.test(rule);
}

/** A validation error in a manifest. */
export interface FieldProblem {
  /** The field path, such as `spec.exclusions.vmids[3]`. Empty for the whole document. */
  readonly path: string;
  /** The error, as a phrase to follow the path: `must be a percentage ...`. */
  readonly message: string;
}

/** Formats a field path: `['spec', 'endpoints', 0]` becomes `spec.endpoints[0]`. */
export function formatPath(segments: readonly (string | number)[]): string {
  return segments
    .map((segment) => {
      if (typeof segment === 'number') return `[${segment}]`;
      return /^[\w-]+$/.test(segment) ? `.${segment}` : `[${JSON.stringify(segment)}]`;
    })
    .join('')
    .replace(/^\./, '');
}
