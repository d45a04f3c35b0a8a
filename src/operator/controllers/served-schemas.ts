import { API_VERSION } from '../../api/resource.ts';
import { KINDS, kindSchema } from '../../api/validation/crd-schema.ts';
import { missingFields } from '../../api/validation/fit.ts';
import type { StructuralSchema } from '../../api/validation/structural-schema.ts';
import { messageOf } from '../../lib/errors.ts';
import { fieldsOf, listOf, textOf } from '../../lib/fields.ts';
import type { OperatorOptions } from './shared/services.ts';

/** A message fragment that follows "The CustomResourceDefinition is". */
export const OLDER_CRD = 'older than the operator: apply the one that came with the operator';

/** How often outdated schemas are read again. */
export const SCHEMA_POLL_MS = 60_000;

/** The CRD schemas that the API server serves. They may be older or newer than the operator. */
export type ServedSchemas = ReturnType<typeof createServedSchemas>;

export function createServedSchemas({
  client,
  clock,
  logger,
}: Pick<OperatorOptions, 'client' | 'clock' | 'logger'>) {
  /** The URL of the OpenAPI document, which changes whenever the schemas do. Undefined until it is known. */
  let address: string | undefined;
  let served: ReadonlyMap<unknown, StructuralSchema> = new Map();
  let missing: ReadonlyMap<string, readonly string[]> = new Map();

  /** Reads the schemas and returns whether they have changed. */
  async function read(signal: AbortSignal): Promise<boolean> {
    const { paths } = fieldsOf(await client.getDocument('/openapi/v3', signal));
    const found = textOf(fieldsOf(fieldsOf(paths)[`apis/${API_VERSION}`]).serverRelativeURL);
    if (found === address) return false;
    served = schemasIn(found === undefined ? undefined : await client.getDocument(found, signal));
    address = found;
    return true;
  }

  /**
   * Reloads the schemas, warns about missing fields, and returns whether the schemas have changed. Never
   * rejects.
   */
  async function refresh(signal: AbortSignal): Promise<boolean> {
    try {
      if (!(await read(signal))) return false;
    } catch (error) {
      if (!signal.aborted) logger.debug({ error: messageOf(error) }, 'Could not read the served schemas');
      return false;
    }
    missing = missingFieldsByKind(served);
    for (const [kind, fields] of missing)
      logger.warn({ kind, fields }, `The CustomResourceDefinition is ${OLDER_CRD}`);
    return true;
  }

  return {
    /**
     * Returns a kind's status schema. Uses the operator's built-in schema until the served schema is known.
     */
    statusOf(kind: string): StructuralSchema | undefined {
      const own = KINDS.find((known) => known.kind === kind);
      return (served.get(kind) ?? (own && kindSchema(own.kind)))?.properties?.status;
    },

    /** Fields that this operator knows and the API server does not. */
    missing: (kind: string) => missing.get(kind) ?? [],
    refresh,

    /** Reloads the schemas every minute while they are unknown or outdated, until the signal is aborted. */
    async poll(signal: AbortSignal): Promise<void> {
      while (!signal.aborted) {
        await clock.sleep(SCHEMA_POLL_MS, signal).catch(() => undefined);
        if (address === undefined || missing.size > 0) await refresh(signal);
      }
    },
  };
}

/** Returns the schemas in an OpenAPI document, by kind. */
function schemasIn(document: unknown): ReadonlyMap<unknown, StructuralSchema> {
  const schemas = Object.values(fieldsOf(fieldsOf(fieldsOf(document).components).schemas));
  const byKind = schemas.flatMap((schema) =>
    listOf(fieldsOf(schema)['x-kubernetes-group-version-kind']).map(
      // The cast is safe, because the API server publishes the schemas of our CRDs unchanged.
      (id) => [fieldsOf(id).kind, schema as StructuralSchema] as const,
    ),
  );
  return new Map(byKind);
}

function missingFieldsByKind(
  served: ReadonlyMap<unknown, StructuralSchema>,
): ReadonlyMap<string, readonly string[]> {
  const lacking = KINDS.flatMap(({ kind }) => {
    const schema = served.get(kind);
    const { metadata: _, ...properties } = kindSchema(kind).properties ?? {};
    const fields = schema ? missingFields({ type: 'object', properties }, schema) : [];
    return fields.length === 0 ? [] : [[kind, fields] as const];
  });
  return new Map(lacking);
}
