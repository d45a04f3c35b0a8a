import { readFileSync } from 'node:fs';
import { Ajv } from 'ajv';
import { parse } from 'yaml';
import { sharedControlPlane } from '../control-plane/shared-control-plane.ts';
import { installCrds } from '../crds/install-crds.ts';
import type { RenderedObject } from './render-chart.ts';

/** The problem of each document by its text. Most renderings share the CRDs, which are slow to check. */
const problems = new Map<string, string | undefined>();

/**
 * Returns a message for each document that a cluster would reject, such as one with an unknown field, a wrong
 * type or a duplicate key. The manifests are passed as text, because parsing could hide these mistakes.
 */
export async function manifestProblems(manifests: string): Promise<readonly string[]> {
  const documents = manifests.split(/^---$/m).filter((text) => /^[^#\s]/m.test(text));
  if (documents.length === 0) throw new Error('The manifests have no object.');
  await installCrds(await sharedControlPlane());
  for (const text of documents) {
    if (!problems.has(text)) problems.set(text, await check(text).then(() => undefined, String));
  }
  return documents.flatMap((text) => problems.get(text) ?? []);
}

async function check(text: string): Promise<void> {
  // Kubernetes reads YAML 1.1, in which an unquoted `off` is false.
  const object: RenderedObject = parse(text, { version: '1.1' });
  if (object.apiVersion.startsWith('monitoring.coreos.com/')) checkMonitoringObject(object);
  else await applyAsDryRun(object);
}

/** Checks an object against a small local schema, because the Prometheus Operator is not installed. */
function checkMonitoringObject(object: RenderedObject): void {
  const { kind } = object;
  const schema = JSON.parse(readFileSync(new URL(`./schemas/${kind}.json`, import.meta.url), 'utf8'));
  const ajv = new Ajv({ strict: false });
  if (!ajv.validate(schema, object)) throw new Error(`${kind}: ${JSON.stringify(ajv.errors)}`);
}

async function applyAsDryRun(object: RenderedObject): Promise<void> {
  const { api } = await sharedControlPlane();
  const { namespace: name } = object.metadata;
  // Even a dry run needs its namespace.
  if (name !== undefined) {
    await api.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } }, { fieldManager: 'test' });
  }
  await api.apply(object, { fieldManager: 'test', force: true, dryRun: true });
}
